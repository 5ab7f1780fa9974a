package dev.mpp.core.model;

import java.util.List;

/**
 * A site's knowledge of a Galera cluster as a whole.
 *
 * @param uuid the UUID of the cluster to which the site routes; empty until it is known
 * @param writers the members that the lease holder last chose, with the main writer first
 */
public record ClusterView(String uuid, List<ServerAddress> writers, ClusterHistory history) {

  public ClusterView {
    writers = List.copyOf(writers);
  }
}
