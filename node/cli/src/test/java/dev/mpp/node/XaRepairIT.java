package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests two sites whose former ACTIVE MySQL server completes XA transactions while read-only. */
final class XaRepairIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private ServerProcess serverA;
  private ServerProcess old;
  private ServerProcess successor;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commitsOnActiveServerAndResumesReplication(boolean strict) throws Exception {
    failOverWithPreparedTransactions(strict);
    old.restart();
    runAsApp(old, "XA COMMIT 'secret1'");
    await("the first commit arrives", () -> successor.countRows("app.t") == 1);
    awaitHealthyStandby();

    runAsApp(old, "XA COMMIT 'secret2'; XA COMMIT 'secret3'");
    await("the other commits arrive", () -> successor.countRows("app.t") == 3);
    awaitHealthyStandby();
    assertTrue(journal().contains("is now committed on"), journal());
    assertFalse(journal().contains("secret"), journal());
  }

  @Test
  void reportsLossOnlyWhileOutcomesDiffer() throws Exception {
    failOverWithPreparedTransactions(false);
    old.restart();
    awaitHealthyStandby();
    cliAt("a").run("pause --reason test").assertExit(0);
    old.execute("STOP REPLICA");
    runAsApp(old, "XA COMMIT 'secret1'; XA ROLLBACK 'secret2'");
    runAsApp(successor, "XA COMMIT 'secret1'");
    cliAt("a").run("resume").assertExit(0);
    await("the rollback is refused", () -> journal().contains("left to the transaction manager"));
    assertEquals(2, successor.queryRows("XA RECOVER").size());
    runAsApp(successor, "XA ROLLBACK 'secret2'");
    awaitHealthyStandby();

    cliAt("a").run("pause --reason test").assertExit(0);
    old.execute("STOP REPLICA");
    runAsApp(old, "XA COMMIT 'secret3'");
    runAsApp(successor, "XA ROLLBACK 'secret3'");
    prepare(successor, "secret3");
    cliAt("a").run("resume").assertExit(0);
    await("the commit is refused", () -> journal().contains("contradicts the outcome"));
    assertTrue(status().contains("may be lost"), status());
    assertEquals(1, successor.countRows("app.t"));
  }

  private void awaitHealthyStandby() throws Exception {
    await("the ACTIVE server is writable", () -> isWritable(successor));
    successor.execute("UPDATE app.locks SET v = v + 1 WHERE id = 1");
    String checksums = "CHECKSUM TABLE app.t, app.locks";
    await("the rows agree", () -> old.queryRows(checksums).equals(successor.queryRows(checksums)));
    await("the status is OK", () -> status().startsWith("OK"));
    assertFalse(status().contains("may be lost"), status());
  }

  private void failOverWithPreparedTransactions(boolean strict) throws Exception {
    serverA = register(MySqlProcess.start(71));
    ServerProcess serverB = register(MySqlProcess.start(72));
    Path config = configure(serverB, strict);
    CliRunner.of()
        .run(
            "mysql prepare --all --admin root --admin-password-file %s --config %s",
            dir.resolve("root"), config)
        .assertExit(0);
    for (String site : List.of("a", "b")) {
      resources.addFirst(
          startInProcess(config, Optional.of(site), MySqlServers::open, violations::add));
    }
    await("the status is OK", () -> status().startsWith("OK"));
    old = isWritable(serverA) ? serverA : serverB;
    successor = old == serverA ? serverB : serverA;
    for (String xid : List.of("secret1", "secret2", "secret3")) {
      prepare(old, xid);
    }
    await("the standby has them", () -> successor.queryRows("XA RECOVER").size() == 3);
    old.kill();
    await(
        "the failover",
        () -> successor.runningSource().isEmpty() && (strict || isWritable(successor)));
  }

  private static void prepare(ServerProcess server, String xid) throws SQLException {
    runAsApp(
        server,
        "XA START '%s'; INSERT INTO app.t (v) VALUES (1); XA END '%1$s'; XA PREPARE '%1$s'"
            .formatted(xid));
  }

  private static void runAsApp(ServerProcess server, String sql) throws SQLException {
    try (Connection app = server.connectAsApp()) {
      Rows.query(app, sql);
    }
  }

  private String status() {
    return cliAt("a").run("status --all").out().replaceAll("\\s+", " ");
  }

  private String journal() {
    return cliAt(successor == serverA ? "a" : "b").run("journal").out().replaceAll(" +", " ");
  }

  private void await(String description, Callable<Boolean> condition) throws Exception {
    try {
      awaitCondition(TIMEOUT, description, condition);
    } catch (AssertionError e) {
      throw new AssertionError(description + ":\n" + status() + "\n" + journal(), e);
    }
  }

  private Path configure(ServerProcess serverB, boolean strict) throws Exception {
    ServerProcess.trustServers(dir, List.of(serverA.address(), serverB.address()));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    String service =
        """
        site: a
        services:
          - name: db.example.com
            semi-sync-strict: %s
            hold-down: 1s
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            auto-rejoin: {user: mpp_rejoin, password-file: secret}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(strict, serverA.address(), serverB.address());
    return writeConfig(pairYaml(100, 50) + service + checkpointsYaml("a", "b"));
  }
}
