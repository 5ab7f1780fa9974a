package dev.mpp.core.event;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolMessage;
import java.util.List;
import java.util.Set;

/**
 * The state that one instance of a site periodically sends to the other. It is only evidence; the
 * lease store alone decides which instance acts.
 *
 * @param view the view that the sender publishes
 * @param term the latest acting-instance term that the sender knows
 * @param acting whether the sender acts for the site
 * @param ready whether the sender is passive and could take over immediately
 * @param handingOver whether the sender has stopped acting and proposing and waits to be replaced
 * @param lastProposalSequence the sequence of the sender's latest lease command
 * @param sentWallMillis the sender's wall clock, against which override expiries are compared
 * @param busyServices the services with a promotion, fence or release in progress
 * @param serverDetails the servers whose pool state the view does not show completely
 * @param unfencedServers see {@link dev.mpp.core.model.PersistentServerState#fencePending()}
 */
public record InstanceHeartbeat(
    SiteView view,
    long term,
    boolean acting,
    boolean ready,
    boolean handingOver,
    long lastProposalSequence,
    long sentWallMillis,
    Set<ServiceName> busyServices,
    List<ServerDetail> serverDetails,
    Set<ServerAddress> unfencedServers) {

  /**
   * The part of a server's pool state that its view omits.
   *
   * @param floor the best health level that the server may show, regardless of its polls
   */
  public record ServerDetail(
      ServiceName service, ServerAddress server, HealthLevel floor, PoolMessage message) {}

  public InstanceHeartbeat {
    busyServices = Set.copyOf(busyServices);
    unfencedServers = Set.copyOf(unfencedServers);
    serverDetails = List.copyOf(serverDetails);
  }

  /** Returns the ID of the sending process, which changes on every restart. */
  public String incarnation() {
    return view.incarnation();
  }
}
