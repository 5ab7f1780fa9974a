package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a logical copy loads unusual values exactly, or is refused before the erase. */
class LogicalCopyValuesIT extends CopyTestBase {
  private static final String LATE_EVENING = "INSERT INTO odd (ts) VALUES ('2027-01-04 23:00')";

  @Test
  void refusesValuesThatTheLoadersWouldComputeDifferently() throws Exception {
    setGlobal("time_zone = '-08:00'");
    assertRefused("(ts TIMESTAMP, g DATE AS (DATE(ts)) STORED); " + LATE_EVENING, "column `g`");
    assertRefused("(ts TIMESTAMP, g DATE AS (ts) VIRTUAL, KEY (g)); " + LATE_EVENING, "an index");
    assertRefused(
        "(ts TIMESTAMP, h INT AS (HOUR(ts)), g INT AS (h), KEY (g)) ENGINE = MyISAM;"
            + " INSERT INTO odd (ts) SELECT '2027-01-04' + INTERVAL seq HOUR FROM seq_0_to_23",
        "an index");
    setGlobal("time_zone = '+00:00'");
    assertRefused(
        "(ts TIMESTAMP, a INT AS (1) STORED, g DATE AS (ts) STORED); SET time_zone = '-08:00'; "
            + LATE_EVENING,
        "column `g`");
    String invalidDate = "; SET sql_mode = ''; INSERT INTO odd (t) VALUES ('2027-02-31')";
    assertRefused("(t TEXT, g DATE AS (CAST(t AS DATE)) STORED)" + invalidDate, "column `g`");
    assertRefused("(t TEXT, g DATE AS (CAST(t AS DATE)), KEY (g))" + invalidDate, "an index");
    recipient.execute("SET GLOBAL div_precision_increment = 12");
    String row = "; INSERT INTO odd (n) VALUES (1)";
    assertRefused("(n INT, g DECIMAL(30, 20) AS (n / 7) STORED)" + row, "column `g`");
    assertRefused("(n INT, g DECIMAL(30, 20) AS (n / 7), KEY (g))" + row, "div_precision");
  }

  @Test
  void copiesAfterDonorHasLoggedEventAboveMaxAllowedPacket() throws Exception {
    setGlobal("max_allowed_packet = 4194304");
    donor.execute(
        """
        CREATE TABLE app.files (id INT PRIMARY KEY, name TEXT, content LONGBLOB);
        INSERT INTO app.files VALUES (1, 'a', REPEAT('a', 3000000));
        UPDATE app.files SET name = 'b'""");

    copyLogically();

    assertEquals(1, recipient.countRows("app.files WHERE name = 'b'"));
  }

  @Test
  void refusesValuesThatCannotBeInserted() throws Exception {
    assertRefused(
        "(a INT); INSERT INTO odd VALUES (1); ALTER TABLE odd ADD p POINT NOT NULL",
        "empty geometry in `p`");
    assertRefused(
        "(d DOUBLE(18, 15)); INSERT INTO odd VALUES (-7.467097600651003e0)", "round again");
    String oneInstant =
        "; SET timestamp = 1700000000; INSERT INTO odd (a) VALUES (1); DELETE FROM odd";
    assertRefused("(a INT) WITH SYSTEM VERSIONING" + oneInstant, "history row");
    String period =
        "(a INT, e %s AS ROW END, s %1$s AS ROW START, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING";
    assertRefused(period.formatted("TIMESTAMP(6)") + oneInstant, "history row");
    assertRefused(period.formatted("BIGINT UNSIGNED"), "transaction-precise");
    assertRefused(
        "(FTS_DOC_ID BIGINT UNSIGNED NOT NULL, t TEXT); INSERT INTO odd VALUES (0, 'word');"
            + " ALTER TABLE odd ADD FULLTEXT (t)",
        "FTS_DOC_ID 0");
  }

  @Test
  void copiesComputedValuesThatTheLoadersReproduce() throws Exception {
    setGlobal("time_zone = '-08:00', GLOBAL sql_mode = 'TRADITIONAL,PAD_CHAR_TO_FULL_LENGTH'");
    donor.execute(
        """
        USE app; SET sql_mode = '';
        CREATE TABLE local (id INT PRIMARY KEY, ts TIMESTAMP, dt DATETIME, b BLOB, UNIQUE (ts, b),
          shown DATE AS (DATE(ts)), epoch INT AS (UNIX_TIMESTAMP(ts)) STORED, same TIMESTAMP AS (ts), KEY (same),
          day DATE AS (DATE(dt)), KEY (day), code CHAR(9) AS (id), KEY (code));
        INSERT INTO local (id, ts, dt, b) VALUES (1, '2027-01-04 23:00', '2027-01-04 23:00', 'b');
        CREATE TABLE rounded (id INT PRIMARY KEY, t VARCHAR(9) COMMENT 'GENERATED ALWAYS AS (', d DOUBLE,
          `a ')?` DECIMAL(30, 20) AS (id / 7) STORED, b DECIMAL(4, 1) AS (id / 7) STORED, c TINYINT AS (d) STORED,
          e INT AS (t) STORED, f FLOAT AS (d / 3) STORED, g CHAR(2) AS (CONCAT(t, ' ')) STORED,
          h ENUM('x', 'y') AS (id) STORED, i TEXT AS (CONCAT(t, '😀)\\\\''{?}')) STORED,
          j JSON AS (JSON_ARRAY(t)) STORED, k POINT AS (POINT(d, 1)) STORED, l BIT(3) AS (id) STORED) CHARACTER SET utf8mb4;
        INSERT INTO rounded (id, t, d) VALUES (1, '1.7', 2.5), (2, 'a', 1e9), (9, NULL, NULL);
        CREATE TABLE latin (id INT, g TEXT AS (HEX('é')) STORED) CHARACTER SET latin1; INSERT INTO latin (id) VALUES (1);
        CREATE TABLE wide (id INT, g TEXT AS (HEX('é')) STORED) CHARACTER SET utf16; INSERT INTO wide (id) VALUES (1);
        CREATE TABLE utc (ts TIMESTAMP, g DATE AS (ts) STORED);
        SET time_zone = '+00:00'; INSERT INTO utc (ts) VALUES ('2027-01-04 01:00')""");
    String position = donor.binlogGtids();
    try (Connection application = donor.connectAsApp()) {
      Rows.query(application, "BEGIN; SELECT id FROM app.rounded FOR UPDATE");
      copyLogically();
    }
    assertEquals(position, donor.binlogGtids());
    assertEquals(TableContents.read(donor, "app"), TableContents.read(recipient, "app"));
    assertEquals(List.of(), TableContents.listDamaged(recipient, "app"));
  }

  @Test
  void copiesDocumentIdsAndValuesThatAreNotDisplayed() throws Exception {
    donor.execute(
        """
        USE app;
        CREATE TABLE texts (id INT PRIMARY KEY, FTS_DOC_ID BIGINT UNSIGNED NOT NULL, t TEXT, filler BLOB, FULLTEXT (t));
        CREATE TABLE versions LIKE texts; ALTER TABLE versions ADD SYSTEM VERSIONING;
        INSERT INTO texts SELECT 100 - seq, seq, CONCAT('word', seq), REPEAT('x', 60000) FROM seq_1_to_90;
        INSERT INTO versions SELECT * FROM texts WHERE id > 80 ORDER BY FTS_DOC_ID;
        UPDATE versions SET filler = REPEAT('y', 60000); UPDATE versions SET filler = REPEAT('z', 60000);
        UPDATE versions SET filler = REPEAT('w', 60000);
        CREATE TABLE fine (d DOUBLE(18, 15)) SELECT 52.520008 AS d;
        CREATE TABLE hidden (y YEAR(2), z YEAR, f FLOAT);
        INSERT INTO hidden VALUES (1901, 0, -1e-50), (2155, 2000, 0), (2000, NULL, NULL);
        CREATE TABLE mysql.notes (f FLOAT) ENGINE = Aria SELECT 1.2345678 AS f""");
    copyLogically();
    assertEquals(TableContents.read(donor, "app"), TableContents.read(recipient, "app"));
    assertEquals(1, recipient.countRows("app.texts WHERE MATCH (t) AGAINST ('word7')"));
    assertEquals(1, recipient.countRows("app.versions WHERE MATCH (t) AGAINST ('word7')"));
    assertEquals(1, recipient.countRows("mysql.notes WHERE f = CAST(1.2345678 AS FLOAT)"));
  }

  @Test
  void failsIfRowWithAnotherIndexEntryArrivesAfterTheChecks() throws Exception {
    setGlobal("time_zone = '-08:00'");
    donor.execute("CREATE TABLE app.odd (ts TIMESTAMP, g DATE AS (DATE(ts)), KEY (g))");
    assertFailsAfterWrite();
    donor.execute("CREATE OR REPLACE TABLE app.odd (ts TIMESTAMP, g DATE AS (DATE(ts)) STORED)");
    assertFailsAfterWrite();
  }

  private void assertFailsAfterWrite() throws Exception {
    try (var session = reseeder.openAdminSession(recipient.address())) {
      var checked = reseeder.checkPreconditions(session);
      donor.execute("USE app; " + LATE_EVENING);
      assertContains(
          assertThrows(IOException.class, () -> checked.reseed(session, COPY_TIMEOUT, () -> {}))
              .getMessage(),
          "differs from the donor in `app`.`odd`;",
          "--seed-command");
    }
    assertRecipientCannotBePromoted();
  }

  private void setGlobal(String assignments) throws Exception {
    for (ServerProcess server : List.of(donor, recipient)) {
      server.execute("SET GLOBAL " + assignments);
    }
  }

  private void assertRefused(String definition, String reason) throws Exception {
    donor.execute("USE app; CREATE OR REPLACE TABLE odd " + definition);
    assertContains(
        assertThrows(IOException.class, this::copyLogically, definition).getMessage(),
        "nothing was erased",
        "`app`.`odd`",
        reason,
        "--seed-command");
    assertEquals(1, recipient.countRows("old.t"));
  }
}
