package dev.mpp.chaos.router;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.operations.EarlierRelease;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.router.Endpoint.Driver;
import dev.mpp.chaos.router.RecordedWriter.Attempt;
import dev.mpp.chaos.router.RecordedWriter.Workload;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Breaks MPP while the ACTIVE server stays healthy, and requires the router to keep serving. A
 * direct client proves that the server is healthy, and its commits are the clock of these tests, so
 * a slow machine cannot look like a router that holds its clients.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RouterAvailabilityIT {
  private static final LabTopology THREE_SITES = LabTopology.demo(LabPorts.demo(13_300));

  /** At least 12 s: twice the lease, after which no node has evidence of a writer. */
  private static final int OUTAGE_COMMITS = 300;

  /** At least 2 s. */
  private static final int MAX_MISSED_COMMITS = 50;

  @TempDir private Path folder;
  @AutoClose private final CloseableStack resources = new CloseableStack();
  private RouterDeployment deployment;
  private Lab lab;
  private RouterUnderTest router;
  private LabSite active;
  private RecordedWriter direct;

  /** One writer keeps its connection, and the other logs in for each row. */
  private List<RecordedWriter> routed;

  @Test
  void keepsServingWithoutQuorumAndWithoutAnyNode() {
    start(THREE_SITES, Program.small());
    assertKeepsServing(() -> killNodes(lab.peer(active), LabSite.WITNESS));
    assertKeepsServing(() -> killNodes(active));
    // This node has no quorum, and its own server is not the writer.
    assertKeepsServing(() -> lab.start(ProcessKind.NODE, lab.peer(active)));
  }

  @Test
  void resumesWhenNodeIsKilledDuringDoubt() {
    start(THREE_SITES, Program.small());
    LabSite standby = lab.peer(active);

    lab.control(Action.FREEZE, ProcessKind.MYSQL, standby);
    await().until(() -> deployment.readRouting(LabSite.WITNESS).get("state"), "doubt"::equals);
    killNodes(active);
    lab.control(Action.THAW, ProcessKind.MYSQL, standby);

    awaitRoutedCommits();
    assertKeepsServing(() -> {});
  }

  @Test
  void keepsServingInPairMode() {
    start(
        THREE_SITES.withSites(List.of(LabSite.SITE1, LabSite.SITE2)).withoutIndependentPaths(),
        Program.small());
    assertKeepsServing(() -> {});
    assertKeepsServing(() -> killNodes(lab.peer(active)));
    lab.start(ProcessKind.NODE, lab.peer(active));
    assertFollows(() -> lab.switchover(lab.peer(lab.awaitReady())));
  }

  /** Two replicas on loopback would share an address, which blocks commits while MPP is down. */
  @Test
  void keepsServingAtOneSiteWithoutItsNode() {
    start(THREE_SITES.withSites(List.of(LabSite.SITE1)).withServers(2), Program.small());
    assertKeepsServing(() -> killNodes(active));
    assertKeepsServing(() -> lab.start(ProcessKind.NODE, active));
    var _ = lab.awaitReady();
    assertFollows(() -> lab.server(active).kill());
  }

  /** These nodes report no state, and {@code writable=false} for a healthy server too. */
  @Test
  void keepsServingWithNodesOfPreviousRelease() {
    start(THREE_SITES, EarlierRelease.PREVIOUS.build(), "--allow", "127.0.1.1,127.0.2.1");
    assertFalse(deployment.readRouting(active).containsKey("state"));
    assertKeepsServing(() -> killNodes(active, lab.peer(active)));
    assertEquals("false", deployment.readRouting(LabSite.WITNESS).get("writable"));
    lab.heal();
    active = lab.awaitReady();
    assertFollows(() -> lab.server(active).kill());
  }

  @Test
  void readPortKeepsServingWhileStrictModeSuspendsWrites() throws SQLException {
    start(THREE_SITES.withStrictMode(), Program.small());
    DatabaseServer writer = lab.server(active);
    DatabaseServer standby = lab.server(lab.peer(active));
    awaitReadsFrom(standby);

    standby.kill();
    await().atMost(Duration.ofSeconds(60)).until(writer::isReadOnly);
    await().until(() -> deployment.readRouting(active).get("state"), "fenced"::equals);

    awaitReadsFrom(writer);
    // The fence ends by killing the server's sessions, those of readers too.
    int earlyRefusals = direct.failures().size();
    await().until(() -> direct.failures().size() > earlyRefusals + MAX_MISSED_COMMITS);
    try (Connection reader = router.reads().connect()) {
      // The direct writer's refusals take longer than any timer of the router's warning.
      int refusals = direct.failures().size();
      await()
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> {
                SqlScripts.run(reader, "SELECT COUNT(*) FROM notes");
                return direct.failures().size() > refusals + 250;
              });
    }
    lab.heal();
    awaitRoutedCommits();
    routed.forEach(client -> assertOnlyLostConnections(client, writer));
  }

  private void start(LabTopology topology, Program nodeProgram, String... routerOptions) {
    deployment =
        resources.add(new RouterDeployment(folder, topology, LabFlavor.MARIADB, nodeProgram));
    lab = deployment.lab();
    router = deployment.start(routerOptions);
    active = lab.awaitReady();
    direct = startWriter(deployment.direct(lab.server(active)), Workload.STATEMENT);
    routed =
        List.of(
            startWriter(router.writes(), Workload.STATEMENT),
            startWriter(router.writes(), Workload.LOGIN));
    awaitRoutedCommits();
  }

  private RecordedWriter startWriter(Endpoint endpoint, Workload workload) {
    return resources.add(new RecordedWriter(endpoint, Driver.MARIADB, false, workload));
  }

  private void killNodes(LabSite... sites) {
    Stream.of(sites).forEach(site -> lab.node(site).kill());
  }

  private void awaitRoutedCommits() {
    long nowNanos = System.nanoTime();
    routed.forEach(writer -> writer.awaitCommitSince(nowNanos));
  }

  /** Requires the router's clients to see no error, and to keep up with the direct client. */
  private void assertKeepsServing(Runnable fault) {
    int before = direct.commits().size();
    fault.run();
    await()
        .atMost(Duration.ofMinutes(2))
        .until(
            () ->
                direct.commits().size() > before + OUTAGE_COMMITS || !direct.failures().isEmpty());
    assertEquals(List.of(), direct.failures(), "the server stays healthy");
    List<Attempt> clock = direct.commits().stream().skip(before).toList();
    for (RecordedWriter writer : routed) {
      assertEquals(List.of(), writer.failures());
      List<Attempt> commits = writer.commits();
      for (int i = 0; i + MAX_MISSED_COMMITS < clock.size(); i++) {
        long fromNanos = clock.get(i).endNanos();
        long toNanos = clock.get(i + MAX_MISSED_COMMITS).endNanos();
        assertTrue(
            commits.stream().anyMatch(c -> c.endNanos() > fromNanos && c.endNanos() < toNanos),
            writer + " was held after the direct client's commit " + i);
      }
    }
  }

  /** Requires the router's clients to continue at another server after the role change. */
  private void assertFollows(Runnable roleChange) {
    DatabaseServer former = lab.server(active);
    roleChange.run();
    awaitRoutedCommits();
    DatabaseServer writer =
        lab.servers().stream().filter(DatabaseServer::isWritable).findFirst().orElseThrow();
    assertFalse(writer.equals(former), "the role has moved");
    routed.forEach(client -> assertOnlyLostConnections(client, writer));
  }

  private static void assertOnlyLostConnections(RecordedWriter client, DatabaseServer writer) {
    client.assertStoredOnce(writer);
    assertEquals(
        List.of(),
        client.failures().stream()
            .filter(attempt -> !SqlClient.isLostConnection(attempt.error().orElseThrow()))
            .toList());
  }

  private void awaitReadsFrom(DatabaseServer server) {
    String query = "SELECT @@server_id";
    String serverId = server.queryValue(query).orElseThrow();
    await()
        .ignoreExceptionsInstanceOf(SQLException.class)
        .until(
            () -> {
              try (Connection reader = router.reads().connect()) {
                return SqlScripts.queryValue(reader, query).orElseThrow();
              }
            },
            serverId::equals);
  }
}
