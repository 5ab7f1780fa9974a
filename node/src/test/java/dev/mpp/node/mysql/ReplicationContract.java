package dev.mpp.node.mysql;

import static dev.mpp.core.model.Acknowledge.ALWAYS;
import static dev.mpp.core.model.Acknowledge.NEVER;
import static dev.mpp.core.model.Acknowledge.ONCE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.SemiSync.Waiting;
import dev.mpp.core.model.Acknowledge;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.service.NodeWarnings;
import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.Removal;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Promotion and semi-synchronous commits, with a real pair. */
public abstract class ReplicationContract {
  private static final Duration POLL = Duration.ofMillis(1000);
  public static final Duration BUDGET = Duration.ofSeconds(10);

  public ServerProcess first;
  public ServerProcess second;
  public MySqlServer one;
  public MySqlServer two;

  public abstract ServerProcess start(int serverId) throws Exception;

  /**
   * {@link #first} restarted with a transaction in its relay log that is not applied.
   *
   * @param goal everything up to that transaction
   */
  public abstract void preparesAfterARestart(GtidSet goal) throws Exception;

  /** {@link #one} was fenced while commits waited for an acknowledgement. */
  public abstract void afterTheFence(Done fence) throws Exception;

  @BeforeEach
  void start() throws Exception {
    first = start(1);
    second = start(2);
    second.replicateFrom(first);
    first.replicateFrom(second);
    one = first.manage(POLL);
    two = second.manage(POLL);
    facts(one);
    facts(two);
  }

  @AfterEach
  void stop() {
    one.close();
    two.close();
    first.close();
    second.close();
  }

  public static ServerFacts facts(MySqlServer server) throws Exception {
    Eventually.within(
        Duration.ofSeconds(10),
        "a poll is answered",
        () -> server.poll() instanceof MySqlServer.Poll.Answered);
    return assertInstanceOf(MySqlServer.Poll.Answered.class, server.poll()).facts();
  }

  public static void promote(MySqlServer server, long epoch) {
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    Done promoted =
        server.perform(new ServerCommand.Open("orders", epoch, "site" + epoch, false), BUDGET);
    assertTrue(promoted.ok(), promoted.detail());
  }

  public static void ok(Done change) {
    assertTrue(change.ok(), change.detail());
  }

  /** One story: replicate, switch over, lose a server, come back; then what must be refused. */
  @Test
  void promotesWithEverythingAppliedAndComesBack() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    Done prepared;
    try (Writers writers = new Writers(first, 8)) {
      ServerFacts.Replication replication = facts(two).replication().orElseThrow();
      assertTrue(replication.receiverRunning() && replication.applierRunning());
      assertEquals(one.address().toString(), replication.source());
      assertEquals(
          Done.Outcome.FENCED,
          one.perform(new ServerCommand.Fence("switchover", false), BUDGET).outcome());
      var goal = facts(one).executed();
      Eventually.within(
          BUDGET,
          "all is received",
          () -> facts(two).replication().orElseThrow().received().contains(goal));
      long start = System.nanoTime();
      prepared = two.perform(new ServerCommand.Prepare(), BUDGET);
      Figures.note("prepare, ms", (System.nanoTime() - start) / 1_000_000);
      assertTrue(prepared.ok(), prepared.detail());
      assertTrue(prepared.executed().orElseThrow().contains(goal));
      assertTrue(facts(two).readOnly());
      writers.close();
      assertEquals(0, writers.missingOn(second).size());
    }
    one.dropDeadMan();
    promote(two, 2);
    ok(one.perform(new ServerCommand.StartReplication(), BUDGET));
    try (Writers writers = new Writers(second, 2)) {
      writers.close();
      var goal = facts(two).executed();
      Eventually.within(
          BUDGET, "the old source follows", () -> facts(one).executed().contains(goal));
      assertEquals(0, writers.missingOn(first).size());
    }
    ok(one.perform(new ServerCommand.StopReplication(), BUDGET));
    refusesABrokenApplier();
    comesBackWithARelayLog();
  }

  /**
   * Readers, a FLUSH behind them and a backup on the standby: an ALTER waits for the first two, the
   * opening for the last.
   */
  @Test
  void aPromotionEndsWhoeverHoldsItUp() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    try (Connection query = second.root();
        Connection flush = second.root();
        Connection idle = second.root();
        Connection backup = second.root()) {
      ask(idle, "START TRANSACTION; SELECT COUNT(*) FROM app.locks");
      Thread.ofVirtual().start(() -> silently(query, "SELECT SLEEP(60) FROM app.locks"));
      Thread.ofVirtual()
          .start(() -> silently(flush, "DO SLEEP(0.3); FLUSH LOCAL TABLES app.locks"));
      Eventually.within(
          BUDGET,
          "it waits",
          () ->
              second
                  .ask(
                      "SELECT COUNT(*) FROM information_schema.PROCESSLIST"
                          + " WHERE STATE LIKE 'Waiting for table %'")
                  .equals("1"));
      first.run(
          "ALTER TABLE app.locks ADD COLUMN more INT; INSERT INTO app.locks VALUES (80, 1, 1)");
      var goal = facts(one).executed();
      Eventually.within(
          BUDGET,
          "all is received",
          () -> facts(two).replication().orElseThrow().received().contains(goal));
      long start = System.nanoTime();
      Done prepared = two.perform(new ServerCommand.Prepare(), BUDGET);
      Figures.note("prepare behind readers' locks, ms", (System.nanoTime() - start) / 1_000_000);
      assertTrue(prepared.ok(), prepared.detail());
      assertTrue(prepared.executed().orElseThrow().contains(goal));
      assertTrue(prepared.ended().contains("root@"), prepared.ended());

      ask(backup, "FLUSH TABLES WITH READ LOCK");
      two.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
      Done promoted = two.perform(new ServerCommand.Open("orders", 2, "site2", false), BUDGET);
      assertTrue(promoted.ok(), promoted.detail());
      assertTrue(promoted.ended().contains("(session "), promoted.ended());
    }
  }

  /** Has {@link #first} receive from there, too, in a connection named {@code import}. */
  public abstract void importFrom(ServerProcess source) throws Exception;

  /** Replication writes on a read-only server: the next ACTIVE would lack what still arrives. */
  @Test
  void anImportEndsWithTheRole() throws Exception {
    promote(one, 1);
    second.run("SET GLOBAL read_only = 0");
    importFrom(second);
    second.run("INSERT INTO app.locks VALUES (92, 1)");
    Eventually.within(
        BUDGET,
        "it is imported",
        () -> first.ask("SELECT COUNT(*) FROM app.locks WHERE id = 92").equals("1"));
    Done fence = one.perform(new ServerCommand.Fence("test", false), BUDGET);
    assertEquals(Done.Outcome.FENCED, fence.outcome());
    assertTrue(
        fence.detail().contains("'import' from 127.0.0.1:" + second.address().port()),
        fence.detail());
    assertEquals(
        "0",
        first.ask(
            "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'system user'"));
  }

  private static void ask(Connection c, String sql) throws SQLException {
    try (Statement s = c.createStatement()) {
      s.execute(sql);
    }
  }

  private static void silently(Connection c, String sql) {
    try {
      ask(c, sql);
    } catch (SQLException e) {
      // Its session is ended.
    }
  }

  /**
   * The source's host is gone: its kernel answers nothing, and a connection attempt lasts a minute
   * ({@code slave_net_timeout}). What was received counts; nothing more can arrive.
   */
  @Test
  void aPromotionDoesNotWaitForASourceThatSwallowsPackets() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    first.run("INSERT INTO app.locks VALUES (79, 1)");
    var goal = facts(one).executed();
    Eventually.within(BUDGET, "it follows", () -> facts(two).executed().contains(goal));
    try (SilentHost gone = SilentHost.open()) {
      second.sourcePort(gone.port());
      Eventually.within(
          BUDGET, "it connects", () -> !facts(two).replication().orElseThrow().receiverRunning());
      long start = System.nanoTime();
      Done prepared = two.perform(new ServerCommand.Prepare(), BUDGET);
      promote(two, 2);
      long millis = (System.nanoTime() - start) / 1_000_000;
      Figures.note("promotion while connecting to a silent source, ms", millis);
      assertTrue(prepared.ok(), prepared.detail());
      assertTrue(prepared.executed().orElseThrow().contains(goal));
      assertTrue(millis < 5_000, millis + " ms");
    }
    Eventually.within(
        BUDGET,
        "the condemned receiver and the applier have ended",
        () ->
            facts(two)
                .replication()
                .filter(r -> !r.receiverRunning() && !r.applierRunning())
                .isPresent());
  }

  /** The source is lost while it sends a transaction: that is rolled back, and comes again. */
  @Test
  void nobodyWaitsForTheRestOfATransaction() throws Exception {
    promote(one, 1);
    first.run("CREATE TABLE app.wide (id INT PRIMARY KEY, v TEXT)");
    try (DelayingProxy line = new DelayingProxy(first.address().port())) {
      second.sourcePort(line.port());
      GtidSet confirmed = facts(one).executed();
      Eventually.within(BUDGET, "it follows", () -> facts(two).executed().contains(confirmed));
      line.darkAfter(200_000);
      first.run(
          "INSERT INTO app.wide WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r"
              + " WHERE n < 900) SELECT n, REPEAT('x', 1000) FROM r");
      String begun = "SELECT COUNT(*) FROM information_schema.INNODB_TRX WHERE trx_rows_modified";
      Eventually.within(
          BUDGET,
          "a part is applied",
          () -> {
            // INNODB_TRX shows what it did, until nobody has looked for 0.1 s.
            LockSupport.parkNanos(Duration.ofMillis(150).toNanos());
            return line.dark() && second.ask(begun).equals("1");
          });
      ok(two.perform(new ServerCommand.Prepare(), BUDGET));
      promote(two, 2);
      second.run("SET innodb_lock_wait_timeout = 5; INSERT INTO app.wide VALUES (1, 'new')");
      assertEquals("new", second.ask("SELECT GROUP_CONCAT(v) FROM app.wide"));
      assertEquals("", facts(two).replication().orElseThrow().error());
    }
  }

  /** Each row of the first transaction is looked for among all: another epoch would not help. */
  @Test
  void aLargeTransactionIsNamedAndGoesOn() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    first.run("CREATE TABLE app.nokey (a INT, b INT); INSERT INTO app.nokey VALUES (1, 1), (2, 2)");
    for (int rows = 2; rows < keylessRows(); rows *= 2) {
      first.run("INSERT INTO app.nokey SELECT a + " + rows + ", b FROM app.nokey");
    }
    var before = facts(one).executed();
    Eventually.within(
        Duration.ofSeconds(60), "it follows", () -> facts(two).executed().contains(before));
    first.run("UPDATE app.nokey SET b = b + 1");
    var goal = facts(one).executed();
    Eventually.within(
        Duration.ofSeconds(60),
        "all is received",
        () -> facts(two).replication().orElseThrow().received().contains(goal));
    Done prepared = two.perform(new ServerCommand.Prepare(), Duration.ofSeconds(4));
    assertFalse(prepared.ok());
    assertTrue(
        prepared
            .applies()
            .matches("applies a large transaction of .*app.* since \\d+ s \\(no primary key.*"),
        prepared.toString());
  }

  /** The ACTIVE confirms as soon as anybody acknowledges: with several replicas one may. */
  @Test
  void acknowledgesAsItIsTold() throws Exception {
    for (Acknowledge how : List.of(ALWAYS, NEVER, ONCE, NEVER, ALWAYS, ONCE)) {
      ok(two.perform(new ServerCommand.StartReplication(how), BUDGET));
      assertEquals(how == ALWAYS, facts(two).semiSync().replicaEnabled(), how.name());
      assertEquals(how != NEVER, facts(two).semiSync().acknowledging(), how.name());
      assertTrue(facts(two).replication().orElseThrow().receiverRunning());
    }
    promote(one, 1);
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    first.run("INSERT INTO app.locks VALUES (70, 0)");
    RelayLog log = facts(two).copying().relayLog();

    // Its session ends. It may come back by itself, and acknowledges nothing then.
    ok(one.perform(new ServerCommand.Acknowledged(Waiting.FOR_NOBODY), BUDGET));
    Eventually.within(BUDGET, "it notices", () -> !facts(two).semiSync().acknowledging());
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    CompletableFuture<Void> commit = insert(71);
    Eventually.within(BUDGET, "it waits", () -> facts(one).semiSync().waitingSessions() == 1);
    Eventually.within(BUDGET, "it is not counted", () -> facts(one).semiSync().clients() == 0);
    assertFalse(commit.isDone());

    // Called again: it does not acknowledge what it has from before.
    ok(two.perform(new ServerCommand.StartReplication(ONCE), BUDGET));
    ok(one.perform(new ServerCommand.Acknowledged(Waiting.ANEW), BUDGET));
    commit.get(BUDGET.toSeconds(), TimeUnit.SECONDS);
    insert(72).get(BUDGET.toSeconds(), TimeUnit.SECONDS);
    assertTrue(facts(one).semiSync().operational());
    assertEquals(1, facts(one).semiSync().clients());

    ok(two.perform(new ServerCommand.StopReceiver(), BUDGET));
    assertFalse(facts(two).receives());
    RelayLog stopped = facts(two).copying().relayLog();
    assertTrue(stopped.continues(log), log + " is gone: " + stopped);
    commit = insert(73);
    Eventually.within(BUDGET, "it waits", () -> facts(one).semiSync().waitingSessions() == 1);
    ok(one.perform(new ServerCommand.Acknowledged(false), BUDGET));
    commit.get(BUDGET.toSeconds(), TimeUnit.SECONDS);
  }

  /** {@code mpp release}: nobody calls it again when its one connection is lost. */
  @Test
  void whoWasCalledGoesOnAcknowledgingWithoutMpp() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(ONCE), BUDGET));
    promote(one, 1);
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    try (ServerSession source = administrator(first);
        ServerSession replica = administrator(second)) {
      assertTrue(Removal.waits(source));
      Removal removal = Removal.plan(replica, ServerProcess.MANAGER.user());
      assertTrue(removal.acknowledge(true));
      assertFalse(removal.acknowledge(true), "it may be run again");
    }
    Eventually.within(
        BUDGET,
        "it acknowledges",
        () -> facts(two).connected() && facts(one).semiSync().clients() > 0);
    ok(one.perform(new ServerCommand.Acknowledged(Waiting.FOR_NOBODY), BUDGET));
    insert(75).get(2 * BUDGET.toSeconds(), TimeUnit.SECONDS);
    assertTrue(facts(one).semiSync().operational());
  }

  private static ServerSession administrator(ServerProcess s) throws Exception {
    return ServerSession.open(
        s.address(), new Credentials("root", () -> ""), Duration.ofSeconds(10));
  }

  private CompletableFuture<Void> insert(int id) {
    return CompletableFuture.runAsync(
        () -> assertDoesNotThrow(() -> first.run("INSERT INTO app.locks VALUES (" + id + ", 0)")),
        Thread::startVirtualThread);
  }

  /** So many that their update takes a replica longer than 4 s. */
  protected abstract int keylessRows();

  private void refusesABrokenApplier() throws Exception {
    first.locally("INSERT INTO app.locks VALUES (77, 0)");
    ok(one.perform(new ServerCommand.StartReplication(), BUDGET));
    second.run("INSERT INTO app.locks VALUES (77, 1)");
    Eventually.within(
        BUDGET,
        "the applier breaks",
        () -> !facts(one).replication().orElseThrow().applierRunning());
    Done broken = one.perform(new ServerCommand.Prepare(), Duration.ofSeconds(2));
    assertFalse(broken.ok());
    assertFalse(broken.unapplied().isEmpty());
    assertTrue(broken.detail().contains("the applier says: "), broken.detail());
    assertEquals("", broken.applies(), "there is nothing to wait for");
    first.locally("DELETE FROM app.locks WHERE id = 77");
    ok(one.perform(new ServerCommand.StartReplication(), BUDGET));
    var goal = facts(two).executed();
    Eventually.within(BUDGET, "repaired", () -> facts(one).executed().contains(goal));
  }

  private void comesBackWithARelayLog() throws Exception {
    first.run(first.dialect("STOP SLAVE SQL_THREAD"));
    second.run("INSERT INTO app.locks VALUES (78, 1)");
    var goal = facts(two).executed();
    Eventually.within(
        BUDGET,
        "received, not applied",
        () -> facts(one).replication().orElseThrow().received().contains(goal));
    first.restart();
    facts(one);
    preparesAfterARestart(goal);
  }

  /** Somebody set a time-out: it waits again by the time of the poll, and its counter tells. */
  @Test
  void aSourceThatGaveUpWaitingInBetweenIsSeen() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    promote(one, 1);
    Eventually.within(
        BUDGET, "acknowledgements arrive", () -> facts(one).semiSync().clients() == 1);
    int before = facts(one).semiSync().givenUp();
    first.run(first.dialect("SET GLOBAL rpl_semi_sync_master_timeout = 300"));
    assertTrue(facts(one).semiSync().loose().endsWith("_timeout=300"));
    second.freeze();
    first.run("INSERT INTO app.locks VALUES (91, 1)");
    ServerFacts.SemiSync degraded = facts(one).semiSync();
    assertTrue(degraded.sourceEnabled() && !degraded.operational(), degraded.toString());
    assertEquals(before + 1, degraded.givenUp());
    second.thaw();
    Eventually.within(BUDGET, "it waits again", () -> facts(one).semiSync().operational());
    assertEquals(before + 1, facts(one).semiSync().givenUp(), "and that it did not is still seen");
  }

  /** What MPP says to do about a replica that it does not know, one for reports for example. */
  @Test
  void aReplicaThatAcknowledgesIsFoundAndStopped() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    promote(one, 1);
    Eventually.within(BUDGET, "it acknowledges", () -> facts(one).semiSync().clients() == 1);
    String warning =
        assertInstanceOf(PollResult.Healthy.class, new NodeWarnings(false).active(facts(one), 1))
            .warning();
    assertEquals(
        "127.0.0.1",
        first.ask(
            "SELECT SUBSTRING_INDEX(HOST, ':', 1) FROM information_schema.PROCESSLIST"
                + " WHERE COMMAND LIKE 'Binlog Dump%'"));
    second.run(warning.substring(warning.indexOf("SET GLOBAL")));
    Eventually.within(BUDGET, "it does no more", () -> facts(one).semiSync().clients() == 0);
    assertTrue(facts(two).replication().orElseThrow().receiverRunning(), "and still follows");
    ok(one.perform(new ServerCommand.Acknowledged(false), BUDGET));
  }

  @Test
  void aSemiSynchronousSourceAcknowledgesNothingThatIsOnOneServerOnly() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    assertEquals(
        "AFTER_SYNC", first.ask(first.dialect("SELECT @@global.rpl_semi_sync_master_wait_point")));
    promote(one, 1);
    Eventually.within(
        BUDGET,
        "acknowledgements arrive",
        () -> {
          ServerFacts.SemiSync s = facts(one).semiSync();
          return s.sourceEnabled() && s.operational() && s.clients() == 1;
        });
    try (Writers writers = new Writers(first, 8)) {
      second.freeze();
      Eventually.within(BUDGET, "commits wait", () -> facts(one).semiSync().waitingSessions() > 0);
      Done fence = one.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(3));
      assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
      Figures.note("fence with commits waiting for an acknowledgement, ms", fence.micros() / 1000);
      afterTheFence(fence);
      writers.close();
      second.thaw();
      Done prepared = two.perform(new ServerCommand.Prepare(), BUDGET);
      assertTrue(prepared.ok(), prepared.detail());
      assertEquals(0, writers.missingOn(second).size(), "acknowledged and lost");
    }
    // With nobody to acknowledge, the first commit does not end; that is said in time.
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    one.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    long start = System.nanoTime();
    Done alone =
        one.perform(new ServerCommand.Open("orders", 2, "site1", false), Duration.ofSeconds(1));
    long took = System.nanoTime() - start;
    assertFalse(alone.ok());
    assertTrue(alone.detail().matches(".*(has not ended|was not committed).*"), alone.detail());
    assertTrue(took < Duration.ofMillis(1500).toNanos(), took / 1_000_000 + " ms");
    Done after = one.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(3));
    assertEquals(Done.Outcome.FENCED, after.outcome(), after.detail());
    ok(one.perform(new ServerCommand.Acknowledged(false), BUDGET));
  }
}
