package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.account.LoginBarrierMode;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.ServerTraitsReader;
import dev.mpp.node.mysql.sql.InitSqlMonitor;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a node installs, keeps and removes the login barrier (R39). */
class MariaDbLoginBarrierSetupIT extends RealServerTestBase {
  private static final String WATCHER_ID = "SELECT IS_USED_LOCK('mpp_ack_watcher')";
  private static final String OWN_BYTES = "SELECT HEX(@@global.init_connect)";

  private final AtomicInteger modeReadCount = new AtomicInteger();
  private ServerProcess db;
  private volatile LoginBarrierMode mode = LoginBarrierMode.ON;

  MariaDbLoginBarrierSetupIT() {
    super(seconds(60));
  }

  @BeforeEach
  void start() throws Exception {
    mode = LoginBarrierMode.ON;
    db = startPrepared(73, "--init-connect=SET @own = 'my.cnf'");
  }

  @Test
  void keepsOperatorsStatementsByteForByte() throws Exception {
    Connection node = closeLater(db.connectAs(MANAGER));
    for (String own :
        List.of(
            "",
            "SET @own = 'x'",
            "SET @a = 1; SET @own = 'x';",
            "SET @own = 'x' -- the end",
            "SET @own = 'x' /* é \\ \" */ ;\n",
            "# first\nSET @own = 'x'",
            "BEGIN NOT ATOMIC SET @own = 'x'; END")) {
      Rows.query(closeLater(db.connectAsRoot()), "SET GLOBAL init_connect = ?", own);
      String bytes = db.queryValue(OWN_BYTES);
      Rows.query(node, "CALL mpp.set_login_barrier(1);CALL mpp.set_login_barrier(1)");
      assertTrue(LoginBarrierText.isInstalled(node));
      assertEquals(own, LoginBarrierText.readOperatorStatements(node));
      assertEquals(own.isEmpty() ? "" : "x", readOwnVariable(), own);
      Rows.query(node, "CALL mpp.set_login_barrier(0)");
      assertEquals(bytes, db.queryValue(OWN_BYTES), own);
    }
    // Bytes that are not UTF-8 can come from an option file.
    db.execute("SET GLOBAL init_connect = CONCAT(BINARY 'DO 1 -- ', X'E9F09F9880')");
    String bytes = db.queryValue(OWN_BYTES);
    Rows.query(node, "CALL mpp.set_login_barrier(1)");
    db.execute(LoginBarrierText.planRemoval(node).orElseThrow());
    assertEquals(bytes, db.queryValue(OWN_BYTES));
  }

  /** The server rewrites string literals, which two of the procedures spread over several lines. */
  @Test
  void installedProceduresMatchTheirDefinitions() throws Exception {
    Map<String, String> expected = db.prepareSql().routineBodies();
    for (Map<String, String> row :
        db.queryRows(
            "SELECT name, CONVERT(body_utf8 USING utf8mb4) AS body FROM mysql.proc WHERE db = 'mpp'")) {
      String body = Rows.text(row, "body");
      assertTrue(PrepareSql.isSameBody(expected.get("mpp." + row.get("name")), body), body);
    }
  }

  /** Setting the position frees memory that a session in MASTER_GTID_WAIT() still uses. */
  @Test
  void serverSurvivesChangesOfItsReplicationPosition() throws Exception {
    db.execute("CALL mpp.set_login_barrier(1)");
    awaitBarrier();
    Connection root = closeLater(db.connectAsRoot());
    String waitsBefore =
        db.queryRows("SHOW GLOBAL STATUS LIKE 'Master_gtid_wait_count'").toString();
    for (int i = 1; i <= 60; i++) {
      String position = "1-1-%1$d,2-1-%1$d,3-1-%1$d".formatted(i);
      Rows.query(root, "SET GLOBAL gtid_slave_pos = ?", position);
      sleep(millis(20));
      assertEquals(position, Rows.queryValue(root, "SELECT @@global.gtid_slave_pos"));
    }
    assertEquals(
        waitsBefore, db.queryRows("SHOW GLOBAL STATUS LIKE 'Master_gtid_wait_count'").toString());
    assertFalse(db.queryValue("SELECT @@global.init_connect").contains("MASTER_GTID_WAIT"));
  }

  @Test
  void adoptsOperatorsLaterChanges() throws Exception {
    manageBarrier();
    awaitBarrier();
    db.execute("SET GLOBAL init_connect = 'SET @own = 1'");
    awaitBarrier();
    db.execute("SET GLOBAL init_connect = CONCAT('SET @a = 2;', @@init_connect, ' + @a')");
    await("the barrier is first again", () -> db.evaluatesTrue("@@init_connect LIKE '/*%'"));
    assertEquals("3", readOwnVariable());
  }

  @Test
  void checksAndComparisonsDoNotSeeTheBarrier() throws Exception {
    ServerSession session = closeLater(db.openAdminSession());
    InitSqlMonitor monitor = new InitSqlMonitor();
    assertEquals("", monitor.describeChanges(session.connection()));
    db.execute("CALL mpp.set_login_barrier(1)");
    assertEquals("", monitor.describeChanges(session.connection()));
    String profile =
        ServerTraitsReader.read(session, List.of("mpp"), new ServiceName("db.example.com"))
            .toString();
    assertContains(profile, "init_connect=SET @own = 'my.cnf'");
    assertFalse(profile.contains("ack_watcher"), profile);
    db.execute("SET GLOBAL init_connect = CONCAT(@@init_connect, ', @more = 1')");
    assertContains(monitor.describeChanges(session.connection()), "init_connect");
  }

  @Test
  void promotionInstallsBarrierAfterRestartAndReleaseRemovesIt() throws Exception {
    ManagedServerFixture server = manageBarrier();
    awaitBarrier();
    mode = LoginBarrierMode.UNCHANGED;
    db.restart();
    server.awaitSessions(db);
    assertFalse(hasBarrier());
    assertEquals("", db.queryValue(WATCHER_ID), "the event alone starts no watcher");
    turnOnAfterMaintenance();
    server.promote(1);
    assertTrue(hasBarrier());
    assertEquals("my.cnf", readOwnVariable());

    String gtids = db.binlogGtids();
    awaitBarrier();
    server.assertSucceeds(new ServerCommand.Release());
    sleep(seconds(6)); // Maintenance runs again.
    assertRemoved();
    assertEquals(gtids, db.binlogGtids());
  }

  @Test
  void adoptionInstallsBarrierAndDisarmRemovesIt() throws Exception {
    mode = LoginBarrierMode.UNCHANGED;
    db.execute("SET GLOBAL read_only = 0");
    ManagedServerFixture server = manageBarrier();
    server.awaitSessions(db);
    server.holdDeadManLock();
    turnOnAfterMaintenance();
    server.assertSucceeds(new ServerCommand.Adopt("orders", 1, "site1"));
    assertTrue(hasBarrier());
    mode = LoginBarrierMode.UNCHANGED;
    db.execute("CALL mpp.disarm()");
    assertRemoved();
  }

  @Test
  void watcherSurvivesFenceAndPrepareAndEndsWithTheKey() throws Exception {
    ManagedServerFixture server = manageBarrier();
    server.promote(1);
    awaitBarrier();
    String watcher = db.queryValue(WATCHER_ID);
    server.fence();
    db.prepareAgain();
    server.promote(2);
    server.releaseDeadManLock();
    await("the dead-man switch fences", db::isFenced);
    db.retryCleanup(() -> assertEquals(watcher, db.queryValue(WATCHER_ID)));
    assertEquals("", server.vitals().login().problem());
    mode = LoginBarrierMode.OFF;
    await("the barrier is removed", () -> !hasBarrier());
    assertRemoved();
  }

  @Test
  void reportsWatcherThatStaysAway() throws Exception {
    ManagedServerFixture server = manageBarrier();
    awaitBarrier();
    db.executeUnlogged("DROP PROCEDURE mpp.watch_acks");
    db.execute("KILL " + db.queryValue(WATCHER_ID));
    awaitProblem(server, "(event mpp.ack_watcher) is not running");
    try (Connection app = db.connectAsApp()) {
      assertEquals("1", Rows.queryValue(app, "SELECT GET_LOCK('mpp_ack_watcher', 15)"));
      awaitProblem(server, "holds the lock mpp_ack_watcher");
      db.prepareAgain();
    }
    awaitBarrier();
    server.awaitFacts("the fault ends", facts -> facts.vitals().login().problem().isEmpty());
  }

  @Test
  void promotesOnOlderSchemaWithoutBarrier() throws Exception {
    ManagedServerFixture server = manageBarrier();
    awaitBarrier();
    db.executeUnlogged("UPDATE mpp.version SET version = 35");
    await("a downgrade removes the barrier", () -> !hasBarrier());
    db.executeUnlogged("DROP PROCEDURE mpp.set_login_barrier");
    server.promote(1);
    assertRemoved();
  }

  private ManagedServerFixture manageBarrier() throws Exception {
    return manage(
            ServerOptions.of(db.address(), "orders", MANAGER, seconds(1))
                .withLoginBarrier(this::readMode))
        .awaitReachable();
  }

  private LoginBarrierMode readMode() {
    LoginBarrierMode current = mode;
    modeReadCount.incrementAndGet();
    return current;
  }

  /** Leaves five seconds in which maintenance cannot be what installs the barrier. */
  private void turnOnAfterMaintenance() throws Exception {
    int countBefore = modeReadCount.get();
    await("maintenance has run", () -> modeReadCount.get() > countBefore);
    mode = LoginBarrierMode.ON;
  }

  private boolean hasBarrier() throws SQLException {
    try (Connection root = db.connectAsRoot()) {
      return LoginBarrierText.isInstalled(root);
    }
  }

  private void awaitBarrier() throws Exception {
    await("barrier and watcher", () -> hasBarrier() && !db.queryValue(WATCHER_ID).isEmpty());
  }

  private void assertRemoved() throws Exception {
    assertEquals("SET @own = 'my.cnf'", db.queryValue("SELECT @@global.init_connect"));
    await(
        "the watcher and its event are gone",
        () ->
            db.queryValue(WATCHER_ID).isEmpty()
                && db.countRows("mysql.event WHERE name = 'ack_watcher'") == 0);
  }

  private static void awaitProblem(ManagedServerFixture server, String text) throws Exception {
    server.awaitFacts(text, facts -> facts.vitals().login().problem().contains(text));
  }

  private String readOwnVariable() throws SQLException {
    try (Connection app = db.connectAsApp()) {
      return Rows.queryValue(app, "SELECT @own");
    }
  }
}
