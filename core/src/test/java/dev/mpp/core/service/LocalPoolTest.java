package dev.mpp.core.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.LocalPoolFixture;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.RoleRule;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that no sequence of faults, late replies, operator commands and reloads makes too many
 * servers of a site writable.
 */
final class LocalPoolTest {
  private static final int SEED_MULTIPLIER = Integer.getInteger("mpp.seeds.times", 1);
  private static final int SEEDS = Integer.getInteger("mpp.local.seeds", 25 * SEED_MULTIPLIER);

  @Test
  void respectsWriterLimitAndRecoversUnderRandomFaults() {
    runSeeds(SEEDS);
  }

  @Test
  @Tag("soak")
  void respectsWriterLimitWithMoreSeeds() {
    runSeeds(4 * SEEDS);
  }

  private static void runSeeds(int seeds) {
    int reloads = 0;
    for (long seed = 0; seed < seeds; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int serverCount = 1 + random.nextInt(3);
      RoleRule rule = new RoleRule.Failover(Failback.values()[random.nextInt(3)]);
      LocalPoolFixture pool = new LocalPoolFixture(seed, serverCount, rule);
      pool.run(12_000);
      for (int i = 0; i < 40; i++) {
        pool.injectFaultOrCommand();
        pool.run(random.nextInt(4000));
        if (seed % 2 == 1 && i % 5 == 4) {
          pool.reload();
        }
      }
      pool.heal();
      pool.run(60_000);

      pool.assertSafe("seed " + seed + " " + rule);
      assertEquals(
          1,
          pool.countWritable(),
          () ->
              rule + "\n" + pool.trace() + "\n" + pool.controller.pool(ControllerFixture.SERVICE));
      reloads += pool.acceptedReloads;
    }
    assertTrue(reloads > seeds, reloads + " changes of the servers were accepted");
  }
}
