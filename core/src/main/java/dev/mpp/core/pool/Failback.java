package dev.mpp.core.pool;

/** Whether a recovered PRIMARY takes the ACTIVE role back from a SECONDARY. */
public enum Failback {
  /** Only when an operator runs {@code mpp switchover --to-primary}. */
  MANUAL,
  /**
   * Automatically and in order: the SECONDARY announces the change and steps down, then the PRIMARY
   * is promoted.
   */
  AUTO,
  /** Hostile takeover: the SECONDARY is fenced at once. */
  HOSTILE
}
