package dev.mpp.view.snapshot;

import dev.mpp.core.Buildable;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.QuorumConnectivity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceIndexedList;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.settings.Regions;
import dev.mpp.core.settings.SiteSettings;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * An immutable snapshot of everything that this node knows. The event loop publishes a new snapshot
 * after each change, and DNS, HTTP, gRPC and metrics read only the snapshot. All instants are
 * nanoseconds on the node's monotonic clock.
 *
 * <p>The methods look up facts. The packages {@code routing} and {@code status} derive the answers
 * to clients and operators from them.
 *
 * @param takenAtNanos when the event loop created the snapshot; an old value indicates a stalled
 *     loop
 * @param siteRestrictions sites that an operator has drained or put into maintenance
 * @param members the configured sites; a site that is absent has the priority 0
 * @param leaseStoreFreshAtNanos when this site proposed its most recently applied lease command.
 *     The local replica contains everything committed before then. {@link Long#MIN_VALUE} before
 *     the first command.
 * @param startedAtNanos when this process took its first snapshot
 */
@Buildable
public record NodeSnapshot(
    long takenAtNanos,
    SiteView localView,
    List<Peer> peers,
    List<Service> services,
    @Initializer(source = Map.class, value = "of") Map<SiteId, SiteMaintenance> siteRestrictions,
    @Initializer(source = Map.class, value = "of") Map<SiteId, SiteSettings.Member> members,
    LeaseStoreHealth leaseStoreHealth,
    long leaseStoreFreshAtNanos,
    boolean insecure,
    long lastEventSequence,
    Optional<OtherInstance> otherInstance,
    @Initializer(source = OptionalLong.class, value = "empty") OptionalLong startedAtNanos)
    implements NodeSnapshotBuilder.With {

  /** How long a node may need to reach its peers and load its lease store after its start. */
  private static final long STARTUP_NANOS = 10_000_000_000L;

  /** Age after which information from a peer is stale, even if the connection is still open. */
  public static final long STALE_AFTER_NANOS = 3_000_000_000L;

  public NodeSnapshot {
    peers = List.copyOf(peers);
    services = new ServiceIndexedList<>(services, Service::name);
    siteRestrictions = Map.copyOf(siteRestrictions);
    members = Map.copyOf(members);
  }

  /**
   * Returns whether the service is in observe mode, according to the lease store or the local
   * configuration.
   */
  public boolean isObserveOnly(Service service) {
    for (PromotionBlocker blocker :
        localView.pool(service.name()).map(PoolView::blockers).orElse(List.of())) {
      if (blocker.kind() == PromotionBlocker.Kind.OBSERVED) {
        return true;
      }
    }
    return service.entry().settings().hasMode(ManagementState.Mode.OBSERVED);
  }

  /**
   * Returns the kind of the service according to the sites' last views; FAILOVER before any view.
   */
  public ServiceKind kindOf(Service service) {
    return ServiceKind.fromReports(
        service.addresses().stream()
            .flatMap(address -> lastKnownPool(address.site(), service.name()).stream())
            .map(PoolView::kind));
  }

  /**
   * Returns the record of the {@code mpp service release} that ended MPP's management of the
   * service. Empty if MPP never managed the service or can still poll one of its servers.
   */
  public Optional<ManagementState> findRelease(Service service) {
    Stream<ServerView> all =
        sites().stream().flatMap(site -> lastKnownServers(site, service.name()));
    Optional<ManagementState> management = service.entry().settings().management();
    return management
        .filter(m -> m.mode() == ManagementState.Mode.OBSERVED && !m.configured())
        .filter(m -> all.noneMatch(n -> n.facts().isPresent() && n.consecutiveFailures() == 0));
  }

  /**
   * Returns the service with the given name.
   *
   * @throws NoSuchElementException if no such service exists
   */
  public Service service(ServiceName name) {
    return findService(name).orElseThrow();
  }

  public Optional<Service> findService(ServiceName name) {
    return ((ServiceIndexedList<Service>) services).find(name);
  }

  /** Returns the peer at a site, or empty for the local site or an unknown site. */
  public Optional<Peer> peer(SiteId site) {
    for (Peer peer : peers) {
      if (peer.site().equals(site)) {
        return Optional.of(peer);
      }
    }
    return Optional.empty();
  }

  public Regions regions() {
    return new Regions(members);
  }

  /** Returns whether this process is too young to conclude anything from a peer's silence. */
  public boolean isStarting(long nowNanos) {
    return startedAtNanos.isPresent() && nowNanos - startedAtNanos.getAsLong() < STARTUP_NANOS;
  }

  /** Returns whether this starting process has neither a view of the peer nor a known obstacle. */
  public boolean isConnectingTo(SiteId site, long nowNanos) {
    return isStarting(nowNanos)
        && peer(site).filter(peer -> peer.view().isEmpty()).isPresent()
        && localView.findHandshakeFailure(site).isEmpty();
  }

  /** Returns the local site followed by all peers. */
  public List<SiteId> sites() {
    return Stream.concat(Stream.of(localView.site()), peers.stream().map(Peer::site)).toList();
  }

  /** Returns the local site's view and the view of each reachable peer. */
  public List<SiteView> freshViews(long nowNanos) {
    return sites().stream().flatMap(site -> freshView(site, nowNanos).stream()).toList();
  }

  /**
   * Returns a service's pool at a site, or empty if the site's view is stale or has no such pool.
   */
  public Optional<PoolView> freshPool(SiteId site, ServiceName service, long nowNanos) {
    return freshView(site, nowNanos).flatMap(v -> v.pool(service));
  }

  /** Returns the alert of that kind in {@link #freshPool}. */
  public Optional<NetworkAlert> findAlert(
      SiteId site, ServiceName service, NetworkAlert.Kind kind, long nowNanos) {
    return freshPool(site, service, nowNanos).flatMap(pool -> pool.findAlert(kind));
  }

  /** Returns the servers of {@link #freshPool}. */
  public Stream<ServerView> freshServers(SiteId site, ServiceName service, long nowNanos) {
    return freshPool(site, service, nowNanos).stream().flatMap(p -> p.servers().stream());
  }

  /** Returns the most recently received pool view of a site, regardless of its age. */
  public Optional<PoolView> lastKnownPool(SiteId site, ServiceName service) {
    var last =
        site.equals(localView.site()) ? Optional.of(localView) : peer(site).flatMap(Peer::view);
    return last.flatMap(v -> v.pool(service));
  }

  /** Returns the servers of {@link #lastKnownPool}. */
  public Stream<ServerView> lastKnownServers(SiteId site, ServiceName service) {
    return lastKnownPool(site, service).stream().flatMap(p -> p.servers().stream());
  }

  /** Identifies a server within one service's pool at one site. */
  public record ServerKey(SiteId site, ServiceName service, ServerAddress address) {}

  /** Indexes all servers in the views, preserving their order. */
  public static Map<ServerKey, ServerView> serversOf(List<SiteView> views) {
    Map<ServerKey, ServerView> all = new LinkedHashMap<>();
    for (SiteView view : views) {
      for (PoolView pool : view.pools()) {
        pool.servers()
            .forEach(n -> all.put(new ServerKey(view.site(), pool.service(), n.address()), n));
      }
    }
    return all;
  }

  /** Returns the context of an operator who queries this node. */
  public CommandContext commandContext() {
    Map<String, String> files = new HashMap<>();
    lastKnownViews().stream()
        .filter(view -> !view.configFile().isEmpty())
        .forEach(view -> files.put(view.site().name(), view.configFile()));
    return new CommandContext(localView.site().name(), true, files);
  }

  /** Returns the most recent view of each site, regardless of its age. */
  public List<SiteView> lastKnownViews() {
    return Stream.concat(Stream.of(localView), peers.stream().flatMap(p -> p.view().stream()))
        .toList();
  }

  /** Returns the service's ACTIVE server according to the last known views. */
  public Optional<StandbyReadiness.ActiveServer> activeServer(ServiceName service, long nowNanos) {
    return StandbyReadiness.findActive(
        service, lastKnownViews(), findService(service).flatMap(s -> s.activeSite(nowNanos)));
  }

  /**
   * Evaluates the readiness of a service.
   *
   * @param inspections the latest inspection of each server
   */
  public Readiness readiness(
      ServiceName service, long nowNanos, StandbyReadiness.ProfileSource inspections) {
    return Readiness.evaluate(
        service, lastKnownViews(), activeServer(service, nowNanos), inspections);
  }

  /**
   * Returns whether the local lease store replica was up to date within {@link #STALE_AFTER_NANOS}.
   * False while the replica replays its log after a start. Always true without Raft.
   */
  public boolean hasQuorum(long nowNanos) {
    return hasQuorum(nowNanos, STALE_AFTER_NANOS);
  }

  /**
   * Returns whether the local lease store was recently confirmed to be current. Always true without
   * Raft.
   *
   * @param maxAgeNanos the maximum time since that confirmation
   */
  public boolean hasQuorum(long nowNanos, long maxAgeNanos) {
    return runsWithoutRaft()
        || (leaseStoreFreshAtNanos != Long.MIN_VALUE
            && nowNanos - leaseStoreFreshAtNanos <= maxAgeNanos);
  }

  /** Returns whether this process has caught up with the lease store at least once. */
  public boolean isLeaseStoreLoaded() {
    return runsWithoutRaft() || leaseStoreFreshAtNanos != Long.MIN_VALUE;
  }

  /** Returns true in pair mode and in a single-site deployment. */
  public boolean runsWithoutRaft() {
    return leaseStoreHealth.participation() == LeaseStoreHealth.Participation.PAIR
        || leaseStoreHealth.participation() == LeaseStoreHealth.Participation.SOLO;
  }

  /** Returns the connectivity between sites according to the fresh views. */
  public QuorumConnectivity connectivity(long nowNanos) {
    return new QuorumConnectivity(sites(), site -> freshView(site, nowNanos));
  }

  public List<ServerAddress> localActiveServers(ServiceName service) {
    return lastKnownServers(localView.site(), service)
        .filter(n -> n.state() == ServerState.ACTIVE)
        .map(ServerView::address)
        .toList();
  }

  /**
   * Returns whether this process has given up all leases and, if it is now passive and the other
   * instance is running, that instance reports being the acting one.
   */
  public boolean isHandoverComplete() {
    if (localView.passive()) {
      OtherInstance instance = otherInstance.orElseThrow();
      return !instance.up() || instance.view().filter(v -> !v.passive()).isPresent();
    }
    return services.stream()
        .noneMatch(
            s -> s.holdsLease() || s.entry().isHeldBy(localView.site(), localView.incarnation()));
  }

  /**
   * Returns a site's view unless it is stale. If the local site has two instances, prefers the
   * acting instance's view, because the passive instance does not evaluate servers.
   */
  public Optional<SiteView> freshView(SiteId site, long nowNanos) {
    if (!site.equals(localView.site())) {
      return peer(site).filter(p -> p.isFresh(nowNanos)).flatMap(Peer::view);
    }
    var other =
        otherInstance
            .filter(instance -> localView.passive() && instance.up())
            .flatMap(OtherInstance::view);
    return Optional.of(other.filter(v -> !v.passive()).orElse(localView));
  }

  /**
   * The verdicts on errant transactions, as the site that served last published them most recently.
   */
  public List<LossReport> lossReports(Service service) {
    return service
        .entry()
        .lastActiveSite()
        .flatMap(site -> lastKnownPool(site, service.name()))
        .map(pool -> pool.losses().reports())
        .orElse(List.of());
  }

  /** The {@linkplain #lossReports reports} that do not rule out a loss of acknowledged commits. */
  public List<LossReport> possibleLosses(Service service) {
    return lossReports(service).stream().filter(LossReport::isPossibleLoss).toList();
  }

  /**
   * The connection to another site and that site's latest view.
   *
   * @param lastContactNanos arrival time of the last message, or {@link Long#MIN_VALUE} if none
   *     arrived
   */
  @Buildable
  public record Peer(
      SiteId site,
      boolean witness,
      boolean connected,
      long lastContactNanos,
      long rttMicros,
      Optional<SiteView> view)
      implements PeerBuilder.With {

    /**
     * Returns whether the peer is connected and its view is recent enough to be treated as current.
     */
    public boolean isFresh(long nowNanos) {
      return connected
          && view.isPresent()
          && lastContactNanos != Long.MIN_VALUE
          && nowNanos - lastContactNanos <= STALE_AFTER_NANOS;
    }
  }

  /**
   * The lease and the client addresses of one service.
   *
   * @param leaseEndNanos by local evidence, no other site can acquire the lease before this
   *     instant; {@link Long#MIN_VALUE} if the lease is vacant or unknown
   * @param holdsLease whether this process holds a usable lease; on a passive instance, whether the
   *     acting instance does according to local evidence
   * @param validUntilNanos expiry of the local lease; meaningful only if {@code holdsLease}
   * @param summary the latest decision and its reason
   * @param autoRejoin whether this node's configuration turns on automatic rejoin
   * @param failoverSettings empty while a reload is removing the service
   */
  @Buildable
  public record Service(
      ServiceName name,
      LeaseEntry entry,
      long leaseEndNanos,
      boolean holdsLease,
      long validUntilNanos,
      String summary,
      List<SiteAddress> addresses,
      @Initializer(source = Buildable.class, value = "FALSE") boolean autoRejoin,
      Optional<FailoverPlan.PlanSettings> failoverSettings)
      implements ServiceBuilder.With {
    public Service {
      addresses = List.copyOf(addresses);
    }

    /** Returns the lease holder if its lease is still valid according to local evidence. */
    public Optional<SiteId> activeSite(long nowNanos) {
      boolean heldLocally = holdsLease && validUntilNanos - nowNanos > 0;
      boolean leaseValid = leaseEndNanos != Long.MIN_VALUE && leaseEndNanos - nowNanos > 0;
      return entry.holder().filter(site -> heldLocally || leaseValid);
    }

    /**
     * Returns the service's addresses at a site. May be empty even for the lease holder, because
     * the lease store can name a site that the local mpp.yml lacks.
     */
    public Optional<SiteAddress> findAddress(SiteId site) {
      return addresses.stream().filter(a -> a.site().equals(site)).findFirst();
    }

    /** Returns the sites that have a pool for the service, without the excluded one. */
    public List<SiteId> sitesExcept(Optional<SiteId> excluded) {
      return addresses.stream()
          .map(SiteAddress::site)
          .filter(s -> !excluded.equals(Optional.of(s)))
          .toList();
    }

    /**
     * Returns whether the ACTIVE site is keeping its lease during a planned restart of its node.
     */
    public boolean isRestarting() {
      return entry.settings().restart().isPresent();
    }

    /** Returns whether the lease store names a holder whose lease is no longer valid. */
    public boolean isLeaseExpired(long nowNanos) {
      return entry.holder().isPresent() && activeSite(nowNanos).isEmpty();
    }

    /**
     * Returns whether the service spans several sites but only one has every acknowledged commit.
     */
    public boolean hasSingleInSyncSite() {
      return addresses.size() > 1 && entry.inSyncSites().size() == 1;
    }
  }

  /**
   * The second MPP instance at the local site.
   *
   * @param up whether it is a member of the instance group on the LAN
   * @param lastContactNanos time of its last message, or {@link Long#MIN_VALUE} if none arrived
   * @param summary describes the local instance's role relative to it
   * @param view its latest site view
   * @param notReady whether it is passive and has not recently reported that it can take over
   */
  public record OtherInstance(
      boolean up,
      long lastContactNanos,
      String summary,
      Optional<SiteView> view,
      boolean notReady) {}

  /**
   * The addresses at which clients reach a service at one site.
   *
   * @param addresses IP literals that lead to the site's writable server. If {@code servers} is not
   *     empty, the addresses of the server that the site last reported as ACTIVE, and none before
   *     such a report.
   * @param port the port of that server
   * @param servers the servers that clients connect to directly; empty if fixed addresses are
   *     configured
   * @param serverReport the report on which {@code addresses} is based
   * @param pool all configured servers of the service at this site
   * @param reportedInEpoch whether a view of the site has arrived since the lease store confirmed
   *     the current epoch
   * @param activeServers the servers of the pool that the site last reported as ACTIVE
   */
  @Buildable
  public record SiteAddress(
      SiteId site,
      List<String> addresses,
      int port,
      List<ServerAddress> servers,
      ActiveServerReport serverReport,
      List<ServerAddress> pool,
      boolean reportedInEpoch,
      List<ServerAddress> activeServers)
      implements SiteAddressBuilder.With {
    public SiteAddress {
      addresses = List.copyOf(addresses);
      servers = List.copyOf(servers);
      pool = List.copyOf(pool);
      activeServers = List.copyOf(activeServers);
    }

    /** Creates an entry with fixed, configured addresses. */
    public SiteAddress(SiteId site, List<String> addresses, List<ServerAddress> pool) {
      this(
          site,
          addresses,
          pool.getFirst().port(),
          List.of(),
          ActiveServerReport.NONE,
          pool,
          false,
          List.of());
    }

    /**
     * Creates an entry for direct connections to the servers. It names the first server until the
     * ACTIVE server is known.
     */
    public static SiteAddress ofServers(SiteId site, List<ServerAddress> servers) {
      ServerAddress first = servers.getFirst();
      return new SiteAddress(
          site,
          List.of(first.host()),
          first.port(),
          servers,
          ActiveServerReport.NONE,
          servers,
          false,
          List.of());
    }

    /** Returns every address at this site to which clients may ever be sent. */
    public List<String> allPossibleAddresses() {
      return servers.isEmpty()
          ? addresses
          : servers.stream().map(ServerAddress::host).distinct().toList();
    }
  }

  /**
   * The age and content of a site's report about its ACTIVE server.
   *
   * @param lastContactNanos when the report arrived, or {@link Long#MIN_VALUE} if no report is
   *     needed
   * @param currentlyActive whether the named server is ACTIVE; if false, it was ACTIVE last
   */
  public record ActiveServerReport(long lastContactNanos, boolean currentlyActive) {
    /** Used where the addresses do not depend on a report. */
    public static final ActiveServerReport NONE = new ActiveServerReport(Long.MIN_VALUE, true);
  }
}
