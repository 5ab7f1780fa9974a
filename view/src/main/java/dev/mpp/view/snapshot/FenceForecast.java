package dev.mpp.view.snapshot;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.model.WriterFacts.Active;
import dev.mpp.core.model.WriterState;
import java.util.Optional;

/**
 * Decides whether routers are warned that the ACTIVE server may be fenced. A warning pauses
 * applications, so each {@link Cause} needs evidence that a healthy service does not show. The
 * methods read no clock and change nothing. See docs/reference/routing-api.md#states.
 */
public final class FenceForecast {
  private static final long ACK_WAIT_LIMIT_NANOS = 1_500_000_000L;

  /** A wait that polls have seen for this long is no round trip to a distant replica. */
  private static final long ACK_WAIT_EVIDENCE_NANOS = 750_000_000L;

  /** The intended time from a warning about the lease to the node's own fence. */
  private static final long LEASE_LEAD_NANOS = 750_000_000L;

  /** The shortest {@code dead-man.timeout}. */
  private static final long MIN_LOCK_TIMEOUT_NANOS = 1_000_000_000L;

  /** The reason to expect a fence. */
  public enum Cause {
    /** The server is down or frozen, or is close to its failure limit. */
    FAILED_POLLS,
    /** Commits have waited 1.5 s for a semi-sync ACK. */
    ACK_WAIT,
    /** Strict mode is losing its replica, and fences without letting commits wait. */
    STRICT_REPLICA,
    /** The lease is running out, and no failsafe permit will keep the server writable. */
    LEASE,
    /** The node cannot refresh the dead-man lock, and no permit suspends the switch. */
    DEAD_MAN_LOCK,
    /** The site is losing both its checkpoints and the other sites. */
    ISOLATION,
    /** A switchover without a traffic hold is about to fence the server. */
    SWITCHOVER,
    /** An operator's command, such as an override or a stop, is about to fence the server. */
    COMMAND
  }

  private FenceForecast() {}

  /** Returns SERVING, DOUBT or FENCED. */
  public static WriterState stateOf(WriterFacts facts, LeaseTiming timing, boolean lockOverdue) {
    return switch (facts) {
      case WriterFacts.Fenced _ -> WriterState.FENCED;
      case Active active ->
          findCause(active, timing, lockOverdue).isPresent()
              ? WriterState.DOUBT
              : WriterState.SERVING;
    };
  }

  /**
   * Returns the first reason for doubt, or empty if the server is expected to stay the writer.
   *
   * @param lockOverdue whether the server's dead-man lock is lost or about to time out
   */
  public static Optional<Cause> findCause(Active facts, LeaseTiming timing, boolean lockOverdue) {
    boolean acksStalled = facts.ackWaitSeenNanos() >= ACK_WAIT_EVIDENCE_NANOS;
    boolean leaseRunningOut = facts.leaseRemainingNanos() < leaseMarginNanos(facts, timing);
    if (isFailing(facts, timing)) {
      return Optional.of(Cause.FAILED_POLLS);
    }
    if (acksStalled && facts.ackWaitNanos() >= ACK_WAIT_LIMIT_NANOS) {
      return Optional.of(Cause.ACK_WAIT);
    }
    if (facts.losingStrictReplica()) {
      return Optional.of(Cause.STRICT_REPLICA);
    }
    // The permit of a server whose heartbeat is waiting lapses before the next poll shows that.
    boolean covered = facts.hasPermit() && !acksStalled;
    if (leaseRunningOut && !covered) {
      return Optional.of(Cause.LEASE);
    }
    if (lockOverdue && !covered && !facts.restarting() && !facts.singleSite()) {
      return Optional.of(Cause.DEAD_MAN_LOCK);
    }
    if (facts.losingReach() && (leaseRunningOut || facts.pairPeerUnreachable())) {
      return Optional.of(Cause.ISOLATION);
    }
    if (facts.leavingSite()) {
      return Optional.of(Cause.SWITCHOVER);
    }
    return facts.commandPending() ? Optional.of(Cause.COMMAND) : Optional.empty();
  }

  /**
   * Returns how long before the lease expires the warning begins. The dead-man switch can act
   * before the node does, except during a planned restart, which suspends the switch.
   */
  private static long leaseMarginNanos(Active facts, LeaseTiming timing) {
    long beforeNodeNanos = timing.fenceBudgetNanos() + LEASE_LEAD_NANOS;
    long beforeDeadManNanos =
        facts.restarting() ? 0 : timing.deadManWorstCaseNanos() - MIN_LOCK_TIMEOUT_NANOS;
    return Math.min(
        Math.max(beforeNodeNanos, beforeDeadManNanos),
        timing.durationNanos() - 2 * timing.renewIntervalNanos());
  }

  private static boolean isFailing(Active facts, LeaseTiming timing) {
    if (facts.failures() == 0) {
      return false;
    }
    // One failed poll proves nothing, unless the next one reaches the limit.
    boolean repeated = facts.failures() >= Math.min(2, facts.failureLimit() - 1);
    PollFailure failure = facts.pollFailure().orElse(null);
    if (failure == null || failure.provesServerAlive()) {
      return repeated
          && facts.failures() >= facts.failureLimit() - 2
          && !facts.seenServing()
          && !facts.keepsRole();
    }
    if (facts.seenServing()) {
      // The node may be unable to refresh the dead-man lock, which would show within this time.
      return repeated
          && !facts.hasPermit()
          && !facts.singleSite()
          && facts.silentNanos() < timing.permitWaitNanos();
    }
    // A crashed server restarts read-only, and a frozen server fences itself when it resumes.
    return repeated || failure.indicatesServerDown();
  }
}
