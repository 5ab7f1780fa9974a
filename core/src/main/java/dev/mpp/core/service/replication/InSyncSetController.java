package dev.mpp.core.service.replication;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.replication.SemiSyncProblem.Kind;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.server.UnknownReplicaCounter;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps semi-sync replication and the lease store's in-sync set consistent while a local server is
 * ACTIVE. Exactly one replica acknowledges: the only other server, or the one that {@link
 * SemiSyncReplicaSelector} assigns.
 *
 * <p>The in-sync set must never include a replica that may lack an acknowledged commit. The order
 * of steps ensures this:
 *
 * <ul>
 *   <li>To add a replica that has nearly caught up: enable semi-sync, wait until it has all earlier
 *       commits, then record it.
 *   <li>When the replica is lost or no longer wanted: remove it from the set, then disable
 *       semi-sync.
 *   <li>To replace it: remove it from the set, kill its session on the ACTIVE server, assign the
 *       next replica while commits wait for at most 3 s, then add that one.
 * </ul>
 *
 * <p>A replica is recorded with its relay log, so after a restart of its replication it must prove
 * again that it has all earlier commits. For a local replica, the set contains only this site.
 *
 * <p>Event-loop thread only.
 */
public final class InSyncSetController {
  private static final long STALL_TIMEOUT_NANOS = 1_500_000_000L;
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** How often the relay log is proposed for a site that is already in the in-sync set. */
  private static final long RELAY_LOG_UPDATE_INTERVAL_NANOS = 30_000_000_000L;

  private static final long COMMAND_TIMEOUT_NANOS = 4_000_000_000L;
  private static final long UNKNOWN_RESULT_WAIT_NANOS = 5_000_000_000L;
  private static final long QUICK_POLL_NANOS = 200_000_000L;

  /** How long commits wait for the next semi-sync replica before they continue without one. */
  private static final long REPLACEMENT_WAIT_NANOS = 3_000_000_000L;

  /** MySQL keeps counting a killed session for a second or two. */
  private static final long STALE_CLIENT_COUNT_NANOS = 3_000_000_000L;

  private static final String REASON_STALLED = " commits are blocked waiting for a semi-sync ACK";
  private static final SemiSyncProblem ACKED_BY_UNKNOWN_REPLICA =
      Kind.UNKNOWN_REPLICA_ACKS.withMessage(
          "commits are receiving ACKs although the semi-sync replica is disconnected");
  private static final SemiSyncProblem REPLICA_REPLACED =
      Kind.REPLACED.withMessage("another server is now the semi-sync replica");

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PromotionProgress promotionProgress;
  private final InSyncSetState inSyncSet;
  private final ConsistencyRiskTracker riskTracker;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;

  private final SiteId localSite;

  /** The position that the replica must reach before it joins the in-sync set. */
  private @Nullable GtidSet catchUpTarget;

  /** The replica's last observed relay log. */
  private RelayLogId relayLog = RelayLogId.UNKNOWN;

  private long stalledSinceNanos = LeaseClock.NEVER;
  private long stalledProgress;

  /** Since when the replica has been disconnected and missing transactions. */
  private long disconnectedSinceNanos = LeaseClock.NEVER;

  private long replicaProblemSinceNanos = LeaseClock.NEVER;

  /** Since when there has been no in-sync replica and no ACK from an assigned one. */
  private long noReplicaSinceNanos = LeaseClock.NEVER;

  /** The ID of the unanswered semi-sync command, or 0. */
  private long commandId;

  private Action lastAction = Action.OFF;
  private long lastCommandAtNanos = LeaseClock.NEVER;

  /** Whether this site has enabled semi-sync since the server became ACTIVE. */
  private boolean enabledByMpp;

  /** Whether no acknowledging session remains, so that the next replica may be assigned. */
  private boolean ackSessionsKilled;

  private long ackSessionsKilledAtNanos = LeaseClock.NEVER;

  private long assignmentConfirmedAtNanos = LeaseClock.NEVER;

  /**
   * Whether commits were blocked while the replica was assigned. They may be waiting for ACKs of
   * transactions that the replica had already received.
   */
  private boolean commitsBlockedDuringAssignment;

  /** A poll of the ACTIVE server that began earlier may not reflect the last command. */
  private long pollsValidFromNanos = LeaseClock.NEVER;

  private long unsettledUntilNanos = LeaseClock.NEVER;
  private long additionProposedAtNanos = LeaseClock.NEVER;
  private long nextRemovalAtNanos = LeaseClock.NEVER;

  /**
   * The ACTIVE server's progress after waiting commits were released. A replica must reach it
   * before semi-sync is enabled again, because one whose packets are dropped reports itself
   * connected for a long time.
   */
  private long progressAtRelease = -1;

  /** The count of asynchronous fallbacks at the last poll with semi-sync on; otherwise -1. */
  private int lastFallbackCount = -1;

  /** The count of commits without an ACK at the last poll with semi-sync on; otherwise -1. */
  private long releasedCommits = -1;

  /** Whether the server has stopped waiting for ACKs by itself since semi-sync was last off. */
  private boolean fellBackToAsync;

  /** The reason semi-sync was last disabled. The backoff grows if the same cause recurs. */
  private Kind lastDisableCause = Kind.NONE;

  private SemiSyncBackoff enableBackoff = new SemiSyncBackoff();
  private String lastJournaledReason = "";
  private boolean needsQuickEvaluation;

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
    this.commandIds = context.commandIds();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.promotionProgress = promotionProgress;
    this.inSyncSet = inSyncSet;
    this.riskTracker = riskTracker;
    this.writeEvidence = writeEvidence;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.localSite = topology.localSite();
  }

  /**
   * Accounts for an assignment that the previous process may have just made.
   *
   * @param commandMayBeInFlight whether its last semi-sync command may also still take effect
   */
  public void inheritFromPredecessor(boolean commandMayBeInFlight, long nowNanos) {
    unsettledUntilNanos =
        commandMayBeInFlight ? nowNanos + UNKNOWN_RESULT_WAIT_NANOS : unsettledUntilNanos;
    replicaSelector.recordUnconfirmedAssignment(null, nowNanos);
  }

  /**
   * Returns whether a semi-sync command may still take effect or commits are waiting for a new
   * replica.
   */
  public boolean hasChangeInProgress(long nowNanos) {
    return commandId != 0
        || nowNanos < unsettledUntilNanos
        || (enabledByMpp
            && noReplicaSinceNanos != LeaseClock.NEVER
            && localPool.activeServer() != null);
  }

  /**
   * Records the completion of the pending semi-sync command and invalidates earlier polls. A failed
   * setting change starts a waiting period, because it may still take effect.
   */
  public void onChangeDone(SiteEvent.ChangeDone result, long nowNanos) {
    if (result.commandId() == commandId) {
      commandId = 0;
      ackSessionsKilled = lastAction == Action.DISCONNECT_REPLICAS && result.ok();
      ackSessionsKilledAtNanos = ackSessionsKilled ? nowNanos : ackSessionsKilledAtNanos;
      pollsValidFromNanos = nowNanos;
      if (!result.ok() && lastAction != Action.DISCONNECT_REPLICAS) {
        unsettledUntilNanos =
            nowNanos + UNKNOWN_RESULT_WAIT_NANOS; // The failed command may still take effect.
      }
    }
  }

  /**
   * Takes the next step in maintaining semi-sync and the in-sync set; called after every event.
   *
   * @param replicaStopRequested whether a queued promotion waits for the semi-sync replica to stop
   *     its I/O thread
   */
  public void update(boolean replicaStopRequested, StepContext step) {
    LocalServerState active = localPool.activeServer();
    boolean canAct = lease.canActAsHolder(step.nowNanos());
    inSyncSet.clearResolvedInvalidation();
    if (canAct && active != null && !active.fence.isPending()) {
      if (active.polls.wasPolledSince(active.writability.promotedAtNanos())) {
        if (topology.service().usesSemiSyncReplica()) {
          maintainSemiSync(active, active.polls.requireFacts(), step);
        } else {
          phaseOutSemiSync(active, step);
        }
        active.replicationChanges.recordSemiSyncCommand(lastCommandAtNanos);
      }
    } else if (canAct
        && localPool.pool().writesAllowed()
        && ((!ownership.isPaused() && writeEvidence.isWriterFenceUnanswered())
            || replicaStopRequested)) {
      directory
          .findObservation(
              server ->
                  lease.entry().relayLog().belongsTo(server.address())
                      && server.facts().isPresent(),
              step)
          .ifPresent(server -> replicaSelector.requestIoThreadStop(server, step));
    } else {
      replicaSelector.withdrawAssignment();
    }
    // A promotion records the in-sync set itself and would mistake the result of this proposal for
    // its own.
    if (canAct && inSyncSet.isInvalid() && !promotionProgress.hasPromotionOrAdoption()) {
      proposeReplicaRemoval(inSyncSet.invalidationReasonOr(lastJournaledReason), step);
    }
  }

  /**
   * Whether commits on the ACTIVE server wait for a connected replica that is in the in-sync set.
   */
  public boolean hasInSyncReplica(LocalServerState active, long nowNanos) {
    if (!inSyncSet.isReplicaRecorded()
        || inSyncSet.isInvalid()
        || commandId != 0
        || nowNanos < unsettledUntilNanos
        || !active.polls.wasPolledSince(
            Math.max(pollsValidFromNanos, active.writability.promotedAtNanos()))) {
      return false;
    }
    ServerFacts facts = active.polls.requireFacts();
    return facts.semiSync().sourceEnabled()
        && facts.semiSync().clients() == 1
        && findActiveProblem(facts).isNone();
  }

  /**
   * What the latest polls show about the ACTIVE server and its intended semi-sync replica.
   *
   * @param replica that replica, if the ACTIVE server is its source
   * @param pollCurrent whether the ACTIVE server's facts are newer than every command sent to it
   * @param activeProblem why semi-sync is unreliable with any replica; {@link SemiSyncProblem#NONE}
   *     if it is not
   * @param replicaProblem why this replica is unsuitable; {@link SemiSyncProblem#NONE} if it is not
   * @param betterReplicaAvailable whether another replica should replace it
   */
  private record Assessment(
      Optional<ServerObservation> replica,
      boolean pollCurrent,
      SemiSyncProblem activeProblem,
      SemiSyncProblem replicaProblem,
      boolean betterReplicaAvailable) {}

  private void maintainSemiSync(LocalServerState active, ServerFacts facts, StepContext step) {
    detectReleasedCommits(facts.semiSync(), step.nowNanos());
    Assessment assessment = assess(active, facts, step);
    if (strictMode.requiresSemiSync(step.nowNanos())
        && (!facts.semiSync().sourceEnabled() || !assessment.activeProblem().isNone())) {
      String reason =
          assessment.activeProblem().isNone()
              ? "semi-sync is disabled"
              : assessment.activeProblem().message();
      inSyncSet.invalidate(reason);
      strictMode.requestFence(active.address, reason, step);
      return;
    }
    // A replica's problem may be caused by the loss of the ACTIVE server, and the failover then
    // needs that replica in the in-sync set. Poll the ACTIVE server first.
    replicaProblemSinceNanos =
        LeaseClock.trackTrueSince(
            topology.hasMoreThanTwoServers() && !assessment.replicaProblem().isNone(),
            replicaProblemSinceNanos,
            step.nowNanos());
    if (active.polls.wasPolledSince(replicaProblemSinceNanos)) {
      applyAssessment(active, facts, assessment, step);
    } else if (active.polls.pollFailure() == null) {
      localPool.pollWithin(active.address, 0, step);
    }
  }

  /**
   * Ends semi-sync for a service that no longer has a managed semi-sync replica. If an
   * administrator may have enabled it, it is disabled only when commits are blocked.
   */
  private void phaseOutSemiSync(LocalServerState active, StepContext step) {
    ServerFacts.SemiSyncStatus semiSync = active.polls.requireFacts().semiSync();
    String reason = "a semi-sync replica is no longer required";
    replicaSelector.withdrawAssignment();
    catchUpTarget = null;
    noReplicaSinceNanos = LeaseClock.NEVER;
    needsQuickEvaluation = inSyncSet.mayReplicaBeRecorded();
    enabledByMpp |= inSyncSet.mayReplicaBeRecorded();
    boolean commitsBlocked =
        topology.service().semiSync()
            && (topology.managesReplication() || topology.service().pools().size() == 1)
            && semiSync.unsafeSettings().isEmpty()
            && semiSync.clients() == 0
            && semiSync.waitingSessions() > 0;
    if (inSyncSet.mayReplicaBeRecorded()) {
      proposeReplicaRemoval(reason, step);
    } else if (commandId == 0 && !active.polls.wasPolledSince(pollsValidFromNanos)) {
      return; // The poll predates the last command.
    } else if (semiSync.sourceEnabled() && (enabledByMpp || commitsBlocked)) {
      if (commandId == 0) {
        journal.append(
            step,
            JournalKind.IN_SYNC,
            active.address,
            "",
            "commits no longer wait for semi-sync ACKs: " + reason);
      }
      sendSemiSyncCommand(active.address, Action.OFF, step);
      enabledByMpp = true; // Stays set until a poll shows semi-sync off.
    } else {
      enabledByMpp &= commandId != 0;
    }
  }

  /**
   * Determines the semi-sync replica and any problems on it or on the ACTIVE server. Also confirms
   * or expires the replica assignment.
   */
  private Assessment assess(LocalServerState active, ServerFacts facts, StepContext step) {
    long nowNanos = step.nowNanos();
    boolean moreThanTwo = topology.hasMoreThanTwoServers();
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    if (!moreThanTwo) {
      replicaSelector.withdrawAssignment();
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
    if (replicaSelector.confirmOrExpireAssignment(
        replica.filter(observed -> isHealthySemiSyncReplica(observed, facts)), semiSyncOn, step)) {
      // The ACTIVE server counts the new client a moment later.
      pollsValidFromNanos = Math.max(pollsValidFromNanos, nowNanos + QUICK_POLL_NANOS);
      stalledSinceNanos = nowNanos;
      assignmentConfirmedAtNanos = nowNanos;
      catchUpTarget = null;
      commitsBlockedDuringAssignment = semiSyncOn;
    }
    if (nowNanos < ackSessionsKilledAtNanos + STALE_CLIENT_COUNT_NANOS
        && facts.semiSync().clients() < 2) {
      // The extra client was a killed session.
      active.unknownReplicas.clear();
    }
    boolean relayLogRestarted = detectRelayLogRestart(replica, nowNanos);
    if (!semiSyncOn) {
      catchUpTarget = null; // Commits made meanwhile had no ACK.
    }
    boolean pollCurrent =
        commandId == 0
            && active.polls.wasPolledSince(pollsValidFromNanos)
            && nowNanos >= unsettledUntilNanos;
    detectAsyncFallback(facts.semiSync(), pollCurrent);
    SemiSyncProblem activeProblem = semiSyncOn ? findActiveProblem(facts) : SemiSyncProblem.NONE;
    SemiSyncProblem replicaProblem = SemiSyncProblem.NONE;
    if (expectedReplica.isPresent() && replica.isEmpty() && semiSyncOn) {
      replicaProblem =
          Kind.WRONG_SOURCE.withMessage(
              "no server at " + expectedReplica.get().site() + " replicates from this server");
    } else if (relayLogRestarted) {
      replicaProblem =
          Kind.RELAY_LOG_RESET.withMessage(
              "the replica or its replication was restarted, so unapplied relay log events"
                  + " may be lost");
    } else if (semiSyncOn && activeProblem.isNone()) {
      replicaProblem = findReplicaProblem(facts, replica, active.polls.factsAtNanos());
    }
    boolean betterReplicaAvailable =
        moreThanTwo && replicaSelector.shouldReplaceAssigned(assigned, active.address, facts, step);
    if (moreThanTwo && replicaProblem.isNone()) {
      boolean replaced =
          betterReplicaAvailable
              || (inSyncSet.mayReplicaBeRecorded() && !replicaSelector.isConfirmed());
      replicaProblem =
          replaced ? REPLICA_REPLACED : findAssignmentProblem(facts, assigned, replica);
    }
    return new Assessment(
        replica, pollCurrent, activeProblem, replicaProblem, betterReplicaAvailable);
  }

  /**
   * Takes the first matching step.
   *
   * <pre>
   * replica   semi-sync  condition                           action
   * recorded
   * --------  ---------  ----------------------------------  ----------------------------------
   * possibly  any        semi-sync off, or a problem         remove the replica
   * no        any        over two servers, none confirmed    assignNextReplica
   * no        on         a problem                           disable semi-sync
   * no        on         commits blocked during assignment   resolveBlockedCommits
   * any       on         an unknown replica may acknowledge  remove the replica, or add none
   * no        off        the replica has nearly caught up    enable semi-sync
   * any       on         enabled by this site                addReplicaOnceCaughtUp, if needed
   * no        on         enabled externally                  enable semi-sync as if it were off
   * </pre>
   */
  private void applyAssessment(
      LocalServerState active, ServerFacts facts, Assessment assessment, StepContext step) {
    ServerAddress address = active.address;
    long nowNanos = step.nowNanos();
    boolean moreThanTwo = topology.hasMoreThanTwoServers();
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    boolean mayBeRecorded = inSyncSet.mayReplicaBeRecorded();
    boolean pollCurrent = assessment.pollCurrent();
    SemiSyncProblem problem =
        assessment.replicaProblem().isNone()
            ? assessment.activeProblem()
            : assessment.replicaProblem();
    if (!pollCurrent) {
      localPool.pollWithin(address, QUICK_POLL_NANOS, step);
    }
    boolean replicaUnfit =
        active.polls.wasPolledSince(pollsValidFromNanos) && !assessment.replicaProblem().isNone();
    if (!mayBeRecorded
        && replicaSelector.isConfirmed()
        && (assessment.betterReplicaAvailable() || replicaUnfit)) {
      dropAssignedReplica(
          assessment.betterReplicaAvailable() ? REPLICA_REPLACED : assessment.replicaProblem(),
          step);
    }
    boolean needsReplica = moreThanTwo && !mayBeRecorded && !replicaSelector.isConfirmed();
    commitsBlockedDuringAssignment &= moreThanTwo && semiSyncOn && !mayBeRecorded;
    noReplicaSinceNanos =
        LeaseClock.trackTrueSince(
            needsReplica || commitsBlockedDuringAssignment, noReplicaSinceNanos, nowNanos);
    needsQuickEvaluation =
        !pollCurrent
            || catchUpTarget != null
            || inSyncSet.hasPendingAddition()
            || facts.semiSync().waitingSessions() > 0;
    if (mayBeRecorded && (!semiSyncOn || !problem.isNone())) {
      boolean invalid =
          !semiSyncOn
              || !assessment.activeProblem().isNone()
              || problem.kind() == Kind.UNKNOWN_REPLICA_ACKS;
      if (invalid || active.unknownReplicas.isSuspected()) {
        inSyncSet.invalidateKeepingReason();
      }
      proposeReplicaRemoval(semiSyncOn ? problem.message() : "semi-sync was disabled", step);
    } else if (needsReplica) {
      assignNextReplica(active, facts, assessment.activeProblem(), step);
    } else if (semiSyncOn
        && !mayBeRecorded
        && !(moreThanTwo ? assessment.activeProblem() : problem).isNone()) {
      // Safe only because no proposal that adds a replica can still be committed.
      disableSemiSync(active, problem, step);
    } else if (commitsBlockedDuringAssignment && pollCurrent) {
      resolveBlockedCommits(
          active,
          assessment
              .replica()
              .filter(observed -> hasReceivedWaitingCommits(observed, facts))
              .isPresent(),
          step);
    } else if (semiSyncOn && active.unknownReplicas.isSuspected()) {
      // A commit may exist only on a replica that is never promoted. If the extra client is just a
      // stale session, the replica is out of the set for a few seconds.
      catchUpTarget = null;
      if (mayBeRecorded) {
        inSyncSet.invalidateKeepingReason();
        proposeReplicaRemoval("an unexpected replica may be sending semi-sync ACKs", step);
      }
    } else if (pollCurrent && !semiSyncOn) {
      progressAtRelease = Math.min(progressAtRelease, facts.executed().progress());
      var replica =
          assessment
              .replica()
              .filter(
                  observed ->
                      isHealthySemiSyncReplica(observed, facts)
                          && observed.requireFacts().progress() >= progressAtRelease);
      if (enableBackoff.isRetryDue(nowNanos) && replica.isPresent()) {
        sendSemiSyncCommand(address, Action.ON, step);
      }
    } else if (pollCurrent && (enabledByMpp || mayBeRecorded)) {
      if (!inSyncSet.isReplicaRecorded()
          || (relayLog.isKnown() && !relayLog.equals(lease.entry().relayLog()))) {
        // Propose again if necessary: a proposal can be lost in a leader change.
        addReplicaOnceCaughtUp(active, facts, assessment.replica(), step);
      }
    } else if (pollCurrent) {
      sendSemiSyncCommand(address, Action.ON, step);
    }
  }

  /**
   * Waits for the commits that were blocked during an assignment to complete, and releases them if
   * they do not.
   *
   * @param ackWillNotRepeat whether the replica received them earlier and will not acknowledge them
   *     again
   */
  private void resolveBlockedCommits(
      LocalServerState active, boolean ackWillNotRepeat, StepContext step) {
    commitsBlockedDuringAssignment = stalledSinceNanos < active.polls.factsAtNanos();
    localPool.pollWithin(active.address, QUICK_POLL_NANOS, step);
    if (commitsBlockedDuringAssignment && ackWillNotRepeat) {
      commitsBlockedDuringAssignment = false;
      sendSemiSyncCommand(active.address, Action.RESTART, step);
    } else if (commitsBlockedDuringAssignment
        && step.nowNanos() - noReplicaSinceNanos >= REPLACEMENT_WAIT_NANOS + QUICK_POLL_NANOS) {
      dropAssignedReplica(Kind.COMMITS_STALLED.withMessage(REASON_STALLED), step);
      disableSemiSync(active, Kind.COMMITS_STALLED.withMessage(REASON_STALLED), step);
    }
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

  /**
   * Starts over for a server that has just become ACTIVE. Only the rate limits for commands and
   * proposals are kept.
   */
  public void resetForNewActiveServer() {
    replicaSelector.withdrawAssignment();
    inSyncSet.reset();
    catchUpTarget = null;
    relayLog = RelayLogId.UNKNOWN;
    stalledSinceNanos = LeaseClock.NEVER;
    stalledProgress = 0;
    disconnectedSinceNanos = LeaseClock.NEVER;
    replicaProblemSinceNanos = LeaseClock.NEVER;
    noReplicaSinceNanos = LeaseClock.NEVER;
    commandId = 0;
    lastAction = Action.OFF;
    lastCommandAtNanos = LeaseClock.NEVER;
    enabledByMpp = false;
    ackSessionsKilled = false;
    ackSessionsKilledAtNanos = LeaseClock.NEVER;
    assignmentConfirmedAtNanos = LeaseClock.NEVER;
    commitsBlockedDuringAssignment = false;
    pollsValidFromNanos = LeaseClock.NEVER;
    progressAtRelease = -1;
    lastFallbackCount = -1;
    releasedCommits = -1;
    fellBackToAsync = false;
    lastDisableCause = Kind.NONE;
    enableBackoff = new SemiSyncBackoff();
    lastJournaledReason = "";
    needsQuickEvaluation = false;
  }

  /** Whether a timeout shorter than the poll interval is running. */
  public boolean needsQuickEvaluation() {
    return needsQuickEvaluation;
  }

  // Replacing the semi-sync replica

  private void dropAssignedReplica(SemiSyncProblem reason, StepContext step) {
    journal.append(
        step,
        JournalKind.IN_SYNC,
        replicaSelector.currentAssignment().orElseThrow().server(),
        "DROPPED",
        reason.message().strip());
    if (reason.kind() == Kind.REPLACED) {
      replicaSelector.withdrawAssignment();
    } else {
      replicaSelector.onReplicaLost(reason.kind() == Kind.COMMITS_STALLED, step);
    }
    relayLog = RelayLogId.UNKNOWN;
    catchUpTarget = null;
    ackSessionsKilled = false;
    commitsBlockedDuringAssignment = false;
  }

  /**
   * Kills the old acknowledging sessions and then assigns the next replica, or disables semi-sync
   * if none is available in time. Requires that no replica is or can become recorded.
   *
   * @param problem why semi-sync is unreliable with any replica; {@link SemiSyncProblem#NONE} if it
   *     is not
   */
  private void assignNextReplica(
      LocalServerState active, ServerFacts facts, SemiSyncProblem problem, StepContext step) {
    ServerAddress address = active.address;
    boolean semiSyncOn = facts.semiSync().sourceEnabled();
    boolean assignmentPending = replicaSelector.currentAssignment().isPresent();
    boolean hasCandidate =
        assignmentPending || !replicaSelector.rankedCandidates(address, step).isEmpty();
    needsQuickEvaluation |= hasCandidate && (semiSyncOn || assignmentPending);
    if (semiSyncOn
        && (!problem.isNone()
            || !hasCandidate
            || step.nowNanos() - noReplicaSinceNanos >= REPLACEMENT_WAIT_NANOS)) {
      disableSemiSync(
          active,
          problem.isNone()
              ? Kind.NO_CANDIDATE.withMessage("there is no semi-sync replica")
              : problem,
          step);
    } else if (hasCandidate
        && !assignmentPending
        && commandId == 0
        && facts.integrity().binlogProblem().isEmpty()) {
      ServerObservation candidate =
          replicaSelector.selectNext(address, facts, noReplicaSinceNanos, step).orElse(null);
      if (candidate != null && ackSessionsKilled) {
        ackSessionsKilled = false;
        replicaSelector.assign(candidate, true, step);
        String meanwhile = semiSyncOn ? "; commits wait for it" : "";
        journal.append(
            step,
            JournalKind.IN_SYNC,
            candidate.address(),
            "ASSIGNED",
            "it is now the semi-sync replica" + meanwhile);
      } else if (candidate != null
          && (lastAction != Action.DISCONNECT_REPLICAS
              || step.nowNanos() >= lastCommandAtNanos + RETRY_NANOS)) {
        sendSemiSyncCommand(address, Action.DISCONNECT_REPLICAS, step);
      }
    }
  }

  /**
   * Disables semi-sync and delays the next attempt. Each failed attempt blocks commits, so the
   * delay grows if the cause repeats.
   */
  private void disableSemiSync(LocalServerState active, SemiSyncProblem reason, StepContext step) {
    catchUpTarget = null;
    if (commandId == 0
        && !active.polls.wasPolledSince(pollsValidFromNanos)
        && lastAction != Action.DISCONNECT_REPLICAS) {
      return;
    }
    if (enabledByMpp) {
      Kind cause = reason.kind();
      enableBackoff = cause == lastDisableCause ? enableBackoff : new SemiSyncBackoff();
      lastDisableCause = cause;
      enableBackoff.recordFailure(1, step.nowNanos());
      progressAtRelease = Long.MAX_VALUE;
      enabledByMpp = false;
    }
    sendSemiSyncCommand(active.address, Action.OFF, step);
  }

  /**
   * Tracks the replica's relay log. After a restart of that log, the replica must catch up to a
   * newer position before it is recorded again.
   *
   * @return whether the relay log in the lease store may have been discarded
   */
  private boolean detectRelayLogRestart(Optional<ServerObservation> replica, long seenAtNanos) {
    RelayLogId current =
        replica
            .map(observed -> observed.requireFacts().integrity().relayLog())
            .orElse(RelayLogId.UNKNOWN);
    if (!current.isKnown()) {
      return false;
    }
    boolean relayLogRestarted =
        lease.entry().relayLog().isKnown() && !current.isContinuationOf(lease.entry().relayLog());
    if (relayLogRestarted || (relayLog.isKnown() && !current.isContinuationOf(relayLog))) {
      catchUpTarget = null;
      pollsValidFromNanos = Math.max(pollsValidFromNanos, seenAtNanos);
    }
    relayLog =
        topology.hasMoreThanTwoServers()
            ? current.withServer(replica.orElseThrow().address())
            : current;
    return relayLogRestarted;
  }

  // Problem checks; each returns SemiSyncProblem.NONE if there is no problem

  private SemiSyncProblem findActiveProblem(ServerFacts facts) {
    ServerFacts.SemiSyncStatus semiSync = facts.semiSync();
    if (fellBackToAsync) {
      return Kind.FELL_BACK_TO_ASYNC.withMessage(
          "the server fell back to asynchronous replication (fallbacks since startup: "
              + semiSync.asyncFallbacks()
              + "); commits acknowledged in that time may exist only on this server");
    }
    if (!semiSync.unsafeSettings().isEmpty()) {
      return Kind.SETTINGS_CHANGED.withMessage(
          "semi-sync settings were changed outside MPP (" + semiSync.unsafeSettings() + ")");
    }
    var unlogged = facts.integrity().binlogProblem();
    return unlogged.isEmpty()
        ? SemiSyncProblem.NONE
        : Kind.BINARY_LOG_INCOMPLETE.withMessage(
            "the ACTIVE server's binary log omits writes (" + unlogged.get().describe() + ")");
  }

  /**
   * Returns why the replica is not acknowledging reliably, and tracks stalled commits.
   *
   * @param polledAtNanos the time of the ACTIVE server's last successful poll. A commit that was
   *     waiting when the server became unreachable is no stall, and a failover may need the replica
   */
  private SemiSyncProblem findReplicaProblem(
      ServerFacts facts, Optional<ServerObservation> observedReplica, long polledAtNanos) {
    ServerFacts.SemiSyncStatus semiSync = facts.semiSync();
    ServerObservation replica = observedReplica.orElse(null);
    ServerFacts replicaFacts = replica == null ? null : replica.requireFacts();
    if (replica != null && !riskTracker.consistencyRisks(replica).isEmpty()) {
      return Kind.CONSISTENCY_RISK.withMessage(
          replica.address()
              + " "
              + ConsistencyRisk.describe(riskTracker.consistencyRisks(replica)));
    }
    if (semiSync.clients() == 0) {
      // A replica reports itself connected while the source is still closing its previous session.
      return polledAtNanos < assignmentConfirmedAtNanos + RETRY_NANOS
          ? SemiSyncProblem.NONE
          : Kind.NO_REPLICA_CONNECTED.withMessage("no semi-synchronous replica is connected");
    }
    if (replicaFacts != null
        && replicaFacts.replication().isPresent()
        && !replicaFacts.isIoThreadStarted()) {
      // The replica restarted and may have lost its relay log.
      return Kind.IO_THREAD_STOPPED.withMessage("the replica's I/O thread was stopped");
    }
    // Another replica must be acknowledging: this one is disconnected and lacks committed
    // transactions.
    boolean disconnectedAndBehind =
        replicaFacts != null
            && !replicaFacts.isConnectedToSource()
            && !hasPosition(replicaFacts, facts.executed());
    disconnectedSinceNanos =
        LeaseClock.trackTrueSince(disconnectedAndBehind, disconnectedSinceNanos, polledAtNanos);
    if (disconnectedAndBehind
        && polledAtNanos - disconnectedSinceNanos >= UnknownReplicaCounter.STALE_SESSION_NANOS) {
      return ACKED_BY_UNKNOWN_REPLICA;
    }
    long progress = facts.executed().progress();
    if (semiSync.waitingSessions() == 0 || progress != stalledProgress) {
      stalledSinceNanos = polledAtNanos;
      stalledProgress = progress;
    }
    boolean noAckExpected =
        replica == null
            || replica.consecutiveFailures() >= 2
            || hasReceivedWaitingCommits(replica, facts);
    return semiSync.waitingSessions() > 0
            && polledAtNanos - stalledSinceNanos
                >= (noAckExpected ? STALL_TIMEOUT_NANOS : 4 * STALL_TIMEOUT_NANOS)
        ? Kind.COMMITS_STALLED.withMessage(semiSync.waitingSessions() + REASON_STALLED)
        : SemiSyncProblem.NONE;
  }

  /** Returns what is wrong with a replica that was assigned to acknowledge on one connection. */
  private SemiSyncProblem findAssignmentProblem(
      ServerFacts facts,
      Optional<ServerObservation> assigned,
      Optional<ServerObservation> replica) {
    Map<ConsistencyRisk, String> risks =
        assigned
            .filter(server -> server.facts().isPresent())
            .map(riskTracker::consistencyRisks)
            .orElse(Map.of());
    if (!risks.isEmpty()) {
      return Kind.CONSISTENCY_RISK.withMessage(
          assigned.orElseThrow().address() + " " + ConsistencyRisk.describe(risks));
    }
    // Commits are blocked already, and the ACTIVE server may count the session for several more
    // seconds.
    if (assigned
        .flatMap(ServerObservation::pollFailure)
        .filter(PollFailure::indicatesServerDown)
        .isPresent()) {
      return Kind.REPLICA_DOWN.withMessage("the replica is down");
    }
    if (!facts.semiSync().sourceEnabled()
        && replica.filter(observed -> isHealthySemiSyncReplica(observed, facts)).isEmpty()) {
      return Kind.NOT_REPLICATING.withMessage("the replica is not replicating");
    }
    ServerFacts.SemiSyncStatus replicaSemiSync =
        replica.map(observed -> observed.requireFacts().semiSync()).orElse(null);
    if (replicaSemiSync == null) {
      // The replica may be working while its site is unreachable. Stalled commits would reveal
      // otherwise.
      return SemiSyncProblem.NONE;
    }
    return !replicaSemiSync.acknowledging()
        ? Kind.ACK_CONNECTION_LOST.withMessage("the replica lost its semi-sync connection")
        : replicaSemiSync.replicaEnabled()
            ? Kind.ACKS_ON_EVERY_CONNECTION.withMessage(
                "the replica would resume sending semi-sync ACKs after any reconnect")
            : SemiSyncProblem.NONE;
  }

  /**
   * Returns whether the replica already received the waiting commits on an earlier connection and
   * so will not acknowledge them. MariaDB counts waiting commits as executed; MySQL does not.
   */
  private static boolean hasReceivedWaitingCommits(ServerObservation replica, ServerFacts active) {
    GtidSet executed = active.executed();
    return hasPosition(replica.requireFacts(), executed)
        && (executed instanceof MariaDbGtidSet
            || replica.requireFacts().progress() > executed.progress());
  }

  /**
   * Detects that an externally set timeout made the server complete commits without an ACK, even if
   * it is waiting again. Disabling semi-sync also raises the counter, so only polls with semi-sync
   * on are compared.
   *
   * @param pollCurrent whether the poll reflects MPP's last semi-sync change
   */
  private void detectAsyncFallback(ServerFacts.SemiSyncStatus semiSync, boolean pollCurrent) {
    if (!semiSync.sourceEnabled() || (lastAction == Action.RESTART && !pollCurrent)) {
      lastFallbackCount = -1;
      fellBackToAsync = false;
      return;
    }
    fellBackToAsync |= lastFallbackCount >= 0 && semiSync.asyncFallbacks() != lastFallbackCount;
    fellBackToAsync |= pollCurrent && semiSync.clients() > 0 && !semiSync.operational();
    lastFallbackCount = semiSync.asyncFallbacks();
  }

  /**
   * MariaDB acknowledges a whole commit group when a client kills the commit that waits for it. The
   * replica leaves the in-sync set until it has a later position; semi-sync stays on meanwhile.
   */
  private void detectReleasedCommits(ServerFacts.SemiSyncStatus semiSync, long nowNanos) {
    long count = semiSync.sourceEnabled() ? semiSync.releasedCommits() : -1;
    if (count >= 0 && releasedCommits >= 0 && count != releasedCommits) {
      catchUpTarget = null;
      pollsValidFromNanos = Math.max(pollsValidFromNanos, nowNanos);
      inSyncSet.invalidate(
          "the ACTIVE server completed commits without a semi-sync ACK, as MariaDB does after KILL QUERY");
    }
    releasedCommits = count;
  }

  // Proposals and commands

  /**
   * Proposes the replica for the in-sync set once it has a position that was read while no other
   * replica could acknowledge (R19).
   */
  private void addReplicaOnceCaughtUp(
      LocalServerState active,
      ServerFacts facts,
      Optional<ServerObservation> observedReplica,
      StepContext step) {
    localPool.pollWithin(active.address, QUICK_POLL_NANOS, step);
    GtidSet target = catchUpTarget;
    ServerObservation replica = observedReplica.orElse(null);
    if (target == null) {
      catchUpTarget =
          active.polls.wasPolledSince(replicaSelector.exclusiveFromNanos())
              ? facts.executed()
              : null;
    } else if (replica != null
        && replica.requireFacts().isConnectedToSource()
        && hasPosition(replica.requireFacts(), target)
        // Only the relay log identifies the replica.
        && (relayLog.isKnown() || !topology.hasMoreThanTwoServers())
        && step.nowNanos()
            >= additionProposedAtNanos
                + (lease.entry().inSyncSites().size() > 1
                    ? RELAY_LOG_UPDATE_INTERVAL_NANOS
                    : RETRY_NANOS)) {
      additionProposedAtNanos = step.nowNanos();
      Object replicaName = relayLog.server().isEmpty() ? replica.site() : replica.address();
      Set<SiteId> sites = new TreeSet<>(List.of(localSite, replica.site()));
      inSyncSet.recordProposedAddition(
          proposeInSyncSet(sites, relayLog, replicaName + " acknowledges every commit", step));
    }
  }

  /** Proposes an in-sync set that contains only this site, at most once per retry interval. */
  private void proposeReplicaRemoval(String reason, StepContext step) {
    if (step.nowNanos() >= nextRemovalAtNanos) {
      nextRemovalAtNanos = step.nowNanos() + RETRY_NANOS;
      long unused = proposeInSyncSet(Set.of(localSite), RelayLogId.UNKNOWN, reason, step);
    }
  }

  /** Journals and proposes an in-sync set, and returns the proposal's sequence. */
  private long proposeInSyncSet(
      Set<SiteId> sites, RelayLogId replicaRelayLog, String reason, StepContext step) {
    if (!reason.equals(lastJournaledReason)) {
      lastJournaledReason = reason;
      journal.append(
          step, JournalKind.IN_SYNC, localSite, lease.entry().inSyncSites(), sites, reason);
    }
    long epoch = lease.entry().epoch();
    return step.propose(
        origin ->
            new LeaseCommand.SetInSyncSites(
                origin, topology.name(), epoch, sites, replicaRelayLog));
  }

  /**
   * Sends a semi-sync command unless one is pending. In strict mode, a command that would release
   * commits fences the server instead.
   */
  private void sendSemiSyncCommand(ServerAddress address, Action action, StepContext step) {
    if ((action == Action.OFF || action == Action.RESTART) && strictMode.forbidsAsync()) {
      strictMode.requestFence(address, "no replica acknowledges the commits", step);
      return;
    }
    if (commandId != 0 && step.nowNanos() < lastCommandAtNanos + COMMAND_TIMEOUT_NANOS) {
      return;
    }
    lastCommandAtNanos = step.nowNanos();
    commandId = commandIds.next();
    lastAction = action;
    enabledByMpp = action == Action.ON || (enabledByMpp && action != Action.OFF);
    pollsValidFromNanos = Long.MAX_VALUE;
    step.emit(new SiteCommand.SetSemiSync(topology.name(), address, commandId, action));
    localPool.pollWithin(address, QUICK_POLL_NANOS, step);
  }

  // Replica observations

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
                observed.isPotentialSuccessor() && isHealthySemiSyncReplica(observed, sourceFacts))
        .filter(
            observed ->
                !topology.hasMoreThanTwoServers()
                    || topology.isDirectSourceOf(source.address, observed))
        .map(observed -> observed.requireFacts().integrity().relayLog())
        .findFirst();
  }

  /**
   * Returns whether the replica has nearly caught up, has no consistency risk and sends ACKs in the
   * expected mode.
   */
  private boolean isHealthySemiSyncReplica(ServerObservation replica, ServerFacts active) {
    ServerFacts replicaFacts = replica.requireFacts();
    return replicaFacts.semiSync().acknowledging()
        && !(topology.hasMoreThanTwoServers() && replicaFacts.semiSync().replicaEnabled())
        && replicaFacts.isReplicating()
        && isNearlyCaughtUp(replica, active)
        && active.integrity().binlogProblem().isEmpty()
        && riskTracker.consistencyRisks(replica).isEmpty();
  }

  /** Returns whether commits would not have to wait long for the replica. */
  private static boolean isNearlyCaughtUp(ServerObservation replica, ServerFacts active) {
    return replica.requireFacts().progress()
        >= active.executed().progress() - SemiSyncReplicaSelector.MAX_LAG_TRANSACTIONS;
  }

  /**
   * Returns whether the replica has the position. Received but unapplied transactions count only
   * while it is connected to its source.
   */
  private static boolean hasPosition(ServerFacts replica, GtidSet position) {
    return replica.isConnectedToSource()
        ? replica.hasReached(position)
        : replica.executed().contains(position);
  }
}
