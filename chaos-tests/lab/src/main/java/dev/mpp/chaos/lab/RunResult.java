package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.RunFindings;
import dev.mpp.core.Buildable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The result of one run.
 *
 * @param details descriptions of the fault and its outcome, by key and in report order
 * @param metrics times in milliseconds and counts, by name and in report order; empty if the event
 *     never occurred
 * @param missedTargets one description for each speed target that the run missed
 * @param faultInjected false if the run failed before its fault
 */
@Buildable
public record RunResult(
    long seed,
    Map<String, String> details,
    Map<String, OptionalLong> metrics,
    RunFindings findings,
    Repairs repairs,
    List<String> missedTargets,
    boolean faultInjected)
    implements RunResultBuilder.With {
  /** The longest wait of a client that keeps its connection, as connection pools do. */
  static final String POOLED_PAUSE_METRIC = "pooledMs";

  /** The key of the detail that describes the fault. */
  public static final String FAULT_KEY = "fault";

  /** The key of a detail whose values the report counts across runs. */
  static final String REASON_KEY = "why";

  /** The key of the detail that quotes a report of lost commits, although none was lost. */
  static final String FALSE_ALARM_KEY = "falseLossAlarm";

  /** The key of the detail that quotes a report that the data loss is unknown. */
  static final String UNKNOWN_LOSS_KEY = "unknownLoss";

  /** The key of the detail that says for which servers an operator had to act, and why. */
  static final String OPERATOR_KEY = "operatorNeeded";

  /**
   * Counts servers that were left with unacknowledged transactions. That is no data loss, but
   * requires operator action.
   *
   * @param reverted servers whose transactions were reverted row by row
   * @param reseeded servers that needed a new copy of the data
   * @param runs the runs in which an operator had to act
   */
  public record Repairs(int reverted, int reseeded, int runs) {
    static final Repairs NONE = new Repairs(0, 0, 0);

    Repairs plus(Repairs more) {
      return new Repairs(reverted + more.reverted, reseeded + more.reseeded, runs + more.runs);
    }

    String text() {
      return "Runs that needed an operator: %d. Repaired servers: %d by reverting unacknowledged transactions, %d by reseeding"
          .formatted(runs, reverted, reseeded);
    }
  }

  /** Returns the result of a run that failed before its fault. */
  public static RunResult notRun(long seed, String reason) {
    return new RunResult(
        seed, Map.of(), Map.of(), RunFindings.notRun(reason), Repairs.NONE, List.of(), false);
  }

  RunResult withReseeds(int servers) {
    return withRepairs(
        new Repairs(
            repairs.reverted(), repairs.reseeded() + servers, servers > 0 ? 1 : repairs.runs()));
  }

  /** Returns a copy with the given violations appended. */
  RunResult withViolations(List<String> violations) {
    RunFindings all = findings.withViolations(violations.toArray(String[]::new));
    return withFindings(all);
  }

  /** Returns the named descriptive result, or an empty string if it was not recorded. */
  public String detail(String name) {
    return details.getOrDefault(name, "");
  }

  public OptionalLong metric(String name) {
    return metrics.getOrDefault(name, OptionalLong.empty());
  }

  /** Formats the verdict, details and violations. {@link CaseReport} tabulates the metrics. */
  String describe(int number) {
    StringBuilder text =
        new StringBuilder(
            "Run %d (seed %d): %s%n".formatted(number, seed, findings.passed() ? "PASS" : "FAIL"));
    details.forEach(
        (key, value) -> {
          if (!value.isEmpty()) {
            text.append("  %s: %s%n".formatted(ResultLabels.of(key), value));
          }
        });
    findings.violations().forEach(message -> text.append("  Violation: %s%n".formatted(message)));
    return text.toString();
  }
}
