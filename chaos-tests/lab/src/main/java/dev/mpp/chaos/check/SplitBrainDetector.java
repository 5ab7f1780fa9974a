package dev.mpp.chaos.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Measures how long two servers accepted writes at the same time, counting only what is certain.
 *
 * <p>An accepted write was committed at an unknown instant in {@code [sent, done]}. An unbroken
 * series of accepted writes shows that the server was writable throughout {@code [done(first),
 * sent(last)]}, its <b>definite span</b>. A refused or unknown attempt ends the series. For two
 * servers:
 *
 * <pre>
 *   overlap = Σ over definite spans a of A, b of B: max(0, min(a.to, b.to) − max(a.from, b.from))
 * </pre>
 *
 * <p>A single or irregular write has no span, but still proves split brain if its whole {@code
 * [sent, done]} lies in a definite span of the other server. Such a hit counts as at least 1 ms.
 * Both measures can only underestimate, so any value above 0 is a violation. With probes every 10
 * ms, every overlap longer than about 20 ms plus one round trip is detected.
 */
public final class SplitBrainDetector {
  private SplitBrainDetector() {}

  /**
   * @param overlapNanos the definite overlap, at least 1 ms when {@code hits > 0}
   * @param hits accepted writes at one server that lie wholly in a definite span of the other
   */
  public record Result(long overlapNanos, int hits) {

    /** Rounded up: a violation never shows as 0. */
    public long millis() {
      return Math.ceilDiv(overlapNanos, 1_000_000L);
    }
  }

  /**
   * Sums the overlaps of all pairs of servers.
   *
   * @param probes each server's periodic probes, in order
   * @param otherWrites accepted writes of other clients at any server
   */
  public static Result measure(List<List<WriteAttempt>> probes, List<WriteAttempt> otherWrites) {
    Result all = new Result(0, 0);
    for (int a = 0; a < probes.size(); a++) {
      for (int b = a + 1; b < probes.size(); b++) {
        Result pair = measure(probes.get(a), probes.get(b), otherWrites);
        all = new Result(all.overlapNanos + pair.overlapNanos, all.hits + pair.hits);
      }
    }
    return all;
  }

  /**
   * Measures the overlap of two servers from their periodic probes.
   *
   * @param otherWrites accepted writes of other clients, which can be hits but never extend a span
   */
  public static Result measure(
      List<WriteAttempt> probesA, List<WriteAttempt> probesB, List<WriteAttempt> otherWrites) {
    List<TimeSpan> spansA = definiteSpans(probesA);
    List<TimeSpan> spansB = definiteSpans(probesB);
    long overlap = 0;

    for (TimeSpan a : spansA) {
      for (TimeSpan b : spansB) {
        overlap += a.overlapNanos(b);
      }
    }
    String serverA = server(probesA);
    String serverB = server(probesB);
    int hits = 0;
    List<WriteAttempt> all = new ArrayList<>(probesA);
    all.addAll(probesB);
    all.addAll(otherWrites);
    for (WriteAttempt write : all) {
      boolean hit =
          write.accepted()
              && ((!write.server().equals(serverA) && isInsideAny(write, spansA))
                  || (!write.server().equals(serverB) && isInsideAny(write, spansB)));
      hits += hit ? 1 : 0;
    }
    return new Result(hits > 0 ? Math.max(overlap, 1_000_000L) : overlap, hits);
  }

  /** Returns the server address of the first probe, or an empty string if there are no probes. */
  private static String server(List<WriteAttempt> probes) {
    return probes.isEmpty() ? "" : probes.getFirst().server();
  }

  private static boolean isInsideAny(WriteAttempt write, List<TimeSpan> spans) {
    return spans.stream().anyMatch(write::within);
  }

  /** Returns one server's definite spans. A single write yields none. */
  static List<TimeSpan> definiteSpans(List<WriteAttempt> probes) {
    List<TimeSpan> spans = new ArrayList<>();
    long fromNanos = Long.MAX_VALUE;
    long toNanos = Long.MIN_VALUE;
    for (WriteAttempt probe :
        probes.stream().sorted(Comparator.comparingLong(WriteAttempt::sentNanos)).toList()) {
      if (probe.accepted()) {
        fromNanos = Math.min(fromNanos, probe.doneNanos());
        toNanos = Math.max(toNanos, probe.sentNanos());
        continue;
      }
      if (fromNanos < toNanos) {
        spans.add(new TimeSpan(fromNanos, toNanos));
      }
      fromNanos = Long.MAX_VALUE;
      toNanos = Long.MIN_VALUE;
    }
    if (fromNanos < toNanos) {
      spans.add(new TimeSpan(fromNanos, toNanos));
    }
    return spans;
  }
}
