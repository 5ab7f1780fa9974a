package dev.mpp.view.routing;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the sites that may serve reads. A site is eligible if all of the following hold:
 *
 * <ul>
 *   <li>Its view is local or recent.
 *   <li>It is neither drained nor in maintenance.
 *   <li>Its pool is not FAIL.
 *   <li>It has a polled server that is either ACTIVE and not FAIL at the serving site, or STANDBY
 *       and OK with a running SQL thread and a known lag within the limit.
 * </ul>
 *
 * @param maxLagSeconds the replication lag limit
 * @param pools the current pool views by site and service
 * @param sitesInMaintenance sites that operators took out of service
 */
record ReadOnlySites(
    long maxLagSeconds,
    Map<SiteId, Map<ServiceName, PoolView>> pools,
    Set<SiteId> sitesInMaintenance) {

  /**
   * Collects the pools of the local site and of peers with a current view, for choosing which sites
   * serve reads.
   */
  static ReadOnlySites of(NodeSnapshot snapshot, long maxLagSeconds) {
    Map<SiteId, Map<ServiceName, PoolView>> pools = new HashMap<>();
    pools.put(snapshot.localView().site(), byService(snapshot.localView()));
    for (NodeSnapshot.Peer peer : snapshot.peers()) {
      if (peer.isFresh(snapshot.takenAtNanos())) {
        peer.view().ifPresent(view -> pools.put(peer.site(), byService(view)));
      }
    }
    return new ReadOnlySites(maxLagSeconds, pools, snapshot.siteRestrictions().keySet());
  }

  private static Map<ServiceName, PoolView> byService(SiteView view) {
    Map<ServiceName, PoolView> pools = new HashMap<>();
    view.pools().forEach(pool -> pools.put(pool.service(), pool));
    return pools;
  }

  /** Returns the eligible sites in configuration order. */
  List<ServiceAnswers.Reader> eligibleReaders(Service service) {
    LeaseEntry entry = service.entry();
    boolean serving = entry.serving() || entry.settings().hasMode(ManagementState.Mode.OBSERVED);
    List<ServiceAnswers.Reader> eligible = new ArrayList<>();
    for (SiteAddress a : service.addresses()) {
      boolean siteIsServing = serving && entry.publishedSite().equals(Optional.of(a.site()));
      PoolView pool = pools.getOrDefault(a.site(), Map.of()).get(service.name());
      if (pool != null
          && !sitesInMaintenance.contains(a.site())
          && canServeReads(pool, siteIsServing)) {
        eligible.add(
            new ServiceAnswers.Reader(
                a.site(), a.servers().isEmpty() ? List.of() : eligibleServers(service, a)));
      }
    }
    return eligible;
  }

  /** Returns the failsafe writer as the only reader, if its site does not report it as ACTIVE. */
  List<ServiceAnswers.Reader> unreportedWriter(Service service, SiteAddress writer) {
    PoolView pool = pools.getOrDefault(writer.site(), Map.of()).get(service.name());
    return sitesInMaintenance.contains(writer.site()) || (pool != null && pool.isAcceptingWrites())
        ? List.of()
        : List.of(
            new ServiceAnswers.Reader(
                writer.site(), writer.servers().isEmpty() ? List.of() : writer.activeServers()));
  }

  /**
   * Returns an eligible site's read servers when clients use server addresses. Includes the ACTIVE
   * server only if no standby is eligible.
   */
  List<ServerAddress> eligibleServers(Service service, SiteAddress siteAddress) {
    PoolView pool = pools.getOrDefault(siteAddress.site(), Map.of()).get(service.name());
    if (pool == null) {
      return List.of();
    }
    List<ServerView> eligible =
        pool.servers().stream().filter(n -> canServeReads(n, true)).toList();
    List<ServerView> standby =
        eligible.stream().filter(n -> n.state() == ServerState.STANDBY).toList();
    return (standby.isEmpty() ? eligible : standby).stream().map(ServerView::address).toList();
  }

  /**
   * Returns whether the pool has not failed and has a server that can serve reads.
   *
   * @param siteIsServing whether the site is confirmed as ACTIVE
   */
  private boolean canServeReads(PoolView pool, boolean siteIsServing) {
    return pool.status() != HealthLevel.FAIL
        && !pool.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING)
        && pool.servers().stream().anyMatch(n -> canServeReads(n, siteIsServing));
  }

  /**
   * Returns whether the server is a usable ACTIVE server or a healthy STANDBY within the lag limit.
   *
   * @param siteIsServing whether its site is confirmed as ACTIVE, without which an ACTIVE server
   *     does not qualify
   */
  private boolean canServeReads(ServerView server, boolean siteIsServing) {
    if (server.consecutiveFailures() < 0 || server.status() == HealthLevel.FAIL) {
      return false;
    }
    if (server.galera().isPresent()) { // Flow control limits the lag of a Synced member.
      return server.state() == ServerState.ACTIVE
          || (server.state() == ServerState.STANDBY && server.status() == HealthLevel.OK);
    }
    if (server.state() == ServerState.ACTIVE) {
      return siteIsServing;
    }
    if (server.facts().filter(facts -> facts.integrity().hasDoubtfulRevert()).isPresent()) {
      return false;
    }
    return server.state() == ServerState.STANDBY
        && server.status() == HealthLevel.OK
        && server
            .facts()
            .flatMap(f -> f.replication())
            .filter(
                r -> r.applierRunning() && r.lagSeconds().orElse(Long.MAX_VALUE) <= maxLagSeconds)
            .isPresent();
  }
}
