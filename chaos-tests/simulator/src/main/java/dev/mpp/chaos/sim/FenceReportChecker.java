package dev.mpp.chaos.sim;

import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServerAddress;
import java.util.List;
import java.util.Set;

/**
 * Checks that a node's journal never reports a writable server as fenced. It compares each report
 * with the simulated server. Simulation thread only.
 *
 * <p>The exceptions are the limits in docs/safety.md:
 *
 * <ul>
 *   <li>Suspended and stalled servers: the server is frozen, has just resumed, or has a fence that
 *       waits for its disk.
 *   <li>A firewall that admits only clients: the report rests on a refused connection.
 *   <li>Delayed fences: the server becomes read-only within a quarter of a second.
 * </ul>
 */
final class FenceReportChecker {
  private static final Set<String> FENCED_OUTCOMES = Set.of("FENCED", "DEAD-MAN");
  private static final long DELAYED_FENCE_NANOS = 250 * SimWorld.MS;

  private FenceReportChecker() {}

  /** Checks the journal entries among the commands with which a node answered the event. */
  static void check(SimWorld world, SiteEvent event, List<SiteCommand> commands) {
    for (SiteCommand command : commands) {
      if (command instanceof SiteCommand.AppendJournal entry
          && entry.type() == JournalKind.FENCE
          && FENCED_OUTCOMES.contains(entry.to())) {
        SimServer server = world.server(ServerAddress.parse(entry.subject()));
        if (acceptsWrites(server) && !restsOnRefusal(server, entry, event)) {
          checkAfterDelay(world, server, entry);
        }
      }
    }
  }

  private static boolean acceptsWrites(SimServer server) {
    return server.isWritable() && !server.resumedWritable;
  }

  /** A promotion that mistakes a firewall for a crash also ends the wait for a permit (R29). */
  private static boolean restsOnRefusal(
      SimServer server, SiteCommand.AppendJournal entry, SiteEvent event) {
    return entry.to().equals("FENCED")
        ? event instanceof SiteEvent.FenceDone done && done.outcome() == FenceOutcome.DOWN
        : server.rejectsMpp
            && server.service.servers.stream().noneMatch(other -> other.sendsAcksTo(server));
  }

  private static void checkAfterDelay(
      SimWorld world, SimServer server, SiteCommand.AppendJournal entry) {
    long reportedAtNanos = world.time.now();
    long promotedAtNanos = server.promotedAtNanos();
    world.time.after(
        DELAYED_FENCE_NANOS,
        () -> {
          if (acceptsWrites(server) && server.promotedAtNanos() == promotedAtNanos) {
            world.checker.recordFalseFenceReport(server.address, reportedAtNanos, entry.message());
          }
        });
  }
}
