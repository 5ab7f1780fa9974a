package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what planned moves wait for, with two real servers at site a and one at site b. */
@Tag("safety-deadline")
final class PlannedMoveIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  private ServerProcess active;
  private ServerProcess local;
  private ServerProcess remote;

  /** MySQL accepts XA COMMIT on a fenced server, so its successor would lack that commit. */
  @Test
  void keepsRoleOnMySqlServerWithPreparedXaTransaction() throws Exception {
    start(false);
    prepareXa();
    awaitOutput("switchover --to b --dry-run", "1 prepared XA transaction (see");
    awaitOutput("switchover --to b --force --reason test", "can still commit 1 prepared XA");
    awaitWritable(active);
    awaitOutput("switchover --to " + local.address() + " --force --reason test", "rolled back");
    awaitWritable(active);

    active.execute("XA COMMIT 'x'");
    awaitOutput("switchover --to b --reason test", "done");
    assertEquals("1", remote.queryValue("SELECT COUNT(*) FROM app.t WHERE v = 77"));
  }

  @Test
  void reportsXaCommitOnReadOnlyMySqlServerAsPossibleLoss() throws Exception {
    start(false);
    prepareXa();
    awaitOutput("switchover --to b --dry-run", "1 prepared XA transaction (see");
    active.kill();
    awaitCondition(
        TIMEOUT, "a successor is writable", () -> isWritable(local) || isWritable(remote));
    active.restart();
    awaitCondition(TIMEOUT, "the old server replicates", () -> !active.runningSource().isEmpty());
    active.execute("XA COMMIT 'x'");
    awaitOutput("status --all", "may be lost");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void waitsForDdlUnlessServerIsStopping(boolean mariaDb) throws Exception {
    start(mariaDb);
    try (Connection report = active.connectAsApp();
        Connection migration = active.connectAsRoot()) {
      Rows.query(report, "BEGIN; SELECT * FROM app.t");
      var alter = new FutureTask<>(() -> Rows.query(migration, "ALTER TABLE app.t ADD INDEX (v)"));
      Thread.startVirtualThread(alter);
      awaitOutput("switchover --to b --dry-run", "would interrupt ALTER TABLE in session");
      awaitOutput("switchover --to " + local.address() + " --dry-run", "would interrupt ALTER");
      cliAt("a").run("switchover --to b --dry-run").assertNeverPrints("the switchover waits");
      awaitOutput("switchover --to b --timeout 2 --reason test", "waiting for ALTER TABLE in");
      awaitOutput("switchover --to b --timeout 2 --reason test", "rolled back: a switchover would");
      assertFalse(alter.isDone());

      String reply =
          cliAt("a").run("server prepare-stop --pid " + active.pid()).assertExit(0).out();
      assertTrue(active.isReadOnly(), reply);
      awaitWritable(local);
    }
    awaitOutput("switchover --to b --dry-run", "could begin now");
    String reply = cliAt("a").run("server prepare-stop " + local.address()).assertExit(0).out();
    assertTrue(local.isReadOnly(), reply);
    awaitWritable(remote);
  }

  @Test
  void movesRoleToLocalServerBackToPrimaryAndToOtherSite() throws Exception {
    start(true);
    awaitOutput("switchover --to " + local.address() + " --reason test", "done");
    assertTrue(isWritable(local) && active.isReadOnly());

    awaitOutput("switchover --to-primary --dry-run", "This would happen");
    assertTrue(active.isReadOnly());
    awaitOutput("switchover --to-primary", "OK: ");
    awaitWritable(active);
    assertTrue(local.isReadOnly());

    awaitOutput("switchover --to b --reason test", "done");
    assertTrue(isWritable(remote) && active.isReadOnly());
  }

  private void prepareXa() throws SQLException {
    active.execute("XA START 'x'; INSERT INTO app.t (v) VALUES (77); XA END 'x'; XA PREPARE 'x'");
  }

  private void awaitWritable(ServerProcess server) throws Exception {
    awaitCondition(TIMEOUT, server + " is writable", () -> isWritable(server));
  }

  /** Repeats a command at site a until it prints the text. */
  private void awaitOutput(String command, String text) {
    Awaitility.await(command)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> {
              CliResult result = cliAt("a").run(command);
              return (result.out() + result.err()).replaceAll("\\s+", " ");
            },
            output -> output.contains(text));
  }

  private void start(boolean mariaDb) throws Exception {
    List<ServerProcess> servers = new ArrayList<>();
    for (int id = 61; id <= 63; id++) {
      servers.add(register(mariaDb ? MariaDbProcess.start(id, "--ssl") : MySqlProcess.start(id)));
    }
    active = servers.get(0);
    local = servers.get(1);
    remote = servers.get(2);
    ServerProcess.trustServers(dir, servers.stream().map(ServerProcess::address).toList());
    String service =
        """
        services:
          - name: db.example.com
            poll: {interval: 500ms, timeout: 2s}
            hold-down: 2s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s;secondary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(active.address(), local.address(), remote.address());
    Path file = writeConfig(pairYaml(100, 50) + service + checkpointsYaml("a", "b"));
    for (String site : List.of("a", "b")) {
      resources.addFirst(
          startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitCondition(TIMEOUT, "a site serves", () -> isWritable(active) || isWritable(remote));
    if (isWritable(remote)) {
      awaitOutput("switchover --to a --reason test", "done");
    }
    awaitOutput("switchover --to b --dry-run", "could begin now");
  }
}
