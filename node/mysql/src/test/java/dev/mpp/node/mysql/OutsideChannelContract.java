package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.account.OutsideChannels;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.Connection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a server whose channel {@code feed} from an outside source follows the ACTIVE role. */
abstract class OutsideChannelContract extends RealServerTestBase {
  private static final String WAITING_APPLIER = "USER = 'system user' AND STATE LIKE '%sync ACK%'";

  ServerProcess source;
  ServerProcess db;
  ManagedServerFixture managed;
  private volatile OutsideChannels channels = OutsideChannels.NONE;
  private long epoch;
  private int lastRow;

  OutsideChannelContract() {
    super(seconds(60));
  }

  @BeforeEach
  void start() throws Exception {
    source = startPrepared(9, byFlavor("--gtid-domain-id=9", ""));
    source.execute("SET GLOBAL read_only = 0; CREATE TABLE app.feed (id INT PRIMARY KEY)");
    db = startPrepared(1);
    db.defineChannel("feed", source);
    setRole(false, false);
    managed = startManager().awaitReachable();
  }

  private ManagedServerFixture startManager() throws Exception {
    return manage(
        ServerOptions.of(db.address(), "orders", MANAGER, seconds(2))
            .withOutsideChannels(() -> channels));
  }

  private void setRole(boolean active, boolean paused) {
    channels = new OutsideChannels(List.of("feed"), active, paused);
  }

  final void promoteAndConfirm() {
    managed.promote(++epoch);
    setRole(true, false);
  }

  /** Polls while waiting, as a node does. */
  final void pollUntil(String description, Callable<Boolean> condition) throws Exception {
    await(
        description,
        () -> {
          managed.poll();
          return condition.call();
        });
  }

  final void assertRowArrives() throws Exception {
    source.execute("INSERT INTO app.feed VALUES (" + ++lastRow + ")");
    pollUntil(
        "row " + lastRow + " arrives",
        () -> db.evaluatesTrue("COUNT(*) FROM app.feed WHERE id = " + lastRow));
  }

  final ReplicationChannel channel() throws IOException {
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return session.query(c -> ReplicationChannel.readAll(c, session.dialect())).stream()
          .filter(ReplicationChannel::isNamed)
          .findFirst()
          .orElseThrow();
    }
  }

  private boolean isStopped() throws IOException {
    ReplicationChannel channel = channel();
    return !channel.isIoThreadStarted() && !channel.isSqlThreadRunning();
  }

  @Test
  void runsChannelOnlyOnActiveServer() throws Exception {
    promoteAndConfirm();
    assertRowArrives();
    managed.fence();
    setRole(false, false);
    pollUntil("the fence stops the channel", this::isStopped);

    db.controlChannel("START", "feed"); // As after a restart without skip-replica-start.
    pollUntil("a standby does not run the channel", this::isStopped);

    // Strict mode confirms the server as ACTIVE and keeps it read-only.
    managed.preparePromotion();
    setRole(true, true);
    assertRowArrives();
    managed.promote(++epoch);
    assertRowArrives();

    managed.awaitDeadMan();
    managed.close();
    await("the dead-man switch stops the channel", () -> db.isFenced() && isStopped());
  }

  @Test
  void restartsChannelAndReportsFailure() throws Exception {
    promoteAndConfirm();
    assertRowArrives();
    db.kill();
    setRole(false, false);
    managed.releaseDeadManLock();
    db.restart();
    managed.awaitDeadMan();
    promoteAndConfirm();
    assertRowArrives();

    db.execute("INSERT INTO app.feed VALUES (100)");
    source.execute("INSERT INTO app.feed VALUES (100)");
    managed.awaitFacts(
        "the conflict is reported",
        facts -> facts.vitals().login().problem().matches("(?s).*'feed'.*is stopped.*--reseed"));
    db.execute("DELETE FROM app.feed WHERE id = 100");
    assertRowArrives();
    managed.awaitFacts("the report ends", facts -> facts.vitals().login().problem().isEmpty());
  }

  /** The replica is gone, and the source has more to send after the commit that waits. */
  @Test
  void fencesServerWhoseApplierWaitsForAck() throws Exception {
    promoteAndConfirm();
    assertRowArrives();
    managed.setSemiSyncSource(true);
    source.execute("INSERT INTO app.feed VALUES (100); INSERT INTO app.feed VALUES (101)");
    pollUntil("the applier waits", () -> db.countSessions(WAITING_APPLIER) > 0);
    managed.fence();
    setRole(false, false);
    pollUntil("the channel stops", this::isStopped);
  }

  @Test
  void stopsApplierThatWaitsForAckAfterFence() throws Exception {
    managed.preparePromotion();
    setRole(true, false);
    assertRowArrives();
    managed.setSemiSyncSource(true);
    source.execute("INSERT INTO app.feed VALUES (100)");
    pollUntil("the applier waits", () -> db.countSessions(WAITING_APPLIER) > 0);
    managed.perform(ManagedServerFixture.FENCE, seconds(3));
    setRole(false, false);
    pollUntil("no applier is left", () -> db.countSessions("USER = 'system user'") == 0);
  }

  /** As after a dead-man fence, no poll has seen the read-only server before its STOP blocks. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void releasesStoppingApplierWithoutSuccessfulPoll(boolean listed) throws Exception {
    assumeTrue(db instanceof MariaDbProcess, "only MariaDB's polls wait for the binary log");
    db.execute("SET GLOBAL slave_parallel_threads = 4");
    managed.preparePromotion();
    setRole(true, false);
    assertRowArrives();
    managed.setSemiSyncSource(true);
    source.execute("INSERT INTO app.feed VALUES (100)");
    pollUntil("the applier waits", () -> db.countSessions(WAITING_APPLIER) > 0);
    source.execute("INSERT INTO app.feed VALUES (101)");
    await("a second commit locks the binary log", () -> db.countSessions("STATE = 'Commit'") > 0);
    managed.close();
    Thread.startVirtualThread(new FutureTask<>(this::stopChannelAsDefiner));
    await("STOP blocks", () -> db.countSessions("STATE LIKE 'Killing %'") > 0);

    channels = listed ? new OutsideChannels(List.of("feed"), false, false) : OutsideChannels.NONE;
    managed = startManager();
    pollUntil("no applier is left", () -> db.countSessions("USER = 'system user'") == 0);
  }

  @Test
  @Tag("safety-deadline")
  void deadManFencesInTimeDespiteParallelAppliersThatWaitForAcks() throws Exception {
    assumeTrue(db instanceof MariaDbProcess, "KILL does not end a waiting commit on MySQL");
    db.execute("SET GLOBAL slave_parallel_threads = 16");
    promoteAndConfirm();
    assertRowArrives();
    managed.awaitDeadMan();
    managed.setSemiSyncSource(true);
    for (int id = 100; id < 160; id++) {
      source.execute("INSERT INTO app.feed VALUES (" + id + ")");
    }
    pollUntil("the applier waits", () -> db.countSessions(WAITING_APPLIER) > 0);
    managed.close();
    Awaitility.await("the dead-man switch fences the server")
        .atMost(seconds(4))
        .until(db::isFenced);
  }

  /** The applier leads the group behind the client's, and commits again after the fence. */
  @Test
  void deadManRecordsCounterFromBeforeItKilledClientAndApplier() throws Exception {
    assumeTrue(db instanceof MariaDbProcess, "KILL does not end a waiting commit on MySQL");
    db.execute("SET GLOBAL slave_parallel_threads = 0");
    promoteAndConfirm();
    assertRowArrives();
    managed.awaitDeadMan();
    managed.setSemiSyncSource(true);
    OptionalLong expected = OptionalLong.of(managed.facts().semiSync().releasedCommits());
    Connection client = closeLater(db.connectAsApp());
    Thread.startVirtualThread(
        new FutureTask<>(() -> Rows.query(client, "INSERT INTO app.t (v) VALUES (1)")));
    await("the client waits", () -> db.countSessions("STATE LIKE '%sync ACK%'") > 0);
    for (int id = 100; id < 105; id++) {
      source.execute("INSERT INTO app.feed VALUES (" + id + ")");
    }
    await("the applier is queued", () -> db.countSessions("STATE = 'Commit'") > 0);
    managed.close();
    await("the dead-man switch fences the server", db::isFenced);

    setRole(false, false);
    managed = startManager();
    pollUntil("no applier is left", () -> db.countSessions("USER = 'system user'") == 0);
    managed.awaitFacts(
        "polls report the record", facts -> facts.deadMan().releasedBeforeFence().equals(expected));
  }

  private Object stopChannelAsDefiner() throws IOException {
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return session.query(c -> Rows.query(c, "CALL mpp.control_outside_channel('feed', 'stop')"));
    }
  }

  @Test
  void fencesServerWhoseApplierRunsLongStatement() throws Exception {
    promoteAndConfirm();
    assertRowArrives();
    sendLongStatement();
    managed.fence();
    setRole(false, false);
    pollUntil("the channel stops", this::isStopped);

    promoteAndConfirm();
    awaitSleepingApplier();
    managed.close();
    await("the dead-man switch fences the server", () -> db.isFenced() && isStopped());
    assertEquals(0, db.countRows("app.feed WHERE id >= 100"));
    assertFalse(
        hasAllTransactionsOfSource(), "the next ACTIVE server must fetch the statement again");
  }

  @Test
  void deadManSwitchKillsApplierOfUnlistedChannel() throws Exception {
    channels = OutsideChannels.NONE;
    managed.promote(++epoch);
    managed.awaitDeadMan();
    db.controlChannel("START", "feed");
    sendLongStatement();
    managed.close();
    await("the dead-man switch fences the server", db::isFenced);
    assertEquals(List.of(), db.queryRows("SELECT id FROM app.feed"));
  }

  @Test
  void listsDdlOfSourceAsRunningWork() throws Exception {
    promoteAndConfirm();
    assertRowArrives();
    try (Connection report = db.connectAsApp()) {
      Rows.query(report, "BEGIN; SELECT * FROM app.feed");
      source.execute("ALTER TABLE app.feed ADD COLUMN v INT");
      managed.awaitFacts(
          "the statement is listed",
          facts -> facts.vitals().activity().runningWork().startsWith("ALTER TABLE in session"));
    }
    managed.awaitFacts(
        "it is over", facts -> !facts.vitals().activity().runningWork().contains("in session"));
  }

  /** Inserts two rows, because MySQL completes a statement that is killed in its last SLEEP(). */
  private void sendLongStatement() throws Exception {
    source.execute(
        """
        SET binlog_format = STATEMENT;
        INSERT INTO app.feed SELECT n + SLEEP(IF(@@port = %d, 900, 0))
        FROM (SELECT 100 AS n UNION ALL SELECT 200) AS two_rows
        """
            .formatted(db.address().port()));
    awaitSleepingApplier();
  }

  private boolean hasAllTransactionsOfSource() throws Exception {
    return manage(db).executedGtids().contains(manage(source).executedGtids());
  }

  private void awaitSleepingApplier() throws Exception {
    pollUntil(
        "the applier runs the statement",
        () -> db.countSessions("USER = 'system user' AND STATE = 'User sleep'") == 1);
  }
}
