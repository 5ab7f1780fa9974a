package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.RegionScenario.log;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.operations.RegionDeployment.Site;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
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
@Tag("nightly")
@Tag("safety-deadline")
@Timeout(2400)
class RegionsIT {

  private enum Part {
    /** Compares commits with those of one region, and of two distant sites without regions. */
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
  private static final double MAX_EXTRA_MILLIS = 2;
  private static final double MIN_SPEEDUP = 10;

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
    List<Double> regionMillis = new ArrayList<>();
    deploy(
        installed,
        List.of(Site.values()),
        "--region a=a1,a2 --region b=b1,b2",
        scenario -> parts.forEach(part -> runPart(part, scenario, regionMillis)));
    if (parts.contains(Part.LATENCY)) {
      compareLatency(installed, regionMillis.getFirst(), regionMillis.getLast());
    }
  }

  private static void runPart(Part part, RegionScenario scenario, List<Double> commitMillis) {
    switch (part) {
      case LATENCY -> {
        var _ = scenario.awaitProtectedWriter();
        commitMillis.add(scenario.measureCommitMillis());
        commitMillis.add(scenario.measureCommitMillisAfterSwitchover());
      }
      case CRASHES -> scenario.crashActiveServer(CRASHES);
      case PARTITION -> scenario.partitionRegions();
      case LOSS -> scenario.loseRegion();
      case SPLIT_BRAIN -> scenario.takeOverFromPartitionedRegion(false);
      case SPLIT_BRAIN_WITHOUT_NODES -> scenario.takeOverFromPartitionedRegion(true);
    }
    log("%s has ended", part);
  }

  private void compareLatency(InstalledServer installed, double inA, double inB) {
    double local = measureWithoutRegions(installed, Site.A2);
    double distant = measureWithoutRegions(installed, Site.B1);
    log(
        "median commit on %s: region A alone %.2f ms; regions %.2f ms, after the switchover %.2f ms;"
            + " two distant sites %.2f ms (%.0f times as long)",
        installed.version(), local, inA, inB, distant, distant / inA);
    assertTrue(inA <= local + MAX_EXTRA_MILLIS, "commits in region A");
    assertTrue(inB <= local + MAX_EXTRA_MILLIS, "commits after the switchover");
    assertTrue(distant >= MIN_SPEEDUP * inA, "the gain over two distant sites");
  }

  private double measureWithoutRegions(InstalledServer installed, Site standby) {
    List<Double> millis = new ArrayList<>();
    deploy(
        installed,
        List.of(Site.A1, standby),
        "",
        scenario -> millis.add(scenario.measureCommitMillis()));
    return millis.getFirst();
  }

  private void deploy(
      InstalledServer installed, List<Site> sites, String options, Consumer<RegionScenario> test) {
    RegionDeployment.run(
        directory.resolve("lab"),
        installed,
        sites,
        options,
        deployment -> {
          try (var scenario = new RegionScenario(deployment)) {
            test.accept(scenario);
          }
        });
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
