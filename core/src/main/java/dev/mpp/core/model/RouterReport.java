package dev.mpp.core.model;

import java.util.List;
import java.util.stream.Stream;

/**
 * The routers of one service that are registered at a site and can hold traffic. A router is a
 * proxy that MPP controls or an application that watches MPP.
 *
 * @param count the number of routers; at least 1
 * @param holdId the ID of the {@link TrafficHold} that the routers were told about; empty if there
 *     is none
 * @param pending the names of up to {@link #MAX_NAMES} routers that have not acknowledged that
 *     hold. If there is no hold, any registered router may be listed.
 */
public record RouterReport(ServiceName service, int count, String holdId, List<String> pending) {
  /** Keeps views and journal entries small. */
  public static final int MAX_NAMES = 5;

  public RouterReport {
    pending = pending.stream().limit(MAX_NAMES).toList();
  }

  /** Returns whether every router has acknowledged the given hold. */
  public boolean hasDrained(String id) {
    return holdId.equals(id) && pending.isEmpty();
  }

  /** Combines the reports of a site's two instances. */
  public RouterReport merge(RouterReport other) {
    return new RouterReport(
        service,
        count + other.count,
        holdId.equals(other.holdId) ? holdId : "",
        Stream.concat(pending.stream(), other.pending.stream()).toList());
  }
}
