package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;

/**
 * The part of a site's view that concerns routers and service addresses. Each list has at most one
 * element per service.
 *
 * @param holds the holds in force at the site, including those that other sites coordinate
 * @param addresses the results of the node's probes of the service addresses
 */
public record TrafficView(
    List<TrafficHold> holds, List<RouterReport> routers, List<AddressReport> addresses) {
  /** The view of a site without routers or holds. */
  public static final TrafficView NONE = new TrafficView(List.of(), List.of());

  public TrafficView {
    holds = List.copyOf(holds);
    routers = new ServiceIndexedList<>(routers, RouterReport::service);
    addresses =
        addresses instanceof ServiceIndexedList
            ? addresses
            : new ServiceIndexedList<>(addresses, AddressReport::service);
  }

  /** Creates a view without probe results. */
  public TrafficView(List<TrafficHold> holds, List<RouterReport> routers) {
    this(holds, routers, List.of());
  }

  /** Returns the observations of those addresses of the service that the node has reached. */
  public List<AddressObservation> findObservations(ServiceName service) {
    return ((ServiceIndexedList<AddressReport>) addresses)
        .find(service)
        .map(AddressReport::observations)
        .orElse(List.of());
  }

  public Optional<TrafficHold> findHold(ServiceName service) {
    return holds.stream().filter(hold -> hold.service().equals(service)).findFirst();
  }

  public Optional<RouterReport> findRouters(ServiceName service) {
    return ((ServiceIndexedList<RouterReport>) routers).find(service);
  }
}
