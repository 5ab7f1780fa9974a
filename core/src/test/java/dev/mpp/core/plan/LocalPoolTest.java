package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.RoleRule;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No order of faults, late answers, orders and reloads opens two servers of a site. */
final class LocalPoolTest {
  private static final int TIMES = Integer.getInteger("mpp.seeds.times", 1);
  private static final int SEEDS = Integer.getInteger("mpp.local.seeds", 25 * TIMES);

  @Test
  void neverMoreWritableServersThanTheRuleAllowsAndOneAfterEverythingHealed() {
    play(SEEDS);
  }

  @Test
  @Tag("nightly")
  void norWithManyMoreSeeds() {
    play(4 * SEEDS);
  }

  private static void play(int seeds) {
    int reloads = 0;
    for (long seed = 0; seed < seeds; seed++) {
      SplittableRandom shape = new SplittableRandom(seed);
      int nodes = 1 + shape.nextInt(3);
      RoleRule rule =
          shape.nextInt(3) == 0
              ? new RoleRule.Cluster(1, 1 + shape.nextInt(nodes))
              : new RoleRule.Failover(Failback.values()[shape.nextInt(3)]);
      LocalPool pool = new LocalPool(seed, nodes, rule);
      pool.run(12_000);
      for (int i = 0; i < 40; i++) {
        pool.disturb();
        pool.run(shape.nextInt(4000));
        if (seed % 2 == 1 && i % 5 == 4) {
          pool.reload();
        }
      }
      pool.heal();
      pool.run(60_000);

      pool.assertSafe("seed " + seed + " " + rule);
      assertEquals(
          pool.mostWritable,
          pool.writable(),
          () -> rule + "\n" + pool.story() + "\n" + pool.controller.pool(HandPlay.S));
      reloads += pool.reloads;
    }
    assertTrue(reloads > seeds, reloads + " changes of the servers were accepted");
  }
}
