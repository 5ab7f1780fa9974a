package dev.mpp.core.service.server;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.writability.WritabilityEvidence;

/**
 * Tracks the fencing of one server from the request until it is verified, and retries failed
 * attempts. The dead-man lock is released with the request. Event-loop thread only.
 */
public final class PendingFence {
  private static final long RETRY_NANOS = 150_000_000L;

  /** An attempt counts as lost if it is unanswered this long after its budget. */
  private static final long LOST_ATTEMPT_MARGIN_NANOS = 1_000_000_000L;

  private static final long MAX_RESULT_DELAY_NANOS = 500_000_000L;

  private static final long HOOK_RETRY_NANOS = 30_000_000_000L;

  /** How long replicas may stay connected to a server that has closed its port to shut down. */
  public static final long SHUTDOWN_GRACE_NANOS = 3_000_000_000L;

  private final ServiceName service;
  private final ServerAddress server;
  private final LeaseTiming timing;
  private boolean pending;
  private String reason = "";
  private long startedAtNanos = LeaseClock.NEVER;
  private final CommandTracker attempt = new CommandTracker();

  private long noReplicaSinceNanos = LeaseClock.NEVER;

  /** Whether the server may have been writable, which justifies running fence hooks. */
  private boolean possiblyWritable;

  private boolean stalledBehindSemiSync;

  /** Whether an attempt has disconnected all clients and left {@code read_only} pending. */
  private boolean quiesced;

  private final CommandTracker hook = new CommandTracker();
  private long hookFenceStartNanos = LeaseClock.NEVER;

  PendingFence(ServiceName service, ServerAddress server, LeaseTiming timing) {
    this.service = service;
    this.server = server;
    this.timing = timing;
  }

  public boolean isPending() {
    return pending;
  }

  /** Records the value of {@link #isStalledBehindSemiSync} from the server's last poll. */
  public void recordStalledBehindSemiSync(boolean stalled) {
    stalledBehindSemiSync = stalled;
  }

  /**
   * Returns whether stalled commits block this fence while every commit needs a semi-sync ACK. Such
   * a server is treated like a frozen server: the fence stays pending, and a successor first stops
   * the ACKs (R27).
   */
  public boolean isStalledBehindSemiSync() {
    return pending && stalledBehindSemiSync;
  }

  /**
   * Returns whether the result completes the fence. A stalled server's position can still grow
   * after its clients are disconnected.
   */
  public boolean isVerifiedBy(SiteEvent.FenceDone result) {
    return result.safe()
        && !(isStalledBehindSemiSync() && result.outcome() == FenceOutcome.QUIESCED);
  }

  public String reason() {
    return reason;
  }

  public String lastFailure() {
    return attempt.lastOutcome();
  }

  /**
   * Starts fencing a possibly writable server and releases its dead-man lock. An already pending
   * fence continues.
   */
  public void request(String fenceReason, StepContext step) {
    begin(fenceReason, true, step);
  }

  /** Starts fencing a server whose state is not known yet. No hooks run for this fence. */
  public void requestAtStartup(String fenceReason, StepContext step) {
    begin(fenceReason, false, step);
  }

  /** Continues a fence of the previous process, whose dead-man timeout has already passed. */
  public void resumeFromPredecessor(StepContext step) {
    begin("it was unreachable when the previous MPP process tried to fence it", true, step);
    // Backdated so that the first poll showing it writable counts.
    startedAtNanos -= timing.deadManWorstCaseNanos() + PollHistory.MAX_POLL_AGE_NANOS;
  }

  /** Returns whether the server may have been writable when the fence was requested. */
  public boolean wasPossiblyWritable() {
    return possiblyWritable;
  }

  /**
   * Starts a fence and releases the dead-man lock. If a fence is already pending, only adds the
   * writability information.
   *
   * @param mayBeWritable whether the server may currently accept writes
   */
  private void begin(String fenceReason, boolean mayBeWritable, StepContext step) {
    if (pending) {
      possiblyWritable |= mayBeWritable;
      return;
    }
    pending = true;
    stalledBehindSemiSync = false;
    quiesced = false;
    possiblyWritable = mayBeWritable;
    hook.scheduleAt(LeaseClock.NEVER);
    reason = fenceReason;
    startedAtNanos = step.nowNanos();
    attempt.reset();
    noReplicaSinceNanos = LeaseClock.NEVER;
    step.emit(new SiteCommand.ReleaseDeadManLock(service, server));
  }

  /**
   * Discards the attempt in flight and fences again, because a command that makes the server
   * writable may have overtaken it.
   */
  public void restartAttempt(StepContext step) {
    if (pending) {
      attempt.abandon();
      attempt.scheduleAt(step.nowNanos());
    }
  }

  /**
   * Sends the next fence command if one is due and none is in flight. An attempt that remains
   * unanswered beyond its timeout is abandoned.
   */
  public void attemptIfDue(StepContext step, CommandIds ids) {
    if (attempt.isPending()
        && step.nowNanos() - attempt.sentAtNanos()
            > timing.fenceBudgetNanos() + LOST_ATTEMPT_MARGIN_NANOS) {
      attempt.abandon();
      attempt.recordOutcome("a fence attempt timed out");
    }
    if (pending && !attempt.isPending() && attempt.isDue(step.nowNanos())) {
      long id = attempt.begin(ids, step.nowNanos());
      step.emit(
          new SiteCommand.FenceServer(service, server, id, timing.fenceBudgetNanos(), reason));
    }
  }

  /**
   * Ends the in-flight fence attempt, records its error if it failed, and sets the earliest retry
   * time. Even after a successful attempt, the fence stays pending until the caller marks it
   * verified.
   *
   * @return true if the event belongs to the current attempt, whether or not fencing succeeded;
   *     false if it was ignored
   */
  public boolean acceptResult(SiteEvent.FenceDone result, StepContext step) {
    if (!attempt.complete(result.commandId(), step.nowNanos())) {
      return false;
    }
    attempt.scheduleAt(step.nowNanos() + RETRY_NANOS);
    quiesced |= result.outcome() == FenceOutcome.QUIESCED;
    attempt.recordOutcome(
        isVerifiedBy(result) ? "" : result.outcome().code() + ": " + result.detail());
    return true;
  }

  /** Schedules another attempt without counting the answered attempt as a success or a failure. */
  public void retryInconclusive(long commandId, long nowNanos) {
    if (attempt.complete(commandId, nowNanos)) {
      attempt.scheduleAt(nowNanos + RETRY_NANOS);
    }
  }

  /**
   * Returns whether hooks may run now. They run only for a possibly writable server, one run at a
   * time, and are repeated after a delay.
   */
  public boolean isHookDue(long nowNanos) {
    return possiblyWritable && !hook.isPending() && hook.isDue(nowNanos);
  }

  /**
   * Returns whether the result reached this process more than 500 ms after the fence ended, for
   * example because the process was suspended. Call this after the result has been accepted.
   */
  public boolean isResultDelayed(SiteEvent.FenceDone result) {
    return attempt.answeredAtNanos() - attempt.sentAtNanos() - result.micros() * 1_000
        > MAX_RESULT_DELAY_NANOS;
  }

  /** Starts to await a hook for the current fence, and returns the ID of its command. */
  public long beginHook(CommandIds ids, long nowNanos) {
    hookFenceStartNanos = startedAtNanos;
    hook.scheduleAt(nowNanos + HOOK_RETRY_NANOS);
    return hook.begin(ids, nowNanos);
  }

  /**
   * Returns whether a hook is running and may power off the server at any moment until its
   * deadline.
   */
  public boolean isHookRunning() {
    return hook.isPending();
  }

  /** Records the end of the running hook, or returns false if the result is for another run. */
  public boolean acceptHookResult(SiteEvent.HookDone result, long nowNanos) {
    if (!hook.complete(result.commandId(), nowNanos)) {
      return false;
    }
    if (hookFenceStartNanos == startedAtNanos) {
      hook.scheduleAt(nowNanos + HOOK_RETRY_NANOS); // The hook ran for the current fence.
    }
    return true;
  }

  /** Returns whether the last hook run started during the fence that is pending now. */
  public boolean isHookForCurrentFence() {
    return pending && hookFenceStartNanos == startedAtNanos;
  }

  /**
   * Single-site mode: records whether all possible replicas have stopped receiving from the server.
   */
  public void recordReplicasDisconnected(boolean allDisconnected, long nowNanos) {
    noReplicaSinceNanos = LeaseClock.trackTrueSince(allDisconnected, noReplicaSinceNanos, nowNanos);
  }

  /** Since when no replica has been connected during this fence, or {@link LeaseClock#NEVER}. */
  long noReplicaSinceNanos() {
    return noReplicaSinceNanos;
  }

  /** Returns the state of the fence, where {@code VERIFIED} means that none is pending. */
  WritabilityEvidence.Fence state() {
    if (isStalledBehindSemiSync()) {
      return quiesced ? WritabilityEvidence.Fence.QUIESCED : WritabilityEvidence.Fence.STALLED;
    }
    return pending ? WritabilityEvidence.Fence.UNVERIFIED : WritabilityEvidence.Fence.VERIFIED;
  }

  public long startedAtNanos() {
    return startedAtNanos;
  }

  public void markVerified() {
    pending = false;
    attempt.abandon();
  }
}
