package dev.mpp.node.inspection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the metrics and readiness findings derived from server profiles. */
final class ServerProfileRegistryTest {
  @TempDir private Path dir;

  private MppConfig config(String service) throws Exception {
    String text =
        """
        deployment: demo
        site: site1
        sites: [{name: site1, address: 127.0.0.1}]
        services:
          - name: %s
            mysql: {user: mpp, password-env: PATH}
            readiness: {ignore: [engine]}
            sites: [{site: site1, addresses: [192.0.2.1], pool: "name:x;primary:10.1.0.1:3306;secondary:10.1.0.2:3306"}]
        """
            .formatted(service);
    return ConfigFixtures.config(dir, text);
  }

  private static List<String> metricLines(ServerProfileRegistry registry) {
    NodeSnapshot snapshot = SnapshotFixtures.standard();
    return MetricSamples.render(samples -> registry.collectMetrics(snapshot, samples))
        .lines()
        .filter(l -> !l.startsWith("#"))
        .toList();
  }

  private static void reportPlugins(
      ServerProfileRegistry registry, ServerAddress server, Map<String, String> plugins) {
    var sections = Map.of(ServerProfile.Kind.PLUGIN, plugins);
    registry.put(
        new SiteId("site1"),
        ServerProfileBuilder.builder()
            .service(SnapshotFixtures.SERVICE)
            .address(server)
            .version("11.4.5-MariaDB")
            .sections(sections)
            .build());
  }

  @Test
  void exportsDifferencesUntilServiceIsRemoved() throws Exception {
    RunningNode node = new RunningNode(config(SnapshotFixtures.SERVICE.name()), Optional.empty());
    ServerProfileRegistry registry = new ServerProfileRegistry(node);
    String line = "mpp_standby_differences{service=\"mysql.eraser.com\",site=\"site1\"} ";
    reportPlugins(registry, SnapshotFixtures.SITE1_PRIMARY, Map.of("ed25519", "AUTHENTICATION"));
    assertEquals(List.of(), metricLines(registry));
    reportPlugins(registry, SnapshotFixtures.SITE1_SECONDARY, Map.of());
    assertEquals(List.of(line + "1.0"), metricLines(registry));
    reportPlugins(registry, SnapshotFixtures.SITE1_SECONDARY, Map.of("ed25519", "AUTHENTICATION"));
    assertEquals(List.of(line + "0.0"), metricLines(registry));

    node.replaceSettings(RunningNode.Settings.of(config("two.example.org"), Optional.empty()));
    assertEquals(
        List.of(), metricLines(registry).stream().filter(l -> l.startsWith(line)).toList());
  }

  @Test
  void omitsIgnoredFindingsAndChangesThatMayStillBeReplicating() throws Exception {
    ServerProfileRegistry registry =
        new ServerProfileRegistry(
            new RunningNode(config(SnapshotFixtures.SERVICE.name()), Optional.empty()));
    BiConsumer<ServerAddress, Map<String, String>> report =
        (server, schemas) ->
            registry.put(
                new SiteId("site1"),
                ServerProfileBuilder.builder()
                    .service(SnapshotFixtures.SERVICE)
                    .address(server)
                    .version("8.4.2")
                    .sections(
                        Map.of(
                            ServerProfile.Kind.SCHEMA,
                            schemas,
                            ServerProfile.Kind.ENGINE,
                            Map.of("old.t", "MEMORY")))
                    .build());
    Supplier<List<String>> findings =
        () ->
            SnapshotFixtures.standard()
                .readiness(SnapshotFixtures.SERVICE, SnapshotFixtures.NOW_NANOS, registry)
                .standbys()
                .stream()
                .flatMap(standby -> standby.findings().stream())
                .filter(Finding::hasFailed)
                .map(Finding::description)
                .toList();
    report.accept(SnapshotFixtures.SITE1_SECONDARY, Map.of());
    report.accept(SnapshotFixtures.SITE1_PRIMARY, Map.of("old", "tables=1"));
    report.accept(SnapshotFixtures.SITE1_PRIMARY, Map.of("old", "tables=1", "new", "tables=0"));
    assertEquals(List.of("schema old is missing on the standby"), findings.get());

    assertEquals(
        "[COMPARISON, ENGINE]",
        SnapshotFixtures.standard()
            .readiness(SnapshotFixtures.SERVICE, SnapshotFixtures.NOW_NANOS, registry)
            .standbys()
            .getFirst()
            .findings()
            .stream()
            .filter(finding -> !finding.hasFailed())
            .map(finding -> finding.check().name())
            .sorted()
            .toList()
            .toString());
    registry.markInspectedTogether(SnapshotFixtures.SERVICE);
    assertEquals(2, findings.get().size());
  }
}
