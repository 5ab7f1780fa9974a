package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.RoleTransitionChecker;
import dev.mpp.core.service.role.ServiceRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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

  /** Transitions that occur in only one of several hundred seeds. */
  private static final Set<RoleTransitionChecker.Change> RARE_TRANSITIONS =
      Set.of(
          new RoleTransitionChecker.Change(null, ServiceRole.SteppingDown.class),
          new RoleTransitionChecker.Change(null, ServiceRole.Choosing.class),
          new RoleTransitionChecker.Change(ServiceRole.Choosing.class, ServiceRole.Standby.class),
          new RoleTransitionChecker.Change(ServiceRole.Promoting.class, ServiceRole.Standby.class),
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
    assertTransitionsCovered(RARE_TRANSITIONS, 500);
  }

  @Test
  void simulationCoversRareTransitions() {
    assertTransitionsCovered(Set.of(), 20_000);
  }

  /**
   * Asserts that every declared transition outside {@code excluded} occurs in a simulation.
   *
   * @param maxSeeds how many seeds to try at most
   */
  private static void assertTransitionsCovered(
      Set<RoleTransitionChecker.Change> excluded, int maxSeeds) {
    Set<RoleTransitionChecker.Change> missing =
        ServiceRole.TRANSITIONS.stream()
            .map(t -> new RoleTransitionChecker.Change(t.from(), t.to()))
            .collect(Collectors.toCollection(HashSet::new));
    ServiceRole.INITIAL_ROLES.forEach(f -> missing.add(new RoleTransitionChecker.Change(null, f)));
    missing.removeAll(excluded);
    for (long seed = 1; seed <= maxSeeds && !missing.isEmpty(); seed++) {
      RoleTransitionChecker listener = new RoleTransitionChecker();
      for (int sites = 1; sites <= 3; sites++) {
        assertEquals(List.of(), new RoleInterruption(sites, seed, listener).run(), "seed " + seed);
      }
      if (missing.contains(
          new RoleTransitionChecker.Change(ServiceRole.Choosing.class, ServiceRole.Active.class))) {
        // This transition needs a server that a restarted node cannot poll at first.
        LeaseSimulation.run(
            LeaseSimulation.Plan.of(1, 1, Feature.SERVER_PARTITIONS), seed, false, true, listener);
      }
      if (missing.stream().anyMatch(ServiceRoleTest::involvesFailsafe)) {
        LeaseSimulation.run(
            LeaseSimulation.Plan.of(3, 1, Feature.NODE_OUTAGES), seed, false, true, listener);
      }
      assertEquals(List.of(), listener.violations(), "seed " + seed);
      missing.removeAll(listener.observedTransitions());
    }
    assertEquals(
        Set.of(), missing, "no seed shows these: take them out of ServiceRole.TRANSITIONS");
  }

  private static boolean involvesFailsafe(RoleTransitionChecker.Change change) {
    return change.from() == ServiceRole.Failsafe.class || change.to() == ServiceRole.Failsafe.class;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void statusAndPromotionBlockersMatchDecisions(int sites) {
    LeaseSimulation.Plan plan = LeaseSimulation.Plan.of(sites, 1);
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
