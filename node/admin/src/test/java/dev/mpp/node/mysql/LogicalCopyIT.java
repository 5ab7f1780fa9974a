package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.PollFailure;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Tests copies with {@code mariadb-dump}. */
class LogicalCopyIT extends CopyTestBase {
  private static final String READS_ARCHIVE = "INFO LIKE 'SELECT SQL_NO_CACHE ''R''%archive%'";

  @Test
  void copiesGrownSchemaWhileClientsWrite() throws Exception {
    donor.execute(
        """
        CREATE DATABASE z CHARACTER SET latin2 COMMENT 'last'; CREATE SEQUENCE z.s MAXVALUE 2 CYCLE NOCACHE;
        USE app; CREATE SEQUENCE s;
        CREATE TABLE numbered (a INT PRIMARY KEY DEFAULT NEXTVAL(s), b INT DEFAULT NEXTVAL(z.s));
        INSERT INTO numbered VALUES (), (), ();
        CREATE TABLE kinds (a INT, b BLOB, c INT AS (LENGTH(b)), d INT INVISIBLE, e POINT, f BIT(3),
          g UUID, h DATE DEFAULT '0000-00-00', CHECK (d > 0), FOREIGN KEY (a) REFERENCES numbered (a));
        SET check_constraint_checks = 0;
        INSERT INTO kinds (a, b, d, e, f, g) VALUES (1, x'00ff0d0a5c27', 0, POINT(1, 2), 5, UUID());
        CREATE TABLE parts (a INT) PARTITION BY HASH (a) PARTITIONS 2;
        CREATE FUNCTION z.f(x INT) RETURNS INT DETERMINISTIC BEGIN /* rule */ -- note\r
          RETURN x + 1; END;
        CREATE TRIGGER g BEFORE UPDATE ON kinds FOR EACH ROW BEGIN /* rule */ SET NEW.d = 1; END;
        CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO /* rule */ 1;
        CREATE VIEW valid AS SELECT z.f(a) AS v FROM numbered;
        CREATE DEFINER = former@host VIEW orphan AS SELECT a FROM numbered;
        CREATE DATABASE gone; CREATE TABLE gone.t (a INT); CREATE TABLE narrowed (a INT, b VARCHAR(9));
        CREATE FUNCTION dropped(x INT) RETURNS INT DETERMINISTIC RETURN 1;
        CREATE VIEW no_column AS SELECT CONCAT(n.b, 'x') AS b, COUNT(*) FROM narrowed n JOIN numbered USING (a) GROUP BY 1;
        CREATE VIEW z.nested AS SELECT b FROM no_column;
        CREATE VIEW no_schema AS SELECT a FROM gone.t;
        CREATE VIEW no_function AS SELECT dropped(1) AS v;
        ALTER TABLE narrowed DROP b; DROP DATABASE gone; DROP FUNCTION dropped""");
    try (var _ = WriteLoad.throttled(donor, 2)) {
      copyLogically();
    }
    assertEqualAfterReplication();
  }

  @Test
  void copiesWhileBothServersHaveLoginBarrier() throws Exception {
    String hasWatcher = "IS_USED_LOCK('mpp_ack_watcher') IS NOT NULL";
    for (ServerProcess server : List.of(donor, recipient)) {
      server.execute("CALL mpp.set_login_barrier(1)");
      closeLater(() -> server.execute("CALL mpp.set_login_barrier(0)"));
      await("the watcher runs", () -> server.evaluatesTrue(hasWatcher));
    }
    String barrier = donor.queryValue("SELECT @@init_connect");
    copyLogically();
    assertEqualAfterReplication();
    recipient.execute("CALL mpp.set_login_barrier(0); CALL mpp.set_login_barrier(1)");
    assertEquals(barrier, recipient.queryValue("SELECT @@init_connect"));
  }

  @Test
  void copiesEveryValueExactly() throws Exception {
    donor.execute(
        """
        USE app; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
        CREATE TABLE `odd'\\ ;name` (id INT AUTO_INCREMENT PRIMARY KEY, f FLOAT, g FLOAT(12, 7), d DOUBLE, n DECIMAL(65, 30),
          b LONGBLOB, c CHAR(5), u VARCHAR(9) CHARACTER SET utf8mb4, w VARCHAR(9) CHARACTER SET utf16, j VARCHAR(9) CHARACTER SET cp932,
          e ENUM('2', '1', ''), s SET('2', '1'), i BIT(64), y YEAR, t TIMESTAMP(6) NULL, z DATE NOT NULL, m TIME(3),
          a INET6, k UUID, p POLYGON, o JSON, h BINARY(4), q TEXT COMPRESSED, r INT(5) ZEROFILL);
        INSERT INTO `odd'\\ ;name` VALUES
          (0, 48.858372, 2.2944813, 0.1e0 + 0.2e0, 1e-30, CONCAT(x'000d0a095c271a3bffe25c', REPEAT('\\'', 2000000)), 'NULL', '😀', '😀',
            x'8790955c', '1', '1', ~0, 0, '2026-10-25 00:30:00.000001', '2026-02-31', '-838:59:59', '::1', UUID(),
            ST_GeomFromText('POLYGON((0 0, 9 0, 0.1 9, 0 0))', 4326), '{"a": "\\\\n"}', 'a', REPEAT('q', 999), 7),
          (1, 3.402823466e38, -0.0000001, 5e-324, -1, '', '', '', '', '', 'invalid', '', 0, 2155, 0, 0, 0, '::', NULL, NULL, '1', '', '', 0);
        INSERT INTO `odd'\\ ;name` (f, e) VALUES (16777216, ''), (1e-45, NULL);
        CREATE TABLE plain ENGINE = MyISAM SELECT * FROM `odd'\\ ;name`;
        CREATE TABLE merged (a INT) ENGINE = MERGE UNION (part); CREATE TABLE part (a INT) ENGINE = MyISAM SELECT 1 AS a;
        CREATE TABLE crash_safe ENGINE = Aria SELECT f, t FROM plain; CREATE TABLE cache ENGINE = MEMORY SELECT f FROM plain;
        CREATE TABLE computed (a INT AS (1)); INSERT INTO computed VALUES (), ();
        CREATE TABLE hidden (f FLOAT) WITH SYSTEM VERSIONING;
        CREATE TABLE named (f FLOAT, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING;
        INSERT INTO hidden VALUES (1.2345678); INSERT INTO named (f) VALUES (1.2345678); UPDATE hidden SET f = 2; UPDATE named SET f = 2;
        CREATE TABLE defaults (a FLOAT NOT NULL DEFAULT 48.858372, b FLOAT DEFAULT 0, c VARCHAR(5) NOT NULL DEFAULT '''👍', d CHAR(3) DEFAULT '?',
          e VARCHAR(9) DEFAULT (CONCAT('?', b))) CHARACTER SET utf8mb4;
        CREATE TABLE unused (a FLOAT DEFAULT 1.2345678e-20, b FLOAT NOT NULL DEFAULT 1); INSERT INTO defaults VALUES ();
        CREATE TABLE mysql.custom (f FLOAT) ENGINE = InnoDB SELECT 1.2345678 AS f""");
    recipient.execute("SET GLOBAL time_zone = '+05:00'");
    copyLogically();
    recipient.execute("SET GLOBAL time_zone = DEFAULT");
    for (ServerProcess server : List.of(donor, recipient)) {
      server.executeUnlogged(
          "INSERT INTO app.defaults VALUES (); INSERT INTO app.unused VALUES ()");
    }
    assertEqualAfterReplication();
    String checksumQuery = "CHECKSUM TABLE mysql.custom";
    assertEquals(donor.queryRows(checksumQuery), recipient.queryRows(checksumQuery));
  }

  @Test
  void loadsTablesThroughSeveralSessions() throws Exception {
    donor.execute(
        """
        USE app;
        CREATE TABLE big (id INT AUTO_INCREMENT PRIMARY KEY, u CHAR(32) UNIQUE, v TEXT)
          STATS_AUTO_RECALC = 0;
        INSERT INTO big SELECT seq, MD5(seq), REPEAT('v', 1000) FROM seq_1_to_6000;
        CREATE TABLE hashed (id INT PRIMARY KEY, v TEXT UNIQUE) SELECT id, CONCAT(u, v) AS v FROM big""");
    recipient.execute("SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1");
    copyLogically();
    recipient.execute("SET GLOBAL general_log = 0");
    assertEqualAfterReplication();
    String loaders =
        "SELECT COUNT(DISTINCT thread_id) FROM mysql.general_log WHERE argument LIKE 'INSERT INTO `app`.`%s`%%'";
    assertEquals("4", recipient.queryValue(loaders.formatted("big")));
    assertEquals("1", recipient.queryValue(loaders.formatted("hashed")));
  }

  @Test
  void testsEachDistinctDefinitionOnce() throws Exception {
    donor.execute(
        """
        USE app;
        CREATE TABLE tenant1 (id INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 5;
        CREATE TABLE tenant2 (id INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 9;
        CREATE TABLE tenant3 (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE = Aria;
        CREATE TABLE tenant4 LIKE tenant3;
        CREATE TRIGGER g BEFORE INSERT ON tenant4 FOR EACH ROW SET NEW.id = 1""");
    recipient.execute("SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1");
    copyLogically();
    recipient.execute("SET GLOBAL general_log = 0");
    assertEqualAfterReplication();
    String tested =
        "SELECT COUNT(*) FROM mysql.general_log WHERE argument LIKE 'DROP TABLE `mpp_copy_test`.`tenant%'";
    assertEquals("3", recipient.queryValue(tested));
  }

  @Test
  void failsIfTheRecipientHasOtherRowsThanTheDonorSent() throws Exception {
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "InnoDB");
    Rows.query(blocker, "SET sql_log_bin = 0; INSERT INTO app.archive VALUES ('extra')");
    blocker.close();
    assertContains(failure.get().getMessage(), "differs from the donor in `app`.`archive`;");
    assertRecipientCannotBePromoted();
  }

  @Test
  void failsIfTheRecipientHasOtherValuesThanTheSnapshot() throws Exception {
    donor.execute("CREATE TABLE app.amounts SELECT 1 AS v");
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "InnoDB");
    await("the row is copied", () -> recipient.countRows("app.amounts") == 1);
    recipient.executeUnlogged(
        "UPDATE app.amounts SET v = 2; UPDATE mysql.db SET Drop_priv = 'N' WHERE User = 'app'");
    blocker.close();
    assertContains(
        failure.get().getMessage(),
        "differs from the donor in `mysql`.`db`, `app`.`amounts`;",
        "event_scheduler=OFF: make a physical copy");
    assertRecipientCannotBePromoted();
  }

  @Test
  void failsIfAnyLoaderFails() throws Exception {
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "InnoDB");
    recipient.execute("KILL " + recipient.queryValue("SELECT IS_USED_LOCK('mpp_clone_4')"));
    blocker.close();
    assertContains(failure.get().getMessage(), "the copy of the rows exited with status 1");
    assertRecipientCannotBePromoted();
  }

  @Test
  void failsIfNonTransactionalRowExistsOnlyWhileItsTableIsRead() throws Exception {
    donor.execute("CREATE TABLE app.queue (a INT) ENGINE = MyISAM");
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "MyISAM");
    donor.execute("INSERT INTO app.queue VALUES (1)");
    Rows.query(blocker, "LOCK TABLES app.t WRITE");
    await("the row is copied", () -> recipient.countRows("app.queue") == 1);
    donor.execute("DELETE FROM app.queue");
    blocker.close();
    assertContains(failure.get().getMessage(), "`app`.`queue`, perhaps because non-transactional");
    assertRecipientCannotBePromoted();
  }

  @Test
  void failsIfTheDonorEndsATableEarly() throws Exception {
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "InnoDB");
    donor.execute(
        "KILL QUERY "
            + donor.queryValue(
                "SELECT ID FROM information_schema.PROCESSLIST WHERE " + READS_ARCHIVE));
    blocker.close();
    assertContains(failure.get().getMessage(), "the copy of the rows exited with status 1");
    assertRecipientCannotBePromoted();
  }

  @Test
  void nodeForgetsSchemaProblemsOfTheErasedData() throws Exception {
    ManagedServerFixture managed = manage(recipient);
    recipient.executeUnlogged("DROP TABLE mpp.armed");
    managed.awaitFacts(
        "the table is missed", facts -> facts.vitals().login().problem().contains("mpp.armed"));
    recipient.executeUnlogged("DROP DATABASE mpp");
    managed.awaitPollFailure(PollFailure.QUERY_FAILED);
    copyLogically();
    assertEquals(
        "", managed.awaitFacts("a poll is answered", _ -> true).vitals().login().problem());
  }

  @Test
  void erasesNothingIfAnObjectCannotBeCopied() throws Exception {
    assertRefused(
        "(a INT, b INT); CREATE TRIGGER g BEFORE INSERT ON odd FOR EACH ROW SET NEW.b = 1; ALTER TABLE odd DROP b",
        "trigger g");
    assertRefused(
        "(a ENUM('😀') CHARACTER SET utf8mb4); INSERT INTO odd VALUES (1)", "cannot print");
    assertRefused("(a INT); ALTER TABLE odd DISCARD TABLESPACE", "discarded");
    donor.execute("CREATE SEQUENCE app.s");
    assertRefused("(a INT DEFAULT NEXTVAL(s)); DROP SEQUENCE s", "nothing was erased");
    recipient.execute("SET GLOBAL innodb_file_per_table = 0");
    assertRefused("(a INT) PAGE_COMPRESSED = 1", "cannot create table `app`.`odd`");
  }

  private void assertRefused(String definition, String reason) throws Exception {
    donor.execute("USE app; CREATE OR REPLACE TABLE odd " + definition);
    assertContains(assertThrows(IOException.class, this::copyLogically).getMessage(), reason);
    assertEquals(1, recipient.countRows("old.t"));
    assertEquals("", recipient.queryValue("SHOW DATABASES LIKE 'mpp_%'"));
  }

  @Test
  void failsIfTablesSwapNamesDuringTheDump() throws Exception {
    donor.execute(
        "USE app; CREATE TABLE prices SELECT 100 AS cents; CREATE TABLE staged SELECT 250 AS cents");
    Connection blocker = closeLater(recipient.connectAsRoot());
    FutureTask<IOException> failure = startStalledCopy(blocker, "InnoDB");
    for (ServerProcess server : List.of(donor, recipient)) {
      assertEquals(
          server == donor ? 0 : 1,
          server.countSessions(
              "USER = 'root' AND DB IS NOT NULL AND ID <> CONNECTION_ID()"
                  + " AND NOT IS_USED_LOCK(CONCAT('mpp_command_', ID)) <=> ID"),
          "only the blocker looks like an application");
    }
    donor.execute("USE app; RENAME TABLE prices TO x, staged TO prices, x TO staged");
    blocker.close();
    assertContains(failure.get().getMessage(), "DDL ran", "RENAME TABLE");
    assertRecipientCannotBePromoted();

    copyLogically();
    assertEqualAfterReplication();
  }

  @Test
  void givesWayToClientsThatWaitForTheDump() throws Exception {
    FutureTask<IOException> failure =
        startStalledCopy(closeLater(recipient.connectAsRoot()), "InnoDB");
    donor.execute("LOCK TABLES app.archive WRITE");
    assertContains(failure.get().getMessage(), "waited more than 2 s for a lock");
  }

  /** Returns when the dump is stuck in a large table, because the blocker has stopped the load. */
  private FutureTask<IOException> startStalledCopy(Connection blocker, String engine)
      throws Exception {
    donor.execute(
        "USE app; CREATE TABLE archive ENGINE = "
            + engine
            + " SELECT REPEAT('x', 1000000) AS v FROM seq_1_to_40");
    var failure = new FutureTask<>(() -> assertThrows(IOException.class, this::copyLogically));
    Rows.query(blocker, "USE mysql");
    blocker.setNetworkTimeout(Runnable::run, (int) COPY_TIMEOUT.toMillis());
    Thread.startVirtualThread(failure);
    Rows.query(
        blocker,
        """
        BEGIN NOT ATOMIC
          WHILE NOT EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'app' AND TABLE_NAME = 'archive')
          DO DO SLEEP(0.005); END WHILE;
        END; LOCK TABLES app.archive WRITE""");
    await("the dump reads the table", () -> donor.countSessions(READS_ARCHIVE) == 1);
    return failure;
  }
}
