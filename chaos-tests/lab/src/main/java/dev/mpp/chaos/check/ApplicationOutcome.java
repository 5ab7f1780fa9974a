package dev.mpp.chaos.check;

import java.util.stream.LongStream;

/**
 * The errors, pauses and data loss of one application during a fault.
 *
 * @param failed the operations that the application reported as failed
 * @param readOnlyErrors the errors that said that the server was read-only
 * @param lost the values that the application reported as written, but that the database lacks
 * @param doubled the values that the database has more than once
 * @param pauseMillis the longest time between two successful writes
 * @param lastError empty if there was none
 */
public record ApplicationOutcome(
    long failed, long readOnlyErrors, long lost, long doubled, long pauseMillis, String lastError) {
  /**
   * Returns the longest gap between the successes that ends after the fault. A gap that has not
   * ended counts until {@code endMillis}.
   */
  static long longestPauseMillis(LongStream successMillis, long faultMillis, long endMillis) {
    long[] times = successMillis.filter(millis -> millis <= endMillis).sorted().toArray();
    long previous = times.length == 0 ? faultMillis : Math.min(times[0], faultMillis);
    long longest = 0;
    for (long millis : times) {
      if (millis > faultMillis) {
        longest = Math.max(longest, millis - previous);
      }
      previous = millis;
    }
    return Math.max(longest, endMillis - previous);
  }
}
