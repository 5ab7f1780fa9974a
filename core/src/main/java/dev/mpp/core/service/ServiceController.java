package dev.mpp.core.service;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.RestartProgress;
import dev.mpp.core.event.RouterDirectory;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reachability.ReachAssessment;
import dev.mpp.core.service.lifecycle.PoolReloadValidator;
import dev.mpp.core.service.lifecycle.ProcessHandover;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.operator.ServiceRequestHandler;
import dev.mpp.core.service.operator.WriterObserver;
import dev.mpp.core.service.role.ServiceRole;
import dev.mpp.core.service.server.FenceReason;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PendingFence;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.switchover.LocalSwitchoverController;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Controls one service at one site by coordinating its pool state, lease, fences and promotions. It
 * is deterministic, and every decision comes with a one-sentence explanation. Event-loop thread
 * only.
 *
 * <p>These invariants hold for any order of late, lost or failed results:
 *
 * <ul>
 *   <li>A server is made writable only under a recently committed lease of this process.
 *   <li>From the fence budget before the lease expires, every server that may be writable has a
 *       {@link PendingFence} or a valid failsafe permit.
 *   <li>The lease is released only when no server can be writable.
 *   <li>The dead-man lock is never extended beyond what the lease allows.
 * </ul>
 *
 * <p>The service is evaluated after each of its events and at {@link #nextDeadlineNanos()}.
 */
public final class ServiceController implements RunningService {

  /** The evaluation interval while an operation is in progress. */
  private static final long BUSY_INTERVAL_NANOS = 20_000_000L;

  /** The evaluation interval while the in-sync set is changing or commits wait for an ACK. */
  private static final long SYNCING_INTERVAL_NANOS = 50_000_000L;

  /** The evaluation interval otherwise, which is precise enough for hold-downs and retries. */
  private static final long IDLE_INTERVAL_NANOS = 250_000_000L;

  /** The evaluation interval of a steady service; see {@link #deferEvaluationIfSteady}. */
  private static final long STEADY_INTERVAL_NANOS = 1_000_000_000L;

  private final ServiceContext context;
  private final ServiceComponents components;
  private final SiteConditions site;
  private boolean deferred;
  private long nextDeadlineNanos = Long.MIN_VALUE;

  /** Supplies the site-wide conditions that block a service. */
  public interface SiteBlockerSource {
    List<PromotionBlocker> blockersFor(ServiceController service, long nowNanos);
  }

  /** Creates the controller and its components, without sending any command. */
  public ServiceController(
      SiteSettings config,
      SiteSettings.Service service,
      PoolState restored,
      LeaseClock lease,
      CommandIds commandIds,
      SiteMaintenanceRegistry siteMaintenance,
      PersistentServerStates persistentStates,
      SiteBlockerSource siteBlockers,
      RouterDirectory routers,
      SiteConditions site) {
    this.site = site;
    context =
        ServiceContext.create(
            config, service, restored, lease, commandIds, siteMaintenance, persistentStates);
    components =
        new ServiceComponents(
            context, restored, nowNanos -> siteBlockers.blockersFor(this, nowNanos), routers, site);
  }

  /**
   * Applies reloaded settings.
   *
   * @param newSettings must satisfy {@link SiteSettings#canReloadTo} and have passed {@link
   *     PoolReloadValidator}
   */
  @Override
  public void applySettings(SiteSettings newSettings, long nowNanos) {
    List<ServerAddress> before = context.localPool().addresses();
    context.topology().reload(newSettings);
    context.directory().invalidateAll();
    context.localPool().reload();
    if (!before.equals(context.localPool().addresses())) {
      components.singleSite.onPoolChanged(before, nowNanos);
      components.riskTracker.onPoolChanged(before);
    }
    components.viewBuilder.invalidate();
  }

  /**
   * Returns this site's most recently evaluated role for the service, such as standby, promoting or
   * active.
   */
  public ServiceRole role() {
    return components.roleDecider.lastDecision().role();
  }

  /** Returns when the next evaluation is due if no event arrives. */
  @Override
  public long nextDeadlineNanos() {
    return nextDeadlineNanos;
  }

  /**
   * Releases a lease taken over from another instance, after that instance's own lease must have
   * expired.
   */
  public void releaseInheritedLease(long nowNanos) {
    components.roleDecider.beginRelease(
        "the lease belonged to another process of this site",
        nowNanos + context.topology().config().timing().claimWaitNanos());
  }

  /** Returns the current settings of the service. */
  @Override
  public SiteSettings.Service service() {
    return context.topology().service();
  }

  /** Returns the state of the service's local pool. */
  @Override
  public PoolState pool() {
    return context.localPool().pool();
  }

  /** Returns why the pool's servers make it FAIL, or empty if they do not. */
  public Optional<String> poolFailureReason() {
    return context.localPool().poolFailureReason();
  }

  /** Returns whether this site holds the lease and has been serving for at least five seconds. */
  public boolean isServingStably(long nowNanos) {
    return context.ownership().isServingStably(nowNanos);
  }

  /**
   * Records the servers that the site's other instance managed and that are missing from the local
   * configuration.
   */
  public void recordUnconfiguredServers(Set<ServerAddress> servers) {
    context.localPool().recordUnconfiguredServers(servers);
  }

  /** Returns the service's lease as this node sees it. */
  public LeaseClock lease() {
    return context.lease();
  }

  /** Returns the server state that survives a restart of MPP. */
  public PersistentServerStates persistentStates() {
    return context.persistentStates();
  }

  /** Returns the component that handles the start and exit of this process. */
  public ProcessHandover processHandover() {
    return components.processHandover;
  }

  /** Returns the component that tracks the other site in pair mode. */
  public PairPeerTracker pairPeer() {
    return components.pairPeer;
  }

  /** Returns the component that drains traffic for a switchover within this site. */
  public LocalSwitchoverController localSwitchover() {
    return components.localSwitchover;
  }

  /** Returns the traffic hold that this site requests for a planned switchover. */
  public Optional<TrafficHold> requestedHold(long nowNanos) {
    return components.trafficDrain.requestedHold(nowNanos);
  }

  @Override
  public boolean canChangeServers() {
    return true;
  }

  @Override
  public boolean canHoldLease() {
    return true;
  }

  @Override
  public boolean shouldRenewLease(long nowNanos) {
    return lease().holdsLease(nowNanos);
  }

  // Lifecycle

  @Override
  public void start(StepContext step) {
    processHandover().start(ProcessHandover.PredecessorState.NONE, step);
  }

  @Override
  public void leaveToOtherInstance(StepContext step) {
    processHandover().leaveToOtherInstance(step);
  }

  @Override
  public List<OperatorResult> findReloadObstacles(Optional<PoolConfig> newPool, long nowNanos) {
    return components.reloadValidator.findObstacles(newPool, nowNanos);
  }

  /**
   * Returns whether a restart costs the ACTIVE role unless the lease is kept for the next process.
   */
  public boolean needsLeaseAcrossRestart(long nowNanos) {
    return lease().holdsLease(nowNanos) && !processHandover().staysWritableUnattended(nowNanos);
  }

  /** Returns whether the lease store names this process as the holder, regardless of expiry. */
  public boolean isRecordedHolder() {
    SiteSettings config = context.topology().config();
    return lease().entry().isHeldBy(config.localSite(), config.incarnation());
  }

  @Override
  public void beginRestart(SiteEvent.OperatorRestart request, StepContext step) {
    if (needsLeaseAcrossRestart(step.nowNanos())
        && processHandover().restartObstacle(step.nowNanos()).isEmpty()) {
      processHandover().beginRestart(request, step);
    }
  }

  @Override
  public void cancelRestart() {
    processHandover().cancelRestart();
  }

  @Override
  public RestartProgress restartProgress(long nowNanos) {
    ProcessHandover handover = processHandover();
    if (handover.staysWritableUnattended(nowNanos)) {
      return new RestartProgress.WritableUnattended();
    }
    if (handover.isReadyToExit()) {
      return new RestartProgress.LeaseKept();
    }
    if (!isRecordedHolder()) {
      return new RestartProgress.NoLease();
    }
    return handover.isKeepingLease()
        ? new RestartProgress.Pending()
        : new RestartProgress.Failed(
            handover
                .restartFailure()
                .orElse("this site holds the lease but cannot keep it across a restart right now"));
  }

  // Events

  @Override
  public void onPollResult(SiteEvent.ServiceEvent poll, StepContext step) {
    handle(poll, step);
  }

  @Override
  public List<OperatorResult> handleRequest(
      SiteEvent.ServiceRequest request, boolean dryRun, StepContext step) {
    return components.operatorCommands.handle(request, dryRun, step);
  }

  /** See {@link ServiceRequestHandler#wouldFence}. */
  public boolean wouldFence(SiteEvent.ServiceRequest request, StepContext scratchStep) {
    boolean drainsFirst =
        request instanceof SiteEvent.OperatorActivate
            && components.trafficDrain.isRequired(scratchStep.nowNanos());
    return !drainsFirst && components.operatorCommands.wouldFence(request, scratchStep);
  }

  /**
   * Passes a poll, command result or other event to the responsible component. The caller runs
   * {@link #evaluate} afterwards.
   */
  public void handle(SiteEvent.ServiceEvent event, StepContext step) {
    switch (event) {
      case SiteEvent.PollSucceeded e -> components.pollHandler.onPollSucceeded(e, step);
      case SiteEvent.PollFailed e -> components.pollHandler.onPollFailed(e, step);
      case SiteEvent.FenceDone e -> {
        components.fencing.onFenceDone(e, step);
        components.formerWriterFencer.onFenceDone(e, step);
        components.unloggedWrites.onFenceDone(e, step);
      }
      case SiteEvent.RemoteServerChecked e -> {
        components.formerWriterFencer.onServerChecked(e, step);
        components.permitExpiry.onServerChecked(e, step);
        components.unloggedWrites.onServerChecked(e, step);
      }
      case SiteEvent.HookDone e -> components.fencing.onHookDone(e, step);
      case SiteEvent.PrepareDone e -> components.promotionCoordinator.onPrepareDone(e, step);
      case SiteEvent.MakeWritableDone e ->
          components.promotionCoordinator.onMakeWritableDone(e, step);
      case SiteEvent.ChangeDone e -> context.commandRouter().deliver(e, step);
      case SiteEvent.UnattendedWriterRestored e -> components.singleSite.restoreReplicaList(e);
      case SiteEvent.SwitchoverHazardsChanged e -> {
        components.switchoverController.recordIncompatibleTargets(e.reasonsBySite());
        components.candidates.blockFailbackTo(e.servers());
      }
      // The site restores it into the shared persistent states.
      case SiteEvent.ServerStateRestored _, SiteEvent.ClusterHistoryRestored _ -> {}
      case SiteEvent.OverrideRestored _ -> components.operatorCommands.syncPauseAndOverrides(step);
      case SiteEvent.ServerRepaired e ->
          context.journal().append(step, JournalKind.REPAIR, e.server(), "", e.description());
      case SiteEvent.SplitBrainDetected e -> components.pairPeer.onSplitBrain(e, step);
    }
  }

  /**
   * Informs the components of a command that the lease store has accepted or refused, and journals
   * accepted commands unless the log is being replayed.
   *
   * @param proposedLocally whether this process proposed the command
   */
  public void onLeaseCommandApplied(
      LeaseCommand command, LeaseCommandResult outcome, boolean proposedLocally, StepContext step) {
    boolean accepted = outcome instanceof LeaseCommandResult.Accepted;
    if (proposedLocally && command instanceof LeaseCommand.SetInSyncSites update) {
      components.promotionState.onInSyncSetResult(update.origin().sequence(), outcome);
      if (accepted) {
        components.inSyncSet.onOwnUpdateAccepted(update);
      }
    }
    if (proposedLocally && command instanceof LeaseCommand.Handover handover) {
      components.switchoverController.onHandoverResult(handover.origin().sequence(), outcome, step);
    }
    if (proposedLocally && accepted && command.requestsNewEpoch()) {
      components.promotionGate.requireNewPolls(step.nowNanos());
      context.localPool().pollAll(0, step);
    }
    if (proposedLocally && accepted && command instanceof LeaseCommand.Claim) {
      components.formerWriterFencer.onClaimGranted(step);
    }
    if (proposedLocally && accepted && command instanceof LeaseCommand.ConfirmActive) {
      context.ownership().recordActiveConfirmed(step.nowNanos());
    }
    if (accepted && context.lease().isCaughtUp()) {
      LeaseEntry entry = context.lease().entry();

      context
          .journal()
          .append(
              step,
              JournalKind.LEASE_STORE,
              command.origin().site(),
              command.journalName(),
              "epoch %d, holder %s, in sync %s%s"
                  .formatted(
                      entry.epoch(),
                      entry.holder().map(SiteId::name).orElse("none"),
                      entry.inSyncSites(),
                      entry
                          .paused()
                          .map(
                              paused ->
                                  ", paused by " + paused.requestedBy() + ": " + paused.reason())
                          .orElse("")));
    }
  }

  // Evaluation

  @Override
  public void evaluate(StepContext step) {
    long nowNanos = step.nowNanos();
    PoolHealth health = currentPoolHealth(nowNanos);
    ReachAssessment reach = site.reach(this);
    components.isolation.update(reach, service(), nowNanos);
    runSteps(health, step);
    if (site.isEvaluationSelective()
        && health.ok()
        && reach.level() == ReachAssessment.Level.SUFFICIENT) {
      deferEvaluationIfSteady(nowNanos);
    }
  }

  private PoolHealth currentPoolHealth(long nowNanos) {
    return site.stepDownReason()
        .filter(
            _ ->
                !processHandover().isKeepingLease()
                    && !processHandover().staysWritableUnattended(nowNanos))
        .or(
            () ->
                poolFailureReason()
                    .or(pairPeer()::poolFailureReason)
                    .map(reason -> new PoolHealth(false, reason)))
        .or(
            () ->
                site.configurationConflict(this, nowNanos)
                    .map(blocker -> new PoolHealth(false, blocker.description())))
        .orElseGet(() -> site.poolHealth(this, site.isDisconnected(nowNanos)));
  }

  /**
   * Performs all work that is due. The steps are those of "Service evaluation" in
   * docs/architecture.md, and fencing always precedes promotion.
   *
   * @param currentHealth the pool's health from the checkpoints, peers and servers, before any
   *     hold-down
   */
  private void runSteps(PoolHealth currentHealth, StepContext step) {
    deferred = false;
    reviewWriters(step);
    trackTransactions(step);
    assessPool(currentHealth, step);
    context.ownership().recordUnmanaging(components.unmanageController.advance(step));
    if (context.ownership().isUnmanaging()) {
      leaveServersUnchanged(step);
      return;
    }
    advancePlannedChanges(step);
    fence(step);
    promote(step);
    maintainLease(step);
    protectWrites(step);
    anticipateFailover(step);
    reconcileReplicas(step);
    publishDecision(step);
  }

  /** Updates which server may be writable already, and which may become the first ACTIVE one. */
  private void reviewWriters(StepContext step) {
    components.forcedTakeover.expireForcedTakeover(step);
    components.giveBack.update(step);
    components.failsafe.update(step);
    components.permitExpiry.update(step);
    components.writerOverlap.update(step);
    components.processHandover.fenceAtStartupIfDue(step);
    components.poolDriver.evaluateFirstActive(step);
  }

  /** Updates which transactions each server has. */
  private void trackTransactions(StepContext step) {
    components.unknownAcks.update(step);
    components.writeEvidence.update(step);
    components.positionTracker.update(step);
    components.unloggedWrites.update(step);
    components.gtidReuse.update(step);
    components.riskTracker.exchangeRiskNotifications(step);
    components.lossReporter.update(step);
  }

  /** Decides whether the pool may serve, and tracks an unresolved split brain. */
  private void assessPool(PoolHealth currentHealth, StepContext step) {
    context
        .localPool()
        .recordPoolHealth(components.holdDown.applyPoolHoldDown(currentHealth, step));
    components.pairPeer.detectServiceGap(step.nowNanos());
    components.splitBrain.update(
        context.localPool().pool(), server -> isReconciled(server, step.nowNanos()), step);
  }

  /** Replaces all later steps during {@code mpp service release}. */
  private void leaveServersUnchanged(StepContext step) {
    components.localSwitchover.cancel("the service is being released", step);
    components.deadManLocks.renewDeadManLock(step);
    components.roleDecider.refreshDecision(step);
    components.viewBuilder.invalidate();
    nextDeadlineNanos = step.nowNanos() + BUSY_INTERVAL_NANOS;
  }

  /** Applies pauses and overrides, and advances switchovers, all of which can require a fence. */
  private void advancePlannedChanges(StepContext step) {
    components.operatorCommands.syncPauseAndOverrides(step);
    if (components.processHandover.isKeepingLease()) {
      components.localSwitchover.cancel("this node is restarting", step);
    } else {
      components.localSwitchover.advance(step);
    }
    if (components.processHandover.mayRelease(step.nowNanos())) {
      components.switchoverController.advance(step);
    }
    components.plannedStops.advance(step);
  }

  /** Fences the servers that must not be writable, and retries unverified fences. */
  private void fence(StepContext step) {
    components.formerWriterFencer.update(step);
    if (components.formerWriterFencer.delaysPromotion()) {
      // The candidates are still receiving, so their polls do not show their final positions.
      components.promotionGate.requireNewPolls(step.nowNanos());
    }
    Optional<FenceReason> reason = components.fencing.updateFenceReason(step.nowNanos());
    components.writePermission.update(reason, step);
    if (reason.isPresent()) {
      components.fencing.fenceWriters(reason.get(), step);
    }
    components.singleSite.awaitUnattendedWriters(step);
    components.fencing.advancePendingFences(step);
  }

  /** Promotes a server, or makes a server ACTIVE that is already writable. */
  private void promote(StepContext step) {
    components.promotionCoordinator.advancePromotion(step);
    components.adoptionCoordinator.advanceAdoption(step);
    if (components.adoptionCoordinator.resumeDiscoveredWriter(step)) {
      components.processHandover.cancelStartupFence();
    }
  }

  /** Renews the dead-man lock, and claims, confirms, extends or releases the lease. */
  private void maintainLease(StepContext step) {
    components.deadManLocks.renewDeadManLock(step);
    components.processHandover.advanceRestart(step);
    components.roleDecider.decideAndPropose(
        components.processHandover.mayRelease(step.nowNanos()), step);
  }

  /** Keeps the ACTIVE server's commits replicated, and the server able to outlive this process. */
  private void protectWrites(StepContext step) {
    components.singleSite.renewReplicaList(step);
    components.inSyncController.update(
        components.promotionQueue.awaitsSemiSyncReplicaStop(),
        components.promotionCoordinator.findReplicaToStop(step),
        step);
    // After the in-sync set has been checked against the poll that shows the stall.
    components.stallFailover.update(step);
    LocalServerState activeServer = context.localPool().activeServer();
    components.strictMode.update(
        activeServer != null
            && components.inSyncController.hasInSyncReplica(activeServer, step.nowNanos()),
        step);
    components.failsafeController.update(step);
    components.heartbeatRepair.update(step);
  }

  /** Starts an automatic switchover, and polls sooner where a failover may depend on the result. */
  private void anticipateFailover(StepContext step) {
    components.switchoverController.startAutomaticSwitchoverIfDue(
        context.ownership().isServingStably(step.nowNanos()), step);
    components.crashDetector.update(step);
    components.pollHandler.pollQuicklyIfAwaited(step);
  }

  /** Brings each replica to its desired replication, and returns repaired servers to service. */
  private void reconcileReplicas(StepContext step) {
    components.replication.reconcile(step);
    components.holdDown.recoverProvenServers(step);
    components.giveBack.recoverLastWriter(step);
  }

  /** Updates what routers, peers and operators see, and schedules the next evaluation. */
  private void publishDecision(StepContext step) {
    components.trafficDrain.releaseIfDue(step);
    components.roleDecider.refreshDecision(step);
    if (!context.ownership().hasServed() && role() instanceof ServiceRole.Active) {
      // An inherited role was confirmed by the previous process and is not confirmed again.
      context.ownership().markServing(step.nowNanos());
    }
    components.writerObserver.update(step);
    components.viewBuilder.invalidate();
    nextDeadlineNanos = computeNextDeadline(step.nowNanos());
  }

  /**
   * Defers the next time-driven evaluation by up to a second if the service is healthy and no
   * operation is in progress. Never defers it beyond the instant at which this site must fence or
   * may claim. Call directly after {@link #runSteps}. See docs/architecture.md.
   */
  private void deferEvaluationIfSteady(long nowNanos) {
    LeaseClock lease = context.lease();
    if (nextDeadlineNanos - nowNanos < IDLE_INTERVAL_NANOS
        || !lease.isCaughtUp()
        || !lease.entry().serving()
        || lease.entry().switchover().isPresent()
        || !areAllServersHealthy()) {
      return;
    }
    long steadyUntilNanos = nowNanos + STEADY_INTERVAL_NANOS;
    if (role() instanceof ServiceRole.Active && isServingStably(nowNanos)) {
      deferred = true;
      nextDeadlineNanos = Math.min(nextDeadlineNanos, steadyUntilNanos);
    } else if (role() instanceof ServiceRole.Standby && !lease.isClaimable(nowNanos)) {
      deferred = true;
      nextDeadlineNanos = Math.min(lease.claimableSinceNanos(), steadyUntilNanos);
    }
  }

  /** Makes the next evaluation due now. */
  @Override
  public void requestEvaluation(long nowNanos) {
    nextDeadlineNanos = Math.min(nextDeadlineNanos, nowNanos);
  }

  /**
   * Handles an applied lease renewal by only extending the dead-man lock, if the evaluation is
   * deferred and not yet due.
   *
   * @return false if the caller must {@link #evaluate} the service instead
   */
  @Override
  public boolean tryHandleRenewal(StepContext step) {
    if (!deferred || step.nowNanos() >= nextDeadlineNanos) {
      return false;
    }
    components.deadManLocks.renewDeadManLock(step);
    return true;
  }

  /** Whether a server is the ACTIVE server, or a healthy replica without errant transactions. */
  private boolean isReconciled(PoolState.Server server, long nowNanos) {
    LocalServerState localState = context.localPool().localServer(server);
    return server.state() == ServerState.ACTIVE
        ? context.lease().canActAsHolder(nowNanos)
        : server.state() == ServerState.STANDBY
            && !localState.divergence.isErrant()
            && localState.errantDetector.isClean();
  }

  /**
   * Returns the monotonic time in nanoseconds at which the service must be evaluated again if no
   * event arrives.
   */
  private long computeNextDeadline(long nowNanos) {
    boolean busy =
        components.promotionState.hasPromotionOrAdoption()
            || components.formerWriterFencer.delaysPromotion()
            || context.localPool().hasPendingFenceOrUnfence()
            || context.ownership().isReleasing()
            || components.promotionQueue.isWaitingForTransactions()
            || components.unknownAcks.isChecking()
            || context.ownership().switchoverPhase() != SwitchoverPhase.NONE
            || components.localSwitchover.isDraining()
            || components.holdDown.isPoolHeldDown()
            || components.processHandover.isRestartInProgress()
            || components.discovery.isDiscovering();
    if (busy) {
      return nowNanos + BUSY_INTERVAL_NANOS;
    }
    if (context.lease().canActAsHolder(nowNanos)) {
      long fenceAtNanos =
          context.lease().validUntilNanos()
              - context.topology().config().timing().fenceBudgetNanos();
      long intervalNanos =
          isQuiescent(nowNanos)
              ? context.topology().service().pollIntervalNanos()
              : IDLE_INTERVAL_NANOS;
      return Math.min(
          fenceAtNanos,
          nowNanos
              + (components.inSyncController.needsQuickEvaluation()
                  ? SYNCING_INTERVAL_NANOS
                  : intervalNanos));
    }
    if (context.lease().holdsLease(nowNanos) || context.lease().isClaimable(nowNanos)) {
      // An ineligible site becomes eligible only through a poll or view, which triggers an
      // evaluation.
      return nowNanos
          + (context.lease().holdsLease(nowNanos) || components.roleDecider.mayClaimSoon(nowNanos)
              ? BUSY_INTERVAL_NANOS
              : IDLE_INTERVAL_NANOS);
    }
    return context.lease().isCaughtUp()
        ? Math.min(context.lease().claimableSinceNanos(), nowNanos + IDLE_INTERVAL_NANOS)
        : nowNanos + IDLE_INTERVAL_NANOS;
  }

  /**
   * Returns whether the site is serving stably with all servers healthy, so that polls and renewals
   * trigger enough evaluations.
   */
  private boolean isQuiescent(long nowNanos) {
    return areAllServersHealthy() && isServingStably(nowNanos);
  }

  private boolean areAllServersHealthy() {
    for (LocalServerState server : context.localPool().localServers()) {
      if (server.health.healthySinceNanos() == LeaseClock.NEVER) {
        return false;
      }
    }
    return true;
  }

  // Status

  /** Returns the current role and its reason in one sentence. */
  @Override
  public String summary(long nowNanos) {
    return components.viewBuilder.summary(components.roleDecider.lastDecision(), nowNanos);
  }

  /** See {@link WriterObserver#facts}. */
  public Optional<WriterFacts> writerFacts(
      ReachAssessment expectedReach, boolean fenceAnnounced, long nowNanos) {
    return components.writerObserver.facts(
        expectedReach, processHandover().isRestartInProgress(), fenceAnnounced, nowNanos);
  }

  /** Returns whether this site reports that it could take over from another site. */
  public boolean isReadyToTakeOver(long nowNanos) {
    boolean fencing =
        role() instanceof ServiceRole.SteppingDown
            && context.localPool().hasPendingFenceOrUnfence();
    return !fencing
        && components.pairPeer.claimBlocker().isEmpty()
        && components.eligibility.reportedEligibility(nowNanos).eligible();
  }

  /**
   * Returns the pool view for peers and operators.
   *
   * @param skippedPolls the number of skipped polls by server
   */
  @Override
  public PoolView view(long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    return components.viewBuilder.view(
        components.roleDecider.lastDecision(),
        () -> components.eligibility.siteBlockers(nowNanos),
        nowNanos,
        skippedPolls);
  }
}
