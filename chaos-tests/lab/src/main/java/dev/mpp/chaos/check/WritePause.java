package dev.mpp.chaos.check;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures how long no server accepted writes. The exact commit time is unknown, so a pause runs
 * from the sending of the preceding write to the completion of the next one. It can only
 * overestimate, by the probe interval and round trips.
 */
public final class WritePause {
  private WritePause() {}

  /**
   * Returns the longest pause across all servers within the interval, or the whole interval if no
   * write was accepted.
   *
   * @param probes the periodic probes of all servers, in any order
   */
  public static long longestNanos(List<WriteAttempt> probes, long fromNanos, long toNanos) {
    List<WriteAttempt> accepted =
        probes.stream()
            .filter(WriteAttempt::accepted)
            .filter(probe -> probe.doneNanos() > fromNanos && probe.sentNanos() < toNanos)
            .sorted(Comparator.comparingLong(WriteAttempt::doneNanos))
            .toList();
    long longest = 0;
    long sinceNanos = fromNanos;
    for (WriteAttempt probe : accepted) {
      longest = Math.max(longest, Math.min(probe.doneNanos(), toNanos) - sinceNanos);
      sinceNanos = Math.max(sinceNanos, probe.sentNanos());
    }
    return Math.max(longest, toNanos - sinceNanos);
  }

  /**
   * Returns the longest time that any single writer waited for its next acknowledgement, including
   * DNS caching and reconnecting. Ignores gaps that ended before {@code fromNanos}.
   */
  public static long longestPerWriterNanos(List<AcknowledgedWrite> acks, long fromNanos) {
    Map<Integer, Long> last = new HashMap<>();
    long longest = 0;
    for (AcknowledgedWrite ack :
        acks.stream().sorted(Comparator.comparingLong(AcknowledgedWrite::doneNanos)).toList()) {
      Long before = last.put(ack.row().writer(), ack.doneNanos());
      if (before != null && ack.doneNanos() > fromNanos) {
        longest = Math.max(longest, ack.doneNanos() - before);
      }
    }
    return longest;
  }
}
