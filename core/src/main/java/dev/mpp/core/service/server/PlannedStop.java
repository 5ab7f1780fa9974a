package dev.mpp.core.service.server;

/**
 * Whether a local server's supervisor has announced that it is about to stop the server. Times are
 * monotonic. Event-loop thread only.
 */
public final class PlannedStop {
  /** The message of a server that is withdrawn. */
  public static final String MESSAGE = "the server is being stopped";

  /** The progress of the preparation. */
  public enum Phase {
    /** No stop is announced. */
    NONE,
    /** The server was ACTIVE, and MPP is trying a switchover. */
    HANDING_OVER,
    /** The server counts as failed, so that it is fenced and not promoted. */
    WITHDRAWN
  }

  private Phase phase = Phase.NONE;
  private long requestedAtNanos;
  private long phaseStartedAtNanos;
  private boolean switchoverSeen;

  /** Enters a phase. Leaving {@link Phase#NONE} starts a new stop. */
  public void enter(Phase next, long nowNanos) {
    if (phase == Phase.NONE) {
      requestedAtNanos = nowNanos;
      switchoverSeen = false;
    }
    phase = next;
    phaseStartedAtNanos = nowNanos;
  }

  public Phase phase() {
    return phase;
  }

  public boolean isAnnounced() {
    return phase != Phase.NONE;
  }

  public boolean isWithdrawn() {
    return phase == Phase.WITHDRAWN;
  }

  public long requestedAtNanos() {
    return requestedAtNanos;
  }

  public long phaseStartedAtNanos() {
    return phaseStartedAtNanos;
  }

  /** Records that a switchover has begun. A stop gets only one attempt. */
  public void markSwitchoverSeen() {
    switchoverSeen = true;
  }

  public boolean hasSeenSwitchover() {
    return switchoverSeen;
  }
}
