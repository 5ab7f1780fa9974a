package dev.mpp.chaos.sim.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the random streams and the drawing of features, without running a simulation. */
final class ScenarioTest {
  @Test
  void streamsOfNeighboringSeedsAndSubsystemsDoNotOverlap() {
    Set<Double> values = new HashSet<>();
    for (long seed = 0; seed < 100; seed++) {
      for (String stream : List.of("faults", "network")) {
        SimRandom random = new SimRandom(seed, stream);
        for (int i = 0; i < 100; i++) {
          assertTrue(values.add(random.nextDouble()), stream + " of seed " + seed);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void drawsEveryPairThatIsNotExcluded(int sites) {
    FeatureCoverage coverage = new FeatureCoverage(sites);
    assertFalse(coverage.missingPairs().isEmpty());
    for (long seed = 1; seed <= 2_000; seed++) {
      coverage.recordRun(Scenario.draw(seed, sites, Set.of(), Set.of()).features());
    }
    assertEquals(List.of(), coverage.missingPairs());
  }

  @Test
  void honorsRequiredForbiddenAndExcludedFeatures() {
    for (long seed = 1; seed <= 200; seed++) {
      Scenario scenario =
          Scenario.draw(seed, 3, Set.of(Feature.STRICT_MODE), Set.of(Feature.LOCAL_REPLICAS));
      assertTrue(scenario.has(Feature.STRICT_MODE) && scenario.isRpoZero(), scenario::toString);
      assertFalse(
          scenario.has(Feature.LOCAL_REPLICAS) || scenario.has(Feature.POOL_RELOADS),
          scenario::toString);
    }
  }
}
