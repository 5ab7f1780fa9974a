package dev.mpp.view.routing;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriterState;
import java.util.List;
import java.util.Optional;

/**
 * Where a service's writes should go according to this node, and whether new work should wait.
 *
 * @param epoch the lease epoch in which the destination was confirmed; 0 if unknown
 * @param sequence orders the destinations of one epoch. It is comparable across nodes, although
 *     nodes may give the same destination different numbers
 * @param site the ACTIVE or last ACTIVE site; empty if unknown
 * @param servers that site's ACTIVE server or, for a Galera cluster, the writers at all sites with
 *     the main writer first; empty if unknown
 * @param endpoints the addresses that DNS returns, with their port
 * @param writable whether this node has current evidence that the destination accepts writes; if
 *     false, the destination is only the last known one
 * @param leaseHolder whether this process holds the service's valid lease
 * @param hold the traffic hold of a planned switchover; empty if no hold is in force
 * @param advice what only the routing API passes on; publishers ignore it
 */
public record Routing(
    ServiceName service,
    long epoch,
    long sequence,
    Optional<SiteId> site,
    List<ServerAddress> servers,
    List<ServerAddress> endpoints,
    boolean writable,
    boolean leaseHolder,
    Optional<Hold> hold,
    Advice advice) {
  public Routing {
    servers = List.copyOf(servers);
    endpoints = List.copyOf(endpoints);
  }

  /**
   * A request to hold new work and let open transactions finish. The instants are on this node's
   * monotonic clock.
   *
   * @param drainDeadlineNanos when the switchover continues without an acknowledgement
   * @param expiresAtNanos when the router must release the traffic at the latest
   */
  public record Hold(String id, long drainDeadlineNanos, long expiresAtNanos) {}

  /**
   * The writer's state, the readers and the pool, for routers.
   *
   * @param state the state of the routing's servers in the routing's epoch
   * @param stateSequence orders the states of one epoch across nodes; 0 if nothing orders it
   * @param readers the servers for reads, best first
   * @param pool the service's configured servers at all sites
   * @param observed whether MPP only observes the service
   * @param galera whether the service is a Galera cluster
   */
  public record Advice(
      WriterState state,
      long stateSequence,
      List<ServerAddress> readers,
      List<ServerAddress> pool,
      boolean observed,
      boolean galera) {
    public static final Advice NONE =
        new Advice(WriterState.UNKNOWN, 0, List.of(), List.of(), false, false);

    public Advice {
      readers = List.copyOf(readers);
      pool = List.copyOf(pool);
    }
  }
}
