package dev.mpp.core.service.replication;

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
import dev.mpp.core.service.replication.SemiSyncAction.RemoveReplica;
import dev.mpp.core.service.replication.SemiSyncAction.RestartSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.UnblockCommits;
import dev.mpp.core.service.replication.SemiSyncAction.VerifyActiveServer;
import dev.mpp.core.service.replication.SemiSyncAction.Wait;
import dev.mpp.core.service.replication.SemiSyncAssessment.BlockedCommits;
import dev.mpp.core.service.replication.SemiSyncAssessment.Candidate;
import dev.mpp.core.service.replication.SemiSyncAssessment.CatchUp;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.replication.SemiSyncAssessment.Problems;
import dev.mpp.core.service.replication.SemiSyncAssessment.Replacement;
import dev.mpp.core.service.replication.SemiSyncAssessment.Strictness;
import dev.mpp.core.service.replication.SemiSyncPhase.Assignment;
import dev.mpp.core.service.replication.SemiSyncPhase.Membership;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * One immutable state of a small model of the ACTIVE server, its replicas, the lease store and the
 * node's knowledge of them. The model executes a planner's actions and tracks which acknowledged
 * commits the replica really has.
 *
 * <p>Time is not modeled: a timeout may pass at any moment. The model assumes that a failed command
 * takes effect, if at all, before the last poll of its waiting period. Changes by administrators
 * are left to the simulator.
 *
 * @param facts one bit for each {@link Fact} that holds
 * @param command the unanswered command
 */
record SemiSyncModel(int facts, Assignment assignment, Command command, Lag lag) {
  enum Fact {
    USES_ASSIGNMENTS,
    STRICT,
    // The servers
    ON,
    REPLICA_ACKS,
    FORMER_REPLICA_ACKS,
    /** A withdrawn, unconfirmed assignment may still take effect. */
    LATE_ASSIGNMENT,
    LATE_REPLICA_ACKS,
    /** A command failed and may still take effect. */
    LATE_ON,
    LATE_OFF,
    LATE_RESTART,
    // The lease store
    RECORDED,
    ADDITION_PROPOSED,
    REMOVAL_PROPOSED,
    // The node
    POLLED_SINCE_CHANGE,
    SAW_ON,
    SAW_EXTRA_CLIENT,
    SAW_EXCLUSIVE,
    ENABLED_BY_MPP,
    HAS_TARGET;

    @SuppressWarnings("EnumOrdinal") // The bits are never stored.
    int bit() {
      return 1 << ordinal();
    }
  }

  enum Command {
    NONE,
    ENABLE,
    DISABLE,
    RESTART,
    KILL
  }

  /** The newest acknowledged commit that the replica lacks. */
  enum Lag {
    NONE,
    BEFORE_TARGET,
    BEFORE_LAST_POLL,
    AFTER_LAST_POLL
  }

  static SemiSyncModel initial(boolean usesAssignments, boolean strict) {
    return new SemiSyncModel(
            0,
            usesAssignments ? Assignment.NONE : Assignment.SETTLED,
            Command.NONE,
            Lag.AFTER_LAST_POLL)
        .set(Fact.USES_ASSIGNMENTS, usesAssignments)
        .set(Fact.REPLICA_ACKS, !usesAssignments)
        .set(Fact.STRICT, strict)
        .set(Fact.ON, strict)
        .poll();
  }

  /** Checks the invariants, which concern only the servers and the lease store. */
  Optional<String> findViolation() {
    if (has(Fact.RECORDED) && lag != Lag.NONE) {
      return Optional.of("the in-sync replica lacks an acknowledged commit");
    }
    if (has(Fact.REPLICA_ACKS) && has(Fact.FORMER_REPLICA_ACKS)) {
      return Optional.of("the former and the new replica both send ACKs");
    }
    if (has(Fact.STRICT) && !has(Fact.ON)) {
      return Optional.of("a writable server is asynchronous in strict mode");
    }
    return Optional.empty();
  }

  SemiSyncPhase phase() {
    Membership membership =
        has(Fact.RECORDED)
            ? Membership.RECORDED
            : has(Fact.ADDITION_PROPOSED) ? Membership.PENDING : Membership.NONE;
    return SemiSyncPhase.of(membership, assignment, has(Fact.SAW_ON), has(Fact.ENABLED_BY_MPP));
  }

  /** Passes on each state that can follow when nothing fails. */
  void forEachNormalStep(
      BiFunction<SemiSyncPhase, SemiSyncAssessment, SemiSyncAction> planner,
      Consumer<SemiSyncModel> next) {
    next.accept(
        execute(planner.apply(phase(), assess(SemiSyncProblem.NONE, BlockedCommits.COMPLETED, 0))));
    next.accept(poll());
    next.accept(without(Fact.LATE_ON, Fact.LATE_OFF, Fact.LATE_RESTART).poll());
    next.accept(without(Fact.LATE_ASSIGNMENT));
    next.accept(without(Fact.LATE_REPLICA_ACKS));
    if (!has(Fact.ON) || hasOtherAckSession()) {
      next.accept(with(Lag.AFTER_LAST_POLL)); // A client commits.
    }
    if (lag == Lag.BEFORE_TARGET) {
      next.accept(with(Lag.NONE));
    }
    if (command != Command.NONE) {
      SemiSyncModel done = apply(command).answer();
      next.accept(
          command == Command.KILL && assignment == Assignment.NONE
              ? done.with(Assignment.SESSIONS_KILLED)
              : done);
    }
    if (assignment == Assignment.UNCONFIRMED) {
      next.accept(has(Fact.REPLICA_ACKS) ? confirmAssignment() : with(Fact.REPLICA_ACKS));
    }
    if (has(Fact.ADDITION_PROPOSED)) {
      next.accept(with(Fact.RECORDED).without(Fact.ADDITION_PROPOSED));
    }
    if (has(Fact.REMOVAL_PROPOSED)) {
      next.accept(without(Fact.RECORDED, Fact.ADDITION_PROPOSED, Fact.REMOVAL_PROPOSED));
    }
  }

  /** Passes on each state that a fault or a timeout can cause. */
  void forEachInterruption(
      BiFunction<SemiSyncPhase, SemiSyncAssessment, SemiSyncAction> planner,
      Consumer<SemiSyncModel> next) {
    for (SemiSyncAssessment assessment :
        List.of(
            assess(SemiSyncProblem.COMMITS_STALLED, BlockedCommits.WAITING, 0),
            assess(SemiSyncProblem.NONE, BlockedCommits.ACK_WILL_NOT_COME, 0),
            assess(SemiSyncProblem.NONE, BlockedCommits.WAITING, Long.MAX_VALUE))) {
      next.accept(execute(planner.apply(phase(), assessment)));
    }
    next.accept(failCommand());
    next.accept(without(Fact.REMOVAL_PROPOSED));
    next.accept(restartNode());
    if (assignment == Assignment.UNCONFIRMED) {
      next.accept(withdrawAssignment());
    }
    if (has(Fact.LATE_ASSIGNMENT)) {
      next.accept(with(Fact.LATE_REPLICA_ACKS));
    }
    if (has(Fact.LATE_ON)) {
      next.accept(apply(Command.ENABLE));
    }
    if (has(Fact.LATE_OFF)) {
      next.accept(apply(Command.DISABLE));
    }
    if (has(Fact.LATE_RESTART)) {
      next.accept(apply(Command.RESTART));
    }
  }

  private SemiSyncAssessment assess(
      SemiSyncProblem replicaProblem, BlockedCommits commits, long elapsedNanos) {
    CatchUp withTarget = lag == Lag.BEFORE_TARGET ? CatchUp.WAITING : CatchUp.TARGET_REACHED;
    CatchUp withoutTarget =
        has(Fact.SAW_EXCLUSIVE) ? CatchUp.TARGET_READABLE : CatchUp.NOT_EXCLUSIVE;
    return new SemiSyncAssessment(
        has(Fact.USES_ASSIGNMENTS),
        has(Fact.SAW_ON),
        pollValidity(),
        has(Fact.STRICT) ? Strictness.SEMI_SYNC_REQUIRED : Strictness.ASYNC_ALLOWED,
        new Problems(
            SemiSyncProblem.NONE, replicaProblem, false, false, has(Fact.SAW_EXTRA_CLIENT)),
        new Replacement(Candidate.READY, true, commits, elapsedNanos, false),
        replicaProblem.isNone(),
        has(Fact.HAS_TARGET) ? withTarget : withoutTarget);
  }

  private PollValidity pollValidity() {
    if (command != Command.NONE) {
      return PollValidity.COMMAND_PENDING;
    }
    if (!has(Fact.POLLED_SINCE_CHANGE)) {
      return assignment == Assignment.SESSIONS_KILLED
          ? PollValidity.OUTDATED_SAME_SETTINGS
          : PollValidity.OUTDATED;
    }
    return has(Fact.LATE_ON) || has(Fact.LATE_OFF) || has(Fact.LATE_RESTART)
        ? PollValidity.UNSETTLED
        : PollValidity.CURRENT;
  }

  private SemiSyncModel execute(SemiSyncAction action) {
    return switch (action) {
      case Wait _, AwaitProgress _, VerifyActiveServer _ -> this;
      // Only commits that the replica has are completed.
      case UnblockCommits _ -> this;
      // The worst case is that the fence has not taken effect yet.
      case FenceInstead _, FenceUnprotectedServer _ -> this;
      case KillAckSessions _ -> send(Command.KILL);
      case AssignReplica _ -> with(Assignment.UNCONFIRMED);
      case CompleteReplacement _ -> with(Assignment.SETTLED);
      case DropAssignment _ -> withdrawAssignment();
      case EnableSemiSync _ -> with(Fact.ENABLED_BY_MPP).send(Command.ENABLE);
      case ReadCatchUpTarget _ ->
          with(Fact.HAS_TARGET).with(lag == Lag.BEFORE_LAST_POLL ? Lag.BEFORE_TARGET : lag);
      case DiscardCatchUpTarget _ -> without(Fact.HAS_TARGET);
      case AddReplica _ -> with(Fact.ADDITION_PROPOSED).without(Fact.REMOVAL_PROPOSED);
      case RemoveReplica _ -> with(Fact.REMOVAL_PROPOSED);
      case DisableSemiSync _ -> disable();
      case AbandonReplacement _ -> withdrawAssignment().disable();
      case RestartSemiSync _ -> with(Assignment.SETTLED).send(Command.RESTART);
      case PhaseOutSemiSync _, CompletePhaseOut _ -> throw new AssertionError(action);
    };
  }

  private SemiSyncModel disable() {
    return without(Fact.HAS_TARGET, Fact.ENABLED_BY_MPP).send(Command.DISABLE);
  }

  private SemiSyncModel poll() {
    return set(Fact.POLLED_SINCE_CHANGE, command == Command.NONE)
        .set(Fact.SAW_ON, has(Fact.ON))
        .set(Fact.SAW_EXTRA_CLIENT, has(Fact.REPLICA_ACKS) && hasOtherAckSession())
        .set(Fact.SAW_EXCLUSIVE, !has(Fact.LATE_ASSIGNMENT))
        .set(Fact.HAS_TARGET, has(Fact.HAS_TARGET) && has(Fact.ON))
        .with(lag == Lag.AFTER_LAST_POLL ? Lag.BEFORE_LAST_POLL : lag);
  }

  private SemiSyncModel send(Command next) {
    return command == Command.NONE
        ? new SemiSyncModel(facts, assignment, next, lag).without(Fact.POLLED_SINCE_CHANGE)
        : this;
  }

  private SemiSyncModel answer() {
    return new SemiSyncModel(facts, assignment, Command.NONE, lag);
  }

  private SemiSyncModel apply(Command effect) {
    return switch (effect) {
      case NONE -> this;
      case ENABLE -> with(Fact.ON);
      case DISABLE -> without(Fact.ON);
      case RESTART -> with(Fact.ON).with(Lag.AFTER_LAST_POLL);
      case KILL -> without(Fact.REPLICA_ACKS, Fact.FORMER_REPLICA_ACKS, Fact.LATE_REPLICA_ACKS);
    };
  }

  private SemiSyncModel failCommand() {
    return switch (command) {
      case NONE, KILL -> answer();
      case ENABLE -> answer().with(Fact.LATE_ON);
      case DISABLE -> answer().with(Fact.LATE_OFF);
      case RESTART -> answer().with(Fact.LATE_RESTART);
    };
  }

  private SemiSyncModel confirmAssignment() {
    return with(has(Fact.SAW_ON) ? Assignment.CONFIRMED_WHILE_BLOCKED : Assignment.SETTLED)
        .without(Fact.HAS_TARGET, Fact.POLLED_SINCE_CHANGE);
  }

  /** Turns to another replica, which may lack any commit. */
  private SemiSyncModel withdrawAssignment() {
    SemiSyncModel withdrawn =
        set(Fact.FORMER_REPLICA_ACKS, has(Fact.FORMER_REPLICA_ACKS) || has(Fact.REPLICA_ACKS))
            .without(Fact.REPLICA_ACKS, Fact.HAS_TARGET)
            .with(Assignment.NONE)
            .with(Lag.AFTER_LAST_POLL);
    return assignment == Assignment.UNCONFIRMED
        ? withdrawn.with(Fact.LATE_ASSIGNMENT).without(Fact.SAW_EXCLUSIVE)
        : withdrawn;
  }

  /** A planned restart, after which the lease store refuses the old process's proposals. */
  private SemiSyncModel restartNode() {
    SemiSyncModel restarted =
        failCommand()
            .without(
                Fact.ADDITION_PROPOSED,
                Fact.REMOVAL_PROPOSED,
                Fact.HAS_TARGET,
                Fact.ENABLED_BY_MPP);
    return (has(Fact.USES_ASSIGNMENTS) && !has(Fact.RECORDED)
            ? restarted.withdrawAssignment()
            : restarted)
        .poll();
  }

  private boolean hasOtherAckSession() {
    return has(Fact.FORMER_REPLICA_ACKS) || has(Fact.LATE_REPLICA_ACKS);
  }

  private boolean has(Fact fact) {
    return (facts & fact.bit()) != 0;
  }

  private SemiSyncModel set(Fact fact, boolean holds) {
    return new SemiSyncModel(
        holds ? facts | fact.bit() : facts & ~fact.bit(), assignment, command, lag);
  }

  private SemiSyncModel with(Fact fact) {
    return set(fact, true);
  }

  private SemiSyncModel with(Assignment next) {
    return new SemiSyncModel(facts, next, command, lag);
  }

  private SemiSyncModel with(Lag next) {
    return new SemiSyncModel(facts, assignment, command, next);
  }

  private SemiSyncModel without(Fact... ended) {
    SemiSyncModel result = this;
    for (Fact fact : ended) {
      result = result.set(fact, false);
    }
    return result;
  }

  @Override
  public String toString() {
    return "%s command=%s lag=%s %s"
        .formatted(
            phase(), command, lag, EnumSet.allOf(Fact.class).stream().filter(this::has).toList());
  }
}
