package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.writability.WritabilityEvidence;
import dev.mpp.core.service.writability.WritabilityEvidence.Contradiction;
import dev.mpp.core.service.writability.WritabilityEvidence.DeadMan;
import dev.mpp.core.service.writability.WritabilityEvidence.ExtendedBy;
import dev.mpp.core.service.writability.WritabilityEvidence.Fence;
import dev.mpp.core.service.writability.WritabilityEvidence.LockExtension;
import dev.mpp.core.service.writability.WritabilityEvidence.Permit;
import dev.mpp.core.service.writability.WritabilityEvidence.ReplicaCheck;
import dev.mpp.core.service.writability.WritabilityRule;
import java.util.Optional;

/**
 * What is known about the dead-man switch of a local server: whether it works, what may delay it,
 * and whether it has failed to act. Each mechanism that keeps the server writable records its
 * evidence here, and only {@link WritabilityRule} interprets it. Event-loop thread only.
 */
public final class DeadManEvidence {
  public static final String NO_DEAD_MAN =
      "no working dead-man switch (event mpp.dead_man, its stored procedure and"
          + " event_scheduler=ON), which is required for promotion";

  private final PollHistory polls;
  private final PendingFence fence;
  private final LeaseTiming timing;
  private boolean writableAfterDeadMan;
  private Optional<LockExtension> lockExtension = Optional.empty();

  /** Whether the server stays writable without MPP for as long as it has a replica. */
  private boolean checksReplicas;

  private Optional<Permit> permit = Optional.empty();

  /** Whether the previous process saw a working dead-man switch; see {@link #isReliable}. */
  private boolean deadManInherited;

  /**
   * Whether the server has been writable while denying MPP access since its last successful poll.
   * MPP's schema may be gone.
   */
  private boolean deadManHidden;

  DeadManEvidence(PollHistory polls, PendingFence fence, LeaseTiming timing) {
    this.polls = polls;
    this.fence = fence;
    this.timing = timing;
  }

  void onSuccessfulPoll(boolean readOnly, long nowNanos) {
    deadManHidden = false;
    writableAfterDeadMan = !readOnly && isWaitOver(nowNanos - PollHistory.MAX_POLL_AGE_NANOS);
  }

  void onFailedPoll(PollFailure failure, long nowNanos) {
    if (failure == PollFailure.MISSING_PRIVILEGES) {
      deadManHidden = true;
      // This failure shows that the server is writable.
      writableAfterDeadMan = isWaitOver(nowNanos - PollHistory.MAX_POLL_AGE_NANOS);
      // The dead-man switch may have been dropped with MPP's schema.
      deadManInherited = false;
    }
  }

  /** Records whether the previous MPP process saw a working dead-man switch on the server. */
  public void inheritStatus(boolean working) {
    deadManInherited = working;
  }

  /**
   * Records until when the server may be writable without this process's lock.
   *
   * @param untilNanos includes the switch's reaction time; {@link LeaseClock#NEVER} for no
   *     extension
   */
  public void recordLockExtension(ExtendedBy by, long untilNanos) {
    lockExtension =
        untilNanos == LeaseClock.NEVER
            ? Optional.empty()
            : Optional.of(new LockExtension(by, untilNanos));
  }

  /** Records that only this process's lock can keep the switch from acting. */
  public void clearLockExtension() {
    lockExtension = Optional.empty();
  }

  /** Records whether the server belongs to a single site's pool of several servers (R14). */
  public void recordChecksReplicas(boolean checks) {
    checksReplicas = checks;
  }

  /**
   * Records whether the server can obtain permits, and the state of the replica that grants them.
   */
  public void recordPermit(Optional<Permit> latest) {
    permit = latest;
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
  private boolean isWritableDespiteFence() {
    return writableAfterDeadMan
        && !fence.isStalledBehindSemiSync()
        && fence.isPending()
        && polls.pollFailure() != PollFailure.REFUSED;
  }

  /** Returns whether a poll has succeeded, and MPP has not lost its privileges since. */
  public boolean hasUsablePoll() {
    return polls.facts().isPresent() && !deadManHidden;
  }

  /**
   * Returns {@link WritabilityRule#isDeadManWaitOver} for the pending fence, or false without one.
   */
  public boolean isWaitOver(long atNanos) {
    return fence.isPending()
        && WritabilityRule.isDeadManWaitOver(collect(false, false, false), timing, atNanos);
  }

  /** Combines this evidence with what the server's other state shows. */
  WritabilityEvidence collect(boolean active, boolean makeWritableInFlight, boolean declaredDown) {
    Contradiction contradiction =
        isWritableDespiteFence()
            ? Contradiction.SEEN_WRITABLE
            : makeWritableInFlight ? Contradiction.PROMOTION_IN_FLIGHT : Contradiction.NONE;
    return new WritabilityEvidence(
        active && !fence.isPending() ? Fence.NOT_REQUESTED : fence.state(),
        contradiction,
        isReliable() ? DeadMan.WORKING : declaredDown ? DeadMan.DECLARED_DOWN : DeadMan.UNKNOWN,
        fence.startedAtNanos(),
        lockExtension,
        checksReplicas
            ? Optional.of(new ReplicaCheck(fence.noReplicaSinceNanos()))
            : Optional.empty(),
        permit);
  }
}
