package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.copy.ServerReseederBuilder;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Runs {@link DivergenceContract} against MySQL, which silently merges diverged histories. */
@WithMySql
class MySqlDivergenceIT extends DivergenceContract {

  /**
   * Replication was started manually. The source accepts the replica, so only the GTID comparison
   * reveals the divergence.
   */
  @Test
  void detectsDivergenceWhileIoThreadRuns() throws Exception {
    diverge();
    first.execute("START REPLICA");
    firstManaged.awaitCaughtUpWith(secondManaged);
    ReplicationStatus r = firstManaged.replication();
    assertTrue(r.ioThreadConnected() && r.applierRunning() && r.error().isEmpty(), r.toString());
    assertEquals(expectedErrantGtids, errantGtids());
    firstManaged.stopReplication();
    assertFalse(firstManaged.replication().ioThreadStarted());
    assertActiveHasNoErrantRows();
    // Transactions applied since then prevent reverting the errant ones, but not listing them.
    Path file = mpp.file("errant.sql");
    mpp.runAsRoot("server", "errant", first.name(), "--out", file.toString())
        .assertOutContains("2 written to");
    assertFalse(
        Files.readString(file).contains("Some rows may be missing"), Files.readString(file));
  }

  @Test
  void detectsDivergenceAfterRestart() throws Exception {
    diverge();
    first.execute("START REPLICA");
    firstManaged.awaitCaughtUpWith(secondManaged);
    first.restart();
    assertFalse(firstManaged.replication().ioThreadStarted(), "skip-replica-start");
    assertEquals(expectedErrantGtids, errantGtids());
    assertTrue(first.isReadOnly(), "it boots fenced");
    assertActiveHasNoErrantRows();
  }

  @Test
  void listsTaggedTransaction() throws Exception {
    assumeFalse(firstManaged.facts().version().startsWith("8.0."), "tags came with 8.3");
    diverge("SET gtid_next = 'AUTOMATIC:fix'; INSERT INTO app.t (v) VALUES (102)");
    mpp.runAsRoot("server", "errant", first.name(), "--out", mpp.file("errant.sql").toString())
        .assertOutContains(":fix:1", "3 written to");
  }

  /**
   * Events inside a compressed transaction report the next transaction's position, and a result
   * page may end among them.
   */
  @Test
  void listsLargeCompressedTransactionCompletely() throws Exception {
    String largeTransaction =
        "BEGIN;" + "INSERT INTO app.t (v) VALUES (7);".repeat(1_500) + "COMMIT";
    first.execute("SET GLOBAL binlog_transaction_compression = ON");
    diverge(largeTransaction, "INSERT INTO app.t (v) VALUES (102)");
    Path file = mpp.file("errant.sql");
    mpp.runAsRoot("server", "errant", first.name(), "--out", file.toString())
        .assertOutContains("4 written to");
    assertEquals(1_500, Files.readAllLines(file).stream().filter(l -> l.endsWith("(7);")).count());
  }

  /** A read-only server allows any account to do this. */
  @Test
  void xaRollbackOnStandbyBetweenPollsIsErrant() throws Exception {
    secondManaged.startReplication();
    await(
        "a FLUSH is known to be harmless",
        () -> {
          second.execute("FLUSH TABLES");
          return !secondManaged.facts().integrity().harmlessGtids().isEmpty();
        });
    String harmless = secondManaged.facts().integrity().harmlessGtids();
    first.execute(prepareXaSql("'half'", "app.t (v) VALUES (5)"));
    second.execute(
        "DO WAIT_FOR_EXECUTED_GTID_SET('" + first.queryValue("SELECT @@gtid_executed") + "', 30)");
    second.execute("XA ROLLBACK 'half'");
    assertEquals(harmless, secondManaged.facts().integrity().harmlessGtids());
  }

  @Test
  void failedCloneLeavesStandbyDivergedAfterXaRollback() throws Exception {
    secondManaged.startReplication();
    first.execute(prepareXaSql("'half'", "app.t (v) VALUES (5)"));
    second.execute(
        "DO WAIT_FOR_EXECUTED_GTID_SET('" + first.queryValue("SELECT @@gtid_executed") + "', 30)");
    // CLONE needs 2 MB. The change comes after the last check.
    Runnable breakClone =
        () -> assertDoesNotThrow(() -> first.execute("SET GLOBAL max_allowed_packet = 1048576"));
    var reseeder =
        ServerReseederBuilder.builder()
            .server(second.address())
            .donor(first.address())
            .adminAccount(ServerProcess.ROOT)
            .manager(MANAGER)
            .connectTimeout(DEFAULT_TIMEOUT)
            .requireTls(false)
            .build();
    assertThrows(
        IOException.class,
        () -> reseeder.reseed(closeLater(second.openAdminSession()), DEFAULT_TIMEOUT, breakClone));
    assertEquals(List.of(), second.queryRows("XA RECOVER"));
    assertNotEquals(
        "", secondManaged.executedGtids().formatMissingFrom(firstManaged.executedGtids()));
  }

  @Test
  void reseedFailsWhenCloneSessionIsKilled() throws Exception {
    // The metadata lock keeps CLONE from dropping the table.
    Rows.query(closeLater(second.connectAsRoot()), "BEGIN; SELECT * FROM app.t");
    var reseeder =
        ServerReseederBuilder.builder()
            .server(second.address())
            .donor(first.address())
            .adminAccount(ServerProcess.ROOT)
            .manager(MANAGER)
            .connectTimeout(DEFAULT_TIMEOUT)
            .requireTls(false)
            .build();
    ServerSession adminSession = closeLater(second.openAdminSession());
    var running =
        new FutureTask<>(() -> reseeder.reseed(adminSession, Duration.ofMinutes(1), () -> {}));
    Thread.startVirtualThread(running);
    String blockedSessionQuery =
        "SELECT MAX(ID) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%metadata lock'";
    await(
        "it waits",
        () -> second.queryValue("SELECT IFNULL((" + blockedSessionQuery + "), 0) > 0").equals("1"));
    second.execute("KILL " + second.queryValue(blockedSessionQuery));
    assertContains(running.get(), "is restarting");
    assertContains(
        assertThrows(IOException.class, () -> reseeder.awaitReadOnly(DEFAULT_TIMEOUT)).getMessage(),
        "CLONE was interrupted");
    assertFalse(second.queryRows("SHOW GRANTS FOR mpp@'%'").toString().contains("CLONE_ADMIN"));
  }

  /**
   * Another command may hold the lock. The command must not retry for minutes as it does after a
   * broken session.
   */
  @Test
  void reportsPrepareLockHolderImmediately() throws Exception {
    diverge();
    Rows.query(closeLater(first.connectAsRoot()), "DO GET_LOCK('mpp_prepare', 0)");
    mpp.runAsRoot(MppCliFixture.appendArgs(discardErrantArgs(), "--yes"))
        .assertExit(1)
        .assertErrContains("nothing was reverted", " of root@", "holds the lock mpp_prepare");
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");
  }

  /**
   * A server polled as writable is fenced, which aborts CLONE. A large clone would then never
   * succeed.
   */
  @Test
  void pollDoesNotReportWritableDuringClone() throws Exception {
    diverge();
    Connection cloneSession = closeLater(first.connectAs(MANAGER));
    Rows.query(cloneSession, "DO GET_LOCK('mpp_lease', 20)");
    first.execute("SET GLOBAL super_read_only = 0");
    assertFalse(firstManaged.facts().isReadOnly());
    Rows.query(cloneSession, "DO GET_LOCK('mpp_clone', 0)");
    assertContains(firstManaged.poll().toString(), "is reseeding this server");
    first.execute("SET sql_log_bin = 0; DROP DATABASE mpp");
    assertContains(firstManaged.poll().toString(), "is reseeding this server");
  }

  /**
   * CLONE drops the schemas first. MPP's account still has the privileges granted for the clone.
   */
  @Test
  void fencesWithoutProcedureAfterAbortedClone() throws Exception {
    second.execute(
        "SET GLOBAL super_read_only = 0; SET sql_log_bin = 0; DROP DATABASE mpp; GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO mpp@'%'");
    try (ServerSession manager = ServerSession.open(second.address(), MANAGER, DEFAULT_TIMEOUT)) {
      ServerReseeder.ensureReadOnly(manager);
    }
    assertEquals("1", second.queryValue("SELECT @@super_read_only"));
  }

  @Test
  void reportsMissingClonePlugin() throws Exception {
    diverge();
    first.executeLocally("UNINSTALL PLUGIN clone");
    // No node is running, so the command could not select a donor.
    String donor = "--donor=" + second.address();
    mpp.runAsRoot(MppCliFixture.appendArgs(discardErrantArgs(), "--reseed", "--yes", donor))
        .assertExit(1)
        .assertErrContains("load it with mpp mysql prepare --all");
    CliResult prepared = mpp.prepare(first);
    assertEquals(
        "ACTIVE",
        first.queryValue(
            "SELECT PLUGIN_STATUS FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'clone'"),
        prepared::toString);
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");
  }

  /** A fenced server rejects all other writes, even from administrators. */
  @Test
  void flushOnStandbyIsHarmlessButDropIsNot() throws Exception {
    GtidSet active = firstManaged.executedGtids();
    GtidSet before = secondManaged.executedGtids();
    await(
        "what it wrote itself is known",
        () -> active.contains(secondManaged.facts().significantExecuted()));
    sleep(millis(2_100)); // Wait for the infrequently polled values to be refreshed.
    assertTrue(active.contains(secondManaged.facts().significantExecuted()));
    second.execute("FLUSH TABLES");
    second.execute("FLUSH PRIVILEGES");
    ServerFacts flushed = secondManaged.facts();
    assertFalse(before.contains(flushed.executed()), flushed.toString());
    assertTrue(active.contains(flushed.significantExecuted()), flushed.toString());
    second.execute(
        "DO GET_LOCK('mpp_lease', 1); SET GLOBAL super_read_only = 0; DROP TABLE app.locks;"
            + " SET GLOBAL super_read_only = 1");
    second.execute("FLUSH TABLES");
    ServerFacts dropped = secondManaged.facts();
    assertFalse(active.contains(dropped.significantExecuted()), dropped.toString());
  }

  @Test
  void reseedPlanNeedsOnlyDocumentedPrivilegesAndBinlog() throws Exception {
    for (ServerProcess db : List.of(first, second)) {
      db.execute(
          "SET GLOBAL super_read_only = 0; SET sql_log_bin = 0; CREATE USER cloner IDENTIFIED BY 'c';"
              + " GRANT CLONE_ADMIN, SYSTEM_VARIABLES_ADMIN, REPLICATION SLAVE, BACKUP_ADMIN ON *.* TO cloner");
    }
    planReseed(new Credentials("cloner", () -> "c", ServerProcess.TLS));
    second.restartWith("--skip-log-bin");
    String message =
        assertThrows(IOException.class, () -> planReseed(ServerProcess.ROOT)).getMessage();
    assertEquals(
        second.address() + " has binary logging disabled", message.replaceFirst(": .*", ""));
  }

  private void planReseed(Credentials account) throws IOException {
    var reseeder =
        ServerReseederBuilder.builder()
            .server(second.address())
            .donor(first.address())
            .adminAccount(account)
            .manager(MANAGER)
            .connectTimeout(DEFAULT_TIMEOUT)
            .requireTls(false)
            .build();
    try (ServerSession adminSession = reseeder.openAdminSession(second.address())) {
      assertEquals(first.address(), reseeder.checkPreconditions(adminSession).donor());
    }
  }
}
