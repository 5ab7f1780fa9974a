package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.chaos.sim.base.SimClock;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.ViewId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.SiteController;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one node's daemon around the production controller, in virtual time. The controller
 * sees only the node's own clock and is woken when a timer is due. A site with a standby instance
 * has two of these, with the same ID and index. Simulation thread only.
 */
final class SimSite {
  private static final long MS = SimWorld.MS;
  private static final long HEARTBEAT_NANOS = 500 * MS;
  private static final long TICK_NANOS = 50 * MS;

  /** The window within which services that are due shortly after one another share a tick. */
  private static final long TICK_COALESCING_NANOS = 5 * MS;

  private static final int MAILBOX_CAPACITY = 16_384;

  final SiteId id;
  final int index;

  /** Whether this is a witness that only votes and neither sends nor receives views. */
  final boolean votingOnly;

  List<SimPoller> pollers = List.of();

  /** In single-site mode, the continuity settings sent to the servers, as stored on disk. */
  final Set<SiteEvent.UnattendedWriterRestored> persistedContinuity = new LinkedHashSet<>();

  /** The network of this instance, or null if the node is the only one at its site. */
  private @Nullable SimInstance instance;

  final LeaseTiming timing;
  final SimCommandExecutor executor;
  final SimRestart restart;
  SimClock clock;
  boolean running;

  boolean lastCommandAccepted;

  boolean frozen;
  boolean delivering;

  /** False from the loss of the disk until the member has caught up. It cannot vote in between. */
  boolean caughtUp = true;

  /** Whether the host failed, and not only the process. */
  boolean hostLost;

  /** Whether an operator prevents the node from starting. */
  boolean keptDown;

  int appliedEntries;

  /** The additional delay before this member applies log entries. */
  long applyLagNanos;

  long processGeneration;

  /** The sequence number of the last view sent. */
  long lastViewSequence;

  private final SimWorld world;
  private final SimRandom random;
  private final boolean witness;

  private List<SiteSettings.Service> services;

  /** The settings that a node of this site accepted last. Both instances share this map. */
  private Map<ServiceName, SiteSettings.Service> newestSettings = new HashMap<>();

  /** The services that have a pool at this site. */
  final List<ServiceName> localServices;

  private final List<ServiceName> observed;

  private final ArrayDeque<Runnable> mailbox = new ArrayDeque<>();

  private long bootedAtNanos;
  private @Nullable SiteController controller;
  private @Nullable SimSnapshots snapshots;
  private Map<ServiceName, PoolState> persisted = Map.of();

  /** The persisted facts about servers that polls can no longer reveal. */
  private final Map<ServerAddress, SiteEvent.ServerStateRestored> disk = new LinkedHashMap<>();

  final PauseChecker pauseChecker = new PauseChecker();

  private long wakeAtNanos = Long.MAX_VALUE;

  /**
   * The time of the single scheduled event that checks {@code wakeAtNanos}; never later than that
   * value.
   */
  private long alarmAtNanos = Long.MAX_VALUE;

  private final Runnable alarm = this::onAlarm;
  private long nextViewNanos;
  private boolean viewChanged;

  private long frozenAtNanos;
  private int reloadCount;
  private int overrideCount;
  private long relaxedAtNanos = Long.MIN_VALUE;

  /** The last contact with each peer on this site's clock, or NEVER while the link is down. */
  private final long[] peerContactNanos;

  private @Nullable LeaseStoreState fork;

  SimSite(SimWorld world, SiteId id, int index) {
    this.world = world;
    this.random = world.randomStream("nodes");
    this.id = id;
    this.index = index;
    this.witness = index >= world.deployment.dataSites();
    this.timing = world.bugInjector.distortTiming(world.deployment.timing(), index);
    List<ServiceName> all = world.services.stream().map(s -> s.name).toList();
    this.localServices = witness ? List.of() : all;
    this.observed = witness && world.deployment.witnessesObserve() ? all : List.of();
    this.services =
        localServices.stream()
            .map(
                name ->
                    world.serviceSettings(
                        name, world.service(name).pools, id, world.deployment.rpoZero()))
            .toList();
    this.votingOnly = services.isEmpty() && observed.isEmpty();
    this.clock = world.newClock();
    this.peerContactNanos = new long[world.deployment.memberCount()];
    this.executor = new SimCommandExecutor(world, this);
    this.restart = new SimRestart(world, this);
    updatePollers(services);
    services.forEach(service -> newestSettings.put(service.name(), service));
  }

  /** Creates the two instances of a site, the voter first. */
  static List<SimSite> createInstances(SimWorld world, SiteId id, int index) {
    SimSite first = new SimSite(world, id, index);
    SimSite second = new SimSite(world, id, index);
    first.instance = new SimInstance(world, first, true);
    second.instance = new SimInstance(world, second, false);
    second.newestSettings = first.newestSettings;
    return List.of(first, second);
  }

  /** Returns whether this node is one of two instances at its site. */
  boolean hasStandby() {
    return instance != null;
  }

  SimInstance requireInstance() {
    return Objects.requireNonNull(instance);
  }

  /** Returns the site's name, followed by the instance's name if the site has two. */
  String name() {
    return id + instanceSuffix();
  }

  private String instanceSuffix() {
    return instance == null ? "" : "." + instance.settings().instance();
  }

  /** Returns whether a partition of this instance alone blocks the traffic. */
  boolean isCut(SimInstance.Cut cut) {
    return instance != null && instance.isCut(cut);
  }

  /** Returns whether the server cannot answer this node even if the sites are connected. */
  boolean losesPacketsTo(SimServer server) {
    return server.dropsMpp
        || server.poweredOff
        || isCut(server.site == index ? SimInstance.Cut.SERVERS : SimInstance.Cut.WAN);
  }

  /**
   * Returns the local time since this process could first have received an entry, or 0 if that is
   * at most a second. Only entries left by a failed leader wait longer.
   */
  long entryAgeNanos(long appendedAtNanos) {
    long since = now() - clock.toLocalTime(Math.max(appendedAtNanos, bootedAtNanos));
    return since > 1_000 * SimWorld.MS ? since : 0;
  }

  /** Returns the site's own clock in nanoseconds. */
  long now() {
    return clock.toLocalTime(world.time.now());
  }

  /** Returns the identifier of the current process. */
  String incarnation() {
    return world.bugs.isEnabled(InjectedBug.NO_INCARNATION)
        ? "one"
        : "run" + processGeneration + instanceSuffix();
  }

  boolean isAlive() {
    return running && !frozen;
  }

  /** Adds the values that change with this process's availability or configuration. */
  void captureState(List<Object> state) {
    Collections.addAll(
        state,
        processGeneration,
        running,
        frozen,
        frozenAtNanos,
        applyLagNanos,
        caughtUp,
        reloadCount,
        overrideCount,
        world.sites[index] == this,
        instance == null ? 0 : instance.partitionChangeCount);
    pollers.forEach(poller -> state.add(poller.isRejected()));
  }

  /** Schedules an action that is dropped if this process exits first. */
  void at(long trueNanos, Runnable action) {
    long generation = processGeneration;
    world.time.at(
        trueNanos,
        () -> {
          if (processGeneration == generation) {
            action.run();
          }
        });
  }

  /** Schedules an action of this node after a simulated delay. */
  void after(long delayNanos, Runnable action) {
    at(world.time.now() + delayNanos, action);
  }

  /** Returns whether the member is running and, after a disk loss, has caught up. */
  boolean canVote() {
    return isAlive() && caughtUp;
  }

  // Process lifecycle

  /**
   * Starts a new MPP process at this site.
   *
   * @param first whether this is the initial start of the simulation
   * @param emptyDisk whether all persistent state has been lost
   */
  void boot(boolean first, boolean emptyDisk) {
    running = true;
    frozen = false;
    processGeneration++;
    bootedAtNanos = world.time.now();
    mailbox.clear();
    delivering = false;
    fork = null;
    Arrays.fill(peerContactNanos, LeaseClock.NEVER);
    wakeAtNanos = Long.MAX_VALUE;
    hostLost = false;
    if (emptyDisk) {
      persisted = Map.of();
      disk.clear();
    }
    if (instance != null) {
      instance.onProcessStarted();
    }
    if (world.serverFaults != null && world.sites[index] == this) {
      world.serverFaults.onNodeRestarted(this);
    }
    world.leaseStore.onProcessStarting(this, emptyDisk);
    Map<ServiceName, InheritedLease> inheritedLeases = restart.takeInheritedLeases(emptyDisk);
    if (!votingOnly) {
      start(first, inheritedLeases);
    }
    world.leaseStore.onTopologyChanged();
  }

  /**
   * Creates the controller and restores its persistent state.
   *
   * @param first whether this is the initial start, which has no saved pool state
   * @param inheritedLeases the leases saved before a planned restart
   */
  private void start(boolean first, Map<ServiceName, InheritedLease> inheritedLeases) {
    controller =
        new SiteController(
            settings(services),
            world.uplinks.newCheckpointTracker(),
            first ? Map.of() : persisted,
            inheritedLeases,
            now());
    snapshots =
        new SimSnapshots(
            controller,
            settings(services),
            configuredPools(),
            participation(),
            this::findFailoverSettings,
            world.scenario.seed(),
            world.listener);
    if (world.scenario.has(Feature.SELECTIVE_EVALUATION)) {
      controller.forceSelectiveEvaluation();
    }
    nextViewNanos = now() + random.nanosBetweenMillis(0, 500);
    pollers.forEach(SimPoller::onProcessStarted);
    for (SiteEvent.ServerStateRestored stored : List.copyOf(disk.values())) {
      List<SiteCommand> commands =
          controller.handle(world.bugInjector.distortPersistedState(stored), now());
      commands.forEach(executor::perform);
    }
    dispatch(new SiteEvent.LeaseStoreRestored(world.leaseStore.replicaState(this)));
    List.copyOf(persistedContinuity).forEach(this::dispatch);
    world.leaseStore.onControllerStarted(this);
    world.uplinks.onProcessStarted(this);
    if (world.pair != null) {
      // The tick reports external reachability to the pair protocol.
      dispatch(new SiteEvent.Tick());
    }
    if (!world.skipIdleTicks && instance == null) {
      runIdleTick();
    }
  }

  private Optional<FailoverPlan.PlanSettings> findFailoverSettings(ServiceName service) {
    boolean rpoZero = witness ? world.deployment.rpoZero() : serviceSettings(service).rpoZero();
    return Optional.of(world.failoverSettings(service, rpoZero));
  }

  private LeaseStoreHealth.Participation participation() {
    if (world.sites.length == 1) {
      return LeaseStoreHealth.Participation.SOLO;
    }
    if (world.pair != null) {
      return LeaseStoreHealth.Participation.PAIR;
    }
    return world.voters.contains(this)
        ? LeaseStoreHealth.Participation.RAFT_VOTER
        : LeaseStoreHealth.Participation.RAFT_LISTENER;
  }

  /** Returns each service's servers by site. A witness keeps the initial configuration. */
  private Map<ServiceName, Map<SiteId, List<ServerAddress>>> configuredPools() {
    Map<ServiceName, Map<SiteId, List<ServerAddress>>> pools = new HashMap<>();
    observed.forEach(name -> pools.put(name, world.service(name).pools));
    services.forEach(service -> pools.put(service.name(), service.pools()));
    return pools;
  }

  private SiteSettings settings(List<SiteSettings.Service> serviceSettings) {
    return world.daemon.configure(
        new SiteSettings(
            id,
            incarnation(),
            witness,
            "sim",
            "",
            timing,
            world.members,
            serviceSettings,
            observed,
            Optional.ofNullable(instance).map(SimInstance::settings),
            Set.of()));
  }

  /**
   * Reloads a service's configuration, retrying while the process is down. A refused reload changes
   * nothing; only local servers can cause a refusal. The site's other instance reloads afterwards.
   *
   * @param edit produces the new settings at the time of the reload
   * @param retryIfRefused whether to repeat a refused reload
   * @param onApplied called once the new settings are in use
   */
  void reload(
      ServiceName service,
      UnaryOperator<SiteSettings.Service> edit,
      boolean retryIfRefused,
      Runnable onApplied) {
    List<SimPoller> before = pollers;
    lastCommandAccepted = false;
    if (isAlive()) {
      List<SiteSettings.Service> next =
          services.stream()
              .map(s -> s.name().equals(service) ? edit.apply(newestSettings(service)) : s)
              .toList();
      updatePollers(next);
      handle(new SiteEvent.SettingsChanged(settings(next), List.of(SimUplinks.EXTERNAL), false));
      relaxedAtNanos = serviceSettings(service).rpoZero() ? relaxedAtNanos : world.time.now();
      services = lastCommandAccepted ? next : services;
      Objects.requireNonNull(snapshots).reload(configuredPools());
    }
    if (!lastCommandAccepted) {
      pollers = before;
      if (!isAlive() || retryIfRefused) {
        world.time.after(5_000 * MS, () -> reload(service, edit, retryIfRefused, onApplied));
      }
    } else {
      reloadCount++;
      newestSettings.put(service, serviceSettings(service));
      if (instance != null
          && !instance.other().serviceSettings(service).equals(newestSettings(service))) {
        instance.other().reload(service, UnaryOperator.identity(), true, () -> {});
      }
      onApplied.run();
    }
  }

  private SiteSettings.Service newestSettings(ServiceName service) {
    return Objects.requireNonNull(newestSettings.get(service));
  }

  /** Returns the servers of the local pool in the configuration that the site loaded last. */
  List<ServerAddress> pool(ServiceName service) {
    return Objects.requireNonNull(newestSettings(service).pools().get(id));
  }

  /**
   * Returns whether the site uses {@code rpo: availability}, or may have used it when it last chose
   * a server.
   */
  boolean wasRpoRecentlyRelaxed(ServiceName service) {
    return !serviceSettings(service).rpoZero() || relaxedAtNanos > world.time.now() - 15_000 * MS;
  }

  SiteSettings.Service serviceSettings(ServiceName service) {
    return services.stream().filter(s -> s.name().equals(service)).findFirst().orElseThrow();
  }

  /** Returns whether this process has polled the server as ACTIVE for at least the duration. */
  boolean hasObservedAsActiveFor(SimServer active, long durationNanos) {
    long now = world.time.now();
    return isAlive()
        && (instance == null || instance.hasActedUndisturbedFor(durationNanos))
        && now - bootedAtNanos >= durationNanos
        && now - active.promotedAtNanos() >= durationNanos;
  }

  /** Returns the server's poller, or empty if the server is not in a local pool. */
  Optional<SimPoller> poller(ServerAddress server) {
    return pollers.stream().filter(p -> p.address.equals(server)).findFirst();
  }

  SiteSettings.Service withPool(SiteSettings.Service s, SiteId poolSite, List<ServerAddress> pool) {
    Map<SiteId, List<ServerAddress>> pools = new LinkedHashMap<>(s.pools());
    pools.put(poolSite, pool);
    return world.serviceSettings(s.name(), pools, id, s.rpoZero());
  }

  /** Keeps exactly one poller for each local server of the given services. */
  private void updatePollers(List<SiteSettings.Service> configured) {
    List<SimPoller> next = new ArrayList<>();
    for (SiteSettings.Service s : configured) {
      for (ServerAddress address : s.pool().addresses()) {
        next.add(poller(address).orElseGet(() -> new SimPoller(world, this, address, s.name())));
      }
    }
    pollers = next;
  }

  /**
   * Kills the process.
   *
   * @param hostLost whether the host fails too, so that sessions are not closed
   */
  void kill(boolean hostLost) {
    if (!running) {
      return;
    }
    if (controller != null) {
      Map<ServiceName, PoolState> stored = new TreeMap<>();
      for (SiteSettings.Service s : services) {
        PoolState p = controller.pool(s.name());
        stored.put(s.name(), PoolState.afterRestart(p.config(), p.servers()));
      }
      persisted = new LinkedHashMap<>(stored);
    }
    executor.onProcessKilled(hostLost);
    if (instance != null && !hostLost) {
      instance.onProcessExited();
    }
    this.hostLost = hostLost;
    running = false;
    frozen = false;
    processGeneration++;
    world.leaseStore.onTopologyChanged();
  }

  void persistServerState(SiteCommand.PersistServerState r) {
    if (r.state().equals(PersistentServerState.EMPTY)) {
      disk.remove(r.server());
    } else {
      disk.put(r.server(), new SiteEvent.ServerStateRestored(r.service(), r.server(), r.state()));
      if (r.state().risks().containsKey(ConsistencyRisk.SKIPPED_CHANGES)) {
        world.server(r.server()).propagateDetectedGaps();
      }
    }
  }

  /**
   * Returns whether the node has recorded that the server may lack rows, which an operator sees in
   * the status.
   */
  boolean hasConsistencyRisk(ServerAddress address) {
    SiteEvent.ServerStateRestored stored = disk.get(address);
    return stored != null && !stored.state().risks().isEmpty();
  }

  void freeze() {
    if (isAlive()) {
      world.leaseStore.onSuspending(this);
      frozen = true;
      frozenAtNanos = world.time.now();
      executor.onProcessFrozen();
      world.leaseStore.onTopologyChanged();
    }
  }

  void thaw() {
    if (!frozen) {
      return;
    }
    if (world.bugs.isEnabled(InjectedBug.CLOCK_STOPS)) {
      clock = clock.afterPause(world.time.now() - frozenAtNanos);
    }
    frozen = false;
    world.answerObserver.askAboutAllServers(this); // HTTP may answer before the event loop runs.
    executor.onProcessThawed();
    world.leaseStore.onResumed(this);
    while (!mailbox.isEmpty() && !frozen) {
      mailbox.poll().run();
    }
    pollers.forEach(p -> p.pollWithin(0));
    wake();
    world.leaseStore.onTopologyChanged();
  }

  // Events

  /**
   * Delivers an event to the controller, deferring it while the node is frozen. A stopped node
   * drops the event.
   */
  void dispatch(SiteEvent event) {
    if (!running || controller == null) {
      return;
    }
    whenAwake(() -> handle(event));
  }

  /** Sends an operator's takeover command and returns whether it was accepted. */
  boolean requestTakeover(ServiceName service, String reason) {
    lastCommandAccepted = false;
    dispatch(new SiteEvent.OperatorTakeover(service, "ann", reason));
    return lastCommandAccepted;
  }

  /** Runs the action now, or queues it while the process is frozen. */
  void whenAwake(Runnable action) {
    if (!frozen) {
      action.run();
    } else if (mailbox.size() < MAILBOX_CAPACITY) {
      mailbox.add(action);
    }
  }

  private void handle(SiteEvent event) {
    SiteController current = controller;
    if (current == null || !running) {
      return;
    }
    long at = now();
    if (event instanceof SiteEvent.OperatorOverride) {
      overrideCount++;
    }
    List<SiteCommand> commands = current.handle(world.bugInjector.hidePause(event), at);
    if (instance != null && !current.isActing()) {
      instance.recordPassive();
    }
    pauseChecker
        .findViolation(event, commands)
        .ifPresent(server -> world.checker.recordPromotionDuringPause(server, world.time.now()));
    FenceReportChecker.check(world, event, commands);
    world.giveBacks.check(world, commands);
    world.listener.onStep(
        new DecisionListener.Step(index, localServices, current, event, commands, at));
    world.warnings.onStep(this, current);
    for (SiteCommand c : commands) {
      viewChanged |= executor.perform(c);
    }
    if (viewChanged || now() >= nextViewNanos - TICK_NANOS) {
      publishView(current);
    } else if (event instanceof SiteEvent.LeaseCommandApplied applied
        && !(applied.command() instanceof LeaseCommand.Renew
            || applied.command() instanceof LeaseCommand.NoOp)) {
      // Like the event loop, answer from the new lease at once.
      takeSnapshot(current.previewView(now()));
    }
    scheduleWakeUp(current);
  }

  /**
   * Schedules the next timer. The node's loop ticks every 50 ms, so a due timer waits for the next
   * tick.
   */
  private void scheduleWakeUp(SiteController current) {
    if (instance != null) { // With two instances, every tick matters.
      wakeAtNanos = Math.min(wakeAtNanos, world.time.now() + TICK_NANOS);
      setAlarm();
      return;
    }
    long due = Math.min(current.nextDeadlineNanos(), nextViewNanos);
    long at = clock.toTrueTime(Math.max(due, now()));
    if (at < wakeAtNanos) {
      wakeAtNanos = at + (long) (random.nextDouble() * TICK_NANOS);
      setAlarm();
    }
  }

  private void setAlarm() {
    if (wakeAtNanos < alarmAtNanos) {
      alarmAtNanos = wakeAtNanos;
      world.time.at(alarmAtNanos, alarm);
    }
  }

  /**
   * Wakes the controller, or resets the alarm if the wake-up time has moved. This avoids scheduling
   * a wake-up per event.
   */
  private void onAlarm() {
    long now = world.time.now();
    if (now != alarmAtNanos) {
      return;
    }
    alarmAtNanos = Long.MAX_VALUE;
    if (now == wakeAtNanos) {
      wake();
    } else {
      setAlarm();
    }
  }

  /** Delivers one of the ticks that are normally skipped. The tick must change nothing. */
  private void runIdleTick() {
    SiteController current = controller;
    if (current != null
        && isAlive()
        && now() < current.nextDeadlineNanos() - TICK_COALESCING_NANOS) {
      current.handle(new SiteEvent.Tick(), now()).forEach(executor::perform);
    }
    after(TICK_NANOS, this::runIdleTick);
  }

  /**
   * Runs a controller tick or publishes the site's view if either is due, and schedules the next
   * wake-up.
   */
  private void wake() {
    wakeAtNanos = Long.MAX_VALUE;
    SiteController current = controller;
    if (current == null || !isAlive()) {
      return;
    }
    if (now() >= current.nextDeadlineNanos()) {
      handle(new SiteEvent.Tick());
    } else {
      if (now() >= nextViewNanos) {
        publishView(current);
      }
      scheduleWakeUp(current);
    }
  }

  /** Causes the view to be sent with the next event instead of the next heartbeat. */
  void markViewChanged() {
    viewChanged = true;
  }

  private void publishView(SiteController current) {
    viewChanged = false;
    nextViewNanos = now() + HEARTBEAT_NANOS;
    Optional<SiteId> leader = world.leaseStore.leaderSeenBy(this);
    current.adjustLeadership(leader, now()).ifPresent(executor::perform);
    SiteView view = null;
    if (world.routers != null) {
      view = nextView(current);
      world.routers.onView(this, view);
    }
    if (world.scenario.has(Feature.FAILSAFE)) {
      view = view == null ? nextView(current) : view;
    }
    if (instance != null) {
      view = view == null ? nextView(current) : view;
      instance.sendHeartbeat(current.instanceHeartbeat(view, now(), 0).orElseThrow());
    }
    for (SimSite peer : world.nodes) {
      if (peer.index != index && !peer.votingOnly && peer.running && world.canSend(this, peer)) {
        view = view == null ? nextView(current) : view;
        lastViewSequence = view.sequence();
        send(peer, world.daemon.completeView(view));
      }
      long lastContactNanos = peerContactNanos[peer.index];
      if (lastContactNanos != LeaseClock.NEVER && now() - lastContactNanos > 4 * HEARTBEAT_NANOS) {
        peerContactNanos[peer.index] = LeaseClock.NEVER;
        after(0, () -> dispatch(new SiteEvent.PeerLinkChanged(peer.id, false, -1)));
      }
    }
    takeSnapshot(view == null ? current.previewView(now()) : view);
  }

  private SiteView nextView(SiteController current) {
    return Objects.requireNonNull(snapshots).addWriterReports(current.view(now(), Map.of()), now());
  }

  private void takeSnapshot(SiteView localView) {
    Optional<SiteId> leader = world.leaseStore.leaderSeenBy(this);
    world.answerObserver.onSnapshot(
        this, Objects.requireNonNull(snapshots).take(localView, leader, now()));
  }

  /** Sends the view to a peer with simulated loss, delay and occasional duplication. */
  private void send(SimSite peer, SiteView view) {
    if (world.net.drawLoss(index, peer.index)) {
      return;
    }

    SiteEvent viewEvent =
        new SiteEvent.PeerViewReceived(
            world.bugs.isEnabled(InjectedBug.UNDATED_VIEWS)
                ? undated(view)
                : world.bugInjector.distortPeerView(view));
    peer.after(
        world.net.drawDelayNanos(index, peer.index), () -> peer.receiveView(this, viewEvent));
    if (random.oneIn(200)) {
      peer.after(random.nanosBetweenMillis(0, 3000), () -> peer.receiveView(this, viewEvent));
    }
  }

  /**
   * Returns a copy of the view without the IDs of the peer views that its sender had received, for
   * an injected bug.
   */
  private static SiteView undated(SiteView view) {
    return withLinks(
        view, l -> new LinkView(l.peer(), l.up(), l.rttMicros(), l.ageMillis(), ViewId.NONE));
  }

  static SiteView withLinks(SiteView v, UnaryOperator<LinkView> change) {
    return copyView(v, v.checkpoints(), v.pools(), v.links().stream().map(change).toList());
  }

  static SiteView copyView(
      SiteView v,
      List<SiteView.CheckpointView> checkpoints,
      List<SiteView.PoolView> pools,
      List<LinkView> links) {
    return new SiteView(
        v.site(),
        v.incarnation(),
        v.sequence(),
        v.witness(),
        v.version(),
        v.configHash(),
        v.reach(),
        checkpoints,
        pools,
        links,
        v.roles(),
        v.leaseStore(),
        v.instance(),
        v.passive(),
        v.traffic(),
        List.of(),
        "");
  }

  private void receiveView(SimSite from, SiteEvent view) {
    boolean wasDown = peerContactNanos[from.index] == LeaseClock.NEVER;
    peerContactNanos[from.index] = now();
    if (wasDown) {
      long roundTripMicros = 1000 + 2 * world.net.distanceNanos(from.index, index) / 1000;
      dispatch(new SiteEvent.PeerLinkChanged(from.id, true, roundTripMicros));
    }
    dispatch(view);
    if (world.pair != null) { // The pair protocol counts contact over any path.
      whenAwake(world.pair.side(this)::onPeerContact);
    }
  }

  // Lease store

  /** Discards any entries that the member committed without a quorum. */
  void discardFork() {
    if (fork != null) {
      fork = null;
      dispatch(new SiteEvent.LeaseStoreRestored(world.leaseStore.replicaState(this)));
    }
  }

  /**
   * Delivers a committed Raft entry to the controller, unless the entry is another site's no-op.
   */
  void apply(SimRaftLeaseStore.Entry e) {
    if (!(e.command() instanceof LeaseCommand.NoOp) || e.proposer() == index) {
      dispatch(world.bugInjector.toAppliedEvent(this, e));
    }
  }

  /** Returns whether this member commits without a quorum under the forked-log bug. */
  boolean wouldCommitAlone(SimRaftLeaseStore leaseStore) {
    int leader = leaseStore.leader();
    return fork != null
        || (!leaseStore.hasQuorum(index) && (leader < 0 || !world.net.canConnect(index, leader)));
  }

  /** Returns whether this standby instance commits alone under the LAN takeover bug. */
  boolean wouldTakeOverAlone() {
    return fork != null || (instance != null && !instance.isLinkUp() && world.sites[index] != this);
  }

  void commitAlone(LeaseCommand command) {
    LeaseStoreState before = fork == null ? world.leaseStore.replicaState(this) : fork;
    LeaseStoreState.Applied done = before.apply(command);
    fork = done.state();
    after(
        random.nanosBetweenMillis(2, 20),
        () -> {
          if (fork != null) {
            dispatch(new SiteEvent.LeaseCommandApplied(command, done.outcome(), done.state()));
          }
        });
  }

  /** Proposes a lease release without fencing first. Used by injected bugs. */
  void releaseNow(ServiceName service) {
    SiteController current = controller;
    if (current != null) {
      LeaseEntry entry = current.lease(service).entry();
      CommandOrigin origin = new CommandOrigin(id, entry.incarnation(), 0);
      world.leaseStore.propose(this, new LeaseCommand.Release(origin, service, entry.epoch()));
    }
  }

  // Queries

  @Nullable SiteController controller() {
    return controller;
  }

  /** Returns what the process answers to clients, or empty if it cannot answer now. */
  Optional<NodeAnswers> answers() {
    return isAlive() && snapshots != null ? snapshots.latest() : Optional.empty();
  }

  boolean isActiveFor(SimService s) {
    SiteController current = controller;
    return running && current != null && hasPoolFor(s) && current.pool(s.name).active().isPresent();
  }

  boolean holdsLease(ServiceName name) {
    SiteController current = controller;
    return current != null && running && current.lease(name).holdsLease(now());
  }

  boolean hasPoolFor(SimService s) {
    return localServices.contains(s.name);
  }

  /**
   * Returns the controller's status summary for the service, or an empty string if there is no
   * controller.
   */
  String lastDecision(SimService s) {
    SiteController current = controller;
    return current == null ? "" : current.summary(s.name, now());
  }

  boolean isReadyToTakeOver(SimService service) {
    return controller != null && controller.isReadyToTakeOver(service.name, now());
  }
}
