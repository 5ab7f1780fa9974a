package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.GtidSet;
import dev.mpp.node.admin.server.ExternalReplica;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an external replica (a data warehouse) of two servers that swap roles. The replica is
 * writable, has a replication filter and local rows, and is configured to send semi-sync ACKs.
 */
abstract class ExternalReplicaContract extends RealServerTestBase {

  @TempDir Path dir;
  private final List<String> journal = new ArrayList<>();
  private String password = "repl";

  ExternalReplicaContract() {
    super(seconds(60));
  }

  @Test
  void repointsToActiveServerAndKeepsLocalDataAndSettings() throws Exception {
    ServerProcess first = startPrepared(1);
    ServerProcess second = startPrepared(2);
    String filter = "--replicate-ignore-table=shop.secret";
    // On MariaDB the warehouse writes in its source's GTID domain, which is the harder case.
    ServerProcess warehouse =
        mariaDb
            ? startUnprepared(3, filter, "--read-only=0", "--gtid-strict-mode=OFF")
            : startUnprepared(3, filter, "--super-read-only=0");
    for (ServerProcess replica : List.of(second, warehouse)) {
      replica.configureSource(first);
      replica.executeInDialect("START SLAVE");
    }
    first.execute(
        "SET GLOBAL read_only = 0; CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY);"
            + " CREATE TABLE shop.secret (id INT PRIMARY KEY)");
    insertAndAwaitReplication(first, 1, second, warehouse);
    verifyPreparation(first, second, warehouse);

    Credentials account = new Credentials("repl", () -> password);
    try (ExternalReplica externalReplica =
        new ExternalReplica(
            warehouse.address(),
            MANAGER,
            Optional.of(account),
            (target, reason) -> journal.add(target + " " + reason))) {
      awaitReplicatingWithoutAcks(externalReplica, warehouse, first);
      assertTrue(journal.getFirst().contains("must not send ACKs"), journal.toString());
      warehouse.execute(
          "CREATE DATABASE own; CREATE TABLE own.sums (n INT); INSERT INTO own.sums VALUES (7)");

      // The warehouse is down during the role change.
      warehouse.kill();
      assertFalse(externalReplica.reconcile(Optional.of(first.address())));
      assertContains(externalReplica.warning(), "mpp mysql check");
      insertAndAwaitReplication(first, 2, second);
      first.execute(first.setReadOnlySql());
      second.executeInDialect("STOP SLAVE; SET GLOBAL read_only = 0");
      warehouse.restartReplicating();
      awaitReplicatingWithoutAcks(externalReplica, warehouse, second);
      assertTrue(
          journal.getLast().startsWith(second + " external replica: repointed from " + first),
          journal.toString());
      second.execute("INSERT INTO shop.secret VALUES (1)");
      insertAndAwaitReplication(second, 3, warehouse);
      assertEquals(
          "3 7 0",
          warehouse.queryValue(
              "SELECT CONCAT_WS(' ', (SELECT COUNT(*) FROM shop.t), (SELECT n FROM own.sums),"
                  + " @@global.read_only + 0)"));
      assertEquals("", warehouse.queryValue("SHOW TABLES FROM shop LIKE 'secret'"), "its filter");

      // MPP leaves replication stopped because an operator may be working on the server.
      warehouse.executeInDialect("STOP SLAVE");
      assertTrue(externalReplica.reconcile(Optional.of(first.address())));
      assertContains(
          externalReplica.warning(), "SQL thread is not running", "SQL_THREAD on that replica");
      assertEquals("", warehouse.runningSource());

      password = "another";
      second.executeUnlogged("ALTER USER repl@'%' IDENTIFIED BY 'another'");
      warehouse.executeInDialect("START SLAVE");
      awaitReplicatingWithoutAcks(externalReplica, warehouse, second);

      // The first server becomes writable again, without the third row.
      first.execute("SET GLOBAL read_only = 0");
      for (int attempt = 0; attempt < 2; attempt++) {
        assertTrue(externalReplica.reconcile(Optional.of(first.address())));
        assertContains(externalReplica.warning(), "that ACTIVE " + first + " lacks");
      }
      assertTrue(journal.getLast().startsWith("DIVERGED"), journal.toString());
      assertEquals("", warehouse.runningSource());
    }
  }

  @Test
  void repointsReplicaThatIsAheadOnlyByHeartbeats() throws Exception {
    ServerProcess first = startPrepared(1);
    ServerProcess second = startPrepared(2);
    ServerProcess warehouse = startPrepared(3);
    for (ServerProcess replica : List.of(second, warehouse)) {
      replica.configureSource(first);
      replica.executeInDialect("START SLAVE");
    }
    String heartbeat =
        "CALL mpp.commit_next_heartbeat('%s')".formatted(byFlavor("1700000000", "6d707068626e"));
    first.execute("SET GLOBAL read_only = 0");
    first.execute(heartbeat);
    first.execute("CREATE DATABASE shop; CREATE TABLE shop.t (id INT KEY)");
    insertAndAwaitReplication(first, 1, second, warehouse);
    second.executeInDialect("STOP SLAVE; SET GLOBAL read_only = 0");
    first.execute(heartbeat);
    String applied = "SELECT @@global." + byFlavor("gtid_current_pos", "gtid_executed");
    await(
        "the warehouse has the heartbeat",
        () ->
            GtidSet.parse(warehouse.queryValue(applied))
                .contains(GtidSet.parse(first.queryValue(applied))));

    try (var externalReplica =
        new ExternalReplica(warehouse.address(), MANAGER, Optional.empty(), (_, _) -> {})) {
      awaitReplicatingWithoutAcks(externalReplica, warehouse, second);
    }
    insertAndAwaitReplication(second, 2, warehouse);
  }

  /**
   * The new source lacks older binary logs, as after a reseed. Changing the source would discard
   * the replica's relay log.
   */
  @Test
  void appliesRelayLogBeforeRepointingToSourceThatPurgedIt() throws Exception {
    ServerProcess first = startPrepared(1);
    ServerProcess second = startPrepared(2);
    ServerProcess warehouse = startPrepared(3);
    for (ServerProcess replica : List.of(second, warehouse)) {
      replica.configureSource(first);
      replica.executeInDialect("START SLAVE");
    }
    first.execute(
        "SET GLOBAL read_only = 0; CREATE DATABASE shop; CREATE TABLE shop.t (id INT KEY)");
    insertAndAwaitReplication(first, 1, second, warehouse);
    try (ExternalReplica externalReplica =
        new ExternalReplica(warehouse.address(), MANAGER, Optional.empty(), (_, _) -> {})) {
      awaitReplicatingWithoutAcks(externalReplica, warehouse, first);
      try (var lock = warehouse.connectAsRoot()) {
        lock.createStatement().execute("LOCK TABLES shop.t READ");
        insertAndAwaitReplication(first, 2, second);
        second.executeInDialect("STOP SLAVE; SET GLOBAL read_only = 0");
        second.executeUnlogged("FLUSH BINARY LOGS");
        await(
            "the older logs are gone",
            () -> {
              second.execute("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
              return second.queryRows("SHOW BINARY LOGS").size() == 1;
            });
        for (ServerProcess active : List.of(second, first, second)) {
          String expectedWarning = active == first ? "" : "they are in its relay log";
          await(
              "it waits for " + second + ", and receives from " + first,
              () ->
                  externalReplica.reconcile(Optional.of(active.address()))
                      && externalReplica.warning().isEmpty() == expectedWarning.isEmpty()
                      && externalReplica.warning().contains(expectedWarning));
        }
      }
      awaitReplicatingWithoutAcks(externalReplica, warehouse, second);
      insertAndAwaitReplication(second, 3, warehouse);
      assertEquals(3, warehouse.countRows("shop.t"));
    }
  }

  private void verifyPreparation(ServerProcess first, ServerProcess second, ServerProcess warehouse)
      throws Exception {
    MppCliFixture mpp = new MppCliFixture(dir, first, second);
    Path file = mpp.file("mpp.yml");
    String pool = second + "\"";
    Files.writeString(
        file,
        Files.readString(file)
            .replace(pool, pool + ", external-replicas: [\"" + warehouse + "\"]"));
    ServerProcess.trustServers(dir, List.of(warehouse.address()));
    warehouse.executeUnlogged(
        "CREATE DATABASE mpp;"
            + " CREATE EVENT mpp.dead_man ON SCHEDULE EVERY 1 DAY DO SET @copied = 1");

    mpp.prepare(warehouse)
        .assertExit(0)
        .assertOutContains("_enabled=OFF")
        .assertNeverPrints("read_only");
    assertEquals(0, warehouse.countRows("information_schema.EVENTS"));
    assertEquals(
        byFlavor(
            "change_source,check_caller,control_replication,is_authorized,set_semi_sync_replica,show_status",
            "abort_partial_transaction,change_source,check_caller,control_replication,execute_sql,is_authorized,set_semi_sync_replica,show_status"),
        warehouse.queryValue(
            "SELECT GROUP_CONCAT(ROUTINE_NAME ORDER BY ROUTINE_NAME) FROM"
                + " information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'"));
    assertEquals(
        "N", warehouse.queryValue("SELECT Super_priv FROM mysql.user WHERE User = 'mppfence'"));
    mpp.prepare(warehouse).assertOutContains("nothing to do");
    for (CliResult checked :
        List.of(mpp.run("mysql", "check", warehouse.name()), mpp.check(warehouse))) {
      checked.assertOutContains(
          byFlavor(": 1 error, 1 warning", ": 1 error, 0 warnings"), "ERROR        ACKNOWLEDGES");
      assertEquals(mariaDb, checked.out().contains("WARNING      GTID_STRICT_MODE"));
    }
  }

  private void awaitReplicatingWithoutAcks(
      ExternalReplica externalReplica, ServerProcess warehouse, ServerProcess active)
      throws Exception {
    await(
        "it follows " + active,
        () ->
            externalReplica.reconcile(Optional.of(active.address()))
                && externalReplica.warning().isEmpty()
                && warehouse.runningSource().equals(active.name()));
    String semiSyncOffQuery =
        "SHOW GLOBAL STATUS WHERE Variable_name = 'Rpl_semi_sync_slave_status' AND Value = 'OFF'";
    assertFalse(
        warehouse.queryValue(warehouse.toDialect(semiSyncOffQuery)).isEmpty(), "it acknowledges");
  }

  private void insertAndAwaitReplication(ServerProcess active, int row, ServerProcess... replicas)
      throws Exception {
    active.execute("INSERT INTO shop.t VALUES (" + row + ")");
    for (ServerProcess s : replicas) {
      await(
          "row " + row + " at " + s,
          () -> s.evaluatesTrue("COUNT(*) FROM shop.t WHERE id = " + row));
    }
  }
}
