package dev.mpp.core.service.server;

import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerFacts;

/**
 * What the polls of a local server show about its dead-man switch: whether the switch can replace a
 * verified fence, and whether it has failed to act. Event-loop thread only.
 */
public final class DeadManEvidence {
  public static final String NO_DEAD_MAN =
      "no working dead-man switch (event mpp.dead_man, its stored procedure and"
          + " event_scheduler=ON), which is required for promotion";

  private final PollHistory polls;
  private final PendingFence fence;
  private boolean writableAfterDeadMan;

  /** Whether the previous process saw a working dead-man switch; see {@link #isReliable}. */
  private boolean deadManInherited;

  /**
   * Whether the server has been writable while denying MPP access since its last successful poll.
   * MPP's schema may be gone.
   */
  private boolean deadManHidden;

  DeadManEvidence(PollHistory polls, PendingFence fence) {
    this.polls = polls;
    this.fence = fence;
  }

  void onSuccessfulPoll(boolean readOnly, long nowNanos) {
    deadManHidden = false;
    writableAfterDeadMan = !readOnly && hadTimeoutPassedBeforePoll(nowNanos);
  }

  void onFailedPoll(PollFailure failure, long nowNanos) {
    if (failure == PollFailure.MISSING_PRIVILEGES) {
      deadManHidden = true;
      // This failure shows that the server is writable.
      writableAfterDeadMan = hadTimeoutPassedBeforePoll(nowNanos);
      // The dead-man switch may have been dropped with MPP's schema.
      deadManInherited = false;
    }
  }

  /** Records whether the previous MPP process saw a working dead-man switch on the server. */
  public void inheritStatus(boolean working) {
    deadManInherited = working;
  }

  /** Records an operator's confirmation that the server is no longer writable. */
  public void markConfirmedDown() {
    writableAfterDeadMan = false;
  }

  /** Returns whether the last successful poll showed a working dead-man switch. */
  public boolean isWorking() {
    return polls.facts().filter(ServerFacts::deadManWorking).isPresent();
  }

  /**
   * Returns whether either of the last two polls showed a working dead-man switch. This tolerates
   * one late run of the event but not a disabled event. Without a usable poll, returns what the
   * previous process knew.
   */
  public boolean isReliable() {
    return hasUsablePoll()
        ? isWorking() || polls.previousFacts().filter(ServerFacts::deadManWorking).isPresent()
        : deadManInherited;
  }

  /**
   * Returns whether the server was seen writable after its dead-man timeout. Only a poll that shows
   * it read-only or its port closed clears this; being unreachable does not. A stalled server that
   * needs ACKs does not count (R27).
   */
  public boolean isWritableDespiteFence() {
    return writableAfterDeadMan
        && !fence.isStalledBehindSemiSync()
        && fence.isPending()
        && polls.pollFailure() != PollFailure.REFUSED;
  }

  /**
   * Returns whether the fence is unverified after the dead-man timeout and the dead-man switch
   * cannot be relied on.
   */
  public boolean needsOperatorToConfirmFence(long nowNanos) {
    return fence.hasDeadManTimeoutPassed(nowNanos)
        && !isWritableDespiteFence()
        && !fence.isStalledBehindSemiSync()
        && !(hasUsablePoll() ? isWorking() : deadManInherited);
  }

  /** Returns whether a poll has succeeded, and MPP has not lost its privileges since. */
  public boolean hasUsablePoll() {
    return polls.facts().isPresent() && !deadManHidden;
  }

  private boolean hadTimeoutPassedBeforePoll(long nowNanos) {
    return fence.hasDeadManTimeoutPassed(nowNanos - PollHistory.MAX_POLL_AGE_NANOS);
  }
}
