package dev.mpp.node.monitor;

import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.node.metrics.MetricSamples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the rate-limited journaling and counting of rejected connections. */
final class RejectionRecorderTest {
  private final List<SiteCommand.AppendJournal> journal = new ArrayList<>();
  private long nowNanos = 1_000;
  private final RejectionRecorder recorder = new RejectionRecorder(journal::add, () -> nowNanos);

  private void advanceClock(Duration d) {
    nowNanos += d.toNanos();
    recorder.flushExpiredWindows();
  }

  private List<String> journalLines() {
    return journal.stream().map(j -> j.subject() + " " + j.reason()).toList();
  }

  @Test
  void journalsFirstRejectionAndSummarizesRepeatsPerMinute() {
    for (int i = 0; i < 1_000; i++) {
      recorder.onRejected("lease-store", "192.0.2.9", "the peer does not use TLS");
    }
    assertEquals(List.of("192.0.2.9 lease-store: the peer does not use TLS"), journalLines());
    advanceClock(Duration.ofSeconds(59));
    assertEquals(1, journal.size());
    advanceClock(Duration.ofSeconds(1));
    assertEquals(
        "192.0.2.9 lease-store: 999 more within 60 s: the peer does not use TLS",
        journalLines().getLast());
    advanceClock(Duration.ofMinutes(5));
    assertEquals(2, journal.size());
    recorder.onRejected("lease-store", "192.0.2.9", "the peer does not use TLS");
    assertEquals(3, journal.size());
    String text = MetricSamples.render(recorder);
    assertTrue(
        text.contains("mpp_rejected_attempts_total{endpoint=\"lease-store\"} 1001.0\n"), text);
    assertTrue(text.contains("mpp_rejected_attempts_total{endpoint=\"operator\"} 0.0\n"), text);
  }

  @Test
  void eachSourceAndReasonHasItsEntry() {
    recorder.onRejected("exchange", "192.0.2.9", "a");
    recorder.onRejected("exchange", "192.0.2.10", "a");
    recorder.onRejected("exchange", "192.0.2.9", "b");
    assertEquals(
        List.of("192.0.2.9 exchange: a", "192.0.2.10 exchange: a", "192.0.2.9 exchange: b"),
        journalLines());
  }

  @Test
  void boundsJournalEntriesForManySources() {
    for (int i = 0; i < 5_000; i++) {
      recorder.onRejected("operator", "192.0.2." + i, "a");
    }
    assertEquals(RejectionRecorder.MAX_TRACKED_ATTEMPTS + 1, journal.size());
    advanceClock(RejectionRecorder.WINDOW);
    assertEquals(RejectionRecorder.MAX_TRACKED_ATTEMPTS + 2, journal.size());
    assertStartsWith(journalLines().getLast(), "many others operator: 4935 more");
  }
}
