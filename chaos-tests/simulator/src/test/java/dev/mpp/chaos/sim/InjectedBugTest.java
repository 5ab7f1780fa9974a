package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Proves that the simulator's checkers work: each injected bug must cause a violation in a scenario
 * that is safe without the bug.
 */
final class InjectedBugTest {
  /** Lets most changes to the core pass without new known seeds. */
  private static final int FALLBACK_SEEDS = 50;

  @ParameterizedTest
  // This test finishes last and would otherwise leave a CPU idle.
  @Execution(ExecutionMode.CONCURRENT)
  @EnumSource(InjectedBug.class)
  void detectsBugWithSeedThatIsOtherwiseSafe(InjectedBug bug) throws IOException {
    long seed =
        KnownSeeds.findSeed(bug, FALLBACK_SEEDS)
            .orElseThrow(
                () ->
                    new AssertionError(
                        bug.optionValue() + " was not detected; run ./mpp simulate known-seeds"));
    LeaseSimulation.Result control =
        LeaseSimulation.run(KnownSeeds.planFor(bug).withoutBug(), seed, false);
    assertEquals(List.of(), control.violations(), "seed " + seed + " without the bug");
    if (bug.distortsVerdicts()) {
      assertEquals(List.of(), control.falseVerdicts(), "seed " + seed + " without the bug");
    }
    assertTrue(
        Collections.disjoint(
            control.exercised(),
            Set.of(Feature.SLOW_CRASH_DETECTION, Feature.SHORT_TIMERS, Feature.LEASE_PROFILE)),
        "the timing must be the default: " + control.exercised());
  }
}
