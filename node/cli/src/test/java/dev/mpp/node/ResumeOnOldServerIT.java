package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import org.junit.jupiter.api.Test;

/**
 * Tests that writes resume on the old ACTIVE server when it returns before the standby has applied
 * its backlog (R38), with one real server at each of two sites and the default hold-down.
 */
final class ResumeOnOldServerIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);
  private static final Duration RESUME_LIMIT = Duration.ofSeconds(15);
  private static final int BACKLOG_SECONDS = 60;

  private final List<Integer> acknowledged = new ArrayList<>();
  private int lastValue;
  private ServerProcess active;
  private ServerProcess standby;
  private String activeSite;

  @Test
  void resumesAfterRestartOfMariaDb() throws Exception {
    startWithBacklog(true);
    stopAsSystemdDoes();
    assertResumesWithoutLoss();
  }

  @Test
  void resumesAfterCrashOfMariaDb() throws Exception {
    startWithBacklog(true);
    active.kill();
    assertResumesWithoutLoss();
  }

  @Test
  void resumesAfterRestartOfMySql() throws Exception {
    startWithBacklog(false);
    stopAsSystemdDoes();
    assertResumesWithoutLoss();
  }

  @Test
  void resumesAfterCrashOfMySql() throws Exception {
    startWithBacklog(false);
    active.kill();
    assertResumesWithoutLoss();
  }

  private void stopAsSystemdDoes() throws Exception {
    cliAt(activeSite).run("server prepare-stop --pid " + active.pid()).assertExit(0);
    assertTrue(ProcessHandle.of(active.pid()).orElseThrow().destroy());
    awaitCondition(TIMEOUT, "the server has shut down", () -> !active.isAlive());
  }

  private void assertResumesWithoutLoss() throws Exception {
    awaitCondition(
        TIMEOUT,
        "the standby's promotion has stopped its I/O thread",
        this::hasStandbyStoppedReceiving);
    active.restart();
    awaitCondition(RESUME_LIMIT, "a client commits on the old server", this::tryCommit);

    assertFalse(hasAllAcknowledgedRows(standby), "the standby no longer has a backlog");
    assertTrue(standby.isReadOnly());
    assertTrue(hasAllAcknowledgedRows(active));
    awaitCondition(TIMEOUT, "the standby has caught up", () -> hasAllAcknowledgedRows(standby));
    assertEquals(active.address().toString(), standby.runningSource());
  }

  private boolean hasStandbyStoppedReceiving() {
    try {
      var status = standby.queryRows(standby.toDialect("SHOW SLAVE STATUS")).getFirst();
      return "No".equals(status.getOrDefault("Slave_IO_Running", status.get("Replica_IO_Running")));
    } catch (SQLException killed) {
      return false; // A fence kills every session except MPP's.
    }
  }

  private boolean tryCommit() {
    try (Connection client = active.connectAsApp()) {
      Rows.query(client, "INSERT INTO app.t (v) VALUES (" + ++lastValue + ")");
      return acknowledged.add(lastValue);
    } catch (SQLException refused) {
      return false;
    }
  }

  private boolean hasAllAcknowledgedRows(ServerProcess server) throws SQLException {
    String values = acknowledged.toString().replace('[', '(').replace(']', ')');
    return server.countRows("app.t WHERE v IN " + values) == acknowledged.size();
  }

  private void startWithBacklog(boolean mariaDb) throws Exception {
    start(mariaDb);
    // The statement is slow only where read_only is on, and uses no processor time.
    active.execute(
        "SET SESSION binlog_format = STATEMENT;"
            + " INSERT INTO app.t (v) VALUES (SLEEP(IF(CONCAT(@@global.read_only) IN ('0', 'OFF'), 0, %d)))"
                .formatted(BACKLOG_SECONDS));
    for (int i = 0; i < 20; i++) {
      assertTrue(tryCommit());
    }
    assertEquals(0, standby.countRows("app.t WHERE v > 0"));
  }

  private void start(boolean mariaDb) throws Exception {
    ServerProcess first = register(startServer(mariaDb, 61));
    ServerProcess second = register(startServer(mariaDb, 62));
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    String service =
        """
        services:
          - name: db.example.com
            poll: {timeout: 2s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(first.address(), second.address());
    Path file = writeConfig(pairYaml(100, 50) + service + checkpointsYaml("a", "b"));
    for (String site : List.of("a", "b")) {
      resources.addFirst(
          startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitCondition(TIMEOUT, "a site serves", () -> isWritable(first) || isWritable(second));
    activeSite = isWritable(first) ? "a" : "b";
    active = activeSite.equals("a") ? first : second;
    standby = activeSite.equals("a") ? second : first;
    awaitReadyForSwitchover();
  }

  private static ServerProcess startServer(boolean mariaDb, int id) throws Exception {
    return mariaDb
        ? MariaDbProcess.start(id, "--ssl", "--innodb-flush-log-at-trx-commit=3")
        : MySqlProcess.start(id);
  }

  private void awaitReadyForSwitchover() throws Exception {
    String command = "switchover --dry-run --to " + (activeSite.equals("a") ? "b" : "a");
    awaitCondition(
        TIMEOUT,
        "the standby is in sync",
        () -> cliAt(activeSite).run(command).out().contains("could begin now"));
  }
}
