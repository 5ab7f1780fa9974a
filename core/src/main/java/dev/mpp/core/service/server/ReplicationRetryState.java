package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerAddress;
import org.jspecify.annotations.Nullable;

/**
 * Tracks MPP's attempts to repair one server's replication, with exponential backoff. Event-loop
 * thread only.
 */
public final class ReplicationRetryState {
  /** The attempt count resets after replication has run for this long. */
  private static final long STABLE_AFTER_NANOS = 10_000_000_000L;

  private static final long INITIAL_DELAY_NANOS = 2_000_000_000L;
  private static final long MAX_DELAY_NANOS = 60_000_000_000L;

  private @Nullable ServerAddress source;
  private int attempts;
  private long nextAttemptAtNanos = LeaseClock.NEVER;
  private long runningSinceNanos = LeaseClock.NEVER;
  private long downSinceNanos = LeaseClock.NEVER;

  /** The reason MPP is waiting to point the server at its desired source; empty if none. */
  private String waitReason = "";

  private boolean needsOperator;

  /** Returns whether the last decision was a wait that does not end by itself. */
  public boolean needsOperator() {
    return needsOperator;
  }

  public void setNeedsOperator(boolean needed) {
    needsOperator = needed;
  }

  public int attempts() {
    return attempts;
  }

  public String waitReason() {
    return waitReason;
  }

  public void setWaitReason(String reason) {
    waitReason = reason;
  }

  /**
   * Sets the desired source. A new source resets the history, because earlier failures say nothing
   * about it.
   */
  public void setDesiredSource(ServerAddress desiredSource) {
    if (!desiredSource.equals(source)) {
      reset();
      source = desiredSource;
    }
  }

  /**
   * Records the result of a poll.
   *
   * @param replicating whether the server replicates from the desired source
   */
  public void recordPoll(boolean replicating, long nowNanos) {
    downSinceNanos = LeaseClock.trackTrueSince(!replicating, downSinceNanos, nowNanos);
    runningSinceNanos = LeaseClock.trackTrueSince(replicating, runningSinceNanos, nowNanos);
    waitReason = replicating ? "" : waitReason;
    if (replicating && nowNanos - runningSinceNanos >= STABLE_AFTER_NANOS) {
      attempts = 0;
      nextAttemptAtNanos = LeaseClock.NEVER;
    }
  }

  /** Returns how long replication has been down, or 0 if no outage is recorded. */
  public long downtimeNanos(long nowNanos) {
    return downSinceNanos == LeaseClock.NEVER ? 0 : nowNanos - downSinceNanos;
  }

  public boolean isAttemptDue(long nowNanos) {
    return nowNanos >= nextAttemptAtNanos;
  }

  /** Counts a repair attempt and doubles the delay before the next one. */
  public void recordAttempt(long nowNanos) {
    long delayNanos = Math.min(INITIAL_DELAY_NANOS << Math.min(attempts, 10), MAX_DELAY_NANOS);
    attempts++;
    nextAttemptAtNanos = nowNanos + delayNanos;
  }

  public void reset() {
    source = null;
    attempts = 0;
    nextAttemptAtNanos = LeaseClock.NEVER;
    runningSinceNanos = LeaseClock.NEVER;
    downSinceNanos = LeaseClock.NEVER;
    waitReason = "";
    needsOperator = false;
  }
}
