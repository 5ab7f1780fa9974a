package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.DeadManTimings;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.Blockers;
import dev.mpp.node.mysql.connection.Blockers.Kind;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The fence, the dead-man and making writable, with clients in the way. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class FenceContract {
  private static final Duration POLL = Duration.ofMillis(1000);

  /** ER_OPTION_PREVENTS_STATEMENT. */
  private static final int READ_ONLY = 1290;

  private static final Duration SLACK = Duration.ofMillis(100);
  public ServerProcess db;
  MySqlServer server;
  private long epoch;
  private final List<AutoCloseable> open = new ArrayList<>();

  public abstract ServerProcess start(int serverId) throws Exception;

  @BeforeAll
  void start() throws Exception {
    db = start(21);
  }

  @AfterAll
  void stop() {
    db.close();
  }

  @BeforeEach
  void manage() throws Exception {
    server = db.manage(POLL);
    Eventually.within(
        Duration.ofSeconds(10),
        "the server answers a poll",
        () -> server.poll() instanceof MySqlServer.Poll.Answered);
  }

  @AfterEach
  void release() throws Exception {
    server.close();
    db.run(db.setReadOnly());
    for (AutoCloseable o : open) {
      o.close();
    }
    open.clear();
  }

  private void hold(Duration howLong) {
    server.holdDeadManUntil(System.nanoTime() + howLong.toNanos());
  }

  void promote() {
    hold(Duration.ofSeconds(60));
    Done promoted =
        server.perform(
            new ServerCommand.Open("orders", ++epoch, "paris", false), Duration.ofSeconds(5));
    assertTrue(promoted.ok(), promoted.detail());
    Figures.note("makeWritable, us", promoted.micros());
  }

  boolean readOnly() {
    try {
      return db.ask("SELECT " + db.readOnly()).equals("1");
    } catch (SQLException e) {
      return false; // The dead-man kills an administrator who asks as well.
    }
  }

  private Blockers blockers(Blockers.Kind... kinds) throws Exception {
    Blockers blockers = new Blockers(db);
    open.add(blockers);
    for (Blockers.Kind kind : kinds) {
      blockers.stand(kind);
    }
    return blockers;
  }

  private Connection client(String user) throws SQLException {
    Connection c = db.connect(user, user.equals("root") ? "" : user);
    open.add(c);
    return c;
  }

  private static boolean alive(Connection c) {
    try (Statement s = c.createStatement()) {
      return s.execute("SELECT 1");
    } catch (SQLException e) {
      return false;
    }
  }

  /** A pool that came back to a fenced server has to look for the one that takes writes. */
  @Test
  void whoMayWriteAndIsIdleIsSentAway() throws Exception {
    db.locally(
        "CREATE USER IF NOT EXISTS reader@'%' IDENTIFIED BY 'reader'; GRANT SELECT, CREATE"
            + " TEMPORARY TABLES, LOCK TABLES, SHOW VIEW ON app.* TO reader@'%'; CREATE ROLE IF NOT"
            + " EXISTS clerks; GRANT INSERT ON app.t TO clerks; CREATE USER IF NOT EXISTS clerk@'%'"
            + " IDENTIFIED BY 'clerk'; GRANT clerks TO clerk@'%'; CREATE USER IF NOT EXISTS"
            + " caller@'%' IDENTIFIED BY 'caller'; GRANT EXECUTE ON app.* TO caller@'%'; CREATE"
            + " USER IF NOT EXISTS copier@'%' IDENTIFIED BY 'copier'; GRANT RELOAD, PROCESS ON *.*"
            + " TO copier@'%'; GRANT INSERT ON mysql.* TO copier@'%'");
    List<Connection> idle =
        List.of(client("app"), client("clerk"), client("caller"), client("root"));
    Connection reader = client("reader");
    Connection backup = client("copier");
    Connection report = client("app");
    report.setAutoCommit(false);
    try (Statement s = report.createStatement()) {
      s.execute("SELECT * FROM app.t");
    }
    ServerSession command =
        ServerSession.staying(
            db.address(), new Credentials("root", () -> ""), Duration.ofSeconds(5));
    open.add(command.connection());
    MySqlServer.SentAway first = server.sendAway(0, Duration.ofSeconds(5));

    Connection later = client("app");
    assertEquals(new MySqlServer.SentAway(true, first.upTo(), 4, 1, ""), first);
    assertTrue(idle.stream().noneMatch(FenceContract::alive));
    assertTrue(alive(reader), "may not write");
    assertTrue(alive(backup), "writes for itself only");
    assertTrue(alive(report), "has a transaction open");
    assertTrue(alive(command.connection()), "a command of mpp means this server");

    report.rollback();
    Eventually.within(
        Duration.ofSeconds(5),
        "the transaction has ended",
        () -> {
          // INNODB_TRX shows what it did, until nobody has looked for 0.1 s.
          LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
          return server.sendAway(first.upTo(), Duration.ofSeconds(5)).busy() == 0;
        });
    assertFalse(alive(report));
    assertTrue(alive(reader));
    assertTrue(alive(later), "it came afterwards");

    promote();
    assertFalse(server.sendAway(0, Duration.ofSeconds(5)).ok());
    assertTrue(alive(later), "the server takes writes");
  }

  /** Between its login and its lock it looks like any other client. */
  @Test
  void aCommandThatComesWhileClientsAreSentAwayKeepsItsSession() throws Exception {
    Credentials root = new Credentials("root", () -> "");
    Polls.answered(server);
    for (int i = 0; i < 40; i++) {
      long delay = i * 250_000L;
      var sent =
          CompletableFuture.supplyAsync(
              () -> {
                LockSupport.parkNanos(delay); // another instant of the login each time
                return server.sendAway(0, Duration.ofSeconds(5));
              });
      try (ServerSession command =
          ServerSession.staying(db.address(), root, Duration.ofSeconds(5))) {
        assertTrue(sent.join().ok(), sent.join().detail());
        assertTrue(alive(command.connection()), "login " + i);
      }
    }
  }

  @Test
  void whoTakesTheLocksOfOthersKeepsNoCommandOutAndNoClientHere() throws Exception {
    Connection idle = client("app");
    Connection thief = client("app");
    long own = Long.parseLong(Rows.value(thief, "SELECT CONNECTION_ID()"));
    for (long id = own - 20; id < own + 40; id++) {
      Rows.query(thief, "DO GET_LOCK('mpp_command_" + id + "', 0)");
    }
    Credentials root = new Credentials("root", () -> "");
    try (ServerSession command = ServerSession.staying(db.address(), root, Duration.ofSeconds(5))) {
      assertTrue(alive(command.connection()));
    }
    assertTrue(server.sendAway(0, Duration.ofSeconds(5)).ok());
    assertFalse(alive(idle));
  }

  /** Everything at once that lets others write. */
  private void blockers() throws Exception {
    blockers(
        Kind.LOCK_WAITER,
        Kind.FOR_UPDATE,
        Kind.LOCK_TABLES_WRITE,
        Kind.LONG_DML,
        Kind.DDL,
        Kind.XA_OPEN,
        Kind.WAITING_DDL);
  }

  /** One by one, each on a server that was just opened. */
  @ParameterizedTest
  @EnumSource
  void fencesPast(Kind kind) throws Exception {
    promote();
    Blockers blockers = blockers(kind);
    Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
    assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
    Figures.note("fence past " + kind + ", ms", fence.micros() / 1000);
    String at = db.ask("SELECT " + db.position());
    try (Statement late = blockers.client()) {
      SQLException refused =
          assertThrows(SQLException.class, () -> late.execute("INSERT INTO app.t (v) VALUES (1)"));
      assertEquals(READ_ONLY, refused.getErrorCode(), refused.getMessage());
    }
    assertEquals(at, db.ask("SELECT " + db.position()), "nothing was committed");
    assertEquals(
        fence.detail().contains("prepared XA"),
        kind == Kind.XA_PREPARED && db.commitsXaWhenReadOnly(),
        fence.detail());
    if (kind == Kind.XA_PREPARED) {
      promote();
      db.run("XA ROLLBACK 'half'");
    }
  }

  /** The smallest that a server can be told to take. */
  @Test
  void aServerForSmallPacketsIsPolledOpenedAndFenced() throws Exception {
    server.close();
    String usual = db.ask("SELECT @@global.max_allowed_packet");
    db.run("SET GLOBAL max_allowed_packet = 1024");
    try {
      server = db.manage(POLL);
      Eventually.within(
          Duration.ofSeconds(10),
          "the server answers a poll",
          () -> server.poll() instanceof MySqlServer.Poll.Answered);
      promote();
      Blockers unused = blockers(Kind.LONG_DML);
      Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
      assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
      assertTrue(readOnly());
    } finally {
      db.run("SET GLOBAL max_allowed_packet = " + usual);
    }
  }

  /**
   * Accounts that may pass the flag, on a family that lets them, keep a fence from being one, also
   * where their clients take a moment to come back.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 150})
  void anAdministratorWhoWritesOnIsStoppedOrNamed(int backAfterMillis) throws Exception {
    promote();
    Writers.Login slowly =
        () -> {
          LockSupport.parkNanos(Duration.ofMillis(backAfterMillis).toNanos());
          return db.root();
        };
    try (Writers writers = Writers.of(slowly, 4)) {
      long start = System.nanoTime();
      Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
      if (db.stopsAdministrators()) {
        assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
        assertTrue(writers.lastAck() - start - fence.micros() * 1000 < SLACK.toNanos());
      } else {
        assertEquals(Done.Outcome.FAILED, fence.outcome(), fence.detail());
        assertTrue(fence.detail().matches(".*root@\\S+ \\(session \\d+\\).*"), fence.detail());
      }
    }
    assertEquals(
        Done.Outcome.FENCED,
        server.perform(new ServerCommand.Fence("again", false), Duration.ofMillis(1500)).outcome());
  }

  /** MariaDB's KILL of one that sleeps, right after that of another one, may take 2 s. */
  @RepeatedTest(10)
  @Tag("nightly")
  void fencesPastManyThatSleep() throws Exception {
    promote();
    blockers(Kind.LONG_DML).sleep(20);
    Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
    assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
  }

  @Test
  void fencesUnderHardWritersAndBlockers() throws Exception {
    promote();
    blockers();
    try (Writers writers = new Writers(db, 20)) {
      long start = System.nanoTime();
      Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
      String at = db.ask("SELECT " + db.position());
      assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
      Figures.note("fence with 20 writers and blockers, ms", fence.micros() / 1000);
      long end = System.nanoTime();
      Eventually.within(
          Duration.ofSeconds(5), "time passes", () -> System.nanoTime() - end > 500_000_000L);
      assertEquals(at, db.ask("SELECT " + db.position()), "nothing was committed");
      long late = writers.lastAck() - (start + fence.micros() * 1000);
      Figures.note("last acknowledgement after FENCED, ms", late / 1_000_000);
      assertTrue(late < SLACK.toNanos(), late / 1_000_000 + " ms late");
      assertEquals(0, writers.missingOn(db).size());
    }
    Done again = server.perform(new ServerCommand.Fence("again", false), Duration.ofSeconds(1));
    assertEquals(Done.Outcome.FENCED, again.outcome());
    Figures.note("fence of a read-only server, ms", again.micros() / 1000.0);
  }

  @Test
  void fencesHardWriters() throws Exception {
    promote();
    try (Writers writers = new Writers(db, 20)) {
      long start = System.nanoTime();
      Done fence = server.perform(new ServerCommand.Fence("test", false), Duration.ofMillis(1500));
      assertEquals(Done.Outcome.FENCED, fence.outcome(), fence.detail());
      Figures.note("fence with 20 writers, ms", fence.micros() / 1000.0);
      Figures.note(
          "last acknowledgement after FENCED, ms",
          (writers.lastAck() - start - fence.micros() * 1000) / 1_000_000);
    }
  }

  @Test
  void aServerWhoseManagerDiesFencesItself() throws Exception {
    promote();
    blockers();
    try (Writers writers = new Writers(db, 10)) {
      server.close();
      long took = Eventually.within(Duration.ofSeconds(4), "the dead-man fences", this::readOnly);
      Figures.note("manager's sessions closed -> read-only, ms", took / 1_000_000);
      assertEquals(0, writers.missingOn(db).size());
    }
  }

  @Test
  void theRefresherStopsWhenItsTimeIsOver() throws Exception {
    promote();
    String position = db.ask("SELECT " + db.position());
    long until = System.nanoTime() + Duration.ofMillis(1500).toNanos();
    server.holdDeadManUntil(until);
    Eventually.within(Duration.ofSeconds(8), "the dead-man fences", this::readOnly);
    long after = System.nanoTime() - until;
    Figures.note("permitted time over -> read-only, ms", after / 1_000_000);
    assertTrue(after > 0, "fenced before its time");
    assertTrue(after < DeadManTimings.DEFAULT.total().toNanos(), after / 1_000_000 + " ms");
    Done late =
        server.perform(
            new ServerCommand.Open("orders", epoch, "paris", false), Duration.ofMillis(300));
    assertFalse(late.ok());
    assertTrue(readOnly());
    assertEquals(position, db.ask("SELECT " + db.position()), "the dead-man leaves no trace");
  }

  @Test
  void staysWritableWhileTheLockIsRefreshed() throws Exception {
    promote();
    long from = System.nanoTime();
    Eventually.within(
        Duration.ofSeconds(6),
        "three lock time-outs pass",
        () -> {
          hold(Duration.ofSeconds(2));
          assertFalse(readOnly());
          return System.nanoTime() - from > Duration.ofSeconds(5).toNanos();
        });
    server.dropDeadMan();
    long took = Eventually.within(Duration.ofSeconds(3), "the dead-man fences", this::readOnly);
    Figures.note("lock given up -> read-only, ms", took / 1_000_000);
  }

  @Test
  void nobodyMakesWritableWithoutTheLockOrWithAnOldEpoch() throws Exception {
    Done unasked =
        server.perform(
            new ServerCommand.Open("orders", epoch + 1, "paris", false), Duration.ofMillis(500));
    assertFalse(unasked.ok());
    assertTrue(unasked.detail().contains("not held"), unasked.detail());
    assertTrue(readOnly());

    // Another process of the manager: the session of any other account would be ended.
    Credentials manager = ServerProcess.MANAGER;
    try (Connection other = db.connect(manager.user(), manager.password().get());
        Statement s = other.createStatement()) {
      s.execute("DO GET_LOCK('mpp_lease', 0)");
      hold(Duration.ofSeconds(10));
      Done taken =
          server.perform(
              new ServerCommand.Open("orders", epoch + 1, "paris", false), Duration.ofMillis(500));
      assertFalse(taken.ok());
      assertTrue(taken.detail().contains("another session"), taken.detail());
      assertTrue(readOnly());
    }
    promote();
    server.perform(new ServerCommand.Fence("test", false), Duration.ofSeconds(1));
    Done old =
        server.perform(
            new ServerCommand.Open("orders", epoch - 1, "paris", false), Duration.ofSeconds(2));
    assertFalse(old.ok());
    assertTrue(old.detail().contains("later epoch"), old.detail());
    assertTrue(readOnly());
  }
}
