package dev.mpp.chaos;

import dev.mpp.chaos.applications.ApplicationsCommand;
import dev.mpp.chaos.bench.ConnectionFloodCommand;
import dev.mpp.chaos.bench.FleetCommand;
import dev.mpp.chaos.bench.SysbenchCommand;
import dev.mpp.chaos.bugs.IntegrityBlindNode;
import dev.mpp.chaos.lab.ChaosCase;
import dev.mpp.chaos.lab.ChaosCases;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.LinkImpairment;
import dev.mpp.chaos.lab.ListedCase;
import dev.mpp.chaos.lab.OverlappingFaultsTrial;
import dev.mpp.chaos.lab.ResolverObserver;
import dev.mpp.chaos.lab.SoakObserver;
import dev.mpp.chaos.onboarding.OnboardingCommand;
import dev.mpp.chaos.operations.OperationsCommand;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code ./mpp chaos} command, which runs chaos cases in network namespaces. */
@Command(
    name = "mpp chaos",
    mixinStandardHelpOptions = true,
    description = {
      "Inject faults into a real deployment in network namespaces on this machine."
          + " Requires root.",
      "Each case injects a fault under write load. A checker with its own"
          + " connection to every server verifies the outcome. See 'mpp chaos list' and"
          + " docs/testing.md."
    },
    subcommands = {
      FleetCommand.class,
      SysbenchCommand.class,
      ConnectionFloodCommand.class,
      OnboardingCommand.class,
      OperationsCommand.class,
      ApplicationsCommand.class
    })
public final class LabMain implements Callable<Integer> {
  /** Cases with their own runners, which appear in no case catalog. */
  private static final List<ChaosCase> STANDALONE_CASES =
      List.of(
          new ChaosCase(
                  "manual-changes",
                  "random manual replication changes, combined with process crashes")
              .noteExpectation("every writable server always has all acknowledged commits"),
          new ChaosCase(
                  "soak", "a different fault every three minutes, without restarting MPP nodes")
              .noteExpectation("the heap and the lease store stop growing after 30 minutes"),
          new ChaosCase("soak --overlap", "two or three overlapping random faults in each round")
              .noteExpectation("no acknowledged commit is lost, and the status returns to OK"),
          new ChaosCase(
                  "idle-connections",
                  "thousands of idle and slow connections at each port of a node")
              .noteExpectation("health checks respond, and the site stays ACTIVE"),
          new ChaosCase(
                  "operations", "adopt, add and remove a server, and replace a node, as documented")
              .noteExpectation(
                  "no acknowledged commit is lost; writes fail only during switchovers"),
          new ChaosCase("fleet", "the loss of a site with many services")
              .noteExpectation("reports the resource use of each node and the recovery time"),
          new ChaosCase("sysbench", "no fault")
              .noteExpectation("reports the throughput with MPP and with plain semi-sync"));

  private static final ChaosCase DRILL =
      new ChaosCase("drill", "mpp drill on a demo, whose applications write through HAProxy")
          .noteExpectation("the drill passes");

  @Parameters(
      arity = "0..*",
      paramLabel = "CASE",
      description =
          "Cases from 'mpp chaos list', run in order on one deployment. The names"
              + " clocks, failures, firewalls, servers and switchover-faults each select a group of"
              + " cases.")
  private List<String> names = List.of();

  @Option(
      names = "--sites",
      description =
          "Number of sites, 2 to 7: two database sites plus witnesses (default: 3)."
              + " With 2 sites, a failover after a site loss may take 25 s.")
  private int sites = 3;

  @Option(
      names = "--no-independent-paths",
      description =
          "With --sites 2, use MPP's default: no automatic failover from an unreachable site.")
  private boolean noIndependentPaths;

  @Option(
      names = "--servers",
      description = "Servers per site in multi-server cases, 1 to 9 (default: 2).")
  private int servers = 2;

  @Option(
      names = "--data-sites",
      description =
          "Number of database sites, 1 to 7 (default: 2). With --servers 1, any case"
              + " can run. Cases that fail over to another site need at least 2.")
  private int dataSites = 2;

  @Option(
      names = "--writers",
      description =
          "Number of writing clients that connect through DNS (default: 4). Each"
              + " server also has a local writer that network faults do not affect.")
  private int writers = 4;

  @Option(
      names = "--resolvers",
      description = {
        "Run Unbound in the client network and in the failed site, and verify that"
            + " neither resolver caches that site's address after its lease expires.",
        "Applies to isolate-active, kill-active, kill-active-node and freeze-active-node."
      })
  private boolean resolvers;

  @Option(
      names = "--forgetful",
      description =
          "With manual-changes, inject a bug that makes MPP ignore relay log changes"
              + " and skipped transactions. The checker is expected to report lost rows.")
  private boolean forgetful;

  @Option(
      names = "--rtt",
      paramLabel = "MILLIS",
      description = "Round-trip time between the sites, 0 to 1000 ms (default: 20).")
  private int roundTripMillis = 20;

  @Option(
      names = "--colocated",
      description =
          "Run each site's MPP node and servers on one host, set up from templates"
              + " instead of with mpp init and mpp mysql prepare.")
  private boolean colocated;

  @Option(
      names = "--overlap",
      description =
          "With soak, overlap two or three random faults in each round, and start the next"
              + " round as soon as the service is OK. Requires nft.")
  private boolean overlap;

  @Option(names = "--strict", description = "With soak, enable semi-sync-strict.")
  private boolean strict;

  @Option(
      names = "--no-failsafe",
      description =
          "Disable failsafe mode, so that the ACTIVE server fences itself when its MPP node is lost. Implied by --resolvers.")
  private boolean noFailsafe;

  @Option(
      names = "--no-auto-rejoin",
      description = "With soak, disable automatic rejoin. Implied by --colocated.")
  private boolean noAutoRejoin;

  @Mixin private LabOptions options = new LabOptions();

  @Spec private CommandSpec spec = CommandSpec.create();

  private LabMain() {}

  public static void main(String[] args) {
    System.exit(LabOptions.execute(new LabMain(), args));
  }

  @Override
  public Integer call() {
    if (names.isEmpty() || sites < 2 || sites > 7 || writers < 1) {
      throw new LabException(
          "a CASE is required, --sites must be 2 to 7, and --writers must be at least 1",
          "list the cases: ./mpp chaos list");
    }
    boolean soak = names.equals(List.of("soak"));
    if (!soak && (overlap || strict || noAutoRejoin)) {
      throw new LabException(
          "--overlap, --strict and --no-auto-rejoin apply only to the soak test",
          "omit them, or run ./mpp chaos soak");
    }
    List<ChaosCase> chosen =
        soak || names.equals(List.of("manual-changes")) ? List.of() : ChaosCases.named(names);
    LabTopology topology = withFailsafeOption(LabTopology.ofSites(sites));
    if (chosen.stream().anyMatch(ChaosCases.MPP_OUTAGES::contains)
        && (!topology.hasFailsafe() || dataSites < 2)) {
      throw new LabException(
          "the cases of the 'mpp-outages' group need failsafe mode, with two data sites and a witness",
          "omit --sites, --data-sites, --resolvers and --no-failsafe");
    }
    if (noIndependentPaths) {
      topology = topology.withoutIndependentPaths();
    }
    if (names.equals(List.of("manual-changes"))) {
      Program node =
          forgetful
              ? Program.of(IntegrityBlindNode.class.getName(), LabNode.SMALL_JVM_OPTIONS)
              : Program.small();
      LabTopology shortHoldDown = topology.withSetting("hold-down", "2s");
      return options.runOnFreshDeployments(
          ChaosCases.MANUAL_ACTIONS, () -> options.startLab(shortHoldDown, node));
    }
    if (soak) {
      return runSoak(topology);
    }
    if (dataSites != 2
        || requestsSeveralServers()
        || chosen.stream().anyMatch(ChaosCases.MULTI_SERVER_FAULTS::contains)) {
      boolean validCounts =
          dataSites >= 1 && dataSites <= 7 && servers <= 9 && servers * dataSites >= 3;
      if (!(ChaosCases.MULTI_SERVER_FAULTS.containsAll(chosen) || servers == 1) || !validCounts) {
        throw new LabException(
            "this topology requires 1 to 7 --data-sites, at most 9 --servers and at"
                + " least 3 servers in total; with several servers per site, only cases of the"
                + " 'servers' group can run",
            "run that group: ./mpp chaos servers");
      }
      // Hundreds of runs: a short hold-down lets servers return sooner.
      LabTopology multiServer =
          withFailsafeOption(LabTopology.ofDataSites(dataSites).withServers(servers));
      return runCases(
          multiServer.withSetting("hold-down", "2s"),
          Program.installed(LabNode.SMALL_JVM_OPTIONS),
          chosen);
    }
    if (resolvers) {
      chosen.forEach(LabMain::requireLeaseExpiry);
      ResolverObserver.findUnbound();
      // With the maximum allowed TTL, only the lease limits how long resolvers cache an answer.
      topology = topology.withSetting("ttl", "" + LabTopology.LEASE_SECONDS);
    }
    return runCases(topology, Program.small(), chosen);
  }

  /**
   * Starts a lab, runs the cases and prints their reports.
   *
   * @return exit status 0 if all cases passed, otherwise 1
   */
  private int runCases(LabTopology topology, Program node, List<ChaosCase> chosen) {
    LabTopology complete = topology.withDisksFor(chosen).withLayout(layout());
    try (Lab lab =
        chosen.stream().anyMatch(ChaosCases.CLOCK_STEPS::contains)
            ? options.startLabWithOwnClocks(complete.withRejoinAccount(!colocated), node)
            : options.startLab(complete, node)) {
      return options.runScripts(
          lab, chosen.stream().map(c -> c.toCampaignScript(writers, resolvers)).toList());
    }
  }

  private int runSoak(LabTopology base) {
    if (dataSites != 2 || servers > 9 || servers < (overlap ? 1 : 2)) {
      throw new LabException(
          "the soak test needs two data sites with 2 to 9 servers each, or 1 to 9 with --overlap",
          "omit --data-sites and --servers");
    }
    LabTopology topology =
        (strict ? base.withStrictMode() : base)
            .withServers(servers)
            .withRejoinAccount(!noAutoRejoin && !colocated)
            .withLayout(layout());
    Program node = Program.installed(LabNode.SMALL_JVM_OPTIONS);
    if (!overlap) {
      try (Lab lab = options.startLab(topology, node)) {
        return options.runScripts(lab, List.of(SoakObserver.script(writers)));
      }
    }
    if (colocated || sites < 3) {
      throw new LabException(
          "--overlap needs a witness and a separate host for each server",
          "omit --colocated and --sites");
    }
    SystemCommands.require("nft", Optional.empty(), "install nftables");
    return options.runOnFreshDeployments(
        OverlappingFaultsTrial.script(writers), () -> options.startLab(topology, node));
  }

  private LabTopology withFailsafeOption(LabTopology topology) {
    return noFailsafe || resolvers ? topology.withoutFailsafe() : topology;
  }

  private boolean requestsSeveralServers() {
    return servers > 1 && spec.commandLine().getParseResult().hasMatchedOption("--servers");
  }

  private LabTopology.Layout layout() {
    if (roundTripMillis < 0 || roundTripMillis > 1_000) {
      throw new LabException(
          "--rtt " + roundTripMillis + " is out of range", "specify 0 to 1000 milliseconds");
    }
    return new LabTopology.Layout(!colocated, Duration.ofMillis(roundTripMillis));
  }

  private static void requireLeaseExpiry(ChaosCase chaosCase) {
    if (!chaosCase.causesLeaseExpiry()) {
      List<String> suitable =
          ChaosCases.SITE_FAULTS.stream()
              .filter(ChaosCase::causesLeaseExpiry)
              .map(ChaosCase::label)
              .toList();
      String message =
          "--resolvers does not apply to %s, because no lease expires in that case"
              .formatted(chaosCase.label());
      throw new LabException(message, "supported cases: " + String.join(", ", suitable));
    }
  }

  /** Prints all chaos cases, grouped by the command that runs them. */
  @Command(name = "list", description = "List the cases with their faults and expected outcomes.")
  void list() {
    printCases("Site failures and network partitions (./mpp chaos CASE)", ChaosCases.SITE_FAULTS);
    printCases(
        "Database server failures (./mpp chaos CASE; group name: failures)",
        ChaosCases.SERVER_FAULTS);
    printCases("MPP outages in failsafe mode (./mpp chaos mpp-outages)", ChaosCases.MPP_OUTAGES);
    printCases("Clock steps (./mpp chaos clocks --runs 2)", ChaosCases.CLOCK_STEPS);
    printCases("Firewalls (./mpp chaos firewalls)", ChaosCases.FIREWALL_FAULTS);
    printCases("Demo scenarios (./mpp chaos CASE or ./mpp demo --script CASE)", ChaosCases.DEMO);
    printCases(
        "Several servers per site (./mpp chaos CASE; group name: servers)",
        ChaosCases.MULTI_SERVER_FAULTS);
    printCases(
        "Faults during a switchover (./mpp chaos CASE; group name: switchover-faults)",
        ChaosCases.SWITCHOVER_FAULTS);
    printCases("Standalone cases (./mpp chaos CASE, one per invocation)", STANDALONE_CASES);
    printCases("Soak test faults (./mpp chaos soak)", ChaosCases.soakCases());
    printCases(
        "Onboarding of existing servers (./mpp chaos onboarding CASE)", OnboardingCommand.CASES);
    printCases(
        "Real applications (./mpp chaos applications --faults CASE)", ApplicationsCommand.FAULTS);
    printCases(
        "Degraded network links (chaos-tests/external-scenarios/run links CASE)",
        LinkImpairment.defaults().stream().map(LinkImpairment::asCase).toList());
    printCases(
        "Failover drill (chaos-tests/external-scenarios/run CASE; to run kill, freeze and partition"
            + " cases in containers, use chaos-tests/external-scenarios/run containers)",
        List.of(DRILL));
  }

  private static void printCases(String heading, List<? extends ListedCase> cases) {
    LabOptions.STDOUT.println("# " + heading);
    cases.forEach(chaosCase -> LabOptions.STDOUT.println(chaosCase.listing()));
    LabOptions.STDOUT.println();
  }
}
