package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.RegionScenario.log;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.operations.RegionDeployment.Site;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs two regions of two sites and a witness, 80 ms apart, with the defaults of {@code mpp init}.
 * {@code -Dregions.parts=latency,loss} selects {@linkplain Part parts}. The measured values are in
 * the lines of the output that begin with RESULT.
 */
@Tag("safety-deadline")
@Timeout(2400)
class RegionsIT {

  private enum Part {
    /** Commits do not wait for the distant region. {@link RegionLatencyIT} measures them. */
    LATENCY,
    CRASHES,
    PARTITION,
    LOSS,
    /** A takeover from a region that keeps writing. */
    SPLIT_BRAIN,
    /** The same, but only the new ACTIVE site can fence the old server. */
    SPLIT_BRAIN_WITHOUT_NODES
  }

  private static final int CRASHES = Integer.getInteger("regions.crashes", 10);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void runsOnMariaDb() throws IOException {
    run(ProfileDeployment.findServer(Vendor.MARIADB));
  }

  @Test
  void runsOnMySql() throws IOException {
    run(ProfileDeployment.findServer(Vendor.MYSQL));
  }

  private void run(InstalledServer installed) {
    assumeTrue(
        SystemCommands.tryRun("unshare", "--net", "true").isPresent(),
        "creating network namespaces requires root");
    Set<Part> parts = selectedParts();
    RegionDeployment.run(
        directory.resolve("lab"),
        installed,
        List.of(Site.values()),
        RegionDeployment.TWO_REGIONS,
        deployment -> {
          try (var scenario = new RegionScenario(deployment)) {
            parts.forEach(part -> runPart(part, scenario));
          }
        });
  }

  private static void runPart(Part part, RegionScenario scenario) {
    switch (part) {
      case LATENCY -> {
        scenario.commitWithoutDistantRegion();
        scenario.switchOverToOtherRegion();
        scenario.commitWithoutDistantRegion();
      }
      case CRASHES -> scenario.crashActiveServer(CRASHES);
      case PARTITION -> scenario.partitionRegions();
      case LOSS -> scenario.loseRegion();
      case SPLIT_BRAIN -> scenario.takeOverFromPartitionedRegion(false);
      case SPLIT_BRAIN_WITHOUT_NODES -> scenario.takeOverFromPartitionedRegion(true);
    }
    log("%s has ended", part);
  }

  private static Set<Part> selectedParts() {
    String names = System.getProperty("regions.parts", "");
    Set<Part> parts = names.isEmpty() ? EnumSet.allOf(Part.class) : EnumSet.noneOf(Part.class);
    names
        .replace(',', '\n')
        .lines()
        .forEach(name -> parts.add(Part.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'))));
    return parts;
  }
}
