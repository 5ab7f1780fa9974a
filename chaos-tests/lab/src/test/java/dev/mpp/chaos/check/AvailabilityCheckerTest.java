package dev.mpp.chaos.check;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks histories of 60 seconds with at most one write and one status per node and second. */
class AvailabilityCheckerTest {
  private final List<StatusObservation> statuses = new ArrayList<>();

  @Test
  void failsWhenStatusStaysOkForFifteenSecondsWithoutWrites() {
    report("site1", true, 0, 60);
    assertEquals(new AvailabilityChecker.Result(14_000, List.of()), checkPause(10, 24));
    assertEquals(
        List.of(
            "the status at site1 stayed OK although a client had been unable to write for 15 s"),
        checkPause(10, 25).violations());
  }

  @Test
  void countsPauseThatNeverEnds() {
    report("site1", true, 0, 60);
    assertEquals(20_000, checkPause(40, 100).longestPauseMillis());
    assertEquals(1, checkPause(40, 100).violations().size());
  }

  @Test
  void allowsTimeToReconnectAfterReportedOutage() {
    report("site1", true, 0, 20);
    report("site1", false, 21, 39);
    report("site1", true, 40, 60);
    assertEquals(List.of(), checkPause(10, 44).violations());
    assertEquals(1, checkPause(10, 45).violations().size());
  }

  @Test
  void failsWhenOnlyOneNodeStaysOk() {
    report("site1", false, 0, 60);
    report("witness", true, 0, 60);
    assertEquals(1, checkPause(10, 40).violations().size());
  }

  @Test
  void usesOnlyTheAnswersThatANodeGave() {
    report("site1", true, 0, 12);
    assertEquals(List.of(), checkPause(10, 40).violations());
    report("site1", true, 30, 30);
    assertEquals(1, checkPause(10, 40).violations().size());
  }

  private void report(String site, boolean ok, int fromSecond, int toSecond) {
    IntStream.rangeClosed(fromSecond, toSecond)
        .forEach(second -> statuses.add(new StatusObservation(site, SECONDS.toNanos(second), ok)));
  }

  private AvailabilityChecker.Result checkPause(int fromSecond, int toSecond) {
    List<AcknowledgedWrite> acks =
        IntStream.range(0, 60)
            .filter(second -> second <= fromSecond || second >= toSecond)
            .mapToLong(SECONDS::toNanos)
            .mapToObj(nanos -> new AcknowledgedWrite(new RowKey(0, nanos), "server", nanos, nanos))
            .toList();
    return AvailabilityChecker.check(acks, statuses, 0, SECONDS.toNanos(60));
  }
}
