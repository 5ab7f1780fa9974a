package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.lab.CaseReport.Spread;
import dev.mpp.chaos.process.LabException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the pass criteria and the text, JSON and Markdown output of chaos reports. */
class CaseReportTest {
  private static final OptionalLong NEVER = OptionalLong.empty();
  private static final RunFindings NO_VIOLATIONS =
      new RunFindings(NEVER, NEVER, NEVER, 3000, 0, 0, 1, List.of());

  /** Other programs depend on these field names. */
  @Test
  void jsonHasTheAgreedFields() throws Exception {
    JsonNode json = new ObjectMapper().readTree(report(1, run(7, NO_VIOLATIONS)).toJson());
    assertEquals("failover", json.path("script").asText());
    assertEquals("pass", json.path("verdict").asText());
    assertEquals(
        "{\"seed\":7,\"fault\":\"kill\",\"newActiveMs\":null,\"ackedRows\":3000,"
            + "\"ackedRowsLost\":0,\"dualWritableMs\":0,\"roleChanges\":1,\"takenBack\":0,\"copied\":0,"
            + "\"violations\":[]}",
        json.path("runs").path(0).toString());
  }

  @Test
  void oneBadRunFailsTheScript() {
    CaseReport report =
        report(2, run(1, NO_VIOLATIONS), run(2, NO_VIOLATIONS.withViolations("a row lost")));
    assertFalse(report.passed());
    assertTrue(
        report.toText().contains("Run 2 (seed 2): FAIL\n  Fault: kill\n  Violation: a row lost"),
        report::toText);
    assertTrue(report.toJson().contains("\"verdict\":\"fail\""), report::toJson);
  }

  @Test
  void printsLabelledTables() {
    assertEquals(
        """

        Results of kill-active-mysql (server 11.4.5-MariaDB, 3 sites)

        Run 1 (seed 1): PASS

        Measurement                               Value
        Fault to new ACTIVE server writable (ms)    600

        Check                                Total
        Acknowledged commits                  3000
        Acknowledged commits lost                0
        Time with two writable servers (ms)      0
        Changes of ACTIVE server                 1

        Result: PASS""",
        reportWithFailoverTime(600).toText());
  }

  @Test
  void failsWhenRunsAreMissing() {
    assertFalse(report(1).passed());
    assertFalse(report(2, run(1, NO_VIOLATIONS)).passed());
  }

  /**
   * A failed run does not abort a series of scripts, but a deployment that does not become healthy
   * does.
   */
  @Test
  void abortsWhenRunFailsBeforeFaultInjection() {
    assertFalse(report(1, run(1, NO_VIOLATIONS.withViolations("a row lost"))).wasAborted());
    RunResult notRun = RunResult.notRun(2, "the deployment did not become whole");
    assertTrue(report(1, notRun.withViolations(List.of("and more"))).wasAborted());
  }

  @Test
  void groupsReasonsIgnoringNumbersAndAddresses() {
    List<RunResult> runs =
        List.of(
            runWithWaitReason("writes of epoch 3 may be missing at 10.0.0.1:3306"),
            runWithWaitReason("writes of epoch 5 may be missing at 10.0.0.2:3306"),
            runWithWaitReason(""));
    CaseReport report =
        CaseReportBuilder.builder()
            .script("manual-changes")
            .server("11.4")
            .sites(3)
            .requestedRuns(3)
            .targets(List.of())
            .runs(runs)
            .build();
    assertTrue(
        report.toText().contains("    2  writes of epoch N may be missing at N\n"), report::toText);
    assertTrue(report.toJson().contains("\"counts\":{\"writes of epoch N"), report::toJson);
  }

  private static RunResult runWithWaitReason(String reason) {
    return new RunResult(
        1,
        Map.of("plan", "kill", "why", reason),
        Map.of(),
        NO_VIOLATIONS,
        RunResult.Repairs.NONE,
        List.of(),
        true);
  }

  /** A run may leave the servers unusable, and creating replacements may fail. */
  @Test
  void continuesRunsOnFreshServers() {
    List<Integer> startIndexes = new ArrayList<>();
    CaseReport combined =
        CaseReport.acrossDeployments(
            firstRunIndex -> {
              startIndexes.add(firstRunIndex);
              if (firstRunIndex == 3) {
                throw new LabException("no room", "");
              }
              return firstRunIndex == 0
                  ? report(
                      5, run(1, NO_VIOLATIONS), run(2, NO_VIOLATIONS.withViolations("a row lost")))
                  : report(3, run(3, NO_VIOLATIONS));
            });
    assertEquals(List.of(0, 2, 3), startIndexes);
    assertEquals(4, combined.runs().size());
    assertFalse(combined.isComplete());
    assertTrue(combined.toText().contains("Violation: no room"), combined::toText);
  }

  private static RunResult run(long seed, RunFindings findings) {
    return new RunResult(
        seed,
        Map.of("fault", "kill"),
        Map.of("newActiveMs", NEVER),
        findings,
        RunResult.Repairs.NONE,
        List.of(),
        true);
  }

  private static CaseReport report(int requestedRuns, RunResult... runs) {
    return CaseReportBuilder.builder()
        .script("failover")
        .server("11.4.5")
        .sites(3)
        .requestedRuns(requestedRuns)
        .targets(List.of())
        .runs(List.of(runs))
        .build();
  }

  @Test
  void percentilesUseNearestRank() {
    List<OptionalLong> values =
        IntStream.rangeClosed(1, 50).mapToObj(i -> OptionalLong.of(i * 10L)).toList();
    assertEquals(Optional.of(new Spread(50, 250, 500, 500)), Spread.of(values));
    assertEquals(Optional.empty(), Spread.of(List.of(OptionalLong.empty())));
  }

  @Test
  void slowRunIsPrintedInEveryFormatAndFailsOnlyOnRequest() {
    String miss = "failover took 8000 ms, target 7500 ms";
    CaseReport slow =
        report(
            1,
            new RunResult(
                1, Map.of(), Map.of(), NO_VIOLATIONS, RunResult.Repairs.NONE, List.of(miss), true));
    assertTrue(slow.passed());
    for (String output :
        List.of(slow.toText(), slow.toJson(), CaseReport.markdown(List.of(slow)))) {
      assertTrue(output.contains("run 1: " + miss), output);
    }
    assertTrue(slow.enforcingSpeedTargets().toText().endsWith("Result: FAIL"));
  }

  @Test
  void missedMedianFailsOnlyOnRequest() {
    assertTrue(reportWithFailoverTime(600).enforcingSpeedTargets().passed());
    CaseReport slow = reportWithFailoverTime(800);
    assertTrue(slow.passed());
    assertFalse(slow.enforcingSpeedTargets().passed());
    assertTrue(
        slow.toText()
            .contains(
                "Missed speed target: Fault to new ACTIVE server writable (ms): median at most 700 ms"));
    assertTrue(slow.toJson().contains("\"missedTargets\":[\"Fault to new ACTIVE"), slow.toJson());
  }

  @Test
  void countsAndQuotesFalseLossAlarms() {
    List<RunResult> runs =
        Stream.of("", "commits may be lost: 0-1-7", "")
            .map(alarm -> Map.of(RunResult.FALSE_ALARM_KEY, alarm, RunResult.UNKNOWN_LOSS_KEY, ""))
            .map(
                details ->
                    new RunResult(
                        1,
                        details,
                        Map.of(),
                        NO_VIOLATIONS,
                        RunResult.Repairs.NONE,
                        List.of(),
                        true))
            .toList();
    String text = reportWithFailoverTime(1).withRuns(runs).toText().replaceAll(" +", " ");
    assertTrue(text.contains("False \"may be lost\": commits may be lost: 0-1-7"), text);
    assertTrue(text.contains("False \"may be lost\" (runs) 1"), text);
    assertTrue(text.contains("\"data loss is unknown\" (runs) 0"), text);
  }

  private static CaseReport reportWithFailoverTime(long failoverMillis) {
    OptionalLong failoverTime = OptionalLong.of(failoverMillis);
    RunResult run =
        new RunResult(
            1,
            Map.of(),
            Map.of("newActiveMs", failoverTime),
            NO_VIOLATIONS,
            RunResult.Repairs.NONE,
            List.of(),
            true);
    List<CaseReport.Target> targets =
        ChaosCases.named(ChaosCases.SITE_FAULTS, "kill-active-mysql").targets;
    return CaseReportBuilder.builder()
        .script("kill-active-mysql")
        .server("11.4.5-MariaDB")
        .sites(3)
        .requestedRuns(1)
        .targets(targets)
        .runs(List.of(run))
        .build();
  }

  @Test
  void aTableHasARowForEachCase() {
    RunResult diagnosedRun =
        new RunResult(
            1,
            Map.of("told", "a | b"),
            Map.of(),
            NO_VIOLATIONS,
            RunResult.Repairs.NONE,
            List.of(),
            true);
    CaseReport passing =
        CaseReportBuilder.builder()
            .script("stalled")
            .server("8.0.33")
            .sites(3)
            .requestedRuns(1)
            .targets(List.of())
            .runs(List.of(diagnosedRun))
            .build();
    CaseReport failing = report(1, run(2, NO_VIOLATIONS.withViolations("a row lost")));
    String table = CaseReport.markdown(List.of(passing, failing));
    assertTrue(table.contains("| stalled, a \\| b | - | |\n"), table);
    assertTrue(table.contains("| failover, kill | - | **FAILED** |"), table);
  }
}
