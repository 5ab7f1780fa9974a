package dev.mpp.core.service.state;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.server.ServerObservation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The latest observation of every server of one service, from local polls and from the other sites'
 * views. A site's list is cached until its pool state or view changes or the cache is invalidated.
 * Event-loop thread only.
 */
public final class ServerDirectory {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;

  private final Map<SiteId, CachedObservations> observationCache = new HashMap<>();

  /** A site's observations, valid while {@code cacheKey} is the identical object. */
  private record CachedObservations(Object cacheKey, List<ServerObservation> observations) {}

  public ServerDirectory(
      ServiceTopology topology,
      LeaseClock lease,
      ServiceOwnership ownership,
      LocalPoolState localPool) {
    this.topology = topology;
    this.lease = lease;
    this.ownership = ownership;
    this.localPool = localPool;
  }

  /** Returns another site's pool from its latest view, or empty if the site is unreachable. */
  public Optional<SiteView.PoolView> peerPool(SiteId site, StepContext step) {
    return step.reachablePeer(site).flatMap(p -> p.pool(topology.service().name()));
  }

  /** Returns the latest observations of the servers of all sites. */
  public List<ServerObservation> allObservations(StepContext step) {
    List<ServerObservation> observations = new ArrayList<>();
    topology
        .service()
        .pools()
        .keySet()
        .forEach(site -> observations.addAll(observationsAt(site, step)));
    return observations;
  }

  /** Returns the first server of any site that matches the condition. */
  public Optional<ServerObservation> findObservation(
      Predicate<ServerObservation> condition, StepContext step) {
    for (SiteId site : topology.service().pools().keySet()) {
      for (ServerObservation observation : observationsAt(site, step)) {
        if (condition.test(observation)) {
          return Optional.of(observation);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the latest observations of a site's servers. The same list is returned until they
   * change.
   */
  public List<ServerObservation> observationsAt(SiteId site, StepContext step) {
    boolean isLocal = site.equals(topology.config().localSite());
    PeerState peer = isLocal ? null : step.reachablePeer(site).orElse(null);
    Object cacheKey =
        isLocal ? localPool.pool().servers() : peer == null ? site : peer.contactToken();
    CachedObservations cached = observationCache.get(site);
    if (cached == null || cached.cacheKey() != cacheKey) {
      List<ServerAddress> configured = topology.service().pools().getOrDefault(site, List.of());
      cached =
          new CachedObservations(
              cacheKey,
              isLocal
                  ? localPool.pool().servers().stream()
                      .map(
                          poolServer ->
                              localPool.localServer(poolServer).toObservation(site, poolServer))
                      .toList()
                  : ServerObservation.ofRemoteSite(
                      site, configured, peer, topology.service().name(), step::viewCreatedAtNanos));
      observationCache.put(site, cached);
    }
    return cached.observations();
  }

  /**
   * Returns the ACTIVE server other than the given one, from local polls or a recent view of the
   * holder. A local server whose site has lost the lease to another site does not count, because no
   * replica may acknowledge to it.
   */
  public Optional<ServerObservation> findActiveOtherThan(ServerAddress address, StepContext step) {
    SiteId localSite = topology.localSite();
    for (ServerObservation observation : observationsAt(localSite, step)) {
      if (observation.state() == ServerState.ACTIVE
          && !observation.address().equals(address)
          && !isLocalSiteDeposed()) {
        return Optional.of(observation).filter(local -> local.facts().isPresent());
      }
    }
    LeaseEntry entry = lease.entry();
    SiteId holder = entry.serving() ? entry.holder().orElse(localSite) : localSite;
    for (ServerObservation observation :
        holder.equals(localSite) ? List.<ServerObservation>of() : observationsAt(holder, step)) {
      if (observation.state() == ServerState.ACTIVE
          && observation.consecutiveFailures() <= 1
          && observation.facts().isPresent()) {
        return Optional.of(observation);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the writer that the lease store records at the last writer's site. With two servers,
   * the sites may know that server under different addresses.
   */
  public Optional<ServerObservation> findLastWriter(StepContext step) {
    LeaseEntry entry = lease.entry();
    List<ServerObservation> servers =
        entry.lastWriterSite().map(site -> observationsAt(site, step)).orElse(List.of());
    for (ServerObservation server : servers) {
      if (entry.writer().equals(Optional.of(server.address()))
          || (!topology.hasMoreThanTwoServers() && servers.size() == 1)) {
        return Optional.of(server);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether another site has taken over, so that a local server can be ACTIVE only because
   * its fence has not completed.
   */
  public boolean isLocalSiteDeposed() {
    return ownership.isHeldByOtherSite()
        || (localPool.hasPendingFenceOrUnfence()
            && ownership.hasEverHadActive()
            && !ownership.isLastWriterSite());
  }

  public void invalidateLocalObservations() {
    observationCache.remove(topology.config().localSite());
  }

  /** Discards the cached observations of all sites after a configuration reload. */
  public void invalidateAll() {
    observationCache.clear();
  }
}
