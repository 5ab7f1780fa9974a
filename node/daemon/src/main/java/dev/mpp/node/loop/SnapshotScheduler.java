package dev.mpp.node.loop;

/**
 * Decides when the event loop takes a snapshot. Changes that readers act on, such as a role, state,
 * fence or reply, are published immediately. Other changes that a poll reveals wait for {@link
 * #PROGRESS_INTERVAL_NANOS}, and positions, lag and ages for {@link #IDLE_INTERVAL_NANOS}.
 *
 * <p>Each snapshot is followed by a pause of its own duration, so snapshots use at most half of the
 * loop's time. A single slow snapshot is attributed to a busy machine, and its pause is capped at
 * {@link #MAX_OUTLIER_PAUSE_NANOS} because DNS answers from the old snapshot meanwhile. Times are
 * monotonic. Event-loop thread only.
 */
final class SnapshotScheduler {
  static final long PROGRESS_INTERVAL_NANOS = 100_000_000L;

  /** The interval while there are only routine polls, lease renewals and peer heartbeats. */
  static final long IDLE_INTERVAL_NANOS = 250_000_000L;

  static final long MAX_OUTLIER_PAUSE_NANOS = 20_000_000L;

  /** A snapshot due within this time is taken now, which saves a wake-up. */
  private static final long EARLY_TOLERANCE_NANOS = 5_000_000L;

  private boolean hasSnapshot;
  private boolean urgent;
  private boolean progressed;
  private boolean replyPending;
  private long lastEndNanos;
  private long lastDurationNanos;
  private long pauseNanos;

  /** Records a change that readers act on. */
  void markUrgent() {
    urgent = true;
  }

  /** Records a poll that may have changed more than positions, lag and timestamps. */
  void markProgress() {
    progressed = true;
  }

  /** Records that a caller awaits a reply and may read the snapshot next. */
  void markReplyPending() {
    replyPending = true;
  }

  /** Returns whether to take a snapshot now. A non-urgent snapshot may be taken slightly early. */
  boolean isDue(long nowNanos) {
    return dueAtNanos(nowNanos) - nowNanos <= (urgent ? 0 : EARLY_TOLERANCE_NANOS);
  }

  /** Returns when the next snapshot is due if nothing else happens. */
  long dueAtNanos(long nowNanos) {
    if (!hasSnapshot || replyPending) {
      return nowNanos;
    }
    return lastEndNanos
        + (urgent
            ? pauseNanos
            : Math.max(
                progressed ? PROGRESS_INTERVAL_NANOS : IDLE_INTERVAL_NANOS, lastDurationNanos));
  }

  /** Returns whether a change already requires an early snapshot. */
  boolean isChangePending() {
    return urgent || progressed;
  }

  /**
   * Lets the next snapshot wait for the idle interval, so that it combines the changes of many
   * services.
   */
  void extendPause() {
    pauseNanos = Math.max(pauseNanos, IDLE_INTERVAL_NANOS);
  }

  long lastDurationNanos() {
    return lastDurationNanos;
  }

  void recordSnapshot(long startNanos, long endNanos) {
    hasSnapshot = true;
    urgent = false;
    progressed = false;
    replyPending = false;
    lastEndNanos = endNanos;
    pauseNanos =
        Math.min(endNanos - startNanos, Math.max(lastDurationNanos, MAX_OUTLIER_PAUSE_NANOS));
    lastDurationNanos = endNanos - startNanos;
  }
}
