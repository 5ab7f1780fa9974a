package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.Acknowledge;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.Mpp;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.ServerCommand;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A source that is killed with unacknowledged commits truncates them when it restarts, and a
 * replica that has received them keeps them: no number of theirs may be given to another
 * transaction.
 */
class MariaDbJumpTest {
  private static final Duration POLL = Duration.ofMillis(1000);
  private static final Duration BUDGET = Duration.ofSeconds(10);
  private static final int UNACKNOWLEDGED = 3;
  private static final String STATE = "SELECT @@global.gtid_binlog_state";

  private static String[] options = {};
  private MariaDbProcess first;
  private MariaDbProcess second;
  private MySqlServer one;
  private MySqlServer two;

  /** The lines for the server's own configuration that {@code mpp mysql prepare} prints. */
  @BeforeAll
  static void configuration(@TempDir Path dir) throws Exception {
    try (MariaDbProcess server = MariaDbProcess.start(1);
        MariaDbProcess other = MariaDbProcess.start(2)) {
      Mpp.Result printed =
          new Mpp(dir, server, other).asRoot("mysql", "prepare", server.address().toString());
      options =
          printed
              .out()
              .lines()
              .dropWhile(l -> !l.contains("once MPP manages it"))
              .skip(1)
              .takeWhile(l -> l.startsWith("    "))
              .map(l -> "--" + l.strip().replaceFirst(" +#.*", "").replace('_', '-'))
              .toArray(String[]::new);
    }
  }

  @BeforeEach
  void start() throws Exception {
    first = MariaDbProcess.start(1, options);
    second = MariaDbProcess.start(2, options);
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

  private static ServerFacts facts(MySqlServer server) throws Exception {
    Eventually.within(
        Duration.ofSeconds(10),
        "a poll is answered",
        () -> server.poll() instanceof MySqlServer.Poll.Answered);
    return assertInstanceOf(MySqlServer.Poll.Answered.class, server.poll()).facts();
  }

  private static Done open(MySqlServer server, long epoch) {
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    return server.perform(new ServerCommand.Open("orders", epoch, "site" + epoch, false), BUDGET);
  }

  private static void promote(MySqlServer server, long epoch) {
    Done promoted = open(server, epoch);
    assertTrue(promoted.ok(), promoted.detail());
  }

  private static void ok(Done change) {
    assertTrue(change.ok(), change.detail());
  }

  private static void fence(MySqlServer server) {
    Done fence = server.perform(new ServerCommand.Fence("test", false), BUDGET);
    assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
    server.dropDeadMan();
  }

  /** Somebody took the line with the role from the page, and not the one that goes with it. */
  @Test
  void whatWasConfirmedOutlivesACrashAlsoWhereTheFileSaysFlushOne() throws Exception {
    first.run("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    promote(one, 1);
    first.run("INSERT INTO app.t (v) VALUES (1)");
    first.kill();
    first.restart();
    assertEquals("1", first.ask("SELECT COUNT(*) FROM app.t"));

    // The line may be in the file without the running server knowing.
    second.run("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    ok(two.perform(new ServerCommand.Acknowledged(true), BUDGET));
    assertEquals("3", second.ask("SELECT @@global.innodb_flush_log_at_trx_commit"));
    assertEquals("", facts(two).copying().volatileBy());

    second.run("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    assertEquals(
        "innodb_flush_log_at_trx_commit=1 with init-rpl-role=SLAVE: set 3",
        facts(two).copying().volatileBy());
  }

  /** The highest number in a list of GTIDs. */
  private static long number(String state) {
    return GtidSet.parse(state).advance();
  }

  /**
   * The source dies with commits that wait for an acknowledgement; the replica has them. It says
   * nothing because it is told not to, as if its words were lost on the way. Returns the number of
   * the last.
   */
  private long losesATail() throws Exception {
    second.run("SET GLOBAL rpl_semi_sync_slave_enabled = OFF");
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    first.run("INSERT INTO app.t (v) VALUES (1)");
    long before = number(first.ask(STATE));
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    List<Future<?>> clients = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < UNACKNOWLEDGED; i++) {
        clients.add(
            threads.submit(
                () -> {
                  try (Connection app = first.app();
                      Statement s = app.createStatement()) {
                    return s.executeUpdate("INSERT INTO app.t (v) VALUES (2)");
                  }
                }));
      }
      // The first group of commits holds up the next: at least its transactions are there.
      Eventually.within(BUDGET, "the replica has them", () -> number(second.ask(STATE)) > before);
      first.kill();
      for (Future<?> client : clients) {
        assertThrows(Exception.class, client::get, "acknowledged");
      }
    }
    long tail = number(second.ask(STATE));
    first.restart();
    facts(one);
    assertEquals(before, number(first.ask(STATE)), "the tail is truncated");
    return tail;
  }

  /** It would drop them, as they have its own server_id, and go on as if it had them. */
  @ParameterizedTest
  @EnumSource(Acknowledge.class)
  void whoLostATailGetsItBackFromTheNextActive(Acknowledge how) throws Exception {
    long unused = losesATail();
    fence(one);
    first.run("SET GLOBAL rpl_semi_sync_slave_enabled = OFF");
    ok(two.perform(new ServerCommand.Prepare(), BUDGET));
    promote(two, 2);
    second.run("INSERT INTO app.t (v) VALUES (3)");
    GtidSet active = facts(two).executed();
    ok(one.perform(new ServerCommand.StartReplication(how, Optional.of(active)), BUDGET));
    Eventually.within(
        BUDGET, "it follows", () -> first.ask("SELECT MAX(v) FROM app.t").equals("3"));
    String rows = "SELECT GROUP_CONCAT(v ORDER BY v) FROM app.t";
    assertEquals(second.ask(rows), first.ask(rows));
    assertTrue(first.ask(rows).contains("2"), first.ask(rows));
    assertEquals(how == Acknowledge.ALWAYS, facts(one).semiSync().replicaEnabled());
  }

  @Test
  void afterATruncationTheReplicaThatHasTheTailIsSeenToHaveDiverged() throws Exception {
    long tail = losesATail();
    long kept = number(first.ask(STATE));
    Eventually.within(BUDGET, "it is opened again", () -> open(one, 2).ok());
    assertTrue(number(first.ask(STATE)) >= tail + 999_000, first.ask(STATE));
    for (int i = 0; i < 2 * UNACKNOWLEDGED; i++) {
      first.run("INSERT INTO app.t (v) VALUES (3)");
    }
    // As MPP does it: the source waits for a replica only once that follows closely.
    second.run("SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    // It connects, and is refused when it asks for its position: for an instant both threads run.
    Done unused = two.perform(new ServerCommand.StartReplication(), Duration.ofSeconds(2));
    Eventually.within(
        BUDGET, "it is refused", () -> facts(two).replication().orElseThrow().diverged());
    ServerFacts.Replication seen = facts(two).replication().orElseThrow();
    assertFalse(seen.receiverRunning());
    assertTrue(seen.diverged() && seen.error().contains("0-1-" + tail), seen.error());
    assertTrue(seen.received().advance() < facts(one).executed().advance());
    assertEquals("0", second.ask("SELECT COUNT(*) FROM app.t WHERE v = 3"));
    // Numbers alone do not show it: the first one's are higher. The noted gap does.
    assertTrue(number(first.ask(STATE)) > number(second.ask(STATE)));
    assertFalse(facts(one).executed().contains(facts(two).executed()));
    assertEquals(
        "0-1-" + (kept + 1) + ".." + tail,
        facts(two).executed().missingFrom(facts(one).executed()));
  }

  /** What the test above is for: the same without the jump. */
  @Test
  void openedByPlainSqlTheServerGivesTheNumbersAgainAndNothingShowsIt() throws Exception {
    long tail = losesATail();
    first.run("SET GLOBAL event_scheduler = OFF");
    first.run("SET GLOBAL read_only = 0");
    while (number(first.ask(STATE)) <= tail) {
      first.run("INSERT INTO app.t (v) VALUES (3)");
    }
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    var goal = facts(one).executed();
    Eventually.within(BUDGET, "it follows", () -> facts(two).executed().contains(goal));
    assertEquals(first.ask(STATE), second.ask(STATE));
    assertFalse(
        first
            .ask("SELECT COUNT(*) FROM app.t WHERE v = 3")
            .equals(second.ask("SELECT COUNT(*) FROM app.t WHERE v = 3")),
        "the same numbers, other rows");
  }

  @Test
  void everyOpeningMovesOnFarBeyondWhatTheServerHasSeen() throws Exception {
    assertEquals("", first.ask(STATE));
    promote(one, 1);
    // The jump and the canary.
    assertEquals("0-1-1000002", first.ask(STATE));
    fence(one);
    promote(one, 1);
    assertEquals("0-1-2000004", first.ask(STATE));
    fence(one);
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    var goal = facts(one).executed();
    Eventually.within(BUDGET, "it follows", () -> facts(two).executed().contains(goal));
    promote(two, 2);
    assertEquals("0-1-2000004,0-2-3000007", second.ask(STATE));
    ok(one.perform(new ServerCommand.StartReplication(), BUDGET));
    var there = facts(two).executed();
    Eventually.within(
        BUDGET, "the gap is no obstacle", () -> facts(one).executed().contains(there));
    fence(two);
    // A server made from a copy: its binary log is empty, its position is not.
    ok(one.perform(new ServerCommand.StopReplication(), BUDGET));
    first.run("RESET MASTER");
    first.run("SET GLOBAL gtid_slave_pos = '0-2-5000000000'");
    promote(one, 3);
    assertEquals("0-1-5001000004", first.ask(STATE));
  }

  /** Its numbers began anew, below those of the replica, and soon they would have looked alike. */
  @Test
  void afterAResetOfTheBinaryLogItIsOpenedBeyondWhatAnyReplicaHas() throws Exception {
    promote(one, 1);
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    first.run("INSERT INTO app.t (v) VALUES (1)");
    var goal = facts(one).executed();
    Eventually.within(BUDGET, "it follows", () -> facts(two).executed().contains(goal));
    first.run("RESET MASTER");
    first.run("INSERT INTO app.t (v) VALUES (2)");
    fence(one);
    promote(one, 2);
    assertTrue(number(first.ask(STATE)) > 1_000_000_000_000L, first.ask(STATE));
    assertFalse(facts(one).executed().contains(facts(two).executed()), second.ask(STATE));
    fence(one);
    promote(one, 3);
    assertTrue(number(first.ask(STATE)) < 1_000_010_000_000L, "once is enough");
  }

  @Test
  void withoutTheJumpNothingIsOpened() throws Exception {
    second.run(
        "SET SESSION sql_log_bin = 0; DROP PROCEDURE mpp.jump; DROP PROCEDURE mpp.open_server");
    Done refused = open(two, 1);
    assertFalse(refused.ok());
    assertTrue(refused.detail().contains("prepare"), refused.detail());
    assertTrue(facts(two).readOnly());
    assertEquals("", second.ask(STATE));
    two.close();
    two = second.manage(POLL); // a session looks for it until it has seen it
    assertFalse(facts(two).deadMan(), "it shows before it is needed");
    // Where waiting for an acknowledgement is left on, the jump waits too, and no client gets in.
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    one.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    Done alone =
        one.perform(new ServerCommand.Open("orders", 1, "site1", false), Duration.ofSeconds(1));
    assertFalse(alone.ok());
    assertTrue(alone.detail().contains("has not ended"), alone.detail());
    assertTrue(facts(one).readOnly());
    ok(one.perform(new ServerCommand.Acknowledged(false), BUDGET));
    Eventually.within(BUDGET, "and it opens later", () -> open(one, 2).ok());
  }

  @Test
  void theManagerItselfCannotChooseNumbers() throws Exception {
    String url =
        "jdbc:mysql://" + first.address() + "/?sslMode=DISABLED&allowPublicKeyRetrieval=true";
    try (Connection manager =
            DriverManager.getConnection(
                url, MariaDbProcess.MANAGER.user(), MariaDbProcess.MANAGER.password().get());
        Statement s = manager.createStatement()) {
      SQLException set =
          assertThrows(SQLException.class, () -> s.execute("SET SESSION gtid_seq_no = 5"));
      assertTrue(set.getMessage().contains("BINLOG REPLAY"), set.getMessage());
      SQLException call =
          assertThrows(SQLException.class, () -> s.execute("CALL mpp.jump('orders', 1, 'site1')"));
      assertTrue(call.getMessage().contains("denied"), call.getMessage());
    }
    assertEquals("", first.ask(STATE));
  }
}
