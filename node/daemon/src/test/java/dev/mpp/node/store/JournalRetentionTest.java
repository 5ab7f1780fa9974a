package dev.mpp.node.store;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests journal pruning. */
class JournalRetentionTest {
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final long NOW_MILLIS = 1_800_000_000_000L;
  private static final long UNLIMITED_BYTES = 1L << 40;
  private static final JournalRetention NINETY_DAYS =
      new JournalRetention(Duration.ofDays(90), UNLIMITED_BYTES);

  @TempDir Path dir;

  /** Appends 1,500 entries dated 100 days ago and 1,200 dated today. */
  @BeforeEach
  void populateJournal() throws Exception {
    try (NodeStore store = open()) {
      append(store, 1_500, NOW_MILLIS - 100 * DAY_MILLIS, "old");
      append(store, 1_200, NOW_MILLIS, "new");
    }
  }

  private NodeStore open() throws StoreException {
    return NodeStore.open(dir, new StoreFixtures.RecordingStoreListener());
  }

  private static void append(NodeStore store, int count, long wallMillis, String reason)
      throws StoreException {
    for (int i = 0; i < count; i++) {
      store.append(
          JournalEventBuilder.builder()
              .wallMillis(wallMillis)
              .service("orders.example.com")
              .kind("poll")
              .subject("n" + i)
              .from("")
              .to("")
              .epoch(1)
              .reason(reason)
              .requestedBy("")
              .build());
    }
    store.flush();
  }

  private static JournalEntry newest(NodeStore store) throws StoreException {
    return store.readJournal(store.lastSequence() - 1, 1).getFirst();
  }

  @Test
  void prunesOldEntriesAndContinuesNumberingAfterRestart() throws Exception {
    try (NodeStore store = open()) {
      assertFalse(store.prune(NINETY_DAYS, NOW_MILLIS), "nothing is left to remove");
      assertEquals(1_501, store.readJournal(0, 1).getFirst().sequence());
      String pruneReason = newest(store).event().reason();
      assertStartsWith(pruneReason, "entries #1 to #1500, up to 2026-");
      assertContains(pruneReason, "(older than 90 days)");
    }
    try (NodeStore store = open()) {
      append(store, 3, NOW_MILLIS, "after");
      assertFalse(store.prune(NINETY_DAYS, NOW_MILLIS), "nothing more is old");
      assertEquals("after", newest(store).event().reason());
      assertEquals(2_704, newest(store).sequence());
    }
  }

  @Test
  void prunesOldestEntriesAboveSizeLimit() throws Exception {
    try (NodeStore store = open()) {
      store.prune(new JournalRetention(Duration.ofDays(36_500), 100_000), NOW_MILLIS);
      long oldest = store.readJournal(0, 1).getFirst().sequence();
      assertTrue(oldest > 100 && oldest <= 1_701, "the newest 1,000 stay: " + oldest);
      assertContains(newest(store).event().reason(), "more than");
    }
  }

  @Test
  void keepsNewestEntriesWhenClockJumpsAhead() throws Exception {
    try (NodeStore store = open()) {
      store.prune(NINETY_DAYS, NOW_MILLIS + 36_500 * DAY_MILLIS);
      assertEquals(1_701, store.readJournal(0, 1).getFirst().sequence());
    }
  }

  @Test
  @Timeout(300)
  void prunesJournalJustAboveDefaultSize() throws Exception {
    long limitBytes = 256 << 20;
    try (NodeStore store = open()) {
      while (Files.size(dir.resolve("mpp.db")) <= limitBytes + (1 << 20)) {
        append(store, 1_000, NOW_MILLIS, "x".repeat(500));
      }
      JournalRetention retention = new JournalRetention(Duration.ofDays(36_500), limitBytes);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> !store.prune(retention, NOW_MILLIS));
      long oldest = store.readJournal(0, 1).getFirst().sequence();
      assertTrue(oldest > 1 && oldest < store.lastSequence() / 4, "the oldest entry: " + oldest);
    }
  }
}
