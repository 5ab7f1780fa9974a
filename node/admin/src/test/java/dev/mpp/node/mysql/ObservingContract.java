package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.ObservedServer;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Observes an unprepared primary and replica with a read-only account, then prepares them and
 * uninstalls MPP again. The servers' general logs verify which statements were sent.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ObservingContract extends RealServerTestBase {
  private static final Credentials WATCHER =
      new Credentials("watcher", () -> "w", ServerProcess.TLS);

  /** Matches reads and session-level settings. */
  private static final Pattern READ_ONLY_STATEMENT =
      Pattern.compile(
          "(?is)(/\\*.*?\\*/)?\\s*(SELECT|SHOW|DO 1|SET (SESSION|NAMES|character_set_results"
              + "|autocommit|sql_mode)\\b).*");

  private static final Pattern GLOBAL_ASSIGNMENT =
      Pattern.compile("(?is).*\\bSET\\b.*(\\bGLOBAL\\b|\\bPERSIST\\b).*");

  private ServerProcess primary;
  private ServerProcess replica;

  /** Returns the privilege that docs/getting-started/install.md asks for. */
  private String requiredPrivilege() {
    return byFlavor("SLAVE MONITOR", "REPLICATION CLIENT");
  }

  ObservingContract() {
    super(seconds(90));
  }

  @BeforeAll
  void startUnpreparedPair() throws Exception {
    primary = startUnprepared(61, "--log-output=TABLE", "--general-log=1");
    replica = startUnprepared(62, "--log-output=TABLE", "--general-log=1");
    for (ServerProcess s : List.of(primary, replica)) {
      s.execute("SET GLOBAL read_only = 0");
      s.executeUnlogged(
          "CREATE USER repl@'%' IDENTIFIED BY 'repl'; GRANT"
              + " REPLICATION SLAVE ON *.* TO repl@'%'; CREATE USER watcher@'%' IDENTIFIED BY 'w'");
    }
    replica.execute(replica.setReadOnlySql());
    replica.configureSource(primary);
    replica.executeInDialect("START SLAVE");
    // The primary was once a replica and did not log what it applied.
    primary.execute(byFlavor("SET GLOBAL gtid_slave_pos = '7-9-500'", "DO 0"));
    primary.execute("CREATE DATABASE app; CREATE TABLE app.t (id INT PRIMARY KEY)");
  }

  private ManagedServerFixture observe(ServerProcess s) {
    var options = ServerOptions.of(s.address(), "orders", WATCHER, seconds(5));
    return wrap(new ObservedServer(options, LoginLimiter.perCore()));
  }

  @Test
  @Order(1)
  void suggestsGrantWhenUnprivileged() throws Exception {
    ServerFacts f = observe(replica).facts();
    assertTrue(f.isReadOnly());
    assertTrue(f.replication().isEmpty());
    assertTrue(
        f.vitals().commitProbe().detail().contains("GRANT " + requiredPrivilege() + " ON *.*"));
  }

  @Test
  @Order(2)
  void observesTopologyWithOneGrantAndChangesNothing() throws Exception {
    // The statements sent without the grant are checked too.
    observe(replica).awaitReachable().close();
    for (ServerProcess s : List.of(primary, replica)) {
      s.executeLocally("GRANT " + requiredPrivilege() + " ON *.* TO watcher@'%'");
    }
    primary.execute("SET GLOBAL read_only = 0");
    try (ManagedServerFixture primaryObserver = observe(primary);
        ManagedServerFixture replicaObserver = observe(replica)) {
      ServerFacts source = primaryObserver.facts();
      assertFalse(source.isReadOnly());
      assertTrue(source.replication().isEmpty());
      assertFalse(source.deadManWorking());
      assertEquals(mariaDb, source.executed().toString().contains("7-9-500"));
      assertEquals(primary.name(), replicaObserver.replication().source());
      assertEquals("", replicaObserver.vitals().commitProbe().detail());
      for (int i = 0; i < 50; i++) {
        primaryObserver.facts();
        replicaObserver.facts();
      }
      String filter =
          byFlavor(
              "SET GLOBAL replicate_do_db = '%s'",
              "CHANGE REPLICATION FILTER replicate_do_db = (%s)");
      replica.executeInDialect("STOP SLAVE");
      replica.execute(filter.formatted("app"));
      assertEquals(
          "replicate_do_db=app",
          replicaObserver.integrity().causeOf(ConsistencyRisk.FILTERING_CHANGES));
      replica.execute(filter.formatted(""));
      replica.executeInDialect("START SLAVE");
      replicaObserver.assertSucceeds(new ServerCommand.MarkRepaired());
      primaryObserver.assertFails(ManagedServerFixture.FENCE);
      primaryObserver.assertFails(new ServerCommand.PreparePromotion());
      replicaObserver.assertFails(promoteCommand(1));
      replicaObserver.assertFails(new ServerCommand.Adopt("orders", 1, "site2"));
      primaryObserver.assertFails(new ServerCommand.Release());
      replicaObserver.assertFails(new ServerCommand.StopReplication());
      replicaObserver.assertFails(new ServerCommand.ReplicateFrom(primary.address()));
      primaryObserver.assertFails(new ServerCommand.SetSemiSyncSource(true));
      primaryObserver.holdDeadManLock(DEFAULT_TIMEOUT);
    }
    for (ServerProcess s : List.of(primary, replica)) {
      var sent =
          s.queryRows(
              "SELECT CONVERT(argument USING utf8mb4) AS text FROM mysql.general_log WHERE"
                  + " user_host LIKE '%watcher%' AND command_type IN ('Query', 'Prepare', 'Execute')");
      assertTrue(sent.size() > 50, sent::toString);
      for (var row : sent) {
        String sql = Rows.text(row, "text");
        assertTrue(
            READ_ONLY_STATEMENT.matcher(sql).matches() && !GLOBAL_ASSIGNMENT.matcher(sql).matches(),
            sql);
      }
    }
  }

  /**
   * After a managed service is released, the replica keeps replicating and the primary stays
   * writable.
   */
  @Test
  @Order(3)
  void uninstallRemovesEverythingPrepareCreated() throws Exception {
    primary.prepareAgain();
    replica.prepareAgain();
    primary.execute("INSERT INTO mpp.canary (service, epoch, site) VALUES ('orders', 1, 'site1')");
    String position;
    try (ServerSession admin = primary.openAdminSession()) {
      assertEquals("", ServerUninstaller.runningSource(admin).orElse(""));
    }
    primary.execute("SET GLOBAL general_log = OFF");
    try (Connection root = primary.connectAsRoot()) { // as after a switchover
      ReplicationChannel.changeSource(root, replica.address(), Optional.of(MANAGER), false);
    }
    replica.executeInDialect("STOP SLAVE");
    primary.execute("INSERT INTO app.t VALUES (6)");
    String before = primary.binlogGtids();
    try (ServerSession source = primary.openAdminSession();
        ServerSession admin = replica.openAdminSession()) {
      position = ServerUninstaller.readGtidPosition(source);
      assertTrue(ServerUninstaller.isStoppedBehindSource(admin, Map.of(primary.name(), position)));
      replica.executeInDialect("START SLAVE");
      assertFalse(ServerUninstaller.isStoppedBehindSource(admin, Map.of(primary.name(), position)));
    }
    Set<ServerAddress> both = Set.of(primary.address(), replica.address());
    for (ServerProcess s : List.of(replica, primary)) {
      try (ServerSession admin = s.openAdminSession()) {
        ServerUninstaller uninstaller =
            ServerUninstaller.plan(admin, List.of(MANAGER.user())).withStaleSourceReset(both);
        assertEquals(Optional.empty(), ServerUninstaller.savedSemiSyncSettings(admin));
        if (s == replica) {
          assertEquals(primary.name(), ServerUninstaller.runningSource(admin).orElse(""));
          assertTrue(uninstaller.awaitApplied(position, seconds(90)));
        }
        uninstaller.apply();
        assertEquals(
            List.of(), ServerUninstaller.plan(admin, List.of(MANAGER.user())).statements());
        assertEquals(s == replica, admin.query(c -> admin.defaultChannel()).isPresent());
      }
      assertEquals(0, s.countRows("mysql.user WHERE User IN ('mpp', 'mppfence')"));
      assertEquals(s == replica, s.isReadOnly());
    }
    assertEquals(before, primary.binlogGtids());
    primary.execute("INSERT INTO app.t VALUES (7)");
    await("it still replicates", () -> replica.countRows("app.t WHERE id = 7") == 1);
  }
}
