package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests what automatic rejoin does for a standby without a failover, with a real node. */
final class StandbyHealingIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SEMI_SYNC_SOURCE_QUERY =
      "SHOW GLOBAL VARIABLES WHERE Variable_name RLIKE 'semi_sync_(master|source)_enabled' AND Value = 'ON'";

  private Path config;
  private NodeProcess node;
  private ServerProcess active;
  private ServerProcess standby;

  @Test
  void healsMariaDbStandby() throws Exception {
    start(register(MariaDbProcess.start(65, "--ssl")), register(MariaDbProcess.start(66, "--ssl")));
    assertHealsEmptiedMemoryTables();
  }

  @Test
  void healsMySqlStandby() throws Exception {
    start(register(MySqlProcess.start(65)), register(MySqlProcess.start(66)));
    assertHealsEmptiedMemoryTables();
    assertPendingComparisonExcludesStandbyAndResumes();
  }

  @Test
  void resumesComparisonAndKeepsWriteOfAdministratorOnMariaDb() throws Exception {
    start(register(MariaDbProcess.start(65, "--ssl")), register(MariaDbProcess.start(66, "--ssl")));
    assertPendingComparisonExcludesStandbyAndResumes();

    String gtid;
    try (Connection admin = standby.connectAsRoot()) {
      Rows.query(admin, "FLUSH TABLES; INSERT INTO app.t (v) VALUES (4711)");
      gtid = Rows.queryValue(admin, "SELECT @@last_gtid");
    }
    awaitStatus("has errant transactions");
    for (int run = 0; run < 4; run++) { // Automatic rejoin runs as often as the dead-man switch.
      String last = active.lastDeadManRun();
      awaitCondition(TIMEOUT, "the next run", () -> !active.lastDeadManRun().equals(last));
    }
    assertContains(standby.binlogGtids(), gtid);
    assertFalse(journal().contains("DELETING_BINARY_LOGS"), journal());
  }

  private void assertHealsEmptiedMemoryTables() throws Exception {
    active.execute(
        "CREATE TABLE app.scratch (id INT PRIMARY KEY) ENGINE = MEMORY;"
            + " CREATE TABLE app.cache (id INT PRIMARY KEY) ENGINE = MEMORY;"
            + " INSERT INTO app.cache VALUES (1)");
    assertReplicates();
    standby.restart();
    assertReplicates();
    awaitOk();

    assertEquals(0, standby.countRows("app.scratch") + standby.countRows("app.cache"));
    awaitCondition(TIMEOUT, "the repair", () -> journal().contains("HEALED"));
    assertReplicates();
    awaitStatus("differ from the ACTIVE server's: app.cache;");
    assertFalse(status().startsWith("OK"), status());

    active.execute("TRUNCATE app.cache");
    awaitOk();
  }

  private void assertPendingComparisonExcludesStandbyAndResumes() throws Exception {
    awaitCondition(TIMEOUT, "semi-sync", () -> !active.queryRows(SEMI_SYNC_SOURCE_QUERY).isEmpty());
    try (Connection lock = active.connectAsRoot()) {
      Rows.query(lock, "LOCK TABLES app.locks WRITE");
      standby.executeLocally(
          """
          CREATE TABLE mpp.revert_samples (id BIGINT PRIMARY KEY, server_id INT UNSIGNED, query TEXT);
          INSERT INTO mpp.revert_samples VALUES (1, @@server_id, 'SELECT * FROM `app`.`locks` WHERE `id` = 1');
          INSERT INTO mpp.revert_check VALUES (@@server_id, 0, 0)""");
      awaitStatus("have not been compared");
      resources.remove(node);
      node.close();
      startNode();
      awaitStatus("have not been compared");
      cliAt("a").run("recover %s --data-complete", standby.address());
      awaitStatus("have not been compared");
      awaitCondition(
          TIMEOUT,
          "no commit relies on the standby's ACKs",
          () -> active.queryRows(SEMI_SYNC_SOURCE_QUERY).isEmpty());
    }
    awaitOk();
    awaitCondition(TIMEOUT, "the result", () -> journal().contains("1 reverted rows match"));

    standby.executeLocally("INSERT INTO mpp.revert_check VALUES (@@server_id, 0, 1)");
    awaitStatus("mpp rejoin %s --reseed --admin root".formatted(standby.address()));
    standby.executeLocally("DELETE FROM mpp.revert_check");
    awaitOk();
  }

  private void assertReplicates() throws Exception {
    awaitCondition(TIMEOUT, "the service is writable", () -> isWritable(active));
    active.execute("INSERT INTO app.t (v) VALUES (1)");
    long rows = active.countRows("app.t");
    awaitCondition(TIMEOUT, "the row arrives", () -> standby.countRows("app.t") == rows);
  }

  private void awaitOk() {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> assertStartsWith(status(), "OK"));
  }

  private void awaitStatus(String text) {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> assertContains(status(), text));
  }

  private String status() {
    return cliAt("a").run("status").out().replaceAll("\\s+", " ");
  }

  private String journal() {
    return cliAt("a").run("journal --kind rejoin").out();
  }

  private void startNode() throws Exception {
    node = startInProcess(config, Optional.of("a"), new SuspendablePolls()::open, violations::add);
    resources.addFirst(node);
  }

  private void start(ServerProcess first, ServerProcess second) throws Exception {
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    String service =
        """
        site: a
        services:
          - name: db.example.com
            rpo: zero
            hold-down: 1s
            readiness: {ignore: [ENGINE]}
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            auto-rejoin: {user: mpp_rejoin, password-file: secret}
            sites:
              - {site: a, addresses: servers, pool: "name:p;primary:%s;secondary:%s"}
        """
            .formatted(first.address(), second.address());
    config =
        writeConfig(commonYaml("solo") + "sites:\n" + siteYaml("a", "127.0.0.1", "") + service);
    CliRunner.of()
        .run(
            "mysql prepare --all --admin root --admin-password-file %s --config %s",
            dir.resolve("root"), config)
        .assertExit(0);
    startNode();
    awaitOk();
    active = isWritable(first) ? first : second;
    standby = active == first ? second : first;
  }
}
