package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.CommitProbe.Outcome;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests heartbeat commits on a real writable server and the diagnosis of blocked heartbeats. */
abstract class HeartbeatContract extends RealServerTestBase {
  private static final Duration HEARTBEAT_INTERVAL = millis(500);

  private ServerProcess db;
  private long epoch;

  private ManagedServerFixture server;
  private DeadManLockRenewer renewals;
  private int maxSessions;

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(71);
  }

  @BeforeEach
  void promote() throws Exception {
    server = wrap(db.manage(seconds(1), HEARTBEAT_INTERVAL));
    renewals = new DeadManLockRenewer(server);
    server.awaitSessions(db);
    long startNanos = System.nanoTime();
    server.assertSucceeds(promoteCommand(++epoch));
    // A promotion that takes 150 ms checks for blockers over an extra session, which MPP then
    // keeps.
    maxSessions = System.nanoTime() - startNanos < millis(150).toNanos() ? 6 : 7;
    server.awaitCommits(Outcome.DONE);
  }

  @AfterEach
  void close() throws Exception {
    renewals.close();
    server.releaseDeadManLock();
    server.perform(new ServerCommand.Fence("the test is over", false), DEFAULT_TIMEOUT);
    server.close();
  }

  /**
   * The server then acknowledges commits that no replica receives, while reporting log_bin=ON.
   * MySQL does so only with IGNORE_ERROR.
   */
  @Test
  void detectsBinlogDisabledAfterError() throws Exception {
    ServerProcess dedicatedDb = startPrepared(72);
    try (ManagedServerFixture dedicatedManager = wrap(dedicatedDb.manage(seconds(1), millis(200)));
        DeadManLockRenewer dedicatedRenewals = new DeadManLockRenewer(dedicatedManager)) {
      dedicatedDb.execute("/*!80000 SET GLOBAL binlog_error_action = IGNORE_ERROR */ /*M! DO 0 */");
      dedicatedManager.assertSucceeds(promoteCommand(1));
      dedicatedManager.awaitCommits(Outcome.DONE);
      assertEquals(Optional.empty(), dedicatedManager.integrity().binlogProblem());
      String index = dedicatedDb.queryValue("SELECT @@log_bin_index");
      Path obstacle = Files.createDirectory(Path.of(index.replace(".index", ".~rec~")));
      assertThrows(SQLException.class, () -> dedicatedDb.execute("FLUSH BINARY LOGS"));
      Files.deleteIfExists(obstacle);
      dedicatedManager.awaitFacts("it is seen", f -> f.integrity().isBinlogOff());

      dedicatedManager.perform(
          new ServerCommand.Fence("it shall stand by", false), DEFAULT_TIMEOUT);
      dedicatedDb.killManagerSessions();
      dedicatedManager.awaitFacts(
          "it is no standby", f -> f.vitals().unwritableReason().contains("binary log"));
    } finally {
      dedicatedDb.restart();
    }
  }

  /** On a fenced server, the heartbeat could wait for a semi-sync ACK forever. */
  @Test
  void rollsBackHeartbeatOnFencedServer() throws Exception {
    renewals.close();
    server.fence();
    server.releaseDeadManLock();
    GtidSet fencedAt = server.executedGtids();
    String heartbeat =
        "CALL mpp.commit_next_heartbeat(/*M! '1700000000'*//*!80000 '6d707068626e'*/)";

    var refusal = assertThrows(SQLException.class, () -> db.execute(heartbeat));

    assertTrue(ServerError.READ_ONLY.matches(refusal), refusal.getMessage());
    assertEquals(fencedAt, server.executedGtids());
  }

  @Test
  void numbersHeartbeatsIndependentlyOfOtherServersGtids() throws Exception {
    assumeFalse(mariaDb);
    ServerProcess other = startPrepared(74);
    other.execute(
        "SET GLOBAL read_only = 0; SET GLOBAL gtid_purged ="
            + " '+00000000-0000-0000-0000-000000000001:1-7:9, ffffffff-ffff-ffff-ffff-6d707068626e:1-5'");
    String stream = other.queryValue("SELECT LEFT(@@server_uuid, 24)") + "6d707068626e";

    for (int i = 0; i < 3; i++) {
      other.execute("CALL mpp.commit_next_heartbeat('6d707068626e')");
    }

    assertContains(other.queryValue("SELECT @@gtid_executed"), stream + ":1-3,");
  }

  /** Excludes tripwire sessions, because one from an earlier test may sleep for up to a minute. */
  private void awaitBoundedSessionCount() throws Exception {
    String sessions =
        """
        SELECT ID, COMMAND, TIME, STATE, INFO FROM information_schema.PROCESSLIST
        WHERE USER = 'mpp' AND IFNULL(INFO, '') NOT LIKE 'DO SLEEP%'
        """;
    Awaitility.await("no pile")
        .atMost(seconds(30))
        .until(() -> db.queryRows(sessions), s -> s.size() <= maxSessions);
  }

  /**
   * Takes a lock, waits for polls to report the stall with the given detail, then unlocks and waits
   * for recovery.
   */
  private void assertStallsUnderLock(String statement, String detail) throws Exception {
    try (Connection root = db.connectAsRoot()) {
      Rows.query(root, statement);
      maxSessions++; // The stall is inspected over another session if the admin session is busy.
      long startNanos = System.nanoTime();
      CommitProbe hung = server.awaitCommits(Outcome.STALLED);
      TestMeasurements.printElapsed(statement + ": seen as a stall after", startNanos);
      long laterMillis = hung.millis() + 1_000;
      await(
          "it is the same commit that hangs",
          () -> server.vitals().commitProbe().millis() > laterMillis);
      await("it says " + detail, () -> server.vitals().commitProbe().detail().equals(detail));
      assertEquals(CommitDelay.LOCK, server.vitals().commitProbe().delay());
      awaitBoundedSessionCount();
      Rows.query(root, "UNLOCK TABLES");
    }
    server.awaitCommits(Outcome.DONE);
  }

  private static long countHeartbeats(ManagedServerFixture manager) throws Exception {
    return HeartbeatGtids.latestOfNodes(manager.executedGtids()).values().stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  private void awaitHeartbeats(int count) throws Exception {
    long before = countHeartbeats(server);
    await("heartbeats commit", () -> countHeartbeats(server) >= before + count);
  }

  @Test
  void heartbeatsChangeNeitherDataNorApplicationGtids() throws Exception {
    GtidSet before = server.executedGtids();
    var rows = db.queryRows("SELECT * FROM mpp.canary");

    awaitHeartbeats(2);

    assertFalse(HeartbeatGtids.findIfOnlyMissing(server.executedGtids(), before).isEmpty());
    assertEquals(rows, db.queryRows("SELECT * FROM mpp.canary"));
  }

  /** Without failsafe mode, and with a replica that missed the last heartbeats. */
  @Test
  void formerActiveServerReplicatesAfterItsHeartbeatsAreRepeated() throws Exception {
    ServerProcess second = startPrepared(72);
    second.configureSource(db);
    ManagedServerFixture successor = wrap(second.manage(seconds(1), HEARTBEAT_INTERVAL));
    successor.awaitReachable().startReplication();
    successor.awaitCaughtUpWith(server);
    successor.preparePromotion();
    awaitHeartbeats(2);
    server.fence(seconds(10));
    successor.promote(++epoch);
    try (var successorRenewals = new DeadManLockRenewer(successor)) {
      List<String> errant =
          HeartbeatGtids.findIfOnlyMissing(server.executedGtids(), successor.executedGtids());
      assertFalse(errant.isEmpty(), server.executedGtids().toString());

      successor.assertSucceeds(new ServerCommand.RepeatHeartbeats(errant));

      successor.awaitCommits(Outcome.DONE);
      db.configureSource(second);
      server.startReplication();
      server.awaitCaughtUpWith(successor);
      assertTrue(successor.executedGtids().contains(server.executedGtids()));
    } finally {
      db.executeInDialect("STOP SLAVE");
      db.executeInDialect("RESET SLAVE ALL");
    }
  }

  @Test
  void writesNothingToSlowLogThatRecordsQueriesWithoutIndex() throws Exception {
    Path log = Path.of(db.queryValue("SELECT @@datadir"), "no-index.log");
    db.execute(
        "SET GLOBAL slow_query_log_file = '%s', GLOBAL log_queries_not_using_indexes = ON"
            .formatted(log));
    db.execute("SET GLOBAL slow_query_log = ON");
    int loginEntries;
    try {
      // New sessions inherit the settings.
      close();
      promote();
      awaitHeartbeats(3);
      loginEntries = Files.readString(log).length();
      awaitHeartbeats(4);
      db.execute("SELECT 'control' FROM information_schema.PROCESSLIST");
    } finally {
      db.execute("SET GLOBAL slow_query_log = OFF, GLOBAL log_queries_not_using_indexes = OFF");
    }
    String entries = Files.readString(log).substring(loginEntries);
    assertContains(entries, "control");
    assertFalse(entries.contains("User@Host: mpp"), entries);
  }

  @Test
  void writesNoHeartbeatsOnFencedServer() throws Exception {
    server.fence(seconds(10));
    String before = db.binlogGtids();
    renewals.close();
    renewals = new DeadManLockRenewer(server); // The lock is held, but the server is read-only.
    await(
        "the lock is held for two intervals",
        () -> server.vitals().commitProbe().outcome() == Outcome.UNKNOWN);
    sleep(HEARTBEAT_INTERVAL.multipliedBy(3)); // Three heartbeats would be due.
    assertEquals(before, db.binlogGtids());
  }

  /**
   * During a partition between sites, a further heartbeat would be a transaction that no other
   * server has.
   */
  @Test
  void writesNoHeartbeatsWithoutLeaseRenewal() throws Exception {
    renewals.close();
    server.holdDeadManLock(seconds(30));
    server.facts();
    sleep(HEARTBEAT_INTERVAL.multipliedBy(2)); // Let the last heartbeat finish.
    String before = db.binlogGtids();
    sleep(HEARTBEAT_INTERVAL.multipliedBy(4)); // Four heartbeats would be due.
    assertEquals(before, db.binlogGtids());
    renewals = new DeadManLockRenewer(server);
  }

  @Test
  void reportsGlobalReadLock() throws Exception {
    assertStallsUnderLock(
        "FLUSH TABLES WITH READ LOCK",
        byFlavor(
            "Waiting for backup lock (blocked by FLUSH TABLES WITH READ LOCK or a backup)",
            "Waiting for global read lock (blocked by FLUSH TABLES WITH READ LOCK)"));
  }

  @Test
  void reportsLockedTableWithoutBlockingPolls() throws Exception {
    assertPreventsHeartbeats("LOCK TABLES mpp.canary WRITE", "LOCK TABLES or DDL");
  }

  /** The lock stops no client, so the result must be neither a success nor a stall. */
  private void assertPreventsHeartbeats(String lockSql, String detail) throws Exception {
    try (Connection holder = db.connectAsRoot()) {
      Rows.query(holder, lockSql);
      CommitProbe probe =
          Awaitility.await("the lock is reported")
              .until(
                  () -> server.vitals().commitProbe(), result -> result.detail().contains(detail));
      assertTrue(probe.isPreventedByLock(), probe::toString);
      server.awaitFacts("polls report it", facts -> facts.commitProbe().isPreventedByLock());
      db.execute("CREATE OR REPLACE VIEW app.still_writable AS SELECT 1");
    }
    server.awaitCommits(Outcome.DONE);
  }

  /** The scan of application events, which runs every ten seconds, also reads the canary table. */
  @Test
  void eventScanGivesUpOnLockedTable() throws Exception {
    String waiting =
        "SELECT ID FROM information_schema.PROCESSLIST WHERE USER LIKE 'mpp%'"
            + " AND STATE LIKE '%metadata lock' AND INFO LIKE "
            + byFlavor("'%WHERE epoch > 0 LIMIT 1'", "'%event %'");
    try (Connection root = db.connectAsRoot()) {
      Rows.query(root, "LOCK TABLES mpp.canary WRITE");
      var first =
          Awaitility.await("a look")
              .atMost(seconds(40))
              .until(() -> db.queryRows(waiting), s -> !s.isEmpty());
      await("it has given up", () -> !db.queryRows(waiting).containsAll(first));
    }
  }

  @Test
  void distinguishesAckWaitFromStallAndStillFences() throws Exception {
    long startNanos = System.nanoTime();
    server.setSemiSyncSource(true);
    CommitProbe commits = server.awaitCommits(Outcome.WAITS_FOR_REPLICA);
    TestMeasurements.printElapsed("semi-sync without a replica: seen after", startNanos);
    assertTrue(CommitDiagnostics.isWaitingForAck(commits.detail()), commits.detail());
    awaitBoundedSessionCount();
    CommandResult fence = server.fence(seconds(10));
    TestMeasurements.print(
        "fence while a heartbeat waits for a replica, ms", fence.elapsedMicros() / 1000);
    server.setSemiSyncSource(false);
  }

  /** The frozen replica stays connected and therefore still counts as a semi-sync replica. */
  @Test
  void reportsAckWaitForFrozenReplicaAndStillFences() throws Exception {
    ServerProcess second = startPrepared(72);
    second.configureSource(db);
    manage(second).awaitReachable().startReplication();
    server.setSemiSyncSource(true);
    server.awaitFacts(
        "it acknowledges",
        f -> f.semiSync().clients() == 1 && f.vitals().commitProbe().outcome() == Outcome.DONE);
    second.freeze();
    closeLater(second::thaw);
    long startNanos = System.nanoTime();
    CommitProbe commits = server.awaitCommits(Outcome.WAITS_FOR_REPLICA);
    TestMeasurements.printElapsed("frozen replica: seen after", startNanos);
    assertTrue(CommitDiagnostics.isWaitingForAck(commits.detail()), commits.detail());
    second.thaw();
    server.awaitCommits(Outcome.DONE);
    second.freeze();
    server.awaitCommits(Outcome.WAITS_FOR_REPLICA);
    CommandResult fence = server.fence(seconds(10));
    TestMeasurements.print("fence while the replica is frozen, ms", fence.elapsedMicros() / 1000);
    second.thaw();
    server.setSemiSyncSource(false);
  }

  @Test
  void reportsRunningLargeTransaction() throws Exception {
    db.executeUnlogged("CREATE TABLE app.large (v INT)");
    String tenRows = "JSON_TABLE('[0,1,2,3,4,5,6,7,8,9]', '$[*]' COLUMNS (v INT PATH '$')) AS ";
    try (Connection batch = db.connectAsApp()) {
      String id = Rows.queryValue(batch, "SELECT CONNECTION_ID()");
      Rows.query(batch, "BEGIN");
      Rows.query(
          batch,
          "INSERT INTO app.large SELECT 1 FROM %1$sa, %1$sb, %1$sc, %1$sd, %1$se"
              .formatted(tenRows));
      var update = new FutureTask<>(() -> Rows.query(batch, "UPDATE app.large SET v = SLEEP(9)"));
      Thread.startVirtualThread(update);
      String expectedMessage = "session " + id + " of app has changed 100000 rows";
      server.awaitFacts(
          expectedMessage, f -> f.vitals().activity().largeWrite().startsWith(expectedMessage));
      db.execute("KILL " + id);
      server.awaitFacts("it is over", f -> f.vitals().activity().largeWrite().isEmpty());
    }
  }

  @Test
  void listsDdlDumpsAndPreparedXaAsRunningWork() throws Exception {
    db.execute("CREATE TABLE app.work (v INT)");
    try (Connection transaction = db.connectAsApp();
        Connection dump = db.connectAsApp();
        Connection migration = db.connectAsRoot()) {
      Rows.query(
          transaction, "XA START 'w'; INSERT INTO app.work VALUES (1); XA END 'w'; XA PREPARE 'w'");
      String ids =
          start(dump, "SELECT /*!40001 SQL_NO_CACHE */ SLEEP(600)")
              + ","
              + start(migration, "/* V2 */ ALTER TABLE app.work ADD INDEX (v)");
      awaitActivity(
          ServerActivity::runningWork,
          "ALTER TABLE in session " + ids.split(",", -1)[1],
          "a backup in session " + ids.split(",", -1)[0] + " of app",
          "1 prepared XA transaction (see XA RECOVER)");
      Stream.of(ids.split(",", -1)).forEach(this::kill);
      Rows.query(transaction, "XA ROLLBACK 'w'");
    }
    server.awaitFacts(
        "at most the memory of the DDL remains",
        f -> f.vitals().activity().runningWork().matches("(a possible migration [^,]*)?"));
  }

  @Test
  void listsJobsBetweenTheirStatements() throws Exception {
    db.executeUnlogged(
        "CREATE TABLE app.imported (v INT); CREATE TABLE app.locked (v INT);"
            + " CREATE TABLE app.migrated (v INT)");
    String tenRows = "JSON_TABLE('[0,1,2,3,4,5,6,7,8,9]', '$[*]' COLUMNS (v INT PATH '$')) AS ";
    try (Connection batch = db.connectAsApp();
        Connection locker = db.connectAsRoot()) {
      Rows.query(locker, "LOCK TABLES app.locked WRITE");
      Rows.query(
          batch,
          "BEGIN; INSERT INTO app.imported SELECT 1 FROM %1$sa, %1$sb, %1$sc, %1$sd, %1$se WHERE a.v < 5"
              .formatted(tenRows));
      String id = Rows.queryValue(batch, "SELECT CONNECTION_ID()");
      awaitActivity(
          ServerActivity::runningWork,
          "a transaction that has changed 50000 rows in session " + id + " of app",
          "LOCK TABLES");
      db.executeUnlogged("ALTER TABLE app.migrated ADD w INT");
      Rows.query(batch, "ROLLBACK");
      Rows.query(locker, "UNLOCK TABLES");
      server.awaitFacts(
          "only the DDL is listed",
          f -> f.vitals().activity().runningWork().matches("a possible migration [^,]*"));
    }
  }

  @Test
  void listsTableLockInsideTransaction() throws Exception {
    db.executeUnlogged("CREATE TABLE app.held (v INT)");
    try (Connection locker = db.connectAsRoot()) {
      Rows.query(
          locker,
          "SET autocommit = 0; LOCK TABLES app.held WRITE; INSERT INTO app.held VALUES (1)");
      awaitActivity(ServerActivity::runningWork, "LOCK TABLES");
    }
  }

  @Test
  void listsSeriesOfNewTablesButNotTemporaryTablesOrTruncate() throws Exception {
    db.execute("CREATE TABLE app.scratch (v INT)");
    try (Connection client = db.connectAsRoot()) {
      for (long end = System.nanoTime() + seconds(5).toNanos(); System.nanoTime() < end; ) {
        Rows.query(
            client,
            "CREATE TEMPORARY TABLE app.tmp (v INT); DROP TABLE app.tmp; TRUNCATE app.scratch");
        assertEquals("", server.vitals().activity().runningWork());
      }
      await(
          "the new tables are listed",
          () -> {
            Rows.query(client, "CREATE TABLE app.new" + System.nanoTime() + " (v INT)");
            return server.vitals().activity().runningWork().startsWith("a possible migration");
          });
    }
  }

  /** The flush is that of mysqldump. */
  @Test
  void namesSessionThatBlocksFlushAndWriters() throws Exception {
    db.execute("CREATE TABLE app.queue (v INT); INSERT INTO app.queue VALUES (1)");
    try (Connection report = db.connectAsApp();
        Connection dump = db.connectAsRoot();
        Connection writer = db.connectAsApp()) {
      String reportId = start(report, "SELECT SLEEP(600) FROM app.queue");
      awaitState(reportId, "User sleep");
      String dumpId = start(dump, "FLUSH LOCAL TABLES app.queue");
      awaitState(dumpId, "Waiting for table%");
      start(writer, "INSERT INTO app.queue VALUES (2)");
      awaitActivity(
          ServerActivity::lockQueue,
          "2 sessions wait",
          "the first, FLUSH TABLES in session " + dumpId,
          "waits for SELECT in session " + reportId + " of app");
      kill(reportId);
      server.awaitFacts("the queue is gone", f -> f.vitals().activity().lockQueue().isEmpty());
    }
  }

  @Test
  void reportsBackupLockAsRunningWork() throws Exception {
    assumeFalse(db instanceof MariaDbProcess, "MariaDB does not show metadata locks");
    try (Connection backup = db.connectAsRoot()) {
      Rows.query(backup, "LOCK INSTANCE FOR BACKUP");
      awaitActivity(ServerActivity::runningWork, "a backup in session ");
    }
  }

  /** Runs a statement in the background, and returns the ID of its session. */
  private static String start(Connection session, String sql) throws SQLException {
    String id = Rows.queryValue(session, "SELECT CONNECTION_ID()");
    Thread.startVirtualThread(new FutureTask<>(() -> Rows.query(session, sql)));
    return id;
  }

  private void kill(String id) {
    assertDoesNotThrow(() -> db.execute("KILL " + id));
  }

  private void awaitState(String id, String pattern) {
    String sql =
        "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID = %s AND STATE LIKE '%s'"
            .formatted(id, pattern);
    Awaitility.await().atMost(seconds(60)).until(() -> db.queryValue(sql).equals("1"));
  }

  private void awaitActivity(Function<ServerActivity, String> text, String... expected)
      throws Exception {
    server.awaitFacts(
        String.join(", ", expected),
        facts -> Stream.of(expected).allMatch(text.apply(facts.vitals().activity())::contains));
  }

  @Test
  void doesNotReportFailingCommitsWhileReaderLocksRowsOfCanary() throws Exception {
    assertPreventsHeartbeats(
        "BEGIN; SELECT * FROM mpp.canary LOCK IN SHARE MODE", "locked rows of mpp.canary");
  }

  /**
   * This can happen after an upgrade or a manual cleanup and must not count as a server failure.
   */
  @Test
  void suggestsPrepareWhenPrivilegeOrTableIsMissing() throws Exception {
    assertReportsMissingPrerequisite(
        "REVOKE DELETE ON mpp.canary FROM mppfence@localhost",
        "DELETE command denied",
        "GRANT DELETE ON mpp.canary TO mppfence@localhost");
    assertReportsMissingPrerequisite(
        "RENAME TABLE mpp.canary TO mpp.elsewhere",
        "Table 'mpp.canary' doesn't exist",
        "RENAME TABLE mpp.elsewhere TO mpp.canary");
  }

  private void assertReportsMissingPrerequisite(
      String breakSql, String expectedMessage, String restoreSql) throws Exception {
    db.executeUnlogged(breakSql);
    try {
      assertContains(
          server.awaitCommits(Outcome.UNKNOWN).detail(),
          "run mpp mysql prepare for this server",
          expectedMessage);
    } finally {
      db.executeUnlogged(restoreSql);
    }
    server.awaitCommits(Outcome.DONE);
  }
}
