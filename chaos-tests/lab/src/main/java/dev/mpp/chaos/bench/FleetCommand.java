package dev.mpp.chaos.bench;

import static dev.mpp.chaos.lab.LabOptions.STDOUT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code ./mpp chaos fleet} command. Measures the resource use of idle nodes that manage a
 * number of services, and then the time to recover from the loss of a site. See
 * docs/concepts/performance.md.
 */
@Command(
    name = "fleet",
    mixinStandardHelpOptions = true,
    description =
        "Measure the resource use of idle nodes with many services, and the time to recover"
            + " from the loss of the ACTIVE site.")
public final class FleetCommand implements Callable<Integer> {
  @Option(
      names = "--services",
      description =
          "Number of services, 1 to 1000 (default: 1). Each service has two MariaDB servers.")
  private int services = 1;

  @Option(
      names = "--simulated",
      description = "Use in-memory stubs instead of real MariaDB servers.")
  private boolean simulated;

  @Option(names = "--sites", description = "Number of sites, 3 to 7 (default: 3)")
  private int sites = 3;

  @Option(names = "--poll", description = "Poll interval in seconds (default: 1)")
  private int pollSeconds = 1;

  @Option(names = "--warm-up", description = "Warm-up time in seconds (default: 60)")
  private int warmUpSeconds = 60;

  @Option(names = "--seconds", description = "Measurement time in seconds (default: 60)")
  private int seconds = 60;

  @Option(
      names = "--profile",
      paramLabel = "DIR",
      description = "Write JFR recordings of the nodes to DIR. Profiling inflates the results.")
  private Optional<Path> profileDirectory = Optional.empty();

  @Option(names = "--json", description = "Print only a JSON object on stdout.")
  private boolean json;

  @Override
  public Integer call() {
    if (services < 1 || services > 1000 || sites < 3 || sites > 7) {
      throw new LabException("--services must be 1 to 1000, and --sites 3 to 7");
    }
    if (seconds < 1 || pollSeconds < 1 || warmUpSeconds < 0) {
      throw new LabException("--seconds and --poll must be at least 1, and --warm-up at least 0");
    }
    LabTopology fleetTopology =
        LabTopology.ofSites(sites)
            .withServices(services)
            .withSetting(
                "poll",
                "{interval: %ds, retry-interval: 200ms, timeout: 700ms}".formatted(pollSeconds));
    // A simulated server commits no heartbeats.
    LabTopology topology = simulated ? fleetTopology.withoutFailsafe() : fleetTopology;
    FleetServers servers = new FleetServers(simulated ? 0 : services);
    try (Lab lab =
        Lab.inNamespaces(
            topology, Optional.empty(), site -> program(topology, site), servers::start)) {
      Fleet fleet = new Fleet(lab, servers);
      fleet.awaitReady();
      lab.console().log("all services are ready; warming up for " + warmUpSeconds + " s");
      Waits.pause(Duration.ofSeconds(warmUpSeconds));
      List<ObjectNode> nodes =
          profile(
              lab,
              lab.dataSites(),
              "idle",
              () -> new NodeResourceMeter(lab, servers).measure(Duration.ofSeconds(seconds)));
      lab.console().log("idle nodes:\n" + ResultTable.format(nodes));
      fleet.awaitReady();
      LabSite lost = fleet.busiestSite();
      Fleet.Recovery recovery =
          profile(lab, List.of(lab.peer(lost)), "site-loss", () -> fleet.loseSite(lost));
      print(nodes, recovery);
      return 0;
    }
  }

  private void print(List<ObjectNode> nodes, Fleet.Recovery recovery) {
    ObjectNode result = ResultTable.row("servers", simulated ? "simulated" : "real");
    result.put("services", services).put("pollSeconds", pollSeconds);
    result.put("warmUpSeconds", warmUpSeconds).put("seconds", seconds);
    result.put("failovers", recovery.failovers()).put("siteLossMs", recovery.elapsed().toMillis());
    result.putArray("nodes").addAll(nodes);
    STDOUT.println(
        json ? result : ResultTable.format(List.of(result)) + "\n\n" + ResultTable.format(nodes));
  }

  /** Returns the program to run as the site's node, with the JVM options of an installed node. */
  private Program program(LabTopology topology, LabSite site) {
    List<String> options = services > 100 ? List.of("-Xmx1g") : List.of();
    return simulated && !site.witness()
        ? StubServer.nodeProgram(topology, options)
        : Program.installed(options);
  }

  /**
   * Runs a phase of the benchmark. With {@code --profile}, samples the CPU time of the sites' nodes
   * meanwhile.
   */
  private <T> T profile(Lab lab, List<LabSite> profiled, String phase, Supplier<T> action) {
    if (profileDirectory.isEmpty()) {
      return action.get();
    }
    Path directory =
        UncheckedIo.get(
            () -> Files.createDirectories(profileDirectory.orElseThrow().toAbsolutePath()));
    for (LabSite site : profiled) {
      jcmd(
          lab,
          site,
          "JFR.start name=%s settings=none filename=\"%s\""
                  .formatted(phase, directory.resolve(site + "-" + phase + ".jfr"))
              + " +jdk.CPUTimeSample#enabled=true +jdk.CPUTimeSample#throttle=4ms");
    }
    T result = action.get();
    profiled.forEach(site -> jcmd(lab, site, "JFR.stop name=" + phase));
    return result;
  }

  private static void jcmd(Lab lab, LabSite site, String command) {
    long pid = lab.node(site).running().orElseThrow().pid();
    SystemCommands.run(System.getProperty("java.home") + "/bin/jcmd", Long.toString(pid), command);
  }
}
