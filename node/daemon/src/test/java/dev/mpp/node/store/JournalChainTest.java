package dev.mpp.node.store;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.node.store.StoreFixtures.executeSql;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.journal.JournalReport;
import dev.mpp.core.journal.JournalReport.Kind;
import dev.mpp.core.journal.KnownJournalHead;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the hash chain detects and identifies tampering with the journal file. */
class JournalChainTest {
  @TempDir Path dir;

  private Path file;
  private JournalHead head;

  @BeforeEach
  void appendTenEntries() throws Exception {
    file = dir.resolve(NodeStore.FILE_NAME);
    head = append(10);
  }

  private NodeStore open() throws StoreException {
    return NodeStore.open(dir, new StoreFixtures.RecordingStoreListener());
  }

  private JournalHead append(int entries) throws Exception {
    try (NodeStore store = open()) {
      for (int i = 0; i < entries; i++) {
        store.append(StoreFixtures.event("n" + i));
        if (i % 3 == 0) {
          store.flush();
        }
      }
      store.flush();
      return store.head();
    }
  }

  private JournalReport verify(KnownJournalHead... knownHeads) throws StoreException {
    return NodeStore.verifyJournal(file, List.of(knownHeads));
  }

  private void assertFault(Kind kind, long sequence, String text) throws StoreException {
    JournalReport report = verify();
    assertFalse(report.isIntact());
    var first = report.faults().getFirst();
    assertEquals(kind, first.kind(), first.text());
    assertEquals(sequence, first.sequence(), first.text());
    assertContains(first.text(), text);
  }

  @Test
  void verifiesIntactJournalAndReportsHead() throws Exception {
    JournalReport report = verify();
    assertEquals(List.of(), report.faults());
    assertEquals(10, report.checkedEntries());
    assertEquals(head, report.head());
    assertEquals(10, head.sequence());
    try (NodeStore store = open()) {
      assertEquals(Optional.empty(), store.tampering());
      assertTrue(store.verifyJournal(List.of()).isIntact());
      assertEquals(head, store.head());
    }
    assertEquals(head, JournalHead.parse(head.toString()));
  }

  /**
   * Recomputes the hashes from the table columns using only the rule in
   * docs/how-to/verify-journal.md.
   */
  @Test
  void chainCanBeVerifiedIndependently() throws Exception {
    String awkward = "é \u0000 , 3:x, \ud83d\ude00 \ud800";
    try (NodeStore store = open()) {
      JournalEvent e =
          new JournalEvent(
              -1,
              "",
              "safety-check",
              awkward,
              "",
              "\n",
              Long.MAX_VALUE,
              awkward,
              "ann",
              5,
              "none",
              "summary");
      store.append(e).durable().get(10, TimeUnit.SECONDS);
    }
    String lastHash = "0".repeat(64);
    int entries = 0;
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement();
        var row = statement.executeQuery("SELECT * FROM journal ORDER BY sequence")) {
      while (row.next()) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        for (int column = 0; column <= 13; column++) {
          byte[] value = (column == 0 ? lastHash : row.getString(column)).getBytes(UTF_8);
          text.write((value.length + ":").getBytes(UTF_8));
          text.write(value);
          text.write(',');
        }
        lastHash =
            HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(text.toByteArray()));
        assertEquals(lastHash, row.getString(14));
        entries++;
      }
    }
    assertEquals(11, entries);
    assertTrue(verify().isIntact());
    assertEquals(lastHash, verify().head().hash());
  }

  @Test
  void detectsEditedEntry() throws Exception {
    executeSql(file, "UPDATE journal SET reason = 'nothing happened' WHERE sequence = 4");
    assertFault(Kind.CHANGED, 4, "entry #4 does not match its hash");
    assertEquals(1, verify().faults().size());
  }

  @Test
  void detectsRehashedEditAtNextEntry() throws Exception {
    JournalEvent forged = StoreFixtures.event("forged");
    String before;
    try (NodeStore store = open()) {
      before = store.readJournal(3, 1).getFirst().hash();
    }
    String before3 = hashOf(3);
    assertEquals(before3, hashOf(3));
    String hash = Journal.hash(before3, new JournalEntry(4, forged));
    executeSql(
        file, "UPDATE journal SET subject = 'forged', hash = '" + hash + "' WHERE sequence = 4");
    assertFault(Kind.CHANGED, 5, "or #4 and its hash were changed");
    assertFalse(before.equals(hash));
  }

  private String hashOf(long sequence) throws Exception {
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement();
        var row = statement.executeQuery("SELECT hash FROM journal WHERE sequence = " + sequence)) {
      assertTrue(row.next());
      return row.getString(1);
    }
  }

  @Test
  void detectsMissingEntries() throws Exception {
    executeSql(file, "DELETE FROM journal WHERE sequence IN (5, 6)");
    assertFault(Kind.MISSING, 5, "entries #5 to #6 are missing");
    executeSql(file, "DELETE FROM journal WHERE sequence < 3");
    assertFault(Kind.MISSING, 1, "at the beginning");
  }

  @Test
  void truncationRemainsDetectableAfterAppends() throws Exception {
    executeSql(file, "DELETE FROM journal WHERE sequence > 7");
    assertFault(Kind.TRUNCATED, 8, "entries #8 to #10 are missing at the end");
    try (NodeStore store = open()) {
      assertEquals(
          Optional.of("the journal ends with #7, but the last entry MPP wrote was #10"),
          store.tampering());
      assertEquals(11, store.append(StoreFixtures.event("later")).sequence());
      store.flush();
      JournalReport later = store.verifyJournal(List.of());
      assertEquals(Kind.MISSING, later.faults().getFirst().kind());
    }
    append(3);
    assertFault(Kind.MISSING, 8, "entries #8 to #10 are missing");
    assertEquals(1, verify().faults().size());
  }

  /**
   * If the chain markers are rewritten too, only a head recorded by another site reveals the
   * change.
   */
  @Test
  void knownHeadRevealsRewrittenTail() throws Exception {
    String seventh = hashOf(7);
    executeSql(
        file,
        "DELETE FROM journal WHERE sequence > 7",
        "UPDATE journal_chain SET sequence = 7, hash = '" + seventh + "' WHERE name = 'head'");
    assertTrue(verify().isIntact());
    KnownJournalHead other = new KnownJournalHead("site2", head);
    assertEquals(Kind.TRUNCATED, verify(other).faults().getFirst().kind());
    append(5);
    JournalReport rewritten = verify(other);
    assertEquals(Kind.REWRITTEN, rewritten.faults().getFirst().kind());
    assertEquals(10, rewritten.faults().getFirst().sequence());
    assertTrue(verify(new KnownJournalHead("site2", new JournalHead(7, seventh))).isIntact());
  }

  @Test
  void detectsAddedEntriesAndDamagedChainMarkers() throws Exception {
    executeSql(
        file,
        "INSERT INTO journal SELECT 11, 0, '', 'x', '', '', '', 0, '', '', 0, '', '', hash FROM journal"
            + " WHERE sequence = 10");
    assertFault(Kind.ADDED, 11, "does not follow the last one that MPP wrote");
    executeSql(file, "DELETE FROM journal_chain WHERE name = 'base'");
    assertFault(Kind.CHANGED, 0, "journal_chain");
    try (NodeStore store = open()) {
      assertTrue(store.tampering().isPresent());
      assertEquals(12, store.append(StoreFixtures.event("later")).sequence());
      store.flush();
    }
  }

  @Test
  void manyFaultsAreCountedNotListed() throws Exception {
    append(100);
    executeSql(file, "UPDATE journal SET reason = ''");
    JournalReport report = verify();
    assertEquals(20, report.faults().size());
    assertEquals(90, report.omittedFaults());
    assertEquals(1, report.faults().getFirst().sequence());
  }

  @Test
  void verificationIsReadOnlyAndWorksOnOpenStore() throws Exception {
    try (NodeStore store = open()) {
      store.append(StoreFixtures.event("beside")).durable().get(10, TimeUnit.SECONDS);
      assertEquals(11, verify().checkedEntries());
      CompletableFuture<Void> written = store.append(StoreFixtures.event("more")).durable();
      written.get(10, TimeUnit.SECONDS);
      assertEquals(12, verify().checkedEntries());
    }
    byte[] before = Files.readAllBytes(file);
    try (var names = Files.list(dir)) {
      long count = names.count();
      assertEquals(12, verify().checkedEntries());
      try (var after = Files.list(dir)) {
        assertEquals(count, after.count());
      }
    }
    assertArrayEquals(before, Files.readAllBytes(file));
    assertThrows(
        StoreException.class, () -> NodeStore.verifyJournal(dir.resolve("no.db"), List.of()));
    Path other = Files.writeString(dir.resolve("other"), "no database at all, but text".repeat(99));
    assertThrows(StoreException.class, () -> NodeStore.verifyJournal(other, List.of()));
  }

  @Test
  void entriesAreFoundByServiceKindAndTime() throws Exception {
    try (NodeStore store = open()) {
      store.append(new JournalEvent(5, "a.test", "pool", "x", "", "", 1, "r", ""));
      store.append(new JournalEvent(6, "b.test", "pool", "x", "", "", 1, "r", ""));
      store.append(new JournalEvent(7, "a.test", "fence", "x", "", "", 1, "r", ""));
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
}
