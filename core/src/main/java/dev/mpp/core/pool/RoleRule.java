package dev.mpp.core.pool;

import dev.mpp.core.model.ServiceKind;

/** Determines how many servers of a pool are ACTIVE, and which ones. */
public sealed interface RoleRule {

  /** At most one server is ACTIVE, preferably the PRIMARY. */
  record Failover(Failback failback) implements RoleRule {
    @Override
    public ServiceKind kind() {
      return ServiceKind.FAILOVER;
    }
  }

  /**
   * The servers are members of a Galera cluster. Both limits count the members at all sites.
   *
   * @param min the pool is FAIL with fewer usable servers; at least 1
   * @param max the maximum number of ACTIVE servers; at least {@code min}
   */
  record Cluster(int min, int max) implements RoleRule {
    public Cluster {
      if (min < 1 || max < min) {
        throw new IllegalArgumentException(
            "active " + min + ".." + max + " is not 1 <= min <= max");
      }
    }

    @Override
    public ServiceKind kind() {
      return ServiceKind.CLUSTER;
    }
  }

  /** The default of {@code server-failback}. */
  Failover DEFAULT = new Failover(Failback.MANUAL);

  /** Returns the kind of service that this rule belongs to. */
  ServiceKind kind();
}
