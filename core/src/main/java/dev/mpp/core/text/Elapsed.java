package dev.mpp.core.text;

import java.util.Locale;

/** How long something took or is ago, for people. */
public final class Elapsed {
  private Elapsed() {}

  /** {@code 0.4 s}, {@code 12 s}, {@code 3 min}, {@code 5 h}, {@code 4 days}. */
  public static String text(long millis) {
    return Math.abs(millis) < 10_000
        ? String.format(Locale.ROOT, "%.1f s", millis / 1000.0)
        : whole(millis);
  }

  /** Of nanoseconds, always in seconds: {@code 0.4 s}, {@code 75.0 s}. */
  public static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }

  /** Without fractions: for what is shown anew every second. */
  public static String whole(long millis) {
    long seconds = millis / 1_000;
    long size = Math.abs(seconds);
    return size < 120
        ? seconds + " s"
        : size < 7_200
            ? seconds / 60 + " min"
            : size < 172_800 ? seconds / 3_600 + " h" : seconds / 86_400 + " days";
  }
}
