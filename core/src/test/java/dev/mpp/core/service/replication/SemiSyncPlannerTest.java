package dev.mpp.core.service.replication;

import static dev.mpp.core.service.replication.SemiSyncPhase.ASSIGNED;
import static dev.mpp.core.service.replication.SemiSyncPhase.ASYNCHRONOUS;
import static dev.mpp.core.service.replication.SemiSyncPhase.CATCHING_UP;
import static dev.mpp.core.service.replication.SemiSyncPhase.ENABLED_EXTERNALLY;
import static dev.mpp.core.service.replication.SemiSyncPhase.IN_SYNC;
import static dev.mpp.core.service.replication.SemiSyncPhase.JOINING;
import static dev.mpp.core.service.replication.SemiSyncPhase.SESSIONS_KILLED;
import static dev.mpp.core.service.replication.SemiSyncPhase.UNASSIGNED;
import static dev.mpp.core.service.replication.SemiSyncPhase.UNBLOCKING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.service.replication.SemiSyncAction.AbandonReplacement;
import dev.mpp.core.service.replication.SemiSyncAction.AddReplica;
import dev.mpp.core.service.replication.SemiSyncAction.AssignReplica;
import dev.mpp.core.service.replication.SemiSyncAction.AwaitProgress;
import dev.mpp.core.service.replication.SemiSyncAction.CompletePhaseOut;
import dev.mpp.core.service.replication.SemiSyncAction.CompleteReplacement;
import dev.mpp.core.service.replication.SemiSyncAction.DisableSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.DiscardCatchUpTarget;
import dev.mpp.core.service.replication.SemiSyncAction.DropAssignment;
import dev.mpp.core.service.replication.SemiSyncAction.EnableSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.FenceInstead;
import dev.mpp.core.service.replication.SemiSyncAction.FenceUnprotectedServer;
import dev.mpp.core.service.replication.SemiSyncAction.KillAckSessions;
import dev.mpp.core.service.replication.SemiSyncAction.PhaseOutSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.ReadCatchUpTarget;
import dev.mpp.core.service.replication.SemiSyncAction.ReleaseCommits;
import dev.mpp.core.service.replication.SemiSyncAction.RemoveReplica;
import dev.mpp.core.service.replication.SemiSyncAction.RestartSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.UnblockCommits;
import dev.mpp.core.service.replication.SemiSyncAction.VerifyActiveServer;
import dev.mpp.core.service.replication.SemiSyncAction.Wait;
import dev.mpp.core.service.replication.SemiSyncAssessment.BlockedCommits;
import dev.mpp.core.service.replication.SemiSyncAssessment.Candidate;
import dev.mpp.core.service.replication.SemiSyncAssessment.CatchUp;
import dev.mpp.core.service.replication.SemiSyncAssessment.PhaseOut;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.replication.SemiSyncAssessment.Problems;
import dev.mpp.core.service.replication.SemiSyncAssessment.Replacement;
import dev.mpp.core.service.replication.SemiSyncAssessment.Strictness;
import dev.mpp.core.service.replication.SemiSyncPhase.Assignment;
import dev.mpp.core.service.replication.SemiSyncPhase.Membership;
import dev.mpp.core.service.replication.SemiSyncProblem.Kind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Runs the planner on every combination of inputs that can occur. Each result must match the
 * decision table, and must satisfy safety rules that are stated without reference to that table.
 */
final class SemiSyncPlannerTest {
  private static final boolean[] BOTH = {false, true};
  private static final long WAIT_LIMIT_NANOS = 3_000_000_000L;
  private static final long STRICT_LIMIT_NANOS = 10_000_000_000L;
  private static final long UNBLOCK_MARGIN_NANOS = 200_000_000L;
  private static final SemiSyncProblem NONE = SemiSyncProblem.NONE;
  private static final SemiSyncProblem FELL_BACK = Kind.FELL_BACK_TO_ASYNC.withMessage("fell back");
  private static final SemiSyncProblem DOWN = Kind.REPLICA_DOWN.withMessage("down");
  private static final SemiSyncProblem OTHER_ACKS = Kind.UNKNOWN_REPLICA_ACKS.withMessage("other");

  private static final Set<SemiSyncPhase> ANY = EnumSet.allOf(SemiSyncPhase.class);
  private static final Set<SemiSyncPhase> SELECTING =
      EnumSet.of(UNASSIGNED, SESSIONS_KILLED, ASSIGNED);
  private static final Set<SemiSyncPhase> PREPARING =
      EnumSet.of(UNBLOCKING, ASYNCHRONOUS, ENABLED_EXTERNALLY, CATCHING_UP);
  private static final Set<SemiSyncPhase> MEMBER = EnumSet.of(JOINING, IN_SYNC);
  private static final Set<SemiSyncPhase> ADDING = EnumSet.of(CATCHING_UP, JOINING);

  private record Row(
      Set<SemiSyncPhase> phases,
      Predicate<SemiSyncAssessment> condition,
      Function<SemiSyncAssessment, SemiSyncAction> action) {
    Row(
        SemiSyncPhase phase,
        Predicate<SemiSyncAssessment> condition,
        Function<SemiSyncAssessment, SemiSyncAction> action) {
      this(EnumSet.of(phase), condition, action);
    }
  }

  /** The first matching row applies. */
  private static final List<Row> TABLE =
      List.of(
          new Row(
              ANY,
              a -> isStrict(a) && !a.semiSyncOn(),
              _ -> new FenceUnprotectedServer(SemiSyncProblem.IS_DISABLED)),
          new Row(
              ANY,
              a -> isStrict(a) && hasActiveProblem(a),
              _ -> new FenceUnprotectedServer(FELL_BACK)),
          new Row(ANY, a -> a.problems().awaitsActivePoll(), _ -> new VerifyActiveServer()),
          // Leaving the in-sync set
          new Row(
              MEMBER,
              a -> !a.semiSyncOn(),
              _ -> new RemoveReplica(SemiSyncProblem.WAS_DISABLED, true)),
          new Row(
              MEMBER,
              a -> hasReplicaProblem(a),
              a -> new RemoveReplica(a.problems().replica(), mayCommitWithoutReplica(a))),
          new Row(MEMBER, a -> hasActiveProblem(a), _ -> new RemoveReplica(FELL_BACK, true)),
          new Row(
              MEMBER,
              a -> a.problems().unknownReplicas(),
              _ -> new RemoveReplica(SemiSyncProblem.EXTRA_CLIENT, true)),
          // Giving up a replica that is not in the set
          new Row(
              PREPARING,
              a -> a.problems().betterReplicaAvailable(),
              _ -> new DropAssignment(SemiSyncProblem.REPLACED)),
          new Row(
              PREPARING,
              a ->
                  a.usesAssignments()
                      && hasReplicaProblem(a)
                      && (isCurrent(a) || a.poll() == PollValidity.UNSETTLED),
              a -> new DropAssignment(a.problems().replica())),
          new Row(
              PREPARING,
              a ->
                  a.semiSyncOn()
                      && hasReplicaProblem(a)
                      && (!a.usesAssignments() || hasActiveProblem(a)),
              a -> disable(a, a.problems().replica())),
          new Row(ANY, a -> hasActiveProblem(a), a -> disable(a, FELL_BACK)),
          // Selecting the next replica
          new Row(
              SELECTING,
              a -> a.semiSyncOn() && a.replacement().elapsedNanos() >= waitLimitNanos(a),
              a -> disable(a, SemiSyncProblem.NO_CANDIDATE)),
          new Row(
              EnumSet.of(UNASSIGNED, SESSIONS_KILLED),
              a -> a.semiSyncOn() && a.replacement().candidate() == Candidate.NONE,
              a -> disable(a, SemiSyncProblem.NO_CANDIDATE)),
          new Row(
              SELECTING,
              a ->
                  a.poll() == PollValidity.COMMAND_PENDING
                      || a.replacement().candidate() != Candidate.READY,
              _ -> new Wait()),
          new Row(UNASSIGNED, a -> a.replacement().killDue(), _ -> new KillAckSessions()),
          new Row(SESSIONS_KILLED, _ -> true, _ -> new AssignReplica()),
          // Commits that waited during the assignment
          new Row(
              UNBLOCKING,
              a -> isCurrent(a) && a.replacement().blockedCommits() == BlockedCommits.COMPLETED,
              _ -> new CompleteReplacement()),
          new Row(
              UNBLOCKING,
              a ->
                  isCurrent(a)
                      && a.replacement().blockedCommits() == BlockedCommits.ACK_WILL_NOT_COME
                      && !a.replacement().planned()
                      && a.strictness() == Strictness.ASYNC_ALLOWED,
              _ -> new RestartSemiSync()),
          new Row(
              UNBLOCKING,
              a ->
                  isCurrent(a)
                      && a.replacement().elapsedNanos() >= waitLimitNanos(a) + UNBLOCK_MARGIN_NANOS,
              a ->
                  release(a.strictness(), new AbandonReplacement(SemiSyncProblem.COMMITS_STALLED))),
          new Row(
              UNBLOCKING,
              a ->
                  isCurrent(a)
                      && a.replacement().blockedCommits() == BlockedCommits.ACK_WILL_NOT_COME
                      && !a.replacement().planned(),
              _ -> new UnblockCommits()),
          new Row(UNBLOCKING, a -> isCurrent(a), _ -> new AwaitProgress()),
          // Joining the in-sync set
          new Row(
              PREPARING,
              a -> a.semiSyncOn() && a.problems().unknownReplicas(),
              _ -> new DiscardCatchUpTarget()),
          new Row(ANY, a -> !isCurrent(a), _ -> new Wait()),
          new Row(ASYNCHRONOUS, a -> a.readyToEnable(), _ -> new EnableSemiSync()),
          new Row(ENABLED_EXTERNALLY, _ -> true, _ -> new EnableSemiSync()),
          new Row(
              ADDING, a -> a.catchUp() == CatchUp.TARGET_READABLE, _ -> new ReadCatchUpTarget()),
          new Row(ADDING, a -> a.catchUp() == CatchUp.TARGET_REACHED, _ -> new AddReplica()),
          new Row(ADDING, _ -> true, _ -> new AwaitProgress()),
          new Row(ANY, _ -> true, _ -> new Wait()));

  @Test
  void followsDecisionTableForEveryInput() {
    boolean[] used = new boolean[TABLE.size()];
    forEachInput(
        (phase, input) -> {
          int row = 0;
          while (!TABLE.get(row).phases().contains(phase)
              || !TABLE.get(row).condition().test(input)) {
            row++;
          }
          used[row] = true;
          assertEquals(
              TABLE.get(row).action().apply(input),
              SemiSyncPlanner.next(phase, input),
              () -> phase + " " + input);
        });
    for (int row = 0; row < used.length; row++) {
      assertTrue(used[row], "no input reaches row " + row);
    }
  }

  @Test
  void obeysSafetyRulesForEveryInput() {
    forEachInput(
        (phase, input) -> {
          SemiSyncAction action = SemiSyncPlanner.next(phase, input);
          assertEquals(
              "", findBrokenRule(phase, input, action), () -> phase + " " + input + " " + action);
        });
  }

  private static String findBrokenRule(
      SemiSyncPhase phase, SemiSyncAssessment input, SemiSyncAction action) {
    boolean member = MEMBER.contains(phase);
    if (action instanceof ReleaseCommits && member) {
      return "no commit is released while a replica may be in the in-sync set";
    }
    if (action instanceof ReleaseCommits && input.strictness() != Strictness.ASYNC_ALLOWED) {
      return "strict mode never releases commits";
    }
    if ((action instanceof FenceInstead || action instanceof FenceUnprotectedServer)
        && input.strictness() == Strictness.ASYNC_ALLOWED) {
      return "only strict mode fences";
    }
    if ((action instanceof KillAckSessions || action instanceof DropAssignment) && member) {
      return "a replica leaves the in-sync set before it is replaced";
    }
    if (action instanceof AssignReplica && phase != SESSIONS_KILLED) {
      return "the old sessions are killed before an assignment";
    }
    if ((action instanceof ReadCatchUpTarget || action instanceof AddReplica)
        && (!isCurrent(input) || mayCommitWithoutReplica(input) || hasReplicaProblem(input))) {
      return "a replica joins only while a current poll shows that all commits wait for it";
    }
    if (action instanceof AddReplica && input.catchUp() != CatchUp.TARGET_REACHED) {
      return "a replica joins only with all earlier commits";
    }
    if (action instanceof RemoveReplica && input.problems().awaitsActivePoll()) {
      return "the loss of the ACTIVE server does not remove the replica that must take over";
    }
    boolean invalidates =
        action instanceof FenceUnprotectedServer
            || (action instanceof RemoveReplica removal && removal.mayLackCommits());
    if (member
        && mayCommitWithoutReplica(input)
        && !input.problems().awaitsActivePoll()
        && !invalidates) {
      return "a replica that may lack commits is invalidated";
    }
    return "";
  }

  @Test
  void phaseOutRemovesReplicaFirstAndKeepsAdministratorsSetting() {
    for (int flags = 0; flags < 16; flags++) {
      for (PollValidity poll : PollValidity.values()) {
        for (Strictness strictness : Strictness.values()) {
          PhaseOut state =
              new PhaseOut(
                  (flags & 1) != 0,
                  (flags & 2) != 0,
                  (flags & 4) != 0,
                  (flags & 8) != 0,
                  poll,
                  strictness);
          assertEquals(
              expectedPhaseOutStep(state), SemiSyncPlanner.nextInPhaseOut(state), state::toString);
        }
      }
    }
  }

  private static SemiSyncAction expectedPhaseOutStep(PhaseOut state) {
    if (state.mayReplicaBeRecorded()) {
      return new RemoveReplica(SemiSyncProblem.NOT_REQUIRED, false);
    }
    boolean keepsSetting =
        !state.semiSyncOn() || !(state.enabledByMpp() || state.blockedWithoutReplica());
    SemiSyncAction disable = release(state.strictness(), new PhaseOutSemiSync());
    return switch (state.poll()) {
      case OUTDATED, OUTDATED_SAME_SETTINGS -> new Wait();
      case COMMAND_PENDING -> keepsSetting ? new Wait() : disable;
      case UNSETTLED, CURRENT -> keepsSetting ? new CompletePhaseOut() : disable;
    };
  }

  @Test
  void membershipTakesPrecedenceInPhase() {
    for (Assignment assignment : Assignment.values()) {
      for (boolean on : BOTH) {
        for (boolean byMpp : BOTH) {
          assertEquals(IN_SYNC, SemiSyncPhase.of(Membership.RECORDED, assignment, on, byMpp));
          assertEquals(JOINING, SemiSyncPhase.of(Membership.PENDING, assignment, on, byMpp));
          SemiSyncPhase phase = SemiSyncPhase.of(Membership.NONE, assignment, on, byMpp);
          assertFalse(MEMBER.contains(phase));
          assertEquals(assignment == Assignment.SETTLED && on && byMpp, phase == CATCHING_UP);
        }
      }
    }
  }

  private static long waitLimitNanos(SemiSyncAssessment input) {
    return input.strictness() != Strictness.ASYNC_ALLOWED ? STRICT_LIMIT_NANOS : WAIT_LIMIT_NANOS;
  }

  private static boolean isStrict(SemiSyncAssessment input) {
    return input.strictness() == Strictness.SEMI_SYNC_REQUIRED;
  }

  private static boolean isCurrent(SemiSyncAssessment input) {
    return input.poll() == PollValidity.CURRENT;
  }

  private static boolean hasActiveProblem(SemiSyncAssessment input) {
    return !input.problems().active().isNone();
  }

  private static boolean hasReplicaProblem(SemiSyncAssessment input) {
    return !input.problems().replica().isNone();
  }

  private static boolean mayCommitWithoutReplica(SemiSyncAssessment input) {
    return !input.semiSyncOn()
        || hasActiveProblem(input)
        || input.problems().unknownReplicas()
        || input.problems().replica().equals(OTHER_ACKS);
  }

  private static SemiSyncAction disable(SemiSyncAssessment input, SemiSyncProblem cause) {
    return input.poll() == PollValidity.OUTDATED
        ? new DiscardCatchUpTarget()
        : release(input.strictness(), new DisableSemiSync(cause));
  }

  private static SemiSyncAction release(Strictness strictness, ReleaseCommits release) {
    return strictness == Strictness.ASYNC_ALLOWED ? release : new FenceInstead(release);
  }

  // The inputs

  private static void forEachInput(BiConsumer<SemiSyncPhase, SemiSyncAssessment> check) {
    for (boolean usesAssignments : BOTH) {
      for (boolean on : BOTH) {
        for (SemiSyncPhase phase : possiblePhases(usesAssignments, on)) {
          for (Problems problems : possibleProblems(usesAssignments, on)) {
            for (Replacement replacement : possibleReplacements(phase)) {
              forEachAssessment(
                  usesAssignments, on, problems, replacement, input -> check.accept(phase, input));
            }
          }
        }
      }
    }
  }

  private static void forEachAssessment(
      boolean usesAssignments,
      boolean on,
      Problems problems,
      Replacement replacement,
      Consumer<SemiSyncAssessment> check) {
    for (PollValidity poll : PollValidity.values()) {
      for (Strictness strictness : Strictness.values()) {
        for (boolean ready : BOTH) {
          for (CatchUp catchUp : CatchUp.values()) {
            check.accept(
                new SemiSyncAssessment(
                    usesAssignments, on, poll, strictness, problems, replacement, ready, catchUp));
          }
        }
      }
    }
  }

  private static Set<SemiSyncPhase> possiblePhases(boolean usesAssignments, boolean on) {
    Set<SemiSyncPhase> phases = EnumSet.copyOf(MEMBER);
    for (Assignment assignment :
        usesAssignments ? EnumSet.allOf(Assignment.class) : EnumSet.of(Assignment.SETTLED)) {
      for (boolean byMpp : BOTH) {
        phases.add(SemiSyncPhase.of(Membership.NONE, assignment, on, byMpp));
      }
    }
    return phases;
  }

  /** Uses one problem for each group of kinds that the planner treats alike. */
  private static List<Problems> possibleProblems(boolean usesAssignments, boolean on) {
    List<Problems> all = new ArrayList<>();
    for (SemiSyncProblem active : on ? List.of(NONE, FELL_BACK) : List.of(NONE)) {
      for (SemiSyncProblem replica : List.of(NONE, DOWN, OTHER_ACKS)) {
        for (boolean unknown : BOTH) {
          all.add(new Problems(active, replica, false, false, unknown));
          if (usesAssignments && !replica.isNone()) {
            all.add(new Problems(active, replica, false, true, unknown));
            all.add(new Problems(active, replica, true, false, unknown));
            all.add(new Problems(active, replica, true, true, unknown));
          }
        }
      }
    }
    return all;
  }

  /** Uses the times on both sides of each limit. */
  private static List<Replacement> possibleReplacements(SemiSyncPhase phase) {
    List<Replacement> all = new ArrayList<>();
    long marginNanos = phase == UNBLOCKING ? UNBLOCK_MARGIN_NANOS : 0;
    for (Candidate candidate :
        SELECTING.contains(phase) ? EnumSet.allOf(Candidate.class) : EnumSet.of(Candidate.NONE)) {
      for (BlockedCommits commits :
          phase == UNBLOCKING
              ? EnumSet.allOf(BlockedCommits.class)
              : EnumSet.of(BlockedCommits.COMPLETED)) {
        for (boolean killDue : BOTH) {
          for (long limitNanos :
              List.of(WAIT_LIMIT_NANOS + marginNanos, STRICT_LIMIT_NANOS + marginNanos)) {
            for (boolean planned : BOTH) {
              all.add(new Replacement(candidate, killDue, commits, limitNanos - 1, planned));
              all.add(new Replacement(candidate, killDue, commits, limitNanos, planned));
            }
          }
        }
      }
    }
    return all;
  }
}
