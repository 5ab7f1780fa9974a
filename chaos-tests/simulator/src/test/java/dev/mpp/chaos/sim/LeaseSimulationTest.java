package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionDigest;
import dev.mpp.chaos.sim.base.DecisionListener;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks safety, recovery and determinism of simulated deployments under random faults. */
final class LeaseSimulationTest {
  private static final int SEED_MULTIPLIER = Integer.getInteger("mpp.seeds.times", 1);
  private static final int SEEDS = 3 * SEED_MULTIPLIER;
  private static final int MULTI_SERVER_SEEDS = SEED_MULTIPLIER;
  private static final long FIRST_SEED = 1;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void recoversFromRandomFaultsWithoutSplitBrainOrLoss(int sites) {
    assertSeedsPass(sites, FIRST_SEED, SEEDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  @Tag("nightly")
  void staysSafeAcrossManySeeds(int sites) {
    assertSeedsPass(sites, FIRST_SEED + SEEDS, 550);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void staysSafeWithLocalReplicas(int sites) {
    assertSeedsPass(
        new LeaseSimulation.Plan(sites, 1, BugSelection.NONE, true),
        FIRST_SEED,
        MULTI_SERVER_SEEDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 5})
  @Tag("nightly")
  void staysSafeWithLocalReplicasAcrossMoreSeeds(int sites) {
    assertSeedsPass(
        new LeaseSimulation.Plan(sites, 1, BugSelection.NONE, true),
        FIRST_SEED + MULTI_SERVER_SEEDS,
        8);
  }

  @ParameterizedTest
  @CsvSource({"1,false", "2,false", "3,false", "3,true", "5,false"})
  void staysSafeWithSelectiveEvaluation(int sites, boolean localReplicas) {
    assertSeedsPass(
        new LeaseSimulation.Plan(sites, 1, BugSelection.NONE, localReplicas, false, true, true),
        FIRST_SEED,
        SEEDS);
  }

  @ParameterizedTest
  @CsvSource({"3,231,false", "3,71,true", "2,1335,false", "5,311,true"})
  void takeoverDelayedByLargeTransactionYieldsSafely(int sites, long seed, boolean localReplicas) {
    var plan =
        new LeaseSimulation.Plan(sites, 1, BugSelection.NONE, localReplicas)
            .withoutFastCrashDetection();
    LeaseSimulation.Result result = LeaseSimulation.run(plan, seed, true);
    assertTrue(result.isSuccessful(), result.violations() + " " + result.recoveryFailures());
    assertTrue(
        result.trace().stream().anyMatch(l -> l.contains("is applying its relay log, which")));
  }

  /** The target site's first server briefly accepted writes even though its promotion failed. */
  @Test
  void doesNotClaimZeroLossAfterPartialPromotion() {
    var result =
        LeaseSimulation.run(
            new LeaseSimulation.Plan(5, 1, BugSelection.NONE).withoutFastCrashDetection(),
            4751,
            true);
    assertTrue(result.isSuccessful(), result.violations() + " " + result.recoveryFailures());
    assertTrue(result.trace().stream().anyMatch(l -> l.contains("was being promoted")));
  }

  private static void assertSeedsPass(int sites, long firstSeed, int count) {
    assertSeedsPass(new LeaseSimulation.Plan(sites, 2, BugSelection.NONE), firstSeed, count);
  }

  private static void assertSeedsPass(LeaseSimulation.Plan plan, long firstSeed, int count) {
    List<String> failures = new ArrayList<>();
    new SeedRangeRunner(plan, firstSeed, count, 1)
        .run(
            () -> DecisionListener.NONE,
            (r, _) -> {
              if (!r.isSuccessful()) {
                LeaseSimulation.run(plan, r.seed(), true).print(System.out::println);
                failures.add(r.seed() + ": " + r.violations() + r.recoveryFailures());
              }
            });
    assertEquals(List.of(), failures);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 5})
  void skippingStepsDoesNotChangeOutcome(int sites) {
    LeaseSimulation.Plan plan = new LeaseSimulation.Plan(sites, 2, BugSelection.NONE);
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEED_MULTIPLIER; seed++) {
      LeaseSimulation.Result optimized = LeaseSimulation.run(plan, seed, true);
      LeaseSimulation.Result unoptimized =
          LeaseSimulation.run(plan, seed, true, false, DecisionListener.NONE);
      assertEquals(unoptimized.trace(), optimized.trace(), "seed " + seed);
      assertEquals(unoptimized.acknowledgements(), optimized.acknowledgements());
      assertEquals(unoptimized.promotions(), optimized.promotions());
    }
  }

  @Test
  void sameSeedReproducesRun() {
    LeaseSimulation.Plan plan = new LeaseSimulation.Plan(5, 1, BugSelection.NONE);
    LeaseSimulation.Result first = LeaseSimulation.run(plan, 42, true);
    assertEquals(first, LeaseSimulation.run(plan, 42, true));
    assertTrue(first.acknowledgements() > 100, "the clients wrote: " + first.acknowledgements());
    assertTrue(first.promotions() > 0, "a server was promoted");
    LeaseSimulation.Result untraced = LeaseSimulation.run(plan, 42, false);
    assertTrue(untraced.trace().isEmpty());
    assertEquals(first.steps(), untraced.steps(), "telling the story changes nothing");
    assertFalse(first.trace().equals(LeaseSimulation.run(plan, 43, true).trace()));
  }

  /** {@code --digest} relies on this to compare behaviour before and after a change to the core. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theSameDecisionsHaveTheSameDigest(int sites) {
    LeaseSimulation.Plan plan = new LeaseSimulation.Plan(sites, 1, BugSelection.NONE);
    DecisionDigest.Sums first = digestOf(plan, 7);
    assertEquals(first, digestOf(plan, 7));
    DecisionDigest.Sums other = digestOf(plan, 8);
    assertNotEquals(first.actions(), other.actions());
    assertNotEquals(first.messages(), other.messages());
  }

  private static DecisionDigest.Sums digestOf(LeaseSimulation.Plan plan, long seed) {
    DecisionDigest digest = new DecisionDigest();
    var _ = LeaseSimulation.run(plan, seed, false, true, digest);
    return digest.sums();
  }

  /**
   * Covers a case outside the guarantees of safety.md, and a frozen node that learns too late of a
   * lease granted to it.
   */
  @ParameterizedTest
  @CsvSource({"5109", "15288"})
  void checkersEnforceOnlyDocumentedGuarantees(long seed) {
    assertSeedsPass(
        new LeaseSimulation.Plan(2, 1, BugSelection.NONE).withoutFastCrashDetection(), seed, 1);
  }

  @ParameterizedTest
  @ValueSource(longs = {210, 732})
  void isolatedSiteSwitchesOverToSiteWhoseLastPromotionFailed(long seed) {
    assertSeedsPass(
        new LeaseSimulation.Plan(3, 1, BugSelection.NONE).withoutFastCrashDetection(), seed, 1);
  }
}
