package dev.mpp.core.service.lifecycle;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.operator.ServiceRequestHandler;
import dev.mpp.core.service.promotion.DeadManLockRenewer;
import dev.mpp.core.service.promotion.PromotionCoordinator;
import dev.mpp.core.service.promotion.PromotionQueue;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.server.DeadManEvidence;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.writability.Writability;
import dev.mpp.core.service.writability.WritabilityEvidence.ExtendedBy;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Passes a service's servers between MPP processes so that they keep serving where that is safe.
 * Event-loop thread only.
 *
 * <pre>
 * this process                          the servers
 * ------------------------------------  ----------------------------------------------------
 * starts without inherited state        are fenced once the lease store has caught up,
 *                                       unless discovery finds a writer that may continue
 * follows a planned restart             continue; no operation was in progress
 * takes over from the other instance    continue; any that it may still promote are fenced
 * exits for a planned restart           continue, as described below
 * hands over to the other instance      continue; this process stops renewing the locks
 * exits otherwise                       are fenced
 * </pre>
 *
 * <p>A process that inherits the lease also continues each fence that {@link
 * FencingCoordinator#canHandOverFence can be handed over}, including its hooks. A process without
 * inherited state runs no hooks, because the server may have been repaired long ago.
 *
 * <p>The ACTIVE server stays writable during a planned restart. The order makes this safe (R13):
 *
 * <ol>
 *   <li>The lease store records that no other site may claim before lease plus grace period.
 *   <li>The dead-man switch is told to tolerate a missing lock for a shorter time.
 *   <li>The process exits, and its successor takes the lock.
 *   <li>The dead-man switch requires the lock again.
 *   <li>The lease store ends the grace period.
 * </ol>
 *
 * <p>A restart that is abandoned before the exit is undone with the last two steps.
 */
public final class ProcessHandover {
  /** By then the servers have been polled or are unreachable. */
  private static final long FIRST_POLL_WAIT_NANOS = 2_000_000_000L;

  /** Limits the preparation, because whatever stops this process does not wait forever. */
  private static final long PREPARE_TIMEOUT_NANOS = 2_500_000_000L;

  private static final long PROPOSAL_RETRY_NANOS = 500_000_000L;
  private static final long COMMAND_RETRY_NANOS = 300_000_000L;

  private static final long COMMAND_TIMEOUT_NANOS = 3_000_000_000L;

  /** A shorter grace period does not justify the slower failover. */
  private static final long MIN_GRACE_NANOS = 1_000_000_000L;

  private enum Phase {
    NONE,
    EXTENDING_LEASE,
    EXTENDING_DEAD_MAN,
    READY_TO_EXIT,
    /** The restart would interrupt writes, or has done so. The process is still running. */
    FAILED
  }

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;
  private final PairPeerTracker pairPeer;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final InSyncSetController inSyncController;
  private final WriterContinuity continuity;
  private final WriterDiscovery discovery;
  private final PromotionGate promotionGate;
  private final PromotionQueue promotionQueue;
  private final PromotionCoordinator promotionCoordinator;
  private final DeadManLockRenewer deadManLocks;
  private final FencingCoordinator fencing;
  private final ServiceRequestHandler operatorCommands;

  /** Whether all servers must still be fenced, as soon as they are known to be managed by MPP. */
  private boolean startupFencePending;

  private long releaseAllowedFromNanos = LeaseClock.NEVER;

  private Phase phase = Phase.NONE;
  private SiteEvent.OperatorRestart restartRequest =
      new SiteEvent.OperatorRestart(RestartGrace.MAX_GRACE_NANOS, false, "", "");
  private String failure = "";

  /** The failure to report if the current phase times out. */
  private String timeoutReason = "";

  private long restartStartedAtNanos = LeaseClock.NEVER;

  /** The sequence of the first proposal for the current restart, or 0. */
  private long firstProposalSequence;

  /** Extends or revokes the grace period on the server. Its schedule also paces the proposals. */
  private final CommandTracker command = new CommandTracker();

  /**
   * From this instant no local server tolerates a missing lock, whatever happened to the commands.
   */
  private long graceEndsAtNanos = LeaseClock.NEVER;

  private boolean deadManGraceRevoked;

  public ProcessHandover(
      ServiceContext context,
      PromotionProgress promotionProgress,
      PairPeerTracker pairPeer,
      AcknowledgedWriteEvidence writeEvidence,
      InSyncSetController inSyncController,
      WriterContinuity continuity,
      WriterDiscovery discovery,
      PromotionGate promotionGate,
      PromotionQueue promotionQueue,
      PromotionCoordinator promotionCoordinator,
      DeadManLockRenewer deadManLocks,
      FencingCoordinator fencing,
      ServiceRequestHandler operatorCommands) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.promotionProgress = promotionProgress;
    this.pairPeer = pairPeer;
    this.writeEvidence = writeEvidence;
    this.inSyncController = inSyncController;
    this.continuity = continuity;
    this.discovery = discovery;
    this.promotionGate = promotionGate;
    this.promotionQueue = promotionQueue;
    this.promotionCoordinator = promotionCoordinator;
    this.deadManLocks = deadManLocks;
    this.fencing = fencing;
    this.operatorCommands = operatorCommands;
  }

  // Startup

  /**
   * Returns whether an inherited lease may be released. The servers must have been polled first.
   */
  public boolean mayRelease(long nowNanos) {
    return nowNanos >= releaseAllowedFromNanos;
  }

  /** Skips the startup fence because a server that stayed writable is ACTIVE again. */
  public void cancelStartupFence() {
    startupFencePending = false;
  }

  /**
   * What the site's previous process or other instance left behind. Instants are on this process's
   * clock, and {@link LeaseClock#NEVER} means none.
   *
   * @param mayPromoteUntilNanos until when the predecessor may still make a server writable
   * @param mayBeWritableUntilNanos until when a server may be writable without this process's lock
   * @param serversWithDeadMan the servers on which the other instance saw a working dead-man switch
   */
  public record PredecessorState(
      Kind kind,
      long mayPromoteUntilNanos,
      long mayBeWritableUntilNanos,
      Set<ServerAddress> serversWithDeadMan) {
    public static final PredecessorState NONE = of(Kind.NONE, LeaseClock.NEVER);

    public enum Kind {
      /** No lease is inherited, and no server may be writable until this process holds one. */
      NONE,
      /** The lease is inherited over a planned restart, with no operation in progress. */
      RESTART,
      /**
       * The lease is inherited from the site's other instance, whose commands may still be in
       * flight.
       */
      INSTANCE
    }

    public static PredecessorState of(Kind kind, long mayBeWritableUntilNanos) {
      return new PredecessorState(kind, LeaseClock.NEVER, mayBeWritableUntilNanos, Set.of());
    }
  }

  /**
   * Starts controlling the service. With an inherited lease, the ACTIVE server stays unchanged and
   * its dead-man lock is taken over. Otherwise the startup fence is scheduled.
   */
  public void start(PredecessorState predecessor, StepContext step) {
    long nowNanos = step.nowNanos();
    operatorCommands.syncPauseAndOverrides(step);
    boolean inheritsLease = predecessor.kind() != PredecessorState.Kind.NONE;
    boolean restart = predecessor.kind() == PredecessorState.Kind.RESTART;
    inSyncController.inheritFromPredecessor(
        predecessor.kind() == PredecessorState.Kind.INSTANCE && topology.service().semiSync(),
        nowNanos);
    if (inheritsLease) {
      promotionCoordinator.deferPromotionsUntil(predecessor.mayPromoteUntilNanos());
      // Another site can claim a released lease immediately, and the servers must be polled first.
      releaseAllowedFromNanos =
          Math.max(nowNanos + FIRST_POLL_WAIT_NANOS, predecessor.mayPromoteUntilNanos());
      promotionGate.requireNewPolls(nowNanos);
    } else {
      startupFencePending = true;
      discovery.start();
    }
    for (LocalServerState server : localPool.localServers()) {
      server.deadMan.recordLockExtension(
          topology.config().instancePair().isPresent()
              ? ExtendedBy.OTHER_INSTANCE
              : ExtendedBy.RESTART,
          restart ? LeaseClock.NEVER : predecessor.mayBeWritableUntilNanos());
      // The server may never respond to this process. A lease survives a restart only with a
      // working dead-man switch.
      server.deadMan.inheritStatus(
          predecessor.serversWithDeadMan().contains(server.address)
              || (restart && localPool.isActive(server.address)));
      if (inheritsLease && localPool.isActive(server.address)) {
        deadManLocks.takeOverDeadManLock(server.address, step);
      } else if (predecessor.mayPromoteUntilNanos() != LeaseClock.NEVER
          && ownership.hasEverHadActive()) {
        server.fence.request("the other instance may have made it writable", step);
      } else if (inheritsLease && persistentStates.get(server.address).fencePending()) {
        server.fence.resumeFromPredecessor(step);
        server.deadMan.clearLockExtension();
        server.deadMan.inheritStatus(true);
      } else if (predecessor.kind() == PredecessorState.Kind.INSTANCE) {
        // If this process promoted the server when it last acted, the server would otherwise never
        // replicate.
        step.emit(new SiteCommand.ReleaseDeadManLock(topology.name(), server.address));
      }
      localPool.pollWithin(server.address, 0, step);
    }
    if (!restart) {
      // The lease store may have, or later grant, a lease with a restart grace period.
      graceEndsAtNanos = predecessor.mayBeWritableUntilNanos();
    }
    if (restart) {
      deadManLocks.markDeadManLockRenewed();
      ownership.markServing(nowNanos);
      recordDeadManGrace(localPool.activeServer(), predecessor.mayBeWritableUntilNanos());
      journal.append(
          step,
          JournalKind.RESTART,
          topology.localSite(),
          "RESUMED",
          "resumed without changing its servers");
    }
  }

  /**
   * Fences all servers once the lease store has caught up and shows that MPP manages them. Waiting
   * is safe: nothing is promoted meanwhile, and a server that MPP promoted earlier fences itself. A
   * production server that MPP never managed stays writable.
   */
  public void fenceAtStartupIfDue(StepContext step) {
    boolean caughtUp = lease.isCaughtUp();
    if (startupFencePending
        && caughtUp
        && ownership.hasEverHadActive()
        && !ownership.mustUnmanageServers()) {
      if (discovery.advance(step)) {
        return;
      }
      for (LocalServerState server : localPool.localServers()) {
        server.fence.requestAtStartup(
            "startup: servers stay read-only until a new lease is acquired", step);
      }
    }
    startupFencePending &= !caughtUp;
    if (!startupFencePending) {
      // There never was an ACTIVE server, or the servers are being released.
      discovery.end();
    }
  }

  // Shutdown

  /** Returns why the lease cannot be kept over a restart now, or empty if it can. */
  public Optional<String> restartObstacle(long nowNanos) {
    LeaseEntry entry = lease.entry();
    if (pairPeer.pair().isPresent()) {
      return Optional.of("in pair mode, a restart releases the role");
    }
    if (entry.switchover().isPresent()) {
      return Optional.of("a switchover is in progress");
    }
    boolean stable =
        hasNoChangeInProgress(nowNanos)
            && localPool.pool().servers().stream()
                .allMatch(poolServer -> poolServer.pending() == PoolState.Pending.NONE);
    LocalServerState active = localPool.activeServer();
    if (!entry.serving() || active == null || !stable) {
      return Optional.of("a server state change is in progress");
    }
    for (LocalServerState server : localPool.localServers()) {
      Writability writability = localPool.assessWritability(server, nowNanos);
      if (writability.isSeenWritable()
          || (server.fence.wasPossiblyWritable() && writability.isFenceInProgress())) {
        return Optional.of(server.address + " is being fenced");
      }
    }
    if (!lease.isRecentlyRenewed(nowNanos)) {
      return Optional.of("its lease was not renewed recently");
    }
    return active.deadMan.isWorking()
        ? Optional.empty()
        : Optional.of(active.address + " has " + DeadManEvidence.NO_DEAD_MAN);
  }

  private boolean hasNoChangeInProgress(long nowNanos) {
    return !promotionProgress.hasPromotionOrAdoption()
        && !inSyncController.hasChangeInProgress(nowNanos)
        && !ownership.isReleasing()
        && localPool.localServers().stream()
            .noneMatch(server -> server.writability.isMakeWritableInFlight());
  }

  /** Returns {@link WriterContinuity#staysWritableUnattended}. */
  public boolean staysWritableUnattended(long nowNanos) {
    return continuity.staysWritableUnattended(nowNanos);
  }

  /**
   * Stops renewing the dead-man locks without fencing, because the site's other instance is now
   * responsible.
   */
  public void leaveToOtherInstance(StepContext step) {
    for (LocalServerState server : localPool.localServers()) {
      step.emit(
          localPool.isActive(server.address)
              ? new SiteCommand.HoldDeadManLock(topology.name(), server.address, step.nowNanos())
              : new SiteCommand.ReleaseDeadManLock(topology.name(), server.address));
    }
  }

  /**
   * Returns whether this instance can no longer act on the lease and has no ACTIVE server or
   * promotion.
   */
  public boolean hasSteppedDown(long nowNanos) {
    return !lease.canActAsHolder(nowNanos)
        && !promotionProgress.hasPromotionOrAdoption()
        && localPool.pool().active().isEmpty()
        && localPool.localServers().stream()
            .noneMatch(server -> server.writability.isMakeWritableInFlight());
  }

  /** Returns whether every local server has a working dead-man switch or is known to be fenced. */
  public boolean areAllServersSelfFencing() {
    return localPool.localServers().stream()
        .allMatch(
            server ->
                server.deadMan.isReliable()
                    || server.writability.fencedAtNanos() != LeaseClock.NEVER);
  }

  /** Returns whether no operation is in progress that only this process could complete. */
  public boolean canHandOver(long nowNanos) {
    return hasNoChangeInProgress(nowNanos)
        && !fencing.isRemoteHookRunning()
        && !writeEvidence.isWriterFenceUnanswered()
        && !promotionQueue.isWaitingForTransactions()
        && localPool.localServers().stream()
            .noneMatch(
                server ->
                    server.fence.isHookRunning()
                        || (server.fence.isPending()
                            && !fencing.canHandOverFence(server, nowNanos)));
  }

  // Planned restart

  /** Starts preparing a restart. Requires that there is no {@link #restartObstacle}. */
  public void beginRestart(SiteEvent.OperatorRestart restart, StepContext step) {
    restartRequest = restart;
    phase = Phase.EXTENDING_LEASE;
    restartStartedAtNanos = step.nowNanos();
    command.scheduleAt(step.nowNanos());
    firstProposalSequence = 0;
    timeoutReason = "the other sites did not agree in time";
    advanceRestart(step);
  }

  public void cancelRestart() {
    phase = Phase.NONE;
    deadManGraceRevoked = false;
    command.scheduleAt(LeaseClock.NEVER);
  }

  /**
   * Returns whether this process is preserving the lease across a planned MPP restart instead of
   * releasing it.
   */
  public boolean isKeepingLease() {
    return phase == Phase.EXTENDING_LEASE
        || phase == Phase.EXTENDING_DEAD_MAN
        || phase == Phase.READY_TO_EXIT;
  }

  /** Returns whether a restart is being prepared or its grace period is still in force. */
  public boolean isRestartInProgress() {
    return isKeepingLease() || lease.entry().settings().restart().isPresent();
  }

  public boolean isReadyToExit() {
    return phase == Phase.READY_TO_EXIT;
  }

  /**
   * Returns why the lease cannot be kept over the requested restart, or empty unless that has
   * failed.
   */
  public Optional<String> restartFailure() {
    return phase == Phase.FAILED ? Optional.of(failure) : Optional.empty();
  }

  private void recordDeadManGrace(@Nullable LocalServerState active, long untilNanos) {
    graceEndsAtNanos = Math.max(graceEndsAtNanos, untilNanos);
    deadManGraceRevoked = false;
    if (active != null) {
      active.deadMan.recordLockExtension(ExtendedBy.RESTART, graceEndsAtNanos);
    }
  }

  /**
   * Advances the preparation of a restart or the revocation of its grace period. Called after the
   * lease and pool have processed each event.
   */
  public void advanceRestart(StepContext step) {
    if (!lease.canActAsHolder(step.nowNanos())) {
      if (isKeepingLease()) {
        fail("its lease was not renewed in time", step);
      }
      return;
    }
    switch (phase) {
      case NONE, FAILED -> revokeGrace(step);
      case EXTENDING_LEASE, EXTENDING_DEAD_MAN -> prepareExit(step);
      case READY_TO_EXIT -> {}
    }
  }

  // Before the exit

  private void prepareExit(StepContext step) {
    LocalServerState active = localPool.activeServer();
    if (active == null || active.fence.isPending()) {
      fail("its server is no longer writable", step);
    } else if (step.nowNanos() - restartStartedAtNanos > PREPARE_TIMEOUT_NANOS) {
      fail(timeoutReason, step);
    } else if (phase == Phase.EXTENDING_LEASE) {
      extendLease(active, step);
    } else if (!command.isPending() && command.isDue(step.nowNanos())) {
      extendDeadMan(active, step);
    }
  }

  private void extendLease(LocalServerState active, StepContext step) {
    Optional<RestartGrace> committed = lease.entry().settings().restart();
    if (firstProposalSequence != 0
        && committed.filter(grace -> grace.sequence() >= firstProposalSequence).isPresent()) {
      extendDeadMan(active, step);
    } else if (command.isDue(step.nowNanos())) {
      command.scheduleAt(step.nowNanos() + PROPOSAL_RETRY_NANOS);
      long sequence = proposeGrace(Optional.of(restartRequest), step);
      firstProposalSequence = firstProposalSequence == 0 ? sequence : firstProposalSequence;
    }
  }

  /**
   * Proposes extending the lease for a planned restart.
   *
   * @param restart the restart request, or empty to revoke the extension
   * @return the proposal's sequence number
   */
  private long proposeGrace(Optional<SiteEvent.OperatorRestart> restart, StepContext step) {
    return step.propose(
        origin -> {
          var grace =
              restart.map(
                  request ->
                      new RestartGrace(
                          request.graceNanos(),
                          origin.sequence(),
                          request.requestedBy(),
                          request.reason()));
          return new LeaseCommand.ExtendForRestart(
              origin, topology.name(), lease.entry().epoch(), grace);
        });
  }

  private void extendDeadMan(LocalServerState active, StepContext step) {
    long untilNanos = lease.restartGraceDeadlineNanos();
    if (untilNanos - step.nowNanos() < MIN_GRACE_NANOS) {
      fail("the grace period is too short", step);
      return;
    }
    phase = Phase.EXTENDING_DEAD_MAN;
    timeoutReason = "its server did not answer in time";
    recordDeadManGrace(active, untilNanos + topology.config().timing().deadManWorstCaseNanos());
    sendDeadManGrace(active, untilNanos, step);
  }

  private void sendDeadManGrace(LocalServerState active, long untilNanos, StepContext step) {
    long id = commandRouter.begin(command, step, this::onGraceResult);
    step.emit(new SiteCommand.SetDeadManGrace(topology.name(), active.address, id, untilNanos));
  }

  /**
   * Handles a server's reply to extending or revoking the dead-man grace period for a restart, and
   * schedules a retry on failure. The process may exit once the extension has succeeded.
   */
  private void onGraceResult(SiteEvent.ChangeDone result, StepContext step) {
    if (phase == Phase.EXTENDING_DEAD_MAN) {
      if (!result.ok()) {
        timeoutReason = result.server() + ": " + result.detail();
        command.scheduleAt(step.nowNanos() + COMMAND_RETRY_NANOS);
      } else {
        phase = Phase.READY_TO_EXIT;
        journal(
            "KEPT",
            "%s%s: this site keeps epoch %d for %.1f s while the node restarts"
                .formatted(
                    restartRequest.requestedBy(),
                    restartRequest.reason().isEmpty() ? "" : ", " + restartRequest.reason(),
                    lease.entry().epoch(),
                    (lease.restartGraceDeadlineNanos() - step.nowNanos()) / 1e9),
            step);
      }
    } else if (!result.ok()) {
      command.scheduleAt(step.nowNanos() + COMMAND_RETRY_NANOS);
    } else {
      deadManGraceRevoked = true;
      command.scheduleAt(step.nowNanos());
    }
  }

  /** Marks the planned restart as failed, discards its pending command and journals the reason. */
  private void fail(String reason, StepContext step) {
    phase = Phase.FAILED;
    failure = reason;
    command.scheduleAt(step.nowNanos());
    command.abandon();
    journal("FAILED", reason, step);
  }

  // After the restart

  /** Ends a grace period, first on the servers and then in the lease store. */
  private void revokeGrace(StepContext step) {
    if (lease.entry().settings().restart().isEmpty() || !command.isDue(step.nowNanos())) {
      return;
    }
    boolean graceExpired = step.nowNanos() >= graceEndsAtNanos;
    if (deadManGraceRevoked || graceExpired) {
      command.scheduleAt(step.nowNanos() + PROPOSAL_RETRY_NANOS);
      graceEndsAtNanos = LeaseClock.NEVER;
      localPool.localServers().forEach(server -> server.deadMan.clearLockExtension());
      long unused = proposeGrace(Optional.empty(), step);
    } else {
      // If there is no ACTIVE server, it was also restarted and is about to be promoted.
      LocalServerState active = localPool.activeServer();
      if (active == null) {
        command.abandon();
        command.scheduleAt(step.nowNanos() + COMMAND_RETRY_NANOS);
      } else {
        command.scheduleAt(step.nowNanos() + COMMAND_TIMEOUT_NANOS);
        sendDeadManGrace(active, step.nowNanos(), step);
      }
    }
  }

  private void journal(String outcome, String reason, StepContext step) {
    step.emit(
        journal.journalEntry(
            JournalKind.RESTART,
            topology.localSite(),
            "",
            outcome,
            reason,
            restartRequest.requestedBy()));
  }
}
