package dev.mpp.core.service.replication;

import dev.mpp.core.service.replication.SemiSyncProblem.Kind;

/**
 * Delays enabling semi-sync after MPP had to disable it, because each failed attempt blocks
 * commits. Event-loop thread only.
 */
final class SemiSyncEnableGate {
  /**
   * The ACTIVE server's progress after waiting commits were released. A replica must reach it
   * before semi-sync is enabled again, because one whose packets are dropped reports itself
   * connected for a long time.
   */
  private long progressAtRelease = -1;

  /** The reason semi-sync was last disabled. The backoff grows if the same cause recurs. */
  private Kind lastDisableCause = Kind.NONE;

  private SemiSyncBackoff enableBackoff = new SemiSyncBackoff();

  void recordDisabled(Kind cause, long nowNanos) {
    enableBackoff = cause == lastDisableCause ? enableBackoff : new SemiSyncBackoff();
    lastDisableCause = cause;
    enableBackoff.recordFailure(1, nowNanos);
    progressAtRelease = Long.MAX_VALUE;
  }

  /** Records the ACTIVE server's progress from a current poll that shows semi-sync off. */
  void recordAsyncProgress(long activeProgress) {
    progressAtRelease = Math.min(progressAtRelease, activeProgress);
  }

  /** Returns whether the backoff has passed and the replica has received the released commits. */
  boolean canEnable(long replicaProgress, long activeProgress, long nowNanos) {
    return enableBackoff.isRetryDue(nowNanos)
        && replicaProgress >= Math.min(progressAtRelease, activeProgress);
  }
}
