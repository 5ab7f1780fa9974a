package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.Feature;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates faults during the drain phase, and tests the checker of traffic holds. */
final class RouterSimulationTest {
  private static final long SECOND_NANOS = 1_000_000_000L;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void staysSafeAndEndsEveryHold(int sites) {
    var plan = LeaseSimulation.Plan.of(sites, 1, Feature.ROUTERS);
    boolean heldTraffic = false;
    for (long seed = 1; seed <= 2; seed++) {
      LeaseSimulation.Result result = LeaseSimulation.run(plan, seed, true);
      assertTrue(
          result.isSuccessful(), () -> "seed " + result.seed() + ": " + result.firstFinding());
      heldTraffic |= result.trace().stream().anyMatch(line -> line.contains("ROUTER at"));
    }
    assertTrue(heldTraffic);
  }

  @Test
  void checkerReportsEndlessAndRepeatedHolds() {
    HoldChecker checker = new HoldChecker();
    assertEquals(Optional.empty(), checker.observe("h1", 0));
    assertEquals(Optional.empty(), checker.observe("h1", 11 * SECOND_NANOS));
    assertTrue(checker.observe("h1", 12 * SECOND_NANOS).isPresent());
    assertEquals(Optional.empty(), checker.observe("", 13 * SECOND_NANOS));
    assertTrue(checker.observe("h1", 14 * SECOND_NANOS).isPresent());
  }
}
