package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.BlockingSessions;
import dev.mpp.node.mysql.connection.BlockingSessions.Kind;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests fencing, the dead-man switch and promotion while client sessions interfere. */
public abstract class FenceContract extends RealServerTestBase {
  /**
   * Maximum time from the loss of the lock to the fence: the event period plus the budget for
   * killing sessions.
   */
  private static final Duration DEAD_MAN_REACTION_TIME = Duration.ofSeconds(1 + 1);

  /** ER_OPTION_PREVENTS_STATEMENT. */
  private static final int READ_ONLY_ERROR = 1290;

  private static final Duration FENCE_BUDGET = millis(1500);
  protected ServerProcess db;
  ManagedServerFixture server;
  private long epoch;

  @BeforeAll
  void start() throws Exception {
    db = startPrepared(21);
  }

  @BeforeEach
  void manage() throws Exception {
    server = manage(db).awaitReachable();
  }

  @AfterEach
  void release() throws Exception {
    server.close();
    db.retryCleanup(() -> db.execute(db.setReadOnlySql()));
  }

  void promote() {
    server.holdDeadManLock();
    CommandResult promoted = server.assertSucceeds(promoteCommand(++epoch), seconds(5));
    TestMeasurements.print("makeWritable, us", promoted.elapsedMicros());
  }

  private BlockingSessions startBlockers(Kind... kinds) throws Exception {
    BlockingSessions blockers = closeLater(new BlockingSessions(db));
    for (Kind kind : kinds) {
      blockers.start(kind);
    }
    return blockers;
  }

  Connection client(String user) throws SQLException {
    return closeLater(db.connect(user, user.equals("root") ? "" : user));
  }

  private ServerSession openCliSession() throws IOException {
    return ServerSession.openProtected(db.address(), ServerProcess.ROOT, seconds(5));
  }

  private static boolean isAlive(Connection c) {
    try (Statement s = c.createStatement()) {
      return s.execute("SELECT 1");
    } catch (SQLException e) {
      return false;
    }
  }

  /**
   * A connection pool that reconnected to a fenced server must be forced to look up the writable
   * server.
   */
  @Test
  void killsIdleSessionsWithWritePrivileges() throws Exception {
    for (String user : List.of("reader", "clerk", "caller", "copier")) {
      db.executeLocally("CREATE USER IF NOT EXISTS %1$s IDENTIFIED BY '%1$s'".formatted(user));
    }
    db.executeLocally(
        """
        GRANT SELECT, CREATE TEMPORARY TABLES, LOCK TABLES, SHOW VIEW ON app.* TO reader;
        CREATE ROLE IF NOT EXISTS clerks; GRANT INSERT ON app.t TO clerks; GRANT clerks TO clerk;
        GRANT EXECUTE ON app.* TO caller;
        GRANT RELOAD, PROCESS ON *.* TO copier; GRANT INSERT ON mysql.* TO copier\
        """);
    List<Connection> idle =
        List.of(client("app"), client("clerk"), client("caller"), client("root"));
    Connection reader = client("reader");
    Connection backup = client("copier");
    Connection report = client("app");
    report.setAutoCommit(false);
    Rows.query(report, "SELECT * FROM app.t");
    ServerSession cliSession = closeLater(openCliSession());
    MySqlServer.SessionKillResult first = server.delegate.killIdleClientSessions(0, seconds(5));

    Connection later = client("app");
    assertEquals(new MySqlServer.SessionKillResult(true, first.maxSessionId(), 4, 1, ""), first);
    assertTrue(idle.stream().noneMatch(FenceContract::isAlive));
    assertTrue(isAlive(reader), "may not write");
    assertTrue(isAlive(backup), "writes for itself only");
    assertTrue(isAlive(report), "has a transaction open");
    assertTrue(isAlive(cliSession.connection()), "a command of mpp means this server");

    report.rollback();
    await(
        seconds(5),
        "the transaction has ended",
        () -> {
          // INNODB_TRX is refreshed only after it has not been read for 0.1 s.
          sleep(millis(200));
          return server
                  .delegate
                  .killIdleClientSessions(first.maxSessionId(), seconds(5))
                  .busyCount()
              == 0;
        });
    assertFalse(isAlive(report));
    assertTrue(isAlive(reader));
    assertTrue(isAlive(later), "it came afterwards");

    promote();
    assertFalse(server.delegate.killIdleClientSessions(0, seconds(5)).ok());
    assertTrue(isAlive(later), "the server is writable");
  }

  /** A pool reconnects at once, while DNS still names the fenced server. */
  @Test
  void deadManKillsIdleSessionsThatConnectAfterItsFence() throws Exception {
    promote();
    server.close();
    await("the dead-man switch fences", db::isFenced);
    await(
        "the fence has ended",
        () ->
            db.evaluatesTrue(
                "MAX(USER = 'mppfence' AND STATE = 'User sleep' AND COALESCE(INFO, '') NOT LIKE 'DO %') FROM information_schema.PROCESSLIST"));

    Connection pooled = client("app");
    String id = Rows.queryValue(pooled, "SELECT CONNECTION_ID()");
    await(
        seconds(40),
        "the idle session is killed",
        () ->
            db.evaluatesTrue("COUNT(*) = 0 FROM information_schema.PROCESSLIST WHERE ID = " + id));
  }

  /** A CLI session looks like any other client between logging in and taking its lock. */
  @Test
  void cliSessionSurvivesConcurrentClientEviction() throws Exception {
    for (int i = 0; i < 40; i++) {
      long delayNanos = i * 250_000L;
      var eviction =
          CompletableFuture.supplyAsync(
              () -> {
                // Hit a different point of the login each time.
                LockSupport.parkNanos(delayNanos);
                return server.delegate.killIdleClientSessions(0, seconds(5));
              });
      try (ServerSession cliSession = openCliSession()) {
        assertTrue(eviction.join().ok(), eviction.join().detail());
        assertTrue(isAlive(cliSession.connection()), "login " + i);
      }
    }
  }

  @Test
  void stolenCommandLocksNeitherBlockCliNorProtectClients() throws Exception {
    Connection idle = client("app");
    Connection thief = client("app");
    long thiefId = Long.parseLong(Rows.queryValue(thief, "SELECT CONNECTION_ID()"));
    for (long id = thiefId - 20; id < thiefId + 40; id++) {
      Rows.query(thief, "DO GET_LOCK('mpp_command_" + id + "', 0)");
    }
    try (ServerSession cliSession = openCliSession()) {
      assertTrue(isAlive(cliSession.connection()));
    }
    assertTrue(server.delegate.killIdleClientSessions(0, seconds(5)).ok());
    assertFalse(isAlive(idle));
  }

  /** Starts all kinds of blockers that still allow other sessions to write. */
  private void startBlockers() throws Exception {
    startBlockers(
        Kind.LOCK_WAITER,
        Kind.FOR_UPDATE,
        Kind.LOCK_TABLES_WRITE,
        Kind.LONG_DML,
        Kind.DDL,
        Kind.XA_OPEN,
        Kind.WAITING_DDL);
  }

  /** Tests each kind of blocker separately on a newly promoted server. */
  @ParameterizedTest
  @EnumSource
  @Tag("safety-deadline")
  void fencesDespiteBlocker(Kind kind) throws Exception {
    promote();
    BlockingSessions blockers = startBlockers(kind);
    CommandResult fence = server.fence(FENCE_BUDGET);
    TestMeasurements.print("fence past " + kind + ", ms", fence.elapsedMicros() / 1000);
    String positionAtFence = db.binlogGtids();
    try (Statement late = blockers.client()) {
      SQLException refused =
          assertThrows(SQLException.class, () -> late.execute("INSERT INTO app.t (v) VALUES (1)"));
      assertEquals(READ_ONLY_ERROR, refused.getErrorCode(), refused.getMessage());
    }
    assertEquals(positionAtFence, db.binlogGtids(), "nothing was committed");
    boolean commitsXaWhenFenced = !mariaDb;
    assertEquals(
        fence.detail().contains("prepared XA"),
        kind == Kind.XA_PREPARED && commitsXaWhenFenced,
        fence.detail());
    if (kind == Kind.XA_PREPARED) {
      promote();
      db.execute("XA ROLLBACK 'half'");
    }
  }

  @Test
  void managesServerWithMinimumPacketSize() throws Exception {
    server.close();
    String originalLimit = db.queryValue("SELECT @@global.max_allowed_packet");
    db.execute("SET GLOBAL max_allowed_packet = 1024");
    try {
      server = manage(db).awaitReachable();
      promote();
      startBlockers(Kind.LONG_DML);
      server.fence(FENCE_BUDGET);
      assertTrue(db.isReadOnly());
    } finally {
      db.execute("SET GLOBAL max_allowed_packet = " + originalLimit);
    }
  }

  /**
   * On a flavor where privileged accounts bypass the read-only flag, their writes must make the
   * fence fail, even if the clients reconnect only after a delay.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 150})
  @Tag("safety-deadline")
  void stopsOrReportsWritingAdministrator(int reconnectDelayMillis) throws Exception {
    promote();
    WriteLoad.ConnectionFactory delayedLogin =
        () -> {
          sleep(millis(reconnectDelayMillis));
          return db.connectAsRoot();
        };
    try (WriteLoad writers = WriteLoad.of(delayedLogin, 4)) {
      long startNanos = System.nanoTime();
      if (mariaDb) {
        CommandResult fence = server.assertFails(ManagedServerFixture.FENCE, FENCE_BUDGET);
        assertTrue(fence.detail().matches(".*root@\\S+ \\(session \\d+[,)].*"), fence.detail());
      } else {
        CommandResult fence = server.fence(FENCE_BUDGET);
        writers.assertStoppedBy(startNanos, fence);
      }
    }
    server.fence(FENCE_BUDGET);
  }

  /** On MariaDB, killing a sleeping session right after another one can take 2 s. */
  @RepeatedTest(10)
  @Tag("safety-deadline")
  void fencesDespiteManySleepingSessions() throws Exception {
    promote();
    startBlockers(Kind.LONG_DML).startSleepers(20);
    server.fence(FENCE_BUDGET);
  }

  @Test
  @Tag("safety-deadline")
  void fencesUnderWriteLoadWithBlockers() throws Exception {
    promote();
    startBlockers();
    try (WriteLoad writers = new WriteLoad(db, 20)) {
      long startNanos = System.nanoTime();
      CommandResult fence = server.fence(FENCE_BUDGET);
      String positionAtFence = db.binlogGtids();
      TestMeasurements.print(
          "fence with 20 writers and blockers, ms", fence.elapsedMicros() / 1000);
      sleep(millis(500));
      assertEquals(positionAtFence, db.binlogGtids(), "nothing was committed");
      writers.assertStoppedBy(startNanos, fence);
      assertEquals(0, writers.missingOn(db).size());
    }
    CommandResult again = server.fence(seconds(1));
    TestMeasurements.print("fence of a read-only server, ms", again.elapsedMicros() / 1000.0);
  }

  @Test
  @Tag("safety-deadline")
  void fencesUnderWriteLoad() throws Exception {
    promote();
    try (WriteLoad writers = new WriteLoad(db, 20)) {
      long startNanos = System.nanoTime();
      CommandResult fence = server.fence(FENCE_BUDGET);
      TestMeasurements.print("fence with 20 writers, ms", fence.elapsedMicros() / 1000.0);
      writers.assertStoppedBy(startNanos, fence);
    }
  }

  @Test
  @Tag("safety-deadline")
  void deadManFencesWhenManagerDies() throws Exception {
    promote();
    startBlockers();
    try (WriteLoad writers = new WriteLoad(db, 10)) {
      server.close();
      long elapsedNanos = await(seconds(4), "the dead-man fences", db::isFenced);
      TestMeasurements.print(
          "manager's sessions closed -> read-only, ms", elapsedNanos / 1_000_000);
      assertEquals(0, writers.missingOn(db).size());
    }
  }

  /** MySQL's scheduler starts no events under the backup lock, while clients keep writing. */
  @Test
  @Tag("safety-deadline")
  void deadManFencesUnderBackupLock() throws Exception {
    promote();
    DeadManLockRenewer renewals = closeLater(new DeadManLockRenewer(server));
    await(
        "the dead-man stays",
        () -> mariaDb || db.countSessions("USER = 'mppfence' AND STATE = 'User sleep'") > 0);
    Rows.query(
        client("root"),
        byFlavor("BACKUP STAGE START; BACKUP STAGE BLOCK_DDL", "LOCK INSTANCE FOR BACKUP"));
    sleep(seconds(7)); // Longer than the dead-man event may go without running.
    assertTrue(server.facts().deadManWorking());
    db.execute("INSERT INTO app.t (v) VALUES (1)");
    renewals.close();
    server.close();
    await(seconds(4), "the dead-man fences", db::isFenced);
  }

  /**
   * On MariaDB, the group commit leader waits for the ACK on behalf of the group, and killing it
   * acknowledges the other commits. The sessions are ordered so that the leaders are killed long
   * before another group member, from either end of the process list.
   */
  @ParameterizedTest
  @ValueSource(strings = {"fence", "dead-man", "one session"})
  @Tag("safety-deadline")
  void neverAcknowledgesUnreplicatedCommit(String killedBy) throws Exception {
    promote();
    DeadManLockRenewer renewals = closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    List<Connection> clients = new ArrayList<>();
    for (int i = 0; i < 123; i++) {
      clients.add(client("app"));
    }
    List<CompletableFuture<Boolean>> acknowledged = new ArrayList<>();
    try {
      for (int i : List.of(60, 61, 62, 0, 122)) {
        acknowledged.add(startBlockedCommit(clients.get(i)));
      }
      if (killedBy.equals("one session")) { // This is how a hanging heartbeat is killed.
        String waiter = "SELECT ID FROM information_schema.PROCESSLIST WHERE STATE LIKE '%ACK%'";
        Connection root = client("root");
        for (int group = 0; group < 3; group++) {
          Rows.query(root, "CALL mpp.kill_sessions((" + waiter + " LIMIT 1))");
          sleep(millis(100));
        }
      }
      renewals.close();
      if (killedBy.equals("dead-man")) {
        server.close();
        // On MySQL, setting the read-only flag waits for these commits.
        long elapsedNanos = await("the dead-man fences", () -> !mariaDb || db.isFenced());
        TestMeasurements.print("dead-man past commits that wait, ms", elapsedNanos / 1_000_000);
        assertTrue(
            elapsedNanos < DEAD_MAN_REACTION_TIME.plusSeconds(1).toNanos(),
            elapsedNanos / 1_000_000 + " ms");
      } else {
        server.fence(seconds(10));
      }
      for (CompletableFuture<Boolean> commit : acknowledged) {
        assertFalse(commit.get(10, TimeUnit.SECONDS), "confirmed");
      }
    } finally {
      db.executeInDialect("SET GLOBAL rpl_semi_sync_master_enabled = OFF");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fenceReportsOnlyCommitsThatWereReleasedBeforeIt(boolean clientCancels) throws Exception {
    promote();
    closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    try {
      long before = server.facts().semiSync().releasedCommits();
      CompletableFuture<Boolean> first = startBlockedCommit(client("app"));
      boolean released = clientCancels && mariaDb; // MySQL keeps waiting after KILL QUERY
      if (clientCancels) {
        Connection root = client("root");
        Rows.query(
            root,
            "KILL QUERY "
                + Rows.queryValue(
                    root,
                    "SELECT ID FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'"));
      }
      if (released) {
        first.get(30, TimeUnit.SECONDS);
      }
      CompletableFuture<Boolean> second = startBlockedCommit(client("app"));
      assertEquals(
          OptionalLong.of(released ? before + 1 : before),
          server.fence(seconds(30)).releasedBeforeFence());
      assertFalse(second.get(30, TimeUnit.SECONDS));
    } finally {
      server.setSemiSyncSource(false);
    }
  }

  /**
   * Simulates a full or hanging disk, where the session that blocks the read-only flag cannot be
   * killed.
   */
  @Test
  @Tag("safety-deadline")
  void quiescesReconnectingClientsWhileReadOnlyFlagIsBlocked() throws Exception {
    promote();
    closeLater(new DeadManLockRenewer(server));
    Connection spared = closeLater(db.connectAs(ServerProcess.MANAGER));
    String id = Rows.queryValue(spared, "SELECT CONNECTION_ID()");
    Rows.query(spared, "USE mpp");
    try (WriteLoad writers = new WriteLoad(db, 30)) {
      String blockingUpdate = "UPDATE canary SET site = 'x' WHERE SLEEP(60)";
      Thread.startVirtualThread(new FutureTask<>(() -> Rows.query(spared, blockingUpdate)));
      await("it is in the way", () -> db.countSessions("STATE = 'User sleep' AND ID = " + id) == 1);
      long quiescedAtNanos = Long.MAX_VALUE;
      for (int i = 0; i < 3; i++) {
        CommandResult fence = server.perform(ManagedServerFixture.FENCE, FENCE_BUDGET);
        assertEquals(CommandResult.Outcome.QUIESCED, fence.outcome(), fence.detail());
        quiescedAtNanos = Math.min(quiescedAtNanos, System.nanoTime());
      }
      db.execute("KILL " + id);
      server.fence(FENCE_BUDGET);
      assertTrue(writers.lastAckNanos() < quiescedAtNanos, "a write was confirmed after it");
    }
  }

  /**
   * Starts an insert and returns once its commit is waiting. The future reports whether the client
   * saw success.
   */
  CompletableFuture<Boolean> startBlockedCommit(Connection c) throws Exception {
    String sessionFilter =
        "ID = " + Rows.queryValue(c, "SELECT CONNECTION_ID()") + " AND INFO LIKE 'INSERT%'";
    var acknowledged =
        CompletableFuture.supplyAsync(() -> tryInsert(c), Thread::startVirtualThread);
    await(
        "it commits", () -> db.countSessions(sessionFilter + " AND STATE REGEXP 'ommit|ACK'") == 1);
    return acknowledged;
  }

  private static boolean tryInsert(Connection c) {
    try (Statement s = c.createStatement()) {
      return s.executeUpdate("INSERT INTO app.t (v) VALUES (1)") == 1;
    } catch (SQLException e) {
      return false;
    }
  }

  /**
   * The idle session does not block the read-only flag, but MySQL would still let it prepare and
   * commit.
   */
  @Test
  void deadManKillsOpenXaTransaction() throws Exception {
    promote();
    try (Connection app = db.connectAsApp()) {
      // MariaDB would allow XA PREPARE and keep the locks during later tests.
      String end = byFlavor("XA COMMIT 'late' ONE PHASE", "XA PREPARE 'late'; XA COMMIT 'late'");
      Rows.query(app, "XA START 'late'");
      Rows.query(app, "INSERT INTO app.t (v) VALUES (-4711)");
      server.close();
      await(
          "the dead-man has fenced",
          () -> db.isFenced() && db.evaluatesTrue("IS_FREE_LOCK('mpp_lease')"));
      assertThrows(SQLException.class, () -> Rows.query(app, "XA END 'late';" + end));
    }
    assertEquals(0, db.countRows("app.t WHERE v = -4711"));
  }

  @Test
  void doesNotReportXaCommitFromBeforeFence() throws Exception {
    var _ = server.awaitFacts("a poll of the read-only server", ServerFacts::isReadOnly);
    promote();
    try (Connection app = db.connectAsApp()) {
      Rows.query(app, "XA START 'x'; INSERT INTO app.t (v) VALUES (1); XA END 'x'");
      Rows.query(app, "XA COMMIT 'x' ONE PHASE");
    }
    assertFalse(server.facts().isReadOnly());
    server.fence();
    assertFalse(server.vitals().activity().xaCommittedWhileReadOnly());
  }

  @Test
  void doesNotReportFirstXaCommitThatWaitedForAckBeforeFence() throws Exception {
    promote();
    server.setSemiSyncSource(true);
    assertFalse(server.facts().isReadOnly());
    Connection app = client("app");
    Rows.query(app, "XA START 'x'; INSERT INTO app.t (v) VALUES (1); XA END 'x'");
    var commit = new FutureTask<>(() -> Rows.query(app, "XA COMMIT 'x' ONE PHASE"));
    Thread.startVirtualThread(commit);
    var _ = server.awaitFacts("the commit waits", f -> f.semiSync().waitingSessions() > 0);
    server.fence();
    server.setSemiSyncSource(false);
    assertThrows(ExecutionException.class, commit::get);
    assertFalse(server.vitals().activity().xaCommittedWhileReadOnly());
  }

  /** The event still runs but suppresses its errors. */
  @Test
  void deadManWithoutReadOnlyPrivilegeCountsAsMissing() throws Exception {
    promote();
    server.awaitDeadMan();
    String privilege = byFlavor("READ_ONLY ADMIN", "SYSTEM_VARIABLES_ADMIN") + " ON *.* ";
    db.execute("SET sql_log_bin = 0; REVOKE " + privilege + "FROM mppfence@localhost");
    try {
      server.awaitFacts("it does not count", f -> !f.deadManWorking());
    } finally {
      db.execute("SET sql_log_bin = 0; GRANT " + privilege + "TO mppfence@localhost");
    }
    server.awaitDeadMan();
  }

  @Tag("safety-deadline")
  @Test
  void deadManFencesDespiteMissingColumn() throws Exception {
    promote();
    db.executeLocally("ALTER TABLE mpp.armed RENAME COLUMN grace_of TO other");
    try {
      server.close();
      await(seconds(5), "the dead-man fences", db::isFenced);
    } finally {
      db.executeLocally("ALTER TABLE mpp.armed RENAME COLUMN other TO grace_of");
    }
  }

  /**
   * See {@link #fencesDespiteManySleepingSessions}. One slow KILL would take twice the dead-man
   * switch's budget.
   */
  @RepeatedTest(10)
  @Tag("safety-deadline")
  void deadManFencesDespiteManySleepingSessions() throws Exception {
    promote();
    startBlockers(Kind.LONG_DML).startSleepers(20);
    server.close();
    long elapsedNanos = await("the dead-man fences", db::isFenced);
    TestMeasurements.print("dead-man past 20 that sleep, ms", elapsedNanos / 1_000_000);
    assertTrue(elapsedNanos < DEAD_MAN_REACTION_TIME.toNanos(), elapsedNanos / 1_000_000 + " ms");
    await(seconds(5), "those that slept are ended", () -> db.countSessions("USER = 'app'") == 0);
  }

  @Test
  @Tag("safety-deadline")
  void stopsRefreshingLockAtDeadline() throws Exception {
    promote();
    String position = db.binlogGtids();
    long deadlineNanos = System.nanoTime() + millis(1500).toNanos();
    server.delegate.holdDeadManUntil(deadlineNanos);
    await(seconds(8), "the dead-man fences", db::isFenced);
    long overrunNanos = System.nanoTime() - deadlineNanos;
    TestMeasurements.print("permitted time over -> read-only, ms", overrunNanos / 1_000_000);
    assertTrue(overrunNanos > 0, "fenced before its time");
    Duration allowed = ServerOptions.DEFAULT_LOCK_TIMEOUT.plus(DEAD_MAN_REACTION_TIME);
    assertTrue(overrunNanos < allowed.toNanos(), overrunNanos / 1_000_000 + " ms");
    server.assertFails(promoteCommand(epoch), millis(300));
    assertTrue(db.isReadOnly());
    assertEquals(position, db.binlogGtids(), "the dead-man leaves no trace");
  }

  @Test
  @Tag("safety-deadline")
  void staysWritableWhileTheLockIsRefreshed() throws Exception {
    promote();
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < seconds(5).toNanos()) { // Three lock timeouts.
      server.holdDeadManLock(seconds(2));
      assertFalse(db.isFenced());
      sleep(millis(50));
    }
    server.releaseDeadManLock();
    long elapsedNanos = await(seconds(3), "the dead-man fences", db::isFenced);
    TestMeasurements.print("lock given up -> read-only, ms", elapsedNanos / 1_000_000);
  }

  @Test
  void refusesPromotionWithoutLockOrWithOldEpoch() throws Exception {
    server.assertFails(promoteCommand(epoch + 1), millis(500), "not held");
    assertTrue(db.isReadOnly());

    // Simulate another MPP process. A session of any other account would be killed.
    try (Connection other = db.connectAs(MANAGER)) {
      Rows.query(other, "DO GET_LOCK('mpp_lease', 0)");
      server.holdDeadManLock(seconds(10));
      server.assertFails(promoteCommand(epoch + 1), millis(500), "another session");
      assertTrue(db.isReadOnly());
    }
    promote();
    server.fence();
    server.assertFails(promoteCommand(epoch - 1), "later epoch");
    assertTrue(db.isReadOnly());
  }
}
