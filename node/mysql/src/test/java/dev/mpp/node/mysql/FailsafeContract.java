package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.LoginBarrierMode;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when acknowledged heartbeats keep a server writable without MPP (R28). */
abstract class FailsafeContract extends RealServerTestBase {
  private static final String WAITING_HEARTBEAT =
      "SELECT ID FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'";

  private static final String DUMP_THREADS =
      "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%' ORDER BY ID";
  private static final int ER_NO_SUCH_THREAD = 1094;

  private ServerProcess source;
  private ServerProcess replica;
  private ServerProcess other;
  private ManagedServerFixture server;
  private DeadManLockRenewer renewals;
  private long epoch;

  FailsafeContract() {
    super(seconds(60));
  }

  @BeforeAll
  void start() throws Exception {
    source = startPrepared(43);
    replica = startPrepared(44);
    other = startPrepared(45);
    replica.configureSource(source);
    other.configureSource(source);
  }

  @BeforeEach
  void enableFailsafe() throws Exception {
    server = manageReplication(source);
    server.fence();
    awaitEndOfCurrentDeadManRuns();
    server.setSemiSyncSource(false);
    server.promote(++epoch);
    renewals = closeLater(new DeadManLockRenewer(server));
    connect(replica, true);
    server.setSemiSyncSource(true);
    server.awaitFacts("one replica sends ACKs", facts -> facts.semiSync().clients() == 1);
  }

  @AfterEach
  void disconnectReplicas() throws Exception {
    replica.thaw();
    // A fence that is still running kills this test's sessions too.
    Awaitility.await("the replicas are disconnected")
        .atMost(seconds(60))
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(SQLException.class)
        .untilAsserted(
            () -> {
              source.executeInDialect("SET GLOBAL rpl_semi_sync_master_enabled = OFF");
              for (ServerProcess db : List.of(replica, other)) {
                db.executeInDialect("STOP SLAVE");
              }
              killDumpThreads();
            });
  }

  /** A run that fenced the server in the previous test may still kill MPP's sessions. */
  private void awaitEndOfCurrentDeadManRuns() throws Exception {
    String[] newestId = new String[1];
    source.retryCleanup(() -> newestId[0] = source.queryValue("SELECT CONNECTION_ID()"));
    String noOlderRun =
        "COUNT(*) = 0 FROM information_schema.PROCESSLIST WHERE %s AND ID < %s"
            .formatted(ServerProcess.DEAD_MAN_RUNS, newestId[0]);
    await("the earlier runs have ended", () -> source.evaluatesTrue(noOlderRun));
  }

  private ManagedServerFixture manageReplication(ServerProcess db) throws Exception {
    var account = new ReplicationAccount(new Credentials("repl", () -> "repl"), false);
    return manage(
            ServerOptions.of(db.address(), "orders", MANAGER, seconds(1))
                .withReplication(account)
                .withLoginBarrier(() -> LoginBarrierMode.ON))
        .awaitReachable();
  }

  private void connect(ServerProcess db, boolean sendAcks) throws Exception {
    db.executeInDialect("SET GLOBAL rpl_semi_sync_slave_enabled = " + (sendAcks ? "ON" : "OFF"));
    db.executeInDialect("START SLAVE");
    await("it replicates", () -> !db.runningSource().isEmpty());
  }

  private List<String> query(String sql) throws SQLException {
    try (Connection connection = source.connectAsRoot()) {
      return Rows.queryColumn(connection, sql);
    }
  }

  private void killDumpThreads() throws Exception {
    for (String id : query(DUMP_THREADS)) {
      kill(id);
    }
  }

  private void kill(String sessionId) throws Exception {
    try {
      source.execute("KILL " + sessionId);
    } catch (SQLException e) {
      assertEquals(ER_NO_SUCH_THREAD, e.getErrorCode(), e.getMessage());
    }
    await("the session exits", () -> source.countSessions("ID = " + sessionId) == 0);
  }

  private void awaitPermit() throws Exception {
    server.assertSucceeds(new ServerCommand.PrepareFailsafe());
    server.assertSucceeds(new ServerCommand.SetFailsafe(true));
    server.awaitFacts("a heartbeat is acknowledged", facts -> facts.failsafe().permitValid());
  }

  private void stopManager() throws Exception {
    renewals.close();
    server.close();
  }

  private String permitStart() throws SQLException {
    return String.valueOf(query("SELECT permit_from FROM mpp.failsafe"));
  }

  private void awaitHeartbeats(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String before = permitStart();
      await("the permit is renewed", () -> !permitStart().equals(before));
    }
  }

  /** On MySQL, a heartbeat that waits for its ACK keeps the dead-man switch's statement pending. */
  private void awaitFence() throws Exception {
    String pending =
        "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SET GLOBAL super_read_only%'";
    await(
        "the dead-man switch acts",
        () -> source.isFenced() || (!mariaDb && source.evaluatesTrue("EXISTS (" + pending + ")")));
  }

  @Test
  void staysWritableWithoutManagerUntilReplicaStopsAcknowledging() throws Exception {
    awaitPermit();
    ManagedServerFixture standby = manage(replica);
    long first =
        standby
            .awaitFacts("a heartbeat arrives", facts -> facts.failsafe().sourceHeartbeat() > 0)
            .failsafe()
            .sourceHeartbeat();
    stopManager();

    try (WriteLoad writer = WriteLoad.throttled(source, 1)) {
      awaitHeartbeats(5);
      writer.awaitWrites(20);
    }
    standby.awaitFacts(
        "more heartbeats arrive", facts -> facts.failsafe().sourceHeartbeat() > first);
    assertFalse(source.isFenced());

    // The source keeps counting a frozen replica.
    replica.freeze();
    awaitFence();
  }

  @Test
  void fencesAndRemembersDisabledBinlogUntilNextPromotion() throws Exception {
    assertTrue(blocksTakeoverAfterBinlogFailure("DO 0", "INSERT INTO app.t (v) VALUES (1)"));

    server.awaitFacts("the record is seen", facts -> facts.integrity().hasUnloggedWrites());
    assertTrue(showsUnloggedWritesToSuccessor(), "the record survives the restart");
    server.setSemiSyncSource(false);
    server.promote(++epoch);
    server.awaitFacts("the record is void", facts -> !facts.integrity().hasUnloggedWrites());
    server.fence();
    assertFalse(showsUnloggedWritesToSuccessor(), "a void record blocks no takeover");
  }

  /**
   * MySQL offers no proof that the server was idle. On MariaDB, the proof errs on the safe side: it
   * is missing if the event runs late, or if InnoDB starts a transaction in the background.
   */
  @Test
  void disabledBinlogBlocksNothingIfClientsOnlyRead() throws Exception {
    assumeTrue(mariaDb);
    // Opening a table for the first time counts as a transaction, so the client also reads before.
    String read = "SELECT COUNT(*) FROM app.t";
    for (int attempt = 1; blocksTakeoverAfterBinlogFailure(read, read); attempt++) {
      assertTrue(attempt < 4, "no attempt has proved that the server was idle");
      disconnectReplicas();
      enableFailsafe();
    }
    assertFalse(showsUnloggedWritesToSuccessor(), "after the restart");
  }

  /** Each case changes only one of the counters that could prove that the server was idle. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SET autocommit = 0; INSERT INTO app.t (v) VALUES (1) | SET autocommit = 1
          DO 0                                                 | CREATE VIEW app.unlogged AS SELECT 1
          CREATE SEQUENCE app.numbers NOCACHE ENGINE = MyISAM  | SELECT NEXTVAL(app.numbers)
          CREATE USER unlogged                                 | SET PASSWORD FOR unlogged = PASSWORD('x')
          """)
  void disabledBinlogBlocksTakeoverAfterAnyKindOfWrite(String before, String after)
      throws Exception {
    assumeTrue(mariaDb);
    assertTrue(blocksTakeoverAfterBinlogFailure(before, after));
  }

  /**
   * Disables the binary log while no manager runs, and returns what a successor finds after the
   * fence. Afterwards, the server has been restarted and has a manager again.
   *
   * @param before statements of a client, more than one run of the dead-man event before the error
   * @param after a statement of the same client, between the error and the fence
   */
  private boolean blocksTakeoverAfterBinlogFailure(String before, String after) throws Exception {
    awaitPermit();
    stopManager();
    // MySQL continues without its binary log only with IGNORE_ERROR.
    source.execute("/*!80000 SET GLOBAL binlog_error_action = IGNORE_ERROR */ /*M! DO 0 */");
    String index = source.queryValue("SELECT @@log_bin_index");
    Path obstacle = Path.of(index.replace(".index", ".~rec~"));
    try (Connection client = source.connectAsRoot();
        Connection administrator = source.connectAsRoot()) {
      for (String statement : before.split(";", -1)) {
        Rows.query(client, statement);
      }
      Files.createDirectory(obstacle);
      awaitHeartbeats(1);
      awaitWriteBaseline();
      assertThrows(SQLException.class, () -> Rows.query(administrator, "FLUSH LOCAL BINARY LOGS"));
      Rows.query(client, after);
      await("the dead-man switch fences", source::isFenced);
      await(
          "the permit is void",
          () -> source.evaluatesTrue("COUNT(permit_from) = 0 FROM mpp.failsafe"));
      server = manageReplication(source);
      boolean blocksTakeover = showsUnloggedWritesToSuccessor();
      stopManager();
      return blocksTakeover;
    } finally {
      Files.deleteIfExists(obstacle);
      source.restart();
      server = manageReplication(source);
    }
  }

  /**
   * Returns early in the pause between two runs of MariaDB's dead-man event. A query would keep the
   * run from taking its baseline, so the wait does not poll. The scheduler starts each run on a
   * whole second of the wall clock.
   */
  private void awaitWriteBaseline() throws Exception {
    if (mariaDb) {
      Thread.sleep(1_400 - System.currentTimeMillis() % 1_000);
    }
  }

  private boolean showsUnloggedWritesToSuccessor() {
    return server.assertSucceeds(new ServerCommand.ReadFinalPosition()).hasUnloggedWrites();
  }

  @Test
  void renewsPermitWhileApplicationHoldsHeartbeatLock() throws Exception {
    Rows.query(closeLater(source.connectAsApp()), "DO GET_LOCK('mpp_heartbeat', 10)");

    awaitPermit();
    awaitHeartbeats(2);
  }

  @Test
  void renewsPermitWhileUnauthenticatedClientClaimsDefinersName() throws Exception {
    assumeTrue(mariaDb, "MySQL does not show the user name that a client claims");
    source.execute("SET GLOBAL connect_timeout = 1000");
    closeLater(new HostileClient(source.address(), "mppfence"));

    awaitPermit();
  }

  /** MariaDB waits without a timeout to load a procedure, and SELECT is enough for these locks. */
  @Test
  void fencesWhileProcedureAndEventTablesAreLocked() throws Exception {
    assumeTrue(mariaDb, "MySQL's data dictionary cannot be locked by a query");
    source.executeUnlogged(
        "CREATE USER reader@'%' IDENTIFIED BY 'x'; GRANT SELECT ON *.* TO reader@'%'");
    awaitPermit();

    lockUntilKilled("mysql.proc");
    await(
        "heartbeats wait for their procedure",
        () -> source.countSessions("INFO = 'CALL mpp.renew_permit()'") >= 2);
    lockUntilKilled("mysql.event");
    stopManager();

    awaitFence();
  }

  private void lockUntilKilled(String table) throws Exception {
    String sql = "SELECT SLEEP(300) FROM %s FOR UPDATE".formatted(table);
    Connection reader = source.connect("reader", "x");
    Thread.startVirtualThread(
        () -> {
          try (reader) {
            Rows.query(reader, sql);
          } catch (SQLException e) {
            // Killed.
          }
        });
    await(
        table + " is locked",
        () -> source.countSessions("STATE = 'User sleep' AND INFO = '%s'".formatted(sql)) == 1);
  }

  @Test
  void survivesAsynchronousReplicasComingAndGoing() throws Exception {
    connect(other, false);
    await("both replicas receive", () -> query(DUMP_THREADS).size() == 2);
    awaitPermit();
    stopManager();

    String asynchronous = query(DUMP_THREADS).getLast();
    other.executeInDialect("STOP SLAVE");
    kill(asynchronous);
    awaitHeartbeats(2);
    connect(other, false);
    awaitHeartbeats(3);

    assertFalse(source.isFenced());
  }

  @Test
  void ignoresAcksOfAnotherReplica() throws Exception {
    awaitPermit();
    // No run of the event sees the exchange.
    source.execute("SET GLOBAL event_scheduler = OFF");
    await(
        "no heartbeat is in flight", () -> source.countSessions(ServerProcess.DEAD_MAN_RUNS) == 0);
    replica.executeInDialect("STOP SLAVE");
    killDumpThreads();
    connect(other, true);
    server.awaitFacts("one replica sends ACKs", facts -> facts.semiSync().clients() == 1);
    source.execute("SET GLOBAL event_scheduler = ON");

    server.awaitFacts("failsafe mode ends", facts -> !facts.failsafe().enabled());
    stopManager();
    await("the dead-man switch fences", source::isFenced);
  }

  @Test
  void grantsNoPermitForHeartbeatThatCompletedWithoutAck() throws Exception {
    awaitPermit();
    replica.freeze();
    await("a heartbeat waits", () -> !query(WAITING_HEARTBEAT).isEmpty());
    String waiter = query(WAITING_HEARTBEAT).getFirst();
    String before = permitStart();

    source.executeInDialect(
        byFlavor(
            "KILL QUERY " + waiter,
            "SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL rpl_semi_sync_master_enabled = ON"));

    await(
        "the heartbeat ends",
        () -> source.countSessions("ID = " + waiter + " AND NOT STATE <=> 'User sleep'") == 0);
    assertTrue(List.of(before, "[]").contains(permitStart()), permitStart());
  }

  @Test
  void revocationAndPromotionEndFailsafeMode() throws Exception {
    awaitPermit();
    server.assertSucceeds(new ServerCommand.SetFailsafe(false));
    assertEquals("[]", permitStart());

    awaitPermit();
    server.fence();
    server.promote(++epoch);
    assertEquals("[]", permitStart());
  }

  @Test
  void refusesToEnableWithSecondSemiSyncReplica() throws Exception {
    connect(other, true);
    server.awaitFacts("two replicas send ACKs", facts -> facts.semiSync().clients() == 2);

    server.assertFails(new ServerCommand.SetFailsafe(true), "exactly one semi-sync replica");
  }

  @Test
  void refusesToEnableForReplicaThatConnectedAfterPreparation() throws Exception {
    server.assertSucceeds(new ServerCommand.PrepareFailsafe());
    replica.executeInDialect("STOP SLAVE");
    killDumpThreads();
    connect(other, true);
    server.awaitFacts("one replica sends ACKs", facts -> facts.semiSync().clients() == 1);

    server.assertFails(new ServerCommand.SetFailsafe(true), "a replica has connected since");
  }

  @Test
  void refusesToRepeatTransactionThatIsNoHeartbeat() {
    String gtid = byFlavor("0-44-7", "3e11fa47-71ca-11e1-9e33-c80aa9429562:7");

    server.assertFails(
        new ServerCommand.RepeatHeartbeats(List.of(gtid)), "not that of a heartbeat");
  }

  @Test
  void replicatesInBothDirectionsAfterUnacknowledgedHeartbeatIsRepeated() throws Exception {
    awaitPermit();
    manage(replica).awaitCaughtUpWith(server);
    replica.freeze();
    await("a heartbeat waits", () -> !query(WAITING_HEARTBEAT).isEmpty());
    replica.kill();
    replica.restart();
    ManagedServerFixture standby = manageReplication(replica);
    renewals.close();
    server.fence();
    server.setSemiSyncSource(false);
    GtidSet formerPosition = server.awaitFacts("it is fenced", ServerFacts::isReadOnly).executed();
    standby.preparePromotion();
    List<String> missing =
        HeartbeatGtids.findIfOnlyMissing(formerPosition, standby.executedGtids());
    assertFalse(missing.isEmpty(), formerPosition + " and " + standby.executedGtids());

    // The server is still read-only, as in strict mode.
    standby.assertSucceeds(new ServerCommand.RepeatHeartbeats(missing));
    standby.assertSucceeds(new ServerCommand.RepeatHeartbeats(missing));
    standby.promote(++epoch);
    DeadManLockRenewer standbyRenewals = closeLater(new DeadManLockRenewer(standby));
    replicate(server, replica, standby);
    standbyRenewals.close();

    standby.fence();
    server.awaitCaughtUpWith(standby);
    server.preparePromotion();
    server.promote(++epoch);
    closeLater(new DeadManLockRenewer(server));
    replicate(standby, source, server);
    assertEquals(Map.of(), standby.integrity().risks());
  }

  private void replicate(
      ManagedServerFixture from, ServerProcess sourceDb, ManagedServerFixture sourceServer)
      throws Exception {
    sourceDb.execute("CREATE DATABASE after_epoch_" + epoch);
    from.assertSucceeds(
        new ServerCommand.ReplicateFrom(
            sourceDb.address(), SemiSyncAckMode.NEVER, Optional.of(sourceServer.executedGtids())));
    from.awaitCaughtUpWith(sourceServer);
    assertTrue(sourceServer.executedGtids().contains(from.executedGtids()));
  }
}
