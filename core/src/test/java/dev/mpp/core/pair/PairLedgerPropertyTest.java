package dev.mpp.core.pair;

import static dev.mpp.core.pair.PairWorld.A;
import static dev.mpp.core.pair.PairWorld.B;
import static dev.mpp.core.pair.PairWorld.MS;
import static dev.mpp.core.pair.PairWorld.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServiceName;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Random faults; the world itself judges after every event (see {@link PairWorld}). */
class PairLedgerPropertyTest {
  private static final int TIMES = Integer.getInteger("mpp.seeds.times", 1);
  private static final int RUNS = Integer.getInteger("mpp.pair.runs", 15 * TIMES);
  private static final long FIRST = Long.getLong("mpp.pair.seed", 1);

  /**
   * Whatever is delayed, lost, repeated, cut, killed, stalled or wiped: never two that may act, and
   * once all is well again the two have one state and one of them acts.
   */
  @Test
  void neverTwoHoldersAndOneStateAfterMeeting() {
    long failovers = 0;
    for (long seed = FIRST; seed < FIRST + RUNS; seed++) {
      try {
        failovers += run(new PairWorld(seed, 1 + (int) (seed % 3)), new Random(seed * 31));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
    assertTrue(failovers > RUNS / 2, "too few failovers to mean anything: " + failovers);
  }

  private static long run(PairWorld w, Random faults) {
    w.start();
    for (int i = 0; i < 12; i++) {
      fault(w, faults);
      w.pass(faults.nextInt(15_000) * MS);
      if (faults.nextInt(3) == 0) {
        heal(w);
      }
    }
    heal(w);
    w.pass(40 * SECOND);
    // A renewal may be on its way at any instant, and a role may have been given up just now.
    assertTrue(soon(w, 200, 5, w::oneState), "two states after meeting: " + w.states());
    for (ServiceName s : w.services) {
      boolean acts = soon(w, 60, 50, () -> w.actor(s).isPresent());
      assertTrue(acts, s + " has no holder 40 s after all is well: " + w.states());
    }
    assertEquals(List.of(), w.overlaps);
    return w.epochs.values().stream().mapToLong(e -> Set.copyOf(e.values()).size() - 1).sum();
  }

  private static boolean soon(PairWorld w, int steps, long millis, BooleanSupplier condition) {
    for (int i = 0; i < steps && !condition.getAsBoolean(); i++) {
      w.pass(millis * MS);
    }
    return condition.getAsBoolean();
  }

  private static void fault(PairWorld w, Random faults) {
    PairWorld.Node n = w.node(faults.nextBoolean() ? A : B);
    switch (faults.nextInt(10)) {
      case 0 -> w.linked = false; // the link alone: both keep the world
      case 1 -> {
        // A site is black-holed: the link and the world.
        w.linked = false;
        n.world = false;
      }
      case 2 -> n.crash(false);
      case 3 -> {
        // A disk is lost only while the other is there to remember, and knows everything.
        if (w.linked && n.powered && n.peer().powered && w.oneState()) {
          n.crash(true);
          n.boot();
        }
      }
      case 4 -> n.stalled = true;
      case 5 -> w.loss = faults.nextDouble() * 0.5;
      case 6 -> {
        w.delay = faults.nextInt(900) * MS;
        w.twice = 0.3;
      }
      case 7 -> n.wants = !n.wants;
      case 8 -> n.restart();
      default -> n.write = (1 + faults.nextInt(4_000)) * MS;
    }
  }

  private static void heal(PairWorld w) {
    w.linked = true;
    w.loss = 0;
    w.twice = 0;
    w.delay = 20 * MS;
    for (PairWorld.Node n : w.nodes) {
      n.world = true;
      n.wants = true;
      n.write = 30 * MS;
      if (!n.powered) {
        n.boot();
      }
      n.resume();
    }
  }
}
