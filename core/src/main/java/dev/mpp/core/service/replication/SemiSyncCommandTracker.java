package dev.mpp.core.service.replication;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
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

  private final CommandRouter router;
  private final CommandTracker command = new CommandTracker();

  private Action lastAction = Action.OFF;

  /** Whether no acknowledging session remains, so that the next replica may be assigned. */
  private boolean ackSessionsKilled;

  private long ackSessionsKilledAtNanos = LeaseClock.NEVER;

  /** A poll of the ACTIVE server that began earlier may not reflect the last command. */
  private long pollsValidFromNanos = LeaseClock.NEVER;

  private long unsettledUntilNanos = LeaseClock.NEVER;

  SemiSyncCommandTracker(CommandRouter router) {
    this.router = router;
  }

  /** Returns whether no command is pending or the pending command has timed out. */
  boolean canSend(long nowNanos) {
    return !isPending() || nowNanos >= command.sentAtNanos() + COMMAND_TIMEOUT_NANOS;
  }

  /** Returns whether the same action has just failed. A different action is never delayed. */
  boolean isBackingOff(Action action, long nowNanos) {
    return action == lastAction && !command.isDue(nowNanos);
  }

  /** Starts to await a command, and returns the ID with which the caller must emit it. */
  long begin(Action action, StepContext step) {
    if (isPending() && lastAction.changesSetting()) {
      recordUnknownResult(step.nowNanos()); // The superseded command's answer will be ignored.
    }
    lastAction = action;
    pollsValidFromNanos = Long.MAX_VALUE;
    return router.begin(
        command, step, (result, later) -> recordResult(result.ok(), later.nowNanos()));
  }

  /** Invalidates earlier polls. A failed setting change may still take effect. */
  private void recordResult(boolean ok, long nowNanos) {
    ackSessionsKilled = lastAction == Action.DISCONNECT_REPLICAS && ok;
    ackSessionsKilledAtNanos = ackSessionsKilled ? nowNanos : ackSessionsKilledAtNanos;
    pollsValidFromNanos = nowNanos;
    command.scheduleWithBackoff(ok, nowNanos);
    if (!ok && lastAction.changesSetting()) {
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
      return lastAction.changesSetting()
          ? PollValidity.OUTDATED
          : PollValidity.OUTDATED_SAME_SETTINGS;
    }
    return nowNanos < unsettledUntilNanos ? PollValidity.UNSETTLED : PollValidity.CURRENT;
  }

  boolean isPending() {
    return command.isPending();
  }

  boolean mayStillTakeEffect(long nowNanos) {
    return isPending() || nowNanos < unsettledUntilNanos;
  }

  boolean isLastCommandRestart() {
    return lastAction == Action.RESTART;
  }

  long lastCommandAtNanos() {
    return command.sentAtNanos();
  }

  boolean isKillDue(long nowNanos) {
    return lastAction != Action.DISCONNECT_REPLICAS
        || nowNanos >= command.sentAtNanos() + KILL_RETRY_NANOS;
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
    command.reset();
    lastAction = Action.OFF;
    ackSessionsKilled = false;
    ackSessionsKilledAtNanos = LeaseClock.NEVER;
    pollsValidFromNanos = LeaseClock.NEVER;
  }
}
