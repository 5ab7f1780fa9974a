package dev.mpp.core.service.replication;

import static dev.mpp.core.service.replication.SemiSyncPhase.CATCHING_UP;
import static dev.mpp.core.service.replication.SemiSyncPhase.IN_SYNC;
import static dev.mpp.core.service.replication.SemiSyncPhase.JOINING;
import static dev.mpp.core.service.replication.SemiSyncPhase.SESSIONS_KILLED;
import static dev.mpp.core.service.replication.SemiSyncPhase.UNASSIGNED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.service.replication.SemiSyncAction.AddReplica;
import dev.mpp.core.service.replication.SemiSyncAction.AwaitProgress;
import dev.mpp.core.service.replication.SemiSyncAction.FenceInstead;
import dev.mpp.core.service.replication.SemiSyncAction.ReadCatchUpTarget;
import dev.mpp.core.service.replication.SemiSyncAction.Wait;
import dev.mpp.core.service.replication.SemiSyncAssessment.CatchUp;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Visits every state that the planner can reach in {@link SemiSyncModel}, so that each transition
 * is interrupted at each step by each fault. Planners with an injected bug show that the invariants
 * detect a wrong order of steps.
 */
final class SemiSyncInterruptionTest {
  private static final String LOST_COMMIT = "lacks an acknowledged commit";

  /** The state from which each visited state was first reached; an initial state maps to itself. */
  private final Map<SemiSyncModel, SemiSyncModel> reachedFrom = new HashMap<>();

  @Test
  void staysSafeAndCanRecoverWhereverInterrupted() {
    assertEquals("", findViolation(SemiSyncPlanner::next));

    Set<SemiSyncPhase> phases = EnumSet.noneOf(SemiSyncPhase.class);
    Map<SemiSyncModel, List<SemiSyncModel>> predecessors = new HashMap<>();
    Deque<SemiSyncModel> recovering = new ArrayDeque<>();
    for (SemiSyncModel state : reachedFrom.keySet()) {
      phases.add(state.phase());
      state.forEachNormalStep(
          SemiSyncPlanner::next,
          next -> predecessors.computeIfAbsent(next, _ -> new ArrayList<>()).add(state));
      if (state.phase() == IN_SYNC) {
        recovering.add(state);
      }
    }
    Set<SemiSyncModel> stuck = new HashSet<>(reachedFrom.keySet());
    while (!recovering.isEmpty()) {
      SemiSyncModel state = recovering.remove();
      if (stuck.remove(state)) {
        recovering.addAll(predecessors.getOrDefault(state, List.of()));
      }
    }
    assertEquals(EnumSet.allOf(SemiSyncPhase.class), phases);
    assertEquals(Optional.empty(), stuck.stream().findAny(), "cannot reach IN_SYNC");
  }

  @Test
  void detectsDisablingWhileAdditionMayStillBeCommitted() {
    assertDetected(
        LOST_COMMIT,
        (phase, input) -> SemiSyncPlanner.next(phase == JOINING ? CATCHING_UP : phase, input));
  }

  @Test
  void detectsAddingBeforeTargetIsReached() {
    assertDetected(
        LOST_COMMIT,
        deviateInCatchUp(input -> input.catchUp() == CatchUp.WAITING, new AddReplica()));
  }

  @Test
  void detectsReadingTargetWhileEarlierAssignmentMayTakeEffect() {
    assertDetected(
        LOST_COMMIT,
        deviateInCatchUp(
            input ->
                input.poll() == PollValidity.CURRENT && input.catchUp() == CatchUp.NOT_EXCLUSIVE,
            new ReadCatchUpTarget()));
  }

  @Test
  void detectsReadingTargetWhileFailedCommandMayTakeEffect() {
    assertDetected(
        LOST_COMMIT,
        deviateInCatchUp(
            input ->
                input.poll() == PollValidity.UNSETTLED
                    && input.catchUp() == CatchUp.TARGET_READABLE,
            new ReadCatchUpTarget()));
  }

  @Test
  void detectsAssigningWithoutKillingSessions() {
    assertDetected(
        "both send ACKs",
        (phase, input) ->
            SemiSyncPlanner.next(phase == UNASSIGNED ? SESSIONS_KILLED : phase, input));
  }

  @Test
  void detectsReleasingCommitsInStrictMode() {
    assertDetected(
        "strict mode",
        (phase, input) -> {
          SemiSyncAction action = SemiSyncPlanner.next(phase, input);
          return action instanceof FenceInstead fence ? fence.withheld() : action;
        });
  }

  /** Returns a planner that acts under the condition, where the real planner waits. */
  private static BiFunction<SemiSyncPhase, SemiSyncAssessment, SemiSyncAction> deviateInCatchUp(
      Predicate<SemiSyncAssessment> condition, SemiSyncAction premature) {
    return (phase, input) -> {
      SemiSyncAction action = SemiSyncPlanner.next(phase, input);
      boolean waits = action instanceof Wait || action instanceof AwaitProgress;
      return phase == CATCHING_UP && waits && condition.test(input) ? premature : action;
    };
  }

  private void assertDetected(
      String expected, BiFunction<SemiSyncPhase, SemiSyncAssessment, SemiSyncAction> planner) {
    String violation = findViolation(planner);
    assertTrue(violation.contains(expected), "found: " + violation);
  }

  /** Returns a violation with the shortest path to it, or an empty string if there is none. */
  private String findViolation(
      BiFunction<SemiSyncPhase, SemiSyncAssessment, SemiSyncAction> planner) {
    Deque<SemiSyncModel> queue = new ArrayDeque<>();
    for (boolean usesAssignments : List.of(false, true)) {
      queue.add(SemiSyncModel.initial(usesAssignments, false));
      queue.add(SemiSyncModel.initial(usesAssignments, true));
    }
    queue.forEach(state -> reachedFrom.put(state, state));
    while (!queue.isEmpty()) {
      SemiSyncModel state = queue.remove();
      Optional<String> violation = state.findViolation();
      if (violation.isPresent()) {
        return violation.get() + describePathTo(state);
      }
      Consumer<SemiSyncModel> visit =
          next -> {
            if (reachedFrom.putIfAbsent(next, state) == null) {
              queue.add(next);
            }
          };
      state.forEachNormalStep(planner, visit);
      state.forEachInterruption(planner, visit);
    }
    return "";
  }

  private String describePathTo(SemiSyncModel state) {
    SemiSyncModel previous = reachedFrom.getOrDefault(state, state);
    return (previous.equals(state) ? "" : describePathTo(previous)) + "\n" + state;
  }
}
