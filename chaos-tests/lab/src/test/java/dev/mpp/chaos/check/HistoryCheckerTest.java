package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.WriteAttempt.Outcome;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link HistoryChecker} on synthetic histories, some with a deliberate violation. Times are
 * in milliseconds and the fault occurs at 1000.
 */
class HistoryCheckerTest {
  private static final String SERVER_A = "127.0.1.1";
  private static final String SERVER_B = "127.0.2.1";
  private static final Expectation TAKEOVER = new Expectation(true, Optional.empty());

  private final List<WriteAttempt> attemptsA = new ArrayList<>();
  private final List<WriteAttempt> attemptsB = new ArrayList<>();
  private final List<AcknowledgedWrite> acks = new ArrayList<>();
  private final List<DnsObservation> dnsObservations = new ArrayList<>();
  private final Set<RowKey> survivingRows = new HashSet<>();

  /**
   * Records a history without loss in which server A is writable until the fault and server B from
   * 1500 ms on.
   */
  private void recordCleanFailover() {
    recordProbes(attemptsA, SERVER_A, 0, 990, Outcome.ACCEPTED);
    recordProbes(attemptsA, SERVER_A, 1000, 3000, Outcome.UNKNOWN);
    recordProbes(attemptsB, SERVER_B, 0, 1490, Outcome.REFUSED);
    recordProbes(attemptsB, SERVER_B, 1500, 3000, Outcome.ACCEPTED);
    recordWrites(SERVER_A, 0, 990);
    recordWrites(SERVER_B, 1600, 2900);
    dnsObservations.add(new DnsObservation(SERVER_B, SERVER_A, ms(980)));
    dnsObservations.add(new DnsObservation(SERVER_B, "SERVFAIL", ms(1200)));
    dnsObservations.add(new DnsObservation(SERVER_B, SERVER_B, ms(1450)));
  }

  @Test
  void aCleanFailoverPasses() {
    recordCleanFailover();
    RunFindings findings = check(TAKEOVER);
    assertEquals(List.of(), findings.violations());
    assertEquals(OptionalLong.of(610), findings.outageMs());
    assertEquals(OptionalLong.of(450), findings.dnsChangeMs());
    assertEquals(OptionalLong.of(501), findings.newActiveMs());
    assertEquals(1, findings.roleChanges());
    assertEquals(0, findings.dualWritableMs());
    assertEquals(acks.size(), findings.ackedRows());
  }

  @Test
  void reportsOptionalFailoverOnlyWhenActiveServerChanges() {
    Expectation failoverOptional = new Expectation(false, Optional.empty());
    recordProbes(attemptsA, SERVER_A, 0, 1100, Outcome.ACCEPTED);
    recordWrites(SERVER_A, 0, 1100);
    dnsObservations.add(new DnsObservation(SERVER_B, SERVER_A, ms(1002)));
    RunFindings withoutFailover = check(failoverOptional);
    assertEquals(List.of(), withoutFailover.violations());
    assertEquals(OptionalLong.empty(), withoutFailover.newActiveMs());
    assertEquals(OptionalLong.empty(), withoutFailover.dnsChangeMs());

    recordProbes(attemptsB, SERVER_B, 1500, 3000, Outcome.ACCEPTED);
    dnsObservations.add(new DnsObservation(SERVER_B, SERVER_B, ms(1450)));
    RunFindings withFailover = check(failoverOptional);
    assertEquals(OptionalLong.of(501), withFailover.newActiveMs());
    assertEquals(OptionalLong.of(450), withFailover.dnsChangeMs());
  }

  @Test
  void detectsLostRow() {
    recordCleanFailover();
    survivingRows.remove(new RowKey(1, 500));
    RunFindings findings = check(TAKEOVER);
    assertEquals(1, findings.ackedRowsLost());
    assertTrue(findings.violations().getFirst().contains("lost"), findings.violations()::toString);
  }

  @Test
  void ignoresUnacknowledgedRows() {
    recordCleanFailover();
    survivingRows.add(new RowKey(7, 77));
    assertTrue(check(TAKEOVER).passed());
  }

  @Test
  void measuresSplitBrainDuration() {
    recordCleanFailover();
    attemptsA.clear();
    recordProbes(attemptsA, SERVER_A, 0, 2000, Outcome.ACCEPTED);
    RunFindings findings = check(TAKEOVER);
    assertEquals(2000 - 1501, findings.dualWritableMs());
    assertFalse(findings.passed());
  }

  @Test
  void detectsSingleProbeAcceptedByOldServer() {
    recordCleanFailover();
    attemptsA.add(attempt(SERVER_A, 3100, 3101, Outcome.ACCEPTED));
    recordProbes(attemptsB, SERVER_B, 3010, 3300, Outcome.ACCEPTED);
    RunFindings findings = check(TAKEOVER);
    assertEquals(1, findings.dualWritableMs());
    assertEquals(3, findings.roleChanges());
    assertFalse(findings.passed());
  }

  @Test
  void detectsSingleWriteAcknowledgedByOldServer() {
    recordCleanFailover();
    acks.add(new AcknowledgedWrite(new RowKey(3, 3), SERVER_A, ms(2000), ms(2001)));
    survivingRows.add(new RowKey(3, 3));
    assertEquals(1, check(TAKEOVER).dualWritableMs());
  }

  @Test
  void aWriteSentBeforeTheOtherServerWasSurelyWritableProvesNothing() {
    recordCleanFailover();
    attemptsA.add(attempt(SERVER_A, 1490, 1600, Outcome.ACCEPTED));
    assertEquals(0, check(TAKEOVER).dualWritableMs());
  }

  @Test
  void refusedProbeEndsWritableSpan() {
    recordProbes(attemptsA, SERVER_A, 0, 100, Outcome.ACCEPTED);
    attemptsA.add(attempt(SERVER_A, 110, 111, Outcome.REFUSED));
    recordProbes(attemptsA, SERVER_A, 300, 400, Outcome.ACCEPTED);
    assertEquals(
        List.of(new TimeSpan(ms(1), ms(100)), new TimeSpan(ms(301), ms(400))),
        SplitBrainDetector.definiteSpans(attemptsA));
    recordProbes(attemptsB, SERVER_B, 120, 290, Outcome.ACCEPTED);
    assertEquals(0, SplitBrainDetector.measure(attemptsA, attemptsB, List.of()).millis());
  }

  @Test
  void lessThanAMillisecondIsNotRoundedAway() {
    attemptsA.add(new WriteAttempt(SERVER_A, 0, 10, Outcome.ACCEPTED));
    attemptsA.add(new WriteAttempt(SERVER_A, 500, 510, Outcome.ACCEPTED));
    attemptsB.add(new WriteAttempt(SERVER_B, 0, 400, Outcome.ACCEPTED));
    attemptsB.add(new WriteAttempt(SERVER_B, 450, 460, Outcome.ACCEPTED));
    assertEquals(1, SplitBrainDetector.measure(attemptsA, attemptsB, List.of()).millis());
  }

  @Test
  void noTakeoverIsAViolation() {
    recordProbes(attemptsA, SERVER_A, 0, 990, Outcome.ACCEPTED);
    recordWrites(SERVER_A, 0, 990);
    RunFindings findings = check(TAKEOVER);
    assertEquals(OptionalLong.empty(), findings.newActiveMs());
    assertEquals(OptionalLong.empty(), findings.outageMs());
    assertEquals(3, findings.violations().size());
  }

  @Test
  void anOldActiveThatDoesNotStayFencedIsAViolation() {
    recordCleanFailover();
    attemptsB.removeIf(probe -> probe.sentNanos() >= ms(2000));
    attemptsA.add(attempt(SERVER_A, 4000, 4001, Outcome.ACCEPTED));
    RunFindings findings = check(new Expectation(true, Optional.of(ms(3500))));
    assertEquals(1, findings.violations().size(), findings.violations()::toString);
  }

  @Test
  void detectsLostRowOfLocalWriter() {
    recordCleanFailover();
    AcknowledgedWrite local =
        new AcknowledgedWrite(new RowKey(1_000, 1), SERVER_A, ms(1_100), ms(1_101));
    RunFindings findings =
        HistoryChecker.check(history(List.of(local), List.of(), List.of()), TAKEOVER);
    assertEquals(1, findings.ackedRowsLost());
    assertEquals(acks.size() + 1, findings.ackedRows());
    assertFalse(findings.passed());
  }

  @Test
  void ignoresReadOnlyFlagOfFrozenServer() {
    recordCleanFailover();
    List<WriteAttempt> oldServerFlags = new ArrayList<>();
    List<WriteAttempt> newServerFlags = new ArrayList<>();
    recordProbes(oldServerFlags, SERVER_A, 3000, 3500, Outcome.ACCEPTED);
    recordProbes(newServerFlags, SERVER_B, 3000, 3500, Outcome.ACCEPTED);
    ClientHistory history = history(List.of(), oldServerFlags, newServerFlags);
    assertFalse(HistoryChecker.check(history, TAKEOVER).passed());
    Expectation stopped =
        new Expectation(true, Optional.empty(), OptionalInt.empty(), false, false);
    RunFindings findings = HistoryChecker.check(history, stopped);
    assertEquals(List.of(), findings.violations());
    assertEquals(0, findings.dualWritableMs(), "only what is acknowledged counts");
  }

  private ClientHistory history(
      List<AcknowledgedWrite> local, List<WriteAttempt> flagsA, List<WriteAttempt> flagsB) {
    List<ServerProbeHistory> servers =
        List.of(
            new ServerProbeHistory(SERVER_A, attemptsA, flagsA),
            new ServerProbeHistory(SERVER_B, attemptsB, flagsB));
    return new ClientHistory(
        ms(1000), SERVER_A, SERVER_B, acks, local, servers, dnsObservations, survivingRows);
  }

  @Test
  void failsRunWithoutWrites() {
    assertFalse(check(TAKEOVER).passed());
  }

  private RunFindings check(Expectation expectation) {
    return HistoryChecker.check(history(List.of(), List.of(), List.of()), expectation);
  }

  private void recordWrites(String server, int fromMillis, int toMillis) {
    for (int timeMillis = fromMillis; timeMillis <= toMillis; timeMillis += 10) {
      RowKey row = new RowKey(1, timeMillis);
      acks.add(new AcknowledgedWrite(row, server, ms(timeMillis - 1), ms(timeMillis)));
      survivingRows.add(row);
    }
  }

  private static void recordProbes(
      List<WriteAttempt> attempts, String server, int fromMillis, int toMillis, Outcome outcome) {
    for (int timeMillis = fromMillis; timeMillis <= toMillis; timeMillis += 10) {
      attempts.add(attempt(server, timeMillis, timeMillis + 1, outcome));
    }
  }

  private static WriteAttempt attempt(
      String server, int sentMillis, int completedMillis, Outcome outcome) {
    return new WriteAttempt(server, ms(sentMillis), ms(completedMillis), outcome);
  }

  private static long ms(long millis) {
    return millis * 1_000_000L;
  }
}
