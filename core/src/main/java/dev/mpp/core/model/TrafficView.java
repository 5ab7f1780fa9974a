package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;

/**
 * The part of a site's view that concerns routers and service addresses. Each list has at most one
 * element per service.
 *
 * @param holds the holds in force at the site, including those that other sites coordinate
 * @param addresses the results of the node's probes of the service addresses
 * @param writers the site's statements about the writers that it runs or fences
 */
public record TrafficView(
    List<TrafficHold> holds,
    List<RouterReport> routers,
    List<AddressReport> addresses,
    List<WriterReport> writers) {
  /** The view of a site without routers or holds. */
  public static final TrafficView NONE = new TrafficView(List.of(), List.of());

  public TrafficView {
    holds = List.copyOf(holds);
    routers = new ServiceIndexedList<>(routers, RouterReport::service);
    addresses =
        addresses instanceof ServiceIndexedList
            ? addresses
            : new ServiceIndexedList<>(addresses, AddressReport::service);
    writers = new ServiceIndexedList<>(writers, WriterReport::service);
  }

  /** Creates a view without writer reports. */
  public TrafficView(
      List<TrafficHold> holds, List<RouterReport> routers, List<AddressReport> addresses) {
    this(holds, routers, addresses, List.of());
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

  public TrafficView withWriters(List<WriterReport> reports) {
    return new TrafficView(holds, routers, addresses, reports);
  }

  public Optional<WriterReport> findWriter(ServiceName service) {
    return ((ServiceIndexedList<WriterReport>) writers).find(service);
  }

  public Optional<RouterReport> findRouters(ServiceName service) {
    return ((ServiceIndexedList<RouterReport>) routers).find(service);
  }
}
