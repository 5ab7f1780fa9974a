package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.RegionScenario.log;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.operations.RegionDeployment.Site;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reports a client's median commit with and without regions, as a multiple of the commit between
 * two nearby sites in the same run. Asserts no time: all servers share this machine's cores and
 * disk. {@link RegionsIT} tests that commits do not wait for the distant region.
 */
@Tag("benchmark")
@Timeout(1200)
class RegionLatencyIT {
  private static final String BASELINE = "two nearby sites";

  private final Map<String, Double> medianMillis = new LinkedHashMap<>();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void measuresMariaDb() throws IOException {
    measure(ProfileDeployment.findServer(Vendor.MARIADB));
  }

  @Test
  void measuresMySql() throws IOException {
    measure(ProfileDeployment.findServer(Vendor.MYSQL));
  }

  private void measure(InstalledServer installed) {
    assumeTrue(
        SystemCommands.tryRun("unshare", "--net", "true").isPresent(),
        "creating network namespaces requires root");
    deploy(installed, List.of(Site.values()), RegionDeployment.TWO_REGIONS, this::measureRegions);
    deploy(installed, List.of(Site.A1, Site.A2), "", (_, client) -> record(BASELINE, client));
    deploy(
        installed,
        List.of(Site.A1, Site.B1),
        "",
        (_, client) -> record("two distant sites", client));
    double baseline = medianMillis.get(BASELINE);
    medianMillis.forEach(
        (name, millis) ->
            log(
                "median commit on %s, %s: %.2f ms, %.1f times that of %s",
                installed.version(), name, millis, millis / baseline, BASELINE));
  }

  private void measureRegions(RegionDeployment deployment, RegionScenario scenario) {
    var _ = scenario.awaitProtectedWriter();
    record("two regions", scenario);
    scenario.switchOverToOtherRegion();
    Site active = scenario.awaitProtectedWriter();
    record("two regions, after a switchover", scenario);

    // The difference is what the other region's servers take from the shared cores and disk. This
    // comes last, because a server that was paused cannot take over during its hold-down.
    List<ChildProcess> distantServers =
        active.distant().region().stream()
            .map(site -> deployment.server(site).running().orElseThrow())
            .toList();
    distantServers.forEach(ChildProcess::freeze);
    try {
      record("the same, with the other region's servers paused", scenario);
    } finally {
      distantServers.forEach(ChildProcess::thaw);
    }
  }

  private void record(String name, RegionScenario scenario) {
    medianMillis.put(name, scenario.measureCommitMillis());
  }

  private void deploy(
      InstalledServer installed,
      List<Site> sites,
      String initOptions,
      BiConsumer<RegionDeployment, RegionScenario> measurement) {
    RegionDeployment.run(
        directory.resolve("lab"),
        installed,
        sites,
        initOptions,
        deployment -> {
          try (var scenario = new RegionScenario(deployment)) {
            measurement.accept(deployment, scenario);
          }
        });
  }
}
