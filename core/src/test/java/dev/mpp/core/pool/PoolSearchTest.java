package dev.mpp.core.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Searches random action sequences for invariant violations and differences from the reference
 * model, and prints a failure as a scenario script. {@code -Dmpp.pool.steps=N} sets the search
 * length and {@code -Dmpp.pool.seed=N} the first seed.
 */
class PoolSearchTest {
  private static final int SEED_MULTIPLIER = Integer.getInteger("mpp.seeds.times", 1);
  private static final long FIRST_SEED = Long.getLong("mpp.pool.seed", 0);
  private static final long INVARIANT_STEPS =
      Long.getLong("mpp.pool.steps", 375_000L * SEED_MULTIPLIER);
  private static final long MODEL_STEPS =
      Long.getLong("mpp.pool.steps", 125_000L * SEED_MULTIPLIER);
  private static final List<String> REQUIRED_COVERAGE =
      List.of(
          "UNKNOWN>STANDBY",
          "UNKNOWN>FAILED_ONLINE",
          "UNKNOWN>FAILED_OFFLINE",
          "STANDBY>UNKNOWN",
          "STANDBY>ACTIVE",
          "STANDBY>FAILED_ONLINE",
          "STANDBY>FAILED_OFFLINE",
          "ACTIVE>UNKNOWN",
          "ACTIVE>STANDBY",
          "ACTIVE>FAILED_ONLINE",
          "ACTIVE>FAILED_OFFLINE",
          "FAILED_ONLINE>UNKNOWN",
          "FAILED_ONLINE>FAILED_OFFLINE",
          "FAILED_OFFLINE>UNKNOWN",
          "FAILED_OFFLINE>FAILED_ONLINE",
          PoolScriptPrinter.NO_LEASE,
          PoolMessage.Kind.INSTATED.message().text(),
          PoolMessage.Kind.TAKEOVER.message().text(),
          PoolMessage.Kind.RELINQUISH.message().text(),
          PoolMessage.Kind.RECOVERED.message().text(),
          PoolMessage.Kind.REINSTATED.message().text(),
          PoolMessage.Kind.SWITCHED.message().text(),
          PoolMessage.Kind.HOSTILE.message().text(),
          PoolMessage.Kind.PINNED.message().text(),
          PoolMessage.Kind.YIELDED.message().text(),
          PoolMessage.Kind.HELD_BY_OVERRIDE.message().text());
  private static final int LENGTH = 90;

  @Test
  void preservesInvariantsUnderRandomActions() {
    int longest = Integer.MIN_VALUE;
    Set<String> reached = new HashSet<>();
    long startNanos = System.nanoTime();
    long seed = FIRST_SEED;
    for (long steps = 0; steps < INVARIANT_STEPS; seed++) {
      PoolTestGenerator generator = new PoolTestGenerator(seed, LENGTH);
      PoolInvariantChecker checker = new PoolInvariantChecker(generator.config);
      search(seed, generator, checker, PoolInvariantChecker::new);
      longest = Math.max(longest, checker.longestWaitBeyondLimit());
      if (seed % 8 == 0) {
        checker.addCoverageTo(reached);
      }
      steps += generator.actions.size();
    }
    printThroughput(
        "invariants",
        seed - FIRST_SEED,
        startNanos,
        ", longest wait for a free role: the limit + " + longest);
    // The search is meaningful only if it covers the risky transitions.
    for (String required : REQUIRED_COVERAGE) {
      assertTrue(reached.contains(required), () -> "never " + required + ", only " + reached);
    }
  }

  @Test
  void matchesReferenceModel() {
    long startNanos = System.nanoTime();
    long seed = FIRST_SEED;
    for (long steps = 0; steps < MODEL_STEPS; seed++) {
      PoolTestGenerator generator = new PoolTestGenerator(seed, LENGTH);
      search(
          seed, generator, new ReferenceModelChecker(generator.config), ReferenceModelChecker::new);
      steps += generator.actions.size();
    }
    printThroughput("instance", seed - FIRST_SEED, startNanos, "");
  }

  private static void search(
      long seed,
      PoolTestGenerator generator,
      PoolChecker checker,
      PoolChecker.Factory checkerFactory) {
    PoolLogic logic = PoolState::apply;
    String violation = generator.run(logic, checker);
    if (violation != null) {
      fail(
          "seed %d: %s%nShrunken, for mpp service simulate:%n%s"
              .formatted(
                  seed, violation, Shrinker.report(generator.toTestCase(), logic, checkerFactory)));
    }
  }

  private static void printThroughput(
      String label, long sequences, long startNanos, String suffix) {
    double minutes = (System.nanoTime() - startNanos) / 60e9;
    System.out.printf(
        "%s: %,d sequences, %,d steps, %.1f million steps a minute, seeds from %d%s%n",
        label,
        sequences,
        sequences * LENGTH,
        sequences * LENGTH / minutes / 1e6,
        FIRST_SEED,
        suffix);
  }

  @Test
  void sameSeedGeneratesSameTestCase() {
    for (long seed = 0; seed < 50; seed++) {
      PoolTestCase testCase = generate(seed);
      assertEquals(testCase, generate(seed));
      assertEquals(LENGTH, testCase.actions().size());
    }
  }

  private static PoolTestCase generate(long seed) {
    PoolTestGenerator generator = new PoolTestGenerator(seed, LENGTH);
    generator.run(PoolState::apply, new PoolInvariantChecker(generator.config));
    return generator.toTestCase();
  }
}
