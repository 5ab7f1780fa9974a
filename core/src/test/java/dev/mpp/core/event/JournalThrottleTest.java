package dev.mpp.core.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a persistent condition does not flood the journal and that important entries are never
 * suppressed.
 */
final class JournalThrottleTest {
  private static final long SECOND = 1_000_000_000L;

  private final JournalThrottle throttle = new JournalThrottle();
  private final List<String> journal = new ArrayList<>();

  private void offerEntry(long second, String kind, String to, String reason, String requestedBy) {
    AppendJournal entry =
        AppendJournalBuilder.builder()
            .service("orders")
            .type(JournalKind.ofStoredName(kind).orElseThrow())
            .subject("10.1.0.1:3306")
            .epoch(4)
            .message(reason)
            .to(to)
            .requestedBy(requestedBy)
            .build();
    if (throttle.admit(entry, second * SECOND)) {
      journal.add(reason);
    }
  }

  private void tick(long second) {
    throttle.takeDueSummaries(second * SECOND).forEach(j -> journal.add(j.reason()));
  }

  @Test
  void writesFewEntriesWhenTwoErrorsAlternateForADay() {
    for (long s = 0; s < 86_400; s++) {
      offerEntry(s, "poll", "", s % 2 == 0 ? "error 1 in session " + s : "timed out", "");
      if (s % 10 == 0) {
        tick(s);
      }
    }
    assertEquals("error 1 in session 0", journal.getFirst());
    assertTrue(journal.size() <= 6 + 2 * 5, journal.toString());
    assertTrue(
        journal.stream()
            .anyMatch(j -> j.matches("repeated 3\\d times in \\d+ s, most recently \\d s ago: .*")),
        journal.toString());
  }

  @Test
  void writesEachPeriodOfPacingDuringBusyHour() {
    for (long minute = 0; minute < 60; minute++) {
      offerEntry(60 * minute, "pacing", "ON", "commits are delayed", "");
    }
    assertEquals(60, journal.size());
  }

  @Test
  void writesCountAndResetsWhenRepetitionEnds() {
    for (long s = 0; s < 5; s++) {
      offerEntry(s, "replication", "", "replication started", "");
    }
    tick(50);
    assertEquals(3, journal.size());
    tick(70);
    assertEquals(
        "repeated 2 times in 1 s, most recently 66 s ago: replication started", journal.getLast());
    tick(1_000);
    assertEquals(4, journal.size());
    offerEntry(1_001, "replication", "", "replication started", "");
    assertEquals("replication started", journal.getLast());
    for (long s = 1_002; s < 1_005; s++) {
      offerEntry(s, "replication", "", "replication started", "");
    }
    tick(1_070);
    assertEquals("repeated once, 66 s ago: replication started", journal.getLast());
  }

  @Test
  void neverThrottlesOperatorCommandsLossesOrPromotions() {
    for (long s = 0; s < 200; s++) {
      offerEntry(s, "errant", "", "it has 0-1-" + s, "");
      offerEntry(s, "promotion", "WRITABLE", "FAILOVER", "");
      offerEntry(s, "state", "", "held", "ann");
    }
    assertEquals(600, journal.size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"claim", "observe"})
  void throttlesRoleChangesAfterOneHundredEntries(String kind) {
    for (long s = 0; s < 1_000; s++) {
      offerEntry(s * 5, kind, "", "epoch " + s, "");
    }
    assertEquals(100, journal.size());
    throttle.flushSummaries(5_000 * SECOND).forEach(j -> journal.add(j.reason()));
    assertTrue(journal.getLast().startsWith("repeated 900 times"), journal.getLast());
  }

  private void flap(int times) {
    for (int i = 0; i < times; i++) {
      offerEntry(0, "fault", AppendJournal.FAULT_BEGINS, "down", "");
      offerEntry(0, "fault", AppendJournal.FAULT_ENDS, i % 2 == 0 ? "up" : "up again", "");
    }
  }

  @Test
  void writesEndOfFaultExactlyIfItsStartWasWritten() {
    flap(150);
    offerEntry(1, "fault", AppendJournal.FAULT_BEGINS, "frozen", "");
    offerEntry(2, "fault", AppendJournal.FAULT_ENDS, "up", "");

    assertEquals(202, journal.size());
    assertEquals(List.of("down", "up again", "frozen", "up"), journal.subList(198, 202));
  }

  @Test
  void summaryOfRepeatedFaultsIsNotAnotherFault() {
    flap(150);

    List<AppendJournal> summaries = throttle.takeDueSummaries(60 * SECOND);

    assertEquals(List.of("repeated"), summaries.stream().map(AppendJournal::kind).toList());
    assertTrue(summaries.getFirst().reason().startsWith("repeated 50 times"));
  }

  @Test
  void writesEndOfFaultThatSummaryReported() {
    flap(100);
    offerEntry(0, "fault", AppendJournal.FAULT_BEGINS, "down", "");
    tick(60);
    offerEntry(70, "fault", AppendJournal.FAULT_ENDS, "up at last", "");

    assertEquals("up at last", journal.getLast());
  }

  @ParameterizedTest
  @ValueSource(strings = {"failover", "switchover-completed", "data-loss"})
  void writesEveryRoleChangeAtItsOwnTime(String kind) {
    for (int i = 0; i < 200; i++) {
      offerEntry(i, kind, "site2", "site2 took over from site1", "");
    }
    assertEquals(200, journal.size());
  }
}
