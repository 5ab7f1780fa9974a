package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MariaDbClient;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;

/**
 * Tests that programs which root has loaded write only on the ACTIVE server, with one real MariaDB
 * server at each of two sites. The same root account is the {@code --admin} of every command.
 */
final class DefinerProgramsIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String CALL = "CALL app.add_row()";
  private static final String PROCEDURE =
      "CREATE PROCEDURE app.add_row() INSERT INTO app.t (v) VALUES (1)";
  private static final String TRIGGER_AND_EVENT =
      """
      CREATE TRIGGER app.adds AFTER UPDATE ON app.locks FOR EACH ROW INSERT INTO app.t (v) VALUES (2);
      CREATE EVENT app.tick ON SCHEDULE EVERY 1 SECOND COMMENT 'mpp:leave'
        DO IF CONCAT(@@read_only) NOT IN ('0', 'OFF') THEN INSERT INTO app.t (v) VALUES (3); END IF\
      """;

  private ServerProcess active;
  private ServerProcess standby;
  private String activeSite;
  private String standbySite;
  private Path configFile;

  /** The switchover follows at once, so no routine inspection has seen the programs. */
  @Test
  void formerActiveServerConfirmsNoCallAfterSwitchover() throws Exception {
    startPair();
    active.execute(PROCEDURE + ";" + TRIGGER_AND_EVENT);
    executeAsApp(active, CALL);
    mpp("switchover --reason test --to " + standbySite).assertExit(0);

    assertRefused(active, CALL);
    assertRefused(active, "UPDATE app.locks SET v = v + 1");
    eventually(() -> assertTrue(active.log().contains("app.tick]"), "the event has failed"));
    assertEquals(1, active.countRows("app.t"));
    executeAsApp(standby, CALL);
    eventually(() -> assertEquals(2, active.countRows("app.t")));
    mpp("journal --kind privilege").assertOutContains("READ_ONLY ADMIN of root@127.0.0.1");
    eventually(() -> mpp("ready").assertOutOmits("DEFINERS", "ADMIN_ROLES", "GRANT", "ACCOUNT"));
  }

  @Test
  void revokesReplicatedGrantAgainUnlessPaused() throws Exception {
    startPair();
    loadProcedure();
    mpp("pause --reason test").assertExit(0);
    active.execute("GRANT ALL ON *.* TO root@'127.0.0.1'");
    eventually(() -> mpp("ready").assertOutContains("WARNING DEFINERS", "resume"));
    eventually(() -> assertTrue(hasDirectGrant(active) && hasDirectGrant(standby)));

    mpp("resume").assertExit(0);
    awaitRevocation();
    assertRefused(standby, CALL);
  }

  /** A node that has never connected may run MPP 0.2. */
  @Test
  void revokesNothingWhileFeatureGateIsClosed() throws Exception {
    startService(
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
            + siteYaml("b", "127.0.2.1", "")
            + siteYaml("w", "127.0.3.1", ", witness: true"));
    active.execute(PROCEDURE);
    eventually(() -> mpp("ready").assertOutContains("WARNING DEFINERS", "finish any upgrade"));
    assertTrue(hasDirectGrant(active));
  }

  @Test
  void commandsWorkAfterRevocationAndReleaseUndoesIt() throws Exception {
    startPair();
    loadProcedure();
    runAsRoot("mysql prepare --all").assertExit(0).assertOutContains("Changed 0 of 2");
    runAsRoot("rejoin " + standby + " --reseed --yes").assertExit(0);
    assertRefused(standby, CALL);
    awaitInSync();
    runAsRoot("mysql rotate-password").assertExit(0);
    runAsRoot("mysql rotate-password --finish").assertExit(0);

    runAsRoot("service release --reason test").assertExit(0);
    for (ServerProcess server : List.of(active, standby)) {
      assertTrue(hasDirectGrant(server));
      assertEquals(0, server.countRows("mysql.user WHERE is_role = 'Y' OR default_role <> ''"));
    }
    executeAsApp(active, CALL);
    eventually(() -> assertEquals(active.binlogGtids(), standby.binlogGtids()));
  }

  @Test
  void printedRepairUndoesReplicatedDropRole() throws Exception {
    startPair();
    loadProcedure();
    List<MariaDbClient> clients =
        List.of(new MariaDbClient(active, dir), new MariaDbClient(standby, dir));
    for (MariaDbClient client : clients) {
      client.ensureMySqlUserCanLogIn();
    }
    active.execute("DROP ROLE " + active.queryValue("SELECT CURRENT_ROLE()"));
    eventually(() -> assertEquals("", standby.queryValue("SELECT CURRENT_ROLE()")));
    assertThrows(SQLException.class, () -> standby.execute("SET GLOBAL read_only = 1"));

    eventually(() -> mpp("ready").assertOutContains("ADMIN_ROLES", "root@127.0.0.1 has lost"));
    Matcher repair =
        Pattern.compile("sudo -u mysql mariadb, and run (.+?); then run mpp (mysql prepare --all)")
            .matcher(mpp("ready").out());
    assertTrue(repair.find());
    assertContains(
        runAsRoot("rejoin " + standby + " --reseed --yes").combinedOutput(), repair.group(1));
    for (MariaDbClient client : clients) {
      client.executeAsMySqlUser(repair.group(1));
    }
    runAsRoot(repair.group(2)).assertExit(0);

    awaitRevocation();
    standby.execute("SET GLOBAL read_only = 1");
    assertRefused(standby, CALL);
    eventually(() -> mpp("ready").assertOutOmits("ADMIN_ROLES", "DEFINERS"));
  }

  private void loadProcedure() throws Exception {
    active.execute(PROCEDURE);
    awaitRevocation();
  }

  private void awaitRevocation() throws Exception {
    awaitCondition(
        TIMEOUT, "the grant is revoked", () -> !hasDirectGrant(active) && !hasDirectGrant(standby));
  }

  private static boolean hasDirectGrant(ServerProcess server) throws SQLException {
    return 1
        == server.countRows(
            "information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN'"
                + " AND GRANTEE = \"'root'@'127.0.0.1'\"");
  }

  private static void executeAsApp(ServerProcess server, String sql) throws SQLException {
    try (Connection app = server.connectAsApp()) {
      Rows.query(app, sql);
    }
  }

  private static void assertRefused(ServerProcess server, String sql) {
    assertEquals(
        1290, assertThrows(SQLException.class, () -> executeAsApp(server, sql)).getErrorCode());
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(assertion);
  }

  private CliResult mpp(String command) {
    return cliAt(activeSite).run(command).unwrapped();
  }

  private CliResult runAsRoot(String command) throws IOException {
    Path password = TestProcesses.writeSecret(dir.resolve("root"), "\n");
    return cliAt("a")
        .run(command + " --config %s --admin root --admin-password-file %s", configFile, password)
        .unwrapped();
  }

  private void awaitInSync() {
    eventually(
        () -> mpp("switchover --dry-run --to " + standbySite).assertOutContains("could begin now"));
  }

  private void startPair() throws Exception {
    startService(pairYaml(100, 50));
    awaitInSync();
  }

  /** Starts the nodes of the sites a and b. */
  private void startService(String sitesYaml) throws Exception {
    ServerProcess first = register(MariaDbProcess.start(71, "--ssl"));
    ServerProcess second = register(MariaDbProcess.start(72, "--ssl"));
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    String service =
        """
        services:
          - name: db.example.com
            hold-down: 1s
            switchover-pause: 20s
            poll: {timeout: 3s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(first.address(), second.address());
    configFile = writeConfig("site: a\n" + sitesYaml + service + checkpointsYaml("a", "b"));
    runAsRoot("mysql prepare --all").assertExit(0);
    for (String site : List.of("a", "b")) {
      resources.addFirst(
          startInProcess(configFile, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitCondition(TIMEOUT, "a site serves", () -> isWritable(first) || isWritable(second));
    active = isWritable(first) ? first : second;
    standby = active == first ? second : first;
    activeSite = active == first ? "a" : "b";
    standbySite = active == first ? "b" : "a";
  }
}
