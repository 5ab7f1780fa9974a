package dev.mpp.chaos.sim;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Holds the servers of one service and lazily simulates their client writes and replication.
 * Simulation thread only.
 */
final class SimService {
  final ServiceName name;
  final int index;
  final List<SimServer> servers = new ArrayList<>();

  /** The initial pool configuration, which is the same at every site. */
  final Map<SiteId, List<ServerAddress>> pools = new LinkedHashMap<>();

  final VerdictChecker verdictChecker;

  /** The load balancers through which clients connect, or null if they connect directly. */
  @Nullable SimLoadBalancers loadBalancers;

  private final SimWorld world;
  private long updatedAtNanos;

  SimService(SimWorld world, ServiceName name, int index) {
    this.world = world;
    this.name = name;
    this.index = index;
    this.verdictChecker =
        new VerdictChecker(
            name, new SimReality(world, this), world.deployment.holdDownNanos(), world.bugs);
  }

  /**
   * Simulates client writes and replication since the last call. Must be called before every change
   * to a server or link, so that conditions are constant between calls.
   */
  void catchUp() {
    if (updatedAtNanos == world.time.now()) {
      return;
    }
    updatedAtNanos = world.time.now();
    for (SimServer server : servers) {
      server.updateConnection();
    }
    for (SimServer server : servers) {
      server.simulateClientWrites(
          server.hasUnknownReplica()
              || servers.stream()
                  .anyMatch(
                      r ->
                          r.sendsAcksTo(server)
                              && r.hasFastLinkToSource()
                              && !r.hasMissedWaitingCommits()));
    }
    for (SimServer server : servers) {
      server.replicate();
    }
    servers.forEach(SimServer::receiveUnknownReplicaAck);
  }

  /** Returns the first writable server. */
  Optional<SimServer> writer() {
    return servers.stream().filter(SimServer::isWritable).findFirst();
  }

  /** Tells the checkers that the server may have become writable or read-only. */
  void notifyChecker(SimServer server) {
    world.checker.onServerChanged(server, world.time.now());
    world.answerObserver.onServerChanged(server);
  }

  /** Counts the replicas that send ACKs to the source. The first ACK completes a commit. */
  int countSemiSyncReplicas(SimServer source) {
    return (int)
        servers.stream()
            .filter(
                server -> server.isSemiSyncClientOf(source) && !server.isAckSessionNotYetCounted())
            .count();
  }
}
