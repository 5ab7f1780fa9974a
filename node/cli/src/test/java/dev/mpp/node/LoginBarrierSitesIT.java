package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests when real nodes want the login barrier on their MariaDB servers (R39). */
final class LoginBarrierSitesIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);
  private static final String OWN_STATEMENT = "SET @own = 1";
  private static final String HAS_BARRIER =
      "LOCATE('mpp login barrier', @@init_connect) > 0 AND IS_USED_LOCK('mpp_ack_watcher') > 0";

  @Test
  void barrierWaitsForFeatureGateAndFollowsItsKey() throws Exception {
    ServerProcess first = register(MariaDbProcess.start(64));
    ServerProcess second = register(MariaDbProcess.start(65));
    String yaml =
        pairYaml(100, 50)
            + """
            services:
              - name: db.example.com
                mysql: {user: mpp, password-file: secret}
                replication-account: {user: repl, password-file: repl}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
            """
                .formatted(first.address(), second.address())
            + checkpointsYaml("a", "b");
    Path file = writeConfig(yaml);
    start(file, "a");
    // The node checks the barrier every 5 s. A silent peer may run the previous release.
    awaitCondition(TIMEOUT, "a manages its server", () -> first.countSessions("USER = 'mpp'") >= 5);
    Awaitility.await("no barrier while the gate is closed")
        .during(Duration.ofSeconds(7))
        .atMost(TIMEOUT)
        .until(() -> first.queryValue("SELECT @@init_connect").isEmpty());

    start(file, "b");
    for (ServerProcess server : List.of(first, second)) {
      awaitCondition(TIMEOUT, "a barrier on " + server, () -> server.evaluatesTrue(HAS_BARRIER));
    }

    writeConfig(yaml.replace("    mysql:", "    login-barrier: false\n    mysql:"));
    cliAt("a").run("reload --reason test").assertExit(0);
    awaitCondition(
        TIMEOUT, "the key removes it", () -> first.queryValue("SELECT @@init_connect").isEmpty());
  }

  @Test
  void uninstallRemovesBarrierWithoutItsProcedures() throws Exception {
    ServerProcess server = register(MariaDbProcess.start(66, "--init-connect=" + OWN_STATEMENT));
    server.executeUnlogged("CALL mpp.set_login_barrier(1)");
    awaitCondition(TIMEOUT, "a barrier", () -> server.evaluatesTrue(HAS_BARRIER));
    server.executeUnlogged("DROP DATABASE mpp");
    try (ServerSession session = server.openAdminSession()) {
      List<String> statements = ServerUninstaller.plan(session, List.of("mpp")).statements();
      Rows.executeVerbatim(session.connection(), statements);
    }
    assertEquals(OWN_STATEMENT, server.queryValue("SELECT @@init_connect"));
    awaitCondition(
        TIMEOUT, "the watcher exits", () -> server.countSessions("USER = 'mppfence'") == 0);
    assertFalse(server.evaluatesTrue(HAS_BARRIER));
  }

  private void start(Path file, String site) throws Exception {
    resources.addFirst(
        startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
  }
}
