package dev.mpp.chaos.routing;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.UnresponsiveRouter;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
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

/**
 * Injects faults while a real HAProxy holds traffic. The drain deadline and the targets' timeouts
 * are longer than the waits of these tests, so a test fails if MPP recovers only by timing out.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(600)
class DrainFaultsIT {
  private static final Duration BEFORE_DRAIN_DEADLINE = Duration.ofSeconds(25);

  @TempDir private static Path folder;
  private static HaproxyProcess haproxy;
  private static RoutingDeployment deployment;
  private static Lab lab;

  private final CloseableStack resources = new CloseableStack();
  private LabSite active;
  private TransactionLoad load;

  @BeforeAll
  static void startDeployment() throws IOException {
    haproxy = new HaproxyProcess();
    deployment =
        new RoutingDeployment(
            folder,
            10_900,
            1,
            "    failsafe: false\n    switchover-drain: 30s\n" + haproxy.publisherConfig());
    lab = deployment.lab();
    deployment.start();
    haproxy.start(deployment);
  }

  @AfterAll
  static void stopDeployment() {
    deployment.close();
  }

  @BeforeEach
  void startLoad() {
    active = lab.restore();
    load =
        resources.add(new TransactionLoad("HAProxy", () -> deployment.connect(haproxy.address())));
    load.awaitCommits();
  }

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @Test
  @Order(1)
  void cancellationReleasesTrafficWithoutErrors() throws IOException {
    startDrain();
    LabNode witness = lab.node(LabSite.WITNESS);
    assertContains(
        witness.runCli("status", "--all").output().replaceAll("\\s+", " "),
        "routers are holding traffic",
        "not yet drained:",
        "unresponsive@");
    witness.runCli("switchover", "--cancel", "--reason", "test").orFail("mpp switchover --cancel");
    awaitRecovery("release after cancellation", () -> !haproxy.isHolding());
    load.awaitCommits();
    assertEquals(List.of(), load.failures());
    assertContains(Files.readString(folder.resolve("switchover.log")), "DRAIN_TRAFFIC");
  }

  @Test
  void survivingNodeReleasesTrafficWhenCoordinatorIsKilled() {
    startDrain();
    lab.node(active).kill();
    awaitRecovery("release after killing the coordinator", () -> !haproxy.isHolding());
    assertFailsOver("coordinator killed");
  }

  @Test
  void survivingNodeReleasesTrafficWhenCoordinatorHangs() {
    startDrain();
    lab.node(active).running().orElseThrow().freeze();
    awaitRecovery("release after freezing the coordinator", () -> !haproxy.isHolding());
    assertFailsOver("coordinator frozen");
  }

  @Test
  void crashDuringDrainFailsOverWithoutWaiting() {
    startDrain();
    lab.server(active).kill();
    assertFailsOver("crash during the drain");
  }

  /** Runs last, because the targets stay in the configuration. */
  @Test
  @Order(Integer.MAX_VALUE)
  void failoverIgnoresDeadAndHangingTargets() throws IOException {
    // The kernel accepts connections to this socket, but nothing ever answers.
    ServerSocket hanging =
        resources.add(new ServerSocket(0, 200, InetAddress.ofLiteral("127.0.0.1")));
    String targets =
        targetsAt("hanging", "127.0.0.1:" + hanging.getLocalPort())
            + targetsAt("dead", RoutingDeployment.CLOSED_ADDRESS);
    for (LabSite site : lab.sites()) {
      LabNode node = lab.node(site);
      node.configure(node.configuration().replace("publish:\n", "publish:\n" + targets));
      node.runCli("reload").orFail("mpp reload");
    }
    resources.add(new UnresponsiveRouter(lab, lab.peer(active)));
    hanging.setSoTimeout(60_000);
    resources.add(hanging.accept()); // A publisher is now waiting for a response.
    List<String> drainsBefore = deployment.findJournalReasons("DRAIN_TRAFFIC");

    lab.server(active).kill();

    assertFailsOver("crash with dead and hanging targets");
    assertEquals(drainsBefore, deployment.findJournalReasons("DRAIN_TRAFFIC"));
  }

  private static String targetsAt(String name, String address) {
    return Stream.of("haproxy", "consul", "etcd", "redis")
        .map(
            kind ->
                "  - {name: %s-%s, kind: %2$s, service: %s, address: \"%s\", deadline: 1m}\n"
                    .formatted(name, kind, LabTopology.SERVICE, address))
        .collect(Collectors.joining());
  }

  /** Starts a switchover that stays in its drain phase, and waits until HAProxy holds traffic. */
  private void startDrain() {
    resources.add(new UnresponsiveRouter(lab, LabSite.WITNESS));
    Path log = folder.resolve("switchover.log");
    ChildProcess command =
        lab.node(LabSite.WITNESS)
            .startCli(log, lab.topology().switchoverArguments(lab.peer(active), "test"));
    resources.<AutoCloseable>add(command::kill);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertTrue(haproxy.isHolding(), () -> UncheckedIo.read(log)));
  }

  private void assertFailsOver(String fault) {
    DatabaseServer successor = lab.server(lab.peer(active));
    awaitRecovery(
        "promotion, " + fault,
        () -> isWritableServerOf(lab.peer(active), deployment.addressOf(successor)));
    awaitRecovery(
        "routing after the promotion",
        () -> isWritableServerOf(lab.peer(active), haproxy.address()));
    load.awaitCommits();
    assertEquals(Set.of(), load.findLostCommits(successor));
  }

  private static boolean isWritableServerOf(LabSite site, String address) {
    try (Connection connection = deployment.connect(address);
        ResultSet row =
            connection.createStatement().executeQuery("SELECT @@server_id, @@read_only")) {
      return row.next()
          && row.getInt(1) == site.serverId()
          && Set.of("0", "OFF").contains(row.getString(2));
    } catch (SQLException e) {
      return false;
    }
  }

  private static void awaitRecovery(String description, Callable<Boolean> condition) {
    long startNanos = System.nanoTime();
    Awaitility.await(description).atMost(BEFORE_DRAIN_DEADLINE).until(condition);
    System.out.println(description + ": " + Waits.millisSince(startNanos) + " ms");
  }
}
