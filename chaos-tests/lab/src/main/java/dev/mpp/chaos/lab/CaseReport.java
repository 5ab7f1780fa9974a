package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.process.LabException;
import dev.mpp.core.Buildable;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of all runs of one case.
 *
 * @param server the database server version
 * @param targets the speed targets over all runs
 * @param enforcesSpeedTargets whether a missed speed target fails the case
 */
@Buildable
public record CaseReport(
    String script,
    String server,
    int sites,
    int requestedRuns,
    List<Target> targets,
    List<RunResult> runs,
    @Initializer("ENFORCES_BY_DEFAULT") boolean enforcesSpeedTargets)
    implements CaseReportBuilder.With {
  public static final boolean ENFORCES_BY_DEFAULT = false;

  /** Returns a copy that fails if a speed target was missed. */
  CaseReport enforcingSpeedTargets() {
    return withEnforcesSpeedTargets(true);
  }

  /**
   * The distribution of a metric over the runs that have it. Component names are JSON keys.
   *
   * @param p99 by nearest rank, so the largest or second largest of up to 100 values
   */
  record Spread(int count, long median, long p99, long max) {
    /** Returns empty if no value is present. */
    static Optional<Spread> of(Collection<OptionalLong> metrics) {
      long[] sorted = metrics.stream().flatMapToLong(OptionalLong::stream).sorted().toArray();
      int count = sorted.length;
      return count == 0
          ? Optional.empty()
          : Optional.of(
              new Spread(
                  count, percentile(sorted, 50), percentile(sorted, 99), percentile(sorted, 100)));
    }

    /** Returns the nearest-rank percentile of a non-empty array in ascending order. */
    private static long percentile(long[] sorted, int percent) {
      return sorted[Math.max(0, Math.ceilDiv(sorted.length * percent, 100) - 1)];
    }
  }

  /**
   * Upper bounds in milliseconds for a metric's distribution over all runs.
   *
   * @param roundTrips the number of cross-site round trips whose latency is added to both bounds
   */
  record Target(String metric, long median, long p99, int roundTrips) {
    /** Returns the bounds for a deployment with this round-trip time between its sites. */
    Target withLatency(Duration roundTrip) {
      long millis = roundTrip.multipliedBy(roundTrips).toMillis();
      return new Target(metric, median + millis, p99 + millis, 0);
    }

    String text() {
      return "%s: median at most %d ms, p99 at most %d ms%s"
          .formatted(
              ResultLabels.of(metric),
              median,
              p99,
              roundTrips == 0 ? "" : ", each plus " + roundTrips + " x --rtt");
    }

    /** Describes the miss; empty if the target is met. */
    private Optional<String> describeMiss(Optional<Spread> spread) {
      boolean met = spread.filter(s -> s.p99 <= p99 && s.median <= median).isPresent();
      Optional<String> actual = spread.map(s -> "median %d, p99 %d".formatted(s.median, s.p99));
      return met
          ? Optional.empty()
          : Optional.of(text() + "; " + actual.orElse("the event never occurred"));
    }
  }

  /** Returns whether every requested run was started. */
  boolean isComplete() {
    return runs.size() == requestedRuns;
  }

  /**
   * Returns whether a run failed before its fault, which further runs on this deployment would too.
   */
  public boolean wasAborted() {
    return !runs.stream().allMatch(RunResult::faultInjected);
  }

  /** Returns whether all runs completed without violations and met any enforced speed targets. */
  public boolean passed() {
    return isComplete()
        && runs.stream().allMatch(run -> run.findings().passed())
        && (!enforcesSpeedTargets || missedTargets().isEmpty());
  }

  /** Describes the speed targets missed by single runs, then those missed over all runs. */
  private List<String> missedTargets() {
    List<String> missed = new ArrayList<>();
    for (int i = 0; i < runs.size(); i++) {
      for (String miss : runs.get(i).missedTargets()) {
        missed.add("run %d: %s".formatted(i + 1, miss));
      }
    }
    targets.forEach(target -> target.describeMiss(spread(target.metric())).ifPresent(missed::add));
    return missed;
  }

  /** Returns the union of all runs' metric names. */
  private Set<String> metricNames() {
    Set<String> names = new LinkedHashSet<>();
    runs.forEach(run -> names.addAll(run.metrics().keySet()));
    return names;
  }

  /** Returns the metric's median, 99th percentile and maximum across the runs, if available. */
  private Optional<Spread> spread(String metric) {
    return Spread.of(runs.stream().map(run -> run.metric(metric)).toList());
  }

  private RunResult.Repairs totalRepairs() {
    return runs.stream()
        .map(RunResult::repairs)
        .reduce(RunResult.Repairs.NONE, RunResult.Repairs::plus);
  }

  /** Counts the runs per reason, ignoring numbers and addresses. */
  private Map<String, Long> countReasons() {
    return runs.stream()
        .map(
            run -> run.detail(RunResult.REASON_KEY).replaceAll("[0-9]+(\\.[0-9]+)*(:[0-9]+)?", "N"))
        .filter(reason -> !reason.isEmpty())
        .collect(Collectors.groupingBy(Function.identity(), TreeMap::new, Collectors.counting()));
  }

  /**
   * Combines runs that may need several deployments.
   *
   * @param runFrom given the number of completed runs, performs as many more as one new deployment
   *     allows
   */
  public static CaseReport acrossDeployments(IntFunction<CaseReport> runFrom) {
    CaseReport all = runFrom.apply(0);
    while (!all.isComplete()) {
      try {
        all = all.withAdditionalRuns(runFrom.apply(all.runs.size()).runs);
      } catch (LabException e) {
        return all.withAdditionalRuns(List.of(RunResult.notRun(0, String.valueOf(e.getMessage()))));
      }
    }
    return all;
  }

  private CaseReport withAdditionalRuns(List<RunResult> more) {
    List<RunResult> all = Stream.concat(runs.stream(), more.stream()).toList();
    return withRuns(all);
  }

  /** Returns a single-line JSON object. Absent metrics are null. */
  public String toJson() {
    ObjectNode root = ResultTable.row("script", script).put("server", server).put("sites", sites);
    root.put("verdict", passed() ? "pass" : "fail");
    root.put("takenBack", totalRepairs().reverted())
        .put("copied", totalRepairs().reseeded())
        .put("runsWithOperator", totalRepairs().runs());
    ObjectNode spreads = root.putObject("figures");
    metricNames().forEach(name -> spread(name).ifPresent(s -> spreads.putPOJO(name, s)));
    root.putPOJO("counts", countReasons());
    missedTargets().forEach(root.putArray("missedTargets")::add);
    var list = root.putArray("runs");
    runs.forEach(run -> writeRun(list.addObject(), run));
    return root.toString();
  }

  private void writeRun(ObjectNode node, RunResult run) {
    RunFindings findings = run.findings();
    node.put("seed", run.seed());
    run.details().forEach(node::put);
    for (String name : metricNames()) {
      OptionalLong value = run.metric(name);
      node.put(name, value.isPresent() ? Long.valueOf(value.getAsLong()) : null);
    }
    node.put("ackedRows", findings.ackedRows());
    node.put("ackedRowsLost", findings.ackedRowsLost());
    node.put("dualWritableMs", findings.dualWritableMs());
    node.put("roleChanges", findings.roleChanges());
    node.put("takenBack", run.repairs().reverted()).put("copied", run.repairs().reseeded());
    findings.violations().forEach(node.putArray("violations")::add);
  }

  /** Formats each run's outcome, followed by tables of the measurements and safety checks. */
  public String toText() {
    StringBuilder text =
        new StringBuilder(
            "%nResults of %s (server %s, %d sites)%n%n".formatted(script, server, sites));
    for (int i = 0; i < runs.size(); i++) {
      text.append(runs.get(i).describe(i + 1));
    }
    for (List<ObjectNode> table : List.of(measurementRows(), totalRows())) {
      if (!table.isEmpty()) {
        text.append('\n').append(ResultTable.format(table)).append('\n');
      }
    }
    text.append('\n');
    Map<String, Long> reasons = countReasons();
    if (!reasons.isEmpty()) {
      text.append(" Runs  Reason for not failing over\n");
      reasons.forEach((message, count) -> text.append("%5d  %s%n".formatted(count, message)));
    }
    if (!totalRepairs().equals(RunResult.Repairs.NONE)
        || runs.stream().anyMatch(run -> run.metrics().containsKey("manualRejoins"))) {
      text.append(totalRepairs().text()).append('\n');
    }
    missedTargets()
        .forEach(target -> text.append("Missed speed target: ").append(target).append('\n'));
    return text.append("Result: ").append(passed() ? "PASS" : "FAIL").toString();
  }

  private List<ObjectNode> measurementRows() {
    return metricNames().stream()
        .flatMap(name -> spread(name).map(spread -> measurementRow(name, spread)).stream())
        .toList();
  }

  private ObjectNode measurementRow(String metric, Spread spread) {
    ObjectNode row = ResultTable.row("measurement", ResultLabels.of(metric));
    return runs.size() == 1
        ? row.put("value", spread.median)
        : row.put("median", spread.median)
            .put("p99", spread.p99)
            .put("max", spread.max)
            .put("runs", spread.count);
  }

  /** Returns no rows if no fault was injected, because zeros would suggest that checks passed. */
  private List<ObjectNode> totalRows() {
    if (runs.stream().noneMatch(RunResult::faultInjected)) {
      return List.of();
    }
    return Stream.concat(
            Stream.of(
                totalRow("Acknowledged commits", RunFindings::ackedRows),
                totalRow("Acknowledged commits lost", RunFindings::ackedRowsLost),
                totalRow("Time with two writable servers (ms)", RunFindings::dualWritableMs),
                totalRow("Changes of ACTIVE server", RunFindings::roleChanges)),
            Stream.of(RunResult.FALSE_ALARM_KEY, RunResult.UNKNOWN_LOSS_KEY)
                .filter(key -> runs.stream().anyMatch(run -> run.details().containsKey(key)))
                .map(this::runCountRow))
        .toList();
  }

  private ObjectNode runCountRow(String detailKey) {
    return ResultTable.row("check", ResultLabels.of(detailKey) + " (runs)")
        .put("total", runs.stream().filter(run -> !run.detail(detailKey).isEmpty()).count());
  }

  private ObjectNode totalRow(String label, ToLongFunction<RunFindings> value) {
    return ResultTable.row("check", label)
        .put("total", runs.stream().map(RunResult::findings).mapToLong(value).sum());
  }

  /** Formats a Markdown table with one row per report, showing each metric's median and maximum. */
  public static String markdown(List<CaseReport> reports) {
    Set<String> metrics = new LinkedHashSet<>();
    reports.forEach(report -> metrics.addAll(report.metricNames()));
    StringBuilder text =
        new StringBuilder(
            "| | "
                + String.join(" | ", metrics.stream().map(ResultLabels::of).toList())
                + " | |\n");
    text.append("|---|").append("---|".repeat(metrics.size() + 1)).append('\n');
    for (CaseReport report : reports) {
      String details = String.join("; ", report.runs.getFirst().details().values());
      text.append("| %s, %s | ".formatted(report.script, details.replace("|", "\\|")));
      metrics.forEach(
          name -> text.append(report.spread(name).map(CaseReport::cell).orElse("-") + " | "));
      text.append(report.passed() ? "" : "**FAILED** ");
      report.missedTargets().forEach(miss -> text.append("Missed speed target: " + miss + ". "));
      text.append("|\n");
    }
    return text.toString().stripTrailing();
  }

  /** Formats the median, followed by the maximum in parentheses if there are several samples. */
  private static String cell(Spread s) {
    return s.count == 1 ? Long.toString(s.median) : "%d (%d)".formatted(s.median, s.max);
  }
}
