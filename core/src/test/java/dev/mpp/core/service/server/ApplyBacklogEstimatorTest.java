package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ApplyBacklog.State;
import dev.mpp.core.model.RelayLogId;
import org.junit.jupiter.api.Test;

final class ApplyBacklogEstimatorTest {
  private final ApplyBacklogEstimator estimator = new ApplyBacklogEstimator();
  private long intervalNanos = 1_000_000_000L;
  private long nowNanos;
  private long executed = 1;

  private ApplyBacklog poll(FactsBuilder facts) {
    nowNanos += intervalNanos;
    estimator.onSuccessfulPoll(facts.build(), nowNanos);
    return estimator.current();
  }

  private FactsBuilder replica(long backlog) {
    return FactsBuilder.replica("0-1-" + executed).received("0-1-" + (executed + backlog));
  }

  private ApplyBacklog run(int polls, long appliedPerPoll, long backlog) {
    for (int i = 0; i < polls; i++) {
      executed += appliedPerPoll;
      poll(replica(backlog));
    }
    return estimator.current();
  }

  @Test
  void idlePeriodDoesNotLowerTheRate() {
    assertEquals(ApplyBacklog.EMPTY, run(20, 0, 0));
    assertFalse(run(20, 1, 1).isSlow());
    assertEquals(State.MEASURING, run(1, 5, 10_000).state());
    assertEquals(20_000, run(3, 500, 10_000).catchUpMillis());
  }

  @Test
  void replicaThatKeepsUpIsFast() {
    assertTrue(run(1, 0, 30).isEstimated());
    assertEquals(100, run(1, 5_000, 500).catchUpMillis());
  }

  @Test
  void resultDoesNotDependOnPollInterval() {
    intervalNanos = 20_000_000L;
    assertEquals(20_000, run(1_000, 10, 10_000).catchUpMillis());
    intervalNanos = 30_000_000_000L;
    assertEquals(100_000, run(2, 3_000, 10_000).catchUpMillis());
  }

  @Test
  void ignoresBriefSlowdownButFollowsLastingOne() {
    run(10, 1_000, 10_000);
    assertEquals(10_000, run(2, 100, 10_000).catchUpMillis());
    assertEquals(100_000, run(10, 100, 10_000).catchUpMillis());
  }

  @Test
  void timeIsUnknownWhileApplierIsBlockedOrStopped() {
    run(5, 500, 10_000);
    assertEquals(State.STALLED, run(3, 0, 10_000).state());
    assertEquals(State.STOPPED, poll(replica(10_000).threads(true, true, false)).state());
    assertEquals(20_000, run(4, 500, 10_000).catchUpMillis());
  }

  @Test
  void singleLargeTransactionIsNotReportedAsFast() {
    assertEquals(State.STALLED, run(4, 0, 1).state());
  }

  @Test
  void restartDiscardsTheRate() {
    run(5, 500, 10_000);
    estimator.onFailedPoll();
    assertEquals(ApplyBacklog.UNREPORTED, estimator.current());
    assertEquals(State.MEASURING, poll(replica(10_000).with(new RelayLogId(7, "1", "2"))).state());
  }

  @Test
  void skippedSequenceNumbersAreNeitherBacklogNorProgress() {
    run(5, 500, 10_000);
    assertEquals(9_501, run(1, 500, 1_010_000).transactions());
    assertEquals(State.MEASURING, run(1, 1_000_500, 10_000).state());
  }

  @Test
  void countsMySqlTransactionsThatWereAppliedOutOfOrder() {
    String uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
    for (int i = 1; i <= 4; i++) {
      poll(
          FactsBuilder.replica(uuid + ":1-" + i * 100 + ":501-600")
              .received(uuid + ":1-1500")
              .version("8.4.3"));
    }
    assertEquals(new ApplyBacklog(State.ESTIMATED, 1_000, 10_000, false, 100), estimator.current());
  }

  @Test
  void warningStartsLateAndEndsWellBelowTheThreshold() {
    assertFalse(run(33, 500, 10_000).persistent());
    assertTrue(run(1, 500, 10_000).persistent());
    assertTrue(run(5, 500, 1_500).persistent());
    assertFalse(run(1, 500, 900).persistent());
    assertFalse(run(5, 500, 10_000).persistent());
  }

  @Test
  void promotionEndsTheWarning() {
    run(40, 500, 10_000);
    assertEquals(ApplyBacklog.UNREPORTED, poll(FactsBuilder.writable()));
  }
}
