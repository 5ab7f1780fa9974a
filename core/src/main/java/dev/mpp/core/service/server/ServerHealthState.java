package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HealthCause;

/**
 * The current diagnosis of a local server, and how long it has been healthy or not replicating.
 * Times are monotonic. Event-loop thread only.
 */
public final class ServerHealthState {
  private long healthySinceNanos = LeaseClock.NEVER;
  private long notReplicatingSinceNanos = LeaseClock.NEVER;
  private boolean caughtUp;

  /** The classification of the last poll. */
  private HealthCause cause = HealthCause.NONE;

  /**
   * Why the last promotion failed; cleared by a successful promotion, a server restart or a
   * recovery.
   */
  private HealthCause promotionFailure = HealthCause.NONE;

  /** Starts, continues or ends the period of uninterrupted healthy polls. */
  public void recordHealth(boolean healthy, long nowNanos) {
    healthySinceNanos = LeaseClock.trackTrueSince(healthy, healthySinceNanos, nowNanos);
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
  }

  /** Forgets why the server could not be made writable. */
  public void clearPromotionFailure() {
    promotionFailure = HealthCause.NONE;
  }

  HealthCause promotionFailure() {
    return promotionFailure;
  }
}
