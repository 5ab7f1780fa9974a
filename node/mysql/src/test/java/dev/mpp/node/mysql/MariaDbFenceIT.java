package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link FenceContract} against MariaDB and adds group commit tests: killing the waiting group
 * leader would acknowledge all commits of its group.
 */
class MariaDbFenceIT extends FenceContract {
  private static final String WAITING_FOR_ACK = "STATE LIKE '%semi-sync ACK%'";
  private static final String DISABLE_SEMI_SYNC = "SET GLOBAL rpl_semi_sync_master_enabled = OFF";

  /**
   * Leaves the server writable with the dead-man switch disarmed and commits waiting for an absent
   * replica.
   */
  private void promoteAndDisarm() throws Exception {
    promote();
    server.setSemiSyncSource(true);
    db.executeUnlogged("DELETE FROM mpp.armed");
    server.close();
  }

  @Test
  void killsForeignLockHolderAfterItsCommitGroup() throws Exception {
    promoteAndDisarm();
    try {
      Connection intruder = client("app");
      String intruderWaiting =
          WAITING_FOR_ACK + " AND ID = " + Rows.queryValue(intruder, "SELECT CONNECTION_ID()");
      Rows.query(intruder, "DO GET_LOCK('mpp_lease', 10)");
      // While one commit waits and another is queued, all further commits form one group.
      var before = List.of(startBlockedCommit(client("app")), startBlockedCommit(client("app")));
      var group =
          List.of(
              startBlockedCommit(intruder),
              startBlockedCommit(client("app")),
              startBlockedCommit(client("app")));
      for (int i = 0; i < before.size(); i++) {
        String id =
            db.queryValue("SELECT ID FROM information_schema.PROCESSLIST WHERE " + WAITING_FOR_ACK);
        db.execute("KILL " + id);
        await(
            "the next one waits",
            () -> db.countSessions(WAITING_FOR_ACK + " AND ID <> " + id) == 1);
      }
      await("the intruder waits for its group", () -> db.countSessions(intruderWaiting) == 1);
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      await("the dead-man fences", db::isFenced);
      assertNoneAcknowledged(group);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /**
   * The attempt to set read_only is aborted during the kills, and a new client joins the last
   * commit group.
   */
  @Test
  void acknowledgesNoNewCommitWhenReadOnlyAttemptAbortsDuringKills() throws Exception {
    promoteAndDisarm();
    String originalProcedure =
        db.prepareSql().statements().stream()
            .filter(sql -> sql.contains("PROCEDURE mpp.kill_waiting_commits(INOUT"))
            .findFirst()
            .orElseThrow();
    String loop = "TIME_MS) DO\n";
    String pausingProcedure =
        originalProcedure.replace(loop, loop + "DO GET_LOCK('pause', 20), RELEASE_LOCK('pause');");
    assertNotEquals(originalProcedure, pausingProcedure);
    Connection readOnlySession = closeLater(db.connectAs(MANAGER));
    Connection killSession = closeLater(db.connectAs(MANAGER));
    Connection pauseSession = closeLater(db.connectAs(MANAGER));
    try {
      Rows.executeVerbatim(
          client("root"), List.of("SET SESSION sql_log_bin = 0", pausingProcedure));
      Rows.query(pauseSession, "DO GET_LOCK('pause', 0)");
      var pendingCommits = new ArrayList<CompletableFuture<Boolean>>();
      for (int i = 0; i < 3; i++) {
        pendingCommits.add(startBlockedCommit(client("app")));
      }
      String readOnlySessionId = Rows.queryValue(readOnlySession, "SELECT CONNECTION_ID()");
      Thread.startVirtualThread(
          new FutureTask<>(() -> Rows.query(readOnlySession, "CALL mpp.fence_server(1)")));
      await("the flag waits", () -> db.countSessions("STATE = 'Waiting for backup lock'") == 1);
      var killPass =
          new FutureTask<>(
              () -> Rows.query(killSession, "SET @mpp_is_fencing = 1;CALL mpp.kill_sessions('0')"));
      Thread.startVirtualThread(killPass);
      await("the kills begin", () -> db.countSessions("STATE = 'User lock'") == 1);
      db.execute("KILL QUERY " + readOnlySessionId);
      pendingCommits.add(startBlockedCommit(client("app")));
      Rows.query(pauseSession, "DO RELEASE_LOCK('pause')");
      killPass.get(20, TimeUnit.SECONDS);

      manage(db).fence();
      assertNoneAcknowledged(pendingCommits);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
      db.prepareAgain();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deadManRecordsCounterUnlessItsTableIsLocked(boolean locked) throws Exception {
    promoteAndDisarm();
    db.executeUnlogged("REPLACE INTO mpp.fence_record VALUES (1, 0, '0-1-1')");
    ManagedServerFixture observer = manage(db).awaitReachable();
    long before = observer.facts().semiSync().releasedCommits();
    // The prepared transaction keeps its row lock although the fence kills every client.
    if (locked) {
      db.execute(
          "SET sql_log_bin = 0; XA START 'r'; DELETE FROM mpp.fence_record; XA END 'r'; XA PREPARE 'r'");
    }
    try {
      var commits = List.of(startBlockedCommit(client("app")), startBlockedCommit(client("app")));
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      await("the dead-man fences", db::isFenced);
      assertNoneAcknowledged(commits);
      assertNotEquals(before, observer.facts().semiSync().releasedCommits());
      OptionalLong expected = locked ? OptionalLong.empty() : OptionalLong.of(before);
      await(
          "polls report the record",
          () -> observer.facts().deadMan().releasedBeforeFence().equals(expected));
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
      if (locked) {
        db.executeUnlogged("XA ROLLBACK 'r'");
      }
    }
  }

  /** A blocker that outlasts its KILL, such as a rollback, makes the first attempts time out. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deadManRecordsCounterAfterSeveralAttempts(boolean commitsWait) throws Exception {
    promoteAndDisarm();
    db.executeUnlogged("DELETE FROM mpp.fence_record");
    try {
      ManagedServerFixture observer = manage(db).awaitReachable();
      OptionalLong expected = OptionalLong.of(observer.facts().semiSync().releasedCommits());
      Connection pause = startWriteThatOutlastsKills();
      List<CompletableFuture<Boolean>> commits =
          commitsWait ? List.of(startBlockedCommit(client("app"))) : List.of();
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      String waitingQuery = "SELECT 1 FROM information_schema.PROCESSLIST WHERE " + WAITING_FOR_ACK;
      await("no commit waits", () -> !Rows.exists(pause, waitingQuery));
      awaitAttempts(pause, 2);
      Rows.query(pause, "DO RELEASE_LOCK('pause')");

      await("the dead-man fences", db::isFenced);
      assertNoneAcknowledged(commits);
      await(
          "polls report the record",
          () -> observer.facts().deadMan().releasedBeforeFence().equals(expected));
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /**
   * Starts a write that blocks {@code read_only} like a long rollback, because fences spare MPP's
   * own sessions. The write ends when the returned session releases the lock {@code pause}.
   */
  private Connection startWriteThatOutlastsKills() throws Exception {
    Connection pause = closeLater(db.connectAs(MANAGER));
    Connection blocker = closeLater(db.connectAs(MANAGER));
    Rows.query(pause, "DO GET_LOCK('pause', 0)");
    String write = "USE mpp;UPDATE canary SET site = site WHERE GET_LOCK('pause', 60) = 2";
    Thread.startVirtualThread(new FutureTask<>(() -> Rows.query(blocker, write)));
    await("the write runs", () -> db.countSessions("STATE = 'User lock'") == 1);
    return pause;
  }

  /** Waits until that many attempts to set {@code read_only} have been seen waiting. */
  private void awaitAttempts(Connection observer, int count) throws Exception {
    String attemptQuery =
        "SELECT COALESCE(MAX(QUERY_ID), 0) FROM information_schema.PROCESSLIST"
            + " WHERE INFO LIKE 'SET GLOBAL read_only%' AND TIME_MS > 100";
    Set<String> attempts = new HashSet<>(Set.of("0"));
    for (int i = 0; i < count; i++) {
      await("another attempt begins", () -> attempts.add(Rows.queryValue(observer, attemptQuery)));
    }
  }

  /**
   * Clients reconnect during each attempt, and all start to commit when it times out. A kill at
   * that moment can hit the leader of a group whose other members are still connected.
   */
  @Test
  void deadManAcknowledgesNothingToClientsThatReconnectBetweenAttempts() throws Exception {
    promote();
    db.executeUnlogged("DELETE FROM mpp.armed");
    server.close();
    Connection pause = startWriteThatOutlastsKills();
    try (WriteLoad writers = new WriteLoad(db, 40)) {
      ManagedServerFixture observer = manage(db).awaitReachable();
      observer.setSemiSyncSource(true);
      await("all writers wait", () -> db.countSessions("STATE REGEXP 'Commit|ACK'") == 40);
      String countQuery = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_no_tx'";
      long before = Rows.number(Rows.queryRow(pause, countQuery), "Value");
      int acknowledged = writers.acknowledgedCount();
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      awaitAttempts(pause, 12);
      Rows.query(pause, "DO RELEASE_LOCK('pause')");

      await("the dead-man fences", db::isFenced);
      assertEquals(acknowledged, writers.acknowledgedCount());
      awaitRecord(observer, before);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /** The node kills a later commit, and so reads a count that the dead-man switch has raised. */
  @Test
  void recordsCounterFromBeforeDeadManKillsWhenNodeCompletesFence() throws Exception {
    promoteAndDisarm();
    try {
      ManagedServerFixture fencer = manage(db).awaitReachable();
      long before = fencer.facts().semiSync().releasedCommits();
      Connection pause = startWriteThatOutlastsKills();
      var first = List.of(startBlockedCommit(client("app")));
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      assertNoneAcknowledged(first);
      awaitAttempts(pause, 1);
      // Ending the fencing run lets a client commit again.
      Rows.query(
          pause,
          "CALL mpp.kill_sessions((SELECT GROUP_CONCAT(ID) FROM information_schema.PROCESSLIST"
              + " WHERE INFO LIKE 'SET GLOBAL read_only%'))");
      fencer.holdDeadManLock();
      closeLater(new DeadManLockRenewer(fencer));
      var second = List.of(startBlockedCommit(client("app")));
      Rows.query(pause, "DO RELEASE_LOCK('pause')");

      assertEquals(OptionalLong.of(before + 1), fencer.fence(seconds(30)).releasedBeforeFence());
      assertNoneAcknowledged(second);
      awaitRecord(fencer, before);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /** The second attempt finds nothing to kill, and the first has raised the counter. */
  @Test
  void fenceKeepsCounterOfEarlierAttemptAndRecordsIt() throws Exception {
    promote();
    closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    try {
      long before = server.facts().semiSync().releasedCommits();
      Connection pause = startWriteThatOutlastsKills();
      var commits = List.of(startBlockedCommit(client("app")));
      await(
          "an attempt kills the commit",
          () ->
              server
                  .perform(ManagedServerFixture.FENCE, millis(600))
                  .releasedBeforeFence()
                  .isPresent());
      Rows.query(pause, "DO RELEASE_LOCK('pause')");

      assertEquals(OptionalLong.of(before), server.fence(seconds(30)).releasedBeforeFence());
      assertNoneAcknowledged(commits);
      awaitRecord(server, before);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /** The client has cancelled the only waiting commit, so the fence has nothing to kill. */
  @Test
  void pollShowsCancelledCommitAfterFenceWithoutCountAndWithoutSemiSync() throws Exception {
    promote();
    closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    try {
      long before = server.facts().semiSync().releasedCommits();
      CompletableFuture<Boolean> commit = startBlockedCommit(client("app"));
      String waitingId = "SELECT ID FROM information_schema.PROCESSLIST WHERE " + WAITING_FOR_ACK;
      db.execute("KILL QUERY " + db.queryValue(waitingId));
      await("the commit has ended", commit::isDone);

      assertEquals(OptionalLong.empty(), server.fence(seconds(30)).releasedBeforeFence());
      db.execute(DISABLE_SEMI_SYNC);
      // The first poll after that change still reads all counters.
      assertEquals(before + 1, server.facts().semiSync().releasedCommits());
      assertEquals(before + 1, server.facts().semiSync().releasedCommits());
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /** The leader is still collecting its group, so no session waits for an ACK yet. */
  @Test
  void fenceReadsCounterBeforeKillingLeaderThatDoesNotWaitYet() throws Exception {
    promote();
    closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    try {
      long before = server.facts().semiSync().releasedCommits();
      Connection client = client("app");
      db.execute("SET GLOBAL binlog_commit_wait_count = 9, binlog_commit_wait_usec = 1500000");
      var commits = List.of(startBlockedCommit(client));
      assertEquals(OptionalLong.of(before), server.fence(seconds(30)).releasedBeforeFence());
      assertNoneAcknowledged(commits);
    } finally {
      db.execute("SET GLOBAL binlog_commit_wait_count = 0, binlog_commit_wait_usec = DEFAULT");
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  /** An outside channel or a heartbeat can commit between the records of two runs. */
  @Test
  void keepsLowestRecordUntilServerCommitsTransactionOfItsOwn() throws Exception {
    promote();
    server.fence(seconds(30));
    String record = "SET @mpp_commits_without_ack = %d;CALL mpp.record_fence(NULL, 0)";
    String commit = "SET server_id = %d, gtid_domain_id = %d;INSERT INTO app.t (v) VALUES (1)";
    db.execute(record.formatted(3));
    db.execute(commit.formatted(210, 9));
    db.execute(commit.formatted(21, 1_900_000_021));
    String position = db.binlogGtids();
    db.execute(record.formatted(5));
    assertEquals("3", db.queryValue("SELECT commits_without_ack FROM mpp.fence_record"));
    assertEquals(position, db.binlogGtids());

    db.execute(commit.formatted(21, 0));
    db.execute(record.formatted(5));
    awaitRecord(server, 5);
  }

  private void awaitRecord(ManagedServerFixture observer, long count) throws Exception {
    await(
        "polls report the count " + count,
        () -> observer.facts().deadMan().releasedBeforeFence().equals(OptionalLong.of(count)));
  }

  /** MPP kills its hanging heartbeat when the lease ends, at the same time as the fence begins. */
  @Test
  void killOfSingleSessionLeavesWaitingCommitsToFence() throws Exception {
    promoteAndDisarm();
    try {
      ManagedServerFixture fencer = manage(db).awaitReachable();
      long before = fencer.facts().semiSync().releasedCommits();
      var commits = List.of(startBlockedCommit(client("app")));
      Connection readOnlySession = closeLater(db.connectAs(MANAGER));
      Thread.startVirtualThread(
          new FutureTask<>(() -> Rows.query(readOnlySession, "CALL mpp.fence_server(1)")));
      await("the flag waits", () -> db.countSessions("STATE = 'Waiting for backup lock'") == 1);
      Rows.query(closeLater(db.connectAs(MANAGER)), "CALL mpp.kill_sessions('0')");
      assertEquals(
          OptionalLong.of(before), fencer.fence(Duration.ofSeconds(30)).releasedBeforeFence());
      assertNoneAcknowledged(commits);
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  @Test
  void deadManRecordsCommitThatWasReleasedBeforeItsFence() throws Exception {
    promoteAndDisarm();
    try {
      ManagedServerFixture observer = manage(db).awaitReachable();
      OptionalLong expected = OptionalLong.of(observer.facts().semiSync().releasedCommits() + 1);
      CompletableFuture<Boolean> commit = startBlockedCommit(client("app"));
      await("the commit waits", () -> db.countSessions(WAITING_FOR_ACK) == 1);
      db.execute(
          "KILL QUERY "
              + db.queryValue(
                  "SELECT ID FROM information_schema.PROCESSLIST WHERE " + WAITING_FOR_ACK));
      commit.get(30, TimeUnit.SECONDS);
      db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
      await(
          "polls report the record",
          () -> observer.facts().deadMan().releasedBeforeFence().equals(expected));
    } finally {
      db.execute(DISABLE_SEMI_SYNC);
    }
  }

  private static void assertNoneAcknowledged(List<CompletableFuture<Boolean>> pendingCommits)
      throws Exception {
    for (CompletableFuture<Boolean> commit : pendingCommits) {
      assertFalse(commit.get(10, TimeUnit.SECONDS), "confirmed");
    }
  }
}
