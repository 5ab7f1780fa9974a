package dev.mpp.core.settings;

/** The setting {@code heartbeat.on-stall}: the effect of stalled commits on the ACTIVE server. */
public enum StallPolicy {
  /** Like {@link #WARN}, but a hung disk causes a failover if that loses nothing (R27). */
  AUTO,
  /** The server becomes OK_WARN and keeps its role. */
  WARN,
  /** Every poll that shows stalled or rejected commits counts as a failed poll. */
  FAIL
}
