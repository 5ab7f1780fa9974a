package dev.mpp.node.mysql;

import static dev.mpp.node.mysql.RevertTestBase.THOUSAND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.compare.StandbyComparison.RowDifference;
import dev.mpp.node.admin.compare.TableResult;
import dev.mpp.node.admin.compare.TableSelection;
import dev.mpp.node.mysql.ColumnSamples.Sample;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests what {@code mpp compare} finds, and that replication lag never looks like a difference. */
abstract class ComparisonContract extends ComparisonTestBase {
  @Test
  void findsEachPairOfSimilarValuesInEveryColumnType() throws Exception {
    List<String> columns = new ArrayList<>();
    List<String> inserts = new ArrayList<>();
    List<String> updates = new ArrayList<>();
    List<List<String>> expected = new ArrayList<>();
    for (Sample sample : ColumnSamples.of(mariaDb)) {
      String column = "c" + columns.size();
      columns.add(column + " " + sample.type() + " NULL");
      List<String> values = Stream.concat(Stream.of("NULL"), sample.values().stream()).toList();
      for (int i = 0; i < values.size(); i++) {
        for (String other : values.subList(i + 1, values.size())) {
          int id = inserts.size();
          inserts.add(
              "INSERT INTO t (id, %s) VALUES (%d, %s)".formatted(column, id, values.get(i)));
          updates.add(
              "DELETE FROM t WHERE id = " + id); // MySQL skips an update from 1 to 1.0 in JSON.
          updates.add("INSERT INTO t (id, %s) VALUES (%d, %s)".formatted(column, id, other));
          expected.add(List.of("SELECT * FROM `r`.`t` WHERE `id` = " + id, column));
        }
      }
    }
    write(
        "CREATE TABLE t (id INT PRIMARY KEY, " + String.join(", ", columns) + ")",
        "BEGIN; " + String.join("; ", inserts) + "; COMMIT");
    assertEquals(Map.of(), compare());

    damage("BEGIN; " + String.join("; ", updates) + "; COMMIT");
    compare();
    List<List<String>> missed = new ArrayList<>(expected);
    rows.forEach(row -> missed.remove(List.of(row.query(), String.join(",", row.columns()))));
    assertEquals(List.of(), missed);
    assertEquals(expected.size(), rows.size());
  }

  /** The first range ends after 1,000 rows, which is within the second value of each key. */
  @Test
  void readsEveryRowOnceWithAnyKey() throws Exception {
    write(THOUSAND);
    List<String> statements = new ArrayList<>();
    Map<String, Long> expected = new TreeMap<>(Map.of("thousand", 1000L));
    for (Sample sample : ColumnSamples.of(mariaDb)) {
      if (sample.type().matches("JSON|.*(GEOMETRY|POINT|LINESTRING|POLYGON|COMPRESSED).*")) {
        continue;
      }
      String table = "t" + expected.size();
      String part =
          (sample.type().matches(".*(TEXT|BLOB|2000).*") ? "k(9)" : "k")
              + (expected.size() % 2 == 0 ? " DESC" : "");
      statements.add(
          "CREATE TABLE %s (k %s NOT NULL, i INT, PRIMARY KEY (%s, i)) COMMENT '%s'"
              .formatted(table, sample.type(), part, sample.type().replace("'", "")));
      int perValue = sample.type().equals("MEDIUMTEXT") ? 5 : 1200 / sample.values().size();
      for (int i = 0; i < sample.values().size(); i++) {
        statements.add(
            "INSERT INTO %s SELECT %s, i + %d FROM thousand WHERE i < %d"
                .formatted(table, sample.values().get(i), i * 1000, perValue));
      }
      expected.put(table, (long) perValue * sample.values().size());
    }
    write(statements.toArray(String[]::new));

    assertEquals(Map.of(), compare());
    Map<String, Long> read = new TreeMap<>();
    results.forEach(result -> read.put(result.table().name(), result.rows()));
    assertEquals(expected, read);
  }

  @Test
  void findsDifferencesInEveryKindOfTable() throws Exception {
    String odd = "`a``b.c' %s?\\ {d} ä`";
    write(
        THOUSAND,
        "CREATE TABLE keyless (x INT, y VARCHAR(9)) SELECT n % 30000 AS x, 'a' AS y" + numbers(60),
        "CREATE TABLE shifted (id INT PRIMARY KEY, a VARCHAR(9), b VARCHAR(9))",
        "INSERT INTO shifted VALUES (1, 'a,', 'b'), (2, NULL, 'a'), (3, '1', '2'), (4, '2', '1')",
        "CREATE TABLE named (name VARCHAR(9) CHARACTER SET latin1 NOT NULL UNIQUE, v INT)",
        "INSERT INTO named VALUES ('a', 1), ('é''', 2), ('c', 3)",
        "CREATE TABLE hidden (id INT PRIMARY KEY, secret INT INVISIBLE, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED)",
        "INSERT INTO hidden (id, secret, at) VALUES (1, 1, NULL), (2, 1, '2020-01-01 23:00')",
        "CREATE TABLE parted (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3 SELECT n AS id"
            + numbers(3),
        "CREATE TABLE locking (id INT PRIMARY KEY) ENGINE = " + byFlavor("Aria", "MyISAM"),
        "INSERT INTO locking SELECT i FROM thousand",
        "CREATE TABLE emptied (id INT PRIMARY KEY) SELECT n AS id" + numbers(5),
        "CREATE TABLE filled (id INT PRIMARY KEY)",
        "CREATE TABLE collated (k VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY)",
        "INSERT INTO collated SELECT CONCAT(IF(n % 2, 'a', 'B'), n)" + numbers(3),
        "CREATE TABLE " + odd + " (" + odd + " INT PRIMARY KEY, mpp_id INT)",
        "INSERT INTO " + odd + " VALUES (1, 1)",
        "CREATE TABLE dropped (id INT)",
        "CREATE TABLE altered (id INT PRIMARY KEY, a INT, b INT, v INT) SELECT 1 AS id",
        "CREATE TABLE volatile (id INT) ENGINE = MEMORY",
        "CREATE VIEW seen AS SELECT * FROM named");
    damage(
        "DELETE FROM keyless WHERE x = 1",
        "INSERT INTO keyless VALUES (2, 'a'), (2, 'a'), (NULL, NULL)",
        "REPLACE INTO shifted VALUES (1, 'a', ',b'), (2, 'a', NULL), (3, '2', '1'), (4, '1', '2')",
        "UPDATE named SET name = 'A' WHERE v = 1; UPDATE named SET v = 9 WHERE v = 2",
        "UPDATE hidden SET secret = 2 WHERE id = 1",
        "SET time_zone = '+02:00'; DELETE FROM hidden WHERE id = 2",
        "INSERT INTO hidden (id, secret, at) VALUES (2, 1, '2020-01-02 01:00')",
        "UPDATE parted SET id = 9000 WHERE id = 999",
        "DELETE FROM locking WHERE id = 7",
        "TRUNCATE emptied",
        "INSERT INTO filled SELECT n" + numbers(3),
        "ALTER TABLE collated MODIFY k VARCHAR(9) COLLATE utf8mb4_general_ci",
        "UPDATE " + odd + " SET mpp_id = 2",
        "RENAME TABLE dropped TO created",
        "ALTER TABLE altered DROP a, MODIFY b BIGINT, ADD c INT; UPDATE altered SET v = 1");
    List<String> positions = List.of(active.binlogGtids(), standby.binlogGtids());

    Map<String, String> expected = new TreeMap<>();
    expected.put("keyless", "2 missing rows; 3 extra rows");
    expected.put("shifted", "4 changed rows (`a`, `b`)");
    expected.put("named", "1 changed row (`v`); 1 missing row; 1 extra row");
    expected.put("hidden", "2 changed rows (`day`, `secret`)");
    expected.put("parted", "1 missing row; 1 extra row");
    expected.put("locking", "1 missing row");
    expected.put("emptied", "5,000 missing rows");
    expected.put("filled", "3,000 extra rows");
    expected.put("a`b.c' %s?\\ {d} ä", "1 changed row (`mpp_id`)");
    expected.put("dropped", "the table exists only on ACTIVE");
    expected.put("created", "the table exists only on STANDBY");
    expected.put(
        "altered",
        "1 changed row (`v`); column `a` exists only on ACTIVE; column `b` is bigint instead of"
            + " int, so its values were not compared; column `c` exists only on STANDBY");
    expected.put(
        "volatile",
        "not compared: the first read of a MEMORY table after a restart writes to the binary log");
    assertEquals(expected, compare());
    assertEquals(positions, List.of(active.binlogGtids(), standby.binlogGtids()));

    for (DifferingRow row : rows) {
      if (!row.query().matches(".*(emptied|filled).*")) {
        try (Connection server = connect(row.kind() == RowDifference.EXTRA ? standby : active)) {
          assertTrue(Rows.exists(server, row.query()), row.query());
        }
      }
    }

    compare(new TableSelection(List.of("r.named", "r.*ing"), List.of("*.thousand")), seconds(60));
    assertEquals(List.of("locking", "named"), results.stream().map(r -> r.table().name()).toList());
  }

  @Test
  void comparesValuesThatExceedPacketLimit() throws Exception {
    write(
        "CREATE TABLE t (id INT PRIMARY KEY, a LONGBLOB, b LONGTEXT)",
        "INSERT INTO t VALUES (1, REPEAT('a', 300000), REPEAT('b', 300000))",
        "CREATE TABLE documents (id INT PRIMARY KEY, j JSON)",
        "INSERT INTO documents VALUES (1, JSON_ARRAY(REPEAT('c', 300000)))");
    damage(
        "UPDATE t SET a = INSERT(a, 299999, 1, 'x')",
        "UPDATE documents SET j = REPLACE(j, 'c\"', 'x\"')");
    for (ServerProcess server : List.of(active, standby)) {
      String limit = server.queryValue("SELECT @@max_allowed_packet");
      closeLater(() -> server.execute("SET GLOBAL max_allowed_packet = " + limit));
      server.execute("SET GLOBAL max_allowed_packet = 65536");
    }
    String json =
        byFlavor(
            "1 changed row (`j`)",
            "not compared: a row or a JSON document is larger than max_allowed_packet; raise that limit");
    assertEquals(Map.of("t", "1 changed row (`a`)", "documents", json), compare());
  }

  /** The deletion looks for another index entry than the one that the insertion has made. */
  @Test
  void findsDamagedIndexOnComputedValue() throws Exception {
    String columns = " (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)), KEY (day))";
    write(
        "CREATE TABLE sound" + columns,
        "CREATE TABLE t"
            + byFlavor(columns, " (id INT PRIMARY KEY, at TIMESTAMP NULL, KEY day ((DATE(at))))"),
        "INSERT INTO sound (id, at) VALUES (1, '2020-01-01 23:00'), (2, NULL)",
        "INSERT INTO t (id, at) VALUES (1, '2020-01-01 12:00')");
    assertEquals(Map.of(), compare());

    damage(
        "INSERT INTO t (id, at) VALUES (2, '2020-01-01 23:00')",
        "SET time_zone = '+02:00'",
        "DELETE FROM t WHERE id = 2");
    assertEquals(Map.of("t", "index `day` on STANDBY has 2 entries for 1 rows"), compare());
  }

  @Test
  void raisesNoAlarmInTenPassesUnderLoadAndThenFindsDrift() throws Exception {
    write(
        THOUSAND,
        "CREATE TABLE big (id INT PRIMARY KEY, k INT, KEY (k)) SELECT n AS id, n AS k"
            + numbers(10),
        "CREATE TABLE flag (id INT PRIMARY KEY, state INT) SELECT i AS id, 0 AS state FROM thousand WHERE i < 20",
        "CREATE TABLE counter (id INT PRIMARY KEY, n INT, label CHAR(1), twice INT AS (n * 2), KEY (twice))",
        "INSERT INTO counter (id, n, label) SELECT i, 0, 'a' FROM thousand WHERE i < 20",
        "CREATE TABLE queue (id INT PRIMARY KEY)",
        "CREATE TABLE keyless (x INT) ENGINE = MyISAM",
        "CREATE TABLE altered (id INT PRIMARY KEY, x INT) SELECT 1 AS id");
    repeat(active, millis(20), () -> "UPDATE big SET k = k + 1 WHERE id = 100 + " + random(9900));
    repeat(active, millis(20), () -> "UPDATE flag SET state = 1 - state WHERE id < 10");
    repeat(active, millis(20), () -> "UPDATE counter SET n = n + 1");
    repeat(
        active,
        millis(20),
        () ->
            "REPLACE INTO queue VALUES (%d); DELETE FROM queue WHERE id = %d"
                .formatted(random(9), random(9)));
    repeat(
        active,
        millis(50),
        () -> "INSERT INTO keyless VALUES (1); DO SLEEP(0.05); DELETE FROM keyless LIMIT 1");
    repeat(
        active,
        millis(200),
        () ->
            "ALTER TABLE altered ADD y INT DEFAULT 1; CREATE TABLE passing (id INT); DO SLEEP(0.2);"
                + " ALTER TABLE altered DROP y; DROP TABLE passing");
    repeat(
        standby,
        millis(700),
        () ->
            "BEGIN; SELECT 1 FROM counter WHERE id = 0 LOCK IN SHARE MODE; DO SLEEP(0.5); COMMIT");
    for (int pass = 0; pass < 10; pass++) {
      assertEquals(Map.of(), compare());
      assertTrue(results.stream().mapToLong(TableResult::rows).sum() > 11_000);
    }

    damage(
        "UPDATE big SET k = k + 1 WHERE id IN (12, 14)",
        "UPDATE counter SET label = 'A' WHERE id = 3",
        "UPDATE flag SET state = NULL WHERE id = 15");
    assertEquals(
        Map.of(
            "big", "2 changed rows (`k`)",
            "counter", "1 changed row (`label`)",
            "flag", "1 changed row (`state`)"),
        compare());
  }

  /** The standby sends no ACK, like an asynchronous standby beside a stalled semi-sync replica. */
  @Test
  void ignoresAppliedTransactionWhoseCommitWaitsForAck() throws Exception {
    write("CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 1), (2, 1)");
    damage("UPDATE t SET v = 9 WHERE id = 2");
    String prefix = "SET GLOBAL rpl_semi_sync_" + byFlavor("master", "source");
    active.execute(
        prefix
            + "_timeout = 600000; "
            + prefix
            + "_wait_point = AFTER_SYNC; "
            + prefix
            + "_enabled = 1");
    var commit =
        new FutureTask<>(
            () -> Rows.query(closeLater(connect(active)), "UPDATE t SET v = 2 WHERE id = 1"));
    Thread.ofVirtual().start(commit);
    try {
      await("the standby is ahead", () -> standby.countRows("r.t WHERE v = 2") == 1);
      assertEquals(Map.of("t", "1 changed row (`v`)"), compare());
      assertEquals(0, active.countRows("r.t WHERE v = 2"));
    } finally {
      active.execute(prefix + "_enabled = 0");
      commit.get();
    }
  }

  @Test
  void givesUpOnStoppedOrDelayedStandby() throws Exception {
    String setDelay =
        "STOP REPLICA; "
            + byFlavor("CHANGE MASTER TO MASTER_DELAY", "CHANGE REPLICATION SOURCE TO SOURCE_DELAY")
            + " = %d; START REPLICA";
    closeLater(() -> standby.execute(setDelay.formatted(0)));
    standby.execute("STOP REPLICA SQL_THREAD");
    active.execute("CREATE TABLE r.t (id INT)");
    assertGivesUp("is stopped");

    standby.execute(setDelay.formatted(3600));
    assertGivesUp("delays replication by 3600 s");
  }

  @Test
  void readsNoFurtherTableWhileStandbyLags() throws Exception {
    write("CREATE TABLE a (id INT); CREATE TABLE b (id INT); CREATE TABLE c (id INT)");
    Connection lock = closeLater(connect(standby));
    Rows.query(lock, "LOCK TABLES a READ");
    afterTable =
        () -> {
          active.execute("INSERT INTO r.a VALUES (1)");
          sleep(millis(1100));
        };
    assertGivesUp("has not caught up");
    assertTrue(results.size() < 3);
  }

  @Test
  void reportsNoDifferenceAfterStandbyHasBecomeWritable() throws Exception {
    write("CREATE TABLE t (id INT PRIMARY KEY)");
    closeLater(() -> standby.execute(standby.setReadOnlySql()));
    standby.execute("SET GLOBAL read_only = 0");
    standby.executeUnlogged("INSERT INTO r.t VALUES (1)");
    assertGivesUp("is writable");
    assertEquals(List.of(), rows);
  }

  private void assertGivesUp(String reason) {
    IOException e =
        assertThrows(
            IOException.class,
            () -> compare(new TableSelection(List.of("r"), List.of()), seconds(1)));
    assertContains(e.getMessage(), reason);
  }

  /** Runs statements with partial row images until the test ends, and fails it on an error. */
  private void repeat(ServerProcess server, Duration pause, Supplier<String> sql) {
    var isRunning = new AtomicBoolean(true);
    var task =
        new FutureTask<>(
            () -> {
              try (Connection connection = connect(server)) {
                Rows.query(connection, "SET binlog_row_image = MINIMAL");
                while (isRunning.get()) {
                  Rows.query(connection, sql.get());
                  sleep(pause);
                }
              }
              return true;
            });
    Thread.ofVirtual().start(task);
    closeLater(
        () -> {
          isRunning.set(false);
          task.get();
        });
  }

  private static int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }
}
