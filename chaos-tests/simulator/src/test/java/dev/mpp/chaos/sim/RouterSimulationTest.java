package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates faults during the drain phase, and tests the checker of traffic holds. */
final class RouterSimulationTest {
  private static final long SECOND_NANOS = 1_000_000_000L;

  @ParameterizedTest
  @CsvSource({"1, true", "2, false", "3, false", "3, true", "5, false"})
  void staysSafeAndEndsEveryHold(int sites, boolean localReplicas) {
    var plan = new LeaseSimulation.Plan(sites, 1, BugSelection.NONE, localReplicas, true);
    boolean heldTraffic = false;
    for (long seed = 1; seed <= 2; seed++) {
      LeaseSimulation.Result result = LeaseSimulation.run(plan, seed, true);
      assertTrue(
          result.isSuccessful(), () -> "seed " + result.seed() + ": " + result.firstFinding());
      heldTraffic |= result.trace().stream().anyMatch(line -> line.contains("ROUTER at"));
    }
    assertTrue(heldTraffic);
  }

  /**
   * In this seed, the source is promoted again after a failed handover, commits, and crashes before
   * its next poll.
   */
  @Test
  void reportsPossibleLossAfterUnobservedPromotion() {
    LeaseSimulation.Result result =
        LeaseSimulation.run(
            new LeaseSimulation.Plan(3, 1, BugSelection.NONE, false, true)
                .withoutFastCrashDetection(),
            15,
            false);
    assertTrue(result.isSuccessful(), result::firstFinding);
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
