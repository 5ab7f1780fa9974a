package dev.mpp.cli.client;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.TrafficHold;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the site responsible for a server, pool or service in one node's status. An empty result
 * leaves the request with the contacted node, which explains what is unknown or ambiguous.
 *
 * @param prefersLocalSite whether a name that several sites use means the answering site; false if
 *     that site only stands in for an unreachable node
 */
record SiteLocator(StatusReply status, boolean prefersLocalSite) {

  Optional<String> findServerSite(String server) {
    return findSite(
        pool ->
            pool.getServersList().stream()
                .anyMatch(
                    s -> CliText.hostPort(s.getHost(), s.getPort()).equalsIgnoreCase(server)));
  }

  Optional<String> findPoolSite(String name) {
    return findSite(pool -> pool.getName().equals(name));
  }

  /** Finds the lease holder of a service, whose name may be empty if there is only one service. */
  Optional<String> findLeaseHolder(String service) {
    return status.getServicesList().stream()
        .filter(
            s ->
                service.isEmpty()
                    ? status.getServicesCount() == 1
                    : s.getService().equalsIgnoreCase(service))
        .map(ServiceStatus::getHolder)
        .filter(holder -> !holder.isEmpty())
        .findFirst();
  }

  /**
   * Finds the site that is draining traffic for a switchover between its own servers. The lease
   * store does not record such a switchover.
   */
  Optional<String> findLocalSwitchoverSite(String service) {
    return status.getLocal().getTrafficHoldsList().stream()
        .filter(hold -> service.isEmpty() || hold.getService().equalsIgnoreCase(service))
        .filter(
            hold ->
                status.getServicesList().stream()
                    .noneMatch(s -> s.getService().equals(hold.getService()) && s.hasSwitchover()))
        .map(TrafficHold::getCoordinator)
        .findFirst();
  }

  private Optional<String> findSite(Predicate<PoolView> matches) {
    List<String> sites =
        Stream.concat(
                Stream.of(status.getLocal(), status.getPeerInstance().getView()),
                status.getPeersList().stream().map(PeerStatus::getView))
            .filter(view -> view.getPoolsList().stream().anyMatch(matches))
            .map(SiteView::getSite)
            .distinct()
            .toList();
    String localSite = status.getLocal().getSite();
    if (prefersLocalSite && sites.contains(localSite)) {
      return Optional.of(localSite);
    }
    return sites.size() == 1 ? Optional.of(sites.getFirst()) : Optional.empty();
  }
}
