package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests preparing, adopting, managing and releasing a production server while a client writes to
 * it.
 */
abstract class AdoptionContract extends RealServerTestBase {

  ServerProcess db;
  ManagedServerFixture server;

  AdoptionContract() {
    super(seconds(60));
  }

  @BeforeAll
  void start() throws Exception {
    db = startPrepared(31);
  }

  /** Resets the server to writable and never managed by MPP. */
  @BeforeEach
  void manage() throws Exception {
    db.resetPromotionState("SET GLOBAL read_only = 0");
    server = manage(db).awaitReachable();
  }

  private boolean isDeadManArmed() throws SQLException {
    return db.countRows("mpp.armed") == 1;
  }

  /** Waits for further runs of the dead-man event, so that it has had the chance to fence. */
  private void awaitDeadManRuns(int count) throws Exception {
    Set<String> runs = new HashSet<>();
    await(
        count + " runs of the event",
        () -> {
          runs.add(db.lastDeadManRun());
          return runs.size() > count;
        });
  }

  void adopt() {
    server.holdDeadManLock();
    CommandResult adopted = server.assertSucceeds(new ServerCommand.Adopt("orders", 1, "paris"));
    TestMeasurements.print("adopt, us", adopted.elapsedMicros());
  }

  /**
   * Dropping the schema removes the dead-man switch, and the one that prepare recreates is inactive
   * until it is armed.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reportsDroppedSchemaAndRearmsDeadMan(boolean bySuccessor) throws Exception {
    adopt();
    if (bySuccessor) { // after mpp restart, or from the site's other instance
      server.assertSucceeds(new ServerCommand.TolerateMissingLock(DEFAULT_TIMEOUT));
      server.close();
      server = manage(db);
      var adoption = new ServerCommand.Adopt("orders", 99, "site1");
      server.delegate.takeDeadManUntil(System.nanoTime() + seconds(600).toNanos(), adoption);
      await(
          "it has the lock",
          () -> db.queryValue("SELECT COUNT(grace_until) FROM mpp.armed").equals("0"));
    }
    db.execute("DROP DATABASE mpp");
    await(
        "it is said",
        () ->
            switch (server.poll()) {
              case PollResult.ConnectFailed f -> f.error().contains("mpp schema is missing");
              case PollResult.Answered a -> !a.facts().deadManWorking();
            });
    db.prepareAgain();
    await(
        "it works again",
        () ->
            server.poll() instanceof PollResult.Answered a
                && a.facts().deadManWorking()
                && isDeadManArmed());
    assertFalse(db.evaluatesTrue("@@global.read_only"), "it stayed writable throughout");
    assertEquals(bySuccessor ? "99" : "1", db.queryValue("SELECT MAX(epoch) FROM mpp.canary"));
    server.releaseDeadManLock();
    await("it closes itself", db::isFenced);
  }

  @Test
  void reportsDeadManInactiveWhileRearmingIsBlocked() throws Exception {
    adopt();
    try (Connection holder = db.connectAsRoot()) {
      Rows.query(holder, "SET sql_log_bin = 0; BEGIN; SELECT * FROM mpp.canary FOR UPDATE");
      db.executeUnlogged("DELETE FROM mpp.armed");
      await(
          "it is said",
          () -> server.poll() instanceof PollResult.Answered a && !a.facts().deadManWorking());
      assertFalse(isDeadManArmed());
    }
    await(
        "it works again",
        () ->
            server.poll() instanceof PollResult.Answered a
                && a.facts().deadManWorking()
                && isDeadManArmed());
  }

  /** Global defaults apply to every new session, including MPP's. */
  @Test
  void adoptsDespiteRestrictiveSessionDefaults() throws Exception {
    db.execute(
        "SET GLOBAL TRANSACTION READ ONLY; SET GLOBAL sql_select_limit = 1, GLOBAL max_join_size ="
            + " 1, GLOBAL group_concat_max_len = 4, GLOBAL sql_mode = 'ANSI'");
    try {
      server.close();
      server = manage(db).awaitReachable();
      adopt();
    } finally {
      db.execute(
          "SET GLOBAL TRANSACTION READ WRITE; SET GLOBAL sql_select_limit = DEFAULT, GLOBAL"
              + " max_join_size = DEFAULT, GLOBAL group_concat_max_len = DEFAULT, GLOBAL sql_mode"
              + " = DEFAULT");
    }
    assertTrue(isDeadManArmed());
  }

  /** A DBA sets the maximum timeout to prevent any fallback to asynchronous replication. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void releaseRestoresUnlimitedSemiSyncWaitExceptOnReplica(boolean replica) throws Exception {
    String maxTimeout = byFlavor("18446744073709551615", "4294967295");
    db.executeInDialect("SET GLOBAL rpl_semi_sync_master_timeout = " + maxTimeout);
    db.executeInDialect("SET GLOBAL rpl_semi_sync_master_wait_no_slave = OFF");
    db.executeInDialect("SET GLOBAL rpl_semi_sync_master_enabled = ON");
    server.facts();
    adopt();
    if (replica) {
      server.fence();
    }
    server.assertSucceeds(new ServerCommand.Release());
    server.assertSucceeds(new ServerCommand.Release());
    assertEquals(maxTimeout, db.queryValue(db.toDialect("SELECT @@rpl_semi_sync_master_timeout")));
    assertEquals(
        replica ? "0" : "1", db.queryValue(db.toDialect("SELECT @@rpl_semi_sync_master_enabled")));
  }

  @Test
  void adoptsAndReleasesWithoutFailedWrite() throws Exception {
    db.executeInDialect("SET GLOBAL rpl_semi_sync_master_timeout = 4321");
    db.executeInDialect("SET GLOBAL rpl_semi_sync_master_wait_point = 'AFTER_COMMIT'");
    if (!mariaDb) {
      db.execute("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    }
    try (WriteLoad writer = WriteLoad.throttled(db, 1)) {
      awaitDeadManRuns(4);
      assertFalse(isDeadManArmed());
      String before = db.binlogGtids();
      adopt();
      assertTrue(isDeadManArmed());
      assertNotEquals(before, db.binlogGtids(), "the canary is replicated");
      assertEquals("1", db.queryValue("SELECT epoch FROM mpp.canary WHERE service = 'orders'"));
      awaitDeadManRuns(3);
      server.setSemiSyncSource(true);
      server.setSemiSyncSource(false);

      server.assertSucceeds(new ServerCommand.Release());
      server.assertSucceeds(
          new ServerCommand.Release()); // repeated, as when MPP closes its sessions
      assertEquals("4321", db.queryValue(db.toDialect("SELECT @@rpl_semi_sync_master_timeout")));
      assertEquals(
          "AFTER_COMMIT", db.queryValue(db.toDialect("SELECT @@rpl_semi_sync_master_wait_point")));
      if (!mariaDb) {
        assertEquals("2", db.queryValue("SELECT @@rpl_semi_sync_source_wait_for_replica_count"));
      }
      server.releaseDeadManLock();
      server.close();
      awaitDeadManRuns(4);
      writer.awaitWrites(20);
      assertFalse(isDeadManArmed());
    }
  }

  @Test
  void deadManFencesAdoptedServerWhenNodeDisconnects() throws Exception {
    adopt();
    server.close();
    await("the dead-man fences", db::isFenced);
    // The fence may still be killing sessions.
    await("the switch is still armed", () -> db.evaluatesTrue("EXISTS (SELECT 1 FROM mpp.armed)"));
  }

  @Test
  void refusedAdoptionLeavesServerUnchanged() throws Exception {
    try (WriteLoad writer = WriteLoad.throttled(db, 1)) {
      server.assertFails(
          new ServerCommand.Adopt("orders", 1, "paris"), millis(500), "lock is not held");

      server.holdDeadManLock();
      server.releaseDeadManLock();
      awaitDeadManRuns(3);
      writer.awaitWrites(5);
      assertFalse(isDeadManArmed());
    }
    db.execute(db.setReadOnlySql());
    server.holdDeadManLock();
    server.assertFails(new ServerCommand.Adopt("orders", 8, "paris"), "read-only");
    assertFalse(isDeadManArmed());
    assertTrue(db.isReadOnly());
  }

  /** During a planned restart no session holds the lock until the next process takes it. */
  @Test
  void toleratesMissingLockDuringGracePeriod() throws Exception {
    adopt();
    try (WriteLoad writer = WriteLoad.throttled(db, 1)) {
      server.assertFails(new ServerCommand.TolerateMissingLock(Duration.ofHours(1)));
      server.assertSucceeds(new ServerCommand.TolerateMissingLock(Duration.ofMinutes(5)));
      server.close();
      awaitDeadManRuns(5);
      server = manage(db);
      server.holdDeadManLock();
      await(
          "the new process ends it",
          () -> db.queryValue("SELECT COUNT(grace_until) FROM mpp.armed").equals("0"));
      writer.awaitWrites(5);
      long startNanos = System.nanoTime();
      server.assertSucceeds(new ServerCommand.TolerateMissingLock(seconds(4)));
      server.close();
      await("the dead-man fences", db::isFenced);
      long millis = (System.nanoTime() - startNanos) / 1_000_000;
      TestMeasurements.print("tolerated for 4 s -> read-only, ms", millis);
      assertTrue(millis >= 3_900, millis + " ms");
    }
  }

  /**
   * Runs each preparation statement in its own session, which simulates an interruption after every
   * statement.
   */
  private void prepareInSeparateSessions() throws Exception {
    List<String> sessionSetup = new ArrayList<>();
    for (String sql : db.prepareSql().statements()) {
      if (sql.startsWith("SET ") || sql.startsWith("DO ")) {
        sessionSetup.add(sql);
        continue;
      }
      try (Connection root = db.connectAsRoot();
          Statement s = root.createStatement()) {
        s.setEscapeProcessing(false);
        for (String setupSql : sessionSetup) {
          s.execute(setupSql);
        }
        s.execute(sql);
      }
    }
  }

  @Test
  void interruptedPreparationFailsNoWrite() throws Exception {
    db.executeUnlogged("DROP DATABASE mpp");
    try (WriteLoad writer = WriteLoad.throttled(db, 1)) {
      prepareInSeparateSessions();
      prepareInSeparateSessions();
      awaitDeadManRuns(4);
      writer.awaitWrites(5);
      assertFalse(isDeadManArmed());
    }
  }

  @Test
  void deadManStaysArmedWhenPreparedAgain() throws Exception {
    adopt();
    db.executeUnlogged("DROP TABLE mpp.version; ALTER EVENT mpp.dead_man DO SET @mpp = 1");
    try (WriteLoad writer = WriteLoad.throttled(db, 1)) {
      prepareInSeparateSessions();
      assertTrue(isDeadManArmed());
      prepareInSeparateSessions();
      awaitDeadManRuns(3);
      writer.awaitWrites(5);
    }
    server.close();
    await("the dead-man fences", db::isFenced);
  }

  @Test
  void releasedServerStaysReadOnly() throws Exception {
    adopt();
    server.fence();
    server.assertSucceeds(new ServerCommand.Release());
    assertFalse(isDeadManArmed());
    assertTrue(db.isReadOnly());
    server.close();
    db.execute("SET GLOBAL read_only = 0");
    awaitDeadManRuns(4);
    assertFalse(db.evaluatesTrue("@@global.read_only"), "an administrator opens it for good");
  }

  @Test
  void promotionArmsDeadMan() throws Exception {
    db.execute(db.setReadOnlySql());
    String before = db.binlogGtids();
    server.promote(3);
    assertTrue(isDeadManArmed());
    assertNotEquals(before, db.binlogGtids());
    server.close();
    await("the dead-man fences", db::isFenced);
  }
}
