package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimInstance.Cut;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests, on simulated time, how the two instances of a site replace each other (R32). */
@SuppressWarnings("NullAway.Init")
final class StandbyInstanceSimulationTest {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimInstanceFaults faults;
  private SimServer active;
  private SimSite acting;
  private SimSite standby;
  private long promotions;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @Test
  void handsOverWithoutInterruptingWrites() {
    deploy(Feature.STANDBY_INSTANCES);
    assertTrue(faults.handOver(acting), this::trace);
    world.advance(8 * SECOND_NANOS);
    assertOnlyActing(standby);
    assertNotInterrupted();
  }

  @Test
  void keepsActingInstanceDuringLanPartition() {
    deploy(Feature.STANDBY_INSTANCES);
    faults.setPartitioned(standby, List.of(Cut.LAN), true);
    world.advance(10 * SECOND_NANOS);
    assertOnlyActing(acting);
    assertNotInterrupted();
  }

  @Test
  void retiresFrozenInstanceThatResumesAfterTakeover() {
    deploy(Feature.STANDBY_INSTANCES, Feature.FAILSAFE);
    acting.freeze();
    world.advance(8 * SECOND_NANOS);
    acting.thaw();
    world.advance(8 * SECOND_NANOS);
    assertOnlyActing(standby);
    assertNotInterrupted();
  }

  @Test
  void finishesLocalFailoverOfCrashedInstance() {
    deploy(Feature.STANDBY_INSTANCES, Feature.FAILSAFE);
    world.faults.crash(active);
    for (int i = 0; i < 5_000 && active.service.writer().isEmpty(); i++) {
      world.advance(SimWorld.MS);
    }
    assertTrue(active.service.writer().isPresent(), this::trace);
    acting.kill(true); // The standby has not heard of the promotion.
    world.advance(20 * SECOND_NANOS);
    assertOnlyActing(standby);
    assertTrue(active.service.writer().isPresent(), this::trace);
  }

  private void deploy(Feature... features) {
    world = new SimWorld(SimDeployment.faultFree(2, 2), 1, BugSelection.NONE, trace, features);
    faults = new SimInstanceFaults(world);
    world.advance(20 * SECOND_NANOS);
    active = world.services.getFirst().writer().orElseThrow();
    acting = world.sites[active.site];
    standby = acting.requireInstance().other();
    promotions = world.checker.promotions();
    trace.clear();
  }

  private void assertOnlyActing(SimSite node) {
    SimSite other = node.requireInstance().other();
    assertSame(node, world.sites[node.index], this::trace);
    assertTrue(Objects.requireNonNull(node.controller()).isActing(), this::trace);
    assertFalse(
        other.running && Objects.requireNonNull(other.controller()).isActing(), this::trace);
  }

  private void assertNotInterrupted() {
    assertTrue(active.isWritable() && active.isLocked(), this::trace);
    assertEquals(promotions, world.checker.promotions(), this::trace);
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
