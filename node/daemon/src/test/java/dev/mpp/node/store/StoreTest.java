package dev.mpp.node.store;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.store.StoreFixtures.executeSql;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the persistence, locking and failure handling of {@link NodeStore}. */
class StoreTest {
  private final StoreFixtures.RecordingStoreListener listener =
      new StoreFixtures.RecordingStoreListener();

  @TempDir Path dir;

  private NodeStore open() throws StoreException {
    return NodeStore.open(dir, listener);
  }

  private static ServerRecord record(String address, int consecutiveFailures) {
    return new ServerRecord(
        new ServiceName("mysql.eraser.test"),
        "eraser",
        ServerAddress.parse(address),
        consecutiveFailures,
        HealthLevel.OK_WARN,
        HealthLevel.OK,
        ServerState.FAILED_ONLINE,
        "message with 'quotes'",
        1_700_000_000_000L);
  }

  /** Some text comes from servers, and the journal is read on terminals and by other programs. */
  @Test
  void sanitizesJournalText() throws Exception {
    try (NodeStore store = open()) {
      store.append(StoreFixtures.event("a\u001b[2J\nb\u202e")).durable().get();
      assertEquals("a [2J b ", store.readJournal(0, 1).getFirst().event().subject());
    }
  }

  @Test
  void withholdsApplicationDataThatEarlierReleaseStored() throws Exception {
    String stored = "replication SQL thread stopped: Duplicate entry 'alice' for key 1";
    String redacted = "replication SQL thread stopped: [withheld: may quote application data]";
    JournalEvent event =
        JournalEventBuilder.builder(StoreFixtures.event("a"))
            .reason(stored)
            .summary(stored)
            .dataLoss(stored)
            .build();
    try (NodeStore store = open()) {
      store.append(event);
      store.save(
          new ServerRecord(
              new ServiceName("mysql.eraser.test"),
              "eraser",
              ServerAddress.parse("127.0.0.1"),
              1,
              HealthLevel.FAIL,
              HealthLevel.OK,
              ServerState.FAILED_ONLINE,
              stored,
              0));
    }
    executeSql(
        dir.resolve(NodeStore.FILE_NAME),
        "DELETE FROM setting WHERE key = 'last-journal-entry-before-0.3'");
    try (NodeStore store = open()) {
      store.append(event);
    }

    try (NodeStore store = open()) {
      List<JournalEntry> entries = store.readJournal(0, 2);
      JournalEvent old = entries.getFirst().event();
      assertEquals(
          List.of(redacted, redacted, redacted),
          List.of(old.reason(), old.summary(), old.dataLoss()));
      assertEquals(event, entries.getLast().event(), "this release's entries stay as they are");
      assertEquals(redacted, store.readServers().getFirst().message());
    }
  }

  @Test
  void persistsAllDataAcrossReopen() throws Exception {
    try (NodeStore store = open()) {
      store.save(record("127.0.0.1", 1));
      store.save(record("[2001:db8::1]:3307", 2));
      store.save(record("127.0.0.1", 3));
      store.put("color", "red");
      store.put("color", "blue");
      store.put("empty", "");
      assertEquals(1, store.append(StoreFixtures.event("a")).sequence());
      assertEquals(2, store.append(StoreFixtures.event("b")).sequence());
      assertEquals(1, store.increment("incarnation"));
    }
    try (NodeStore store = open()) {
      assertEquals(
          List.of(record("127.0.0.1", 3), record("[2001:db8::1]:3307", 2)), store.readServers());
      assertEquals(Optional.of("blue"), store.get("color"));
      assertEquals(Optional.empty(), store.get("shape"));
      assertEquals(Optional.of(""), store.get("empty"));
      assertEquals(2, store.lastSequence());
      assertEquals(2, store.lastCommittedSequence());
      assertEquals(3, store.append(StoreFixtures.event("c")).sequence());
      store.flush();
      assertEquals(
          List.of(StoreFixtures.event("b")),
          store.readJournal(1, 1).stream().map(JournalEntry::event).toList());
      assertEquals(3, store.readJournal(0, 100).size());
      assertEquals(3, store.lastCommittedSequence());
      assertEquals(List.of(), store.readJournal(3, 100));
      assertEquals(2, store.increment("incarnation"));
    }
  }

  @Test
  void entriesAreFoundByServiceKindAndTime() throws Exception {
    try (NodeStore store = open()) {
      for (int i = 0; i < 10; i++) {
        store.append(StoreFixtures.event("n" + i));
      }
      store.append(
          JournalEventBuilder.builder()
              .wallMillis(5)
              .service("a.test")
              .kind("pool")
              .subject("x")
              .from("")
              .to("")
              .epoch(1)
              .reason("r")
              .requestedBy("")
              .build());
      store.append(
          JournalEventBuilder.builder()
              .wallMillis(6)
              .service("b.test")
              .kind("pool")
              .subject("x")
              .from("")
              .to("")
              .epoch(1)
              .reason("r")
              .requestedBy("")
              .build());
      store.append(
          JournalEventBuilder.builder()
              .wallMillis(7)
              .service("a.test")
              .kind("fence")
              .subject("x")
              .from("")
              .to("")
              .epoch(1)
              .reason("r")
              .requestedBy("")
              .build());
      store.flush();
      assertEquals(
          List.of(11L, 13L), findSequences(store, new JournalQuery(0, 0, "a.test", "", 9, false)));
      assertEquals(
          List.of(13L), findSequences(store, new JournalQuery(0, 0, "a.test", "", 1, true)));
      assertEquals(
          List.of(11L, 12L), findSequences(store, new JournalQuery(0, 0, "", "pool", 9, false)));
      assertEquals(
          List.of(12L), findSequences(store, new JournalQuery(11, 6, "", "pool", 9, true)));
      assertEquals(10, findSequences(store, new JournalQuery(0, 8, "", "", 99, false)).size());
    }
  }

  private static List<Long> findSequences(NodeStore store, JournalQuery q) throws StoreException {
    return store.readJournal(q).stream().map(JournalEntry::sequence).toList();
  }

  private static OverrideRecord override(
      String address, String key, String value, long expiresAtMillis) {
    return new OverrideRecord(
        new ServiceName("mysql.eraser.test"),
        ServerAddress.parse(address),
        new OverrideView(
            ServerOverride.parse(key, value),
            expiresAtMillis,
            "ann",
            "disk 'replaced'",
            Optional.of(HoldPurpose.ADD_COPY)));
  }

  @Test
  void damagedRecordIsReportedWithItsKeyAndKept() throws Exception {
    try (NodeStore store = open()) {
      store.put(ServerRecord.KEY_PREFIX + "a", "3\tOK").join();
      store.put(OverrideRecord.KEY_PREFIX + "b", new byte[0]).join();
      assertThrowsWithMessage(
          StoreException.class,
          store::readServers,
          "is damaged",
          "\"pool-server a\"",
          "move it away");
      assertThrowsWithMessage(StoreException.class, store::readOverrides, "\"override b\"");
      assertEquals(Optional.of("3\tOK"), store.get(ServerRecord.KEY_PREFIX + "a"));
    }
  }

  @Test
  void overridesAreKeptReplacedAndForgotten() throws Exception {
    OverrideRecord kept = override("10.0.0.1", "state", "FAILED_ONLINE", 1_700_000_000_000L);
    OverrideRecord lifted = override("10.0.0.2", "status", "FAIL", 0);
    try (NodeStore store = open()) {
      store.save(override("10.0.0.1", "weight", "0", 0));
      store.save(kept);
      store.save(lifted);
      store.save(record("10.0.0.1", 1));
      store.save(record("10.0.0.2", 1));
    }
    try (NodeStore store = open()) {
      assertEquals(List.of(kept, lifted), store.readOverrides());
      store.deleteOverride(lifted.service(), lifted.server());
      store.deleteServer(lifted.service(), "eraser", lifted.server());
    }
    try (NodeStore store = open()) {
      assertEquals(List.of(kept), store.readOverrides());
      assertEquals(List.of(record("10.0.0.1", 1)), store.readServers());
    }
  }

  /** Covers a save and a delete within one batch, in both orders. */
  @Test
  void lastOverrideOperationWins() throws Exception {
    OverrideRecord a = override("10.0.0.1", "weight", "0", 0);
    OverrideRecord b = override("10.0.0.2", "weight", "1", 0);
    try (NodeStore store = open()) {
      store.save(a);
      store.deleteOverride(a.service(), a.server());
      store.deleteOverride(b.service(), b.server());
      store.save(b);
      store.flush();
      assertEquals(List.of(b), store.readOverrides());
    }
  }

  @Test
  void aBurstKeepsItsOrder() throws Exception {
    int burst = 5_000;
    try (NodeStore store = open()) {
      List<CompletableFuture<Void>> durable = new ArrayList<>();
      for (int i = 1; i <= burst; i++) {
        durable.add(store.append(StoreFixtures.event("n" + i)).durable());
      }
      CompletableFuture.allOf(durable.toArray(CompletableFuture[]::new)).get(60, SECONDS);
      List<JournalEntry> journal = store.readJournal(0, burst + 1);
      assertEquals(
          LongStream.rangeClosed(1, burst).boxed().toList(),
          journal.stream().map(JournalEntry::sequence).toList());
      assertTrue(journal.stream().allMatch(e -> e.event().subject().equals("n" + e.sequence())));
    }
  }

  @Test
  void settingsAreDurable() throws Exception {
    try (NodeStore store = open();
        Statement statement = store.reader.connection.createStatement()) {
      assertEquals("wal", statement.executeQuery("PRAGMA journal_mode").getString(1));
      assertEquals(2, statement.executeQuery("PRAGMA synchronous").getInt(1));
    }
  }

  @Test
  void aSecondOwnerIsRefused() throws Exception {
    try (NodeStore first = open()) {
      assertThrowsWithMessage(StoreException.class, this::open, "is in use by this process");
      first.put("still", "works").get(10, SECONDS);
    }
    open().close();
  }

  @Test
  void aDamagedFileIsRefusedAndKept() throws Exception {
    Path file = dir.resolve(NodeStore.FILE_NAME);
    byte[] rubbish = "this was a database once, more or less".repeat(200).getBytes(UTF_8);
    Files.write(file, rubbish);
    assertThrowsWithMessage(StoreException.class, this::open, "is damaged", "move it away");
    assertArrayEquals(rubbish, Files.readAllBytes(file));
    Files.delete(file);
    open().close();
  }

  @Test
  void aDamagedPageIsFound() throws Exception {
    try (NodeStore store = open()) {
      for (int i = 0; i < 2_000; i++) {
        store.append(StoreFixtures.event("n" + i));
      }
    }
    Path file = dir.resolve(NodeStore.FILE_NAME);
    byte[] bytes = Files.readAllBytes(file);
    assertTrue(bytes.length > 40_000, "no pages to damage");
    for (int i = 20_000; i < 36_000; i++) {
      bytes[i] = (byte) (bytes[i] ^ 0x5a);
    }
    Files.write(file, bytes);
    assertThrowsWithMessage(StoreException.class, this::open, "is damaged");
    assertArrayEquals(bytes, Files.readAllBytes(file));
  }

  @Test
  void aNewerSchemaAndAnotherProgramAreRefused() throws Exception {
    open().close();
    executeSql(dir.resolve(NodeStore.FILE_NAME), "PRAGMA user_version = 3");
    assertThrowsWithMessage(
        StoreException.class, this::open, "schema version 3 and this version of MPP knows 5");

    Path other = Files.createDirectories(dir.resolve("other"));
    executeSql(other.resolve(NodeStore.FILE_NAME), "PRAGMA application_id = 42");
    assertThrowsWithMessage(
        StoreException.class, () -> NodeStore.open(other, listener), "is not an MPP database");
  }

  @Test
  void reportsFullDiskAndLosesNoWrites() throws Exception {
    try (NodeStore store = NodeStore.open(dir, listener, Duration.ofMillis(20))) {
      limitPages(store, 16);
      List<CompletableFuture<Void>> durable = new ArrayList<>();
      for (int i = 1; i <= 2_000; i++) {
        durable.add(store.append(StoreFixtures.event("n" + i)).durable());
      }
      String failure = listener.events.poll(30, SECONDS);
      assertTrue(failure != null && failure.contains("is full; free some space"), failure);
      assertFalse(durable.getLast().isDone());
      listener.repair = () -> limitPages(store, 100_000);
      CompletableFuture.allOf(durable.toArray(CompletableFuture[]::new)).get(60, SECONDS);
      assertEquals("recovered", listener.events.poll(30, SECONDS));
      assertEquals(2_000, store.readJournal(0, 10_000).size());
    }
  }

  private static void limitPages(NodeStore store, int pages) {
    try (Statement statement = store.writer.database.connection.createStatement()) {
      statement.execute("PRAGMA max_page_count = " + pages);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void closeFailsPendingWritesWhenDiskIsBroken() throws Exception {
    NodeStore store = NodeStore.open(dir, listener, Duration.ofHours(1));
    limitPages(store, 4);
    CompletableFuture<Void> lost = store.put("key", "x".repeat(100_000));
    assertTrue(listener.events.poll(30, SECONDS) != null);
    store.close();
    assertTrue(lost.isCompletedExceptionally());
    assertTrue(store.put("key", "late").isCompletedExceptionally());
  }
}
