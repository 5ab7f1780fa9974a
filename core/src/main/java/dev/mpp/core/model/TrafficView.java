package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;

/**
 * The part of a site's view that concerns routers. Each list has at most one element per service.
 *
 * @param holds the holds in force at the site, including those that other sites coordinate
 */
public record TrafficView(List<TrafficHold> holds, List<RouterReport> routers) {
  /** The view of a site without routers or holds. */
  public static final TrafficView NONE = new TrafficView(List.of(), List.of());

  public TrafficView {
    holds = List.copyOf(holds);
    routers = new ServiceIndexedList<>(routers, RouterReport::service);
  }

  public Optional<TrafficHold> findHold(ServiceName service) {
    return holds.stream().filter(hold -> hold.service().equals(service)).findFirst();
  }

  public Optional<RouterReport> findRouters(ServiceName service) {
    return ((ServiceIndexedList<RouterReport>) routers).find(service);
  }
}
