package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.DecisionDigest;
import dev.mpp.chaos.sim.base.DecisionListener;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks safety, recovery and determinism of simulated deployments under random faults. */
final class LeaseSimulationTest {
  private static final int SEED_MULTIPLIER = Integer.getInteger("mpp.seeds.times", 1);
  private static final int SEEDS = 6 * SEED_MULTIPLIER;
  private static final int NIGHTLY_SEEDS = 550;
  private static final long FIRST_SEED = 1;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void recoversFromRandomFaultsWithoutSplitBrainOrLoss(int sites) {
    assertSeedsPass(sites, FIRST_SEED, SEEDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  @Tag("soak")
  void staysSafeAcrossManySeeds(int sites) {
    // Each day has its own range. A failure names the command that repeats its seed.
    assertSeedsPass(
        sites, LocalDate.now(ZoneOffset.UTC).toEpochDay() * NIGHTLY_SEEDS, NIGHTLY_SEEDS);
  }

  /** A site with two instances yielded leadership every 5 s to a witness without a quorum. */
  @Test
  void keepsLeadershipWhenNoOtherMemberHasQuorum() {
    assertSeedsPass(5, 7_100_039, 1);
  }

  private static void assertSeedsPass(int sites, long firstSeed, int count) {
    LeaseSimulation.Plan plan = LeaseSimulation.Plan.of(sites, 1);
    List<String> failures = new ArrayList<>();
    new SeedRangeRunner(plan, firstSeed, count, 1)
        .run(
            () -> DecisionListener.NONE,
            (r, _) -> {
              if (!r.isSuccessful()) {
                LeaseSimulation.run(plan, r.seed(), true).print(System.out::println);
                failures.add(
                    "./mpp simulate lease --sites %d --minutes 1 --from %d --seeds 1: %s"
                        .formatted(sites, r.seed(), r.firstFinding()));
              }
            });
    assertEquals(List.of(), failures);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 5})
  void skippingStepsDoesNotChangeOutcome(int sites) {
    LeaseSimulation.Plan plan = LeaseSimulation.Plan.of(sites, 2);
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
    LeaseSimulation.Plan plan = LeaseSimulation.Plan.of(5, 1);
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
    LeaseSimulation.Plan plan = LeaseSimulation.Plan.of(sites, 1);
    DecisionDigest.Sums first = digestOf(plan, 7);
    assertEquals(first, digestOf(plan, 7));
    DecisionDigest.Sums other = digestOf(plan, 8);
    assertNotEquals(first.actions(), other.actions());
    assertNotEquals(first.messages(), other.messages());
    assertNotEquals(first.answers(), other.answers());
  }

  private static DecisionDigest.Sums digestOf(LeaseSimulation.Plan plan, long seed) {
    DecisionDigest digest = new DecisionDigest();
    var _ = LeaseSimulation.run(plan, seed, false, true, digest);
    return digest.sums();
  }
}
