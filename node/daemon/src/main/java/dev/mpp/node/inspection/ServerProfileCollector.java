package dev.mpp.node.inspection;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.admin.copy.ReseedPlan;
import dev.mpp.node.admin.rejoin.KeptFiles;
import dev.mpp.node.admin.revert.ReseedForecast;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.FragmentState;
import dev.mpp.node.mysql.check.ServerInspector;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.ServerTraitsReader;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inspects this site's servers sequentially every ten seconds, on a thread and in sessions that are
 * independent of polling and fencing. A server that is slow to inspect, because of many accounts or
 * tables, is inspected less often: for at most 5% of the time.
 */
public final class ServerProfileCollector extends PeriodicWorker {
  private static final Logger LOG = LoggerFactory.getLogger(ServerProfileCollector.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final long MIN_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long INTERVAL_TO_COST_RATIO = 20;
  private static final Set<PollFailure> LOGIN_REFUSALS =
      Set.of(PollFailure.AUTHENTICATION, PollFailure.HOST_DENIED, PollFailure.TLS);

  /** Lengthens the interval at sites with many servers, because every inspection is a login. */
  private static final long SPACING_PER_SERVER_NANOS = Duration.ofMillis(500).toNanos();

  private static final long MAX_ROUND_NANOS = Duration.ofSeconds(2).toNanos();

  /**
   * The delay before all servers are inspected again after a change, so that a replicated change is
   * seen on both sides.
   */
  private static final long RECHECK_DELAY_NANOS = Duration.ofSeconds(3).toNanos();

  /** Limits the delay of inspections, whose findings may explain why a role change is stuck. */
  private static final long MAX_POSTPONEMENT_NANOS = Duration.ofSeconds(3).toNanos();

  private static final class InspectedServer {
    final ServiceName service;
    final ServerAddress address;
    final Credentials mppCredentials;
    final ServerSession.Factory logins;
    boolean refusesLogins;

    /**
     * Whether the latest poll showed the server to be {@linkplain ServerProfile#isBehind behind}.
     */
    boolean behind;

    final ServerInspector inspector = new ServerInspector();

    final CachedReseedForecast reseedForecast;
    final DailyMaxLag lag = new DailyMaxLag();
    long dueNanos;
    long revocationDueNanos;
    long lastDurationNanos;

    /**
     * The shorter of the last two inspections. A single one may be slow in a new process or on a
     * busy host.
     */
    long costNanos;

    /** The state of the after-adoption fragment at the last inspection. */
    FragmentState fragment = FragmentState.UNKNOWN;

    String problem = "";
    @Nullable ServerProfile lastProfile;

    InspectedServer(ServiceConfig service, ServerAddress address, LongSupplier nanos) {
      this.service = service.name();
      this.address = address;
      this.mppCredentials = ServiceWiring.mppCredentials(service.mysql());
      this.logins = new ServerSession.Factory(address, mppCredentials, CONNECT_TIMEOUT);
      this.reseedForecast = new CachedReseedForecast(address, nanos);
      this.dueNanos = nanos.getAsLong();
      this.revocationDueNanos = dueNanos;
    }
  }

  private final SiteId site;
  private final RunningNode node;
  private final Optional<Path> configFile;

  /** Keyed by service and address, in configuration order. */
  private Map<String, InspectedServer> servers = Map.of();

  /** The configuration from which {@link #servers} was built. */
  private @Nullable MppConfig appliedConfig;

  private final ServerProfileRegistry profiles;
  private final ReadOnlyAdminRevoker revoker;
  private final PersistedReadOnlyResetter persistedReadOnly;
  private final DefinerGrantRevoker definerGrants;
  private final Consumer<ServerProfile> onProfileChanged;

  /** The blocked sites last posted to the controller, for each service that is ACTIVE here. */
  private final Map<ServiceName, SiteEvent.SwitchoverHazardsChanged> postedBlockedSites =
      new HashMap<>();

  /** Services to inspect in the next round. Concurrent requests share one inspection. */
  private final Map<ServiceName, CompletableFuture<List<ServerProfile>>> requests =
      new ConcurrentHashMap<>();

  private long postponeUntilNanos;
  private int seenChangeCount;
  private long recheckAtNanos = Long.MIN_VALUE;

  /**
   * Creates a collector.
   *
   * @param configFile the path of {@code mpp.yml}, next to which the servers' fragments are
   * @param profiles receives the profiles
   * @param onProfileChanged called with a server's first profile and after every change
   */
  public ServerProfileCollector(
      RunningNode node,
      FeatureGate gate,
      Optional<Path> configFile,
      ServerProfileRegistry profiles,
      Consumer<ServerProfile> onProfileChanged) {
    super(Thread.ofPlatform().daemon().name("server-profiles"));
    this.site = node.config().site();
    this.node = node;
    this.configFile = configFile;
    this.postponeUntilNanos = node.nanos();
    this.profiles = profiles;
    this.revoker = new ReadOnlyAdminRevoker(node, profiles);
    this.persistedReadOnly = new PersistedReadOnlyResetter(node);
    this.definerGrants = new DefinerGrantRevoker(node, gate);
    this.onProfileChanged = onProfileChanged;
  }

  /** Returns the warnings about privileges that MPP has recently revoked. Thread-safe. */
  public List<NodeWarning> warnings() {
    return revoker.warnings();
  }

  /**
   * Requests an inspection of this site's servers that starts after this call. Thread-safe; returns
   * immediately.
   *
   * @return completes with the results; a server that does not answer polls has its previous result
   */
  public CompletableFuture<List<ServerProfile>> inspect(List<ServiceName> services) {
    var results =
        services.stream()
            .distinct()
            .filter(name -> node.config().service(name).flatMap(s -> s.findSite(site)).isPresent())
            .map(name -> requests.computeIfAbsent(name, _ -> new CompletableFuture<>()))
            .toList();
    wake();
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> results.stream().flatMap(result -> result.join().stream()).toList());
  }

  /**
   * Answers pending readiness requests by inspecting each reachable server again. Other servers
   * contribute their last profile, if any.
   *
   * @param polled the latest server views, under the same keys as the inspected servers
   */
  private void serveRequests(Map<String, ServerView> polled) {
    for (ServiceName service : List.copyOf(requests.keySet())) {
      var result = Objects.requireNonNull(requests.remove(service));
      List<ServerProfile> inspected = new ArrayList<>();
      servers.forEach(
          (key, server) -> {
            if (server.service.equals(service)) {
              ServerView view = polled.get(key);
              if (view != null && view.consecutiveFailures() == 0 && !view.isSeeding()) {
                server.inspector.repeatLogins();
                inspectAndPublish(server);
              }
              Optional.ofNullable(server.lastProfile).ifPresent(inspected::add);
            }
          });
      result.complete(inspected);
    }
  }

  /** Rebuilds the server list after a reload, keeping the state of servers that remain. */
  private void syncWithConfiguration() {
    MppConfig config = node.config();
    if (config == appliedConfig) {
      return;
    }
    appliedConfig = config;
    Map<String, InspectedServer> next = new LinkedHashMap<>();
    for (ServiceConfig service : config.services()) {
      if (!service.kind().usesBinlogReplication()) {
        continue; // Galera replicates schemas and accounts, and MPP has no privileges to read them.
      }
      for (ServerAddress address : service.serversAt(site)) {
        String key = service.name() + " " + address;
        next.put(
            key, servers.getOrDefault(key, new InspectedServer(service, address, node::nanos)));
      }
    }
    servers = next;
  }

  @Override
  protected Duration runOnce() {
    NodeSnapshot snapshot = node.snapshot();
    if (snapshot != null) {
      inspectDueServers(snapshot);
    }
    return TICK;
  }

  private void inspectDueServers(NodeSnapshot snapshot) {
    syncWithConfiguration();
    long nowNanos = node.nanos();
    boolean recheckDue = consumeDueRecheck(nowNanos);
    Map<String, ServerView> views = new HashMap<>();
    for (var pool : snapshot.localView().pools()) {
      pool.servers().forEach(n -> views.put(pool.service() + " " + n.address(), n));
    }
    servers.forEach((key, server) -> trackCatchUp(server, views.get(key)));
    serveRequests(views);
    boolean postponed = updatePostponement(snapshot, nowNanos);
    List<InspectedServer> dueServers = new ArrayList<>();
    for (InspectedServer inspected : servers.values()) {
      ServerView polled = views.get(inspected.service + " " + inspected.address);
      if (polled == null || polled.isSeeding()) {
        continue; // The server's data is incomplete.
      }
      if (polled.consecutiveFailures() != 0) {
        if (!postponed && !snapshot.isObserveOnly(snapshot.service(inspected.service))) {
          revokeOnFailedServer(inspected, polled, nowNanos);
        }
        continue;
      }
      recordLag(inspected, polled, nowNanos);
      inspected.refusesLogins =
          polled.facts().filter(f -> f.vitals().login().refused()).isPresent();
      // A server that is expensive to inspect keeps its schedule despite changes elsewhere.
      boolean roleChanged =
          inspected.problem.isEmpty()
              && inspected.lastProfile != null
              && inspected.lastProfile.predatesRoleChange(polled);
      // The status recovers as soon as mpp config install has run.
      boolean fragmentInstalled =
          inspected.fragment == FragmentState.MISSING
              && readFragmentState(inspected) != FragmentState.MISSING;
      if (nowNanos - inspected.dueNanos >= 0
          || roleChanged
          || fragmentInstalled
          || (recheckDue && inspected.costNanos * INTERVAL_TO_COST_RATIO < MIN_INTERVAL_NANOS)) {
        inspected.dueNanos = Math.min(inspected.dueNanos, nowNanos);
        dueServers.add(inspected);
      }
    }
    postBlockedSites(snapshot, nowNanos);
    for (InspectedServer inspected : dueServers) {
      if (isClosed() || postponed || node.nanos() - nowNanos > MAX_ROUND_NANOS) {
        // Defer the rest to the next round, because lag must be sampled every few seconds.
        return;
      }
      inspectAndPublish(inspected);
    }
  }

  /**
   * Revokes {@code READ_ONLY ADMIN}, or removes a persisted {@code read_only=OFF}, on a server that
   * answers but fails its polls, and is therefore not inspected. A former ACTIVE server is in that
   * state as soon as an application writes on it.
   */
  private void revokeOnFailedServer(InspectedServer inspected, ServerView polled, long nowNanos) {
    boolean acceptsLogins =
        polled.state() == ServerState.FAILED_ONLINE
            && polled.facts().filter(f -> !f.vitals().login().refused()).isPresent();
    if (!acceptsLogins || nowNanos - inspected.revocationDueNanos < 0) {
      return;
    }
    inspected.revocationDueNanos = nowNanos + MIN_INTERVAL_NANOS;
    ServerProfile last = inspected.lastProfile;
    ServerProfile profile =
        last != null
            ? last
            : new ServerProfile(inspected.service, inspected.address, "", Map.of(), List.of());
    try {
      ServerSession session = inspected.logins.open();
      try {
        persistedReadOnly.reset(session, inspected.service);
        definerGrants.revoke(session, inspected.service);
        profile = revoker.checkAndRevoke(session, profile, inspected.inspector.bypassCheck());
      } finally {
        session.session().quit();
      }
    } catch (IOException | RuntimeException e) {
      LOG.info("cannot check the accounts of {}: {}", inspected.address, e.getMessage());
    }
    if (last != null) {
      publish(inspected, profile); // The other servers lose the privilege too.
    }
  }

  /** Marks the profile of a server that falls behind, and inspects it once it has caught up. */
  private void trackCatchUp(InspectedServer inspected, @Nullable ServerView polled) {
    if (polled == null || inspected.behind == ServerProfile.isBehind(polled)) {
      return;
    }
    inspected.behind = !inspected.behind;
    if (!inspected.behind) {
      inspected.dueNanos = node.nanos();
    } else if (inspected.lastProfile != null) {
      publish(inspected, inspected.lastProfile.withMeasurement(ServerProfile.BEHIND, 1));
    }
  }

  /**
   * Returns whether routine inspections should wait, because they would compete for the CPU with a
   * failover or switchover that has just begun.
   */
  private boolean updatePostponement(NodeSnapshot snapshot, long nowNanos) {
    boolean roleChanging =
        snapshot.services().stream()
            .map(NodeSnapshot.Service::entry)
            .anyMatch(
                entry ->
                    entry.switchover().isPresent()
                        || (!entry.serving() && entry.lastActiveSite().isPresent()));
    if (!roleChanging) {
      postponeUntilNanos = nowNanos + MAX_POSTPONEMENT_NANOS;
    }
    return roleChanging && nowNanos - postponeUntilNanos < 0;
  }

  /**
   * Returns true once, shortly after any profile changed, because the change is expected to
   * replicate to the other servers.
   */
  private boolean consumeDueRecheck(long nowNanos) {
    int changeCount = profiles.changeCount();
    if (changeCount != seenChangeCount && recheckAtNanos == Long.MIN_VALUE) {
      seenChangeCount = changeCount;
      recheckAtNanos = nowNanos + RECHECK_DELAY_NANOS;
    }
    boolean recheckDue = recheckAtNanos != Long.MIN_VALUE && nowNanos - recheckAtNanos >= 0;
    if (recheckDue) {
      recheckAtNanos = Long.MIN_VALUE;
    }
    return recheckDue;
  }

  /**
   * Tells the controller which sites are not ready for a switchover. Only planned switchovers need
   * this, and only the ACTIVE site plans them.
   */
  private void postBlockedSites(NodeSnapshot snapshot, long nowNanos) {
    for (NodeSnapshot.Service s : snapshot.services()) {
      if (snapshot.localView().passive()
          || snapshot
              .activeServer(s.name(), nowNanos)
              .filter(a -> a.site().equals(site))
              .isEmpty()) {
        postedBlockedSites.remove(s.name());
      } else {
        Readiness readiness = snapshot.readiness(s.name(), nowNanos, profiles);
        var next =
            new SiteEvent.SwitchoverHazardsChanged(
                s.name(), readiness.blockedSites(), readiness.blockedServers());
        if (!next.equals(postedBlockedSites.put(s.name(), next))) {
          node.post(next);
        }
      }
    }
  }

  private static void recordLag(InspectedServer inspected, ServerView view, long nowNanos) {
    if (view.state() == ServerState.STANDBY) {
      var replication = view.facts().flatMap(ServerFacts::replication);
      replication.ifPresent(
          r -> r.lagSeconds().ifPresent(seconds -> inspected.lag.recordLag(seconds, nowNanos)));
    }
  }

  /** Inspects the server, schedules its next inspection and publishes the profile if it changed. */
  private void inspectAndPublish(InspectedServer inspected) {
    long startNanos = node.nanos();
    inspected.fragment = readFragmentState(inspected);
    Optional<ServerProfile> result = readProfile(inspected);
    long endNanos = node.nanos();
    inspected.costNanos = Math.min(inspected.lastDurationNanos, endNanos - startNanos);
    inspected.lastDurationNanos = endNanos - startNanos;
    inspected.dueNanos =
        endNanos
            + Math.max(
                Math.max(MIN_INTERVAL_NANOS, servers.size() * SPACING_PER_SERVER_NANOS),
                inspected.costNanos * INTERVAL_TO_COST_RATIO);
    if (inspected.costNanos * INTERVAL_TO_COST_RATIO >= MIN_INTERVAL_NANOS) {
      // Rounded up to a power of two, so that the profile does not change with every inspection.
      long seconds =
          2 * Long.highestOneBit(TimeUnit.NANOSECONDS.toSeconds(inspected.dueNanos - endNanos));
      result = result.map(t -> t.withMeasurement(ServerProfile.INSPECTION_INTERVAL, seconds));
    }
    result
        .map(t -> t.withMeasurement(ServerProfile.LAG, inspected.lag.maxSeconds()))
        .ifPresent(profile -> publish(inspected, profile));
  }

  private void publish(InspectedServer inspected, ServerProfile profile) {
    if (!profile.equals(inspected.lastProfile)) {
      inspected.lastProfile = profile;
      profiles.put(site, profile);
      onProfileChanged.accept(profile);
    }
  }

  /**
   * Reads the server's profile. On failure, returns the previous profile marked as outdated, if
   * there is one.
   */
  private Optional<ServerProfile> readProfile(InspectedServer inspected) {
    try {
      if (inspected.refusesLogins) { // Another attempt could lock the account.
        throw new IOException("the server refuses new logins by MPP");
      }
      ServerSession session = inspected.logins.open();
      try {
        // First, because a switchover may not wait for the rest of a slow inspection.
        definerGrants.revoke(session, inspected.service);
        ServerProfile profile =
            ServerTraitsReader.read(
                session,
                node.config()
                    .service(inspected.service)
                    .map(ServiceConfig::nodeUsers)
                    .orElse(List.of()),
                inspected.service);
        NodeSnapshot snapshot = node.requireSnapshot();
        // An observed server need not be prepared, and gets no logins besides MPP's own.
        if (!snapshot.isObserveOnly(snapshot.service(inspected.service))) {
          persistedReadOnly.reset(session, inspected.service);
          profile =
              inspected.inspector.inspect(session, profile, expectations(inspected), node.nanos());
          profile = revoker.revoke(session, profile, inspected.inspector.bypassCheck());
          profile = addRejoinNotes(profile, inspected);
        }
        inspected.problem = "";
        return Optional.of(profile.withMeasurement(ServerProfile.BEHIND, inspected.behind ? 1 : 0));
      } finally {
        session.session().quit();
      }
    } catch (IOException | RuntimeException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(inspected.problem)) {
        LOG.info("cannot inspect {} at {} for readiness: {}", inspected.address, site, problem);
      }
      inspected.problem = problem;
      return Optional.ofNullable(inspected.lastProfile)
          .map(
              lastProfile ->
                  addLoginRefusal(
                      lastProfile.withSkippedCheck("changes since the last inspection", problem),
                      e));
    }
  }

  /**
   * Adds what would force a reseed, how a reseed would copy the tables, and the files that earlier
   * rejoins have left on this host.
   */
  private ServerProfile addRejoinNotes(ServerProfile profile, InspectedServer inspected) {
    List<Finding> findings = new ArrayList<>(profile.findings());
    ServiceConfig service = node.config().service(inspected.service).orElseThrow();
    ReseedForecast forecast = ReseedForecast.UNKNOWN;
    // Another login with a faulty account could lock that account.
    if (findings.stream().noneMatch(finding -> finding.check().equals(CheckId.REJOIN_ACCOUNT))) {
      forecast =
          new ConfiguredServers.Server(inspected.address, service)
              .rejoinLogin()
              .map(login -> inspected.reseedForecast.refresh(login.account()))
              .orElse(forecast);
    }
    findings.addAll(forecast.notes());
    ReseedPlan plan =
        ReseedPlan.choose(
            profile.version().contains("MariaDB"),
            profile.section(ServerProfile.Kind.ENGINE),
            forecast.logicalObstacle(),
            !service.seedCommand().isEmpty());
    if (profile.measurement(ServerProfile.WRITABLE) == 1) {
      findings.add(plan.toFinding());
    }
    Instant now = Instant.ofEpochMilli(node.time().wallMillis());
    findings.addAll(new KeptFiles(node.config().dataDir()).describe(site, now));
    return profile.withFindings(findings).withReseedAdvice(plan.toAdvice());
  }

  /**
   * MPP's open sessions keep working when a server refuses new ones, but a promotion needs a new
   * one.
   */
  private static ServerProfile addLoginRefusal(ServerProfile lastProfile, Exception failure) {
    if (!(failure.getCause() instanceof ServerCallException cause)
        || !LOGIN_REFUSALS.contains(cause.failure())) {
      return lastProfile;
    }
    Finding refusal =
        Finding.error(
            CheckId.MPP_LOGIN,
            "the server refuses new logins by MPP: " + cause.getMessage(),
            Remedy.of(mpp("mysql check", lastProfile.address(), "--admin", "USER")));
    Stream<Finding> others =
        lastProfile.findings().stream().filter(finding -> !finding.check().equals(refusal.check()));
    return lastProfile.withFindings(Stream.concat(Stream.of(refusal), others).toList());
  }

  /**
   * Collects what the server must support: the service's requirements and accounts, and the other
   * servers' replication options.
   */
  private ServerInspector.Expectations expectations(InspectedServer inspected) {
    ServiceConfig service = node.config().service(inspected.service).orElseThrow();
    Map<ServerAddress, ChannelOptions> replicas = new LinkedHashMap<>();
    for (ServiceConfig.ServiceSite serviceSite : service.sites()) {
      for (ServerAddress other : serviceSite.servers()) {
        profiles
            .findProfile(serviceSite.site(), inspected.service, other)
            .flatMap(ChannelOptions::of)
            .ifPresent(options -> replicas.put(other, options));
      }
    }
    replicas.remove(inspected.address);
    var server = new ConfiguredServers.Server(inspected.address, service);
    return new ServerInspector.Expectations(
        server.checkRequirements(),
        inspected.mppCredentials,
        server.replicationAccount(),
        replicas,
        () -> findCurrentLease(inspected.service),
        inspected.fragment);
  }

  private FragmentState readFragmentState(InspectedServer inspected) {
    return configFile
        .map(file -> FragmentStateReader.read(file, inspected.address))
        .orElse(FragmentState.UNKNOWN);
  }

  private Optional<ServerInspector.LeaseSummary> findCurrentLease(ServiceName service) {
    NodeSnapshot snapshot = node.requireSnapshot();
    long nowNanos = node.nanos();
    // A site of a pair knows the current epoch only while it is in contact with its peer.
    boolean current =
        snapshot.runsWithoutRaft()
            ? snapshot.peers().stream().allMatch(peer -> peer.isFresh(nowNanos))
            : snapshot.hasQuorum(nowNanos);
    return snapshot
        .findService(service)
        .map(NodeSnapshot.Service::entry)
        .filter(entry -> current && entry.lastActiveSite().isPresent())
        .map(
            entry ->
                new ServerInspector.LeaseSummary(
                    service.toString(), entry.epoch(), snapshot.sites().size() == 1));
  }
}
