package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the repeated promotion of a MariaDB server on which an administrator has written since its
 * crash (R11), with one real server at each of two sites. The service is paused, so the standby
 * does not take over.
 */
final class WriteAfterRestartIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String ROWS = "SELECT GROUP_CONCAT(v ORDER BY v) FROM app.t";
  private static final String RISK = "may have different data than the ACTIVE server";

  private ServerProcess active;
  private ServerProcess standby;
  private String activeSite;
  private String standbySite;

  @Test
  void blocksStandbyThatHasAnotherTransactionUnderSameGtid() throws Exception {
    crashBeforeAckArrives();
    awaitCondition(TIMEOUT, "the standby has the commit", () -> standby.countRows("app.t") == 1);
    restartWithWrite();

    awaitCondition(TIMEOUT, "a verdict", () -> isStandbyInSync() || status().contains(RISK));
    assertEquals("2", active.queryValue(ROWS));
    assertEquals("1", standby.queryValue(ROWS));
    assertFalse(isStandbyInSync(), "a failover would lose the row 2");
    assertTrue(status().contains("--reseed"), this::status);
    String journal = cliAt(activeSite).run("journal --kind consistency").out();
    assertTrue(journal.contains("after its restart"), journal);
  }

  @Test
  void keepsStandbyThatLackedTheGtid() throws Exception {
    active.kill();
    restartWithWrite();

    awaitCondition(TIMEOUT, "a verdict", () -> isStandbyInSync() || status().contains(RISK));
    assertTrue(isStandbyInSync(), this::status);
    assertEquals("2", standby.queryValue(ROWS));
  }

  /** The frozen standby finds the commit in its socket buffer. */
  private void crashBeforeAckArrives() throws Exception {
    try (Connection app = active.connectAsApp()) {
      String sent = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_request_ack'";
      var sentBefore = active.queryRows(sent);
      standby.freeze();
      Thread.startVirtualThread(
          new FutureTask<>(() -> Rows.query(app, "INSERT INTO app.t (v) VALUES (1)")));
      Awaitility.await("the commit was sent and waits")
          .pollInterval(Duration.ofMillis(10))
          .atMost(TIMEOUT)
          .until(
              () ->
                  !active.queryRows(sent).equals(sentBefore)
                      && active.countSessions("USER = 'app' AND STATE LIKE '%ACK%'") == 1);
      active.kill();
    } finally {
      standby.thaw();
    }
  }

  /** The {@code init_file} writes before MPP can connect, as an event of root may. */
  private void restartWithWrite() throws Exception {
    awaitCondition(TIMEOUT, "the crash is noticed", () -> status().startsWith("DOWN"));
    // The standby's next polls must reach the other site. The dead-man switch runs once a second.
    for (int run = 0; run < 5; run++) {
      String last = standby.lastDeadManRun();
      awaitCondition(TIMEOUT, "the next run", () -> !standby.lastDeadManRun().equals(last));
    }
    Files.writeString(dir.resolve("init.sql"), "INSERT INTO app.t (v) VALUES (2);\n");
    active.restart();
    awaitCondition(TIMEOUT, "the same server is ACTIVE again", () -> isWritable(active));
    cliAt(activeSite).run("resume --reason test").assertExit(0);
  }

  private String status() {
    return cliAt(standbySite).run("status").out();
  }

  private boolean isStandbyInSync() {
    String command = "switchover --dry-run --to " + standbySite;
    return cliAt(activeSite).run(command).out().contains("could begin now");
  }

  @BeforeEach
  void startPausedService() throws Exception {
    Files.writeString(dir.resolve("init.sql"), "");
    ServerProcess first = startServer(71);
    ServerProcess second = startServer(72);
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    // A heartbeat that waited for its ACK would hold back the test's commit.
    String service =
        """
        services:
          - name: db.example.com
            rpo: zero
            hold-down: 1s
            heartbeat: {interval: 0s}
            poll: {timeout: 2s}
            mysql: {user: mpp, password-file: secret}
            replication: managed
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
    active = isWritable(first) ? first : second;
    standby = active == first ? second : first;
    activeSite = active == first ? "a" : "b";
    standbySite = active == first ? "b" : "a";
    awaitCondition(TIMEOUT, "the standby is in sync", this::isStandbyInSync);
    cliAt(activeSite).run("pause --reason test").assertExit(0);
  }

  private ServerProcess startServer(int id) throws Exception {
    return register(
        MariaDbProcess.start(
            id,
            "--ssl",
            "--init-rpl-role=SLAVE",
            "--innodb-flush-log-at-trx-commit=3",
            "--init-file=" + dir.resolve("init.sql")));
  }
}
