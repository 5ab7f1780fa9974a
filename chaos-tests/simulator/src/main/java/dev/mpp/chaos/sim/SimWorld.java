package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimClock;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.chaos.sim.base.SimNetwork;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.chaos.sim.base.VirtualScheduler;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.FenceHookPolicy;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One simulated deployment in virtual time, built and driven by a single seed. All of its parts run
 * on one thread.
 */
final class SimWorld {
  static final long MS = 1_000_000L;

  final VirtualScheduler time = new VirtualScheduler(1_000 * MS);
  final Scenario scenario;
  private final Map<String, SimRandom> randomStreams = new HashMap<>();
  private final SimRandom random;

  /** The scenario's features that have taken effect so far. */
  final Set<Feature> exercised = EnumSet.noneOf(Feature.class);

  final SimDeployment deployment;
  final BugSelection bugs;
  final SimBugInjector bugInjector;
  final SimNetwork net;
  final SimUplinks uplinks;
  final SimLeaseStore leaseStore;

  /** The pair lease store, or null unless there are two sites without a witness. */
  final @Nullable SimPairLeaseStore pair;

  final SimChecker checker;
  final SimAnswerObserver answerObserver = new SimAnswerObserver(this);
  final FenceWarningObserver warnings = new FenceWarningObserver(this);
  final NeedlessFenceCounter needlessFences = new NeedlessFenceCounter(warnings::onFenceStarted);
  final GiveBackChecker giveBacks = new GiveBackChecker();

  /**
   * The node in control of each site, to which operators send their commands. Of two instances,
   * this is the one that the committed log names as acting, and initially the first.
   */
  final SimSite[] sites;

  /** The first node of each site, which has the site's vote. */
  final List<SimSite> voters;

  /** All nodes: the voters, followed by the second instances. */
  final List<SimSite> nodes = new ArrayList<>();

  private final List<List<SimSite>> nodesBySite = new ArrayList<>();
  final SimFaults faults;

  /** The injector of administrator mistakes and disk faults, or null if this run has none. */
  @Nullable SimServerFaults serverFaults;

  /** The routers that take part in switchovers, or null if this run has none. */
  @Nullable SimRouters routers;

  /** The operator's fence hooks, or null if this run has none. */
  final @Nullable SimFenceHooks hooks;

  final List<SimService> services = new ArrayList<>();
  private final @Nullable List<String> trace;
  final Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
  private final Map<ServerAddress, SimServer> servers = new LinkedHashMap<>();
  private final Map<SiteId, Integer> indexes = new HashMap<>();
  private final Map<List<Object>, FailoverPlan.PlanSettings> failoverSettings = new HashMap<>();
  private int lastWritePeriod;

  /** Whether ticks that change nothing are omitted. */
  final boolean skipIdleTicks;

  final DecisionListener listener;
  final SimDaemon daemon;

  /** Once set, statements succeed and proposals are committed promptly. */
  boolean faultsEnded;

  /** Whether the sites are configured with {@code semi-sync-strict}. */
  private boolean strict;

  /** Whether the sites are configured with {@code failsafe}. */
  private boolean failsafe;

  private long sessions;

  /**
   * Builds the deployment and starts its nodes.
   *
   * @param trace receives every decision and fault; null disables tracing
   */
  SimWorld(
      SimDeployment deployment,
      long seed,
      BugSelection bugs,
      @Nullable List<String> trace,
      Feature... features) {
    this(
        deployment,
        new Scenario(seed, deployment.memberCount(), Set.of(features)),
        bugs,
        trace,
        true,
        DecisionListener.NONE);
  }

  SimWorld(
      SimDeployment deployment,
      Scenario scenario,
      BugSelection bugs,
      @Nullable List<String> trace,
      boolean skipIdleTicks,
      DecisionListener listener) {
    this(deployment, scenario, bugs, trace, skipIdleTicks, listener, SimDaemon.NONE);
  }

  SimWorld(
      SimDeployment deployment,
      Scenario scenario,
      BugSelection bugs,
      @Nullable List<String> trace,
      boolean skipIdleTicks,
      DecisionListener listener,
      SimDaemon daemon) {
    this.daemon = daemon;
    this.scenario = scenario;
    scenario.features().stream().filter(f -> !f.isConditional()).forEach(exercised::add);
    this.skipIdleTicks = skipIdleTicks;
    this.failsafe = scenario.has(Feature.FAILSAFE);
    this.listener = listener;
    this.deployment = deployment;
    this.random = randomStream("hosts");
    this.bugs = bugs;
    this.trace = trace;
    bugInjector = new SimBugInjector(bugs);
    net = new SimNetwork(deployment.memberCount(), deployment.pathCount(), randomStream("network"));
    uplinks = new SimUplinks(this, !scenario.has(Feature.NO_INDEPENDENT_PATH));
    pair = deployment.isPair() ? new SimPairLeaseStore(this) : null;
    leaseStore = pair == null ? new SimRaftLeaseStore(this) : pair;
    sites = new SimSite[deployment.memberCount()];
    for (int i = 0; i < sites.length; i++) {
      boolean witness = i >= deployment.dataSites();
      SiteId id =
          new SiteId(witness ? "witness" + (i - deployment.dataSites() + 1) : "site" + (i + 1));
      members.put(id, new SiteSettings.Member(witness, 100 - 10 * random.nextInt(3), regionOf(i)));
      for (int other = 0; other < i && scenario.has(Feature.REGIONS); other++) {
        net.setDistance(i, other, areInSameRegion(i, other) ? 0 : 40 * MS);
      }
      indexes.put(id, i);
    }
    List<SiteId> ids = List.copyOf(members.keySet());
    for (int k = 0; k < deployment.services(); k++) {
      SimService service = new SimService(this, new ServiceName("db" + k + ".eraser.test"), k);
      services.add(service);
      for (int i = 0; i < deployment.dataSites(); i++) {
        service.pools.put(ids.get(i), createPool(service, i));
      }
    }
    hooks = scenario.has(Feature.FENCE_HOOKS) ? new SimFenceHooks(this) : null;
    ids.forEach(id -> nodesBySite.add(createNodes(id)));
    Arrays.setAll(sites, i -> nodesBySite.get(i).getFirst());
    voters = List.of(sites);
    nodes.addAll(voters);
    nodesBySite.forEach(atSite -> nodes.addAll(atSite.subList(1, atSite.size())));
    checker = new SimChecker(services.size(), Arrays.asList(sites), deployment);
    faults = new SimFaults(this);
    for (SimSite s : nodes) {
      s.boot(true, false);
    }
  }

  /** With regions, the first two sites are in region a, and the next two in region b. */
  private Optional<String> regionOf(int site) {
    return scenario.has(Feature.REGIONS) && site < deployment.dataSites()
        ? Optional.of(site < 2 ? "a" : "b")
        : Optional.empty();
  }

  boolean areInSameRegion(int first, int second) {
    return regionOf(first).isPresent() && regionOf(first).equals(regionOf(second));
  }

  /**
   * Creates a site's nodes. With standby instances, the first site has two nodes, and so do two of
   * three other sites with servers.
   */
  private List<SimSite> createNodes(SiteId id) {
    int index = index(id);
    return scenario.has(Feature.STANDBY_INSTANCES)
            && index < deployment.dataSites()
            && (index == 0 || !randomStream("instances").oneIn(3))
        ? SimSite.createInstances(this, id, index)
        : List.of(new SimSite(this, id, index));
  }

  /**
   * Creates and registers the service's servers at the site with this index, and returns their
   * addresses, PRIMARY first.
   */
  private List<ServerAddress> createPool(SimService service, int site) {
    List<ServerAddress> poolServers = new ArrayList<>();
    for (int n = 0; n < deployment.serversPerPool(); n++) {
      ServerAddress a =
          new ServerAddress("10.%d.%d.%d".formatted(service.index, site + 1, n + 1), 3306);
      int id = service.servers.size() + 1;
      // The PRIMARY must have ACKs enabled. Some other pool members have them disabled.
      boolean acksEnabled = n == 0 || !deployment.rpoZero() || !random.oneIn(3);
      SimServer s = new SimServer(this, service, a, id, site, acksEnabled);
      service.servers.add(s);
      servers.put(a, s);
      poolServers.add(a);
    }
    return poolServers;
  }

  /**
   * Returns whether servers may hang in this run. By assumption A9, only semi-sync stops a resumed
   * server from acknowledging commits.
   */
  boolean allowsServerHangs() {
    return deployment.rpoZero() && !scenario.has(Feature.RPO_CHANGES);
  }

  /**
   * Returns whether the server is never promoted. This applies to a pool's third server in one
   * schedule out of three.
   */
  boolean isReportingReplica(ServerAddress address) {
    return address.host().endsWith(".3") && deployment.writeIntervalNanos() % 3 == 0;
  }

  /**
   * Builds a service's settings.
   *
   * @param pools each site's servers, with the PRIMARY first
   * @param site the site that will use the settings
   */
  SiteSettings.Service serviceSettings(
      ServiceName name, Map<SiteId, List<ServerAddress>> pools, SiteId site, boolean rpoZero) {
    List<PoolConfig.Member> poolServers = new ArrayList<>();
    for (ServerAddress a : Objects.requireNonNull(pools.get(site))) {
      ServerType type =
          poolServers.isEmpty()
              ? ServerType.PRIMARY
              : isReportingReplica(a) ? ServerType.READ_ONLY : ServerType.SECONDARY;
      poolServers.add(new PoolConfig.Member(a, type));
    }
    return SiteSettings.Service.of(
        name,
        PoolConfig.failover("pool", poolServers).withFailback(Failback.AUTO),
        pools,
        deployment.memberCount(),
        draft -> {
          draft.rpoZero = rpoZero;
          draft.semiSyncStrict = strict;
          draft.failsafe = failsafe;
          draft.failsafeTakeoverDelayNanos = failsafeTakeoverDelayNanos();
          draft.fastCrashDetection = !scenario.has(Feature.SLOW_CRASH_DETECTION);
          draft.hooks = hooks == null ? FenceHookPolicy.NONE : hooks.policy;
          draft.semiSync = deployment.rpoZero();
          draft.managedReplication = deployment.managed();
          draft.rpoBound =
              bugs.isEnabled(InjectedBug.NO_BOUND) ? Optional.empty() : deployment.rpoBound();
          draft.holdDownNanos = deployment.holdDownNanos();
          draft.siteFailback = deployment.siteFailback();
          draft.pollIntervalNanos = deployment.pollIntervalNanos();
        });
  }

  /** Returns the settings with which a node forecasts a failover. The times are not used. */
  FailoverPlan.PlanSettings failoverSettings(ServiceName name, boolean rpoZero) {
    return failoverSettings.computeIfAbsent(
        List.of(name, rpoZero),
        _ -> {
          Set<SiteId> dataSites = service(name).pools.keySet();
          return new FailoverPlan.PlanSettings(
              name,
              members,
              dataSites,
              rpoZero,
              deployment.timing(),
              0,
              OptionalLong.empty(),
              deployment.rpoBound(),
              pair == null ? OptionalLong.empty() : OptionalLong.of(0),
              pair == null || uplinks.hasIndependentPath() ? Set.of() : dataSites,
              OptionalLong.empty());
        });
  }

  /** Changes {@code semi-sync-strict} and reloads the configuration at every site. */
  void configureStrict(boolean on) {
    strict = on;
    servers.values().forEach(SimServer::onStrictModeChanged);
    reloadAllSites();
  }

  /** Changes {@code failsafe} and reloads the configuration at every site. */
  void configureFailsafe(boolean on) {
    failsafe = on;
    reloadAllSites();
  }

  /** With short timers, random faults outlast the delay. */
  long failsafeTakeoverDelayNanos() {
    return scenario.has(Feature.SHORT_TIMERS)
        ? 3_000 * MS
        : ServiceDefaults.FAILSAFE_TAKEOVER_DELAY.toNanos();
  }

  private void reloadAllSites() {
    for (SimService service : services) {
      for (SimSite site : sitesWith(service)) {
        site.reload(
            service.name,
            s -> serviceSettings(s.name(), s.pools(), site.id, s.rpoZero()),
            true,
            () -> {});
      }
    }
  }

  /** Whether the server's site has loaded a configuration with {@code semi-sync-strict}. */
  boolean isStrict(SimServer server) {
    return strict
        && nodesAt(sites[server.site]).stream()
            .allMatch(node -> node.serviceSettings(server.service.name).semiSyncStrict());
  }

  // Shared utilities

  /** Returns a subsystem's random stream. Draws from one stream never shift another stream. */
  SimRandom randomStream(String subsystem) {
    return randomStreams.computeIfAbsent(subsystem, name -> new SimRandom(scenario.seed(), name));
  }

  void advance(long durationNanos) {
    time.runUntil(time.now() + durationNanos);
  }

  boolean isTracing() {
    return trace != null;
  }

  void log(String message) {
    if (trace != null) {
      trace.add("%9.3f %s".formatted(time.now() / 1e9, message));
    }
  }

  /**
   * Creates a clock whose drift is within the bound. Half of the clocks are at an extreme of the
   * range.
   */
  SimClock newClock() {
    double driftFraction = random.oneIn(2) ? random.nextInt(2) : random.nextDouble();
    return new SimClock(
        random.nanosBetweenMillis(0, 1_000_000), 1 + driftFraction * deployment.drift());
  }

  /**
   * Allocates the ID of a write period, which is one interval during which a single server is
   * writable.
   */
  int nextWritePeriod() {
    return ++lastWritePeriod;
  }

  /** Allocates a unique ID for a simulated database session. */
  long nextSession() {
    return ++sessions;
  }

  SimServer server(ServerAddress address) {
    return Objects.requireNonNull(servers.get(address));
  }

  /** Returns the servers of all services. */
  List<SimServer> servers() {
    return List.copyOf(servers.values());
  }

  List<SimSite> sitesWith(SimService service) {
    return Arrays.stream(sites).filter(site -> site.hasPoolFor(service)).toList();
  }

  /** Returns the one or two nodes at the given node's site, the voter first. */
  List<SimSite> nodesAt(SimSite site) {
    return nodesBySite.get(site.index);
  }

  /** Returns whether packets travel from one node to another. */
  boolean canSend(SimSite from, SimSite to) {
    return !areInstancesCut(from, to) && net.canSend(from.index, to.index);
  }

  /** Returns whether packets travel between two nodes in both directions. */
  boolean canConnect(SimSite a, SimSite b) {
    return !areInstancesCut(a, b) && net.canConnect(a.index, b.index);
  }

  private static boolean areInstancesCut(SimSite a, SimSite b) {
    SimInstance.Cut cut = a.index == b.index ? SimInstance.Cut.LAN : SimInstance.Cut.WAN;
    return a != b && (a.isCut(cut) || b.isCut(cut));
  }

  /** Records that the committed log now names this node as its site's acting instance. */
  void onInstanceTookOver(SimSite node) {
    sites[node.index] = node;
    if (serverFaults != null) {
      serverFaults.onNodeRestarted(node);
    }
  }

  List<SimServer> serversAt(SimSite site) {
    return servers.values().stream().filter(s -> s.site == site.index).toList();
  }

  SimService service(ServiceName name) {
    return services.stream().filter(s -> s.name.equals(name)).findFirst().orElseThrow();
  }

  int index(SiteId site) {
    return Objects.requireNonNull(indexes.get(site));
  }

  /** Simulates writes and replication up to now. Must be called before links change. */
  void catchUpServices() {
    services.forEach(SimService::catchUp);
  }

  /**
   * Starts replication from the replica's current source or, if replication is unmanaged, from the
   * server that the site considers ACTIVE.
   */
  void startReplication(SimSite site, SimServer replica) {
    if (deployment.managed()) {
      replica.startReplication();
      return;
    }
    SimService service = replica.service;
    LeaseEntry entry = leaseStore.replicaState(site).entry(service.name);
    Optional<SiteId> handedTo =
        entry.switchover().filter(m -> m.position().isPresent()).map(SwitchoverEntry::target);
    int active = handedTo.or(entry::lastActiveSite).map(this::index).orElse(-1);
    SimServer source = null;
    for (SimServer s : service.servers) {
      if (s != replica && s.site == active && (source == null || s.isWritable())) {
        source = s;
      }
    }
    if (source == replica.source && replica.isApplyingLargeTransaction()) {
      replica.startReplication(); // Unlike a change of source, this does not wait for the applier.
    } else if (source != null) {
      replica.replicateFrom(source);
    }
  }

  /** Returns whether an operator is preventing any site from starting. */
  boolean isAnySiteKeptDown() {
    return Arrays.stream(sites).anyMatch(s -> s.keptDown);
  }

  // Reporting to the checker

  void reportCommitted(SimRaftLeaseStore.Entry e) {
    if (!(e.outcome() instanceof LeaseCommandResult.Accepted accepted)) {
      return;
    }
    if (e.command() instanceof LeaseCommand.ServiceCommand command) {
      checker.recordFailsafeServer(
          service(command.service()).index,
          e.after().entry(command.service()).failsafe().map(FailsafeGrant::server));
    }
    SimSite proposer = sites[e.proposer()];
    long now = time.now();
    long leaseEndNanos = leaseEndNanos(proposer, e.proposedAtNanos());
    switch (e.command()) {
      case LeaseCommand.Claim c -> {
        int service = service(c.service()).index;
        long epoch = e.after().entry(c.service()).epoch();
        checker.recordClaim(service, epoch, proposer.index, leaseEndNanos, now);
      }
      case LeaseCommand.ExtendForRestart x ->
          checker.recordRenewal(service(x.service()).index, leaseEndNanos);
      case LeaseCommand.SetFailsafe _ -> {}
      case LeaseCommand.ResumeFromFailsafe f ->
          reportResumed(e.after().entry(f.service()), proposer, leaseEndNanos);
      case LeaseCommand.ResumeAfterRestart f ->
          reportResumed(e.after().entry(f.service()), proposer, leaseEndNanos);
      case LeaseCommand.TakeOverInstance a -> {
        for (ServiceName name : accepted.services()) {
          LeaseEntry lease = e.after().entry(name);
          int service = service(name).index;
          checker.recordInstanceTakeover(
              service, lease.epoch(), proposer.index, leaseEndNanos, now);
          if (lease.serving()) {
            checker.recordActiveConfirmed(service, lease.epoch(), proposer.index);
          }
        }
      }
      case LeaseCommand.Renew r ->
          accepted
              .services()
              .forEach(name -> checker.recordRenewal(service(name).index, leaseEndNanos));
      case LeaseCommand.Release r ->
          checker.recordRelease(service(r.service()), proposer.index, now);
      case LeaseCommand.Handover h ->
          checker.recordRelease(service(h.service()), proposer.index, now);
      case LeaseCommand.ConfirmActive s -> {
        checker.recordActiveConfirmed(service(s.service()).index, s.epoch(), proposer.index);
        answerObserver.onActiveConfirmed(e.after().entry(s.service()));
      }
      case LeaseCommand.SetInSyncSites i -> {
        LeaseEntry lease = e.after().entry(i.service());
        if (lease.serving()) { // A promotion within the site needs no new confirmation.
          answerObserver.onActiveConfirmed(lease);
        }
        if (scenario.has(Feature.RPO_CHANGES)
            && i.writer().isPresent()
            && proposer.wasRpoRecentlyRelaxed(i.service())) {
          checker.recordLossAccepted(service(i.service()).index, proposer.index);
        }
      }
      case LeaseCommand.Pause p -> {}
      case LeaseCommand.StartSwitchover m -> {}
      case LeaseCommand.CancelSwitchover m -> {}
      case LeaseCommand.SetSiteMaintenance o -> {}
      case LeaseCommand.SetPreferredSite p -> {}
      case LeaseCommand.SetManagementMode m -> {}
      case LeaseCommand.CompleteUnmanage l ->
          checker.recordRelease(service(l.service()), proposer.index, now);
      case LeaseCommand.NoOp b -> {}
    }
  }

  private void reportResumed(LeaseEntry lease, SimSite holder, long leaseEndNanos) {
    int service = service(lease.service()).index;
    checker.recordResumeAfterRestart(
        service, lease.epoch(), holder.index, leaseEndNanos, time.now());
    if (lease.serving()) {
      checker.recordActiveConfirmed(service, lease.epoch(), holder.index);
    }
  }

  /**
   * Returns the true expiry time using the deployment's lease duration, regardless of the site's
   * own configuration.
   */
  long leaseEndNanos(SimSite proposer, long proposedAtNanos) {
    return proposedAtNanos + proposer.clock.toTrueDuration(deployment.timing().durationNanos());
  }

  /** Reports that a site published itself in DNS without confirmation from the lease store. */
  void reportUnconfirmedDnsAnswer(SimSite site, ServiceName name, long epoch) {
    checker.recordDnsAnswer(
        site.index, service(name), epoch, site.index, time.now() + MS, time.now());
  }
}
