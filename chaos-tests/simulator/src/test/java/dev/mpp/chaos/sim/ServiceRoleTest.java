package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.RoleTransitionChecker;
import dev.mpp.core.service.role.ServiceRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the role transition table with simulated deployments, operator messages and the
 * documentation.
 */
final class ServiceRoleTest {
  /** {@code -Droles.write=true} writes the chart into the page instead of comparing it. */
  private static final boolean UPDATE_CHART = Boolean.getBoolean("roles.write");

  private static final Path ARCHITECTURE_PAGE =
      Path.of(System.getProperty("mpp.home", "../.."), "docs", "architecture.md");

  private static final String CHART_HEADER = "```mermaid\nstateDiagram-v2\n";
  private static final int[] SITE_COUNTS = {1, 2, 3, 5};

  /** Transitions that occur in only one of several hundred seeds. */
  private static final Set<RoleTransitionChecker.Change> RARE_TRANSITIONS =
      Set.of(
          new RoleTransitionChecker.Change(null, ServiceRole.SteppingDown.class),
          new RoleTransitionChecker.Change(ServiceRole.Choosing.class, ServiceRole.Claiming.class),
          new RoleTransitionChecker.Change(ServiceRole.Standby.class, ServiceRole.Choosing.class),
          new RoleTransitionChecker.Change(ServiceRole.Standby.class, ServiceRole.Promoting.class),
          new RoleTransitionChecker.Change(ServiceRole.Promoting.class, ServiceRole.Choosing.class),
          new RoleTransitionChecker.Change(ServiceRole.Promoting.class, ServiceRole.Claiming.class),
          new RoleTransitionChecker.Change(
              ServiceRole.Promoting.class, ServiceRole.SwitchingOver.class),
          new RoleTransitionChecker.Change(
              ServiceRole.SteppingDown.class, ServiceRole.SwitchingOver.class),
          new RoleTransitionChecker.Change(
              ServiceRole.SwitchingOver.class, ServiceRole.SteppingDown.class),
          new RoleTransitionChecker.Change(
              ServiceRole.SwitchingOver.class, ServiceRole.Claiming.class));

  /**
   * Also checks that no undeclared transition occurs. {@code simulate lease --roles} runs more
   * seeds.
   */
  @Test
  void simulationCoversCommonTransitions() {
    assertTransitionsCovered(RARE_TRANSITIONS, 60);
  }

  @Test
  @Tag("nightly")
  void simulationCoversRareTransitions() {
    assertTransitionsCovered(Set.of(), 2000);
  }

  /**
   * Asserts that every declared transition outside {@code excluded} occurs in a simulation.
   *
   * @param maxSeeds how many more seeds to try per site count if the known seeds are insufficient
   */
  private static void assertTransitionsCovered(
      Set<RoleTransitionChecker.Change> excluded, int maxSeeds) {
    Set<RoleTransitionChecker.Change> missing =
        ServiceRole.TRANSITIONS.stream()
            .map(t -> new RoleTransitionChecker.Change(t.from(), t.to()))
            .collect(Collectors.toCollection(HashSet::new));
    ServiceRole.INITIAL_ROLES.forEach(f -> missing.add(new RoleTransitionChecker.Change(null, f)));
    missing.removeAll(excluded);
    for (int sites : SITE_COUNTS) {
      KnownSeeds.forRoleTransitions(sites)
          .forEach(seed -> missing.removeAll(simulateTransitions(sites, seed)));
    }
    for (long seed = 1; seed <= maxSeeds && !missing.isEmpty(); seed++) {
      for (int sites : SITE_COUNTS) {
        missing.removeAll(simulateTransitions(sites, seed));
      }
    }
    assertEquals(Set.of(), missing, "no seed shows these: take them out of Role.TRANSITIONS");
  }

  private static Set<RoleTransitionChecker.Change> simulateTransitions(int sites, long seed) {
    LeaseSimulation.Plan plan =
        new LeaseSimulation.Plan(sites, 1, BugSelection.NONE).withoutFastCrashDetection();
    RoleTransitionChecker listener = new RoleTransitionChecker();
    LeaseSimulation.Result result = LeaseSimulation.run(plan, seed, false, true, listener);
    assertTrue(result.isSuccessful(), result.toString());
    assertEquals(List.of(), listener.violations(), "seed " + seed);
    return listener.observedTransitions();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void statusAndPromotionBlockersMatchDecisions(int sites) {
    LeaseSimulation.Plan plan = new LeaseSimulation.Plan(sites, 1, BugSelection.NONE);
    StatusConsistencyChecker listener = new StatusConsistencyChecker();
    for (long seed = 1; seed <= 4; seed++) {
      LeaseSimulation.run(plan, seed, false, true, listener);
    }
    assertEquals("", String.join("\n", listener.mismatches()));
    assertTrue(
        listener.comparisonCount() > 100, "decisions compared: " + listener.comparisonCount());
  }

  @Test
  void theArchitecturePageHasTheChart() throws IOException {
    String page = Files.readString(ARCHITECTURE_PAGE);
    int begin = page.indexOf(CHART_HEADER);
    int end = page.indexOf("```", begin + CHART_HEADER.length());
    assertTrue(begin > 0 && end > 0, ARCHITECTURE_PAGE + " has no state chart");
    String chart = CHART_HEADER + renderChart();
    if (UPDATE_CHART) {
      Files.writeString(ARCHITECTURE_PAGE, page.substring(0, begin) + chart + page.substring(end));
    } else {
      assertEquals(
          chart,
          page.substring(begin, end),
          "Role.TRANSITIONS has changed; -Droles.write=true regenerates the chart");
    }
  }

  private static String renderChart() {
    StringBuilder out = new StringBuilder();
    for (ServiceRole.Transition t : ServiceRole.TRANSITIONS) {
      out.append("    %s --> %s: %s%n".formatted(name(t.from()), name(t.to()), t.trigger()));
    }
    return out.toString();
  }

  private static String name(Class<? extends ServiceRole> role) {
    return role.getSimpleName();
  }
}
