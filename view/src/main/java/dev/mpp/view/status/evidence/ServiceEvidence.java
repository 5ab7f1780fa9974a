package dev.mpp.view.status.evidence;

import dev.mpp.core.diagnosis.SuccessorForecast;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * What a node knows about one service at one instant. The queries ignore the views of sites that
 * are unreachable at that instant. Immutable.
 *
 * @param nowNanos the instant, on the snapshot's monotonic clock
 */
public record ServiceEvidence(NodeSnapshot snapshot, Service service, long nowNanos) {
  public ServiceName name() {
    return service.name();
  }

  public LeaseEntry entry() {
    return service.entry();
  }

  public SiteId localSite() {
    return snapshot.localView().site();
  }

  /** Returns whether the snapshot is too old to describe the present. */
  public boolean isNodeStalled() {
    return nowNanos - snapshot.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS;
  }

  public boolean isSingleSite() {
    return service.addresses().size() < 2;
  }

  /** Returns the sites that have a pool for the service, in configured order. */
  public Stream<SiteId> sites() {
    return service.addresses().stream().map(NodeSnapshot.SiteAddress::site);
  }

  /** Returns the names of the unreachable sites and witnesses. */
  public List<String> unreachableSiteNames() {
    return snapshot.peers().stream()
        .filter(peer -> !peer.isFresh(nowNanos))
        .map(peer -> peer.site().name())
        .toList();
  }

  public boolean hasReachablePeer() {
    return snapshot.peers().stream().anyMatch(peer -> peer.isFresh(nowNanos));
  }

  public Optional<SiteId> activeSite() {
    return service.activeSite(nowNanos);
  }

  public Optional<SiteId> currentOrLastActiveSite() {
    return entry().holder().or(entry()::lastActiveSite);
  }

  public Optional<PoolView> pool(SiteId site) {
    return snapshot.freshPool(site, name(), nowNanos);
  }

  public Stream<ServerView> servers(SiteId site) {
    return snapshot.freshServers(site, name(), nowNanos);
  }

  public Stream<ServerView> readyStandbys(SiteId site) {
    return servers(site).filter(server -> server.blockersFor(PromotionPurpose.FORECAST).isEmpty());
  }

  public Optional<ServerView> findServer(ActiveLocation location) {
    return servers(location.site())
        .filter(server -> location.server().equals(Optional.of(server.address())))
        .findFirst();
  }

  public Optional<PromotionBlocker> findBlocker(SiteId site, PromotionBlocker.Kind kind) {
    return pool(site).stream()
        .flatMap(pool -> pool.blockers().stream())
        .filter(blocker -> blocker.kind() == kind)
        .findFirst();
  }

  /** Returns the site's ACTIVE server if an override keeps it in that state. */
  public Optional<ServerView> findPinnedServer(SiteId site) {
    return servers(site)
        .filter(server -> server.state() == ServerState.ACTIVE)
        .filter(
            server ->
                server.override().filter(override -> override.settings().pinsActive()).isPresent())
        .findFirst();
  }

  /**
   * Returns whether the site's ACTIVE server is failing but still ACTIVE, because of a pause, an
   * override or a failover that has not started yet.
   */
  public boolean isActiveServerFailing(SiteId site) {
    return servers(site)
        .anyMatch(
            server ->
                server.state() == ServerState.ACTIVE
                    && !server.isServingUnpolled()
                    && (WriterHealth.isFailing(server)
                        || server
                            .pollFailure()
                            .filter(PollFailure::indicatesServerDown)
                            .isPresent()));
  }

  /**
   * Returns the sites that could take over or, for a single-site service, the hosts of its ready
   * standbys.
   */
  public List<String> failoverTargetNames(Optional<SiteId> active) {
    return isSingleSite() && active.isPresent()
        ? readyStandbys(active.get()).map(server -> server.address().host()).toList()
        : forecastLossOf(active).listEligibleSites().stream().map(SiteId::name).toList();
  }

  public SuccessorForecast forecastLossOf(Optional<SiteId> site) {
    return FailoverForecast.ofSuccessors(this, site);
  }

  /** A running server that MPP can no longer control, for example after its grants were lost. */
  public Optional<ServerView> findUnfencedServer() {
    for (SiteId site : sites().toList()) {
      boolean fenceFails = findBlocker(site, PromotionBlocker.Kind.FENCE_FAILED).isPresent();
      for (ServerView server : servers(site).toList()) {
        // A poll reports MISSING_PRIVILEGES only after it has read read_only=0.
        boolean reportsWritable =
            server.pollFailure().equals(Optional.of(PollFailure.MISSING_PRIVILEGES));
        boolean lastSeenWritable =
            server.pollFailure().stream().allMatch(PollFailure::provesServerAlive)
                && server.facts().filter(f -> f.access() == WriteAccess.ALL).isPresent();
        if (reportsWritable || (fenceFails && lastSeenWritable)) {
          return Optional.of(server);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the time since the site's last view arrived, or empty if none has. */
  public OptionalLong reportAgeMillis(SiteId site) {
    return ageMillis(
        site.equals(localSite())
            ? snapshot.takenAtNanos()
            : snapshot.peer(site).map(NodeSnapshot.Peer::lastContactNanos).orElse(Long.MIN_VALUE));
  }

  /** Returns the age of the oldest view among the reachable sites that have a pool. */
  public OptionalLong oldestReportAgeMillis() {
    return sites()
        .filter(site -> pool(site).isPresent())
        .flatMapToLong(site -> reportAgeMillis(site).stream())
        .max();
  }

  /** Returns the time since the lease store was known to be current, or empty if it never was. */
  public OptionalLong leaseStoreAgeMillis() {
    return ageMillis(snapshot.leaseStoreFreshAtNanos());
  }

  private OptionalLong ageMillis(long atNanos) {
    return atNanos == Long.MIN_VALUE
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(0, nowNanos - atNanos) / 1_000_000);
  }
}
