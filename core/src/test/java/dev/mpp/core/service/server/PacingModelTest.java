package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.pacing.FailoverBudget;
import dev.mpp.core.pacing.PacingRule;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.DoubleSummaryStatistics;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link PacingRule} and {@link ApplyBacklogEstimator} against a model: clients that each wait
 * for their commit, an applier with a limited rate, and polls whose results arrive late.
 */
final class PacingModelTest {
  private static final int STEP_MILLIS = 50;
  private static final int REPORT_MILLIS = 600;
  private static final String UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

  private int clients = 32;
  private double latencyMillis = 10;
  private double offeredRate = Double.MAX_VALUE;
  private double applierRate = 2_000;
  private int inFlight;
  private boolean applierRunning = true;
  private boolean hasSuccessor = true;

  /** Both rates vary by up to this fraction, and keep each value for half a second. */
  private double noise;

  private int pollMillis = 1_000;
  private Duration budget = Duration.ofSeconds(3);

  private final SplittableRandom random = new SplittableRandom(126);
  private final ApplyBacklogEstimator estimator = new ApplyBacklogEstimator();
  private final Deque<Report> reports = new ArrayDeque<>();
  private ApplyBacklog reported = ApplyBacklog.EMPTY;
  private PacingRule.State state = PacingRule.State.IDLE;
  private long nowMillis;
  private double committed = 1;
  private double applied = 1;
  private double committedAtLastStep;
  private boolean isMeasuring;
  private double sourceFactor = 1;
  private double applierFactor = 1;

  private record Report(long arrivalMillis, ApplyBacklog backlog) {}

  private record Period(
      DoubleSummaryStatistics delayMillis, DoubleSummaryStatistics catchUpSeconds, double rate) {}

  @ParameterizedTest
  @CsvSource({
    // clients, latency in ms, apply rate, poll interval in ms, budget in s
    "32, 15, 1500, 1000, 3",
    "32, 8, 2000, 1000, 3",
    "32, 3, 3500, 1000, 3",
    "1, 0.5, 1000, 1000, 3",
    "4, 1, 200, 1000, 3",
    "500, 40, 9000, 1000, 3",
    "32, 8, 2000, 250, 2",
    "32, 8, 2000, 5000, 10",
    "32, 8, 2000, 1000, 30"
  })
  void settlesWithinBudgetAtApplyRateWithoutOscillation(
      int clientCount, double latency, double rate, int poll, int budgetSeconds) {
    clients = clientCount;
    latencyMillis = latency;
    applierRate = rate;
    pollMillis = poll;
    budget = Duration.ofSeconds(budgetSeconds);
    double neededMillis = 1_000 * clients / applierRate - latencyMillis;
    run(400);
    Period steady = run(120);
    assertEquals(neededMillis, steady.delayMillis().getMin(), 0.05 * neededMillis);
    assertEquals(neededMillis, steady.delayMillis().getMax(), 0.05 * neededMillis);
    assertEquals((budgetSeconds - 1) / 2.0, steady.catchUpSeconds().getMax(), 0.1);
    assertEquals(applierRate, steady.rate(), 0.01 * applierRate);
  }

  @ParameterizedTest
  @CsvSource({"12, 2, 0", "8, 4.5, 13", "5.4, 8, 25"})
  void limitsBacklogAfterSuddenOverload(double latency, double peakSeconds, int recoverySeconds) {
    latencyMillis = latency;
    Period onset = run(recoverySeconds);
    Period later = run(60);
    assertTrue(onset.catchUpSeconds().getMax() <= peakSeconds, onset::toString);
    assertTrue(later.catchUpSeconds().getMax() <= 2, later::toString);
    assertTrue(later.catchUpSeconds().getAverage() >= 0.8, later::toString);
  }

  @Test
  void staysWithinBudgetWhenRatesFluctuate() {
    noise = 0.3;
    run(20);
    Period period = run(600);
    assertTrue(period.catchUpSeconds().getMax() <= 2, period::toString);
    assertTrue(period.rate() >= 0.97 * applierRate, period::toString);
  }

  @Test
  void neverDelaysAtHalfLoad() {
    noise = 0.3;
    offeredRate = 1_600;
    assertEquals(0, run(600).delayMillis().getMax());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 150, 300, 500, 700, 950})
  void neverDelaysForLongTransaction(int millisAfterPoll) {
    offeredRate = 1_000;
    run(10 + millisAfterPoll / 1e3);
    applierRate = 0.5; // Heartbeats in another GTID domain
    assertEquals(0, run(60).delayMillis().getMax());
    applierRate = 2_000;
    assertEquals(0, run(1 + 60).delayMillis().getAverage(), 0.05);
  }

  /** The polls at the start and at the end of a short transaction both show a low apply rate. */
  @ParameterizedTest
  @CsvSource({"0, 1000", "30, 1000", "0, 250", "30, 250"})
  void neverDelaysForShortBlockingTransaction(int transactionsInFlight, int poll) {
    offeredRate = 200;
    inFlight = transactionsInFlight;
    pollMillis = poll;
    for (int start = 0; start < 1_000; start += 100) {
      for (int length = 850; length < 3_000; length += 100) {
        run(10 + (start - nowMillis % 1_000) / 1e3);
        applierRate = 0;
        run(length / 1e3);
        applierRate = 2_000;
        assertEquals(0, run(20).delayMillis().getMax(), length + " ms at " + start + " ms");
      }
    }
  }

  @Test
  void limitsBacklogAfterApplierSlowsDown() {
    offeredRate = 1_000;
    run(10);
    applierRate = 700;
    assertTrue(run(20).catchUpSeconds().getMax() <= 3);
    assertTrue(run(60).catchUpSeconds().getMax() <= 2);
  }

  @Test
  void endsDelayWhenApplierBlocks() {
    run(30);
    applierRate = 0;
    run(4);
    assertEquals(0, run(60).delayMillis().getMax());
  }

  @Test
  void endsDelayWhenApplierStops() {
    run(30);
    applierRunning = false;
    run(2);
    assertEquals(0, run(60).delayMillis().getMax());
  }

  @Test
  void keepsDelayOverLostPollButNotWithoutSuccessor() {
    run(30);
    hasSuccessor = false;
    assertTrue(run(1.5).delayMillis().getMin() > 5);
    run(1);
    assertEquals(0, run(60).delayMillis().getMax());
  }

  @Test
  void endsDelayWhenLoadDrops() {
    run(30);
    offeredRate = 1_000;
    run(3);
    assertEquals(0, run(60).delayMillis().getMax());
    assertTrue(state.isIdle());
  }

  /** An applier that keeps up shows no backlog, or only the transactions in flight. */
  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void endsDelayWhenApplierBecomesFaster(int transactionsInFlight) {
    clients = 8;
    latencyMillis = 4;
    applierRate = 250;
    inFlight = transactionsInFlight;
    assertTrue(run(120).delayMillis().getMax() > 25);
    applierRate = 5_000;
    run(15);
    assertEquals(0, run(60).delayMillis().getMax());
  }

  @Test
  void staysWithinBudgetWhenApplierBecomesSomewhatFaster() {
    latencyMillis = 3;
    applierRate = 1_000;
    run(200);
    applierRate = 3_000;
    Period transition = run(15);
    Period later = run(30);
    assertTrue(transition.catchUpSeconds().getMax() <= 2, transition::toString);
    assertTrue(later.catchUpSeconds().getMax() <= 2, later::toString);
    assertEquals(applierRate, later.rate(), 0.05 * applierRate);
  }

  @Test
  void endsDelayAndWarnsWhileBacklogKeepsGrowing() {
    clients = 300;
    run(8);
    assertFalse(state.pacing().insufficient());
    assertEquals(50, run(3).delayMillis().getMin());
    run(3);
    assertEquals(0, run(50).delayMillis().getMax());
    assertTrue(state.pacing().insufficient());
    applied = committed;
    clients = 4;
    run(3);
    assertTrue(state.isIdle());
  }

  /** A job's transactions are few, so the delay hardly slows it, but they fill the applier. */
  @ParameterizedTest
  @CsvSource({"0, 20", "1, 40", "2, 60", "3, 60", "4, 60"})
  void leavesClientsAloneBesideBatchJob(int blockedSeconds, double rateBetweenBlocks) {
    clients = 4;
    latencyMillis = 15;
    double delayedSeconds = 0;
    while (nowMillis < 60_000) {
      applierRate = 0;
      delayedSeconds += run(blockedSeconds).delayMillis().getSum() / 1_000;
      applierRate = rateBetweenBlocks;
      delayedSeconds += run(4).delayMillis().getSum() / 1_000;
    }
    assertTrue(delayedSeconds > 1 && delayedSeconds <= 10, delayedSeconds + " s at 50 ms");
    assertTrue(state.pacing().insufficient());
  }

  @Test
  void triesDelayAgainAtGrowingIntervals() {
    clients = 300;
    run(70);
    assertEquals(50, run(20).delayMillis().getMax());
    assertEquals(0, run(110).delayMillis().getMax());
    assertEquals(50, run(25).delayMillis().getMax());
    assertEquals(0, run(220).delayMillis().getMax());
  }

  @Test
  void reducesBacklogOnceDelayWorksAgain() {
    clients = 130;
    latencyMillis = 8;
    run(14);
    assertFalse(state.pacing().isDelaying());
    clients = 20;
    run(300);
    assertTrue(run(30).catchUpSeconds().getMax() <= 2);
    assertFalse(state.pacing().insufficient());
  }

  @ParameterizedTest
  @CsvSource({"250, 2", "1000, 3", "5000, 10"})
  void keepsDelayWhileLargeBacklogShrinks(int poll, int budgetSeconds) {
    pollMillis = poll;
    budget = Duration.ofSeconds(budgetSeconds);
    latencyMillis = 4;
    noise = 0.3;
    committed += 100 * applierRate;
    run(25);
    assertTrue(run(200).delayMillis().getMin() > 0);
  }

  @Test
  void endsWarningWithoutSuccessor() {
    clients = 300;
    run(20);
    hasSuccessor = false;
    run(2);
    assertTrue(state.pacing().insufficient());
    run(10);
    assertTrue(state.isIdle());
  }

  /** The rule leaves applications most of the apply rate, so a large backlog shrinks slowly. */
  @Test
  void reportsExceededBudgetBelowMaximumDelay() {
    committed += 20 * applierRate;
    assertTrue(run(20).catchUpSeconds().getMin() > 3);
    assertTrue(state.pacing().delayMicros() < PacingRule.MAX_DELAY_MICROS / 2);
    assertTrue(state.pacing().insufficient());
    run(90);
    assertFalse(state.pacing().insufficient());
  }

  private Period run(double seconds) {
    var delays = new DoubleSummaryStatistics();
    var catchUp = new DoubleSummaryStatistics();
    double committedBefore = committed;
    for (long end = nowMillis + Math.round(seconds * 1_000); nowMillis < end; ) {
      nowMillis += STEP_MILLIS;
      advanceServers();
      if (nowMillis % pollMillis == 0) {
        poll();
      }
      while (!reports.isEmpty() && reports.getFirst().arrivalMillis() <= nowMillis) {
        reported = reports.removeFirst().backlog();
      }
      if (nowMillis % PacingRule.INTERVAL.toMillis() == 0) {
        pace();
      }
      delays.accept(state.pacing().delayMicros() / 1e3);
      catchUp.accept((committed - applied) / applierRate);
    }
    return new Period(delays, catchUp, (committed - committedBefore) / seconds);
  }

  private void advanceServers() {
    if (nowMillis % 500 == 0) {
      sourceFactor = 1 + noise * random.nextDouble(-1, 1);
      applierFactor = 1 + noise * random.nextDouble(-1, 1);
    }
    double possibleRate = 1_000 * clients / (latencyMillis + state.pacing().delayMicros() / 1e3);
    committed += sourceFactor * Math.min(offeredRate, possibleRate) * STEP_MILLIS / 1e3;
    if (applierRunning) {
      double possible = applied + applierFactor * applierRate * STEP_MILLIS / 1e3;
      applied = Math.clamp(committed - inFlight, applied, possible);
    }
  }

  private void poll() {
    var replication =
        ReplicationStatusBuilder.builder()
            .source("db1:3306")
            .ioThreadStarted(true)
            .ioThreadConnected(true)
            .applierRunning(applierRunning)
            .error("")
            .lagSeconds(OptionalLong.of(0))
            .received(position(committed))
            .build();
    estimator.onSuccessfulPoll(
        ServerFactsBuilder.builder()
            .version("8.4.0")
            .access(WriteAccess.NOBODY)
            .executed(position(applied))
            .semiSync(SemiSyncStatus.OFF)
            .deadMan(DeadManStatus.of(true))
            .replication(Optional.of(replication))
            .build(),
        nowMillis * 1_000_000);
    reports.addLast(new Report(nowMillis + REPORT_MILLIS, estimator.current()));
  }

  private void pace() {
    double rate = (committed - committedAtLastStep) * 1_000 / PacingRule.INTERVAL.toMillis();
    OptionalDouble measured =
        isMeasuring && state.needsCommitRate() ? OptionalDouble.of(rate) : OptionalDouble.empty();
    isMeasuring = state.needsCommitRate();
    committedAtLastStep = committed;
    state =
        PacingRule.next(
            state,
            new FailoverBudget(budget, Duration.ofMillis(pollMillis)),
            hasSuccessor ? reported : ApplyBacklog.UNREPORTED,
            measured);
  }

  private static GtidSet position(double transactions) {
    return GtidSet.parse(UUID + ":1-" + (long) transactions);
  }
}
