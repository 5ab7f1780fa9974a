package dev.mpp.chaos.sim.base;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts the runs in which each pair of features took effect. Not thread-safe. */
public final class FeatureCoverage {
  /** Two different features in declaration order. */
  public record Pair(Feature first, Feature second) {
    @Override
    public String toString() {
      return first + " + " + second;
    }
  }

  private final Map<Pair, Integer> counts = new LinkedHashMap<>();

  /** Starts at zero for every pair that seeds can draw with this many members. */
  public FeatureCoverage(int sites) {
    for (Feature first : Feature.values()) {
      for (Feature second : Feature.values()) {
        if (first.compareTo(second) < 0
            && first.isDrawn()
            && second.isDrawn()
            && Scenario.canCombine(sites, first, second)) {
          counts.put(new Pair(first, second), 0);
        }
      }
    }
  }

  public void recordRun(Set<Feature> features) {
    counts.replaceAll(
        (pair, runs) ->
            features.contains(pair.first) && features.contains(pair.second) ? runs + 1 : runs);
  }

  /** Returns the number of runs for each pair that is not excluded. */
  public Map<Pair, Integer> counts() {
    return Collections.unmodifiableMap(counts);
  }

  /** Returns the pairs that are not excluded and have not run. */
  public List<Pair> missingPairs() {
    return counts.entrySet().stream()
        .filter(e -> e.getValue() == 0)
        .map(Map.Entry::getKey)
        .toList();
  }
}
