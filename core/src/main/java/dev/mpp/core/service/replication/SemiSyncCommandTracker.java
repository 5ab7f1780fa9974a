package dev.mpp.core.service.replication;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.server.PollHistory;

/**
 * Tracks the semi-sync commands sent to the ACTIVE server, and which polls reflect them. Times are
 * monotonic. Event-loop thread only.
 */
final class SemiSyncCommandTracker {
  private static final long KILL_RETRY_NANOS = 1_000_000_000L;
  private static final long COMMAND_TIMEOUT_NANOS = 4_000_000_000L;
  private static final long UNKNOWN_RESULT_WAIT_NANOS = 5_000_000_000L;

  /** MySQL keeps counting a killed session for a second or two. */
  private static final long STALE_CLIENT_COUNT_NANOS = 3_000_000_000L;

  /** The ID of the unanswered semi-sync command, or 0. */
  private long commandId;

  private Action lastAction = Action.OFF;
  private long lastCommandAtNanos = LeaseClock.NEVER;

  /** Whether no acknowledging session remains, so that the next replica may be assigned. */
  private boolean ackSessionsKilled;

  private long ackSessionsKilledAtNanos = LeaseClock.NEVER;

  /** A poll of the ACTIVE server that began earlier may not reflect the last command. */
  private long pollsValidFromNanos = LeaseClock.NEVER;

  private long unsettledUntilNanos = LeaseClock.NEVER;

  /** Returns whether no command is pending or the pending command has timed out. */
  boolean canSend(long nowNanos) {
    return commandId == 0 || nowNanos >= lastCommandAtNanos + COMMAND_TIMEOUT_NANOS;
  }

  void recordSent(long id, Action action, long nowNanos) {
    if (isPending() && lastAction != Action.DISCONNECT_REPLICAS) {
      recordUnknownResult(nowNanos); // The superseded command's answer will be ignored.
    }
    commandId = id;
    lastAction = action;
    lastCommandAtNanos = nowNanos;
    pollsValidFromNanos = Long.MAX_VALUE;
  }

  /** Completes the pending command and invalidates earlier polls. Other IDs are ignored. */
  void recordResult(long id, boolean ok, long nowNanos) {
    if (id != commandId) {
      return;
    }
    commandId = 0;
    ackSessionsKilled = lastAction == Action.DISCONNECT_REPLICAS && ok;
    ackSessionsKilledAtNanos = ackSessionsKilled ? nowNanos : ackSessionsKilledAtNanos;
    pollsValidFromNanos = nowNanos;
    if (!ok && lastAction != Action.DISCONNECT_REPLICAS) {
      recordUnknownResult(nowNanos);
    }
  }

  /** Starts the waiting period for a setting change that may still take effect. */
  void recordUnknownResult(long nowNanos) {
    unsettledUntilNanos = nowNanos + UNKNOWN_RESULT_WAIT_NANOS;
  }

  void invalidatePollsBefore(long instantNanos) {
    pollsValidFromNanos = Math.max(pollsValidFromNanos, instantNanos);
  }

  PollValidity validityOf(PollHistory polls, long nowNanos) {
    if (isPending()) {
      return PollValidity.COMMAND_PENDING;
    }
    if (!polls.wasPolledSince(pollsValidFromNanos)) {
      return lastAction == Action.DISCONNECT_REPLICAS
          ? PollValidity.OUTDATED_SAME_SETTINGS
          : PollValidity.OUTDATED;
    }
    return nowNanos < unsettledUntilNanos ? PollValidity.UNSETTLED : PollValidity.CURRENT;
  }

  boolean isPending() {
    return commandId != 0;
  }

  boolean mayStillTakeEffect(long nowNanos) {
    return isPending() || nowNanos < unsettledUntilNanos;
  }

  boolean isLastCommandRestart() {
    return lastAction == Action.RESTART;
  }

  long lastCommandAtNanos() {
    return lastCommandAtNanos;
  }

  boolean isKillDue(long nowNanos) {
    return lastAction != Action.DISCONNECT_REPLICAS
        || nowNanos >= lastCommandAtNanos + KILL_RETRY_NANOS;
  }

  boolean areAckSessionsKilled() {
    return ackSessionsKilled;
  }

  /** Records that a replica may send ACKs again, so the next assignment needs another kill. */
  void markAckSessionPossible() {
    ackSessionsKilled = false;
  }

  boolean mayCountKilledSession(long nowNanos) {
    return nowNanos < ackSessionsKilledAtNanos + STALE_CLIENT_COUNT_NANOS;
  }

  /** Forgets everything except the waiting period for a command with an unknown result. */
  void reset() {
    commandId = 0;
    lastAction = Action.OFF;
    lastCommandAtNanos = LeaseClock.NEVER;
    ackSessionsKilled = false;
    ackSessionsKilledAtNanos = LeaseClock.NEVER;
    pollsValidFromNanos = LeaseClock.NEVER;
  }
}
