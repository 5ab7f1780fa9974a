package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.mysql.admin.TakeBack;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.tls.PeerRule;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A former ACTIVE comes back with transactions of its own: they are found, never merged, and taken
 * back; or the server gets a copy of the data. What it has afterwards the servers themselves say.
 */
public abstract class DivergenceContract {
  protected static final Duration BUDGET = Duration.ofSeconds(20);

  /** A column of each kind, and a table without a key. */
  private static final String TABLES =
      "CREATE TABLE app.kinds (a TINYINT UNSIGNED, b VARCHAR(20) CHARACTER SET latin1,"
          + " c DECIMAL(20,5), d DATETIME(3), e TIMESTAMP(6) NULL, f DATE, g TIME(2), h YEAR,"
          + " i ENUM('x','y'), j SET('p','q','r'), k BIT(10), l BLOB, m DOUBLE, n BIGINT UNSIGNED,"
          + " o VARCHAR(300) CHARACTER SET utf8mb4, p TEXT, q JSON, r FLOAT, s CHAR(70),"
          + " PRIMARY KEY (a, b)); CREATE TABLE app.nokey (a INT, b VARCHAR(9))";

  private static final String ROW =
      "INSERT INTO app.kinds VALUES (%d, 'Grüße', -1234567.5, '2026-03-29 02:30:00.123',"
          + " '2026-10-25 00:30:00.123456', '2026-02-28', '-12:34:56.78', 2026, 'y', 'p,r', 517,"
          + " x'00ff27', 1e-300, 18446744073709551615, 'it''s \\\\ 😀', REPEAT('long', 200),"
          + " '{\"k\": [1, null]}', 1.5, 'pad')";

  private static final String MANAGED =
      "replication: managed\n    replication-account: {user: repl, password-file: repl, tls: false}";

  @TempDir private Path dir;
  protected ServerProcess first;
  protected ServerProcess second;
  protected MySqlServer one;
  protected MySqlServer two;
  protected Mpp mpp;

  /** What the first has and the second lacks. */
  protected String lost = "";

  protected abstract ServerProcess start(int serverId) throws Exception;

  /** The first is ACTIVE, the second follows; then the second misses what the first still does. */
  @BeforeEach
  void start() throws Exception {
    first = start(1);
    second = start(2);
    second.replicateFrom(first);
    first.replicateFrom(second);
    one = first.manage(Duration.ofSeconds(1));
    two = second.manage(Duration.ofSeconds(1));
    mpp = new Mpp(dir, first, second);
    facts(one);
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    first.run("INSERT INTO app.t (v) VALUES (1)");
    follows(two, one);
    ok(two.perform(new ServerCommand.StopReplication(), BUDGET));
  }

  @AfterEach
  void stop() {
    one.close();
    two.close();
    first.close();
    second.close();
  }

  protected static ServerFacts facts(MySqlServer server) throws Exception {
    Eventually.within(
        Duration.ofSeconds(30),
        "a poll is answered",
        () -> server.poll() instanceof MySqlServer.Poll.Answered);
    return assertInstanceOf(MySqlServer.Poll.Answered.class, server.poll()).facts();
  }

  protected static void promote(MySqlServer server, long epoch) throws Exception {
    facts(server);
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(240).toNanos());
    MySqlServer.Done promoted =
        server.perform(new ServerCommand.Open("orders", epoch, "site" + epoch, false), BUDGET);
    assertTrue(promoted.ok(), promoted.detail());
  }

  protected static void ok(MySqlServer.Done change) {
    assertTrue(change.ok(), change.detail());
  }

  protected static void follows(MySqlServer replica, MySqlServer source) throws Exception {
    GtidSet goal = facts(source).executed();
    Eventually.within(BUDGET, "it follows", () -> facts(replica).executed().contains(goal));
  }

  protected void fenceFirst() {
    MySqlServer.Done fence = one.perform(new ServerCommand.Fence("test", false), BUDGET);
    assertEquals(MySqlServer.Done.Outcome.FENCED, fence.outcome(), fence.detail());
    one.dropDeadMan();
  }

  protected String errant() throws Exception {
    return facts(one).executed().missingFrom(facts(two).executed());
  }

  /** Its last transactions never left; the second was opened without them. */
  protected void diverge(String... more) throws Exception {
    first.run("INSERT INTO app.t (v) VALUES (100)");
    first.run("UPDATE app.locks SET v = 101 WHERE id = 1");
    for (String sql : more) {
      first.run(sql);
    }
    fenceFirst();
    lost = errant();
    promote(two, 2);
    // Another key: a conflict would stop the applier, and this must not be needed.
    second.run("INSERT INTO app.t (id, v) VALUES (1000, 200)");
  }

  protected void nothingCameToTheActive() throws Exception {
    assertEquals("0", second.ask("SELECT COUNT(*) FROM app.t WHERE v = 100"));
    assertEquals("0", second.ask("SELECT COUNT(*) FROM app.locks WHERE v = 101"));
  }

  @Test
  void isFoundBeforeAnythingReplicates() throws Exception {
    diverge();
    assertFalse(lost.isEmpty());
    assertEquals(lost, errant());
    assertFalse(facts(one).replication().orElseThrow().receiverStarted(), "it stays stopped");
    nothingCameToTheActive();
    assertEquals("0", first.ask("SELECT COUNT(*) FROM app.t WHERE v = 200"));
  }

  @Test
  void aCleanOneFollowsByItself() throws Exception {
    fenceFirst();
    promote(two, 2);
    assertEquals("", errant());
    Mpp.Result none = mpp.run("errant", first.address().toString());
    assertEquals(0, none.exit(), none.out() + none.err());
    Mpp.Result rejoined = whileMppRuns("rejoin", first.address().toString());
    assertEquals(0, rejoined.exit(), rejoined.out() + rejoined.err());
    follows(one, two);
  }

  @Test
  void aFlushIsNoReasonForACopy() throws Exception {
    fenceFirst();
    first.run("FLUSH TABLES");
    promote(two, 2);
    String node = first.address().toString();
    Mpp.Result settled = mpp.asRoot("rejoin", node, "--wait", "1");
    assertTrue(settled.out().contains("FLUSH TABLES"), settled.out() + settled.err());
    assertTrue(settled.out().contains("no copy of the data"), settled.out());
    assertEquals(0, mpp.asRoot("errant", node).exit());
  }

  @Test
  void theOperatorSeesTheExactTransactions() throws Exception {
    diverge();
    String node = first.address().toString();
    Path file = mpp.file("errant.sql");
    Mpp.Result blind = mpp.run("errant", node, "--out", file.toString());
    assertEquals(1, blind.exit());
    assertTrue(blind.out().contains(lost), blind.out());
    assertTrue(blind.err().contains("--out " + file + " --admin root"), blind.err());
    assertFalse(Files.exists(file), "a file without them is worse than none");
    Mpp.Result listed = mpp.asRoot("errant", node, "--out", file.toString());
    assertEquals(1, listed.exit(), listed.err());
    assertEquals("", listed.err());
    assertTrue(listed.out().contains("2 written to"), listed.out());
    String text = Files.readString(file);
    assertTrue(text.contains("INSERT INTO app.t (v) VALUES (100);"), text);
    assertTrue(text.contains("UPDATE app.locks SET v = 101 WHERE id = 1;"), text);
    assertTrue(
        text.matches("(?s).*UPDATE `app`.`locks` \\(id=1, v=\\d+\\) -> \\(v=101\\)\n.*"), text);
    assertFalse(text.contains("VALUES (1);"), "only the errant ones\n" + text);
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    Mpp.Result twice = mpp.asRoot("errant", node, "--out", file.toString());
    assertEquals(1, twice.exit());
    assertTrue(twice.err().contains("exists"), twice.err());
    assertEquals(text, Files.readString(file));
    Mpp.Result refused = mpp.run("rejoin", node);
    assertEquals(1, refused.exit());
    assertTrue(refused.err().contains("--discard-errant"), refused.err());
  }

  @Test
  void theyAreTakenBackAndItFollows() throws Exception {
    first.run(TABLES);
    for (int id : List.of(1, 2, 3, 200, 254)) {
      first.run(ROW.formatted(id));
    }
    first.run("INSERT INTO app.nokey VALUES (1, 'a'), (1, 'a'), (2, NULL)");
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    follows(two, one);
    ok(two.perform(new ServerCommand.StopReplication(), BUDGET));
    diverge(
        "UPDATE app.kinds SET a = a + 1, o = CONCAT(o, b), k = 0, q = NULL ORDER BY a DESC",
        "DELETE FROM app.kinds WHERE a IN (3, 201)",
        ROW.formatted(77),
        "BEGIN; UPDATE app.nokey SET b = 'c'; DELETE FROM app.nokey WHERE a = 2; COMMIT");
    String[] discard = discard();
    Mpp.Result unsure = mpp.asRoot(discard);
    assertEquals(1, unsure.exit());
    assertTrue(unsure.err().contains("not confirmed"), unsure.err());
    assertFalse(Files.exists(mpp.file("discarded.sql")));
    assertEquals(lost, errant(), "nothing was done");

    Mpp.Result done = whileMppRuns(asRootWithoutQuestions(discard));
    assertEquals(0, done.exit(), done.out() + done.err());
    assertTrue(done.out().contains("taken back"), done.out());
    assertTrue(done.out().matches("(?s).*compared with .*: \\d\\d of the rows, all the same.*"));
    assertTrue(Files.readString(mpp.file("discarded.sql")).contains("VALUES (100);"));
    second.run("INSERT INTO app.t (id, v) VALUES (1001, 201)");
    follows(one, two);
    assertEquals("", errant());
    for (String table : List.of("t", "locks", "kinds", "nokey")) {
      String sum = "CHECKSUM TABLE app." + table;
      assertEquals(second.ask(sum), first.ask(sum), table);
    }
    assertEquals("1", first.ask("SELECT " + first.readOnly()));
    nothingCameToTheActive();
  }

  /**
   * The former ACTIVE has five that the new one lacks. Its replica has applied three and received
   * the rest, and the replica of that one still follows it.
   */
  @Test
  void replicasThatAppliedThemTakeThemBackToo() throws Exception {
    try (ServerProcess sibling = start(3);
        ServerProcess chained = start(4);
        MySqlServer three = sibling.manage(Duration.ofSeconds(1));
        MySqlServer four = chained.manage(Duration.ofSeconds(1))) {
      mpp =
          new Mpp(
              dir,
              MANAGED,
              first.address(),
              second.address(),
              sibling.address(),
              chained.address());
      sibling.replicateFrom(first);
      chained.replicateFrom(sibling);
      for (MySqlServer replica : List.of(three, four)) {
        facts(replica);
        ok(replica.perform(new ServerCommand.StartReplication(), BUDGET));
      }
      first.run("DELETE FROM app.locks WHERE id = 2");
      first.run("UPDATE app.locks SET v = 7");
      first.run("INSERT INTO app.t (v) VALUES (99)");
      follows(four, one);
      sibling.run(sibling.dialect("STOP SLAVE SQL_THREAD"));
      diverge();
      GtidSet last = facts(one).executed();
      Eventually.within(
          BUDGET,
          "it has received all",
          () -> facts(three).replication().orElseThrow().received().contains(last));

      List<ServerProcess> all = List.of(sibling, first, chained);
      List<MySqlServer> managed = List.of(three, one, four);
      for (ServerProcess server : all) {
        Path file = mpp.file(server.address().port() + ".sql");
        Mpp.Result done = rejoin(server, file, managed);
        String said = done.out() + done.err();
        assertTrue(said.contains("they are taken back") && !said.contains("copy"), said);
        assertTrue(Files.readString(file).contains("DELETE FROM `app`.`locks` (id=2, v=0)"));
        // Of MySQL none follows before the last one has taken them back.
        boolean waits = server.stopsAdministrators() && server != chained;
        assertEquals(waits ? 1 : 0, done.exit(), said);
        assertEquals(waits, said.contains(chained.address() + " has them, too"), said);
        assertEquals(
            waits,
            !facts(two).executed().contains(facts(managed.get(all.indexOf(server))).executed()));
      }
      second.run("INSERT INTO app.t (id, v) VALUES (1001, 201)");
      for (ServerProcess server : all) {
        Mpp.Result again = rejoin(server, mpp.file("none.sql"), managed);
        assertEquals(0, again.exit(), again.out() + again.err());
        follows(managed.get(all.indexOf(server)), two);
        for (String sum : List.of("SUM(id * v) FROM app.t", "SUM(id * (v + 1)) FROM app.locks")) {
          assertEquals(second.ask("SELECT " + sum), server.ask("SELECT " + sum), sum);
        }
      }
      assertEquals("3", second.ask("SELECT COUNT(*) FROM app.locks WHERE v = 0"));
    }
  }

  private Mpp.Result rejoin(ServerProcess server, Path out, List<MySqlServer> managed)
      throws Exception {
    String address = server.address().toString();
    return whileMppRuns(
        managed,
        asRootWithoutQuestions("rejoin", address, "--discard-errant", "--out", out.toString()));
  }

  /** MPP ends the idle sessions of all who may write, at a former ACTIVE, three times. */
  @Test
  void aStepGoesOnWhenItsSessionIsEnded() throws Exception {
    AtomicInteger begun = new AtomicInteger();
    String answer =
        TakeBack.at(
            () -> ServerSession.open(first.address(), ServerProcess.MANAGER, BUDGET),
            session -> {
              if (begun.incrementAndGet() == 1) {
                first.run("KILL " + Rows.value(session.connection(), "SELECT CONNECTION_ID()"));
              }
              return session.ask(c -> Rows.value(c, "SELECT 7"));
            });
    assertEquals("7 2", answer + " " + begun);
  }

  @Test
  void aRowThatIsNotAsTheLogHasItLeavesAllAsTheyAre() throws Exception {
    diverge("INSERT INTO app.t (v) VALUES (102)");
    first.locally("DELETE FROM app.t WHERE v = 100");
    Mpp.Result failed = mpp.run(asRootWithoutQuestions(discard()));
    assertEquals(1, failed.exit(), failed.out());
    assertTrue(failed.err().contains("nothing was taken back"), failed.err());
    assertEquals("1", first.ask("SELECT COUNT(*) FROM app.t WHERE v = 102"));
    assertEquals("101", first.ask("SELECT v FROM app.locks WHERE id = 1"));
    assertEquals(lost, errant());
  }

  @Test
  void whatCannotBeTakenBackIsReplacedByACopy() throws Exception {
    first.run(
        "CREATE DATABASE shop_schema; CREATE TABLE shop_schema.t (id INT PRIMARY KEY);"
            + " INSERT INTO shop_schema.t VALUES (1);"
            + " CREATE FUNCTION app.seven() RETURNS INT DETERMINISTIC RETURN 7;"
            + " CREATE VIEW app.sevens AS SELECT app.seven() AS v");
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    follows(two, one);
    ok(two.perform(new ServerCommand.StopReplication(), BUDGET));
    diverge(
        "ALTER TABLE app.t ADD COLUMN w INT",
        "CREATE DATABASE elsewhere",
        "INSERT INTO shop_schema.t VALUES (2)");
    FakeControl control = new FakeControl();
    control.answer = FakeControl.done("done");
    control.snapshot =
        Snapshots.snapshot(
            List.of(
                Snapshots.node(
                    first.address(), NodeType.PRIMARY, 0, Status.OK, State.FAILED_ONLINE, "")),
            false);
    Mpp.Result done;
    try (OperatorServer site =
        new OperatorServer(
            GrpcTransport.plaintext()
                .server(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    "operator",
                    PeerRule.anyOperator("test")),
            control,
            () -> Snapshots.NOW,
            () -> Snapshots.WALL)) {
      site.start();
      List<String> go = new ArrayList<>(List.of("--node", "127.0.0.1:" + site.port()));
      go.addAll(List.of(asRootWithoutQuestions(discard())));
      done = whileMppRuns(go.toArray(String[]::new));
    }
    assertEquals(0, done.exit(), done.out() + done.err());
    assertTrue(done.out().contains("is no change of rows: ALTER TABLE app.t"), done.out());
    assertInstanceOf(SiteEvent.DryRun.class, control.orders.getFirst());
    assertTrue(
        assertInstanceOf(SiteEvent.OperatorOverride.class, control.orders.get(1))
            .reason()
            .contains("discards " + lost),
        control.orders.toString());
    assertInstanceOf(SiteEvent.OperatorLift.class, control.orders.get(control.orders.size() - 2));
    var recover = assertInstanceOf(SiteEvent.OperatorRecover.class, control.orders.getLast());
    assertTrue(recover.copied() && !recover.force(), recover::toString);
    second.run("INSERT INTO app.t (id, v) VALUES (1001, 201)");
    follows(one, two);
    assertEquals("", errant());
    for (String table : List.of("t", "locks")) {
      String sum = "CHECKSUM TABLE app." + table;
      assertEquals(second.ask(sum), first.ask(sum), table);
    }
    assertEquals("", first.ask("SHOW DATABASES LIKE 'elsewhere'"));
    assertEquals("1", first.ask("SELECT COUNT(*) FROM shop_schema.t"));
    assertEquals("7", first.ask("SELECT v FROM app.sevens"));
    assertTrue(facts(one).readOnly());
    // It counts once it was seen to run, which it does every second.
    Eventually.within(BUDGET, "the dead-man came with the data", () -> facts(one).deadMan());

    nothingCameToTheActive();
  }

  protected String[] discard() {
    return new String[] {
      "rejoin",
      first.address().toString(),
      "--discard-errant",
      "--out",
      mpp.file("discarded.sql").toString()
    };
  }

  private String[] asRootWithoutQuestions(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(
        List.of("--yes", "--admin", "root", "--admin-password-file", mpp.file("root").toString()));
    return all.toArray(String[]::new);
  }

  private Mpp.Result whileMppRuns(String... words) throws Exception {
    return whileMppRuns(List.of(one), words);
  }

  /** It closes a server that it finds writable, and starts its replication, every 2 s. */
  private Mpp.Result whileMppRuns(List<MySqlServer> servers, String... words) throws Exception {
    FutureTask<Mpp.Result> command = new FutureTask<>(() -> mpp.run(words));
    Thread.startVirtualThread(command);
    while (!command.isDone()) {
      if (!first.isAlive()) {
        first.restart(); // after a CLONE, without systemd
      }
      for (MySqlServer server : servers) {
        if (server.poll() instanceof MySqlServer.Poll.Answered a) {
          if (!a.facts().readOnly()) {
            MySqlServer.Done unused =
                server.perform(new ServerCommand.Fence("not ACTIVE and writable", false), BUDGET);
          }
          var channel = a.facts().replication();
          GtidSet has = channel.map(r -> r.received()).orElse(a.facts().executed());
          if (channel.filter(r -> r.source().equals(second.address().toString())).isPresent()
              && facts(two).executed().contains(has)) {
            MySqlServer.Done unused =
                server.perform(new ServerCommand.StartReplication(), Duration.ofSeconds(2));
          }
        }
      }
      LockSupport.parkNanos(300_000_000);
    }
    return command.get();
  }
}
