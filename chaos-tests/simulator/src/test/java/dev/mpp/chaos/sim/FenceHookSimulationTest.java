package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimFenceHooks.Effect;
import dev.mpp.chaos.sim.SimFenceHooks.Run;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests fence hooks (R33) on simulated time. Failsafe mode keeps the unreachable ACTIVE server
 * writable, so the dead-man switch cannot hide a fence that was wrongly taken as verified.
 */
@SuppressWarnings("NullAway.Init")
final class FenceHookSimulationTest {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;
  private static final String FENCED_BY_HOOK = "FENCED by a hook";

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimFenceHooks hooks;
  private SimServer active;

  @BeforeEach
  void deploy() {
    world =
        new SimWorld(
            SimDeployment.faultFree(2, 2),
            1,
            BugSelection.NONE,
            trace,
            Feature.FENCE_HOOKS,
            Feature.FAILSAFE);
    hooks = Objects.requireNonNull(world.hooks);
    hooks.unreachableIsFenced = false;
    world.advance(20 * SECOND_NANOS);
    active = world.services.getFirst().writer().orElseThrow();
    assertTrue(active.failsafe.hasPermit(), this::trace);
    trace.clear();
  }

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @EnumSource(names = {"POWER_OFF", "DISCONNECT"})
  void acceptsUnreachableServerAfterTrustedHook(Effect effect) {
    hooks.unreachableIsFenced = true;
    hooks.scriptedRun = Run.SUCCEEDS;
    hooks.scriptedEffect = effect;
    world.faults.dropMpp(active);
    replaceActiveServer();
    assertTrue(trace().contains(FENCED_BY_HOOK), this::trace);
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILS", "TIMES_OUT", "DOES_NOTHING", "ACTS_LATE"})
  void failsOverWithoutRelyingOnUnverifiedHook(Run run) {
    hooks.scriptedRun = run;
    world.faults.dropMpp(active);
    replaceActiveServer();
    assertFalse(trace().contains(FENCED_BY_HOOK), this::trace);
  }

  @Test
  void doesNotTakeFirewallRefusalAfterHookAsFence() {
    hooks.scriptedRun = Run.DOES_NOTHING;
    active.rejectsMpp = true;
    active.breakLockSessions();
    replaceActiveServer();
    assertEquals(List.of(), world.checker.violations(), this::trace);
    assertFalse(trace().contains(FENCED_BY_HOOK), this::trace);
  }

  /** In failsafe mode, only an operator replaces an unreachable server that has a permit. */
  private void replaceActiveServer() {
    new SimOperator(world).declareFailed(active);
    long deadlineNanos = world.time.now() + 60 * SECOND_NANOS;
    while (active.service.servers.stream().noneMatch(s -> s != active && s.isWritable())) {
      assertTrue(world.time.now() < deadlineNanos, this::trace);
      world.advance(100 * SimWorld.MS);
    }
    assertTrue(trace().contains("running the fence hooks"), this::trace);
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
