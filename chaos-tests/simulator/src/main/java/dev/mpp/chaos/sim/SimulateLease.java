package dev.mpp.chaos.sim;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import dev.mpp.chaos.sim.LeaseSimulation.Result;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionDigest;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.FeatureCoverage;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.RoleTransitionChecker;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.DoubleAdder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Implements {@code mpp simulate lease}, which runs a range of seeds and reports violations,
 * digests or role transitions.
 */
@Command(
    name = "lease",
    mixinStandardHelpOptions = true,
    description = {
      "Simulate whole deployments, running MPP's production logic on virtual"
          + " clocks, networks and servers. Each seed produces a repeatable schedule of"
          + " faults and operator commands. Independent checkers look for split brain,"
          + " lost acknowledged writes, and leases or DNS answers that were never"
          + " committed. After all faults are repaired, every service must become"
          + " writable at one site.",
      "",
      "The first failing seed is replayed and its trace is printed. See docs/safety.md."
    },
    footer = {
      "",
      "Exit status: 0 no violations; 1 violations found; 2 usage error.",
      "",
      "Examples:",
      "  mpp simulate lease --seeds 1000",
      "  mpp simulate lease --sites 2 --seeds 1000            a pair without a witness",
      "  mpp simulate lease --sites 1 --seeds 1000            a single site",
      "  mpp simulate lease --sites 5 --seeds 100000 --from 1 --json",
      "  mpp simulate lease --from 4711 --seeds 1 --story     trace one seed",
      "  mpp simulate lease --with strict-mode,local-replicas",
      "  mpp simulate lease --digest --seeds 200 > before     baseline for a refactoring",
      "  mpp simulate lease --inject-bug late-fence           test the checkers"
    })
public final class SimulateLease implements Callable<Integer> {
  private static final int EXIT_FINDINGS = 1;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description = "Number of seeds to run (default: 1000).")
  private long seeds = 1000;

  @Option(names = "--from", paramLabel = "S", description = "First seed (default: 1).")
  private long firstSeed = 1;

  @Option(
      names = "--sites",
      paramLabel = "1|2|3|5",
      description = {
        "1: a single site with up to four servers;",
        "2: a pair without a witness;",
        "3: two data sites and a witness (the default);",
        "5: two to four data sites, and witnesses for the rest."
      })
  private int sites = 3;

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description = "Simulated minutes of faults per seed (default: 5).")
  private int minutes = 5;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Number of seeds to run in parallel (default: one per CPU).")
  private int threads = Runtime.getRuntime().availableProcessors();

  @Option(
      names = "--inject-bug",
      paramLabel = "NAME",
      description = "Inject a deliberate bug. Use \"list\" to print the available bugs.")
  private @Nullable String bugName;

  @Option(
      names = "--with",
      paramLabel = "FEATURE",
      split = ",",
      description = "Enable these features in every seed.")
  private Set<Feature> required = new HashSet<>();

  @Option(
      names = "--without",
      paramLabel = "FEATURE",
      split = ",",
      description = "Disable these features in every seed.")
  private Set<Feature> forbidden = new HashSet<>();

  @Option(names = "--features", description = "List the features that a seed can draw, and exit.")
  private boolean listFeatures;

  @Option(
      names = "--pairs",
      description = "Print the number of seeds in which each pair of features took effect.")
  private boolean printPairs;

  @Option(
      names = "--fences",
      description =
          "Print, by cause, how often a healthy server was fenced and then promoted again.")
  private boolean printFences;

  @Option(
      names = "--warnings",
      description =
          "Print, by cause, how long before each fence routers were warned, and the false alarms.")
  private boolean printWarnings;

  @Option(names = "--story", description = "Print the trace of the first seed even if it passes.")
  private boolean printTrace;

  @Option(names = "--json", description = "Print statistics and violations as JSON.")
  private boolean json;

  @Option(
      names = "--digest",
      description = {
        "Print three checksums per seed and in total: of the decisions (commands,"
            + " states, leases), of the messages (journal, reasons, views) and of the answers"
            + " (DNS, load balancer checks, routing, status). Use them to verify that a"
            + " refactoring does not change behavior."
      })
  private boolean digest;

  @Option(
      names = "--roles",
      description = {
        "Print every role transition and the number of seeds in which it occurred."
            + " Exit with status 1 if a transition is not listed in ServiceRole.TRANSITIONS."
      })
  private boolean roles;

  private boolean hasFindings;

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    if ("list".equals(bugName)) {
      for (InjectedBug b : InjectedBug.values()) {
        out.printf("%-20s %-4s %s%n", b.optionValue(), b.rule(), b.description());
      }
      return 0;
    }
    if (listFeatures) {
      for (Feature feature : Feature.values()) {
        String frequency = feature.isDrawn() ? "1 in " + feature.oneIn() : "--with";
        out.printf("%-22s %-7s  %s%n", feature, frequency, feature.description());
      }
      return 0;
    }
    SeedRangeRunner all = new SeedRangeRunner(plan(), firstSeed, seeds, threads);
    if (printTrace) {
      LeaseSimulation.run(all.plan(), firstSeed, true).print(out::println);
    }
    if (digest) {
      printDigests(all, out);
    } else if (roles) {
      printRoleTransitions(all, out);
    } else {
      searchForFailures(all, out);
    }
    return hasFindings ? EXIT_FINDINGS : 0;
  }

  /** Validates the command-line options and builds the simulation plan from them. */
  private LeaseSimulation.Plan plan() {
    if (sites != 1 && sites != 2 && sites != 3 && sites != 5) {
      throw usageError("--sites must be 1, 2, 3 or 5");
    }
    if (seeds < 1 || minutes < 1 || threads < 1) {
      throw usageError("--seeds, --minutes and --threads must be at least 1");
    }
    var plan =
        new LeaseSimulation.Plan(
            sites, minutes, BugSelection.NONE, required, forbidden, Optional.empty());
    if (bugName != null) {
      plan = plan.withBug(findBug(bugName));
    }
    try {
      var _ = plan.drawScenario(firstSeed);
    } catch (IllegalArgumentException e) {
      throw usageError(e.getMessage() + "; change --with, --without or --sites");
    }
    return plan;
  }

  private InjectedBug findBug(String name) {
    InjectedBug bug =
        InjectedBug.of(name)
            .orElseThrow(() -> usageError("unknown bug " + name + "; see --inject-bug list"));
    if (!bug.supportsSiteCount(sites)) {
      String other =
          bug.supportsSiteCount(1)
              ? "1"
              : bug.supportsSiteCount(3) ? "3 or 5" : bug.supportsSiteCount(5) ? "5" : "2";
      throw usageError("--inject-bug %s requires --sites %s".formatted(name, other));
    }
    return bug;
  }

  private ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  /** Prints one digest per seed, followed by the combined digest. */
  private void printDigests(SeedRangeRunner range, PrintWriter out) {
    DecisionDigest all = new DecisionDigest();
    range.run(
        DecisionDigest::new,
        (result, seedDigest) -> {
          if (!result.isSuccessful()) {
            hasFindings = true;
            printFirstFinding(result);
          }
          DecisionDigest.Sums sums = seedDigest.sums();
          all.add(sums);
          out.println(sums.formatLine(String.valueOf(result.seed())));
        });
    out.println(all.sums().formatLine("all"));
  }

  private void printRoleTransitions(SeedRangeRunner range, PrintWriter out) {
    Map<String, Integer> counts = new TreeMap<>();
    range.run(
        RoleTransitionChecker::new,
        (result, watch) -> {
          hasFindings |= !watch.violations().isEmpty();
          watch
              .observedTransitions()
              .forEach(transition -> counts.merge(transition.toString(), 1, Integer::sum));
          watch
              .violations()
              .forEach(finding -> out.println("seed " + result.seed() + ": " + finding));
        });
    counts.forEach((transition, n) -> out.printf("%-32s %d%n", transition, n));
  }

  private void searchForFailures(SeedRangeRunner range, PrintWriter out) {
    List<Result> failures = new ArrayList<>();
    DoubleAdder seconds = new DoubleAdder();
    DoubleAdder checkedSeconds = new DoubleAdder();
    FeatureCoverage coverage = new FeatureCoverage(sites);
    Map<String, Integer> needlessFences = new TreeMap<>();
    List<FenceWarning> warnings = new ArrayList<>();
    long before = cpuNanos();
    range.run(
        () -> DecisionListener.NONE,
        (result, _) -> {
          seconds.add(result.seconds());
          checkedSeconds.add(result.checkedSeconds());
          coverage.recordRun(result.exercised());
          result
              .needlessFences()
              .forEach((cause, n) -> needlessFences.merge(cause, n, Integer::sum));
          if (printWarnings) {
            warnings.addAll(result.warnings());
          }
          // Report immediately, so that the user need not wait for a long run to finish.
          if (!result.isSuccessful()) {
            failures.add(result);
            printFirstFinding(result);
          }
        });
    double cpuSeconds = (cpuNanos() - before) / 1e9;
    double hours = seconds.sum() / 3600;
    double checkedShare = checkedSeconds.sum() / seconds.sum();
    hasFindings = !failures.isEmpty();
    if (json) {
      out.println(
          toJson(failures, coverage, hours, cpuSeconds)
              .put("verdictsCheckedShare", Math.round(checkedShare * 1000) / 1000.0));
      return;
    }
    if (hasFindings && !printTrace) {
      LeaseSimulation.run(range.plan(), failures.getFirst().seed(), true).print(out::println);
    }
    if (printPairs) {
      coverage.counts().forEach((pair, runs) -> out.printf("%-48s %d%n", pair, runs));
    }
    if (printFences) {
      printNeedlessFences(needlessFences, out);
    }
    if (printWarnings) {
      FenceWarning.printReport(warnings, out);
    }
    int pairs = coverage.counts().size();
    out.printf(
        "%d of %d possible feature pairs ran%n", pairs - coverage.missingPairs().size(), pairs);
    out.printf("verdicts were checked during %.0f%% of the simulated time%n", 100 * checkedShare);
    long unsafe = failures.stream().filter(Result::hasViolation).count();
    out.printf(
        "%d seeds, %.0f simulated hours: %d with a violation, %d not healed; %.0f s"
            + " of CPU time, %.0f simulated hours per minute%n",
        seeds, hours, unsafe, failures.size() - unsafe, cpuSeconds, hours / cpuSeconds * 60);
  }

  private void printFirstFinding(Result result) {
    PrintWriter err = spec.commandLine().getErr();
    result
        .firstFindings()
        .forEach(finding -> err.println("seed " + result.seed() + ": " + finding));
    err.flush();
  }

  private static void printNeedlessFences(Map<String, Integer> counts, PrintWriter out) {
    counts.entrySet().stream()
        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
        .forEach(count -> out.printf("%6d  %s%n", count.getValue(), count.getKey()));
    out.printf("%6d  needless fences in total%n", counts.values().stream().mapToInt(n -> n).sum());
  }

  private ObjectNode toJson(
      List<Result> failures, FeatureCoverage coverage, double hours, double cpuSeconds) {
    ObjectNode all = JsonNodeFactory.instance.objectNode().put("seeds", seeds);
    ArrayNode violations = all.putArray("violations");
    ArrayNode unhealed = all.putArray("unhealed");
    for (Result result : failures) {
      ArrayNode list = result.hasViolation() ? violations : unhealed;
      list.addObject().put("seed", result.seed()).put("what", result.firstFinding());
    }
    ObjectNode pairs = all.putObject("featurePairs");
    coverage.counts().forEach((pair, runs) -> pairs.put(pair.toString(), runs));
    all.put("simulatedHours", Math.round(hours * 1000) / 1000.0);
    return all.put("cpuSeconds", Math.round(cpuSeconds * 1000) / 1000.0);
  }

  /**
   * Returns the CPU time of the whole process, including JIT compilation and garbage collection.
   */
  private static long cpuNanos() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
  }
}
