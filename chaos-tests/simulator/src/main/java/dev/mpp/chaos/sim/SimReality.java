package dev.mpp.chaos.sim;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Answers the questions of {@link VerdictChecker} about one service from the simulated servers,
 * processes and network, and from the committed log. Changes nothing. Simulation thread only.
 */
record SimReality(SimWorld world, SimService service) implements VerdictChecker.Reality {
  /** A poll is fresh for two poll intervals. */
  private static final long FRESH_POLL_NANOS = 2_500 * SimWorld.MS;

  @Override
  public List<Object> captureState() {
    List<Object> state = new ArrayList<>(128);
    service.servers.forEach(server -> server.captureState(state));
    world.nodes.forEach(node -> node.captureState(state));
    LeaseEntry lease = committedLease();
    Collections.addAll(
        state,
        world.net.changeCount(),
        world.uplinks.changeCount(),
        service.loadBalancers == null ? List.of() : service.loadBalancers.listStoppedSites(),
        lease.epoch(),
        lease.holder(),
        lease.serving(),
        lease.inSyncSites(),
        lease.failsafe(),
        lease.settings());
    if (world.leaseStore instanceof SimRaftLeaseStore raft) {
      state.add(raft.leader());
    }
    return state;
  }

  @Override
  public List<ServerAddress> findWriters() {
    SimLoadBalancers balancers = service.loadBalancers;
    return service.servers.stream()
        .filter(
            server -> server.isWritable() && !server.isDiskHung() && !server.lacksSemiSyncAcks())
        .filter(server -> balancers == null || !balancers.listStoppedSites().contains(server.site))
        .map(server -> server.address)
        .toList();
  }

  @Override
  public Optional<String> findFailoverObstacle(ServerAddress writerAddress, String target) {
    SimServer writer = world.server(writerAddress);
    if (committedLease().paused().isPresent()) {
      return Optional.of("the service is paused");
    }
    boolean singleSite = world.deployment.dataSites() == 1;
    List<SimServer> candidates =
        service.servers.stream()
            .filter(
                server ->
                    target.equals(
                        singleSite ? server.address.host() : world.sites[server.site].id.name()))
            .filter(server -> server != writer && isPromotable(server))
            .toList();
    if (candidates.isEmpty()) {
      return Optional.of("it has no server that could be promoted");
    }
    SimSite site = world.sites[candidates.getFirst().site];
    if (world.nodesAt(site).stream().noneMatch(SimSite::isAlive)) {
      return Optional.of("its node is not running");
    }
    // At a single site, any replica can pass the commits on to the successor.
    if (site.serviceSettings(service.name).rpoZero()
        && (!writer.semiSync
            || service.servers.stream()
                .noneMatch(s -> s.site == site.index && s.canAcknowledge(writer)))) {
      return Optional.of("commits do not wait for a replica there");
    }
    return singleSite ? Optional.empty() : findSiteObstacle(writer.site, site);
  }

  private boolean isPromotable(SimServer server) {
    List<ServerAddress> pool = world.sites[server.site].pool(service.name);
    return server.isResponsive()
        && !server.dropsMpp
        && !server.rejectsMpp
        && !(server.lacksRows() && limitsDataLoss(server))
        && pool.contains(server.address)
        // A reload can make a reporting replica the first member, which is always the PRIMARY.
        && (!world.isReportingReplica(server.address) || pool.getFirst().equals(server.address));
  }

  /** Under {@code rpo: availability}, missing rows do not prevent a promotion. */
  private boolean limitsDataLoss(SimServer server) {
    var settings = world.sites[server.site].serviceSettings(service.name);
    return settings.rpoZero() || settings.rpoBound().isPresent();
  }

  private Optional<String> findSiteObstacle(int lostSite, SimSite target) {
    if (world.leaseStore.replicaState(target).siteMaintenance().containsKey(target.id)) {
      return Optional.of("it is drained or in maintenance");
    }
    if (world.pair != null) {
      return world.uplinks.hasIndependentPath()
          ? Optional.empty()
          : Optional.of("it could not prove that the other site is down");
    }
    List<SimSite> voters =
        world.voters.stream().filter(voter -> voter.index != lostSite && voter.canVote()).toList();
    for (SimSite leader : voters) {
      long votes = voters.stream().filter(voter -> world.canConnect(leader, voter)).count();
      if (2 * votes > world.sites.length && world.net.canConnect(leader.index, target.index)) {
        return Optional.empty();
      }
    }
    return Optional.of("it would have no quorum");
  }

  @Override
  public boolean isPromotionDelayed() {
    return service.servers.stream().anyMatch(SimServer::isApplyingLargeTransaction);
  }

  @Override
  public boolean canObserve(String name, ServerAddress writer) {
    SimSite node =
        world.nodes.stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
    SimSite poller = world.sites[world.server(writer).site];
    return hasQuorum(node)
        && poller.isAlive()
        && hasGoodLink(node, poller)
        && poller.poller(writer).filter(p -> p.hasSucceededWithin(FRESH_POLL_NANOS)).isPresent();
  }

  private boolean hasQuorum(SimSite node) {
    if (!(world.leaseStore instanceof SimRaftLeaseStore raft)) {
      return true;
    }
    return raft.leader() >= 0
        && raft.hasQuorum(raft.leader())
        && node.applyLagNanos == 0
        && hasGoodLink(node, world.voters.get(raft.leader()));
  }

  private boolean hasGoodLink(SimSite a, SimSite b) {
    return world.canConnect(a, b)
        && (a.index == b.index
            || !(world.net.isDegraded(a.index) || world.net.isDegraded(b.index)));
  }

  private LeaseEntry committedLease() {
    return world.leaseStore.latestLease(service.name);
  }
}
