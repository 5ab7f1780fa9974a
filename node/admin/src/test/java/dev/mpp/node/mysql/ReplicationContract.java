package dev.mpp.node.mysql;

import static dev.mpp.core.model.SemiSyncAckMode.ALWAYS;
import static dev.mpp.core.model.SemiSyncAckMode.NEVER;
import static dev.mpp.core.model.SemiSyncAckMode.ONCE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TcpProxy;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.service.health.ServerWarnings;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests promotion and semi-sync commits on a pair of real servers. */
abstract class ReplicationContract extends RealServerPairTestBase {

  @BeforeEach
  void setUp() throws Exception {
    // For a table without a key, a MySQL replica scans once per event, so small events make it slow
    // with fewer rows.
    startPair(byFlavor("", "--binlog-row-event-max-size=256"));
  }

  /**
   * Covers replication, a switchover, the loss and return of a server, and promotions that must be
   * refused.
   */
  @Test
  void promotesAfterApplyingRelayLogAndRejoinsFormerActive() throws Exception {
    // Simulate an immediately failed promotion whose fence runs before the preparation. The server
    // must still replicate.
    var delayedPrepare =
        secondManaged.delegate.sequenceCommand(new ServerCommand.PreparePromotion(), seconds(10));
    secondManaged.fence();
    assertTrue(delayedPrepare.get().isOk());
    secondManaged.startReplication();
    firstManaged.promote(1);
    try (WriteLoad writers = new WriteLoad(first, 8)) {
      ReplicationStatus replication = secondManaged.replication();
      assertTrue(replication.ioThreadConnected() && replication.applierRunning());
      assertEquals(first.name(), replication.source());
      firstManaged.fence();
      var goal = firstManaged.executedGtids();
      secondManaged.awaitReceived(goal);
      long startNanos = System.nanoTime();
      CommandResult prepared = secondManaged.preparePromotion();
      TestMeasurements.printElapsed("prepare", startNanos);
      assertTrue(prepared.executed().orElseThrow().contains(goal));
      assertTrue(secondManaged.facts().isReadOnly());
      writers.close();
      assertEquals(0, writers.missingOn(second).size());
    }
    firstManaged.releaseDeadManLock();
    secondManaged.promote(2);
    firstManaged.startReplication();
    try (WriteLoad writers = new WriteLoad(second, 2)) {
      writers.close();
      firstManaged.awaitCaughtUpWith(secondManaged);
      assertEquals(0, writers.missingOn(first).size());
    }
    firstManaged.stopReplication();
    assertPromotionRefusedWithBrokenSqlThread();
    verifyRelayLogHandlingAfterRestart();
  }

  /**
   * The standby has readers, a FLUSH waiting for them, and a backup. The first two block a
   * replicated ALTER, and the backup blocks the promotion.
   */
  @Test
  void promotionKillsBlockingSessions() throws Exception {
    secondManaged.startReplication();
    firstManaged.promote(1);
    Connection query = closeLater(second.connectAsRoot());
    Connection flush = closeLater(second.connectAsRoot());
    Connection idle = closeLater(second.connectAsRoot());
    Rows.query(idle, "START TRANSACTION; SELECT COUNT(*) FROM app.locks");
    Thread.ofVirtual().start(() -> queryIgnoringErrors(query, "SELECT SLEEP(60) FROM app.locks"));
    Thread.ofVirtual()
        .start(() -> queryIgnoringErrors(flush, "DO SLEEP(0.3); FLUSH LOCAL TABLES app.locks"));
    await("it waits", () -> second.countSessions("STATE LIKE 'Waiting for table %'") == 1);
    first.execute(
        "ALTER TABLE app.locks ADD COLUMN more INT; INSERT INTO app.locks VALUES (80, 1, 1)");
    var goal = firstManaged.executedGtids();
    secondManaged.awaitReceived(goal);
    long startNanos = System.nanoTime();
    CommandResult prepared = secondManaged.preparePromotion();
    TestMeasurements.printElapsed("prepare behind readers' locks", startNanos);
    assertTrue(prepared.executed().orElseThrow().contains(goal));
    assertContains(prepared.killedBlockers(), "root@");

    // Take the lock only now, because idle sessions are also killed once the SQL thread has waited
    // for 450 ms.
    Rows.query(closeLater(second.connectAsRoot()), "FLUSH TABLES WITH READ LOCK");
    CommandResult promoted = secondManaged.promote(2);
    assertContains(promoted.killedBlockers(), "(session ");
  }

  /** Makes {@link #first} replicate from the source over a channel named {@code import}. */
  abstract void startImportChannel(ServerProcess source) throws Exception;

  /**
   * Replication writes even on a read-only server, and the next ACTIVE server would lack whatever
   * still arrived.
   */
  @Test
  void fenceStopsNamedChannel() throws Exception {
    firstManaged.promote(1);
    second.execute("SET GLOBAL read_only = 0");
    startImportChannel(second);
    second.execute("INSERT INTO app.locks VALUES (92, 1)");
    await("it is imported", () -> first.countRows("app.locks WHERE id = 92") == 1);
    CommandResult fence = firstManaged.fence();
    assertContains(fence.detail(), "'import' from 127.0.0.1:" + second.address().port());
    assertEquals(0, first.countSessions("USER = 'system user'"));
    // The server may be an ordinary replica of that source, which matters when the first ACTIVE
    // server is chosen.
    await(
        "its source is shown",
        () -> firstManaged.integrity().namedChannelSources().equals(Map.of(second.name(), false)));
    first.execute(byFlavor("START SLAVE 'import'", "START REPLICA FOR CHANNEL 'import'"));
    await(
        "as connected",
        () -> firstManaged.integrity().namedChannelSources().equals(Map.of(second.name(), true)));
    assertEquals(Map.of(), secondManaged.integrity().namedChannelSources());
  }

  private static void queryIgnoringErrors(Connection c, String sql) {
    try {
      Rows.query(c, sql);
    } catch (SQLException e) {
      // The session was killed.
    }
  }

  /**
   * Otherwise the replica could acknowledge a commit that it has not applied when it takes over.
   */
  @Test
  void preparationForPromotionStopsIoThreadWhileSourceIsWritable() throws Exception {
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute("INSERT INTO app.locks VALUES (80, 1)");
    secondManaged.awaitCaughtUpWith(firstManaged);
    await("the I/O thread runs", () -> secondManaged.replication().ioThreadConnected());
    secondManaged.preparePromotion();
    assertFalse(secondManaged.replication().ioThreadConnected(), "the I/O thread still runs");
  }

  /**
   * The source's host drops all packets, so a connection attempt lasts a minute ({@code
   * slave_net_timeout}). Nothing more can arrive, and the promotion uses what was received.
   */
  @Test
  @Tag("safety-deadline")
  void promotionDoesNotWaitForUnreachableSource() throws Exception {
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute("INSERT INTO app.locks VALUES (79, 1)");
    var goal = firstManaged.executedGtids();
    await("it follows", () -> secondManaged.executedGtids().contains(goal));
    try (BlackHoleHost blackHole = BlackHoleHost.open()) {
      second.changeSourcePort(blackHole.port());
      await("it connects", () -> !secondManaged.replication().ioThreadConnected());
      long startNanos = System.nanoTime();
      CommandResult prepared = secondManaged.preparePromotion();
      secondManaged.promote(2);
      long millis = (System.nanoTime() - startNanos) / 1_000_000;
      TestMeasurements.print("promotion while connecting to a silent source, ms", millis);
      assertTrue(prepared.executed().orElseThrow().contains(goal));
      assertTrue(millis < 5_000, millis + " ms");
    }
    await(
        "the condemned receiver and the applier have ended",
        () ->
            !secondManaged.replication().ioThreadConnected()
                && !secondManaged.replication().applierRunning());
  }

  /**
   * The source is lost while sending a transaction. The partial transaction is rolled back, and the
   * write is repeated.
   */
  @Test
  void promotionRollsBackPartiallyReceivedTransaction() throws Exception {
    firstManaged.promote(1);
    first.execute("CREATE TABLE app.wide (id INT PRIMARY KEY, v TEXT)");
    TcpProxy proxy = closeLater(new TcpProxy(first.address().port()));
    second.changeSourcePort(proxy.port());
    secondManaged.awaitCaughtUpWith(firstManaged);
    proxy.dropResponsesAfter(200_000);
    first.execute(
        "INSERT INTO app.wide WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r"
            + " WHERE n < 900) SELECT n, REPEAT('x', 1000) FROM r");
    await(
        "a part is applied",
        () -> {
          // INNODB_TRX is refreshed only after it has not been read for 0.1 s.
          sleep(millis(150));
          return proxy.isDroppingResponses()
              && second.countRows("information_schema.INNODB_TRX WHERE trx_rows_modified") == 1;
        });
    secondManaged.preparePromotion();
    secondManaged.promote(2);
    second.execute("SET innodb_lock_wait_timeout = 5; INSERT INTO app.wide VALUES (1, 'new')");
    assertEquals("new", second.queryValue("SELECT GROUP_CONCAT(v) FROM app.wide"));
    assertEquals("", secondManaged.replication().error());
  }

  /**
   * Applying the update needs a table scan per row, so retrying in another epoch would not help.
   */
  @Test
  void reportsLargeTransactionStillBeingApplied() throws Exception {
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute(
        "CREATE TABLE app.nokey (a INT, b INT); INSERT INTO app.nokey VALUES (1, 1), (2, 2)");
    // Enough rows for the update to take the replica more than 4 s.
    for (int rows = 2; rows < byFlavor(14_000, 60_000); rows *= 2) {
      first.execute("INSERT INTO app.nokey SELECT a + " + rows + ", b FROM app.nokey");
    }
    var before = firstManaged.executedGtids();
    await(seconds(60), "it follows", () -> secondManaged.executedGtids().contains(before));
    first.execute("UPDATE app.nokey SET b = b + 1");
    var goal = firstManaged.executedGtids();
    await(
        seconds(60),
        "all is received",
        () -> secondManaged.replication().received().contains(goal));
    CommandResult prepared =
        secondManaged.assertFails(new ServerCommand.PreparePromotion(), seconds(4));
    assertTrue(
        prepared
            .applierActivity()
            .matches(
                "has been applying a large transaction (on|in schema) app.* for \\d+ s \\(no primary key.*"),
        prepared.toString());
  }

  /**
   * If this poll counted as confirmation, the next one would find the replica connecting and
   * withdraw the assignment.
   */
  @Test
  void semiSyncAssignmentDuringPollDoesNotAppearComplete() throws Exception {
    secondManaged.assertSucceeds(new ServerCommand.StartReplication(NEVER));
    Connection real = closeLater(second.connectAs(ServerProcess.MANAGER));
    Connection caller = closeLater(second.connectAsRoot());
    Callable<?> enableAcks =
        () -> {
          StoredProcedures.controlReplication(caller, "stop receiver");
          SemiSyncVariables.setReplicaEnabled(caller, true);
          StoredProcedures.controlReplication(caller, "start");
          await(
              "it has connected", () -> SemiSyncVariables.read(caller).isConnectionAcking(caller));
          return null;
        };
    Connection polling =
        interceptStatement("SHOW GLOBAL STATUS LIKE 'rpl_semi", enableAcks, Connection.class, real);
    DetectedFlavor flavor = new DetectedFlavor();
    flavor.detectOrVerify(second.queryValue("SELECT @@version"));
    var polled = flavor.poller().read(polling, 0, true).semiSync();
    assertTrue(polled.acknowledging());
    assertTrue(polled.replicaEnabled());
  }

  /**
   * Returns a proxy that runs {@code action} just before executing a statement that starts with
   * {@code sqlPrefix}.
   */
  private static <T> T interceptStatement(
      String sqlPrefix, Callable<?> action, Class<T> type, T real) {
    InvocationHandler handler =
        (_, method, args) -> {
          if (method.getName().equals("execute")
              && args != null
              && ((String) args[0]).startsWith(sqlPrefix)) {
            action.call();
          }
          Object result;
          try {
            result = method.invoke(real, args);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
          return method.getName().equals("createStatement")
              ? interceptStatement(sqlPrefix, action, Statement.class, (Statement) result)
              : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  /**
   * The ACTIVE server completes a commit on the first ACK, so only one of several replicas may send
   * ACKs.
   */
  @Test
  void sendsAcksAccordingToAckMode() throws Exception {
    for (SemiSyncAckMode ackMode : List.of(ALWAYS, NEVER, ONCE, NEVER, ALWAYS, ONCE)) {
      secondManaged.assertSucceeds(new ServerCommand.StartReplication(ackMode));
      assertEquals(ackMode == ALWAYS, secondManaged.semiSync().replicaEnabled(), ackMode.name());
      assertEquals(ackMode != NEVER, secondManaged.semiSync().acknowledging(), ackMode.name());
      assertTrue(secondManaged.replication().ioThreadConnected());
    }
    firstManaged.promote(1);
    firstManaged.setSemiSyncSource(true);
    first.execute("INSERT INTO app.locks VALUES (70, 0)");
    RelayLogId log = secondManaged.integrity().relayLog();

    // The replica's session is killed. If it reconnects by itself, it sends no ACKs.
    firstManaged.assertSucceeds(new ServerCommand.SetSemiSyncSource(Action.DISCONNECT_REPLICAS));
    await("it notices", () -> !secondManaged.semiSync().acknowledging());
    secondManaged.startReplication();
    CompletableFuture<Void> commit = insertAsync(71);
    await("it waits", () -> firstManaged.semiSync().waitingSessions() == 1);
    await("it is not counted", () -> firstManaged.semiSync().clients() == 0);
    assertFalse(commit.isDone());

    // When reassigned, the replica does not acknowledge transactions that it received earlier.
    secondManaged.assertSucceeds(new ServerCommand.StartReplication(ONCE));
    firstManaged.assertSucceeds(new ServerCommand.SetSemiSyncSource(Action.RESTART));
    commit.get(DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    insertAsync(72).get(DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertTrue(firstManaged.semiSync().operational());
    assertEquals(1, firstManaged.semiSync().clients());
    AckWaits waits = firstManaged.semiSync().ackWaits();
    assertTrue(waits.commits() > 0 && waits.totalMicros() > 0, waits::toString);

    secondManaged.assertSucceeds(new ServerCommand.StopIoThread());
    assertFalse(secondManaged.facts().isIoThreadStarted());
    RelayLogId stopped = secondManaged.integrity().relayLog();
    assertTrue(stopped.isContinuationOf(log), log + " is gone: " + stopped);
    commit = insertAsync(73);
    await("it waits", () -> firstManaged.semiSync().waitingSessions() == 1);
    firstManaged.setSemiSyncSource(false);
    commit.get(DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /**
   * The replica receives the commits before it sends ACKs, and a heartbeat may be among them (R35).
   */
  @Test
  void unblocksOnlyCommitsThatReplicaHas() throws Exception {
    secondManaged.assertSucceeds(new ServerCommand.StartReplication(NEVER));
    firstManaged.promote(1);
    secondManaged.awaitCaughtUpWith(firstManaged);
    GtidSet before = secondManaged.executedGtids();
    await(
        "no replica sends ACKs",
        () ->
            first
                .queryRows("SHOW GLOBAL STATUS LIKE 'rpl_semi_sync_%_clients'")
                .toString()
                .contains("0"));
    firstManaged.setSemiSyncSource(true);
    CompletableFuture<Void> leader = insertAsync(81);
    await("a commit waits", () -> firstManaged.semiSync().waitingSessions() == 1);
    CompletableFuture<Void> follower = insertAsync(82);
    CompletableFuture<Void> heartbeat =
        CompletableFuture.runAsync(
            () ->
                assertDoesNotThrow(
                    () ->
                        first.execute(
                            "CALL mpp.commit_next_heartbeat('"
                                + (mariaDb ? "1700000000" : "6d707068626e")
                                + "')")),
            Thread::startVirtualThread);
    await(
        "all commits wait",
        () -> first.countSessions("INFO LIKE 'INSERT INTO app.locks%' OR INFO = 'COMMIT'") >= 3);
    await("the replica has one", () -> second.countRows("app.locks WHERE id = 81") == 1);
    secondManaged.assertSucceeds(new ServerCommand.StartReplication(ONCE));

    if (mariaDb) {
      firstManaged.assertFails(
          new ServerCommand.SetSemiSyncSource(Action.UNBLOCK_COMMITS, Optional.of(before)),
          "not known to have");
      assertFalse(leader.isDone());
    }
    CompletableFuture<Void> all = CompletableFuture.allOf(leader, follower, heartbeat);
    await(
        "the commits complete",
        () -> {
          Optional<GtidSet> position = Optional.of(secondManaged.facts().executedOrReceived());
          firstManaged.perform(
              new ServerCommand.SetSemiSyncSource(Action.UNBLOCK_COMMITS, position), seconds(2));
          return all.isDone();
        });
    all.get();
    assertTrue(firstManaged.semiSync().operational());
    await("the replica has all", () -> second.countRows("app.locks WHERE id IN (81, 82)") == 2);
    firstManaged.setSemiSyncSource(false);
  }

  /**
   * After {@code mpp service release}, no node reassigns the replica when its connection is lost.
   */
  @Test
  void semiSyncReplicaKeepsAcknowledgingAfterRelease() throws Exception {
    secondManaged.assertSucceeds(new ServerCommand.StartReplication(ONCE));
    firstManaged.promote(1);
    firstManaged.setSemiSyncSource(true);
    try (ServerSession source = first.openAdminSession();
        ServerSession replica = second.openAdminSession()) {
      assertTrue(ServerUninstaller.isSemiSyncSourceEnabled(source));
      ServerUninstaller uninstaller = ServerUninstaller.plan(replica, List.of(MANAGER.user()));
      assertTrue(uninstaller.setSemiSyncReplica(true));
      assertFalse(uninstaller.setSemiSyncReplica(true), "it may be run again");
    }
    await(
        "it acknowledges",
        () -> secondManaged.facts().isConnectedToSource() && firstManaged.semiSync().clients() > 0);
    firstManaged.assertSucceeds(new ServerCommand.SetSemiSyncSource(Action.DISCONNECT_REPLICAS));
    insertAsync(75).get(2 * DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertTrue(firstManaged.semiSync().operational());
  }

  private CompletableFuture<Void> insertAsync(int id) {
    return CompletableFuture.runAsync(
        () ->
            assertDoesNotThrow(() -> first.execute("INSERT INTO app.locks VALUES (" + id + ", 0)")),
        Thread::startVirtualThread);
  }

  private void assertPromotionRefusedWithBrokenSqlThread() throws Exception {
    first.executeLocally("INSERT INTO app.locks VALUES (77, 0)");
    firstManaged.startReplication();
    second.execute("INSERT INTO app.locks VALUES (77, 1)");
    await("the applier breaks", () -> !firstManaged.replication().applierRunning());
    CommandResult broken =
        firstManaged.assertFails(new ServerCommand.PreparePromotion(), seconds(2));
    assertFalse(broken.unapplied().isEmpty());
    assertContains(broken.detail(), "SQL thread error: ");
    assertEquals("", broken.applierActivity(), "there is nothing to wait for");
    assertTrue(
        firstManaged.facts().isIoThreadStarted(),
        "MariaDB would lose its relay log at the next start");
    if (mariaDb) { // The I/O thread of another channel does not preserve the relay log.
      first.execute(
          "STOP SLAVE; CHANGE MASTER 'x' TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1; START SLAVE 'x'");
      assertFalse(
          firstManaged
              .assertFails(new ServerCommand.PreparePromotion(), seconds(2))
              .unapplied()
              .isEmpty());
      first.execute("STOP SLAVE 'x'; RESET SLAVE 'x' ALL; START SLAVE");
      await(
          "it is at it again",
          () ->
              firstManaged.facts().isConnectedToSource()
                  && !firstManaged.replication().applierRunning());
    }
    first.executeLocally("DELETE FROM app.locks WHERE id = 77");
    firstManaged.assertSucceeds(new ServerCommand.PreparePromotion());
    assertFalse(firstManaged.facts().isIoThreadStarted());
    assertEquals("1", first.queryValue("SELECT v FROM app.locks WHERE id = 77"));
    firstManaged.fence();

    // The same applies to a replica that is only told to stop acknowledging.
    first.executeLocally("INSERT INTO app.locks VALUES (76, 0)");
    firstManaged.startReplication();
    second.execute("INSERT INTO app.locks VALUES (76, 1)");
    await("it breaks again", () -> !firstManaged.replication().applierRunning());
    first.executeLocally("DELETE FROM app.locks WHERE id = 76");
    firstManaged.assertSucceeds(new ServerCommand.StopIoThread());
    firstManaged.awaitCaughtUpWith(secondManaged);
    firstManaged.startReplication();
  }

  private void verifyRelayLogHandlingAfterRestart() throws Exception {
    first.executeInDialect("STOP SLAVE SQL_THREAD");
    second.execute("INSERT INTO app.locks VALUES (78, 1)");
    var goal = secondManaged.executedGtids();
    firstManaged.awaitReceived(goal);
    first.restart();
    firstManaged.facts();
    if (mariaDb) {
      // Starting either thread would discard the relay log.
      CommandResult lost =
          firstManaged.assertFails(new ServerCommand.PreparePromotion(), seconds(10));
      assertTrue(lost.unapplied().startsWith("0-2-"), lost.unapplied());
    } else {
      // The relay log is still there, and is applied.
      assertTrue(firstManaged.preparePromotion().executed().orElseThrow().contains(goal));
    }
  }

  /**
   * An operator set a semi-sync timeout. The fallback counter reveals the fallback even after
   * semi-sync has resumed.
   */
  @Test
  void detectsAsyncFallbackBetweenPolls() throws Exception {
    secondManaged.startReplication();
    firstManaged.setSemiSyncSource(true);
    firstManaged.promote(1);
    await("acknowledgements arrive", () -> firstManaged.semiSync().clients() == 1);
    int before = firstManaged.semiSync().asyncFallbacks();
    first.executeInDialect("SET GLOBAL rpl_semi_sync_master_timeout = 300");
    assertTrue(firstManaged.semiSync().unsafeSettings().endsWith("_timeout=300"));
    second.freeze();
    first.execute("INSERT INTO app.locks VALUES (91, 1)");
    SemiSyncStatus degraded = firstManaged.semiSync();
    assertTrue(degraded.sourceEnabled() && !degraded.operational(), degraded.toString());
    assertEquals(before + 1, degraded.asyncFallbacks());
    second.thaw();
    await("it waits again", () -> firstManaged.semiSync().operational());
    assertEquals(
        before + 1, firstManaged.semiSync().asyncFallbacks(), "and that it did not is still seen");
  }

  /** Runs the remedy that MPP suggests for an unknown replica, such as a reporting server. */
  @Test
  void suggestedSqlStopsAcksFromUnknownReplica() throws Exception {
    secondManaged.startReplication();
    firstManaged.setSemiSyncSource(true);
    firstManaged.promote(1);
    await("it acknowledges", () -> firstManaged.semiSync().clients() == 1);
    String warning =
        assertInstanceOf(
                PollResult.Healthy.class,
                new ServerWarnings(false, false).evaluateActive(firstManaged.facts(), 1))
            .warning();
    assertEquals(
        "127.0.0.1",
        first.queryValue(
            "SELECT SUBSTRING_INDEX(HOST, ':', 1) FROM information_schema.PROCESSLIST"
                + " WHERE COMMAND LIKE 'Binlog Dump%'"));
    second.execute(warning.substring(warning.indexOf("SET GLOBAL")));
    await("it does no more", () -> firstManaged.semiSync().clients() == 0);
    assertTrue(secondManaged.replication().ioThreadConnected(), "and still follows");
    firstManaged.setSemiSyncSource(false);
  }

  @Test
  void refusesPromotionThatRequiresSemiSyncWhileItIsOff() throws Exception {
    var promotion = new ServerCommand.MakeWritable("orders", 1, "site1", false, true);
    secondManaged.startReplication();
    firstManaged.holdDeadManLock();
    firstManaged.assertFails(promotion, "semi-sync is off");
    assertTrue(first.isReadOnly());
    firstManaged.setSemiSyncSource(true);
    firstManaged.holdDeadManLock();
    firstManaged.assertSucceeds(promotion);
  }

  @Test
  @Tag("safety-deadline")
  void semiSyncSourceNeverAcknowledgesUnreplicatedCommit() throws Exception {
    secondManaged.startReplication();
    firstManaged.setSemiSyncSource(true);
    assertEquals(
        "AFTER_SYNC",
        first.queryValue(first.toDialect("SELECT @@global.rpl_semi_sync_master_wait_point")));
    firstManaged.promote(1);
    firstManaged.awaitFacts(
        "acknowledgements arrive",
        f ->
            f.semiSync().sourceEnabled()
                && f.semiSync().operational()
                && f.semiSync().clients() == 1);
    try (WriteLoad writers = new WriteLoad(first, 8)) {
      second.freeze();
      await("commits wait", () -> firstManaged.semiSync().waitingSessions() > 0);
      CommandResult fence = firstManaged.fence(seconds(3));
      TestMeasurements.print(
          "fence with commits waiting for an acknowledgement, ms", fence.elapsedMicros() / 1000);
      assertEquals(mariaDb, firstManaged.semiSync().sourceEnabled());
      if (!mariaDb) {
        // The clients of these commits were disconnected first; otherwise the read-only flag could
        // never be set.
        assertContains(fence.detail(), "unacknowledged commits");
      }
      writers.close();
      second.thaw();
      secondManaged.preparePromotion();
      assertEquals(0, writers.missingOn(second).size(), "acknowledged and lost");
    }
    // Without a semi-sync replica the first commit blocks, and the promotion reports that within
    // its timeout.
    firstManaged.setSemiSyncSource(true);
    firstManaged.holdDeadManLock();
    long startNanos = System.nanoTime();
    CommandResult unacknowledgedPromotion = firstManaged.assertFails(promoteCommand(2), seconds(1));
    long elapsedNanos = System.nanoTime() - startNanos;
    assertTrue(
        unacknowledgedPromotion
            .detail()
            .matches(".*(has not finished|is still in progress|was not committed).*"),
        unacknowledgedPromotion.detail());
    assertTrue(elapsedNanos < millis(1500).toNanos(), elapsedNanos / 1_000_000 + " ms");
    firstManaged.fence(seconds(3));
    firstManaged.setSemiSyncSource(false);
  }
}
