package dev.mpp.chaos.routing;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology.Disks;
import dev.mpp.chaos.process.DatabaseServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

/** Runs a real ProxySQL with the generated script, and Connector/J as its client. */
@Tag("safety-deadline")
@EnabledIfEnvironmentVariable(
    named = "PROXYSQL",
    matches = ".+",
    disabledReason = "PROXYSQL does not name a ProxySQL binary")
@Timeout(900)
class ProxySqlIT {
  private static final int PORT_OFFSET = 12_700;
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  /** Covers several lag checks and pings of ProxySQL, each of which can shun the writer. */
  private static final Duration OBSERVATION = Duration.ofSeconds(60);

  @TempDir private Path folder;
  private final CloseableStack resources = new CloseableStack();
  private RoutingDeployment deployment;
  private Lab lab;
  private ProxySqlProcess proxy;
  private AutocommitLoad load;

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  private void start(boolean withPublisher, Disks disks) throws IOException {
    proxy = new ProxySqlProcess(folder);
    String config = withPublisher ? proxy.publisherConfig() : "";
    deployment = resources.add(new RoutingDeployment(folder, PORT_OFFSET, 1, config, disks));
    lab = deployment.lab();
    lab.startAll();
    await().atMost(TIMEOUT).until(lab::activeSite, Optional::isPresent);
    proxy.start(deployment); // The status is not OK while a publisher's target is down.
    lab.server(lab.awaitReady()).run(AutocommitLoad.CREATE_TABLE);
    load = resources.add(new AutocommitLoad(() -> deployment.connect(proxy.address())));
    load.awaitCommits(TIMEOUT);
  }

  @Test
  void writesContinueAfterSwitchoverAndCrash() throws IOException {
    start(true, Disks.SHARED);
    LabSite first = lab.awaitReady();
    deployment.switchOver();
    assertWritesContinueAt(lab.peer(first));
    assertEquals(List.of(), load.failures(), "the switchover holds the writes");

    lab.server(lab.awaitReady()).kill();
    assertWritesContinueAt(first);
  }

  @Test
  void writesContinueWhileDiskOfFormerActiveServerHangs() throws IOException {
    assumeTrue("root".equals(System.getProperty("user.name")), "a hung disk needs root");
    start(true, Disks.PER_SERVER);
    LabSite first = lab.awaitReady();
    lab.hangDisk(first);
    assertWritesContinueAt(lab.peer(first));
  }

  @Test
  void writesContinueAfterSwitchoverWithoutPublisher() throws IOException {
    start(false, Disks.SHARED);
    LabSite first = lab.awaitReady();
    deployment.switchOver();
    assertWritesContinueAt(lab.peer(first));
  }

  private void assertWritesContinueAt(LabSite site) {
    await().atMost(TIMEOUT).until(lab::activeSite, Optional.of(site)::equals);
    Set<String> writer = Set.of(lab.server(site).address());
    await().until(() -> proxy.onlineHosts(ProxySqlProcess.WRITERS), writer::equals);
    load.awaitCommits(TIMEOUT);
    List<String> earlierFailures = load.failures();
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < OBSERVATION.toNanos()) {
      load.awaitCommits(Duration.ofSeconds(10));
      assertEquals(earlierFailures, load.failures());
    }
    assertEquals(writer, proxy.onlineHosts(ProxySqlProcess.WRITERS));
    load.assertStoredOnce(lab.server(site));
  }

  @Test
  void drainedLaggingAndErrantStandbyLeavesReadersAndReturns() throws Exception {
    start(true, Disks.SHARED);
    LabSite site = lab.awaitReady();
    DatabaseServer active = lab.server(site);
    DatabaseServer standby = lab.server(lab.peer(site));
    awaitReaders(active, standby);

    lab.node(site).runCli("site", "drain", lab.peer(site) + "", "--reason", "test").orFail("drain");
    awaitReaders(active);
    lab.node(site)
        .runCli("site", "return", lab.peer(site) + "", "--reason", "test")
        .orFail("return");
    awaitReaders(active, standby);

    try (Connection _ = standby.runInOpenSession("LOCK TABLES demo.marks READ")) {
      awaitReaders(active);
    }
    awaitReaders(active, standby);

    standby.run(
        standby.flavor().pick("", "SET GLOBAL super_read_only = 0;\n")
            + "INSERT INTO demo.marks VALUES ('errant', 0);");
    awaitReaders(active);
    await()
        .atMost(TIMEOUT)
        .until(() -> lab.reseedDivergedServers() > 0 || lab.notReadyReason().isEmpty());
    awaitReaders(active, standby);
    load.assertStoredOnce(active);
  }

  private void awaitReaders(DatabaseServer... servers) {
    Set<String> expected =
        Set.copyOf(List.of(servers).stream().map(DatabaseServer::address).toList());
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertEquals(expected, proxy.onlineHosts(ProxySqlProcess.READERS)));
  }

  @Test
  void reportsUnsafeSettingsAndShunnedWriter() throws IOException {
    start(true, Disks.SHARED);
    deployment.switchOver(); // The new ACTIVE server keeps its stopped replication channel.
    proxy.run(
        """
        SET mysql-query_retries_on_failure=1; LOAD MYSQL VARIABLES TO RUNTIME;
        INSERT INTO mysql_query_rules (rule_id, active, match_digest, destination_hostgroup, retries)
          VALUES (7, 1, '^DELETE', 3306, 1);
        LOAD MYSQL QUERY RULES TO RUNTIME;
        INSERT INTO mysql_replication_hostgroups VALUES (3306, 3307, 'read_only', '');
        UPDATE mysql_servers SET max_replication_lag = 10; LOAD MYSQL SERVERS TO RUNTIME;
        """);
    awaitStatus("mysql-query_retries_on_failure=0", true);
    awaitStatus("query rule 7", true);
    awaitStatus("mysql_replication_hostgroups", true);
    awaitStatus("max_replication_lag=0", true);
    if (deployment.activeServer().flavor().pick(true, false)) { // MySQL 8.4's lag is not checked.
      awaitStatus("has SHUNNED", true);
    }
    proxy.run(
        "DELETE FROM mysql_query_rules; LOAD MYSQL QUERY RULES TO RUNTIME;\n"
            + Files.readString(folder.resolve("proxysql/proxysql.sql")));
    awaitStatus("target-", false);
    load.awaitCommits(TIMEOUT);
  }

  private void awaitStatus(String text, boolean present) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(
            () -> {
              String status =
                  lab.node(lab.dataSites().getFirst()).runCli("status", "--all").output();
              assertEquals(present, status.replaceAll("\\s+", " ").contains(text), status);
            });
  }
}
