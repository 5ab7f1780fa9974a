package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.chaos.sim.base.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests, on simulated time, that the nodes leave the Raft leadership alone while disks and
 * processors are slow. An election then takes long enough to fence the ACTIVE server.
 */
@SuppressWarnings("NullAway.Init")
final class OverloadSimulationTest {
  private static final long MS = SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimRaftLeaseStore store;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 2L * Integer.getInteger("mpp.seeds.times", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void keepsLeaderAndWriterWhenSiteReturnsDuringOverload(long seed) {
    world = new SimWorld(SimDeployment.faultFree(2, 1), seed, BugSelection.NONE, trace);
    store = (SimRaftLeaseStore) world.leaseStore;
    SimService service = world.services.getFirst();
    world.advance(40_000 * MS);
    SimServer former = service.writer().orElseThrow();
    // Otherwise the isolated leader could append an in-sync set that prevents the failover.
    world.sites[former.site].freeze();
    world.faults.changeLinks(() -> world.net.isolate(former.site, true));
    for (int i = 0; service.writer().filter(writer -> writer != former).isEmpty(); i++) {
      assertTrue(i < 300, this::trace);
      world.advance(100 * MS);
    }
    world.sites[former.site].thaw();
    SimServer active = service.writer().orElseThrow();
    world.advance((seed % 2 == 0 ? 2_000 : 20_000) * MS);
    trace.clear();
    int transfers = store.transferCount;

    store.slowestWriteMillis = 800;
    world.advance(1_500 * MS);
    world.faults.changeLinks(() -> world.net.isolate(former.site, false));
    starveNodesFor(60_000, active, former);
    assertEquals(transfers, store.transferCount, this::trace);

    store.slowestWriteMillis = 0;
    world.advance(30_000 * MS);
    assertEquals(active.site, store.leader(), this::trace);
    assertNotEquals(former, service.writer().orElseThrow());
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  /** Lets all nodes apply entries late, and the returning site's messages arrive in bursts. */
  private void starveNodesFor(long millis, SimServer active, SimServer former) {
    SimRandom random = world.randomStream("overload");
    for (long endNanos = world.time.now() + millis * MS; world.time.now() < endNanos; ) {
      world.nodes.forEach(node -> node.applyLagNanos = random.nanosBetweenMillis(0, 200));
      int leader = store.leader();
      if (leader >= 0 && leader != former.site) {
        world.faults.changeLinks(() -> world.net.cut(former.site, leader, true));
        world.advance(random.nanosBetweenMillis(300, 2_500));
        world.faults.changeLinks(() -> world.net.cut(former.site, leader, false));
      }
      world.advance(random.nanosBetweenMillis(500, 2_000));
      assertFalse(trace().contains("fences " + active.address), this::trace);
    }
    world.nodes.forEach(node -> node.applyLagNanos = 0);
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
