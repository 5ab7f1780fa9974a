package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Compares the states that watchers receive with the moment at which a real server is fenced. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(600)
class FenceWarningIT {
  @TempDir private static Path folder;
  private static RoutingDeployment deployment;
  private static Lab lab;

  private final CloseableStack resources = new CloseableStack();
  private LabSite active;
  private DatabaseServer server;
  private WriterTimeline timeline;

  @BeforeAll
  static void startDeployment() {
    deployment = new RoutingDeployment(folder, 12_300, 1, "");
    lab = deployment.lab();
    lab.useRelays();
    deployment.start();
  }

  @AfterAll
  static void stopDeployment() {
    deployment.close();
  }

  @BeforeEach
  void watch() {
    active = lab.restore();
    server = lab.server(active);
    timeline = resources.add(new WriterTimeline(deployment, server));
    lab.sites().forEach(site -> timeline.awaitState(site, "serving"));
  }

  @AfterEach
  void closeResources() throws Exception {
    System.out.println(timeline);
    resources.close();
  }

  @Test
  @Order(1)
  void staysServingUnderLoadThroughRestartAndLostQuorum() {
    TransactionLoad load = startLoad();
    lab.restartNode(active);
    var _ = lab.awaitReady();
    Waits.require(
        Duration.ofSeconds(60),
        () -> server.queryReturns("SELECT COUNT(permit_from) FROM mpp.failsafe", "1"),
        "the server has no permit");
    lab.node(lab.peer(active)).kill();
    lab.node(LabSite.WITNESS).kill();
    Waits.pause(Duration.ofSeconds(10));
    load.awaitCommits();
    timeline.awaitState(active, "serving");
    assertEquals(List.of(), timeline.warnings());
  }

  @Test
  @Order(2)
  void doubtEndsWhenCommitsContinueWithoutFrozenStandby() {
    TransactionLoad load = startLoad();
    lab.server(lab.peer(active)).running().orElseThrow().freeze();
    load.awaitCommits();
    timeline.awaitWarning(LabSite.WITNESS);
    lab.sites().forEach(site -> timeline.awaitState(site, "serving"));
    assertEquals(List.of("doubt"), timeline.warnings());
  }

  @Test
  @Order(3)
  void warnsAllNodesBeforeSwitchoverFromLostUplink() {
    lab.cutUplink(active);
    assertWarnedBeforeFence(active, lab.peer(active));
  }

  @Test
  @Order(4)
  void warnsBeforeFenceInIdlePartition() {
    lab.isolate(active);
    assertWarnedBeforeFence(active);
    timeline.awaitState(active, "fenced");
  }

  @Test
  @Order(5)
  void warnsAllNodesOfFrozenServer() {
    server.running().orElseThrow().freeze();
    lab.sites().forEach(timeline::awaitWarning);
    assertEquals("doubt", timeline.warnings().getFirst());
  }

  @Test
  @Order(6)
  void warnsBeforeFenceInPartitionWithWaitingCommits() {
    var _ = startLoad();
    lab.isolate(active);
    assertWarnedBeforeFence(active);
  }

  @Test
  @Order(7)
  void warnsBeforeFenceOfOverride() {
    String address = deployment.addressOf(server);
    lab.node(active)
        .runCli("server", "set", address, "--state", "FAILED_ONLINE", "--reason", "test")
        .orFail("mpp server set");
    assertWarnedBeforeFence(active);
    lab.node(active).runCli("server", "unset", address, "--reason", "test").orFail("unset");
  }

  @Test
  @Order(8)
  void warnsBeforeFenceOfNodeStop() {
    lab.node(active).runCli("node", "stop", "--reason", "test").orFail("mpp node stop");
    assertWarnedBeforeFence(active);
    Waits.require(
        Duration.ofSeconds(60), () -> lab.node(active).running().isEmpty(), "the node is running");
    lab.start(ProcessKind.NODE, active);
  }

  @Test
  @Order(9)
  void warnsBeforeFenceOfSwitchoverWithoutHold() {
    reload(lab.topology().withExtraConfig("    switchover-drain: 0s\n"));
    lab.switchover(lab.peer(active));
    assertWarnedBeforeFence(active);
  }

  /** Runs last, because the service stays in strict mode. */
  @Test
  @Order(Integer.MAX_VALUE)
  void warnsBeforeStrictModeFencesAndKeepsReader() {
    reload(lab.topology().withStrictMode());
    lab.server(lab.peer(active)).kill();
    assertWarnedBeforeFence(active);
    for (LabSite site : lab.sites()) {
      timeline.awaitValue(site, "readers", deployment.addressOf(server));
      timeline.awaitState(site, "fenced");
    }
    lab.heal();
    lab.sites().forEach(site -> timeline.awaitState(site, "serving"));
  }

  private static void reload(LabTopology topology) {
    for (LabSite site : lab.sites()) {
      lab.node(site).configure(topology.renderConfig(site));
      lab.node(site).runCli("reload").orFail("mpp reload");
    }
  }

  private TransactionLoad startLoad() {
    TransactionLoad load =
        resources.add(
            new TransactionLoad("direct", () -> deployment.connect(deployment.addressOf(server))));
    load.awaitCommits();
    return load;
  }

  private void assertWarnedBeforeFence(LabSite... sites) {
    long lastWritableNanos = timeline.awaitFence();
    for (LabSite site : sites) {
      assertTrue(timeline.awaitWarning(site) < lastWritableNanos, timeline::toString);
    }
  }
}
