package dev.mpp.cli.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliTestBase;
import dev.mpp.cli.GoldenScreens;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the output of {@code mpp status} for healthy, degraded and down services. */
final class StatusScreensTest extends CliTestBase {
  /** Returns two sites and a witness that are connected and have no warnings. */
  private static NodeSnapshot healthySnapshot() {
    NodeSnapshot snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE),
                SnapshotFixtures.server(
                    SnapshotFixtures.SITE1_SECONDARY,
                    ServerType.SECONDARY,
                    0,
                    HealthLevel.OK,
                    ServerState.STANDBY,
                    "")),
            true);
    SiteView second =
        SnapshotFixtures.site(
            "site2",
            List.of(
                SnapshotFixtures.healthyServer(
                    SnapshotFixtures.SITE2_PRIMARY, ServerState.STANDBY)),
            HealthLevel.OK,
            true,
            "ready to take over with 10.2.0.1:3306");
    SiteView witness =
        second
            .withSite(new SiteId("site3"))
            .withWitness(true)
            .withCheckpoints(List.of())
            .withPools(List.of());
    var link = second.links().getFirst().withUp(true); // to the witness
    List<Peer> peers =
        List.of(
            connectedPeer(withoutFailingCheckpoint(second).withLinks(List.of(link))),
            connectedPeer(witness));
    return snapshot
        .withLocalView(withoutFailingCheckpoint(snapshot.localView()))
        .withPeers(peers)
        .withInsecure(false);
  }

  private static Peer connectedPeer(SiteView view) {
    return new Peer(
        view.site(),
        view.witness(),
        true,
        SnapshotFixtures.NOW_NANOS - 200_000_000L,
        210,
        Optional.of(view));
  }

  private static SiteView withoutFailingCheckpoint(SiteView view) {
    return view.withCheckpoints(view.checkpoints().subList(0, 1)).withLinks(List.of());
  }

  private CliResult status(NodeSnapshot snapshot, Object... options) {
    control.snapshot = snapshot;
    return mpp("status", options);
  }

  private void assertMatchesGolden(String name, int exit, CliResult result) throws Exception {
    GoldenScreens.assertScreen(name, result.out());
    assertEquals(exit, result.exitCode(), result.out() + result.err());
    List<String> lines = result.out().lines().toList();

    String level = List.of("OK ", "DEGRADED ", "DOWN ").get(exit);
    assertTrue(lines.size() < 24 || lines.getLast().startsWith(level), result.out());
    assertFalse(result.out().contains("…"), result.out());
    assertTrue(lines.getFirst().startsWith(level), lines.getFirst());
  }

  @Test
  void screensFitTerminalOrRepeatHeadline() throws Exception {
    control.setServerVersions(_ -> "11.4.5-MariaDB-log");
    CliResult ok = status(healthySnapshot());
    assertMatchesGolden("status-ok", 0, ok);
    GoldenScreens.assertFits(ok.out(), 80, 24);
    CliResult degraded = status(SnapshotFixtures.standard());
    assertMatchesGolden("status-degraded", 1, degraded);
    // Three faults and four warnings need more than 24 lines, so the last line repeats the
    // headline.
    assertTrue(degraded.out().lines().allMatch(line -> line.length() <= 80), degraded.out());
    CliResult down =
        status(
            SnapshotFixtures.withLeaseEnd(
                SnapshotFixtures.withLocalServersFenced(SnapshotFixtures.standard()),
                SnapshotFixtures.NOW_NANOS - 1_000_000_000L));
    assertMatchesGolden("status-down", 2, down);
    GoldenScreens.assertFits(down.out(), 80, 24);
    CliResult paused = status(SnapshotFixtures.paused(healthySnapshot()));
    assertMatchesGolden("status-paused", 1, paused);
  }

  @Test
  void allOptionPrintsFullDetail() throws Exception {
    CliResult all = status(SnapshotFixtures.standard(), "--all");
    assertMatchesGolden("status-all", 1, all);
    assertTrue(all.out().lines().allMatch(l -> l.length() <= 100));
  }

  @Test
  void shortOptionPrintsOnlyVerdict() {
    control.setServerVersions(_ -> "11.4.5-MariaDB-log");
    assertEquals(
        new CliResult(
            0, "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over\n", ""),
        status(healthySnapshot(), "--short"));
    assertEquals(
        new CliResult(
            1, "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down [server-down]\n", ""),
        status(SnapshotFixtures.standard(), "--short"));
  }

  @Test
  void manyServicesStartWithWorstAndEndWithCounts() throws Exception {
    NodeSnapshot snapshot = healthySnapshot();
    Service first = snapshot.services().getFirst();
    List<Service> ten = new ArrayList<>(snapshot.services());
    for (int i = 2; i <= 10; i++) {
      Service template =
          i == 7
              ? SnapshotFixtures.withLeaseEnd(snapshot, SnapshotFixtures.NOW_NANOS - 1)
                  .services()
                  .getFirst()
              : first;
      ten.add(template.withName(new ServiceName("s" + i + ".eraser.com")).withSummary(""));
    }
    CliResult result = status(snapshot.withServices(ten));
    assertTrue(result.out().lines().allMatch(line -> line.length() <= 80), result.out());
    assertEquals(2, result.exitCode(), result.out());
    assertTrue(result.out().startsWith("DOWN s7.eraser.com "), result.out());
    assertTrue(result.out().stripTrailing().endsWith(" of 10 services"), result.out());
    assertFalse(result.out().contains("…"), result.out());
  }

  @Test
  void printsEquivalentJsonAndYaml() throws Exception {
    CliResult json = status(SnapshotFixtures.standard(), "-o", "json");
    CliResult yaml = status(SnapshotFixtures.standard(), "-o", "yaml");
    assertEquals(0, json.exitCode(), "the data have the level");
    var tree = new ObjectMapper().readTree(json.out());
    assertEquals("DEGRADED", tree.at("/services/0/verdict/level").asText());
    assertEquals(tree, new ObjectMapper(new YAMLFactory()).readTree(yaml.out()));
    assertEquals(json.out(), status(SnapshotFixtures.standard(), "--json").out());
    assertEquals(2, status(SnapshotFixtures.standard(), "-o", "xml").exitCode());
  }
}
