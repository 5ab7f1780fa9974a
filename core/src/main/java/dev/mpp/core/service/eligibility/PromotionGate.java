package dev.mpp.core.service.eligibility;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;

/**
 * Permits a promotion only after the candidates have been polled again. What made this site
 * eligible may have changed while it acquired the lease or attempted a switchover. Event-loop
 * thread only.
 */
public final class PromotionGate {

  /**
   * How long a failover waits for the other candidates' positions. A responsive server answers
   * within milliseconds.
   */
  private static final long POSITION_WAIT_NANOS = 500_000_000L;

  private final ServiceTopology topology;
  private final LocalPoolState localPool;
  private final PromotionCandidates candidates;
  private final EligibilityRule eligibility;

  private long pollsRequiredAfterNanos = LeaseClock.NEVER;

  public PromotionGate(
      ServiceContext context, PromotionCandidates candidates, EligibilityRule eligibility) {
    this.topology = context.topology();
    this.localPool = context.localPool();
    this.candidates = candidates;
    this.eligibility = eligibility;
  }

  /** Prevents promotions based on polls made up to now. */
  public void requireNewPolls(long nowNanos) {
    pollsRequiredAfterNanos = nowNanos;
  }

  /** Returns whether a candidate may be promoted now, based on polls newer than the lease grant. */
  public boolean isReadyToPromote(long nowNanos) {
    LocalServerState candidate = candidates.bestCandidate();
    return pollsRequiredAfterNanos != LeaseClock.NEVER
        && candidates.findContinuingWriter().isEmpty()
        && candidate != null
        && hasNewPoll(candidate)
        && (nowNanos - pollsRequiredAfterNanos > POSITION_WAIT_NANOS
            || !topology.managesReplication()
            // Every candidate has reported its position, so the most advanced one can be chosen.
            || localPool.promotionCandidates().stream().allMatch(this::hasNewPoll))
        && eligibility.evaluate(nowNanos).eligible();
  }

  /**
   * Returns whether the server's last poll both began and ended after the required time. A poll
   * that was merely processed later may have waited in the queue.
   */
  private boolean hasNewPoll(LocalServerState server) {
    return server.polls.factsAtNanos() > pollsRequiredAfterNanos
        && server.polls.wasPolledSince(pollsRequiredAfterNanos);
  }

  /**
   * Returns the instant after which candidates must have been polled, or {@link LeaseClock#NEVER}
   * before the first {@link #requireNewPolls}.
   */
  public long pollsRequiredAfterNanos() {
    return pollsRequiredAfterNanos;
  }
}
