package dev.mpp.core.site;

import dev.mpp.core.cluster.ClusterController;
import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.ServiceHandler;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.instance.PassivePool;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.ManagementState.Mode;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.observe.ObservedService;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.ServiceController;
import dev.mpp.core.service.lifecycle.PoolReloadValidator;
import dev.mpp.core.service.lifecycle.ProcessHandover.PredecessorState;
import dev.mpp.core.service.lifecycle.ProcessHandover.PredecessorState.Kind;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates each service's {@link ServiceHandler} and routes events to it. The handler is a {@link
 * RunningService}, or a passive pool while the other instance acts or a restart is incomplete.
 * Event-loop thread only.
 *
 * <p>The previous process may have kept leases for a planned restart. Their servers are writable,
 * so they are left alone until the lease store has caught up:
 *
 * <pre>
 * lease store          this process
 * -------------------  ------------------------------------------------------
 * not caught up        waits, for at most the grace period
 * has the kept epoch   resumes the lease in the next epoch, servers unchanged
 * anything else        starts as after a crash and fences every server first
 * </pre>
 */
final class ServiceRegistry {
  /** The status sentence while an inherited lease is undecided. */
  static final String AWAITING_LEASE_STORE_MESSAGE =
      "this node restarted and is waiting for the lease store; its servers are unchanged";

  private static final long RESUME_RETRY_NANOS = 500_000_000L;
  private static final long OBSERVE_RETRY_NANOS = 1_000_000_000L;

  /** Replaced only by {@link #applySettings}. */
  SiteSettings config;

  final Map<SiteId, PeerState> peers = new LinkedHashMap<>();
  final SiteMaintenanceRegistry siteMaintenance = new SiteMaintenanceRegistry();
  final SiteRouters routers;

  /** Null if the site has a single instance. */
  final @Nullable InstanceElection election;

  /** The leases of all services, including those without a local pool. */
  final Map<ServiceName, LeaseClock> leases = new LinkedHashMap<>();

  /**
   * The services for which this process acts. Each is also in {@link #managed} or {@link
   * #monitored}.
   */
  final Map<ServiceName, RunningService> running = new LinkedHashMap<>();

  /** The running services whose servers MPP fences and promotes. They are evaluated selectively. */
  final Map<ServiceName, ServiceController> managed = new LinkedHashMap<>();

  /** The other running services, whose deadlines are checked after every event. */
  final Map<ServiceName, RunningService> monitored = new LinkedHashMap<>();

  /** One for every service with a local pool, used while another process is in control. */
  final Map<ServiceName, PassivePool> passivePools = new LinkedHashMap<>();

  /** The managed services that the current event affects. */
  final Set<RunningService> affected = new LinkedHashSet<>();

  /** The leases kept by the previous process, until they are resumed or abandoned. */
  final Map<ServiceName, InheritedLease> inheritedLeases;

  /** Events restored from disk, replayed to controllers that start later. */
  private final List<SiteEvent.ServiceEvent> restoredEvents = new ArrayList<>();

  private final CommandIds commandIds = new CommandIds();
  private final ServiceController.SiteBlockerSource siteBlockers;
  private final SiteConditions conditions;
  private final long startedAtNanos;
  private long nextResumeAtNanos = LeaseClock.NEVER;
  private final Map<ServiceName, Long> nextProposalAtNanos = new HashMap<>();

  /** Pair mode: whether the peer would miss a command that is committed now. */
  boolean peerNotAcknowledging;

  /**
   * Registers the configured services.
   *
   * @param restored the persisted pool states; a service without one starts UNKNOWN
   */
  ServiceRegistry(
      SiteSettings config,
      Map<ServiceName, PoolState> restored,
      Map<ServiceName, InheritedLease> inheritedLeases,
      ServiceController.SiteBlockerSource siteBlockers,
      SiteConditions conditions,
      long nowNanos) {
    this.conditions = conditions;
    this.config = config;
    this.siteBlockers = siteBlockers;
    this.startedAtNanos = nowNanos;
    this.election =
        config.instancePair().map(pair -> new InstanceElection(config, pair)).orElse(null);
    this.routers = new SiteRouters(config.localSite(), peers, election);
    this.inheritedLeases = new HashMap<>(election == null ? inheritedLeases : Map.of());
    syncPeers();
    for (SiteSettings.Service settings : config.services()) {
      InheritedLease inherited = this.inheritedLeases.get(settings.name());
      PoolState pool =
          inherited != null
              ? inherited.pool()
              : restored.getOrDefault(settings.name(), PoolState.initial(settings.pool()));
      leases.put(settings.name(), newLeaseClock(settings.name()));
      passivePools.put(settings.name(), new PassivePool(settings, pool, conditions));
      if (election == null && inherited == null) {
        register(newService(settings, pool));
      }
    }
    config.servicesWithoutPool().forEach(name -> leases.put(name, newLeaseClock(name)));
  }

  private void syncPeers() {
    peers.keySet().retainAll(config.members().keySet());
    for (SiteId site : config.members().keySet()) {
      if (!site.equals(config.localSite())) {
        peers.computeIfAbsent(site, PeerState::new);
      }
    }
  }

  private LeaseClock newLeaseClock(ServiceName service) {
    return new LeaseClock(service, config.localSite(), config.incarnation(), config.timing());
  }

  void start(StepContext step) {
    running.values().forEach(service -> service.start(step));
  }

  /** Returns whether this instance acts for the site, including during a handover. */
  boolean isActing() {
    return election == null || !election.isPassive();
  }

  /**
   * Returns whether this instance may make decisions now: it is acting, not handing over and not
   * just resuming from a suspension.
   */
  boolean isInControl(long nowNanos) {
    return election == null || election.isInControl(nowNanos);
  }

  PassivePool passivePool(ServiceName service) {
    return Objects.requireNonNull(passivePools.get(service));
  }

  LeaseClock lease(ServiceName service) {
    LeaseClock lease = leases.get(service);
    if (lease == null) {
      throw new IllegalArgumentException("no service " + service);
    }
    return lease;
  }

  /** Returns the current handler of a service, which must have a local pool. */
  ServiceHandler handler(ServiceName name) {
    RunningService service = running.get(name);
    return service != null ? service : passivePool(name);
  }

  /** Returns the service's observer, or null unless this process observes the service. */
  @Nullable ObservedService findObserver(ServiceName name) {
    return running.get(name) instanceof ObservedService observer ? observer : null;
  }

  // Events and operator commands

  /** Records that the current event has changed an input of the service. */
  void markAffected(RunningService service, long nowNanos) {
    if (managed.containsKey(service.service().name())) {
      affected.add(service);
    } else {
      service.requestEvaluation(nowNanos);
    }
  }

  /** Runs the action and marks the service for evaluation, if this process manages it. */
  void withController(ServiceName service, Consumer<ServiceController> action) {
    ServiceController controller = managed.get(service);
    if (controller != null) {
      affected.add(controller);
      action.accept(controller);
    }
  }

  /** Routes a service event other than a poll, such as a command result or restored state. */
  void dispatchEvent(SiteEvent.ServiceEvent event, StepContext step) {
    PassivePool mirror = passivePools.get(event.service());
    if (mirror != null) {
      mirror.restore(event, step.nowNanos());
    }
    if (event instanceof SiteEvent.UnattendedWriterRestored) {
      restoredEvents.add(event);
    }
    withController(event.service(), controller -> controller.handle(event, step));
  }

  void dispatchPoll(SiteEvent.ServiceEvent poll, StepContext step) {
    RunningService service = running.get(poll.service());
    PassivePool mirror = passivePools.get(poll.service());
    boolean inControl =
        isInControl(step.nowNanos()) && !inheritedLeases.containsKey(poll.service());
    if (service != null && (inControl || !service.canChangeServers())) {
      markAffected(service, step.nowNanos());
      service.onPollResult(poll, step);
    } else if (!inControl && mirror != null) {
      mirror.onPollResult(poll, step);
      if (!isActing() && lease(poll.service()).isCaughtUp() && !isObserved(poll.service())) {
        // New logins are probed only on managed servers. Releasing them is the acting instance's
        // job.
        setServersManaged(mirror.service(), true, step);
        if (poll instanceof SiteEvent.PollSucceeded success) {
          mirror.updateWithoutActingInstance(
              success.server(), success.facts(), lease(success.service()).entry(), step);
        }
      }
    }
  }

  /**
   * Routes an operator command and emits its reply.
   *
   * @param dryRun only reports the outcome; the caller must discard all other commands in {@code
   *     step}
   */
  void dispatchRequest(SiteEvent.ServiceRequest request, boolean dryRun, StepContext step) {
    RunningService service = running.get(request.service());
    if (service == null || (service.canHoldLease() && !isInControl(step.nowNanos()))) {
      step.emit(new SiteCommand.ReplyToOperator(refuseUnmanaged(request.service())));
      return;
    }
    if (!dryRun) {
      markAffected(service, step.nowNanos());
    }
    step.emit(new SiteCommand.ReplyToOperator(service.handleRequest(request, dryRun, step)));
  }

  /** Returns the refusal for a service that this process does not control, with the reason. */
  OperatorResult refuseUnmanaged(ServiceName service) {
    if (inheritedLeases.containsKey(service)) {
      return OperatorResult.refused(
          "this node has just started and will resume managing " + service + " shortly",
          "try again");
    }
    return election != null && passivePools.containsKey(service)
        ? OperatorResult.refused(election.describe(), "send the command to the acting instance")
        : OperatorResult.refused("no service " + service + " at this site");
  }

  // Configuration reload

  /**
   * Returns the reasons why the new settings cannot be applied now.
   *
   * @param disconnected whether the site has no quorum, in which case the lease store may name any
   *     local server
   */
  List<OperatorResult> findReloadObstacles(
      SiteSettings newSettings, boolean disconnected, StepContext step) {
    List<OperatorResult> obstacles = findServersOfOtherSites(newSettings, step);
    obstacles.addAll(SiteRemovalValidator.findObstacles(config, newSettings, leases, disconnected));
    for (SiteSettings.Service settings : config.services()) {
      Optional<PoolConfig> pool =
          newSettings.findService(settings.name()).map(SiteSettings.Service::pool);
      obstacles.addAll(handler(settings.name()).findReloadObstacles(pool, step.nowNanos()));
      boolean protectsData = settings.kind().usesFencing() && findObserver(settings.name()) == null;
      if (obstacles.isEmpty() && protectsData && pool.isPresent()) {
        List<ServerAddress> removed = new ArrayList<>(settings.pool().addresses());
        removed.removeAll(pool.get().addresses());
        // A passive instance ignores servers that the acting instance has already removed.
        removed.removeIf(
            server ->
                !running.containsKey(settings.name())
                    && !passivePool(settings.name()).isKnownToActingInstance(server));
        obstacles.addAll(
            PoolReloadValidator.findIrreplaceableServers(
                settings, config.localSite(), lease(settings.name()).entry(), removed));
        if (obstacles.isEmpty()
            && settings.rpoZero()
            && !removed.isEmpty()
            && (disconnected || !lease(settings.name()).isCaughtUp())) {
          String reason =
              removed
                  + " may have the latest writes, and this node's lease store is not up to date";
          obstacles.add(
              OperatorResult.refused(
                  reason, "reload again when quorum is restored (mpp list site)"));
        }
      }
    }
    return obstacles;
  }

  /**
   * Refuses new servers that another site still reports. If one is ACTIVE there, this site would
   * fence it.
   */
  private List<OperatorResult> findServersOfOtherSites(SiteSettings newSettings, StepContext step) {
    Set<ServerAddress> added = new HashSet<>();
    newSettings.services().forEach(settings -> added.addAll(settings.pool().addresses()));
    config.services().forEach(settings -> settings.pool().addresses().forEach(added::remove));
    List<OperatorResult> obstacles = new ArrayList<>();
    for (SiteId site : config.members().keySet()) {
      String remedy =
          "reload %s first, with an mpp.yml that lists the server at this site".formatted(site);
      step.reachablePeer(site).flatMap(PeerState::view).stream()
          .flatMap(view -> view.pools().stream())
          .flatMap(pool -> pool.servers().stream())
          .filter(server -> added.contains(server.address()))
          .forEach(
              server ->
                  obstacles.add(
                      OperatorResult.refused(
                          server.address() + " is still a server of " + site, remedy)));
    }
    return obstacles;
  }

  /**
   * Applies reloaded settings to all services. A new service starts as at process startup, a
   * removed one is left unchanged, and new servers are polled.
   *
   * @param newSettings must have no {@linkplain #findReloadObstacles obstacles}
   * @param storeState the state of the lease store; empty if none has been delivered yet
   */
  void applySettings(
      SiteSettings newSettings, Optional<LeaseStoreState> storeState, StepContext step) {
    SiteSettings former = config;
    config = newSettings;
    syncPeers();
    Set<ServiceName> names = newSettings.serviceNames();
    List.of(running, managed, monitored, passivePools, leases)
        .forEach(map -> map.keySet().retainAll(names));
    running.values().forEach(service -> service.applySettings(newSettings, step.nowNanos()));
    passivePools.values().forEach(pool -> pool.applySettings(newSettings, step.nowNanos()));
    for (ServiceName name : names) {
      if (!leases.containsKey(name)) {
        LeaseClock lease = newLeaseClock(name);
        storeState.ifPresent(state -> lease.onSnapshotRestored(state.entry(name), step.nowNanos()));
        leases.put(name, lease);
        newSettings.findService(name).ifPresent(settings -> addService(settings, step));
      }
    }
    restoreConfiguredOrder();
    for (SiteSettings.Service settings : newSettings.services()) {
      List<ServerAddress> previousServers =
          former
              .findService(settings.name())
              .map(previous -> previous.pool().addresses())
              .orElse(List.of());
      for (ServerAddress server : settings.pool().addresses()) {
        if (!previousServers.contains(server)) {
          step.emit(
              new SiteCommand.SetManaged(
                  settings.name(), server, findObserver(settings.name()) == null));
          step.emit(new SiteCommand.PollWithin(settings.name(), server, 0));
        }
      }
    }
  }

  private void addService(SiteSettings.Service settings, StepContext step) {
    PoolState pool = PoolState.initial(settings.pool());
    passivePools.put(settings.name(), new PassivePool(settings, pool, conditions));
    if (isActing()) {
      startService(settings, pool, step);
    }
  }

  private void startService(SiteSettings.Service settings, PoolState pool, StepContext step) {
    RunningService service = newService(settings, pool);
    register(service);
    service.start(step);
  }

  /**
   * Makes this the service's handler, replacing any other, and puts it last in the order of
   * evaluation.
   */
  private void register(RunningService service) {
    ServiceName name = service.service().name();
    List.of(running, managed, monitored).forEach(map -> map.remove(name));
    running.put(name, service);
    if (service instanceof ServiceController controller) {
      managed.put(name, controller);
    } else {
      monitored.put(name, service);
    }
  }

  private void restoreConfiguredOrder() {
    for (SiteSettings.Service settings : config.services()) {
      Optional.ofNullable(running.get(settings.name())).ifPresent(this::register);
    }
  }

  // Managed or observed

  /**
   * Returns whether the service is only observed, according to the lease store or, if it has no
   * record, the local configuration. A service with a confirmed ACTIVE site is managed even without
   * a record, as after recovery from quorum loss.
   */
  boolean isObserved(ServiceName service) {
    if (passivePools.get(service) instanceof PassivePool pool
        && !pool.service().kind().usesFencing()) {
      return false;
    }

    Optional<ManagementState> recorded = lease(service).entry().settings().management();
    return recorded
        .map(management -> management.mode() == Mode.OBSERVED)
        .orElse(
            config.initiallyObserved().contains(service)
                && lease(service).entry().lastActiveSite().isEmpty());
  }

  /** Creates the handler for the service's kind and management mode. */
  private RunningService newService(SiteSettings.Service settings, PoolState pool) {
    LeaseClock lease = lease(settings.name());
    PersistentServerStates states = passivePool(settings.name()).persistentStates();
    return switch (settings.kind()) {
      case FAILOVER ->
          isObserved(settings.name())
              ? new ObservedService(
                  config, settings, pool, lease, states, siteMaintenance, conditions)
              : newController(settings, pool);
      case CLUSTER ->
          new ClusterController(
              config,
              settings,
              pool,
              lease,
              states.overrides,
              passivePool(settings.name()).clusterHistory(),
              siteMaintenance,
              conditions);
    };
  }

  private ServiceController newController(SiteSettings.Service settings, PoolState pool) {
    PersistentServerStates persistentStates = passivePool(settings.name()).persistentStates();
    return new ServiceController(
        config,
        settings,
        pool,
        lease(settings.name()),
        commandIds,
        siteMaintenance,
        persistentStates,
        siteBlockers,
        routers,
        conditions);
  }

  /**
   * Switches services between managed and observed as the lease store requires. It waits until the
   * store has caught up, because replayed entries may be outdated.
   *
   * @return whether any service was switched
   */
  boolean applyManagementChanges(StepContext step) {
    boolean changed = false;
    for (SiteSettings.Service settings : config.services()) {
      boolean observe = isObserved(settings.name());
      if (lease(settings.name()).isCaughtUp()
          && !inheritedLeases.containsKey(settings.name())
          && observe != (findObserver(settings.name()) != null)) {
        changed = true;
        PoolState former = handler(settings.name()).pool();
        startService(
            settings,
            observe ? former : PoolState.afterRestart(settings.pool(), former.servers()),
            step);
        setServersManaged(settings, !observe, step);
        step.emit(new SiteCommand.PublishSnapshot());
      }
    }
    if (changed) {
      affected.clear();
    }
    return changed;
  }

  /**
   * Tells the daemon whether MPP may change each of the service's local servers.
   *
   * @param manage false to only observe them
   */
  private static void setServersManaged(
      SiteSettings.Service settings, boolean manage, StepContext step) {
    settings
        .pool()
        .servers()
        .forEach(
            server ->
                step.emit(new SiteCommand.SetManaged(settings.name(), server.address(), manage)));
  }

  /**
   * Records observed services in the lease store, so that no other site manages them. If the
   * writable server is local, it also records this site, to which DNS answers then point.
   */
  void proposeObserved(StepContext step) {
    for (RunningService service : monitored.values()) {
      if (!(service instanceof ObservedService observed)) {
        continue;
      }
      ServiceName name = observed.service().name();
      LeaseEntry entry = lease(name).entry();
      ManagementState current = entry.settings().management().orElse(null);
      boolean neverActive = entry.holder().isEmpty() && entry.lastActiveSite().isEmpty();
      boolean due = step.nowNanos() >= nextProposalAtNanos.getOrDefault(name, LeaseClock.NEVER);
      Optional<SiteId> localWriterSite = observed.writableSite().filter(config.localSite()::equals);
      boolean moved =
          current != null
              && localWriterSite.isPresent()
              && !current.writableSite().equals(localWriterSite);
      if (lease(name).isCaughtUp() && neverActive && due && (current == null || moved)) {
        nextProposalAtNanos.put(name, step.nowNanos() + OBSERVE_RETRY_NANOS);
        ManagementState management =
            current == null
                ? ManagementState.observedByConfiguration(config.localSite(), localWriterSite)
                : current.withWritableSite(localWriterSite);
        step.propose(origin -> new LeaseCommand.SetManagementMode(origin, name, management));
      }
    }
  }

  // Taking over from another process

  /**
   * Proposes to resume each inherited lease, and starts its service once the lease is resumed or
   * lost.
   *
   * @return whether a service was started
   */
  boolean resumeInheritedLeases(StepContext step) {
    if (inheritedLeases.isEmpty()) {
      return false;
    }
    boolean started = false;
    for (ServiceName name : List.copyOf(inheritedLeases.keySet())) {
      InheritedLease inherited = Objects.requireNonNull(inheritedLeases.get(name));
      LeaseClock lease = lease(name);
      LeaseEntry entry = lease.entry();
      boolean resumed = lease.canActAsHolder(step.nowNanos());
      boolean stillReserved =
          entry.epoch() == inherited.epoch() && entry.settings().restart().isPresent();
      boolean graceExpired = step.nowNanos() - startedAtNanos >= inherited.graceNanos();
      if (resumed || graceExpired || (lease.isCaughtUp() && !stillReserved)) {
        started = true;
        startAfterRestart(name, inherited.graceNanos(), resumed, step);
      }
    }
    boolean due = step.nowNanos() >= nextResumeAtNanos;
    for (Map.Entry<ServiceName, InheritedLease> item : inheritedLeases.entrySet()) {
      if (due && lease(item.getKey()).isCaughtUp()) {
        nextResumeAtNanos = step.nowNanos() + RESUME_RETRY_NANOS;
        step.propose(
            origin ->
                new LeaseCommand.ResumeAfterRestart(
                    origin, item.getKey(), item.getValue().epoch()));
      }
    }
    return started;
  }

  /**
   * Starts the controller of a service whose lease was kept across an MPP restart.
   *
   * @param graceNanos the restart grace period to assume if the lease was not resumed
   * @param resumed whether this process resumed the lease; if not, it starts without an ACTIVE
   *     server
   */
  private void startAfterRestart(
      ServiceName name, long graceNanos, boolean resumed, StepContext step) {
    PassivePool pool = passivePool(name);
    if (!pool.service().kind().usesFencing()) {
      // No dead-man lock or pending fence has to be taken over.
      inheritedLeases.remove(name);
      startService(pool.service(), resumed ? pool.pool() : pool.poolWithoutActive(), step);
      return;
    }
    ServiceController controller =
        newController(pool.service(), resumed ? pool.pool() : pool.poolWithoutActive());
    register(controller);
    restoreConfiguredOrder();
    inheritedLeases.remove(name);
    restoredEvents.stream()
        .filter(event -> event.service().equals(name))
        .forEach(event -> controller.handle(event, step));
    // The start of the servers' grace period is unknown, so assume that it starts now.
    long writableUntilNanos =
        step.nowNanos()
            + config
                .timing()
                .claimWaitNanos(resumed ? lease(name).entry().restartGraceNanos() : graceNanos);
    controller
        .processHandover()
        .start(PredecessorState.of(resumed ? Kind.RESTART : Kind.NONE, writableUntilNanos), step);
  }

  /** Discards all controllers and observers because another process now acts for the site. */
  void becomePassive(StepContext step) {
    running.values().forEach(service -> service.leaveToOtherInstance(step));
    running.forEach((name, service) -> passivePool(name).onBecamePassive(service.pool()));
    running.clear();
    monitored.clear();
    managed.clear();
    affected.clear();
  }

  /** Starts all services from the state mirrored from the site's other instance. */
  void takeOverFromOtherInstance(
      Optional<InstanceElection.Inheritance> inheritance, StepContext step) {
    for (SiteSettings.Service settings : config.services()) {
      boolean observe = isObserved(settings.name());
      setServersManaged(settings, !observe, step);
      if (!settings.kind().usesFencing()) {
        startService(settings, passivePool(settings.name()).pool(), step);
      } else if (observe) {
        startService(settings, passivePool(settings.name()).poolWithoutActive(), step);
      } else {
        register(takeOverService(settings, inheritance, step));
      }
    }
  }

  private ServiceController takeOverService(
      SiteSettings.Service settings,
      Optional<InstanceElection.Inheritance> inheritance,
      StepContext step) {
    LeaseClock lease = lease(settings.name());
    PassivePool mirror = passivePool(settings.name());
    boolean held = inheritance.isPresent() && lease.canActAsHolder(step.nowNanos());
    boolean complete =
        held
            && inheritance.get().isComplete(settings.name())
            && mirror.unconfiguredServers().isEmpty();
    PoolState pool =
        held
            ? mirror.poolForTakeover(complete, lease.entry(), step.nowNanos())
            : mirror.poolWithoutActive();
    ServiceController controller = newController(settings, pool);
    controller.recordUnconfiguredServers(mirror.unconfiguredServers());
    PredecessorState predecessor = PredecessorState.NONE;
    if (held) {
      long predecessorLeaseEndNanos =
          inheritance.get().lastCommandAtNanos() + config.timing().claimWaitNanos();
      predecessor =
          new PredecessorState(
              Kind.INSTANCE,
              complete ? LeaseClock.NEVER : predecessorLeaseEndNanos,
              predecessorLeaseEndNanos,
              mirror.serversWithDeadMan(inheritance.get().lastCommandAtNanos()));
    }
    controller.processHandover().start(predecessor, step);
    return controller;
  }
}
