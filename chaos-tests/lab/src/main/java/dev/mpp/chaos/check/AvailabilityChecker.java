package dev.mpp.chaos.check;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that no node keeps reporting OK once a client that uses the service name has been unable
 * to write for 15 seconds. An outage that the nodes report is no violation. Stateless and
 * deterministic.
 */
public final class AvailabilityChecker {
  private static final long MAX_UNREPORTED_PAUSE_NANOS = SECONDS.toNanos(15);

  /** After a reported outage, the client needs a DNS TTL and its own timeouts to write again. */
  private static final long RECONNECT_NANOS = SECONDS.toNanos(5);

  private AvailabilityChecker() {}

  /**
   * The availability that one client saw.
   *
   * @param longestPauseMillis the longest time without an acknowledged write
   * @param violations one sentence for each pause and each node that did not report that pause
   */
  public record Result(long longestPauseMillis, List<String> violations) {}

  /**
   * Checks the period between two monotonic instants, throughout which the client tried to write.
   *
   * @param acks the acknowledged writes of one client, in order
   * @param statuses the answers of all nodes, in order for each node; an unanswered request neither
   *     starts nor ends a series of OK answers
   */
  public static Result check(
      List<AcknowledgedWrite> acks,
      List<StatusObservation> statuses,
      long fromNanos,
      long toNanos) {
    List<TimeSpan> pauses = new ArrayList<>();
    long previousNanos = fromNanos;
    for (AcknowledgedWrite ack : acks) {
      if (ack.doneNanos() > fromNanos && ack.doneNanos() < toNanos) {
        pauses.add(new TimeSpan(previousNanos, ack.doneNanos()));
        previousNanos = ack.doneNanos();
      }
    }
    pauses.add(new TimeSpan(previousNanos, toNanos));
    long longestNanos =
        pauses.stream().mapToLong(pause -> pause.toNanos() - pause.fromNanos()).max().orElseThrow();
    return new Result(
        NANOSECONDS.toMillis(longestNanos),
        pauses.stream().flatMap(pause -> checkPause(pause, statuses).stream()).toList());
  }

  private static List<String> checkPause(TimeSpan pause, List<StatusObservation> statuses) {
    Map<String, Long> okSinceNanos = new HashMap<>();
    Map<String, String> violations = new TreeMap<>();
    for (StatusObservation status : statuses) {
      if (status.atNanos() < pause.fromNanos() || status.atNanos() > pause.toNanos()) {
        continue;
      }
      if (!status.ok()) {
        okSinceNanos.remove(status.site());
        continue;
      }
      long okNanos =
          status.atNanos() - okSinceNanos.computeIfAbsent(status.site(), _ -> status.atNanos());
      long pausedNanos = status.atNanos() - pause.fromNanos();
      if (pausedNanos >= MAX_UNREPORTED_PAUSE_NANOS && okNanos >= RECONNECT_NANOS) {
        violations.put(
            status.site(),
            "the status at %s stayed OK although a client had been unable to write for %d s"
                .formatted(status.site(), NANOSECONDS.toSeconds(pausedNanos)));
      }
    }
    return List.copyOf(violations.values());
  }
}
