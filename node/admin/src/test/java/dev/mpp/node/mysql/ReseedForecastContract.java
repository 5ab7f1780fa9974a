package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.node.admin.copy.CopyEstimate;
import dev.mpp.node.admin.copy.CopyMethod;
import dev.mpp.node.admin.revert.ReseedForecast;
import dev.mpp.node.mysql.check.ServerSession;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests which settings and tables {@code mpp init} and {@code mpp ready} name before a failover.
 */
abstract class ReseedForecastContract extends RevertTestBase {
  @Override
  String[] serverOptions() {
    return new String[] {"--innodb-stats-persistent=OFF"};
  }

  @Test
  void namesExactlyTheTablesThatForceReseed() throws Exception {
    reset(
        List.of(
            "CREATE TABLE plain (id INT PRIMARY KEY, t TIMESTAMP NULL, j JSON)",
            "CREATE TABLE sums (a INT, b INT AS (a + 1) STORED, FOREIGN KEY (a) REFERENCES plain (id))",
            "CREATE VIEW v AS SELECT * FROM sums"));
    assertEquals(List.of(), forecast());

    strand(
        "CREATE TABLE codes (id INT) ENGINE = MyISAM",
        "CREATE TABLE zoned (t TIMESTAMP NULL, d DATE AS (DATE(t)) VIRTUAL, KEY (d))",
        "CREATE TABLE texts (FTS_DOC_ID BIGINT UNSIGNED NOT NULL)",
        "CREATE TABLE `o-ü` (id INT PRIMARY KEY)",
        "CREATE TABLE keyed (id INT PRIMARY KEY)",
        "CREATE TABLE items (a INT, b INT, FOREIGN KEY (a) REFERENCES `o-ü` (id) ON DELETE SET NULL,"
            + " FOREIGN KEY (b) REFERENCES keyed (id) ON UPDATE CASCADE)");
    assertForecast(
        "`r`.`codes` is not an InnoDB table",
        "FTS_DOC_ID of `r`.`texts`",
        "generated column d of `r`.`zoned`",
        "a delete from `r`.`o-ü`",
        "a key update in `r`.`keyed`");
  }

  @Test
  void rulesOutLogicalCopyOfLocalDatesOnlyOutsideUtc() throws Exception {
    reset(List.of("CREATE TABLE zoned (t TIMESTAMP NULL, d DATE AS (DATE(t)) STORED)"));
    try (ServerSession server = open(first)) {
      first.execute("SET GLOBAL time_zone = '+00:00'");
      assertTrue(ReseedForecast.of(server).logicalObstacle().isEmpty());
      first.execute("SET GLOBAL time_zone = '+09:00'");
      assertEquals(
          server.isMariaDb(),
          ReseedForecast.of(server).logicalObstacle().orElse("").contains("zoned"));
    } finally {
      first.execute("SET GLOBAL time_zone = DEFAULT");
    }
  }

  @Test
  void namesSettingsAndTheTablesThatTheyAffect() throws Exception {
    reset(
        List.of(
            "CREATE TABLE t (v INT)",
            byFlavor(
                "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.v = 1",
                "CREATE TABLE f (t TIMESTAMP NULL, KEY ((DATE(t))))")));
    String other = byFlavor("slave_run_triggers_for_rbr", "binlog_row_value_options");
    first.execute(
        "SET GLOBAL binlog_row_image = MINIMAL, GLOBAL "
            + other
            + byFlavor(" = YES", " = PARTIAL_JSON"));
    try {
      if (mariaDb) {
        assertForecast("binlog_row_image", "triggers of `r`.`t`");
      } else {
        assertForecast("binlog_row_image", other, "of `r`.`f`");
      }
    } finally {
      first.execute("SET GLOBAL binlog_row_image = DEFAULT, GLOBAL " + other + " = DEFAULT");
    }
  }

  @Test
  void estimatesTheSizeOfACopyDespiteOutdatedStatistics() throws Exception {
    reset(
        List.of(
            THOUSAND,
            "CREATE TABLE big (id INT PRIMARY KEY, v LONGTEXT) STATS_PERSISTENT = 1 STATS_AUTO_RECALC = 0"));
    try (ServerSession server = open(first)) {
      long before = CopyEstimate.of(server, CopyMethod.CLONE).bytes();
      strand("INSERT INTO big SELECT i, REPEAT('v', 40000) FROM thousand");
      long after = CopyEstimate.of(server, CopyMethod.CLONE).bytes();
      assertTrue(before < 20_000_000 && after > 40_000_000, before + ", then " + after);
    }
  }

  /** MySQL answers from its data dictionary, and has no such query to avoid. */
  @Test
  void opensNoMemoryTable() throws Exception {
    assumeTrue(mariaDb);
    reset(
        List.of(
            "CREATE TABLE cache (v INT) ENGINE = MEMORY",
            "CREATE VIEW cached AS SELECT * FROM cache",
            "CREATE TABLE t (v INT)"));
    first.restart();
    String before = first.binlogGtids();

    assertForecast("`r`.`cache` is not an InnoDB table");
    assertEquals(before, first.binlogGtids());

    assertEquals(0, first.countRows("r.cache"));
    assertNotEquals(before, first.binlogGtids(), "the first access is logged, and is this one");
  }

  @Test
  @Tag("benchmark")
  void findsOneTableAmongThousands() throws Exception {
    int count = Integer.getInteger("forecast.tables", 20_000);
    List<String> tables =
        new ArrayList<>(List.of("CREATE TABLE z (FTS_DOC_ID BIGINT UNSIGNED NOT NULL)"));
    first.execute(
        "SET GLOBAL innodb_file_per_table = OFF, GLOBAL innodb_flush_log_at_trx_commit = 0");
    for (int i = 0; i < count; i++) {
      tables.add(
          "CREATE TABLE t%d (id INT PRIMARY KEY, a TEXT, b DATE, c INT, d INT, e CHAR(9))"
              .formatted(i));
    }
    reset(List.of());
    tables.addFirst("USE r");
    tables.addFirst("SET sql_log_bin = 0");
    write(first, tables, false);

    long startNanos = System.nanoTime();
    assertForecast("`r`.`z`");
    System.out.printf(
        "forecast of %d tables: %d ms%n", count, (System.nanoTime() - startNanos) / 1_000_000);
  }

  private void assertForecast(String... expected) throws Exception {
    List<String> notes = forecast();
    assertEquals(expected.length, notes.size(), notes::toString);
    for (int i = 0; i < expected.length; i++) {
      assertTrue(notes.get(i).contains(expected[i]), notes::toString);
    }
  }

  private List<String> forecast() throws Exception {
    try (ServerSession server = open(first)) {
      return ReseedForecast.of(server).notes().stream().map(Finding::description).toList();
    }
  }
}
