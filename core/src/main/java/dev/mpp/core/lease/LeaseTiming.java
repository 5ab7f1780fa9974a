package dev.mpp.core.lease;

/**
 * The timing parameters of a lease, all measured on monotonic clocks.
 *
 * @param durationNanos how long a grant lasts after it was proposed (L in docs/safety.md)
 * @param renewIntervalNanos how often the holder proposes a renewal
 * @param fenceBudgetNanos how long before the lease expires the holder starts to fence
 * @param drift the largest relative difference between two clock rates, from 0 to 0.1
 * @param claimStaggerNanos the additional wait of each lower-ranked site before it claims
 * @param deadManWorstCaseNanos the longest time from the last refresh of the dead-man lock to a
 *     fenced server: lock timeout plus event period plus kill budget
 */
public record LeaseTiming(
    long durationNanos,
    long renewIntervalNanos,
    long fenceBudgetNanos,
    double drift,
    long claimStaggerNanos,
    long deadManWorstCaseNanos) {
  /** How long a promotion waits for the direct fences of the former ACTIVE site's servers. */
  public static final long DIRECT_FENCE_BUDGET_NANOS = 500_000_000L;

  /** A failsafe permit lasts this much longer than the dead-man lock's timeout: one heartbeat. */
  public static final long PERMIT_MARGIN_NANOS = 1_000_000_000L;

  public LeaseTiming {
    if (durationNanos <= 0
        || renewIntervalNanos <= 0
        || fenceBudgetNanos <= 0
        || claimStaggerNanos <= 0
        || deadManWorstCaseNanos <= 0) {
      throw new IllegalArgumentException("every duration must be positive");
    }
    if (drift < 0 || drift > 0.1) {
      throw new IllegalArgumentException("drift " + drift + " is outside 0-0.1");
    }
  }

  /**
   * Returns how long other nodes must wait after the last renewal before they claim the lease (R2).
   */
  public long claimWaitNanos() {
    return claimWaitNanos(0);
  }

  /**
   * Returns how long after the last heartbeat its source counts as silent: as long as a permit
   * lasts with the default period and kill budget, and at least three heartbeats.
   */
  public long heartbeatTimeoutNanos() {
    return Math.max(3_000_000_000L, deadManWorstCaseNanos - PERMIT_MARGIN_NANOS);
  }

  /**
   * Returns how long after a replica's last receipt its source may still be writable on a failsafe
   * permit (R29): the permit, the event period and the kill budget, plus drift.
   */
  public long permitWaitNanos() {
    long waitNanos = deadManWorstCaseNanos + PERMIT_MARGIN_NANOS;
    return waitNanos + (long) Math.ceil(waitNanos * drift);
  }

  /**
   * Returns the wait before a claim, extended for a planned restart of the holder.
   *
   * @param restartGraceNanos the grace period recorded in the lease entry
   */
  public long claimWaitNanos(long restartGraceNanos) {
    long leaseNanos = durationNanos + restartGraceNanos;
    return leaseNanos + (long) Math.ceil(leaseNanos * drift);
  }
}
