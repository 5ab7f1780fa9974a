package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TcpProxy;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests polling and the tripwire session, and that monitoring writes nothing to the binary log. */
abstract class ServerContract extends RealServerTestBase {
  private static final Duration POLL_TIMEOUT = millis(500);
  private static final Duration HEARTBEAT_INTERVAL = millis(500);
  private static final Set<PollFailure> TIMED_OUT =
      Set.of(PollFailure.CONNECT_TIMEOUT, PollFailure.NO_GREETING, PollFailure.NO_ANSWER);

  /** Moves the event's next run into the future, as setting the clock back does. */
  private static final String SIMULATE_CLOCK_SET_BACK =
      "ALTER EVENT mpp.dead_man ON SCHEDULE EVERY 1 SECOND STARTS NOW() + INTERVAL 1 HOUR";

  ServerProcess db;
  ManagedServerFixture server;

  /**
   * A connection ID from before this test. It excludes tripwires of earlier tests, which may linger
   * for seconds.
   */
  private long baselineConnectionId;

  /** The journal notes returned by polls. */
  private final StringBuilder notes = new StringBuilder();

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(11);
  }

  @BeforeEach
  void manage() throws Exception {
    if (!db.isAlive()) {
      db.restart(); // An earlier test failed after killing the server.
    }
    db.resetPromotionState(db.setReadOnlySql());
    baselineConnectionId = Long.parseLong(db.queryValue("SELECT CONNECTION_ID()"));
    server = wrap(db.manage(POLL_TIMEOUT));
    notes.setLength(0);
    awaitAnswer();
  }

  private void awaitAnswer() throws Exception {
    await("the server answers a poll", () -> server.poll() instanceof PollResult.Answered);
    facts();
  }

  ServerFacts facts() {
    PollResult.Answered poll = assertInstanceOf(PollResult.Answered.class, server.poll());
    notes.append(poll.repairNote());
    return poll.facts();
  }

  @Test
  void readsFactsWithoutBinlogWrites() throws Exception {
    String before = db.binlogGtids();
    ServerFacts facts = facts();
    assertEquals(db.queryValue("SELECT @@version"), facts.version());
    assertTrue(facts.isReadOnly());
    assertEquals(Optional.empty(), facts.replication());
    assertEquals(
        SemiSyncStatusBuilder.builder()
            .sourceEnabled(false)
            .clients(0)
            .waitingSessions(0)
            .operational(false)
            .replicaEnabled(true)
            .acknowledging(true)
            .build(),
        facts.semiSync());
    await("the dead-man runs", () -> facts().deadManWorking());

    db.execute("SET GLOBAL event_scheduler = OFF");
    assertFalse(facts().deadManWorking());
    db.execute("SET GLOBAL event_scheduler = ON");

    server.holdDeadManLock();
    await("the lock is held", () -> db.evaluatesTrue("IS_USED_LOCK('mpp_lease') > 0"));
    server.fence();
    server.releaseDeadManLock();
    // Root may repeat the preparation while the server is read-only.
    db.prepareAgain();
    assertEquals(before, db.binlogGtids());
  }

  /**
   * MariaDB's scheduler waits for a backup's lock, so the dead-man event does not run. The standby
   * must still be promoted, which kills the lock holder.
   */
  @Test
  void promotesStandbyDespiteBackupLock() throws Exception {
    await("the dead-man runs", () -> facts().deadManWorking());
    try (Connection backup = db.connectAsRoot()) {
      Rows.query(backup, "FLUSH TABLES WITH READ LOCK");
      long startNanos = System.nanoTime();
      while (System.nanoTime() - startNanos < seconds(9).toNanos()) {
        ServerFacts facts = facts();
        assertTrue(facts.deadManWorking(), "the dead-man counts while a lock holds it up");
        assertEquals("", facts.vitals().unwritableReason());
        sleep(millis(250));
      }
      ServerProcess.killManagerSessions(backup);
      awaitAnswer();
      await("it counts on new sessions, too", () -> facts().deadManWorking());
      server.holdDeadManLock();
      // A promotion makes two attempts, because the first check for blockers may come late on a
      // busy machine.
      CommandResult promotion = tryPromote();
      promotion = promotion.isOk() ? promotion : tryPromote();
      assertTrue(promotion.isOk(), promotion.detail());
    }
    await("the dead-man runs", () -> facts().deadManWorking());
    server.fence();
  }

  private CommandResult tryPromote() {
    return server.perform(promoteCommand(1), seconds(10));
  }

  @Test
  void reportsDeadManLockAsOverdueOnceRefreshesStop() throws Exception {
    assertFalse(server.delegate.isDeadManLockOverdue());
    server.holdDeadManLock();
    await("the lock is held", () -> db.evaluatesTrue("IS_USED_LOCK('mpp_lease') > 0"));
    await("it is not overdue", () -> !server.delegate.isDeadManLockOverdue());
    server.holdDeadManLock(millis(0));
    await("it is overdue", server.delegate::isDeadManLockOverdue);
    server.holdDeadManLock();
    await("it is refreshed again", () -> !server.delegate.isDeadManLockOverdue());
    server.releaseDeadManLock();
    assertFalse(server.delegate.isDeadManLockOverdue());
  }

  @Test
  void reschedulesDeadManAfterClockIsSetBack() throws Exception {
    server.holdDeadManLock();
    await("the lock is held", () -> db.evaluatesTrue("IS_USED_LOCK('mpp_lease') > 0"));
    db.execute("SET GLOBAL read_only = 0");
    await("the dead-man runs", () -> facts().deadManWorking());
    db.executeUnlogged(SIMULATE_CLOCK_SET_BACK);
    await(seconds(15), "MPP sees it", () -> !facts().deadManWorking());
    await(seconds(15), "and wakes it", () -> facts().deadManWorking());
    await("and says so", () -> facts().deadManWorking() && !notes.isEmpty());
    assertTrue(notes.toString().contains("a clock that was set back"), notes.toString());
    server.fence();
  }

  @Test
  void deadManWithoutTableCountsAsMissing() throws Exception {
    await("the dead-man runs", () -> facts().deadManWorking());
    db.executeLocally("RENAME TABLE mpp.armed TO mpp.other");
    try {
      await(seconds(15), "it does not count", () -> !facts().deadManWorking());
    } finally {
      db.executeLocally("RENAME TABLE mpp.other TO mpp.armed");
    }
    await(seconds(15), "it counts again", () -> facts().deadManWorking());
  }

  /**
   * Runs from before a restart prove nothing. A promotion starts as soon as the dead-man switch
   * counts as working, so that status must not flap. The downtime must not be reported as a clock
   * change.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deadManCountsAfterFirstRunFollowingRestart(boolean powerFailed) throws Exception {
    TcpProxy proxy = reconnectThroughProxy();
    await("the dead-man runs", () -> facts().deadManWorking());
    if (mariaDb) {
      db.executeLocally(SIMULATE_CLOCK_SET_BACK);
    }
    if (powerFailed) {
      proxy.hideServerDisconnects();
    }
    db.kill();
    sleep(seconds(6));
    db.restart();
    // Refill MySQL's password cache, since MPP sends no cleartext password through the proxy.
    db.connectAs(MANAGER).close();
    StringBuilder deadManHistory = new StringBuilder();
    for (int poll = 0; poll < 200; poll++) {
      if (server.poll() instanceof PollResult.Answered a) {
        deadManHistory.append(a.facts().deadManWorking() ? 'y' : 'n').append(a.repairNote());
      }
      if (poll == 60) {
        db.execute("SET GLOBAL read_only = 0");
      }
      sleep(millis(50));
    }
    server.fence();
    // MySQL's scheduler sleeps while the server is read-only.
    assertTrue(
        deadManHistory.toString().matches(byFlavor("n+y+", "y+")), deadManHistory.toString());
  }

  /**
   * Simulates a firewall that drops idle connections: polls continue, but the tripwire receives
   * nothing.
   */
  @Test
  void replacesSilentlyDroppedTripwire() throws Exception {
    TcpProxy proxy = reconnectThroughProxy();
    db.execute("SET GLOBAL read_only = 0");
    await("the dead-man runs", () -> facts().deadManWorking());
    awaitTripwire();
    String port = "SELECT SUBSTRING_INDEX(HOST, ':', -1) FROM information_schema.PROCESSLIST";
    proxy.dropResponsesTo(
        Integer.parseInt(db.queryValue(port + " WHERE ID = " + tripwireSessionId())));
    await(seconds(15), "no run is detected", () -> !facts().deadManWorking());
    await(seconds(15), "a run is detected again", () -> facts().deadManWorking());
    db.execute(db.setReadOnlySql());
  }

  @Test
  void serverAnsweringOnExistingSessionsIsNotDown() throws Exception {
    TcpProxy proxy = reconnectThroughProxy();
    db.execute("SET GLOBAL log_output = 'TABLE'; SET GLOBAL general_log = ON");
    server.fence();
    // The server is read-only already, so the fence can return before its statement arrives.
    String findSetter =
        "SELECT MAX(thread_id) FROM mysql.general_log WHERE argument LIKE '%CALL mpp.fence_server(1)'";
    String setter =
        Awaitility.await("the fence's statement is logged")
            .until(() -> db.queryValue(findSetter), id -> !id.isEmpty());
    db.execute("SET GLOBAL general_log = OFF; SET GLOBAL log_output = 'FILE'");
    server.holdDeadManLock();
    server.promote(1);
    proxy.stopListening();
    db.execute("KILL " + setter);
    CommandResult fence = server.perform(ManagedServerFixture.FENCE, seconds(1));
    assertEquals(CommandResult.Outcome.FAILED, fence.outcome(), fence.detail());
  }

  private TcpProxy reconnectThroughProxy() throws Exception {
    TcpProxy proxy = closeLater(new TcpProxy(db.address().port()));
    ServerAddress address = new ServerAddress("127.0.0.1", proxy.port());
    server.close();
    baselineConnectionId = Long.parseLong(db.queryValue("SELECT CONNECTION_ID()"));
    server = manage(ServerOptions.of(address, "orders", MANAGER, seconds(2))).awaitReachable();
    return proxy;
  }

  /**
   * For example, the time zone of an operator who runs the SQL file manually may have daylight
   * saving time.
   */
  @Test
  void sessionSettingsDoNotLeakIntoStoredPrograms() throws Exception {
    try (Connection root = db.connectAsRoot()) {
      Rows.query(root, "SET time_zone = '+05:00', sql_mode = 'ANSI', autocommit = 0");
      Rows.query(root, "SET NAMES latin1");
      Rows.executeVerbatim(root, db.prepareSql().statements());
    }
    assertEquals(
        "+00:00 STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION utf8mb4 utf8mb4_general_ci",
        db.queryValue(
            "SELECT CONCAT_WS(' ', TIME_ZONE, SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION)"
                + " FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'mpp'"));
    assertEquals(
        "1",
        db.queryValue(
            "SELECT COUNT(DISTINCT SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION)"
                + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'"));
  }

  /**
   * MPP's sessions and the dead-man event must set every variable they depend on, whatever the
   * global values are.
   */
  @Test
  void promotesAndFencesWithUnusualGlobalSettings() throws Exception {
    List<String> unusualSettings =
        new ArrayList<>(
            List.of(
                "autocommit = 0",
                "completion_type = 1",
                "group_concat_max_len = 4",
                "max_join_size = 1",
                "sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH'",
                "sql_safe_updates = 1",
                "sql_select_limit = 0",
                "wait_timeout = 1"));
    unusualSettings.addAll(
        byFlavor(
            List.of(
                "binlog_format = 'STATEMENT'",
                "innodb_force_primary_key = 1",
                "max_statement_time = 0.5",
                "tx_read_only = 1",
                "tx_isolation = 'READ-COMMITTED'"),
            List.of(
                "default_collation_for_utf8mb4 = utf8mb4_general_ci",
                "max_execution_time = 500",
                "max_user_connections = 3",
                "transaction_read_only = 1",
                "transaction_isolation = 'READ-UNCOMMITTED'")));
    for (String s : unusualSettings) {
      db.execute("SET GLOBAL " + s);
    }
    try (ManagedServerFixture manager = wrap(db.manage(POLL_TIMEOUT, HEARTBEAT_INTERVAL));
        DeadManLockRenewer renewals = new DeadManLockRenewer(manager)) {
      // Check the limit explicitly. One low enough to show by itself would first break the driver's
      // login statements.
      try (var session = ServerSession.open(db.address(), MANAGER, POLL_TIMEOUT)) {
        String limit = byFlavor("max_statement_time", "max_execution_time");
        assertEquals(
            "1", Rows.queryValue(session.connection(), "SELECT @@session." + limit + " = 0"));
        Rows.query(session.connection(), session.dialect().sessionSetupSql());
        // MySQL gives warning 3135 for every strict sql_mode that allows zero dates.
        assertEquals(
            List.of(),
            Rows.queryRows(session.connection(), "SHOW WARNINGS").stream()
                .filter(warning -> Rows.number(warning, "Code") != 3135)
                .toList());
        String prefix = byFlavor("@@session.tx_", "@@session.transaction_");
        assertEquals(
            "1",
            Rows.queryValue(
                session.connection(),
                "SELECT NOT %1$sread_only AND %1$sisolation = 'REPEATABLE-READ'"
                    .formatted(prefix)));
        Rows.query(session.connection(), "CALL mpp.probe_disk()");
      }
      manager.facts();
      manager.assertSucceeds(
          new ServerCommand.MakeWritable("orders", 1, "site1", true), seconds(10));
      manager.setSemiSyncSource(true);
      manager.setSemiSyncSource(false);
      manager.awaitCommits(CommitProbe.Outcome.DONE);
      manager.fence(seconds(5));
      manager.assertSucceeds(
          new ServerCommand.MakeWritable("orders", 2, "site1", true), seconds(10));
      renewals.close();
      manager.releaseDeadManLock();
      manager.awaitFacts("the dead-man closes it", ServerFacts::isReadOnly);
    } finally {
      for (String s : unusualSettings) {
        db.retryCleanup(() -> db.execute("SET GLOBAL " + s.replaceAll(" = .*", " = DEFAULT")));
      }
    }
  }

  @Test
  void reportsConnectionCountAndLimit() throws Exception {
    ManagedServerFixture counting = wrap(db.manage(POLL_TIMEOUT, HEARTBEAT_INTERVAL));
    Connection app = closeLater(db.connectAsApp());
    int limit = Integer.parseInt(db.queryValue("SELECT @@global.max_connections"));
    counting.awaitFacts(
        "they are counted",
        f -> f.vitals().connections() > 1 && f.vitals().connectionLimit() == limit);
    assertFalse(counting.vitals().isAtConnectionLimit());
    assertTrue(app.isValid(1));
  }

  @Test
  void stolenPasswordAllowsOnlyDocumentedActions() throws Exception {
    server.close(); // No manager holds the lock or fences the server.
    String promotionArguments =
        byFlavor(
            "'orders', 99, 99, 'site1', SYSDATE(6), 5000000", "'orders', 99, SYSDATE(6), 5000000");
    StolenPasswordAttack.assertOutcomesMatchDocumentation(db, promotionArguments);
    db.execute(db.setReadOnlySql());
  }

  /** Simulates a server that has not been prepared for this MPP version. */
  @Test
  void pollReportsMissingCanaryPrivilege() throws Exception {
    ManagedServerFixture manager = wrap(db.manage(POLL_TIMEOUT, HEARTBEAT_INTERVAL));
    db.executeLocally("REVOKE SELECT ON mpp.canary FROM mpp@'%'");
    try {
      String expectedMessage =
          "run mpp mysql prepare for this server (error 1142: SELECT command denied";
      await(
          seconds(10),
          expectedMessage,
          () -> manager.vitals().commitProbe().detail().contains(expectedMessage));
      assertTrue(manager.vitals().connectionLimit() > 0);
    } finally {
      db.executeLocally("GRANT SELECT ON mpp.canary TO mpp@'%'");
    }
    await(
        seconds(10), "all is well", () -> manager.vitals().commitProbe().equals(CommitProbe.NONE));
  }

  @Test
  @Tag("benchmark")
  void measuresPollLatency() {
    long[] micros = new long[500];
    for (int i = 0; i < micros.length; i++) {
      long startNanos = System.nanoTime();
      facts();
      micros[i] = (System.nanoTime() - startNanos) / 1000;
    }
    Arrays.sort(micros);
    TestMeasurements.print(
        "poll idle us p50/p99/max", micros[250] + "/" + micros[495] + "/" + micros[499]);
  }

  @Test
  @Tag("safety-deadline")
  void pollOfFrozenServerRespectsTimeout() throws Exception {
    db.freeze();
    closeLater(db::thaw);
    long worstNanos = 0;
    for (int i = 0; i < 6; i++) {
      long startNanos = System.nanoTime();
      PollResult.ConnectFailed failed = server.assertPollFails();
      worstNanos = Math.max(worstNanos, System.nanoTime() - startNanos);
      assertTrue(TIMED_OUT.contains(failed.failure()), failed.error());
    }
    TestMeasurements.print("poll of a frozen server, worst of 6, ms", worstNanos / 1_000_000);
    assertTrue(worstNanos < POLL_TIMEOUT.plusMillis(150).toNanos(), worstNanos / 1_000_000 + " ms");
    long startNanos = System.nanoTime();
    server.assertFails(ManagedServerFixture.FENCE, seconds(1));
    long elapsedNanos = System.nanoTime() - startNanos;
    assertTrue(elapsedNanos < millis(1150).toNanos(), elapsedNanos / 1_000_000 + " ms");
    db.thaw();
    awaitAnswer();
    // A session in SLEEP() checks for a client disconnect every 5 s.
    await(
        seconds(15),
        "no pile",
        () -> db.countSessions("USER = 'mpp' AND ID > " + baselineConnectionId) <= 6);
  }

  @Test
  void tripwireFiresImmediatelyAndOnlyWhenServerDies() throws Exception {
    AtomicInteger notifications = new AtomicInteger();
    CountDownLatch lost = new CountDownLatch(1);
    long[] notifiedAtNanos = new long[1];
    server.delegate.onConnectionLost(
        () -> {
          notifiedAtNanos[0] = System.nanoTime();
          notifications.incrementAndGet();
          lost.countDown();
        });
    awaitTripwire();
    db.execute("KILL QUERY " + tripwireSessionId());
    awaitTripwire();
    assertEquals(0, notifications.get());

    long startNanos = System.nanoTime();
    db.kill();

    assertTrue(lost.await(30, TimeUnit.SECONDS));
    TestMeasurements.print(
        "tripwire after SIGKILL, ms", (notifiedAtNanos[0] - startNanos) / 1_000_000);

    long pollStartNanos = System.nanoTime();
    server.assertPollFailsWith(PollFailure.REFUSED);
    TestMeasurements.printElapsed("poll of a killed server", pollStartNanos);

    CommandResult down = server.perform(ManagedServerFixture.FENCE, DEFAULT_TIMEOUT);
    assertEquals(CommandResult.Outcome.DOWN, down.outcome(), down.detail());
    TestMeasurements.print("fence of a killed server, ms", down.elapsedMicros() / 1000);

    // A poll was already refused, so a fence need not wait for a second refusal. A fence on behalf
    // of another site never does.
    await(
        seconds(10),
        "a fence that is done at the first refusal",
        () -> server.perform(ManagedServerFixture.FENCE, seconds(1)).elapsedMicros() < 90_000);
    await(
        seconds(10),
        "another site's fence that is done at the first refusal",
        () ->
            server.perform(new ServerCommand.Fence("released", true), seconds(1)).elapsedMicros()
                < 90_000);

    db.restart();
    baselineConnectionId = 0;
    awaitAnswer();
    awaitTripwire();
    assertEquals(1, notifications.get());
  }

  private String tripwireSessionId() throws Exception {
    return db.queryValue(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP(60)%' AND ID > "
            + baselineConnectionId);
  }

  private void awaitTripwire() throws Exception {
    await(
        seconds(5),
        "the tripwire is armed",
        () -> {
          facts();
          return !tripwireSessionId().isEmpty();
        });
  }
}
