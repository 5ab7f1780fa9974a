package dev.mpp.core.model;

/** The state of failsafe mode according to a site's own servers (R28). */
public enum FailsafeState {
  /** Failsafe mode is not in force, or no local server shows fresh heartbeats. */
  NONE,
  /** Heartbeats are fresh and the lease is valid. The ACTIVE server would survive MPP's failure. */
  READY,
  /** The lease is not being renewed, and only the heartbeats keep the ACTIVE server writable. */
  RUNNING;

  /** Returns whether the last confirmed writer is known to have accepted writes seconds ago. */
  public boolean hasFreshHeartbeats() {
    return this != NONE;
  }
}
