package dev.mpp.core.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolState.Pending;
import dev.mpp.core.pool.PoolState.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the search finds injected defects and prints short, replayable scripts. */
class ShrinkerTest {
  private static final int LENGTH = 90;

  /** Defects injected around the correct pool logic. */
  enum Defect implements PoolLogic {
    /** Losing the lease produces no commands. */
    NO_FENCE_ON_LEASE_LOSS,
    /** A fenced server leaves its FAILED state as soon as it responds. */
    PREMATURE_RECOVERY,
    /** A server becomes ACTIVE before its promotion has completed. */
    PREMATURE_ACTIVE;

    /** Runs the correct logic and then applies the defect. */
    @Override
    public PoolStep step(PoolState state, PoolEvent event) {
      PoolStep step = state.apply(event);
      return switch (this) {
        case NO_FENCE_ON_LEASE_LOSS ->
            step.state().writesAllowed()
                ? step
                : new PoolStep(step.state(), List.of(), step.transitions(), step.operatorResults());
        case PREMATURE_RECOVERY ->
            forceState(
                step,
                n -> n.state().isFailed() && n.isLastPollHealthy() && n.pending() == Pending.NONE,
                ServerState.STANDBY);
        case PREMATURE_ACTIVE ->
            forceState(
                step,
                n -> n.pending() == Pending.PROMOTING && n.consecutiveFailures() >= 2,
                ServerState.ACTIVE);
      };
    }

    private static PoolStep forceState(PoolStep step, Predicate<Server> filter, ServerState state) {
      PoolState s = step.state();
      List<Server> servers =
          s.servers().stream().map(n -> filter.test(n) ? withState(n, state) : n).toList();
      return new PoolStep(
          new PoolState(
              s.config(),
              s.writesAllowed(),
              s.permissionReason(),
              s.paused(),
              s.stickyActive(),
              servers,
              s.behind()),
          step.commands(),
          step.transitions(),
          step.operatorResults());
    }

    private static Server withState(Server n, ServerState state) {
      return new Server(
          n.address(),
          n.type(),
          n.consecutiveFailures(),
          n.status(),
          n.measured(),
          n.floor(),
          state,
          n.statusMessage(),
          n.lastPoll(),
          n.pending(),
          n.pendingReason(),
          n.override());
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyDefectIsFoundAndShrunk(Defect defect) {
    for (PoolChecker.Factory checkerFactory :
        List.<PoolChecker.Factory>of(PoolInvariantChecker::new, ReferenceModelChecker::new)) {
      PoolTestCase small = Shrinker.shrink(search(defect, checkerFactory), defect, checkerFactory);
      assertTrue(small.actions().size() <= 12, () -> PoolScriptPrinter.print(small));
      PoolTestCase.Violation violation = small.findViolation(defect, checkerFactory);
      assertNotNull(violation);
      assertEquals(small.actions().size() - 1, violation.actionIndex(), "ends with it");
      for (int i = 0; i < small.actions().size(); i++) {
        List<PoolAction> fewer = new ArrayList<>(small.actions());
        fewer.remove(i);
        assertNull(
            new PoolTestCase(small.config(), fewer).findViolation(defect, checkerFactory),
            () -> "not needed in\n" + PoolScriptPrinter.print(small));
      }
      assertScriptReplaysIdentically(small);
    }
  }

  private static PoolTestCase search(Defect defect, PoolChecker.Factory checkerFactory) {
    for (long seed = 0; seed < 2000; seed++) {
      PoolTestGenerator generator = new PoolTestGenerator(seed, LENGTH);
      if (generator.run(defect, checkerFactory.create(generator.config)) != null) {
        return generator.toTestCase();
      }
    }
    return fail(defect + " is not found");
  }

  @Test
  void printedTestCasesReplayIdentically() {
    for (long seed = 0; seed < 100 * Integer.getInteger("mpp.seeds.times", 1); seed++) {
      PoolTestGenerator generator = new PoolTestGenerator(seed, LENGTH);
      assertNull(generator.run(PoolState::apply, new PoolInvariantChecker(generator.config)));
      assertScriptReplaysIdentically(generator.toTestCase());
    }
  }

  private static void assertScriptReplaysIdentically(PoolTestCase testCase) {
    PoolTestRun run =
        new PoolTestRun(
            testCase.config(), PoolState::apply, new PoolInvariantChecker(testCase.config()));
    for (PoolAction action : testCase.actions()) {
      run.apply(action);
    }
    List<String> expected = new ArrayList<>();
    for (Server n : run.state.servers()) {
      expected.add(
          String.format(
                  Locale.ROOT,
                  "%4d  %-22s %-4s %4s  %-7s  %-14s  %s",
                  testCase.actions().size(),
                  n.address(),
                  n.type().letter(),
                  n.consecutiveFailures() < 0 ? "-" : n.consecutiveFailures(),
                  n.status().toClassicLevel(),
                  n.state(),
                  PoolMessage.toClassicWording(n.message()))
              .stripTrailing());
    }
    String text = PoolScriptPrinter.print(testCase);
    List<String> lines = PoolScriptRunner.run(text).lines().toList();
    assertEquals(expected, lines.subList(lines.size() - expected.size(), lines.size()), text);
  }
}
