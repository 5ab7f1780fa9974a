package dev.mpp.core.site;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.ServiceHandler;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reachability.AddressHealth;
import dev.mpp.core.reachability.ReachAssessment;
import dev.mpp.core.service.ServiceController;
import dev.mpp.core.service.role.ServiceRole;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Makes every decision of one site by turning events into commands. It is deterministic: the caller
 * supplies the monotonic time, and it performs no I/O and starts no threads. Event-loop thread
 * only.
 */
public final class SiteController {
  private static final String SITE_NOT_CONFIGURED_MESSAGE =
      " uses an mpp.yml that does not list this site, and may be accepting writes";

  private static final String SITE_NOT_CONFIGURED_REMEDY =
      "if that site was bootstrapped without this one, stop MPP here and leave it"
          + " stopped (docs/runbooks/permanent-quorum-loss.md); otherwise correct that file";

  /** The granularity of time-driven evaluations, far below every lease timing. */
  private static final long SWEEP_INTERVAL_NANOS = 5_000_000L;

  /**
   * With more services than this, evaluation is selective: only ticks check deadlines, a peer's
   * view affects only the services whose pool changed, and a lease renewal does not trigger the
   * evaluation of a steady service.
   */
  private static final int FEW_SERVICES = 8;

  private final CheckpointTracker checkpoints;
  private final ServiceRegistry services;
  private final LeaseStoreClient leaseStore;
  private final ProcessLifecycle process;
  private final LeaseStoreRequestHandler leaseStoreRequests;
  private final TrafficHoldTracker holds;
  private final RequestAnnouncements announcements;
  private final ServiceAddressTracker addresses;

  /** The status of the pair; empty outside pair mode. */
  private Optional<PairSnapshot> pair = Optional.empty();

  private @Nullable Map<ServiceName, Long> reportedReach;
  private long lastSweepAtNanos = LeaseClock.NEVER;
  private boolean wasDisconnected;
  private boolean started;
  private boolean alwaysSelective;

  /**
   * Whether an event since the last check may have switched a service between managed and observed.
   */
  private boolean managementCheckDue = true;

  /**
   * Creates the controller.
   *
   * @param restored the persisted pool states; a service without one starts UNKNOWN
   * @param inheritedLeases the leases that the previous process kept for a planned restart
   */
  public SiteController(
      SiteSettings config,
      CheckpointTracker checkpoints,
      Map<ServiceName, PoolState> restored,
      Map<ServiceName, InheritedLease> inheritedLeases,
      long nowNanos) {
    this.checkpoints = checkpoints;
    services =
        new ServiceRegistry(
            config, restored, inheritedLeases, this::siteBlockers, new Conditions(), nowNanos);
    leaseStore = new LeaseStoreClient(services, nowNanos);
    process = new ProcessLifecycle(services, leaseStore);
    leaseStoreRequests = new LeaseStoreRequestHandler(services);
    holds = new TrafficHoldTracker(services);
    announcements = new RequestAnnouncements(services, process);
    addresses = new ServiceAddressTracker(config.localSite(), services.peers);
  }

  /** Handles one event and all work that is due, and returns the commands to execute. */
  public List<SiteCommand> handle(SiteEvent event, long nowNanos) {
    if (process.exiting) {
      return List.of();
    }
    StepContext step =
        new StepContext(
            nowNanos,
            services.peers,
            () -> leaseStore.nextOrigin(nowNanos),
            leaseStore::viewCreatedAtNanos);
    if (!started) {
      started = true;
      services.start(step);
    }
    if (services.election != null) {
      services.election.tick(nowNanos);
    }
    announcements.onEvent(event);
    boolean affectsAll = dispatch(event, step);
    affectsAll |= services.resumeInheritedLeases(step);
    affectsAll |= process.updateActingRole(step);
    managementCheckDue |= affectsAll || !event.isRoutine();
    if (!services.isInControl(nowNanos)) {
      services.affected.clear();
      if (process.isRestartPending() && !services.isActing()) {
        process.advanceExit(step); // A passive instance has no leases to keep or release.
      }
      leaseStore.proposeHeartbeatIfDue(step);
      return step.commands();
    }
    boolean disconnected = isDisconnected(nowNanos);
    affectsAll |= leaseStore.pollCaughtUpChanged();
    if (managementCheckDue) {
      managementCheckDue = false;
      affectsAll |= services.applyManagementChanges(step);
    }
    evaluateManagedServices(affectsAll, event instanceof SiteEvent.Tick, disconnected, step);
    reportReachIfChanged(event, step);
    evaluateMonitoredServices(affectsAll, step);
    services.proposeObserved(step);
    leaseStoreRequests.repeatLostAdoptions(step);
    leaseStore.takeOverFromRemovedInstance(step);
    leaseStore.proposeHeartbeatIfDue(step);
    process.advanceExit(step);
    return step.commands();
  }

  /**
   * Evaluates the services that the current event affects and those whose deadline has passed.
   *
   * @param affectsAll whether to evaluate every service
   * @param tick whether the event is a timer tick
   * @param disconnected whether this site has lost contact with the other sites
   */
  private void evaluateManagedServices(
      boolean affectsAll, boolean tick, boolean disconnected, StepContext step) {
    boolean all = affectsAll || disconnected != wasDisconnected;
    wasDisconnected = disconnected;
    if (!all) {
      services.affected.forEach(controller -> controller.evaluate(step));
    }
    // A tick at which nothing is due must not postpone the next sweep.
    boolean maySweep = tick ? step.nowNanos() >= nextDeadlineNanos() : hasFewServices();
    if (all || (maySweep && step.nowNanos() >= lastSweepAtNanos + SWEEP_INTERVAL_NANOS)) {
      lastSweepAtNanos = step.nowNanos();
      for (ServiceController controller : services.managed.values()) {
        if (all || step.nowNanos() >= controller.nextDeadlineNanos()) {
          controller.evaluate(step);
        }
      }
    }
    services.affected.clear();
  }

  private void evaluateMonitoredServices(boolean affectsAll, StepContext step) {
    for (RunningService service : services.monitored.values()) {
      if (affectsAll) {
        service.requestEvaluation(step.nowNanos());
      }
      if (step.nowNanos() >= service.nextDeadlineNanos()) {
        service.evaluate(step);
      }
    }
  }

  /**
   * Uses selective evaluation regardless of the number of services, so that a small simulation can
   * check it.
   */
  public void forceSelectiveEvaluation() {
    alwaysSelective = true;
  }

  private boolean hasFewServices() {
    return !alwaysSelective && services.managed.size() <= FEW_SERVICES;
  }

  /**
   * Passes the event to the component that handles it.
   *
   * @return whether it may affect every service; otherwise the affected ones are in {@link
   *     ServiceRegistry#affected}
   */
  private boolean dispatch(SiteEvent event, StepContext step) {
    switch (event) {
      case SiteEvent.Tick tick -> {}
      case SiteEvent.LeaseCommandApplied applied -> {
        leaseStore.onCommandApplied(applied, step);
        return services.siteMaintenance.updateFrom(applied.newState());
      }
      case SiteEvent.LeaseStoreRestored restored -> {
        boolean unused = services.siteMaintenance.updateFrom(restored.state());
        leaseStore.onSnapshotRestored(restored.state(), step.nowNanos());
        return true;
      }
      case SiteEvent.PollSucceeded e -> services.dispatchPoll(e, step);
      case SiteEvent.PollFailed e -> services.dispatchPoll(e, step);
      case SiteEvent.InstanceLinkChanged link ->
          instanceElection().ifPresent(election -> election.setLinkUp(link.up()));
      case SiteEvent.InstanceHeartbeatReceived received ->
          process.onInstanceHeartbeat(received.state(), step);
      case SiteEvent.OperatorInstanceHandover e -> process.handOver(e, step);
      case SiteEvent.DryRun e -> dryRun(e.request(), step);
      case SiteEvent.Announce e -> announcements.announce(e.request(), step, scratchStep(step));
      case SiteEvent.OperatorRestart e -> {
        process.handleRestart(e, step);
        return true;
      }
      case SiteEvent.CheckpointResult result -> {
        return checkpoints.recordResult(result) || checkpoints.isPairMode();
      }
      case SiteEvent.PeerViewReceived received -> {
        return recordPeerView(received.view(), step);
      }
      case SiteEvent.PeerLinkChanged link -> {
        return peer(link.peer()).updateLink(link.up(), link.rttMicros()) || hasFewServices();
      }
      case SiteEvent.PeerHandshakeChanged handshake -> {
        peer(handshake.peer()).handshakeFailure = handshake.failure();
        return false;
      }
      case SiteEvent.RejectedByPeer rejection -> {
        // A reachable peer that rejects this node has a second instance with an older file.
        boolean isNew =
            step.reachablePeer(rejection.peer()).isEmpty()
                && !rejection.equals(peer(rejection.peer()).rejection);
        if (isNew) {
          peer(rejection.peer()).rejection = rejection;
          // This journal entry is the only notice on a witness.
          String message = "it" + SITE_NOT_CONFIGURED_MESSAGE + ": " + SITE_NOT_CONFIGURED_REMEDY;
          step.emit(
              AppendJournalBuilder.builder()
                  .service("")
                  .type(JournalKind.SAFETY_CHECK)
                  .subject(rejection.peer().name())
                  .epoch(0)
                  .message(message)
                  .build());
        }
        return isNew;
      }
      case SiteEvent.ShutdownRequested shutdown -> {
        process.beginShutdown(shutdown.reason(), step);
        return true;
      }
      case SiteEvent.ServiceRequest e -> services.dispatchRequest(e, false, step);
      case SiteEvent.ServiceEvent e -> services.dispatchEvent(e, step);
      case SiteEvent.PairChanged e -> {
        pair = Optional.of(e.snapshot());
        services.peerNotAcknowledging = !e.snapshot().peerAcknowledging();
        services
            .managed
            .values()
            .forEach(controller -> controller.pairPeer().onPairChanged(e.snapshot(), step));
        return true;
      }
      case SiteEvent.AddressProbesConfigured e ->
          addresses.configure(e.service(), e.hosts(), e.suspension());
      case SiteEvent.AddressProbed e -> {
        if (addresses.record(e.service(), e.result(), step.nowNanos())) {
          step.emit(new SiteCommand.PublishSnapshot());
          return hasFewServices();
        }
      }
      case SiteEvent.RoutersChanged e -> {
        services.routers.recordLocalRouters(e.reports());
        return hasFewServices();
      }
      case SiteEvent.OperatorManage e -> leaseStoreRequests.changeManagement(e, step);
      case SiteEvent.SettingsChanged e -> {
        reloadSettings(e, step);
        return true;
      }
      case SiteEvent.LeaseStoreRequest e -> leaseStoreRequests.handle(e, false, step);
    }
    return false;
  }

  /**
   * Records a peer's view and requests an evaluation of each service whose pool at that peer has
   * changed. The next tick evaluates those services, so that a stream of views cannot crowd out
   * other events.
   *
   * @return whether every service must be evaluated
   */
  private boolean recordPeerView(SiteView view, StepContext step) {
    PeerState peer = services.peers.get(view.site());
    if (peer == null) {
      return true;
    }
    SiteView previous = step.reachablePeer(view.site()).flatMap(PeerState::view).orElse(null);
    peer.recordView(view, step.nowNanos());
    peer.view()
        .ifPresent(
            newest ->
                checkpoints.recordPeerView(
                    newest,
                    step.earliestViewTimeNanos(peer, services.config.localSite()),
                    step.nowNanos()));
    if (hasFewServices() || previous == null) {
      return true;
    }
    SiteView current = peer.view().orElseThrow();
    if (!previous.incarnation().equals(current.incarnation())
        || previous.reach() != current.reach()
        || previous.pools().size() != current.pools().size()) {
      return true;
    }
    for (int i = 0; i < current.pools().size(); i++) {
      PoolView before = previous.pools().get(i);
      PoolView after = current.pools().get(i);
      if (!Objects.equals(before, after)) {
        if (!before.service().equals(after.service())) {
          return true;
        }
        if (services.running.get(after.service()) instanceof RunningService service) {
          service.requestEvaluation(step.nowNanos());
        }
      }
    }
    return false;
  }

  private void reloadSettings(SiteEvent.SettingsChanged change, StepContext step) {
    List<OperatorResult> obstacles =
        services.config.canReloadTo(change.settings())
            ? services.findReloadObstacles(change.settings(), isDisconnected(step.nowNanos()), step)
            : List.of(
                OperatorResult.refused(
                    "these settings cannot be changed while the node is running", "restart MPP"));
    if (!obstacles.isEmpty()) {
      step.emit(new SiteCommand.ReplyToOperator(obstacles));
    } else if (change.dryRun()) {
      step.emit(new SiteCommand.ReplyToOperator(OperatorResult.done("all preconditions are met")));
    } else {
      services.applySettings(change.settings(), leaseStore.state, step);
      checkpoints.setCheckpoints(
          change.checkpoints().stream().map(CheckpointTracker.Spec::of).toList());
      step.emit(
          new SiteCommand.ReplyToOperator(OperatorResult.done("the new settings were applied")));
      step.emit(new SiteCommand.PublishSnapshot());
    }
  }

  /**
   * Evaluates an operator command by its normal rules in a separate context, and discards all
   * commands except the reply.
   */
  private void dryRun(SiteEvent request, StepContext step) {
    StepContext scratchStep = scratchStep(step);
    switch (request) {
      case SiteEvent.ServiceRequest e -> services.dispatchRequest(e, true, scratchStep);
      case SiteEvent.LeaseStoreRequest e -> leaseStoreRequests.handle(e, true, scratchStep);
      case SiteEvent.OperatorInstanceHandover e ->
          scratchStep.emit(
              new SiteCommand.ReplyToOperator(process.previewHandover(step.nowNanos())));
      case SiteEvent.OperatorRestart e ->
          scratchStep.emit(
              new SiteCommand.ReplyToOperator(process.previewRestart(e, step.nowNanos())));
      default ->
          scratchStep.emit(
              new SiteCommand.ReplyToOperator(
                  OperatorResult.refused("this command does not support a dry run")));
    }
    scratchStep.commands().stream()
        .filter(SiteCommand.ReplyToOperator.class::isInstance)
        .forEach(step::emit);
  }

  /** Returns a context for the same instant whose commands are not executed. */
  private StepContext scratchStep(StepContext step) {
    CommandOrigin unusedOrigin =
        new CommandOrigin(services.config.localSite(), services.config.incarnation(), 0);
    return new StepContext(
        step.nowNanos(), services.peers, () -> unusedOrigin, step::viewCreatedAtNanos);
  }

  // Site-wide blockers

  /**
   * Returns whether the site has had no quorum for longer than a lease or, in pair mode, has lost
   * contact with its peer.
   */
  private boolean isDisconnected(long nowNanos) {
    return checkpoints.isPairMode()
        ? pair.map(PairSnapshot::disconnected).orElse(false)
        : nowNanos > leaseStore.quorumLossDeadlineNanos();
  }

  /**
   * Returns a blocker if another site's {@code mpp.yml} lets it promote this service's servers
   * under a different lease. A serving site is blocked only if that site has an ACTIVE server, so
   * that one wrong file does not stop the service.
   */
  private Optional<PromotionBlocker> findConfigurationConflict(
      SiteSettings.Service service, long nowNanos) {
    for (PeerState peer : services.peers.values()) {
      boolean peerHasActive = peer.rejection != null && peer.rejection.peerHasActive();
      boolean mismatched =
          peer.rejection != null || (peer.isLinkUp() && peer.pool(service.name()).isEmpty());
      List<ServerAddress> servers = mismatched ? service.pools().get(peer.site) : null;
      Optional<PromotionBlocker> conflict =
          servers == null ? Optional.empty() : findConflictWith(peer, servers);
      if (conflict.isPresent()
          && (peerHasActive
              || !lease(service.name()).holdsLease(nowNanos)
              || !lease(service.name()).entry().serving())) {
        return conflict;
      }
    }
    return Optional.empty();
  }

  private static Optional<PromotionBlocker> findConflictWith(
      PeerState peer, List<ServerAddress> servers) {
    SiteId site = peer.site;
    if (peer.rejection != null) {
      return Optional.of(
          new PromotionBlocker(
              PromotionBlocker.Kind.POOL_FAIL,
              site + SITE_NOT_CONFIGURED_MESSAGE,
              SITE_NOT_CONFIGURED_REMEDY
                  + ". Restarting this node clears this protection and may cause split brain"));
    }
    Remedy remedy =
        Remedy.of("use the same service name in every mpp.yml:", mpp("config diff"))
            .then("restart each node where it changes");
    return peer.view().stream()
        .flatMap(view -> view.pools().stream())
        .filter(
            pool -> pool.servers().stream().anyMatch(server -> servers.contains(server.address())))
        .map(pool -> site + " has servers of this service under the name " + pool.service())
        .map(message -> new PromotionBlocker(PromotionBlocker.Kind.POOL_FAIL, message, remedy))
        .findFirst();
  }

  /**
   * Returns all site-wide conditions that block the service, not only the one that determines its
   * pool health.
   */
  private List<PromotionBlocker> siteBlockers(ServiceController controller, long nowNanos) {
    List<PromotionBlocker> blockers = new ArrayList<>();
    process.stepDownReason.ifPresent(
        stopping ->
            blockers.add(
                new PromotionBlocker(
                    PromotionBlocker.Kind.STOPPING, stopping.reason(), "start the node again")));
    Remedy repair = Remedy.of("repair its servers:", mpp("status"));
    controller
        .poolFailureReason()
        .ifPresent(
            reason ->
                blockers.add(
                    new PromotionBlocker(PromotionBlocker.Kind.POOL_FAIL, reason, repair)));
    Remedy reconnectRemedy =
        Remedy.of("this clears when the other site is reachable again:", MppCommand.LIST_SITES);
    controller
        .pairPeer()
        .poolFailureReason()
        .ifPresent(
            reason ->
                blockers.add(
                    new PromotionBlocker(
                        PromotionBlocker.Kind.POOL_FAIL, reason, reconnectRemedy)));
    findConfigurationConflict(controller.service(), nowNanos).ifPresent(blockers::add);
    boolean disconnected = isDisconnected(nowNanos);
    PoolHealth health =
        checkpoints.poolHealth(controller.service(), controller.pool(), disconnected);
    if (!health.ok()) {
      Remedy remedy = FaultCode.SITE_ISOLATED.remedyFor(services.config.localSite());
      blockers.add(new PromotionBlocker(PromotionBlocker.Kind.ISOLATED, health.reason(), remedy));
    }
    boolean unanswered =
        pair.filter(snapshot -> snapshot.peerReachable() && !snapshot.peerAcknowledging())
            .isPresent();
    // The last holder can commit other commands alone, but not a claim.
    boolean stuck =
        nowNanos > leaseStore.quorumLossDeadlineNanos()
            || controller.lease().entry().holder().isEmpty();
    if (unanswered
        ? stuck
        : nowNanos > leaseStore.quorumLossDeadlineNanos() && !checkpoints.isPairMode()) {
      blockers.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.NO_QUORUM,
              unanswered
                  ? "the other site has not acknowledged any recent lease request"
                  : "it has no quorum",
              services.peers.values().stream().allMatch(PeerState::isLinkUp)
                  ? Remedy.of(
                      pair.filter(snapshot -> snapshot.peerReachable())
                          .flatMap(snapshot -> snapshot.claimBlocker(controller.service().name()))
                          .orElse(PromotionBlocker.LEASE_STORE_PORT_REMEDY))
                  : PromotionBlocker.REPAIR_LINKS.then(
                      "if most sites and witnesses are permanently lost, see docs/runbooks/permanent-quorum-loss.md")));
    }
    return blockers;
  }

  /**
   * Pair mode: reports which services have sufficient reach. Only these may continue without the
   * peer.
   */
  private void reportReachIfChanged(SiteEvent event, StepContext step) {
    boolean mayChange =
        event instanceof SiteEvent.Tick
            || event instanceof SiteEvent.PollSucceeded
            || event instanceof SiteEvent.PairChanged
            || event instanceof SiteEvent.CheckpointResult;
    if (!checkpoints.isPairMode() || !mayChange) {
      return;
    }
    Map<ServiceName, Long> next = new HashMap<>();
    for (ServiceController controller : services.managed.values()) {
      long confirmedAtNanos = checkpoints.reachConfirmedAtNanos(controller.service());
      if (confirmedAtNanos != CheckpointTracker.NEVER
          && controller.pairPeer().poolFailureReason().isEmpty()
          && checkpoints.poolHealth(controller.service(), controller.pool(), true).ok()) {
        next.put(controller.service().name(), confirmedAtNanos);
      }
    }
    if (!next.equals(reportedReach)) {
      reportedReach = next;
      step.emit(new SiteCommand.ReportReach(next));
    }
  }

  // Queries for the daemon

  /**
   * Records the current Raft leader and returns a leadership change if one would help. A lease
   * holder asks to lead, and a leader that cannot reach the holder yields to a member that can.
   */
  public Optional<SiteCommand> adjustLeadership(Optional<SiteId> leader, long nowNanos) {
    return leaseStore.leaderPlacement.adjustLeadership(
        leader, process.isRestartPending(), nowNanos);
  }

  /**
   * Returns the earliest instant at which a tick can have an effect. With two instances, and around
   * a planned restart, it returns a past instant because every tick matters: only time reveals a
   * silent instance, an expired handover or a suspension.
   */
  public long nextDeadlineNanos() {
    if (!started
        || services.election != null
        || leaseStore.lastHeartbeatAtNanos == LeaseClock.NEVER) {
      return LeaseClock.NEVER;
    }
    if ((process.isRestartPending() && !process.exiting) || !services.inheritedLeases.isEmpty()) {
      return leaseStore.lastHeartbeatAtNanos;
    }
    long deadlineNanos =
        leaseStore.lastHeartbeatAtNanos + services.config.timing().renewIntervalNanos();
    for (RunningService service : services.running.values()) {
      deadlineNanos = Math.min(deadlineNanos, service.nextDeadlineNanos());
    }
    return wasDisconnected
        ? deadlineNanos
        : Math.min(deadlineNanos, leaseStore.quorumLossDeadlineNanos() + 1);
  }

  /**
   * Returns whether a lease of this process came so close to expiry between the two monotonic times
   * that its servers must be fenced. See {@link LeaseClock#canActAsHolder}.
   */
  public boolean hasFenceBecomeDue(long sinceNanos, long nowNanos) {
    for (LeaseClock lease : services.leases.values()) {
      if (lease.canActAsHolder(sinceNanos) && !lease.canActAsHolder(nowNanos)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the instant before which every committed command is known to be applied here, or {@link
   * LeaseClock#NEVER}.
   */
  public long leaseStoreFreshSinceNanos() {
    return leaseStore.freshSinceNanos;
  }

  /** Returns whether the service is configured, with or without a local pool. */
  public boolean hasService(ServiceName service) {
    return services.leases.containsKey(service);
  }

  public PoolState pool(ServiceName service) {
    return services.handler(service).pool();
  }

  /** Returns whether this instance acts for the site. A single instance always does. */
  public boolean isActing() {
    return services.isActing();
  }

  /**
   * Returns whether this process may act on the lease now. A passive instance returns whether, to
   * its knowledge, the acting instance may.
   */
  public boolean canSiteActAsHolder(ServiceName service, long nowNanos) {
    LeaseClock lease = lease(service);
    SiteSettings config = services.config;
    return isActing()
        ? lease.canActAsHolder(nowNanos)
        : lease.entry().isHeldBySite(config.localSite())
            && lease.earliestLeaseEndNanos() != LeaseClock.NEVER
            && nowNanos < lease.earliestLeaseEndNanos() - config.timing().fenceBudgetNanos();
  }

  /** Returns the state of the instance election; empty if the site has a single instance. */
  public Optional<InstanceElection> instanceElection() {
    return Optional.ofNullable(services.election);
  }

  /** Describes this instance's role; empty if the site has a single instance. */
  public Optional<String> describeInstance(long nowNanos) {
    return process.describeInstance(nowNanos);
  }

  /** Builds the state to send to the other instance; empty if there is none. */
  public Optional<InstanceHeartbeat> instanceHeartbeat(
      SiteView view, long nowNanos, long wallMillis) {
    return process.buildHeartbeat(view, nowNanos, wallMillis);
  }

  public LeaseClock lease(ServiceName service) {
    return services.lease(service);
  }

  /** Returns the service's role at this site; empty unless this process manages the service. */
  public Optional<ServiceRole> role(ServiceName service) {
    return Optional.ofNullable(services.managed.get(service)).map(ServiceController::role);
  }

  /** Returns the sites that are in maintenance or drained. */
  public Map<SiteId, SiteMaintenance> siteMaintenance() {
    return services.siteMaintenance.all();
  }

  /** Returns the configured sites and witnesses, with their priorities. */
  public Map<SiteId, SiteSettings.Member> members() {
    return services.config.members();
  }

  /** Returns the state of a peer, or a blank state for a site that is not configured. */
  public PeerState peer(SiteId site) {
    PeerState peer = services.peers.get(site);
    return peer == null ? new PeerState(site) : peer;
  }

  /** Returns the service's last decision and its reason in one sentence. */
  public String summary(ServiceName service, long nowNanos) {
    if (services.passivePools.containsKey(service)) {
      return services.handler(service).summary(nowNanos);
    }
    LeaseEntry entry = lease(service).entry();
    return entry.holder().isEmpty()
        ? "no site holds the lease (epoch %d)".formatted(entry.epoch())
        : "%s holds epoch %d".formatted(entry.holder().get(), entry.epoch());
  }

  /**
   * Returns whether this instance manages the service and reports that it could take over from
   * another site.
   */
  public boolean isReadyToTakeOver(ServiceName service, long nowNanos) {
    ServiceController controller = services.managed.get(service);
    return controller != null && controller.isReadyToTakeOver(nowNanos);
  }

  /**
   * Returns what this process knows about the service's last confirmed writer. Empty for a service
   * that it does not fence, and for a server that it leaves writable as it exits.
   */
  public Optional<WriterFacts> writerFacts(ServiceName service, long nowNanos) {
    ServiceController controller = services.managed.get(service);
    if (controller == null || !services.isActing()) {
      return Optional.empty();
    }
    return controller
        .writerFacts(
            checkpoints.forecast(controller.service()),
            announcements.isFenceAnnounced(service, nowNanos),
            nowNanos)
        .filter(facts -> !process.exiting || facts instanceof WriterFacts.Fenced);
  }

  public LeaseTiming timing() {
    return services.config.timing();
  }

  /**
   * Returns the service's part of the next {@link #view}; empty unless this process manages the
   * service.
   */
  public Optional<PoolView> managedPoolView(
      ServiceName service, long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    return Optional.ofNullable(services.managed.get(service))
        .map(controller -> controller.view(nowNanos, skippedPolls));
  }

  /**
   * Builds this site's next view for peers and operators. Each call takes a new sequence number.
   *
   * @param skippedPolls the skipped poll cycles of each server
   */
  public SiteView view(long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    List<PoolView> pools = poolViews(nowNanos, skippedPolls);
    return buildView(
        leaseStore.nextViewSequence(nowNanos), pools, holds.update(pools, nowNanos), nowNanos);
  }

  /**
   * Builds a view that must not be sent to peers. Unlike {@link #view}, it takes no sequence number
   * and has no traffic holds, so that an observer such as the simulator does not affect later
   * views.
   */
  public SiteView previewView(long nowNanos) {
    return buildView(0, poolViews(nowNanos, Map.of()), List.of(), nowNanos);
  }

  private List<PoolView> poolViews(long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    List<PoolView> pools = new ArrayList<>(services.passivePools.size());
    services.running.values().forEach(service -> pools.add(service.view(nowNanos, skippedPolls)));
    for (ServiceName name :
        services.isActing() ? services.inheritedLeases.keySet() : services.passivePools.keySet()) {
      pools.add(services.passivePool(name).view(nowNanos, skippedPolls));
    }
    return pools;
  }

  private SiteView buildView(
      long sequence, List<PoolView> pools, List<TrafficHold> trafficHolds, long nowNanos) {
    SiteSettings config = services.config;
    List<LinkView> links = new ArrayList<>(services.peers.size());
    for (PeerState peer : services.peers.values()) {
      long ageMillis =
          peer.lastContactAtNanos() == LeaseClock.NEVER
              ? -1
              : (nowNanos - peer.lastContactAtNanos()) / 1_000_000;
      links.add(
          new LinkView(
              peer.site,
              peer.isLinkUp(),
              peer.rttMicros(),
              ageMillis,
              peer.newestViewReceivedBy(nowNanos),
              peer.handshakeFailure.filter(_ -> !peer.isLinkUp())));
    }
    return new SiteView(
        config.localSite(),
        config.incarnation(),
        sequence,
        config.witness(),
        config.version(),
        config.configHash(),
        checkpoints.reach(),
        checkpoints.views(nowNanos),
        pools,
        links,
        leaseStore.recentlyConfirmedRoles(nowNanos),
        Optional.empty(),
        config.instancePair().map(SiteSettings.InstancePair::instance).orElse(""),
        !services.isActing(),
        new TrafficView(trafficHolds, services.routers.siteReports(nowNanos), addresses.reports()),
        List.of(),
        "");
  }

  /** Gives the services' handlers read access to the state of the site. */
  private final class Conditions implements SiteConditions {
    @Override
    public boolean mayActWithoutLease() {
      InstanceElection instances = services.election;
      return instances == null || instances.isLinkUp() || services.managed.size() <= 1;
    }

    @Override
    public Optional<PoolHealth> stepDownReason() {
      return process.stepDownReason;
    }

    @Override
    public boolean isDisconnected(long nowNanos) {
      return SiteController.this.isDisconnected(nowNanos);
    }

    @Override
    public boolean hasHadQuorum() {
      return leaseStore.hasHadQuorum();
    }

    @Override
    public boolean isPairMode() {
      return checkpoints.isPairMode();
    }

    @Override
    public boolean isEvaluationSelective() {
      return !hasFewServices();
    }

    @Override
    public ReachAssessment reach(ServiceHandler handler) {
      return checkpoints.assess(handler.service());
    }

    @Override
    public AddressHealth addressHealth(ServiceName service, SiteId site, long nowNanos) {
      return addresses.assess(service, site, nowNanos);
    }

    @Override
    public PoolHealth poolHealth(ServiceHandler handler, boolean disconnected) {
      return checkpoints.poolHealth(handler.service(), handler.pool(), disconnected);
    }

    @Override
    public Optional<PromotionBlocker> configurationConflict(ServiceHandler handler, long nowNanos) {
      return findConfigurationConflict(handler.service(), nowNanos);
    }

    @Override
    public String describePassiveRole(long nowNanos) {
      return describeInstance(nowNanos).orElse(ServiceRegistry.AWAITING_LEASE_STORE_MESSAGE);
    }
  }
}
