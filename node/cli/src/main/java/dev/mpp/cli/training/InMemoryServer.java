package dev.mpp.cli.training;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.node.mysql.CommandResultBuilder;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.ServerCommand;
import java.nio.LongBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A stand-in for a database server that obeys every command immediately. It reports as a healthy
 * replica of its peer when read-only, and as a healthy source when writable. A writable server
 * commits a heartbeat every 2 s. It serves training runs and benchmarks, and proves nothing about
 * the safety of a failover. Thread-safe.
 */
public final class InMemoryServer implements MySqlServer {
  private static final long HEARTBEAT_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  private final ServerAddress address;
  private final ServerAddress source;
  private final LongBuffer sourceCommits;

  private long commits;
  private long lastHeartbeatNanos = System.nanoTime();
  private boolean readOnly = true;
  private boolean replicating = true;
  private boolean semiSyncEnabled;
  private boolean crashed;
  private boolean sourceReachable = true;

  /**
   * Creates a read-only server.
   *
   * @param source the peer from which the server replicates while it is read-only
   * @param sourceCommits one element, shared with the peer: the writable server's number of commits
   */
  public InMemoryServer(ServerAddress address, ServerAddress source, LongBuffer sourceCommits) {
    this.address = address;
    this.source = source;
    this.sourceCommits = sourceCommits;
  }

  synchronized boolean isWritable() {
    return !readOnly && !crashed;
  }

  /** Refuses all further connections. */
  synchronized void crash() {
    crashed = true;
  }

  /** Reports from now on that the I/O thread cannot connect. */
  synchronized void loseSource() {
    sourceReachable = false;
  }

  @Override
  public ServerAddress address() {
    return address;
  }

  @Override
  public synchronized PollResult poll() {
    if (crashed) {
      return new PollResult.ConnectFailed(PollFailure.REFUSED, "stand-in");
    }
    boolean replica = readOnly;
    if (replica && replicating) {
      commits = sourceCommits.get(0);
    } else if (!replica && System.nanoTime() - lastHeartbeatNanos >= HEARTBEAT_INTERVAL_NANOS) {
      lastHeartbeatNanos = System.nanoTime();
      sourceCommits.put(0, ++commits);
    }
    return new PollResult.Answered(
        ServerFactsBuilder.builder()
            .version("11.4.5-MariaDB-stand-in")
            .access(WriteAccess.ofReadOnly(replica))
            .executed(position())
            .semiSync(
                SemiSyncStatusBuilder.builder()
                    .sourceEnabled(semiSyncEnabled)
                    .clients(semiSyncEnabled ? 1 : 0)
                    .waitingSessions(0)
                    .operational(semiSyncEnabled)
                    .replicaEnabled(replica)
                    .acknowledging(replica)
                    .build())
            .deadMan(DeadManStatus.of(true))
            .replication(replica ? Optional.of(replication()) : Optional.empty())
            .build());
  }

  private GtidSet position() {
    return GtidSet.parse("0-1-" + (1_000 + commits));
  }

  private ReplicationStatus replication() {
    return ReplicationStatusBuilder.builder()
        .source(source.toString())
        .ioThreadStarted(replicating)
        .ioThreadConnected(replicating && sourceReachable)
        .applierRunning(replicating)
        .error("")
        .lagSeconds(OptionalLong.of(0))
        .received(position())
        .build();
  }

  @Override
  public synchronized void releaseDeadManLock() {
    readOnly = true;
  }

  @Override
  public synchronized CommandResult execute(ServerCommand command, Duration budget) {
    if (crashed) {
      return CommandResult.of(CommandResult.Outcome.DOWN, 0, "stand-in");
    }
    switch (command) {
      case ServerCommand.Fence _ -> {
        readOnly = true;
        return CommandResult.of(CommandResult.Outcome.FENCED, 0, "stand-in");
      }
      case ServerCommand.PreparePromotion _ -> {
        replicating = false;
        return CommandResultBuilder.builder()
            .outcome(CommandResult.Outcome.DONE)
            .detail("stand-in")
            .elapsedMicros(0)
            .killedBlockers("")
            .unapplied("")
            .applierActivity("")
            .executed(Optional.of(position()))
            .build();
      }
      case ServerCommand.Adopt _ -> {
        return CommandResult.of(!readOnly, "stand-in");
      }
      case ServerCommand.MakeWritable _ -> readOnly = false;
      case ServerCommand.StartReplication _, ServerCommand.ReplicateFrom _ -> replicating = true;
      case ServerCommand.StopReplication _, ServerCommand.StopIoThread _ -> replicating = false;
      case ServerCommand.SetSemiSyncSource a ->
          semiSyncEnabled = a.mode() == Action.ON || (semiSyncEnabled && a.mode() != Action.OFF);
      default -> {}
    }
    return CommandResult.of(true, "stand-in");
  }

  @Override
  public void close() {}
}
