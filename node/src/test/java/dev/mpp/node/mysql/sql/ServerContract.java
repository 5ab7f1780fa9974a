package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.Figures;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.Polls;
import dev.mpp.node.mysql.Renewals;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.check.ServerSession;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Polling, the tripwire, and that looking leaves no trace. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ServerContract {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration BEAT = Duration.ofMillis(500);

  public ServerProcess db;
  MySqlServer server;

  /** An id from before: the tripwire of an earlier test may be there for some seconds. */
  private long before;

  public abstract ServerProcess start(int serverId) throws Exception;

  @BeforeAll
  void start() throws Exception {
    db = start(11);
  }

  @AfterAll
  void stop() {
    db.close();
  }

  @BeforeEach
  void manage() throws Exception {
    if (!db.isAlive()) {
      db.restart(); // A test that kills it failed.
    }
    before = Long.parseLong(db.ask("SELECT CONNECTION_ID()"));
    server = db.manage(POLL);
    awaitAnswer();
  }

  @AfterEach
  void release() {
    server.close();
  }

  private ServerFacts awaitAnswer() throws Exception {
    Eventually.within(
        Duration.ofSeconds(5),
        "the server answers a poll",
        () -> server.poll() instanceof MySqlServer.Poll.Answered);
    return facts();
  }

  public MySqlServer managed() {
    return server;
  }

  public ServerFacts facts() {
    return assertInstanceOf(MySqlServer.Poll.Answered.class, server.poll()).facts();
  }

  @Test
  void readsTheFactsAndLeavesNoTrace() throws Exception {
    String before = db.ask("SELECT " + db.position());
    ServerFacts facts = facts();
    assertEquals(db.ask("SELECT @@version"), facts.version());
    assertTrue(facts.readOnly());
    assertEquals(Optional.empty(), facts.replication());
    assertEquals(new ServerFacts.SemiSync(false, 0, 0, false, true), facts.semiSync());
    Eventually.within(Duration.ofSeconds(8), "the dead-man runs", () -> facts().deadMan());

    db.run("SET GLOBAL event_scheduler = OFF");
    assertFalse(facts().deadMan());
    db.run("SET GLOBAL event_scheduler = ON");

    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(3).toNanos());
    Eventually.within(
        Duration.ofSeconds(2),
        "the lock is held",
        () -> !db.ask("SELECT IS_USED_LOCK('mpp_lease')").isEmpty());
    assertTrue(server.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(1)).ok());
    try (Connection root = db.root()) {
      // Running it again is allowed, over the root account and while the server is read-only.
      db.prepareSql().apply(root);
    }
    assertEquals(before, db.ask("SELECT " + db.position()));
    measurePolls();
  }

  /**
   * A nightly backup on a standby: MariaDB's scheduler waits for its lock, so that the dead-man
   * does not run. The standby takes over all the same, and ends that lock.
   */
  @Test
  void aBackupsLockKeepsNoStandbyFromTakingOver() throws Exception {
    Eventually.within(Duration.ofSeconds(8), "the dead-man runs", () -> facts().deadMan());
    try (Connection backup = db.root();
        Statement s = backup.createStatement()) {
      s.execute("FLUSH TABLES WITH READ LOCK");
      long begin = System.nanoTime();
      while (System.nanoTime() - begin < Duration.ofSeconds(9).toNanos()) {
        ServerFacts facts = facts();
        assertTrue(facts.deadMan(), "the dead-man counts while a lock holds it up");
        assertEquals("", facts.vitals().unable());
        TimeUnit.MILLISECONDS.sleep(250);
      }
      server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
      // A promotion tries twice: on a busy machine the first look at who is in the way comes late.
      MySqlServer.Done opened = open();
      opened = opened.ok() ? opened : open();
      assertTrue(opened.ok(), opened.detail());
    }
    Eventually.within(Duration.ofSeconds(10), "the dead-man runs", () -> facts().deadMan());
    assertTrue(server.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(5)).ok());
  }

  private MySqlServer.Done open() {
    return server.perform(
        new ServerCommand.Open("orders", 1, "site1", false), Duration.ofSeconds(10));
  }

  /** What a clock that is set back does to the scheduler: its next run lies in the future. */
  @Test
  void aDeadManThatSleepsIsWoken() throws Exception {
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    Eventually.within(
        Duration.ofSeconds(5),
        "the lock is held",
        () -> !db.ask("SELECT IS_USED_LOCK('mpp_lease')").isEmpty());
    db.run("SET GLOBAL read_only = 0");
    Eventually.within(Duration.ofSeconds(10), "the dead-man runs", () -> facts().deadMan());
    db.run(
        "SET SESSION sql_log_bin = 0; ALTER EVENT mpp.dead_man ON SCHEDULE EVERY 1 SECOND STARTS"
            + " NOW() + INTERVAL 1 HOUR");
    Eventually.within(Duration.ofSeconds(15), "MPP sees it", () -> !facts().deadMan());
    Eventually.within(Duration.ofSeconds(15), "and wakes it", () -> facts().deadMan());
    assertTrue(server.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(5)).ok());
  }

  /** Summer time ends in the zone of whoever runs the file by hand. */
  @Test
  void whatASessionBringsAlongDoesNotStay() throws Exception {
    try (Connection root = db.root();
        Statement s = root.createStatement()) {
      s.execute("SET time_zone = '+05:00', sql_mode = 'ANSI', autocommit = 0");
      s.execute("SET NAMES latin1");
      db.prepareSql().apply(root);
    }
    assertEquals(
        "+00:00 STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION utf8mb4 utf8mb4_general_ci",
        db.ask(
            "SELECT CONCAT_WS(' ', TIME_ZONE, SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION)"
                + " FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'mpp'"));
    assertEquals(
        "1",
        db.ask(
            "SELECT COUNT(DISTINCT SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION)"
                + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'"));
  }

  /** Global settings that MPP's sessions begin with, beside those that both families have. */
  public abstract List<String> strangeSettings();

  /** Whatever an administrator has set for every client: MPP's sessions set what they rely on. */
  @Test
  void aServerWithStrangeSettingsIsOpenedAndFenced() throws Exception {
    List<String> strange =
        new ArrayList<>(
            List.of(
                "autocommit = 0",
                "completion_type = 2",
                "group_concat_max_len = 4",
                "max_join_size = 1",
                "sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH'",
                "wait_timeout = 1"));
    strange.addAll(strangeSettings());
    for (String s : strange) {
      db.run("SET GLOBAL " + s);
    }
    try (MySqlServer anew = db.manage(POLL, BEAT);
        Renewals renewals = new Renewals(anew)) {
      // Not a limit that would show by itself: the driver's own statements at a login come first.
      try (var session = ServerSession.open(db.address(), ServerProcess.MANAGER, POLL)) {
        String limit = session.dialect().either("max_statement_time", "max_execution_time");
        assertEquals("1", Rows.value(session.connection(), "SELECT @@session." + limit + " = 0"));
      }
      Polls.answered(anew);
      MySqlServer.Done opened =
          anew.perform(new ServerCommand.Open("orders", 1, "site1", true), Duration.ofSeconds(10));
      assertTrue(opened.ok(), opened.detail());
      assertTrue(anew.perform(new ServerCommand.Acknowledged(true), Duration.ofSeconds(5)).ok());
      assertTrue(anew.perform(new ServerCommand.Acknowledged(false), Duration.ofSeconds(5)).ok());
      Polls.until(anew, ServerFacts.Commits.Outcome.DONE);
      assertTrue(anew.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(5)).ok());
    } finally {
      for (String s : strange) {
        db.run("SET GLOBAL " + s.replaceAll(" = .*", " = DEFAULT"));
      }
    }
  }

  @Test
  void connectionsAreCountedBesideThePoll() throws Exception {
    try (MySqlServer counting = db.manage(POLL, BEAT);
        Connection app = db.app()) {
      int limit = Integer.parseInt(db.ask("SELECT @@global.max_connections"));
      Eventually.within(
          Duration.ofSeconds(10),
          "they are counted",
          () -> {
            ServerFacts.Vitals v = Polls.answered(counting).vitals();
            return v.connections() > 1 && v.connectionLimit() == limit && !v.exhausted();
          });
      assertTrue(app.isValid(1));
    }
  }

  /** The parameters of {@code mpp.open_server} on this family, which let it open. */
  public abstract String openParameters();

  @Test
  void thePasswordAloneIsWorthWhatTheDocumentationSays() throws Exception {
    server.close(); // nobody holds the server, and nobody closes it
    StolenPassword.isWorthWhatThePageSays(db, openParameters());
    db.run(db.setReadOnly());
  }

  /** As before its SQL was run, or that of a later version. */
  @Test
  void aServerWithoutTheRightToTheTableIsPolledAndSaysWhatItLacks() throws Exception {
    try (MySqlServer old = db.manage(POLL, BEAT)) {
      db.locally("REVOKE SELECT ON mpp.canary FROM mpp@'%'");
      try {
        awaitDetail(
            old, "run mpp mysql prepare for this server (error 1142: SELECT command denied");
        assertTrue(Polls.answered(old).vitals().connectionLimit() > 0);
      } finally {
        db.locally("GRANT SELECT ON mpp.canary TO mpp@'%'");
      }
      Eventually.within(
          Duration.ofSeconds(10),
          "all is well",
          () -> Polls.answered(old).vitals().commits().equals(ServerFacts.Commits.NONE));
    }
  }

  private static void awaitDetail(MySqlServer server, String text) throws Exception {
    Eventually.within(
        Duration.ofSeconds(10),
        "it says " + text,
        () -> Polls.answered(server).vitals().commits().detail().contains(text));
  }

  private void measurePolls() {
    long[] micros = new long[500];
    for (int i = 0; i < micros.length; i++) {
      long start = System.nanoTime();
      facts();
      micros[i] = (System.nanoTime() - start) / 1000;
    }
    Arrays.sort(micros);
    Figures.note("poll idle us p50/p99/max", micros[250] + "/" + micros[495] + "/" + micros[499]);
  }

  @Test
  void aFrozenServerCostsAPollNoMoreThanItsTimeout() throws Exception {
    db.freeze();
    long worst = 0;
    for (int i = 0; i < 6; i++) {
      long start = System.nanoTime();
      MySqlServer.Poll.ConnectFailed failed =
          assertInstanceOf(MySqlServer.Poll.ConnectFailed.class, server.poll());
      worst = Math.max(worst, System.nanoTime() - start);
      assertTrue(LinkException.timedOut(failed.trouble()), failed.error());
    }
    Figures.note("poll of a frozen server, worst of 6, ms", worst / 1_000_000);
    assertTrue(worst < POLL.plusMillis(150).toNanos(), worst / 1_000_000 + " ms");
    long start = System.nanoTime();
    MySqlServer.Done fence =
        server.perform(new ServerCommand.Fence("frozen", false), Duration.ofSeconds(1));
    long took = System.nanoTime() - start;
    assertEquals(MySqlServer.Done.Outcome.FAILED, fence.outcome(), fence.detail());
    assertTrue(took < Duration.ofMillis(1150).toNanos(), took / 1_000_000 + " ms");
    db.thaw();
    awaitAnswer();
    Eventually.within(
        Duration.ofSeconds(15), // a session in SLEEP() looks for its client every 5 s
        "no pile of sessions",
        () ->
            Integer.parseInt(
                    db.ask(
                        "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER='mpp' AND ID > "
                            + before))
                <= 6);
  }

  @Test
  void theTripwireTellsOfAKilledServerAtOnceAndOnlyThen() throws Exception {
    AtomicInteger told = new AtomicInteger();
    CountDownLatch lost = new CountDownLatch(1);
    long[] at = new long[1];
    server.onConnectionLost(
        () -> {
          at[0] = System.nanoTime();
          told.incrementAndGet();
          lost.countDown();
        });
    awaitTripwire();
    db.run("KILL QUERY " + tripwire());
    awaitTripwire();
    assertEquals(0, told.get());

    long start = System.nanoTime();
    db.kill();
    assertTrue(lost.await(2, TimeUnit.SECONDS));
    Figures.note("tripwire after SIGKILL, ms", (at[0] - start) / 1_000_000);
    assertTrue(at[0] - start < Duration.ofMillis(300).toNanos(), "told late");
    long asked = System.nanoTime();
    assertEquals(
        PollTrouble.REFUSED,
        assertInstanceOf(MySqlServer.Poll.ConnectFailed.class, server.poll()).trouble());
    Figures.note("poll of a killed server, ms", (System.nanoTime() - asked) / 1_000_000);

    MySqlServer.Done down =
        server.perform(new ServerCommand.Fence("killed", false), Duration.ofSeconds(1));
    assertEquals(MySqlServer.Done.Outcome.DOWN, down.outcome(), down.detail());
    Figures.note("fence of a killed server, ms", down.micros() / 1000);

    // The poll was refused before: a fence need not wait for a second refusal of its own, and one
    // on behalf of another site does not at all.
    Eventually.within(
        Duration.ofSeconds(10),
        "a fence that is done at the first refusal",
        () ->
            server.perform(new ServerCommand.Fence("killed", false), Duration.ofSeconds(1)).micros()
                < 90_000);
    Eventually.within(
        Duration.ofSeconds(10),
        "another site's fence that is done at the first refusal",
        () ->
            server
                    .perform(new ServerCommand.Fence("released", true), Duration.ofSeconds(1))
                    .micros()
                < 90_000);

    db.restart();
    before = 0;
    awaitAnswer();
    awaitTripwire();
    assertEquals(1, told.get());
  }

  private String tripwire() throws Exception {
    return db.ask(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP(60)%' AND ID > "
            + before);
  }

  private void awaitTripwire() throws Exception {
    Eventually.within(
        Duration.ofSeconds(5),
        "the tripwire is armed",
        () -> {
          facts();
          return !tripwire().isEmpty();
        });
  }
}
