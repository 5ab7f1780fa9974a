package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.admin.Removal;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.ObservedServer;
import dev.mpp.node.mysql.statements.Channel;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * A primary and its replica that nobody prepared, watched with an account that may only read; then
 * prepared, released and cleaned. The servers' own general log is the judge of what was sent.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public abstract class ObservingContract {
  private static final Duration BUDGET = Duration.ofSeconds(10);
  private static final Duration GENEROUS = Duration.ofSeconds(90);
  private static final Credentials WATCHER =
      new Credentials("watcher", () -> "w", ServerProcess.TLS);

  /** Reads, and what a session says of itself. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(?is)(/\\*.*?\\*/)?\\s*(SELECT|SHOW|DO 1|SET (SESSION|NAMES|character_set_results"
              + "|autocommit|sql_mode)\\b).*");

  private static final Pattern GLOBAL =
      Pattern.compile("(?is).*\\bSET\\b.*(\\bGLOBAL\\b|\\bPERSIST\\b).*");

  ServerProcess primary;
  ServerProcess replica;

  public abstract ServerProcess bare(int serverId, String... options) throws Exception;

  /** What docs/install.md tells to grant. */
  public abstract String grant();

  @BeforeAll
  void production() throws Exception {
    primary = bare(61, "--log-output=TABLE", "--general-log=1");
    replica = bare(62, "--log-output=TABLE", "--general-log=1");
    for (ServerProcess s : List.of(primary, replica)) {
      s.run("SET GLOBAL read_only = 0");
      s.run(
          "SET SESSION sql_log_bin = 0; CREATE USER repl@'%' IDENTIFIED BY 'repl'; GRANT"
              + " REPLICATION SLAVE ON *.* TO repl@'%'; CREATE USER watcher@'%' IDENTIFIED BY 'w'");
    }
    replica.run(replica.setReadOnly());
    replica.replicateFrom(primary);
    replica.run(replica.dialect("START SLAVE"));
    primary.run("CREATE DATABASE app; CREATE TABLE app.t (id INT PRIMARY KEY)");
  }

  @AfterAll
  void stop() {
    replica.close();
    primary.close();
  }

  private static MySqlServer observe(ServerProcess s) {
    return new ObservedServer(
        ServerOptions.of(s.address(), "orders", WATCHER, Duration.ofSeconds(5)),
        LoginLimiter.perCore());
  }

  private static ServerFacts facts(MySqlServer server) throws Exception {
    Eventually.within(
        GENEROUS, "it answers", () -> server.poll() instanceof MySqlServer.Poll.Answered);
    return assertInstanceOf(MySqlServer.Poll.Answered.class, server.poll()).facts();
  }

  @Test
  @Order(1)
  void withoutAnyPrivilegeItSaysWhichGrantShowsMore() throws Exception {
    try (MySqlServer seen = observe(replica)) {
      ServerFacts f = facts(seen);
      assertTrue(f.readOnly());
      assertTrue(f.replication().isEmpty());
      assertTrue(f.vitals().commits().detail().contains("GRANT " + grant() + " ON *.*"));
    }
  }

  @Test
  @Order(2)
  void withOneGrantItSeesWhoFollowsWhomAndChangesNothing() throws Exception {
    for (ServerProcess s : List.of(primary, replica)) {
      s.locally("GRANT " + grant() + " ON *.* TO watcher@'%'");
    }
    primary.run("SET GLOBAL read_only = 0");
    try (MySqlServer one = observe(primary);
        MySqlServer two = observe(replica)) {
      ServerFacts source = facts(one);
      assertFalse(source.readOnly());
      assertTrue(source.replication().isEmpty());
      assertFalse(source.deadMan());
      ServerFacts.Replication follows = facts(two).replication().orElseThrow();
      assertEquals(primary.address().toString(), follows.source());
      assertEquals("", facts(two).vitals().commits().detail());
      for (int i = 0; i < 50; i++) {
        facts(one);
        facts(two);
      }
      assertFalse(one.perform(new ServerCommand.Fence("test", false), BUDGET).ok());
      assertFalse(one.perform(new ServerCommand.Prepare(), BUDGET).ok());
      assertFalse(two.perform(new ServerCommand.Open("orders", 1, "site2", false), BUDGET).ok());
      assertFalse(two.perform(new ServerCommand.Adopt("orders", 1, "site2"), BUDGET).ok());
      assertFalse(one.perform(new ServerCommand.Release(), BUDGET).ok());
      assertFalse(two.perform(new ServerCommand.StopReplication(), BUDGET).ok());
      assertFalse(two.perform(new ServerCommand.Follow(primary.address()), BUDGET).ok());
      assertFalse(one.perform(new ServerCommand.Acknowledged(true), BUDGET).ok());
      one.holdDeadManUntil(System.nanoTime() + BUDGET.toNanos());
    }
    for (ServerProcess s : List.of(primary, replica)) {
      List<String> sent = sent(s);
      assertTrue(sent.size() > 50, sent::toString);
      sent.forEach(
          sql ->
              assertTrue(
                  HARMLESS.matcher(sql).matches() && !GLOBAL.matcher(sql).matches(),
                  () -> "sent to " + s.address() + ": " + sql));
    }
  }

  private static List<String> sent(ServerProcess s) throws Exception {
    List<String> all = new ArrayList<>();
    try (Connection root = s.root()) {
      for (Map<String, String> row :
          Rows.list(
              root,
              "SELECT CONVERT(argument USING utf8mb4) AS text FROM mysql.general_log WHERE"
                  + " user_host LIKE '%watcher%' AND command_type IN ('Query', 'Prepare',"
                  + " 'Execute')")) {
        all.add(Rows.text(row, "text"));
      }
    }
    return all;
  }

  /** A service that was managed and is released: the replica goes on, the primary takes writes. */
  @Test
  @Order(3)
  void whatPrepareMadeIsTakenAwayWithoutATrace() throws Exception {
    for (ServerProcess s : List.of(primary, replica)) {
      try (Connection root = s.root()) {
        s.prepareSql().apply(root);
      }
    }
    primary.run("INSERT INTO mpp.canary (service, epoch, site) VALUES ('orders', 1, 'site1')");
    String position;
    try (ServerSession admin = session(primary)) {
      position = Removal.position(admin);
      assertEquals("", Removal.source(admin).orElse(""));
    }
    String before = primary.ask("SELECT " + primary.position());
    primary.run("SET GLOBAL general_log = OFF");
    try (Connection root = primary.root()) { // as after a switchover
      Channel.follow(root, replica.address(), Optional.of(ServerProcess.MANAGER), false);
    }
    Set<NodeAddress> both = Set.of(primary.address(), replica.address());
    for (ServerProcess s : List.of(replica, primary)) {
      try (ServerSession admin = session(s)) {
        Removal removal = Removal.plan(admin, ServerProcess.MANAGER.user()).alone(both);
        assertFalse(removal.armed());
        if (s == replica) {
          assertEquals(primary.address().toString(), Removal.source(admin).orElse(""));
          assertTrue(removal.applied(position, GENEROUS));
        }
        removal.apply();
        assertEquals(List.of(), Removal.plan(admin, ServerProcess.MANAGER.user()).statements());
        assertEquals(s == replica, admin.ask(c -> admin.channel()).isPresent());
      }
      assertEquals("0", s.ask("SELECT COUNT(*) FROM mysql.user WHERE User IN ('mpp', 'mppfence')"));
      assertEquals(s == replica ? "1" : "0", s.ask("SELECT " + s.readOnly()));
    }
    assertEquals(before, primary.ask("SELECT " + primary.position()));
    primary.run("INSERT INTO app.t VALUES (7)");
    Eventually.within(
        GENEROUS,
        "it still replicates",
        () -> replica.ask("SELECT COUNT(*) FROM app.t WHERE id = 7").equals("1"));
  }

  private static ServerSession session(ServerProcess s) throws Exception {
    return ServerSession.open(
        s.address(), new Credentials("root", () -> ""), Duration.ofSeconds(10));
  }
}
