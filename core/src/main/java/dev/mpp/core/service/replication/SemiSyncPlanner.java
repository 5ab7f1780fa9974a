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
import dev.mpp.core.service.replication.SemiSyncAction.ReleaseCommits;
import dev.mpp.core.service.replication.SemiSyncAction.RemoveReplica;
import dev.mpp.core.service.replication.SemiSyncAction.RestartSemiSync;
import dev.mpp.core.service.replication.SemiSyncAction.UnblockCommits;
import dev.mpp.core.service.replication.SemiSyncAction.VerifyActiveServer;
import dev.mpp.core.service.replication.SemiSyncAction.Wait;
import dev.mpp.core.service.replication.SemiSyncAssessment.Candidate;
import dev.mpp.core.service.replication.SemiSyncAssessment.CatchUp;
import dev.mpp.core.service.replication.SemiSyncAssessment.PhaseOut;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.replication.SemiSyncAssessment.Problems;
import dev.mpp.core.service.replication.SemiSyncAssessment.Replacement;
import dev.mpp.core.service.replication.SemiSyncAssessment.Strictness;
import dev.mpp.core.service.replication.SemiSyncProblem.Kind;
import java.util.Optional;

/**
 * Chooses the next step in maintaining semi-sync and the in-sync set. The functions read no clock
 * and change nothing.
 *
 * <p>The in-sync set must never include a replica that may lack an acknowledged commit. The order
 * of steps ensures this, wherever a sequence is interrupted:
 *
 * <ul>
 *   <li>To add a replica that has nearly caught up: enable semi-sync, wait until it has all earlier
 *       commits, then record it.
 *   <li>When the replica is lost or no longer wanted: remove it from the set, then disable
 *       semi-sync.
 *   <li>To replace it: remove it from the set, kill its session on the ACTIVE server, assign the
 *       next replica while commits wait (3 s at most, or 10 s in strict mode), then add that
 *       replica (R19). If the old replica still works, a {@link PlannedReplacement} prepares the
 *       next replica first.
 * </ul>
 */
final class SemiSyncPlanner {
  /** How long commits wait for the next semi-sync replica before they continue without one. */
  private static final long REPLACEMENT_WAIT_NANOS = 3_000_000_000L;

  /**
   * The same limit in strict mode, where it ends in a fence. Allows for a failed assignment and a
   * second one.
   */
  static final long STRICT_WAIT_NANOS = 10_000_000_000L;

  /** Allows for one more poll, which may show that the new replica has unblocked the commits. */
  private static final long UNBLOCKING_MARGIN_NANOS = 200_000_000L;

  private SemiSyncPlanner() {}

  /** Returns the next step for a service that uses a semi-sync replica. */
  static SemiSyncAction next(SemiSyncPhase phase, SemiSyncAssessment assessment) {
    Problems problems = assessment.problems();
    if (assessment.strictness() == Strictness.SEMI_SYNC_REQUIRED) {
      if (!problems.active().isNone()) {
        return new FenceUnprotectedServer(problems.active());
      }
      if (!assessment.semiSyncOn()) {
        return new FenceUnprotectedServer(SemiSyncProblem.IS_DISABLED);
      }
    }
    if (problems.awaitsActivePoll()) {
      // A replica's problem may be caused by the loss of the ACTIVE server, and the failover then
      // needs that replica in the in-sync set.
      return new VerifyActiveServer();
    }
    return findInterruption(phase, assessment).orElseGet(() -> advance(phase, assessment));
  }

  /**
   * Returns the next step for a service that no longer uses a semi-sync replica. If an
   * administrator may have enabled semi-sync, it is disabled only when commits are blocked.
   */
  static SemiSyncAction nextInPhaseOut(PhaseOut state) {
    if (state.mayReplicaBeRecorded()) {
      return new RemoveReplica(SemiSyncProblem.NOT_REQUIRED, false);
    }
    boolean commandPending = state.poll() == PollValidity.COMMAND_PENDING;
    if (!commandPending && !state.poll().isAfterLastChange()) {
      return new Wait();
    }
    if (state.semiSyncOn() && (state.enabledByMpp() || state.blockedWithoutReplica())) {
      return releaseOrFence(new PhaseOutSemiSync(), state.strictness());
    }
    return commandPending ? new Wait() : new CompletePhaseOut();
  }

  /** Returns the step towards an in-sync replica when no problem interrupts the phase. */
  private static SemiSyncAction advance(SemiSyncPhase phase, SemiSyncAssessment assessment) {
    boolean pollCurrent = assessment.poll() == PollValidity.CURRENT;
    boolean canAssign =
        assessment.replacement().candidate() == Candidate.READY
            && assessment.poll() != PollValidity.COMMAND_PENDING;
    return switch (phase) {
      case UNASSIGNED ->
          canAssign && assessment.replacement().killDue() ? new KillAckSessions() : new Wait();
      case SESSIONS_KILLED -> canAssign ? new AssignReplica() : new Wait();
      case UNBLOCKING -> pollCurrent ? resolveBlockedCommits(assessment) : new Wait();
      case ASYNCHRONOUS ->
          pollCurrent && assessment.readyToEnable() ? new EnableSemiSync() : new Wait();
      case ENABLED_EXTERNALLY -> pollCurrent ? new EnableSemiSync() : new Wait();
      // JOINING proposes again, because a proposal can be lost in a leader change.
      case CATCHING_UP, JOINING -> pollCurrent ? addOnceCaughtUp(assessment.catchUp()) : new Wait();
      case ASSIGNED, IN_SYNC -> new Wait();
    };
  }

  /** Returns the step that a problem requires in this phase, if any. */
  private static Optional<SemiSyncAction> findInterruption(
      SemiSyncPhase phase, SemiSyncAssessment assessment) {
    return switch (phase) {
      case UNASSIGNED, SESSIONS_KILLED, ASSIGNED -> interruptSelection(phase, assessment);
      case UNBLOCKING, ASYNCHRONOUS, ENABLED_EXTERNALLY, CATCHING_UP ->
          interruptPreparation(phase, assessment);
      case JOINING, IN_SYNC -> interruptMembership(assessment);
    };
  }

  /** Commits stop waiting if no replica can acknowledge them in time. */
  private static Optional<SemiSyncAction> interruptSelection(
      SemiSyncPhase phase, SemiSyncAssessment assessment) {
    if (!assessment.semiSyncOn()) {
      return Optional.empty();
    }
    if (!assessment.problems().active().isNone()) {
      return Optional.of(disable(assessment.problems().active(), assessment));
    }
    Replacement replacement = assessment.replacement();
    boolean hasCandidate =
        phase == SemiSyncPhase.ASSIGNED || replacement.candidate() != Candidate.NONE;
    return hasCandidate && replacement.elapsedNanos() < waitLimitNanos(assessment)
        ? Optional.empty()
        : Optional.of(disable(SemiSyncProblem.NO_CANDIDATE, assessment));
  }

  /** An unsuitable replica is replaced. With only two servers, commits stop waiting for it. */
  private static Optional<SemiSyncAction> interruptPreparation(
      SemiSyncPhase phase, SemiSyncAssessment assessment) {
    Problems problems = assessment.problems();
    if (assessment.usesAssignments()) {
      if (problems.betterReplicaAvailable()) {
        return Optional.of(new DropAssignment(SemiSyncProblem.REPLACED));
      }
      if (!problems.replica().isNone() && assessment.poll().isAfterLastChange()) {
        return Optional.of(new DropAssignment(problems.replica()));
      }
    }
    if (!assessment.semiSyncOn()) {
      return Optional.empty();
    }
    if (!(assessment.usesAssignments() ? problems.active() : problems.first()).isNone()) {
      return Optional.of(disable(problems.first(), assessment));
    }
    boolean canUnblock =
        phase == SemiSyncPhase.UNBLOCKING && assessment.poll() == PollValidity.CURRENT;
    return problems.unknownReplicas() && !canUnblock
        ? Optional.of(new DiscardCatchUpTarget())
        : Optional.empty();
  }

  /** Every problem first removes the replica; commits keep waiting until that is committed. */
  private static Optional<SemiSyncAction> interruptMembership(SemiSyncAssessment assessment) {
    Problems problems = assessment.problems();
    if (!assessment.semiSyncOn()) {
      return Optional.of(new RemoveReplica(SemiSyncProblem.WAS_DISABLED, true));
    }
    if (!problems.first().isNone()) {
      boolean mayLackCommits =
          !problems.active().isNone()
              || problems.replica().kind() == Kind.UNKNOWN_REPLICA_ACKS
              || problems.unknownReplicas();
      return Optional.of(new RemoveReplica(problems.first(), mayLackCommits));
    }
    // A commit may exist only on a replica that is never promoted. If the extra client is just a
    // stale session, the replica is out of the set for a few seconds.
    return problems.unknownReplicas()
        ? Optional.of(new RemoveReplica(SemiSyncProblem.EXTRA_CLIENT, true))
        : Optional.empty();
  }

  private static SemiSyncAction resolveBlockedCommits(SemiSyncAssessment assessment) {
    return switch (assessment.replacement().blockedCommits()) {
      case COMPLETED -> new CompleteReplacement();
      // A prepared replica received the commits on its new connection, so the ACK is on its way.
      case ACK_WILL_NOT_COME ->
          assessment.replacement().planned()
              ? unlessTooLate(new AwaitProgress(), assessment)
              : assessment.strictness() == Strictness.ASYNC_ALLOWED
                  ? new RestartSemiSync()
                  : unlessTooLate(new UnblockCommits(), assessment);
      case WAITING -> unlessTooLate(new AwaitProgress(), assessment);
    };
  }

  private static SemiSyncAction unlessTooLate(
      SemiSyncAction action, SemiSyncAssessment assessment) {
    return assessment.replacement().elapsedNanos()
            < waitLimitNanos(assessment) + UNBLOCKING_MARGIN_NANOS
        ? action
        : releaseOrFence(
            new AbandonReplacement(SemiSyncProblem.COMMITS_STALLED), assessment.strictness());
  }

  private static long waitLimitNanos(SemiSyncAssessment assessment) {
    return assessment.strictness() != Strictness.ASYNC_ALLOWED
        ? STRICT_WAIT_NANOS
        : REPLACEMENT_WAIT_NANOS;
  }

  private static SemiSyncAction addOnceCaughtUp(CatchUp catchUp) {
    return switch (catchUp) {
      case NOT_EXCLUSIVE, WAITING -> new AwaitProgress();
      case TARGET_READABLE -> new ReadCatchUpTarget();
      case TARGET_REACHED -> new AddReplica();
    };
  }

  private static SemiSyncAction disable(SemiSyncProblem cause, SemiSyncAssessment assessment) {
    return assessment.poll() == PollValidity.OUTDATED
        ? new DiscardCatchUpTarget() // The last command may already have disabled semi-sync.
        : releaseOrFence(new DisableSemiSync(cause), assessment.strictness());
  }

  private static SemiSyncAction releaseOrFence(ReleaseCommits release, Strictness strictness) {
    return strictness == Strictness.ASYNC_ALLOWED ? release : new FenceInstead(release);
  }
}
