package dev.mpp.core.service.state;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import java.util.Optional;

/**
 * Remembers the last failed promotion or adoption, and the backoff before the next attempt.
 * Event-loop thread only.
 */
public final class PromotionFailures {

  private static final long FAILURE_BACKOFF_NANOS = 3_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;

  private boolean lastPromotionFailed;
  private boolean lockConflict;
  private boolean givenBack;

  private long backoffUntilNanos = LeaseClock.NEVER;

  /**
   * Why the last promotion or adoption failed. No other one starts before {@link
   * #backoffUntilNanos}.
   */
  private String lastFailure = "";

  public PromotionFailures(ServiceTopology topology, LeaseClock lease) {
    this.topology = topology;
    this.lease = lease;
  }

  /** Returns the last failure, or an empty string once a promotion has succeeded. */
  public String lastFailure() {
    return lastFailure;
  }

  /**
   * Returns whether a promotion or adoption failed within the last 30 s (ten backoff periods).
   * Attempts that are likely to fail again wait this long, so that operators can react.
   */
  public boolean hasFailedRecently(long nowNanos) {
    return isBackingOff(nowNanos - 9 * FAILURE_BACKOFF_NANOS);
  }

  /**
   * Returns whether a just-failed promotion has left this site alone in the in-sync set. The lease
   * is kept meanwhile, because no other site could claim it.
   */
  public boolean mustRestoreInSyncSet(long nowNanos) {
    LeaseEntry entry = lease.entry();
    return isBackingOff(nowNanos + FAILURE_BACKOFF_NANOS / 2)
        && topology.service().rpoZero()
        && entry.soleInSyncSite().equals(Optional.of(topology.localSite()))
        && entry.lastActiveSite().filter(site -> !site.equals(topology.localSite())).isPresent();
  }

  /** Returns whether a promotion or adoption failed within the backoff time. */
  public boolean isBackingOff(long nowNanos) {
    return nowNanos < backoffUntilNanos;
  }

  /** Records a failed promotion and starts the backoff before the next attempt. */
  private void recordFailure(String reason, long nowNanos) {
    lastFailure = reason;
    lockConflict = false;
    givenBack = false;
    backoffUntilNanos = nowNanos + FAILURE_BACKOFF_NANOS;
  }

  public boolean lastPromotionFailed() {
    return lastPromotionFailed;
  }

  /**
   * Whether the last failure was an adoption that found the dead-man lock held by another session.
   */
  public boolean wasLockConflict() {
    return lockConflict;
  }

  /** Whether the last promotion was abandoned for a server that was ready sooner (R38). */
  public boolean wasGivenBack() {
    return givenBack;
  }

  /** Records a failed or abandoned promotion and starts the backoff. */
  public void recordFailedPromotion(String reason, boolean isGivenBack, long nowNanos) {
    recordFailure(reason, nowNanos);
    givenBack = isGivenBack;
    lastPromotionFailed = true;
  }

  /** Records a failed adoption and starts the backoff. */
  public void recordFailedAdoption(SiteEvent.ChangeDone result, long nowNanos) {
    recordFailure(result.detail(), nowNanos);
    lockConflict = result.result() == SiteEvent.ChangeDone.Result.LOCK_CONFLICT;
  }

  /** Forgets the failure after a successful promotion. */
  public void clear() {
    lastFailure = "";
    lockConflict = false;
    lastPromotionFailed = false;
  }
}
