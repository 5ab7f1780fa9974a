package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The fault occurs at 10,000 ms and the run ends at 20,000 ms. */
class ClientLogTest {
  private final ClientLog log = new ClientLog();
  private final List<String> stored = new ArrayList<>();

  private void logSuccesses(int worker, long fromMillis, long toMillis) {
    for (long millis = fromMillis; millis <= toMillis; millis += 100) {
      log.append(List.of("%d\t%d\tok\t11\t%2$d-%1$d\t".formatted(millis, worker)));
      stored.add(worker + "-" + millis);
    }
  }

  private void logFailure(long millis, String error) {
    log.append(List.of("%d\t1\tfailed\t-\t1-%1$d\t%s".formatted(millis, error)));
  }

  private ApplicationOutcome check() {
    return log.check(10_000, 20_000, stored);
  }

  @Test
  void reportsNothingForSteadyWritesAndIgnoresOtherLines() {
    log.append(List.of("a library says something"));
    logSuccesses(1, 9_000, 21_000);
    assertEquals(new ApplicationOutcome(0, 0, 0, 0, 100, ""), check());
  }

  @Test
  void pauseIsThatOfTheSlowestWorkerAfterTheFault() {
    logSuccesses(1, 1_000, 1_000);
    logSuccesses(1, 9_000, 20_000);
    logSuccesses(2, 9_000, 9_900);
    logSuccesses(2, 12_500, 20_000);
    assertEquals(2_600, check().pauseMillis());
  }

  @Test
  void pauseOfBlockedWorkerLastsUntilTheEnd() {
    logSuccesses(1, 9_000, 20_000);
    logSuccesses(2, 9_000, 11_000);
    assertFalse(log.hasEveryWorkerWrittenSince(12_000));
    assertEquals(9_000, check().pauseMillis());
  }

  @Test
  void countsReadOnlyErrorsAmongTheFailures() {
    logFailure(10_000, "1290 The server is running with the --read-only option");
    logFailure(10_100, "Error 1836 (HY000): Running in read-only mode");
    logFailure(10_200, "2013 Lost connection");
    logSuccesses(1, 11_000, 20_000);
    assertEquals(new ApplicationOutcome(3, 2, 0, 0, 1_000, "2013 Lost connection"), check());
  }

  @Test
  void findsLostAndDoubledNotesOnce() {
    logSuccesses(1, 9_000, 20_000);
    logFailure(20_100, "2013 Lost connection");
    stored.remove("1-9900");
    stored.add("1-10000");
    ApplicationOutcome outcome = check();
    assertEquals(List.of(1L, 1L), List.of(outcome.lost(), outcome.doubled()));
    assertEquals(List.of(), log.uncheckedNotes());
  }

  @Test
  void clientIsWritingOnlyIfItsLastAttemptSucceeded() {
    assertFalse(log.hasEveryWorkerWrittenSince(0));
    logSuccesses(1, 9_000, 10_000);
    assertTrue(log.hasEveryWorkerWrittenSince(9_500));
    logFailure(10_100, "2013 Lost connection");
    assertFalse(log.hasEveryWorkerWrittenSince(9_500));
  }
}
