package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.text.ElapsedTime;

/**
 * The current diagnosis of a local server, and how long it has been healthy or not replicating.
 * Times are monotonic. Event-loop thread only.
 */
public final class ServerHealthState {
  private static final long FIRST_TIMEOUT_BACKOFF_NANOS = 10_000_000_000L;

  /**
   * Each further timeout quadruples the backoff, up to 43 minutes, because an attempt pauses
   * writes.
   */
  private static final int MAX_BACKOFF_STEPS = 4;

  private long healthySinceNanos = LeaseClock.NEVER;
  private long notReplicatingSinceNanos = LeaseClock.NEVER;
  private boolean caughtUp;
  private boolean failedForStall;

  /** The classification of the last poll. */
  private HealthCause cause = HealthCause.NONE;

  /**
   * Why the last promotion failed; cleared by a successful promotion, a server restart or a
   * recovery. A timeout also expires.
   */
  private HealthCause promotionFailure = HealthCause.NONE;

  private long promotionFailureExpiryNanos = Long.MAX_VALUE;
  private int promotionTimeouts;

  /** Starts, continues or ends the period of uninterrupted healthy polls. */
  public void recordHealth(boolean healthy, long nowNanos) {
    healthySinceNanos = LeaseClock.trackTrueSince(healthy, healthySinceNanos, nowNanos);
    if (healthy && nowNanos >= promotionFailureExpiryNanos) {
      recordPromotionFailure(HealthCause.NONE);
    }
  }

  /**
   * Returns since when all polls have been healthy, or {@link LeaseClock#NEVER} if the last poll
   * was not.
   */
  public long healthySinceNanos() {
    return healthySinceNanos;
  }

  /** Starts timing a replication outage, unless one is already being timed. */
  public void recordNotReplicating(long nowNanos) {
    notReplicatingSinceNanos = LeaseClock.trackTrueSince(true, notReplicatingSinceNanos, nowNanos);
  }

  /** Gives the next replication outage a full grace period. */
  public void resetReplicationGrace() {
    notReplicatingSinceNanos = LeaseClock.NEVER;
  }

  /** Returns when the current replication outage was first seen, or {@link LeaseClock#NEVER}. */
  public long notReplicatingSinceNanos() {
    return notReplicatingSinceNanos;
  }

  /** Ends both periods, because a failed poll shows neither health nor the state of replication. */
  void onFailedPoll() {
    healthySinceNanos = LeaseClock.NEVER;
    notReplicatingSinceNanos = LeaseClock.NEVER;
  }

  /** Records whether the replica has executed what the local ACTIVE server had one poll earlier. */
  public void recordCaughtUp(boolean hasCaughtUp) {
    caughtUp = hasCaughtUp;
  }

  /**
   * Whether the last poll showed the position that the local ACTIVE server had one poll earlier.
   */
  public boolean isCaughtUp() {
    return caughtUp;
  }

  /**
   * Records the problem that status shows for the server; {@link HealthCause#NONE} if there is
   * none.
   */
  public void recordDiagnosis(HealthCause diagnosis) {
    cause = diagnosis;
  }

  public HealthCause diagnosis() {
    return cause;
  }

  /**
   * Records why the server could not be made writable; {@link HealthCause#NONE} clears the record.
   */
  public void recordPromotionFailure(HealthCause failure) {
    promotionFailure = failure;
    promotionFailureExpiryNanos = Long.MAX_VALUE;
  }

  /** Records a promotion that ran out of time. The first healthy poll after a backoff clears it. */
  public void recordPromotionTimeout(String detail, long nowNanos) {
    long backoffNanos =
        FIRST_TIMEOUT_BACKOFF_NANOS << (2 * Math.min(promotionTimeouts++, MAX_BACKOFF_STEPS));
    promotionFailure =
        HealthCause.Kind.PROMOTION_FAILED.withDetail(
            "%s; MPP forgets this timeout after %s"
                .formatted(detail, ElapsedTime.formatWholeUnits(backoffNanos / 1_000_000)));
    promotionFailureExpiryNanos = nowNanos + backoffNanos;
  }

  /** Records that the ACTIVE server is failed because it cannot commit (R27). */
  public void markFailedForStall() {
    failedForStall = true;
  }

  /** Returns whether a stall or {@code mpp failover} ended the server's last period as ACTIVE. */
  public boolean wasFailedForStall() {
    return failedForStall;
  }

  /** Forgets the failures of earlier promotions and of earlier periods as the ACTIVE server. */
  void onPromoted() {
    clearPromotionFailure();
    failedForStall = false;
  }

  /** Forgets why the server could not be made writable. */
  public void clearPromotionFailure() {
    recordPromotionFailure(HealthCause.NONE);
    promotionTimeouts = 0;
  }

  HealthCause promotionFailure() {
    return promotionFailure;
  }
}
