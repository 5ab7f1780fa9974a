package dev.mpp.node.admin.copy;

import java.util.Locale;
import java.util.OptionalLong;

/** Describes the progress of a copy from samples of the recipient's size. Not thread-safe. */
final class CopyRate {
  private long previousBytes = Long.MAX_VALUE;
  private long previousNanos;

  /**
   * Returns a text such as {@code ": 120 MiB, 24.0 MiB/s"}, with the rate since the previous
   * sample. There is no rate at first, or while the old data is being erased.
   */
  String describe(OptionalLong sample, long nowNanos) {
    if (sample.isEmpty()) {
      return "";
    }
    long bytes = sample.getAsLong();
    double mibPerSecond = (bytes - previousBytes) / 1048576.0 / ((nowNanos - previousNanos) / 1e9);
    String rate =
        bytes > previousBytes ? String.format(Locale.ROOT, ", %.1f MiB/s", mibPerSecond) : "";
    previousBytes = bytes;
    previousNanos = nowNanos;
    return ": " + CopyEstimate.formatSize(bytes) + rate;
  }
}
