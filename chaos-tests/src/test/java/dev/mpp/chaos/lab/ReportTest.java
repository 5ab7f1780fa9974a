package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.lab.Report.Spread;
import dev.mpp.chaos.process.Trouble;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportTest {
  private static final OptionalLong NEVER = OptionalLong.empty();
  private static final Findings GOOD = new Findings(NEVER, NEVER, NEVER, 3000, 0, 0, 1, List.of());

  /** Other programs read these. */
  @Test
  void jsonHasTheAgreedFields() throws Exception {
    JsonNode json = new ObjectMapper().readTree(report(1, run(7, GOOD)).toJson());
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
    Report report = report(2, run(1, GOOD), run(2, GOOD.with("a row lost")));
    assertFalse(report.passed());
    assertTrue(report.toText().contains("seed 2\n       ! a row lost"), report::toText);
    assertTrue(report.toJson().contains("\"verdict\":\"fail\""), report::toJson);
  }

  @Test
  void whatWasNotRunIsNoSuccess() {
    assertFalse(report(1).passed());
    assertFalse(report(2, run(1, GOOD)).passed());
  }

  /** A failed run does not end a series of scripts; a deployment that is not whole does. */
  @Test
  void aRunThatNeverCameToItsFaultBreaksOff() {
    assertFalse(report(1, run(1, GOOD.with("a row lost"))).brokeOff());
    Run none = Run.notRun(2, "the deployment did not become whole");
    assertTrue(report(1, none.with(List.of("and more"))).brokeOff());
  }

  @Test
  void reasonsAreCountedWithoutWhatDiffersEachTime() {
    List<Run> runs =
        List.of(
            waited("writes of epoch 3 may be missing at 10.0.0.1:3306"),
            waited("writes of epoch 5 may be missing at 10.0.0.2:3306"),
            waited(""));
    Report report = new Report("by-hand", "11.4", 3, 3, List.of(), runs);
    assertTrue(
        report.toText().contains("    2  writes of epoch N may be missing at N\n"), report::toText);
    assertTrue(report.toJson().contains("\"counts\":{\"writes of epoch N"), report::toJson);
  }

  private static Run waited(String why) {
    return new Run(1, Map.of("plan", "kill", "why", why), Map.of(), GOOD, Run.Repairs.NONE, true);
  }

  /** A run may spoil the servers, and later there may be no new ones. */
  @Test
  void runsGoOnWithNewServers() {
    List<Integer> begun = new ArrayList<>();
    Report all =
        Report.onNewServers(
            first -> {
              begun.add(first);
              if (first == 3) {
                throw new Trouble("no room", "");
              }
              return first == 0
                  ? report(5, run(1, GOOD), run(2, GOOD.with("a row lost")))
                  : report(3, run(3, GOOD));
            });
    assertEquals(List.of(0, 2, 3), begun);
    assertEquals(4, all.runs().size());
    assertFalse(all.complete());
    assertTrue(all.toText().contains("! no room"), all::toText);
  }

  private static Run run(long seed, Findings findings) {
    return new Run(
        seed,
        Map.of("fault", "kill"),
        Map.of("newActiveMs", NEVER),
        findings,
        Run.Repairs.NONE,
        true);
  }

  private static Report report(int wanted, Run... runs) {
    return new Report("failover", "11.4.5", 3, wanted, List.of(), List.of(runs));
  }

  @Test
  void theSpreadTakesTheNearestRank() {
    List<OptionalLong> figures =
        IntStream.rangeClosed(1, 50).mapToObj(i -> OptionalLong.of(i * 10L)).toList();
    assertEquals(Optional.of(new Spread(50, 250, 500, 500)), Spread.of(figures));
    assertEquals(Optional.empty(), Spread.of(List.of(OptionalLong.empty())));
  }

  @Test
  void aCampaignThatMissesItsTargetFails() {
    assertTrue(killed(600).passed());
    Report slow = killed(800);
    assertFalse(slow.passed());
    assertTrue(slow.toText().contains("missed target: newActiveMs: median at most 700 ms"));
    assertTrue(slow.toJson().contains("\"missedTargets\":[\"newActiveMs"), slow.toJson());
  }

  private static Report killed(long newActive) {
    OptionalLong some = OptionalLong.of(newActive);
    Run run = new Run(1, Map.of(), Map.of("newActiveMs", some), GOOD, Run.Repairs.NONE, true);
    List<Report.Target> targets = Cases.named(Cases.SITES, "kill-active-mysql").targets;
    return new Report("kill-active-mysql", "11.4.5-MariaDB", 3, 1, targets, List.of(run));
  }

  @Test
  void aTableHasARowForEachCase() {
    Run told = new Run(1, Map.of("told", "a | b"), Map.of(), GOOD, Run.Repairs.NONE, true);
    Report one = new Report("stalled", "8.0.33", 3, 1, List.of(), List.of(told));
    Report two = report(1, run(2, GOOD.with("a row lost")));
    String table = Report.markdown(List.of(one, two));
    assertTrue(table.contains("| stalled, a \\| b | - | |\n"), table);
    assertTrue(table.contains("| failover, kill | - | **FAILED** |"), table);
  }
}
