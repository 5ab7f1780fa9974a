package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code semi-sync-strict} with a real node and two real servers. */
final class StrictModeIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void acknowledgesNoCommitWithoutReplicaUnlessOverridden(boolean mariaDb) throws Exception {
    ServerProcess first =
        register(mariaDb ? MariaDbProcess.start(61, "--ssl") : MySqlProcess.start(61));
    ServerProcess second =
        register(mariaDb ? MariaDbProcess.start(62, "--ssl") : MySqlProcess.start(62));
    startNode(first, second);
    awaitCondition(TIMEOUT, "a server is writable", () -> isWritable(first) || isWritable(second));
    ServerProcess active = isWritable(first) ? first : second;
    ServerProcess replica = active == first ? second : first;
    insert(active);

    replica.kill();
    assertWritesAreSuspended(active);
    replica.restart();
    awaitCondition(TIMEOUT, "writes resume", () -> isWritable(active));
    insert(active);

    replica.kill();
    assertWritesAreSuspended(active);
    cliAt("a").run("service allow-async --reason test").assertExit(0);
    awaitCondition(TIMEOUT, "the override resumes writes", () -> isWritable(active));
    insert(active);
  }

  private void assertWritesAreSuspended(ServerProcess active) throws Exception {
    assertThrows(SQLException.class, () -> insert(active));
    awaitCondition(
        TIMEOUT,
        "status names the override",
        () -> cliAt("a").run("status").out().contains("allow-async"));
    assertFalse(isWritable(active));
  }

  private static void insert(ServerProcess server) throws SQLException {
    try (Connection app = server.connectAsApp();
        Statement statement = app.createStatement()) {
      statement.executeUpdate("INSERT INTO app.t (v) VALUES (1)");
    }
  }

  private void startNode(ServerProcess first, ServerProcess second) throws Exception {
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    String service =
        """
        services:
          - name: db.example.com
            rpo: zero
            semi-sync-strict: true
            hold-down: 1h
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:p;primary:%s;secondary:%s"}
        """
            .formatted(first.address(), second.address());
    Path file =
        writeConfig(commonYaml("solo") + "sites:\n" + siteYaml("a", "127.0.1.1", "") + service);
    resources.addFirst(startInProcess(file, Optional.of("a"), MySqlServers::open, violations::add));
  }
}
