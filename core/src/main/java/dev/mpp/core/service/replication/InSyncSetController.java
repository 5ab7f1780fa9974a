package dev.mpp.core.service.replication;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.InSyncSetState;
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
import dev.mpp.core.service.replication.SemiSyncReplicaMonitor.RelayLogChange;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps semi-sync replication and the lease store's in-sync set consistent while a local server is
 * ACTIVE. Exactly one replica acknowledges: the only other server, or the one that {@link
 * SemiSyncReplicaSelector} assigns.
 *
 * <p>Each evaluation passes the latest polls to the monitors, derives the {@link SemiSyncPhase} and
 * a {@link SemiSyncAssessment}, and executes the action that {@link SemiSyncPlanner} returns.
 *
 * <p>Event-loop thread only.
 */
public final class InSyncSetController {
  private static final long QUICK_POLL_NANOS = 200_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PromotionProgress promotionProgress;
  private final InSyncSetState inSyncSet;
  private final ConsistencyRiskTracker riskTracker;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final SemiSyncReplicaSelector replicaSelector;
  private final PlannedReplacement plannedReplacement;
  private final StrictSemiSync strictMode;
  private final SiteId localSite;
  private final InSyncSetProposer proposer;
  private final SemiSyncCommandTracker commands;

  // Replaced for each new ACTIVE server.
  private SemiSyncSourceMonitor sourceMonitor = new SemiSyncSourceMonitor();
  private SemiSyncReplicaMonitor replicaMonitor;
  private SemiSyncEnableGate enableGate = new SemiSyncEnableGate();

  /** The position that the replica must reach before it joins the in-sync set. */
  private @Nullable GtidSet catchUpTarget;

  /** Since when there has been no in-sync replica and no ACK from an assigned one. */
  private long noReplicaSinceNanos = LeaseClock.NEVER;

  /** Whether this site has enabled semi-sync since the server became ACTIVE. */
  private boolean enabledByMpp;

  /**
   * Whether commits were blocked while the replica was assigned. They may be waiting for ACKs of
   * transactions that the replica had already received.
   */
  private boolean commitsBlockedDuringAssignment;

  private boolean needsQuickEvaluation;
  private boolean replicaFailing;

  public InSyncSetController(
      ServiceContext context,
      PromotionProgress promotionProgress,
      InSyncSetState inSyncSet,
      ConsistencyRiskTracker riskTracker,
      AcknowledgedWriteEvidence writeEvidence,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commands = new SemiSyncCommandTracker(context.commandRouter());
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.promotionProgress = promotionProgress;
    this.inSyncSet = inSyncSet;
    this.riskTracker = riskTracker;
    this.writeEvidence = writeEvidence;
    this.replicaSelector = replicaSelector;
    this.plannedReplacement = replicaSelector.plannedReplacement();
    this.strictMode = strictMode;
    this.localSite = topology.localSite();
    this.proposer = new InSyncSetProposer(context, inSyncSet);
    this.replicaMonitor = new SemiSyncReplicaMonitor(topology, riskTracker);
  }

  /**
   * Accounts for an assignment that the previous process may have just made.
   *
   * @param commandMayBeInFlight whether its last semi-sync command may also still take effect
   */
  public void inheritFromPredecessor(boolean commandMayBeInFlight, long nowNanos) {
    if (commandMayBeInFlight) {
      commands.recordUnknownResult(nowNanos);
    }
    replicaSelector.recordUnconfirmedAssignment(null, nowNanos);
  }

  /**
   * Returns whether a semi-sync command may still take effect or the semi-sync replica is being
   * changed.
   */
  public boolean hasChangeInProgress(long nowNanos) {
    return commands.mayStillTakeEffect(nowNanos)
        || plannedReplacement.isInProgress()
        || (enabledByMpp
            && noReplicaSinceNanos != LeaseClock.NEVER
            && localPool.activeServer() != null);
  }

  /**
   * Takes the next step in maintaining semi-sync and the in-sync set; called after every event.
   *
   * @param replicaStopRequested whether a queued promotion waits for the semi-sync replica to stop
   *     its I/O thread
   * @param formerWritersReplica a replica whose ACKs keep the former writer writable (R29)
   */
  public void update(
      boolean replicaStopRequested,
      Optional<ServerObservation> formerWritersReplica,
      StepContext step) {
    LocalServerState active = localPool.activeServer();
    boolean canAct = lease.canActAsHolder(step.nowNanos());
    inSyncSet.clearResolvedInvalidation();
    replicaFailing = false;
    if (canAct && active != null && !active.fence.isPending()) {
      if (active.polls.wasPolledSince(active.writability.promotedAtNanos())) {
        if (topology.service().usesSemiSyncReplica()) {
          maintainSemiSync(active, step);
        } else {
          phaseOutSemiSync(active, step);
        }
        active.replicationChanges.recordSemiSyncCommand(commands.lastCommandAtNanos());
      }
    } else if (canAct && formerWritersReplica.isPresent()) {
      plannedReplacement.end();
      replicaSelector.requestIoThreadStop(formerWritersReplica.get(), step);
    } else if (canAct
        && localPool.pool().writesAllowed()
        && ((!ownership.isPaused() && writeEvidence.isWriterFenceUnanswered())
            || replicaStopRequested)) {
      plannedReplacement.end();
      directory
          .findObservation(
              server ->
                  lease.entry().relayLog().belongsTo(server.address())
                      && server.facts().isPresent(),
              step)
          .ifPresent(server -> replicaSelector.requestIoThreadStop(server, step));
    } else {
      withdrawRequests();
    }
    // A promotion records the in-sync set itself and would mistake the result of this proposal for
    // its own.
    if (canAct && inSyncSet.isInvalid() && !promotionProgress.hasPromotionOrAdoption()) {
      proposer.proposeInvalidReplicaRemoval(step);
    }
  }

  /**
   * Whether commits on the ACTIVE server wait for a connected replica that is in the in-sync set.
   */
  public boolean hasInSyncReplica(LocalServerState active, long nowNanos) {
    if (!inSyncSet.isReplicaRecorded()
        || plannedReplacement.isPrepared()
        || inSyncSet.isInvalid()
        || commands.validityOf(active.polls, nowNanos) != PollValidity.CURRENT
        || !active.polls.wasPolledSince(active.writability.promotedAtNanos())) {
      return false;
    }
    ServerFacts facts = active.polls.requireFacts();
    return facts.semiSync().sourceEnabled()
        && facts.semiSync().clients() == 1
        && sourceMonitor.findActiveProblem(facts).isNone();
  }

  /**
   * After a handover, returns the relay log of the site's replica that acknowledges to the source.
   * Empty unless the source has semi-sync on and exactly one client.
   */
  public Optional<RelayLogId> findAcknowledgingRelayLog(
      SiteId site, LocalServerState source, StepContext step) {
    ServerFacts sourceFacts = source.polls.facts().orElse(null);
    if (sourceFacts == null
        || !sourceFacts.semiSync().sourceEnabled()
        || sourceFacts.semiSync().clients() != 1) {
      return Optional.empty();
    }
    return directory.observationsAt(site, step).stream()
        .filter(
            observed ->
                observed.isPotentialSuccessor()
                    && replicaMonitor.isHealthySemiSyncReplica(observed, sourceFacts))
        .filter(
            observed ->
                !topology.hasMoreThanTwoServers()
                    || topology.isDirectSourceOf(source.address, observed))
        .map(observed -> observed.requireFacts().integrity().relayLog())
        .findFirst();
  }

  /** Whether the last evaluation found a fault of the semi-sync replica. */
  public boolean isReplicaFailing() {
    return replicaFailing;
  }

  /** Whether a timeout shorter than the poll interval is running. */
  public boolean needsQuickEvaluation() {
    return needsQuickEvaluation;
  }

  /**
   * Starts over for a server that has just become ACTIVE. Only the rate limits for commands and
   * proposals are kept.
   */
  public void resetForNewActiveServer() {
    withdrawRequests();
    inSyncSet.reset();
    commands.reset();
    proposer.forgetJournaledReason();
    sourceMonitor = new SemiSyncSourceMonitor();
    replicaMonitor = new SemiSyncReplicaMonitor(topology, riskTracker);
    enableGate = new SemiSyncEnableGate();
    catchUpTarget = null;
    noReplicaSinceNanos = LeaseClock.NEVER;
    enabledByMpp = false;
    commitsBlockedDuringAssignment = false;
    needsQuickEvaluation = false;
  }

  private void withdrawRequests() {
    replicaSelector.withdrawAssignment();
    plannedReplacement.end();
  }

  private void maintainSemiSync(LocalServerState active, StepContext step) {
    Observation observation = observe(active, step);
    SemiSyncProblem problem = observation.problems().replica();
    replicaFailing =
        !problem.isNone() && problem.kind() != Kind.REPLACED && !plannedReplacement.isInProgress();
    Decision decision = decide(active, observation, step);
    boolean suspendsMaintenance =
        decision.action() instanceof FenceUnprotectedServer
            || decision.action() instanceof VerifyActiveServer;
    if (!suspendsMaintenance) {
      if (decision.assessment().poll() != PollValidity.CURRENT
          || plannedReplacement.isInProgress()) {
        pollSoon(active, step);
      }
      if (decision.action() instanceof DropAssignment) {
        // Commits may be waiting, so the replacement begins in the same evaluation.
        execute(decision.action(), active, observation.replica(), step);
        decision = decide(active, observation, step);
      }
      trackPhase(
          decision.phase(), decision.assessment(), active.polls.requireFacts(), step.nowNanos());
    }
    execute(decision.action(), active, observation.replica(), step);
  }

  /** Ends semi-sync for a service that no longer has a managed semi-sync replica. */
  private void phaseOutSemiSync(LocalServerState active, StepContext step) {
    SemiSyncStatus semiSync = active.polls.requireFacts().semiSync();
    withdrawRequests();
    catchUpTarget = null;
    noReplicaSinceNanos = LeaseClock.NEVER;
    needsQuickEvaluation = inSyncSet.mayReplicaBeRecorded();
    enabledByMpp |= inSyncSet.mayReplicaBeRecorded();
    boolean blockedWithoutReplica =
        topology.service().semiSync()
            && (topology.managesReplication() || topology.service().pools().size() == 1)
            && semiSync.unsafeSettings().isEmpty()
            && semiSync.clients() == 0
            && semiSync.waitingSessions() > 0;
    PhaseOut state =
        new PhaseOut(
            inSyncSet.mayReplicaBeRecorded(),
            semiSync.sourceEnabled(),
            enabledByMpp,
            blockedWithoutReplica,
            commands.validityOf(active.polls, step.nowNanos()),
            strictness(step.nowNanos()));
    execute(SemiSyncPlanner.nextInPhaseOut(state), active, Optional.empty(), step);
  }

  // Observing: updates the state from the latest polls

  /**
   * What the latest polls show.
   *
   * @param replica the intended semi-sync replica, if the ACTIVE server is its source
   */
  private record Observation(Optional<ServerObservation> replica, Problems problems) {}

  private Observation observe(LocalServerState active, StepContext step) {
    ServerFacts facts = active.polls.requireFacts();
    boolean moreThanTwo = topology.hasMoreThanTwoServers();
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    if (!moreThanTwo) {
      withdrawRequests();
    } else if (!lease.entry().relayLog().server().isEmpty()) {
      replicaSelector.adoptInSyncReplica(lease.entry().relayLog());
    }
    Optional<ServerObservation> assigned =
        moreThanTwo ? findAssignedReplica(step) : Optional.empty();
    Optional<ServerObservation> expectedReplica =
        moreThanTwo
            ? assigned.filter(ServerObservation::isPotentialSuccessor)
            : findOtherServer(active, step);
    Optional<ServerObservation> replica =
        expectedReplica.filter(observed -> topology.isDirectSourceOf(active.address, observed));
    if (!replicaSelector.isConfirmed()
        && assigned.filter(ServerObservation::isExcludedAsFailed).isPresent()) {
      replicaSelector.onReplicaLost(
          false, step); // Waiting for the timeout would only delay the next replica.
    }
    observeAssignment(facts, replica, step);
    RelayLogChange relayLogChange =
        replica.isPresent()
            ? replicaMonitor.trackRelayLog(replica.get(), lease.entry().relayLog())
            : RelayLogChange.NONE;
    if (relayLogChange != RelayLogChange.NONE) {
      restartCatchUp(step.nowNanos());
    }
    SemiSyncProblem activeProblem = observeActiveServer(active, step.nowNanos());

    SemiSyncProblem replicaProblem = SemiSyncProblem.NONE;
    if (expectedReplica.isPresent() && replica.isEmpty() && semiSyncOn) {
      replicaProblem =
          Kind.WRONG_SOURCE.withMessage(
              "no server at " + expectedReplica.get().site() + " replicates from this server");
    } else if (relayLogChange == RelayLogChange.RECORDED_LOG_LOST) {
      replicaProblem = SemiSyncProblem.RELAY_LOG_RESET;
    } else if (semiSyncOn && activeProblem.isNone()) {
      replicaProblem =
          replicaMonitor.findReplicaProblem(facts, replica, active.polls.factsAtNanos());
      if (replicaProblem.kind() == Kind.COMMITS_STALLED
          && isUnblockingInStrictMode(active, replica)) {
        replicaProblem = SemiSyncProblem.NONE; // The planner limits this wait.
      }
    }
    // The command that resumes writes fails unless its own commits receive ACKs promptly.
    boolean betterReplicaAvailable =
        moreThanTwo
            && !strictMode.isResuming()
            && replicaSelector.prepareReplacement(assigned, active.address, facts, step);
    if (moreThanTwo && replicaProblem.isNone()) {
      boolean replaced =
          betterReplicaAvailable
              || (inSyncSet.mayReplicaBeRecorded() && !replicaSelector.isConfirmed());
      replicaProblem =
          replaced
              ? SemiSyncProblem.REPLACED
              : replicaMonitor.findAssignmentProblem(facts, assigned, replica);
    }
    long problemSinceNanos =
        replicaMonitor.trackProblem(moreThanTwo && !replicaProblem.isNone(), step.nowNanos());
    return new Observation(
        replica,
        new Problems(
            activeProblem,
            replicaProblem,
            !active.polls.wasPolledSince(problemSinceNanos),
            betterReplicaAvailable,
            active.unknownReplicas.isSuspected()));
  }

  private boolean isUnblockingInStrictMode(
      LocalServerState active, Optional<ServerObservation> replica) {
    return commitsBlockedDuringAssignment
        && strictMode.forbidsAsync()
        && !plannedReplacement.isSwitching()
        && replicaMonitor.assessBlockedCommits(active.polls, replica)
            == BlockedCommits.ACK_WILL_NOT_COME;
  }

  /** Confirms or expires a pending assignment. */
  private void observeAssignment(
      ServerFacts facts, Optional<ServerObservation> replica, StepContext step) {
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    Optional<ServerObservation> ackingReplica =
        replica.filter(observed -> replicaMonitor.isHealthySemiSyncReplica(observed, facts));
    if (replicaSelector.confirmOrExpireAssignment(
        ackingReplica, semiSyncOn, strictMode.forbidsAsync(), step)) {
      // The ACTIVE server counts the new client a moment later.
      restartCatchUp(step.nowNanos() + QUICK_POLL_NANOS);
      replicaMonitor.onAssignmentConfirmed(facts, step.nowNanos());
      commitsBlockedDuringAssignment = semiSyncOn;
    }
  }

  /** Accounts for commits that had no ACK, and returns the ACTIVE server's problem, if any. */
  private SemiSyncProblem observeActiveServer(LocalServerState active, long nowNanos) {
    ServerFacts facts = active.polls.requireFacts();
    SemiSyncStatus semiSync = facts.semiSync();
    if (sourceMonitor.detectReleasedCommits(semiSync)) {
      // The replica leaves the set until it has a later position; semi-sync stays on meanwhile.
      restartCatchUp(nowNanos);
      inSyncSet.invalidate(
          "the ACTIVE server completed commits without a semi-sync ACK, as MariaDB does after KILL QUERY");
    }
    if (commands.mayCountKilledSession(nowNanos) && semiSync.clients() < 2) {
      active.unknownReplicas.clear(); // The extra client was a killed session.
    }
    if (active.unknownReplicas.isSuspected()) {
      catchUpTarget = null; // Later commits may have had only the unknown replica's ACK.
    }
    sourceMonitor.detectAsyncFallback(
        semiSync,
        commands.validityOf(active.polls, nowNanos) == PollValidity.CURRENT,
        commands.isLastCommandRestart());
    if (!semiSync.sourceEnabled()) {
      catchUpTarget = null; // Commits made meanwhile had no ACK.
      return SemiSyncProblem.NONE;
    }
    return sourceMonitor.findActiveProblem(facts);
  }

  /** Requires the replica to reach a position that is read at or after the instant. */
  private void restartCatchUp(long fromNanos) {
    catchUpTarget = null;
    commands.invalidatePollsBefore(fromNanos);
  }

  private Optional<ServerObservation> findAssignedReplica(StepContext step) {
    ServerAddress assigned =
        replicaSelector.currentAssignment().map(SemiSyncAssignment::server).orElse(null);
    return directory.findObservation(server -> server.address().equals(assigned), step);
  }

  /**
   * Returns the other of two servers. Its site may report a different address than the one
   * configured here.
   */
  private Optional<ServerObservation> findOtherServer(LocalServerState active, StepContext step) {
    return directory.findObservation(
        server ->
            server.isPotentialSuccessor()
                && !(server.site().equals(localSite) && server.address().equals(active.address)),
        step);
  }

  // Deciding: changes nothing

  private record Decision(
      SemiSyncPhase phase, SemiSyncAssessment assessment, SemiSyncAction action) {}

  private Decision decide(LocalServerState active, Observation observation, StepContext step) {
    long nowNanos = step.nowNanos();
    ServerFacts facts = active.polls.requireFacts();
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    Optional<ServerObservation> replica = observation.replica();
    SemiSyncPhase phase = SemiSyncPhase.of(membership(), assignment(), semiSyncOn, enabledByMpp);
    long replacingSinceNanos = LeaseClock.trackTrueSince(true, noReplicaSinceNanos, nowNanos);
    // Rankings and GTID comparisons are skipped in the phases that do not use them.
    SemiSyncAssessment assessment =
        new SemiSyncAssessment(
            topology.hasMoreThanTwoServers(),
            semiSyncOn,
            commands.validityOf(active.polls, nowNanos),
            strictness(nowNanos),
            observation.problems(),
            new Replacement(
                phase.isSelectingReplica()
                    ? assessCandidate(active, replacingSinceNanos, step)
                    : Candidate.NONE,
                commands.isKillDue(nowNanos),
                phase == SemiSyncPhase.UNBLOCKING
                    ? replicaMonitor.assessBlockedCommits(active.polls, replica)
                    : BlockedCommits.COMPLETED,
                nowNanos - replacingSinceNanos,
                plannedReplacement.isSwitching()),
            !semiSyncOn && replica.isPresent() && isReadyToEnable(replica.get(), facts, nowNanos),
            phase == SemiSyncPhase.IN_SYNC
                ? CatchUp.WAITING
                : assessCatchUp(active, replica, nowNanos));
    return new Decision(phase, assessment, SemiSyncPlanner.next(phase, assessment));
  }

  private Membership membership() {
    if (!inSyncSet.mayReplicaBeRecorded()) {
      return Membership.NONE;
    }
    RelayLogId relayLog = replicaMonitor.relayLog();
    boolean relayLogOutdated = relayLog.isKnown() && !relayLog.equals(lease.entry().relayLog());
    return inSyncSet.isReplicaRecorded() && !relayLogOutdated
        ? Membership.RECORDED
        : Membership.PENDING;
  }

  private Assignment assignment() {
    if (!topology.hasMoreThanTwoServers()) {
      return Assignment.SETTLED;
    }
    if (replicaSelector.isConfirmed()) {
      return commitsBlockedDuringAssignment
          ? Assignment.CONFIRMED_WHILE_BLOCKED
          : Assignment.SETTLED;
    }
    if (replicaSelector.currentAssignment().isPresent()) {
      return Assignment.UNCONFIRMED;
    }
    return commands.areAckSessionsKilled() ? Assignment.SESSIONS_KILLED : Assignment.NONE;
  }

  private Strictness strictness(long nowNanos) {
    if (strictMode.requiresSemiSync(nowNanos)) {
      return Strictness.SEMI_SYNC_REQUIRED;
    }
    return strictMode.forbidsAsync() ? Strictness.ADOPTION_GRACE : Strictness.ASYNC_ALLOWED;
  }

  private Candidate assessCandidate(
      LocalServerState active, long replacingSinceNanos, StepContext step) {
    if (replicaSelector.rankedCandidates(active.address, step).isEmpty()) {
      return Candidate.NONE;
    }
    ServerFacts facts = active.polls.requireFacts();
    return facts.integrity().binlogProblem().isEmpty()
            && replicaSelector
                .selectNext(active.address, facts, replacingSinceNanos, step)
                .isPresent()
        ? Candidate.READY
        : Candidate.NOT_READY;
  }

  private boolean isReadyToEnable(ServerObservation replica, ServerFacts active, long nowNanos) {
    return replicaMonitor.isHealthySemiSyncReplica(replica, active)
        && enableGate.canEnable(
            replica.requireFacts().progress(), active.executed().progress(), nowNanos);
  }

  private CatchUp assessCatchUp(
      LocalServerState active, Optional<ServerObservation> replica, long nowNanos) {
    if (catchUpTarget == null) {
      return active.polls.wasPolledSince(replicaSelector.exclusiveFromNanos())
          ? CatchUp.TARGET_READABLE
          : CatchUp.NOT_EXCLUSIVE;
    }
    return replica.isPresent()
            && replicaMonitor.hasCaughtUp(replica.get(), catchUpTarget)
            && proposer.isAdditionDue(nowNanos)
        ? CatchUp.TARGET_REACHED
        : CatchUp.WAITING;
  }

  // Executing

  /** Starts and stops the timers that depend on the phase. */
  private void trackPhase(
      SemiSyncPhase phase, SemiSyncAssessment assessment, ServerFacts facts, long nowNanos) {
    boolean pollCurrent = assessment.poll() == PollValidity.CURRENT;
    commitsBlockedDuringAssignment &=
        assessment.usesAssignments()
            && assessment.semiSyncOn()
            && !inSyncSet.mayReplicaBeRecorded();
    noReplicaSinceNanos =
        LeaseClock.trackTrueSince(
            phase.isSelectingReplica() || phase == SemiSyncPhase.UNBLOCKING,
            noReplicaSinceNanos,
            nowNanos);
    if (phase == SemiSyncPhase.ASYNCHRONOUS && pollCurrent) {
      enableGate.recordAsyncProgress(facts.executed().progress());
    }
    if (plannedReplacement.isSwitching() && inSyncSet.mayReplicaBeRecorded()) {
      plannedReplacement.end();
    }
    needsQuickEvaluation =
        !pollCurrent
            || plannedReplacement.isInProgress()
            || catchUpTarget != null
            || inSyncSet.hasPendingAddition()
            || facts.semiSync().waitingSessions() > 0
            || phase == SemiSyncPhase.ASSIGNED
            || (assessment.semiSyncOn() && assessment.replacement().candidate() != Candidate.NONE);
  }

  private void execute(
      SemiSyncAction action,
      LocalServerState active,
      Optional<ServerObservation> replica,
      StepContext step) {
    switch (action) {
      case Wait _ -> {}
      case AwaitProgress _ -> pollSoon(active, step);
      case VerifyActiveServer _ -> {
        if (active.polls.pollFailure() == null) {
          localPool.pollWithin(active.address, 0, step);
        }
      }
      case KillAckSessions _ -> send(Action.DISCONNECT_REPLICAS, active, step);
      case UnblockCommits _ ->
          send(
              Action.UNBLOCK_COMMITS,
              replica.map(observed -> observed.requireFacts().executedOrReceived()),
              active,
              step);
      case AssignReplica _ -> assignReplica(active, step);
      case CompleteReplacement _ -> endUnblocking(active, step);
      case DropAssignment drop -> dropAssignedReplica(drop.cause(), step);
      case EnableSemiSync _ -> {
        enabledByMpp = true;
        send(Action.ON, active, step);
      }
      case ReadCatchUpTarget _ -> {
        pollSoon(active, step);
        catchUpTarget = active.polls.requireFacts().executed();
      }
      case DiscardCatchUpTarget _ -> catchUpTarget = null;
      case AddReplica _ -> {
        pollSoon(active, step);
        proposer.proposeReplicaAddition(replica.orElseThrow(), replicaMonitor.relayLog(), step);
      }
      case RemoveReplica removal -> removeReplica(removal, step);
      case CompletePhaseOut _ -> completePhaseOut(active, step);
      case ReleaseCommits release -> {
        prepareRelease(release, active, step);
        send(release instanceof RestartSemiSync ? Action.RESTART : Action.OFF, active, step);
      }
      case FenceInstead fence -> {
        prepareRelease(fence.withheld(), active, step);
        strictMode.requestFence(active.address, "no replica acknowledges the commits", step);
      }
      case FenceUnprotectedServer fence -> {
        inSyncSet.invalidate(fence.cause().message());
        strictMode.requestFence(active.address, fence.cause().message(), step);
      }
    }
  }

  /** Records that commits stop waiting, whether they are then released or fail in a fence. */
  private void prepareRelease(ReleaseCommits release, LocalServerState active, StepContext step) {
    switch (release) {
      case DisableSemiSync disable -> recordFailedAttempt(disable.cause(), step.nowNanos());
      case RestartSemiSync _ -> endUnblocking(active, step);
      case AbandonReplacement abandon -> {
        endUnblocking(active, step);
        dropAssignedReplica(abandon.cause(), step);
        recordFailedAttempt(abandon.cause(), step.nowNanos());
      }
      case PhaseOutSemiSync _ -> enabledByMpp = true; // Stays set until a poll shows semi-sync off.
    }
  }

  private void completePhaseOut(LocalServerState active, StepContext step) {
    if (enabledByMpp) {
      String reason =
          "commits no longer wait for semi-sync ACKs: " + SemiSyncProblem.NOT_REQUIRED.message();
      journal.append(step, JournalKind.IN_SYNC, active.address, "", reason);
    }
    enabledByMpp = false;
  }

  private void recordFailedAttempt(SemiSyncProblem cause, long nowNanos) {
    catchUpTarget = null;
    if (enabledByMpp) {
      enableGate.recordDisabled(cause.kind(), nowNanos);
      enabledByMpp = false;
    }
  }

  private void endUnblocking(LocalServerState active, StepContext step) {
    commitsBlockedDuringAssignment = false;
    pollSoon(active, step);
  }

  private void removeReplica(RemoveReplica removal, StepContext step) {
    if (removal.mayLackCommits()) {
      catchUpTarget = null;
      inSyncSet.invalidateKeepingReason();
    }
    proposer.proposeReplicaRemoval(removal.cause().message(), step);
  }

  private void assignReplica(LocalServerState active, StepContext step) {
    ServerFacts facts = active.polls.requireFacts();
    ServerObservation candidate =
        replicaSelector.selectNext(active.address, facts, noReplicaSinceNanos, step).orElseThrow();
    commands.markAckSessionPossible();
    replicaSelector.assign(candidate, true, step);
    String meanwhile = facts.semiSync().sourceEnabled() ? "; commits wait for it" : "";
    journal.append(
        step,
        JournalKind.IN_SYNC,
        candidate.address(),
        "ASSIGNED",
        "it is now the semi-sync replica" + meanwhile);
  }

  private void dropAssignedReplica(SemiSyncProblem reason, StepContext step) {
    ServerAddress replica = replicaSelector.currentAssignment().orElseThrow().server();
    journal.append(step, JournalKind.IN_SYNC, replica, "DROPPED", reason.message());
    if (reason.kind() == Kind.REPLACED) {
      replicaSelector.withdrawAssignment();
    } else {
      replicaSelector.onReplicaLost(reason.kind() == Kind.COMMITS_STALLED, step);
    }
    plannedReplacement.onAssignmentDropped(replica, step);
    replicaMonitor.onAssignmentDropped();
    catchUpTarget = null;
    commands.markAckSessionPossible();
    commitsBlockedDuringAssignment = false;
  }

  /** Sends a semi-sync command unless one is pending or the same one has just failed. */
  private void send(Action action, LocalServerState active, StepContext step) {
    send(action, Optional.empty(), active, step);
  }

  private void send(
      Action action, Optional<GtidSet> replicaPosition, LocalServerState active, StepContext step) {
    if (commands.canSend(step.nowNanos()) && !commands.isBackingOff(action, step.nowNanos())) {
      long commandId = commands.begin(action, step);
      step.emit(
          new SiteCommand.SetSemiSync(
              topology.name(), active.address, commandId, action, replicaPosition));
      pollSoon(active, step);
    }
  }

  private void pollSoon(LocalServerState active, StepContext step) {
    localPool.pollWithin(active.address, QUICK_POLL_NANOS, step);
  }
}
