package dev.mpp.node.mysql;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A command for one database server. The result of each command is a {@link
 * MySqlServer.CommandResult}.
 */
public sealed interface ServerCommand {
  /**
   * Makes the server refuse client writes and verifies this by reading the flags back.
   *
   * @param leaseReleased whether the server's site has released the lease. The server has then been
   *     fenced, or its port has been closed for a while, so a single refused connection proves that
   *     it is down.
   */
  record Fence(String reason, boolean leaseReleased) implements ServerCommand {}

  /**
   * Reads whether the server is read-only. The command succeeds if the server answers, and its
   * result has the executed GTIDs only if the server is read-only. The result then also says
   * whether the server may have accepted writes without its binary log (R37).
   */
  record ReadFinalPosition() implements ServerCommand {}

  /**
   * First half of a promotion: stops the I/O thread and waits until the relay log is applied. The
   * server stays read-only.
   */
  record PreparePromotion() implements ServerCommand {}

  /**
   * Second half of a promotion: makes the server writable in one statement that succeeds only while
   * this process holds the dead-man lock, then commits a canary row with the epoch and reads the
   * flags back.
   *
   * @param firstPromotion whether this is the first ACTIVE server under this lease store, in which
   *     case an epoch that an earlier lease store left in the data is ignored
   * @param requiresSemiSync whether to refuse unless commits on the server wait for semi-sync ACKs
   */
  record MakeWritable(
      String service, long epoch, String site, boolean firstPromotion, boolean requiresSemiSync)
      implements ServerCommand {
    /** Creates a promotion that does not depend on semi-sync. */
    public MakeWritable(String service, long epoch, String site, boolean firstPromotion) {
      this(service, epoch, site, firstPromotion, false);
    }
  }

  /**
   * Starts managing a writable server without interrupting writes: commits the canary row with the
   * epoch and arms the dead-man switch. The caller must have called {@link
   * MySqlServer#holdDeadManUntil} and must keep calling it. The command is refused if the lock is
   * not acquired by the deadline, the server is read-only, or its data records a later epoch.
   *
   * <p>No session is killed. After a refusal or failure the server stays writable and does not
   * depend on MPP. The exception, reported in the result's detail, is losing the server in the
   * middle of the command.
   */
  record Adopt(String service, long epoch, String site) implements ServerCommand {}

  /**
   * Makes a writable replica read-only without killing sessions. Fails within a second if a session
   * blocks the change.
   */
  record SetReadOnly() implements ServerCommand {}

  /**
   * Stops managing a server and leaves its read-only flag unchanged. Disarms the dead-man switch,
   * so the lock can be dropped safely, and restores the semi-sync source settings from before the
   * adoption or disables semi-sync.
   */
  record Release() implements ServerCommand {}

  /**
   * Makes the dead-man event tolerate a missing lock for a grace period that starts with this call.
   * Used before and after a planned restart of this process. If MPP does not return, the server
   * becomes read-only one event period plus the kill budget after the grace period.
   *
   * <p>The statement runs in the session that holds the lock, waits for that session if necessary,
   * and has no effect once the lock is lost. The deadline is computed from the server's clock as
   * read at the start of the call, so a delayed statement (on a frozen server, for example) cannot
   * extend it. A fence, promotion, adoption, release or server restart ends the grace period. The
   * command is not replicated and writes no GTID.
   *
   * @param gracePeriod truncated to milliseconds; zero ends the grace period immediately
   */
  record TolerateMissingLock(Duration gracePeriod) implements ServerCommand {}

  /**
   * Lets the server stay writable without MPP as long as one of its failover candidates replicates
   * from it. Sent after each promotion in a single-site deployment. The dead-man event probes the
   * replicas every 5 s by killing their binlog dump sessions; a live replica reconnects
   * immediately. Without such a replica, the server becomes read-only at most 10 s after losing
   * MPP.
   *
   * <p>Before promoting another server, MPP must stop all candidates from replicating from this
   * server and wait that long. A promotion, {@link TolerateMissingLock}, a release or a server
   * restart ends this mode.
   *
   * @param replicas the candidates as the server sees them, as IP addresses or {@code
   *     ACCOUNT@ADDRESS}; if empty, no server can replace this one and it stays writable
   */
  record StayWritableUnmanaged(List<String> replicas) implements ServerCommand {}

  /** Remembers the server's current dump threads for the next {@link SetFailsafe}. */
  record PrepareFailsafe() implements ServerCommand {}

  /**
   * Enables failsafe heartbeats, or disables them and voids the permit. Requires the dead-man lock.
   * Enabling fails unless commits wait for exactly one replica, or if a dump thread has appeared
   * since {@link PrepareFailsafe}. A promotion, an adoption, a release or the loss of that
   * replica's connection also disables them.
   */
  record SetFailsafe(boolean enabled) implements ServerCommand {}

  /** Commits those of the given failsafe heartbeats that the server lacks, in the given order. */
  record RepeatHeartbeats(List<String> gtids) implements ServerCommand {}

  /**
   * Starts the I/O and SQL threads with the configured source. Refused between {@link
   * PreparePromotion} and the next fence.
   *
   * @param ackMode whether the replica sends semi-sync ACKs from then on
   * @param activeGtids the ACTIVE server's GTID set, if known
   */
  record StartReplication(SemiSyncAckMode ackMode, Optional<GtidSet> activeGtids)
      implements ServerCommand {
    public StartReplication(SemiSyncAckMode ackMode) {
      this(ackMode, Optional.empty());
    }

    public StartReplication() {
      this(SemiSyncAckMode.UNCHANGED);
    }
  }

  /**
   * Points the server at a source, using GTID positioning and the configured account, and starts
   * the I/O and SQL threads. Unapplied relay log is discarded, so the caller must have compared the
   * GTID sets. Refused between {@link PreparePromotion} and the next fence.
   */
  record ReplicateFrom(ServerAddress source, SemiSyncAckMode ackMode, Optional<GtidSet> activeGtids)
      implements ServerCommand {
    public ReplicateFrom(ServerAddress source) {
      this(source, SemiSyncAckMode.UNCHANGED, Optional.empty());
    }
  }

  /**
   * Makes polls forget the skipped transactions detected so far, because a reseed also looks like a
   * skip. Never blocks.
   */
  record MarkRepaired() implements ServerCommand {}

  /** Stops the I/O and SQL threads. */
  record StopReplication() implements ServerCommand {}

  /** Stops only the I/O thread. The relay log is kept and is still applied. */
  record StopIoThread() implements ServerCommand {}

  /**
   * Sets whether the server, as a source, waits for semi-sync ACKs.
   *
   * @param replicaPosition required for {@link Action#UNBLOCK_COMMITS}: what the semi-sync replica
   *     has received
   */
  record SetSemiSyncSource(Action mode, Optional<GtidSet> replicaPosition)
      implements ServerCommand {
    public SetSemiSyncSource(Action mode) {
      this(mode, Optional.empty());
    }

    public SetSemiSyncSource(boolean enabled) {
      this(enabled ? Action.ON : Action.OFF);
    }
  }
}
