package dev.mpp.chaos.sim.base;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.KnownSeeds;
import dev.mpp.chaos.sim.LeaseSimulation;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Proves that the simulator's checkers work: each injected bug must cause a violation with a seed
 * that is safe without the bug.
 */
final class InjectedBugTest {
  private static final int MINUTES = 2;

  @ParameterizedTest
  // This test finishes last and would otherwise leave a CPU idle.
  @Execution(ExecutionMode.CONCURRENT)
  @EnumSource(InjectedBug.class)
  void detectsBugWithSeedThatIsOtherwiseSafe(InjectedBug bug) {
    int sites = IntStream.of(3, 2, 1, 5).filter(bug::supportsSiteCount).findFirst().orElseThrow();
    LeaseSimulation.Plan planWithBug =
        new LeaseSimulation.Plan(sites, MINUTES, new BugSelection(bug)).withoutFastCrashDetection();
    Optional<LeaseSimulation.Result> failingRun =
        LongStream.concat(KnownSeeds.of(bug), LongStream.rangeClosed(1, 50))
            .mapToObj(seed -> LeaseSimulation.run(planWithBug, seed, false))
            .filter(r -> !r.violations().isEmpty())
            .findFirst();
    assertTrue(failingRun.isPresent(), bug.optionValue() + " is not found");
    if (KnownSeeds.of(bug).findFirst().orElseThrow() != failingRun.get().seed()) {
      System.out.printf(
          "%s had to be searched for: put %d into KnownSeeds%n", bug, failingRun.get().seed());
    }
    List<String> violationsWithoutBug =
        LeaseSimulation.run(
                new LeaseSimulation.Plan(
                        sites, MINUTES, BugSelection.NONE, bug.needsLocalReplicas())
                    .withoutFastCrashDetection(),
                failingRun.get().seed(),
                false)
            .violations();
    assertTrue(
        violationsWithoutBug.isEmpty(),
        bug.optionValue() + ": unsafe without it: " + violationsWithoutBug);
    assertFalse(bug.rule().isEmpty());
  }

  /** Repeats the check with the default configuration for the rules that a crash exercises. */
  @ParameterizedTest
  @CsvSource({
    "REFUSAL_IS_FENCE,4",
    "EARLY_RELEASE,9",
    "IO_THREAD_CONTINUES,26",
    "READ_BEFORE_STOP,102"
  })
  void detectsBugWithFastCrashDetection(InjectedBug bug, long seed) {
    var withBug = new LeaseSimulation.Plan(3, MINUTES, new BugSelection(bug));
    var withoutBug =
        new LeaseSimulation.Plan(3, MINUTES, BugSelection.NONE, bug.needsLocalReplicas());
    assertFalse(LeaseSimulation.run(withBug, seed, false).violations().isEmpty());
    assertTrue(LeaseSimulation.run(withoutBug, seed, false).violations().isEmpty());
  }
}
