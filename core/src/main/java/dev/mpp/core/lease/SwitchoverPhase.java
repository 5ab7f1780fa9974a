package dev.mpp.core.lease;

/** The progress of a planned switchover at one site. */
public enum SwitchoverPhase {
  NONE,
  CATCH_UP,
  /** Routers hold new work while open transactions finish. Skipped if there are no routers. */
  DRAIN_TRAFFIC,
  FENCE,
  POSITION,
  /** The source site waits until the target has applied the final GTID position. */
  APPLY,
  HANDOVER,
  /** At the target: the lease is reserved for this site, or the site is promoting its server. */
  TAKE_OVER;

  /** Returns whether all servers of the source site must be read-only in this phase. */
  public boolean requiresFence() {
    return compareTo(FENCE) >= 0 && compareTo(HANDOVER) <= 0;
  }
}
