package dev.mpp.chaos.sim;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.ServerAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that one node does not repeat a command to a server in a tight loop, from the node's
 * commands alone. Simulation thread only.
 */
final class CommandRateChecker {
  private static final long WINDOW_NANOS = 2_000 * SimWorld.MS;
  private static final int LIMIT = 10;

  /** A failover waits for these commands, so they are repeated without a growing delay. */
  private static final int FAILOVER_LIMIT = 25;

  private record Subject(Class<?> kind, ServerAddress server, int limit) {}

  private final Map<Subject, Deque<Long>> sentAtNanos = new HashMap<>();

  /** Records the command, and describes the violation if it is one too many. */
  Optional<String> findViolation(SiteCommand command, long nowNanos) {
    Subject subject = findSubject(command).orElse(null);
    if (subject == null) {
      return Optional.empty();
    }
    Deque<Long> recent = sentAtNanos.computeIfAbsent(subject, _ -> new ArrayDeque<>());
    recent.addLast(nowNanos);
    while (recent.getFirst() <= nowNanos - WINDOW_NANOS) {
      recent.removeFirst();
    }
    if (recent.size() <= subject.limit()) {
      return Optional.empty();
    }
    recent.clear();
    return Optional.of(
        "%s was sent to %s more than %d times in the 2 s before %.3f s"
            .formatted(
                subject.kind().getSimpleName(), subject.server(), subject.limit(), nowNanos / 1e9));
  }

  private static Optional<Subject> findSubject(SiteCommand command) {
    return switch (command) {
      case SiteCommand.FenceServer c -> subject(c, c.server(), FAILOVER_LIMIT);
      case SiteCommand.FenceRemoteServer c -> subject(c, c.server(), FAILOVER_LIMIT);
      case SiteCommand.CheckRemoteServer c -> subject(c, c.server(), FAILOVER_LIMIT);
      case SiteCommand.PreparePromotion c -> subject(c, c.server(), FAILOVER_LIMIT);
      case SiteCommand.RunFenceHooks c -> subject(c, c.server(), LIMIT);
      case SiteCommand.MakeWritable c -> subject(c, c.server(), LIMIT);
      case SiteCommand.AdoptServer c -> subject(c, c.server(), LIMIT);
      case SiteCommand.SetReadOnly c -> subject(c, c.server(), LIMIT);
      case SiteCommand.ReleaseServer c -> subject(c, c.server(), LIMIT);
      case SiteCommand.StartReplication c -> subject(c, c.server(), LIMIT);
      case SiteCommand.ChangeSource c -> subject(c, c.server(), LIMIT);
      case SiteCommand.StopReplication c -> subject(c, c.server(), LIMIT);
      case SiteCommand.StopIoThread c -> subject(c, c.server(), LIMIT);
      case SiteCommand.KeepWritableUnattended c -> subject(c, c.server(), LIMIT);
      case SiteCommand.PrepareFailsafe c -> subject(c, c.server(), LIMIT);
      case SiteCommand.SetFailsafe c -> subject(c, c.server(), LIMIT);
      case SiteCommand.RepeatHeartbeats c -> subject(c, c.server(), LIMIT);
      case SiteCommand.SetSemiSync c -> subject(c, c.server(), LIMIT);
      case SiteCommand.SetDeadManGrace c -> subject(c, c.server(), LIMIT);
      default -> Optional.empty(); // The others run no statement whose failure is reported.
    };
  }

  private static Optional<Subject> subject(SiteCommand command, ServerAddress server, int limit) {
    return Optional.of(new Subject(command.getClass(), server, limit));
  }
}
