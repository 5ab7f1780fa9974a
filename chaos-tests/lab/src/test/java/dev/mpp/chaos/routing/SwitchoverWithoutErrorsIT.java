package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabNode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs planned switchovers while applications write through HAProxy and the Java library. A control
 * route without a drain must fail, which proves that the load would notice an undrained switchover.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
class SwitchoverWithoutErrorsIT {
  private static final int PORT_OFFSET = 10_300;

  @TempDir private Path folder;
  private final CloseableStack resources = new CloseableStack();
  private RoutingDeployment deployment;

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @Test
  void noTransactionFailsInSwitchoverAndBack() throws IOException {
    runScenario(1, 2, () -> deployment.switchOver());
  }

  @Test
  void noTransactionFailsInTenSwitchovers() throws IOException {
    runScenario(1, 10, () -> deployment.switchOver());
  }

  @Test
  void noTransactionFailsInSwitchoversWithinSite() throws IOException {
    runScenario(2, 2, this::switchOverWithinSite);
  }

  private void runScenario(int serversPerSite, int switchovers, Runnable switchover)
      throws IOException {
    HaproxyProcess haproxy = new HaproxyProcess();
    deployment =
        resources.add(
            new RoutingDeployment(folder, PORT_OFFSET, serversPerSite, haproxy.publisherConfig()));
    deployment.lab().startAll();
    haproxy.start(deployment); // The status is not OK while a publisher's target is down.
    var _ = deployment.lab().awaitReady();
    List<TransactionLoad> drained =
        List.of(
            startLoad("HAProxy", () -> deployment.connect(haproxy.address())),
            startLoad(
                "Connector/J pool", resources.add(deployment.openPool("mysql"))::getConnection),
            startLoad(
                "MariaDB driver pool",
                resources.add(deployment.openPool("mariadb"))::getConnection));
    TransactionLoad control = startLoad("DNS without drain", this::connectThroughDns);

    for (int i = 0; i < switchovers; i++) {
      DatabaseServer before = deployment.activeServer();
      switchover.run();
      DatabaseServer after = deployment.activeServer();
      assertNotEquals(before, after);
      for (TransactionLoad load : drained) {
        load.awaitCommits();
        assertEquals(List.of(), load.failures(), () -> load + "\n" + describeDrains());
        assertEquals(Set.of(), load.findLostCommits(after));
      }
      control.awaitCommits();
      assertEquals(Set.of(), control.findLostCommits(after));
    }

    System.out.println(describeDrains());
    assertEquals(
        switchovers, deployment.findJournalReasons("DRAINED").size(), this::describeDrains);
    assertNotEquals(List.of(), control.failures());
  }

  private TransactionLoad startLoad(String name, TransactionLoad.ConnectionSource source) {
    TransactionLoad load = resources.add(new TransactionLoad(name, source));
    load.awaitCommits();
    return load;
  }

  private Connection connectThroughDns() throws SQLException {
    Lab lab = deployment.lab();
    return deployment.connect(
        lab.endpoints().resolve().orElseThrow() + ":" + lab.topology().ports().mysql());
  }

  private void switchOverWithinSite() {
    Lab lab = deployment.lab();
    LabSite site = lab.awaitReady();
    String active = lab.server(site).address();
    String target =
        lab.serverHosts(site).stream()
                .filter(host -> !host.address().equals(active))
                .findFirst()
                .orElseThrow()
                .address()
            + ":"
            + lab.topology().ports().mysql();
    LabNode node = lab.node(site);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> node.runCli("switchover", "--to", target, "--dry-run"),
            result -> result.exitCode() == 0);
    node.runCli("switchover", "--to", target, "--reason", "test").orFail("mpp switchover");
  }

  private String describeDrains() {
    return Stream.of("DRAINED", "TIMED OUT", "RELEASED")
        .flatMap(state -> deployment.findJournalReasons(state).stream())
        .collect(Collectors.joining("\n"));
  }
}
