package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.sim.base.InjectedBug;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the options, output and exit codes of {@code mpp simulate lease}. */
final class SimulateLeaseTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    return new CommandLine(new SimulateLease())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }

  @Test
  void printsStatisticsAsJson() throws Exception {
    assertEquals(0, run("--seeds", "4", "--from", "100", "--minutes", "1", "--json"));
    JsonNode json = new ObjectMapper().readTree(out.toString());
    assertTrue(json.get("featurePairs").has("strict-mode + unknown-replicas"));
    assertEquals(4, json.get("seeds").asLong());
    assertTrue(json.get("violations").isEmpty());
    assertTrue(json.get("unhealed").isEmpty());
    assertTrue(json.get("simulatedHours").asDouble() > 4 / 60.0);
    assertTrue(json.get("cpuSeconds").asDouble() > 0);
  }

  @Test
  void reportsViolationAndSeedForInjectedBug() {
    assertEquals(
        1, run("--inject-bug", "early-dns", "--seeds", "1", "--minutes", "1", "--threads", "1"));
    assertTrue(out.toString().contains("VIOLATION: "), out.toString());
    assertTrue(out.toString().contains("1 with a violation"), out.toString());
    assertTrue(err.toString().contains("seed 1: "), err.toString());
  }

  @Test
  void theBugsAreListedWithTheirRules() {
    assertEquals(0, run("--inject-bug", "list"));
    for (InjectedBug bug : InjectedBug.values()) {
      assertTrue(out.toString().contains(bug.optionValue()), bug.optionValue());
    }
  }

  @Test
  void rejectsBugThatDoesNotApplyToSiteCount() {
    assertEquals(2, run("--inject-bug", "pair-hasty", "--sites", "3"));
    assertTrue(err.toString().contains("requires --sites 2"), err.toString());
    assertEquals(2, run("--inject-bug", "forked-lease-store", "--sites", "2"));
    assertTrue(err.toString().contains("requires --sites 3 or 5"), err.toString());
  }

  @Test
  void countsPairOfRequiredFeatures() {
    assertEquals(
        0, run("--with", "strict-mode,routers", "--pairs", "--seeds", "1", "--minutes", "1"));
    assertTrue(
        out.toString().lines().anyMatch(line -> line.matches("strict-mode \\+ routers +1")),
        out.toString());
  }

  @Test
  void printsNeedlessFencesAndWarningsByCause() {
    assertEquals(0, run("--fences", "--warnings", "--seeds", "6", "--minutes", "1"));
    assertTrue(
        out.toString()
            .lines()
            .anyMatch(line -> line.matches(" +[1-9]\\d*  needless fences in total")),
        out.toString());
    assertTrue(
        out.toString().lines().anyMatch(line -> line.matches("( +\\d+){6}  \\D.*")),
        out.toString());
  }

  @Test
  void explainsWhyFeaturesExcludeEachOther() {
    assertEquals(2, run("--with", "strict-mode,rpo-availability"));
    assertTrue(err.toString().contains("requires rpo: zero"), err.toString());
  }

  @Test
  void wrongUsageNamesTheRemedy() {
    assertEquals(2, run("--inject-bug", "nonsense"));
    assertTrue(err.toString().contains("--inject-bug list"), err.toString());
    assertEquals(2, run("--sites", "4"));
    assertTrue(err.toString().contains("--sites must be 1, 2, 3 or 5"), err.toString());
    assertEquals(2, run("--seeds", "0"));
  }
}
