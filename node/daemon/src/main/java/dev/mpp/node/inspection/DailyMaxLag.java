package dev.mpp.node.inspection;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks a server's maximum replication lag over the last day in hourly buckets. Not thread-safe.
 */
final class DailyMaxLag {
  private static final long HOUR_NANOS = 3_600_000_000_000L;
  private static final int HOURS = 24;

  private record HourBucket(long startNanos, long maxSeconds) {}

  private final Deque<HourBucket> buckets = new ArrayDeque<>();

  /** Records a sample at a monotonic time and drops expired buckets. */
  void recordLag(long lagSeconds, long nowNanos) {
    HourBucket last = buckets.peekLast();
    if (last == null || nowNanos - last.startNanos() >= HOUR_NANOS) {
      buckets.addLast(new HourBucket(nowNanos, lagSeconds));
    } else if (lagSeconds > last.maxSeconds()) {
      buckets.removeLast();
      buckets.addLast(new HourBucket(last.startNanos(), lagSeconds));
    }
    while (buckets.size() > 1
        && nowNanos - buckets.getFirst().startNanos() >= (HOURS + 1) * HOUR_NANOS) {
      buckets.removeFirst();
    }
  }

  /** Returns the maximum lag, or 0 if there are no samples. */
  long maxSeconds() {
    return buckets.stream().mapToLong(HourBucket::maxSeconds).max().orElse(0);
  }
}
