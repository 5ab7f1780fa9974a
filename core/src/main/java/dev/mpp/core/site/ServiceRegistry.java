package dev.mpp.core.site;

import dev.mpp.core.cluster.ClusterController;
import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.SiteSettings;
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
 * Routes each service's events to the object that is responsible for it: a controller if this
 * process manages the service, an observer if MPP only observes it, or a passive pool while the
 * other instance acts or a restart is incomplete. Event-loop thread only.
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

  /** The services that this process currently controls. */
  final Map<ServiceName, ServiceController> managed = new LinkedHashMap<>();

  /** The Galera services, for which this process only routes clients. */
  final Map<ServiceName, ClusterController> clusters = new LinkedHashMap<>();

  /** The services whose servers MPP only monitors. */
  final Map<ServiceName, ObservedService> observedServices = new LinkedHashMap<>();

  /** One for every service with a local pool, used while another process is in control. */
  final Map<ServiceName, PassivePool> passivePools = new LinkedHashMap<>();

  /** The services that the current event affects. */
  final Set<ServiceController> affected = new LinkedHashSet<>();

  /** The leases kept by the previous process, until they are resumed or abandoned. */
  final Map<ServiceName, InheritedLease> inheritedLeases;

  /** Events restored from disk, replayed to controllers that start later. */
  private final List<SiteEvent.ServiceEvent> restoredEvents = new ArrayList<>();

  private final CommandIds commandIds = new CommandIds();
  private final ServiceController.SiteBlockerSource siteBlockers;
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
      long nowNanos) {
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
      passivePools.put(settings.name(), new PassivePool(settings, pool));
      if (election == null && inherited == null) {
        register(settings, pool);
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
    managed
        .values()
        .forEach(controller -> controller.processHandover().start(PredecessorState.NONE, step));
    observedServices.values().forEach(observed -> observed.start(step));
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

  PoolState pool(ServiceName service) {
    if (clusters.get(service) instanceof ClusterController cluster) {
      return cluster.pool();
    }

    ObservedService observed = observedServices.get(service);
    ServiceController controller = managed.get(service);
    return observed != null
        ? observed.pool()
        : controller != null ? controller.pool() : passivePool(service).pool();
  }

  // Events and operator commands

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
    ObservedService observed = observedServices.get(poll.service());
    PassivePool mirror = passivePools.get(poll.service());
    if (observed != null) {
      observed.onPollResult(poll, step);
    } else if (clusters.get(poll.service()) instanceof ClusterController cluster) {
      cluster.onPollResult(poll, step);
    } else if (isInControl(step.nowNanos()) && !inheritedLeases.containsKey(poll.service())) {
      withController(poll.service(), controller -> controller.handle(poll, step));
    } else if (mirror != null) {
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
    if (isInControl(step.nowNanos())
        && clusters.get(request.service()) instanceof ClusterController cluster) {
      step.emit(new SiteCommand.ReplyToOperator(cluster.handleRequest(request, dryRun, step)));
      return;
    }

    ServiceController controller =
        isInControl(step.nowNanos()) ? managed.get(request.service()) : null;
    if (controller != null && !dryRun) {
      affected.add(controller);
    }
    Optional<OperatorResult> observedResult =
        request instanceof SiteEvent.OperatorRecover recover
                && observedServices.get(recover.service()) instanceof ObservedService observer
            ? observer.recover(recover, dryRun, step)
            : Optional.empty();
    List<OperatorResult> results =
        controller == null
            ? List.of(observedResult.orElseGet(() -> refuseUnmanaged(request.service())))
            : controller.operatorCommands().handle(request, dryRun, step);
    step.emit(new SiteCommand.ReplyToOperator(results));
  }

  /** Returns the refusal for a service that this process does not control, with the reason. */
  OperatorResult refuseUnmanaged(ServiceName service) {
    if (inheritedLeases.containsKey(service)) {
      return OperatorResult.refused(
          "this node has just started and will resume managing " + service + " shortly",
          "try again");
    }
    if (observedServices.containsKey(service)) {
      return OperatorResult.refused(
          service + " is in observe mode", "to let MPP manage it: mpp observe end " + service);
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
      if (settings.isCluster()) {
        continue; // Removing a member only changes the routing.
      }
      Optional<PoolConfig> pool =
          newSettings.findService(settings.name()).map(SiteSettings.Service::pool);
      ServiceController controller = managed.get(settings.name());
      boolean observed = observedServices.containsKey(settings.name());
      if (controller != null) {
        obstacles.addAll(controller.reloadValidator().findObstacles(pool, step.nowNanos()));
      } else if (!observed || pool.isPresent()) {
        obstacles.addAll(PoolReloadValidator.findObstacles(pool(settings.name()), pool));
      }
      if (obstacles.isEmpty() && !observed && pool.isPresent()) {
        List<ServerAddress> removed = new ArrayList<>(settings.pool().addresses());
        removed.removeAll(pool.get().addresses());
        // A passive instance ignores servers that the acting instance has already removed.
        removed.removeIf(
            server ->
                controller == null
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
    List.of(managed, clusters, observedServices, passivePools, leases)
        .forEach(map -> map.keySet().retainAll(names));
    managed.values().forEach(controller -> controller.applySettings(newSettings, step.nowNanos()));
    observedServices.values().forEach(observed -> observed.applySettings(newSettings));
    clusters.values().forEach(cluster -> cluster.applySettings(newSettings));
    passivePools.forEach((name, pool) -> pool.applySettings(newSettings.service(name)));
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
                  settings.name(), server, !observedServices.containsKey(settings.name())));
          step.emit(new SiteCommand.PollWithin(settings.name(), server, 0));
        }
      }
    }
  }

  private void addService(SiteSettings.Service settings, StepContext step) {
    PoolState pool = PoolState.initial(settings.pool());
    passivePools.put(settings.name(), new PassivePool(settings, pool));
    if (isActing()) {
      startService(settings, pool, step);
    }
  }

  private void startService(SiteSettings.Service settings, PoolState pool, StepContext step) {
    register(settings, pool);
    if (observedServices.get(settings.name()) instanceof ObservedService observed) {
      observed.start(step);
    } else if (settings.isCluster()) {
      settings
          .pool()
          .addresses()
          .forEach(server -> step.emit(new SiteCommand.PollWithin(settings.name(), server, 0)));
    } else {
      Objects.requireNonNull(managed.get(settings.name()))
          .processHandover()
          .start(PredecessorState.NONE, step);
    }
  }

  private void restoreConfiguredOrder() {
    for (SiteSettings.Service settings : config.services()) {
      ServiceController controller = managed.remove(settings.name());
      if (controller != null) {
        managed.put(settings.name(), controller);
      }
    }
  }

  // Managed or observed

  /**
   * Returns whether the service is only observed, according to the lease store or, if it has no
   * record, the local configuration. A service with a confirmed ACTIVE site is managed even without
   * a record, as after recovery from quorum loss.
   */
  boolean isObserved(ServiceName service) {
    if (isCluster(service)) {
      return false;
    }

    Optional<ManagementState> recorded = lease(service).entry().settings().management();
    return recorded
        .map(management -> management.mode() == Mode.OBSERVED)
        .orElse(
            config.initiallyObserved().contains(service)
                && lease(service).entry().lastActiveSite().isEmpty());
  }

  /** Returns whether the service is a Galera cluster with members at this site. */
  boolean isCluster(ServiceName service) {
    return passivePools.get(service) instanceof PassivePool pool && pool.service().isCluster();
  }

  /**
   * Creates and registers an observer or a controller for the service, according to its management
   * mode.
   */
  private void register(SiteSettings.Service settings, PoolState pool) {
    if (settings.isCluster()) {
      OverrideRegistry overrides = passivePool(settings.name()).persistentStates().overrides;
      clusters.put(
          settings.name(),
          new ClusterController(
              config, settings, pool, lease(settings.name()), overrides, siteMaintenance));
    } else if (isObserved(settings.name())) {
      PersistentServerStates persistentStates = passivePool(settings.name()).persistentStates();
      observedServices.put(
          settings.name(),
          new ObservedService(config, settings, pool, lease(settings.name()), persistentStates));
    } else {
      managed.put(settings.name(), newController(settings, pool));
    }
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
        routers);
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
          && observe != observedServices.containsKey(settings.name())) {
        changed = true;
        PoolState former = pool(settings.name());
        managed.remove(settings.name());
        observedServices.remove(settings.name());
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
    for (ObservedService observed : observedServices.values()) {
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
                ? new ManagementState(
                    Mode.OBSERVED,
                    localWriterSite,
                    config.localSite().name(),
                    ManagementState.REASON_CONFIGURED)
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
    if (isCluster(name)) {
      inheritedLeases.remove(name);
      startService(pool.service(), resumed ? pool.pool() : pool.poolWithoutActive(), step);
      return;
    }
    ServiceController controller =
        newController(pool.service(), resumed ? pool.pool() : pool.poolWithoutActive());
    managed.put(name, controller);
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
    managed.values().forEach(controller -> controller.processHandover().leaveToOtherInstance(step));
    managed.forEach((name, controller) -> passivePool(name).onBecamePassive(controller.pool()));
    observedServices.forEach(
        (name, observed) -> passivePool(name).onBecamePassive(observed.pool()));
    clusters.forEach((name, cluster) -> passivePool(name).onBecamePassive(cluster.pool()));
    clusters.clear();
    observedServices.clear();
    managed.clear();
    affected.clear();
  }

  /** Starts all services from the state mirrored from the site's other instance. */
  void takeOverFromOtherInstance(
      Optional<InstanceElection.Inheritance> inheritance, StepContext step) {
    for (SiteSettings.Service settings : config.services()) {
      boolean observe = isObserved(settings.name());
      setServersManaged(settings, !observe, step);
      if (settings.isCluster()) {
        startService(settings, passivePool(settings.name()).pool(), step);
      } else if (observe) {
        startService(settings, passivePool(settings.name()).poolWithoutActive(), step);
      } else {
        managed.put(settings.name(), takeOverService(settings, inheritance, step));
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
