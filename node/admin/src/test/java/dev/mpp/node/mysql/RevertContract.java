package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.revert.RevertLimits;
import dev.mpp.node.admin.revert.RevertSafety;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A revert restores the rows exactly, or is refused without a change. */
abstract class RevertContract extends RevertTestBase {
  /**
   * No server crashes here, so syncing is a waste of time. But MariaDB's RESET MASTER waits until
   * the redo log has been flushed.
   */
  @Override
  String[] serverOptions() {
    return new String[] {
      "--innodb-flush-log-at-trx-commit=" + byFlavor("1", "0"),
      "--sync-binlog=0",
      "--innodb-stats-persistent=OFF"
    };
  }

  @AfterEach
  void restoreSettings() throws Exception {
    account = ServerProcess.ROOT;
    setOnBothServers(RevertCase.DEFAULT_SERVER_SETTINGS);
    first.execute(
        "SET GLOBAL max_allowed_packet = DEFAULT"
            + byFlavor(
                ", GLOBAL log_bin_compress = 0, GLOBAL slave_run_triggers_for_rbr = NO, GLOBAL slave_exec_mode = STRICT, GLOBAL slave_type_conversions = ''",
                ""));
  }

  private void setOnBothServers(String settings) throws Exception {
    first.execute(settings);
    second.execute(settings);
  }

  @Test
  void generatedCasesAreRevertedExactlyOrRefused() throws Exception {
    runGeneratedCases(0, 12);
  }

  /** {@code -Drevert.from} and {@code -Drevert.cases} select the seeds. */
  @Test
  @Tag("soak")
  void manyGeneratedCasesAreRevertedExactlyOrRefused() throws Exception {
    // TLS handshakes would take most of the time.
    account = ServerProcess.ROOT.withEncryption(ConnectionSecurity.unencrypted());
    runGeneratedCases(
        Integer.getInteger("revert.from", 100), Integer.getInteger("revert.cases", 2_000));
  }

  private void runGeneratedCases(int firstSeed, int count) throws Exception {
    Map<String, Integer> outcomes = new TreeMap<>();
    List<String> failures = new ArrayList<>();
    RevertCase.Features features = features();
    for (int seed = firstSeed; seed < firstSeed + count && failures.size() < 5; seed++) {
      var generated = new RevertCase(seed, features);
      try {
        setOnBothServers(generated.serverSettings);
        reset(generated.setup);
        write(first, generated.errant, true);
        Path listing = export();
        if (generated.legitimateRefusals.contains(Kind.COMPUTED_VALUE)
            && hasUnloggedDamage(listing)) {
          outcomes.merge("damaged before the revert", 1, Integer::sum);
          continue;
        }
        Optional<RevertRefusal> refusal = revertExactlyOrRefuse(RevertLimits.DEFAULT);
        assertTrue(
            refusal.isEmpty() || generated.legitimateRefusals.contains(refusal.get().kind()),
            "needless " + refusal);
        outcomes.merge(refusal.map(r -> r.kind().name()).orElse("reverted"), 1, Integer::sum);
      } catch (Exception | AssertionError e) {
        failures.add("seed %d: %.300s".formatted(seed, e));
        System.out.println("seed " + seed + " failed: " + e + "\n" + generated);
      }
      if (seed % 100 == 99) {
        System.out.println("outcomes up to seed " + seed + ": " + outcomes);
      }
    }
    System.out.println("outcomes on " + first.queryValue("SELECT VERSION()") + ": " + outcomes);
    assertEquals(List.of(), failures);
  }

  /**
   * A statement that fails in another time zone can damage the index of a virtual column without
   * logging a change of its table. No revert can know about that.
   */
  private boolean hasUnloggedDamage(Path listing) throws Exception {
    String logged = Files.readString(listing);
    return dump(first).stream()
        .filter(line -> line.endsWith(" Corrupt"))
        .anyMatch(line -> !logged.contains(line.substring(line.indexOf('`'), line.indexOf(' '))));
  }

  @Test
  void revertsLargeRowAndBatchUpdateAfterUnrelatedImport() throws Exception {
    reset(
        List.of(
            THOUSAND,
            "CREATE TABLE options (name VARCHAR(9) PRIMARY KEY, v LONGTEXT)",
            "INSERT INTO options VALUES ('cache', REPEAT('a', 3000000))",
            "CREATE TABLE narrow (id INT PRIMARY KEY, v INT)",
            "INSERT INTO narrow SELECT a.i * 1000 + b.i, 0 FROM thousand a, thousand b WHERE a.i < 20"));
    strandSharedImport();
    strand("UPDATE options SET v = '" + "b".repeat(3_000_000) + "'", "UPDATE narrow SET v = v + 1");

    assertContains(Files.readString(export()), "(id=19999, v=0) -> (v=1)", "v=<3000000 bytes>");
    assertReverted();
    try (Stream<Path> files = Files.list(dir)) {
      assertEquals(2, files.count(), "only the export is left");
    }
  }

  @Test
  void findsHarmlessTransactionAfterUnrelatedImport() throws Exception {
    reset(List.of());
    strandSharedImport();
    strand("FLUSH TABLES");
    try (ServerSession server = open(first)) {
      assertContains(
          HarmlessErrantTransactions.describeIfHarmless(server, compare().errant()).orElse(""),
          "FLUSH TABLES");
    }
  }

  /** Logs 12 MB of statements under a GTID that both servers have. */
  private void strandSharedImport() throws Exception {
    String gtid =
        byFlavor(
            "SET server_id = 9, gtid_seq_no = 2",
            "SET gtid_next = '99999999-9999-9999-9999-999999999999:1'");
    String insert = "INSERT INTO app.t (v) VALUES (LENGTH('" + "x".repeat(12_000_000) + "'))";
    for (var server : List.of(first, second)) {
      write(server, List.of(gtid, insert, byFlavor("DO 0", "SET gtid_next = 'AUTOMATIC'")), false);
    }
  }

  @Test
  void refusesBeyondEachLimitAndStillSavesTheEvents() throws Exception {
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY, v LONGBLOB)"));
    strand("INSERT INTO t VALUES (1, REPEAT('x', 2500000))", "INSERT INTO t SELECT 2, v FROM t");

    assertRefused(
        new RevertLimits(4 << 20, 16 << 20), Kind.TOO_LARGE, "have 5 MB, and the limit is 4 MB");
    assertRefused(
        new RevertLimits(1 << 30, 2 << 20), Kind.TOO_LARGE, "of 3 MB, and the limit is 2 MB");
    first.execute("SET GLOBAL max_allowed_packet = 3145728");
    assertRefused(RevertLimits.DEFAULT, Kind.TOO_LARGE, "max_allowed_packet");
    assertTrue(Files.size(Path.of(export() + ".binlog")) > 5_000_000);
  }

  /** The event, the statement that undoes it and the compared row each need several packets. */
  @Test
  void revertsRowLargerThanOnePacket() throws Exception {
    for (var server : List.of(first, second)) {
      server.execute("SET GLOBAL max_allowed_packet = 67108864");
    }
    reset(
        List.of(
            "CREATE TABLE t (v LONGBLOB, id INT PRIMARY KEY)",
            "INSERT INTO t VALUES (REPEAT('x', 17000000), 1)"));
    strand("DELETE FROM t");
    assertEquals(Optional.empty(), revertExactlyOrRefuse(new RevertLimits(1 << 30, 20 << 20)));
  }

  /**
   * The server applies the undo events without an error, but rounds one value: MariaDB converts it
   * to a changed column, and MySQL computes it again with another precision.
   */
  @ParameterizedTest
  @ValueSource(strings = {"PRIMARY KEY", ""})
  void rollsBackWhenOneOfManyRowsIsNotRestored(String key) throws Exception {
    assumeFalse(features().omitsGeneratedColumns(), "the delete would be refused earlier");
    reset(
        List.of(
            THOUSAND,
            "SET div_precision_increment = 20",
            "CREATE TABLE t (id INT %s, n DECIMAL(9,2), share DECIMAL(30,20) AS (%s) STORED)"
                .formatted(key, byFlavor("n * 7", "n / 7")),
            "INSERT INTO t (id, n) SELECT i, IF(i = 777, 1.5, 7) FROM thousand"));
    strand("SET div_precision_increment = 20", "DELETE FROM t", "FLUSH LOCAL TABLES");
    if (mariaDb) {
      first.executeUnlogged(
          "ALTER TABLE r.t MODIFY n DECIMAL(9,0); SET GLOBAL slave_type_conversions = 'ALL_LOSSY'");
    }
    assertRefused(
        RevertLimits.DEFAULT, Kind.ROWS_DIFFER, "did not restore the earlier rows of `r`.`t`");
  }

  @Test
  void refusesIndexOnDateThatIsParsedFromText() throws Exception {
    reset(
        List.of(
            "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(20), g DATE AS (CAST(s AS DATE)) VIRTUAL, KEY (g))"));
    strand(
        "SET sql_mode = 'ALLOW_INVALID_DATES'", "INSERT INTO t (id, s) VALUES (1, '2020-02-31')");
    assertRefused(RevertLimits.DEFAULT, Kind.COMPUTED_VALUE, "depends on the session's sql_mode");
  }

  @Test
  void revertsIndexedDayOfDateTimeUnlessRowHasIrregularDate() throws Exception {
    var setup =
        List.of(
            "CREATE TABLE t (id INT PRIMARY KEY, at DATETIME, g DATE AS (DATE(at)) VIRTUAL, KEY (g))");
    reset(setup);
    strand("INSERT INTO t (id, at) VALUES (1, '2020-02-29 10:00:00'), (2, NULL)");
    assertReverted();
    for (String date : List.of("2020-02-31", "2020-00-10")) {
      reset(setup);
      strand(
          "SET sql_mode = 'ALLOW_INVALID_DATES'",
          "INSERT INTO t (id, at) VALUES (1, '%s')".formatted(date));
      assertRefused(RevertLimits.DEFAULT, Kind.COMPUTED_VALUE, "a zero or invalid date");
    }
  }

  @Test
  void refusesReplaceOfRowWhoseStoredValueDependsOnSqlMode() throws Exception {
    reset(
        List.of(
            "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(20), g INT AS (DAYOFMONTH(DATE(s))) STORED)",
            "SET sql_mode = 'NO_ZERO_IN_DATE'",
            "INSERT IGNORE INTO t (id, s) VALUES (1, '2020-00-10')"));
    strand("SET sql_mode = ''", "REPLACE INTO t (id, s) VALUES (1, '2020-01-05')");
    Optional<RevertRefusal> refusal = revertExactlyOrRefuse(RevertLimits.DEFAULT);
    assertTrue(refusal.isPresent() || !mariaDb, "MariaDB logs an old row that never existed");
  }

  @Test
  void refusesAfterSameServerErrorInThreeAttempts() throws Exception {
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY, v INT)"));
    strand("INSERT INTO t VALUES (1, 1)", "SET sql_log_bin = 0", "ALTER TABLE t MODIFY v BIGINT");
    assertRefused(RevertLimits.DEFAULT, Kind.SERVER_ERROR, "three attempts to undo changes of");
  }

  @Test
  void neitherLockWaitNorLostConnectionIsRefusal() throws Exception {
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY)"));
    strand("INSERT INTO t VALUES (1)");
    try (Connection blocker = first.connectAsRoot()) {
      Rows.query(blocker, "BEGIN; SELECT * FROM r.t LOCK IN SHARE MODE");
      first.execute("SET GLOBAL innodb_lock_wait_timeout = 1");
      IOException failure = assertThrows(IOException.class, () -> revert(RevertLimits.DEFAULT));
      assertContains(failure.getMessage(), "nothing was reverted: ");
      first.execute("SET GLOBAL innodb_lock_wait_timeout = DEFAULT");

      var result = new FutureTask<>(() -> revert(RevertLimits.DEFAULT));
      Thread.startVirtualThread(result);
      String waiter =
          "SELECT COALESCE(MAX(ID), 0) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'BINLOG%' AND ID > ";
      String killed = "0";
      for (int attempt = 0; attempt < 4; attempt++) {
        String query = waiter + killed;
        await("the next attempt waits", () -> !first.queryValue(query).equals("0"));
        killed = first.queryValue(query);
        first.execute("KILL " + killed);
      }
      Rows.query(blocker, "ROLLBACK");
      assertEquals(Optional.empty(), result.get());
    }
    assertEquals(dump(second), dump(first));
  }

  @Test
  void namesUnsafeTablesWithoutErrantTransactions() throws Exception {
    reset(
        List.of(
            "CREATE TABLE safe (j JSON, k VARCHAR(9) AS (LOWER(JSON_UNQUOTE(JSON_EXTRACT(j, '$.k')))) VIRTUAL, KEY (k))",
            "CREATE TABLE unwritten (ts TIMESTAMP NULL, d DATE AS (DATE(ts)) VIRTUAL)",
            "CREATE TABLE weekly (d DATE, w INT AS (WEEK(d, 1)) VIRTUAL, KEY (w))",
            "CREATE TABLE old (v INT) ENGINE = MyISAM"));
    try (ServerSession server = open(first)) {
      var safety = new RevertSafety(server);
      assertEquals(Optional.empty(), safety.checkServer());
      assertEquals(Optional.empty(), safety.checkTable(new TableName("r", "safe")));
      assertEquals(Optional.empty(), safety.checkTable(new TableName("r", "unwritten")));
      assertContains(
          safety.checkTable(new TableName("r", "weekly")).toString(), "COMPUTED_VALUE", "week()");
      assertContains(
          safety.checkTable(new TableName("r", "old")).toString(), "not an InnoDB table");
      if (mariaDb) {
        first.execute("SET GLOBAL slave_exec_mode = IDEMPOTENT");
        assertContains(safety.checkServer().toString(), "slave_exec_mode");
      }
    }
  }

  @Test
  void revertsSystemVersionedTablesAndLeavesSequenceAhead() throws Exception {
    assumeTrue(mariaDb, "MySQL has neither");
    reset(
        List.of(
            "CREATE SEQUENCE s NOCACHE",
            "CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING",
            "CREATE TABLE u (a TIMESTAMP(6) AS ROW START, b TIMESTAMP(6) AS ROW END, id INT PRIMARY KEY, v INT, PERIOD FOR SYSTEM_TIME (a, b)) WITH SYSTEM VERSIONING",
            "INSERT INTO t VALUES (100, 0), (101, 0)",
            "INSERT INTO u (id, v) SELECT * FROM t"));
    for (String table : List.of("t", "u")) {
      strand(
          "INSERT INTO %s (id, v) VALUES (NEXTVAL(s), 1);\nUPDATE %1$s SET v = v + 1;\nDELETE FROM %1$s WHERE id = 100"
              .formatted(table));
    }
    assertReverted();
    assertEquals("3", first.queryValue("SELECT next_not_cached_value FROM r.s"));
  }

  @Test
  void revertsTaggedTransactions() throws Exception {
    assumeTrue(features().hasGtidTags(), "tags came with MySQL 8.3");
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY)"));
    strand(
        "SET gtid_next = CONCAT(@@server_uuid, ':fix:5000000000')",
        "INSERT INTO t VALUES (1)",
        "SET gtid_next = 'AUTOMATIC:other'",
        "INSERT INTO t VALUES (2)");
    assertContains(Files.readString(export()), ":fix:5000000000", "(id=1)", ":other:1", "(id=2)");
    strand("SET sql_log_bin = 0", "REVOKE TRANSACTION_GTID_TAG ON *.* FROM mppfence@localhost");
    try {
      assertRefused(RevertLimits.DEFAULT, Kind.SERVER_SETTING, "mpp mysql prepare");
    } finally {
      strand("SET sql_log_bin = 0", "GRANT TRANSACTION_GTID_TAG ON *.* TO mppfence@localhost");
    }
    assertReverted();
  }

  @Test
  void appliesLimitsToDecompressedTransaction() throws Exception {
    assumeFalse(mariaDb, "MariaDB compresses each event");
    reset(List.of(THOUSAND, "CREATE TABLE t (id INT PRIMARY KEY, v LONGBLOB)"));
    strand(
        "SET binlog_transaction_compression = ON",
        "BEGIN",
        "INSERT INTO t SELECT i, RANDOM_BYTES(500) FROM thousand",
        "INSERT INTO t VALUES (-1, REPEAT('x', 5000000))",
        "COMMIT");

    Path listing = export();
    assertContains(Files.readString(listing), "(id=999, ", "v=<5000000 bytes>");
    assertSavedEventsEndBinaryLog(listing);
    assertRefused(
        new RevertLimits(4 << 20, 16 << 20), Kind.TOO_LARGE, "have 6 MB, and the limit is 4 MB");
    assertRefused(
        new RevertLimits(1 << 30, 2 << 20), Kind.TOO_LARGE, "of 5 MB, and the limit is 2 MB");
    assertReverted();
  }

  @Test
  void savesButRefusesTransactionWithLargeCompressionWindow() throws Exception {
    assumeFalse(mariaDb, "MariaDB has no zstd");
    reset(List.of("CREATE TABLE t (v LONGBLOB)"));
    strand(
        "SET binlog_transaction_compression = ON, binlog_transaction_compression_level_zstd = 20",
        "INSERT INTO t VALUES (REPEAT('x', 9000000))");
    assertSavedEventsEndBinaryLog(export());
    assertRefused(RevertLimits.DEFAULT, Kind.EVENT, "at a level above 19");
  }

  /** The server's only file has a further event between its format description and the rest. */
  private void assertSavedEventsEndBinaryLog(Path listing) throws Exception {
    byte[] saved = Files.readAllBytes(Path.of(listing + ".binlog"));
    byte[] log =
        Files.readAllBytes(Path.of(first.queryValue("SELECT @@log_bin_basename") + ".000001"));
    int start = 4 + saved[4 + 9];
    assertEquals(log.length - log[start + 9], saved.length);
    assertArrayEquals(
        Arrays.copyOfRange(log, start + log[start + 9], log.length),
        Arrays.copyOfRange(saved, start, saved.length));
  }

  @Test
  void revertsVectorsButNotTheirIndex() throws Exception {
    assumeTrue(features().hasVectors(), "vectors came with MySQL 9 and MariaDB 11.7");
    reset(
        List.of(
            "CREATE TABLE t (id INT PRIMARY KEY, v VECTOR(2) NOT NULL)",
            "INSERT INTO t VALUES (1, x'0000803f00000000'), (2, x'0000000000000000')"));
    strand("UPDATE t SET v = x'cdcccc3d20202020' WHERE id = 1", "DELETE FROM t WHERE id = 2");
    assertReverted();
    if (mariaDb) {
      reset(List.of("CREATE TABLE t (id INT PRIMARY KEY, v VECTOR(2) NOT NULL, VECTOR KEY (v))"));
      strand("INSERT INTO t VALUES (1, x'0000803f00000000')");
      assertRefused(RevertLimits.DEFAULT, Kind.TABLE_KIND, "index of type VECTOR");
    }
  }

  private RevertCase.Features features() throws Exception {
    return RevertCase.Features.of(first.queryValue("SELECT VERSION()"));
  }

  @Test
  void refusesTwoPhaseXaTransaction() throws Exception {
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY)"));
    strand(
        "XA START 'x'",
        "INSERT INTO t VALUES (1)",
        "XA END 'x'",
        "XA PREPARE 'x'",
        "XA COMMIT 'x'");
    assertRefused(RevertLimits.DEFAULT, Kind.EVENT, "two-phase XA");
  }

  @Test
  void exportKeepsNamesAndValuesInsideComments() throws Exception {
    reset(
        List.of(
            "CREATE TABLE `a\nDROP TABLE x` (`b\rDROP TABLE y` TEXT)", "CREATE TABLE t (v INT)"));
    strand(
        "INSERT INTO t VALUES (1) -- by hand",
        "USE app",
        "INSERT INTO t (v) VALUES (2) # again",
        byFlavor("SET binlog_annotate_row_events = 0", "SET binlog_rows_query_log_events = 0"),
        "INSERT INTO r.`a\nDROP TABLE x` VALUES ('c\nDROP TABLE z')");
    String text = Files.readString(export());
    assertEquals(
        List.of(
            "BEGIN;",
            "USE `r`;",
            "INSERT INTO t VALUES (1) -- by hand",
            ";",
            "COMMIT;",
            "BEGIN;",
            "USE `app`;",
            "INSERT INTO t (v) VALUES (2) # again",
            ";",
            "COMMIT;"),
        text.lines().filter(line -> !line.isEmpty() && !line.startsWith("-- ")).toList());
    assertContains(text, "`r`.`a\\nDROP TABLE x` (b\\rDROP TABLE y='c\\nDROP TABLE z')");
    assertFalse(text.contains("missing"), text);
  }

  @Test
  void applyingExportOmitsChangesRolledBackToSavepoint() throws Exception {
    reset(List.of("CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 1)"));
    strand(
        "BEGIN",
        "INSERT INTO t VALUES (2, 2)",
        "SAVEPOINT s",
        "UPDATE t SET v = 9",
        "CREATE TEMPORARY TABLE scratch (v INT)",
        "ROLLBACK TO s",
        "INSERT INTO t VALUES (3, 3)",
        "COMMIT");
    List<String> statements =
        Files.readAllLines(export()).stream()
            .filter(line -> !line.isEmpty() && !line.startsWith("-- "))
            .toList();
    // MySQL removes the rolled-back rows from its binary log.
    assertTrue(
        statements.contains(byFlavor("UPDATE t SET v = 9;", "SAVEPOINT `s`;")),
        statements::toString);
    write(second, statements, false);
    assertEquals("1,2,3", second.queryValue("SELECT GROUP_CONCAT(v ORDER BY id) FROM r.t"));
  }

  private void assertReverted() throws Exception {
    assertEquals(Optional.empty(), revertExactlyOrRefuse(RevertLimits.DEFAULT));
  }

  private void assertRefused(RevertLimits limits, Kind kind, String reason) throws Exception {
    Optional<RevertRefusal> refusal = revertExactlyOrRefuse(limits);
    assertEquals(Optional.of(kind), refusal.map(RevertRefusal::kind), refusal::toString);
    assertContains(refusal.orElseThrow().reason(), reason);
  }
}
