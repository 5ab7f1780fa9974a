package dev.mpp.core.pool;

/** Determines how many servers of a pool are ACTIVE, and which ones. */
public sealed interface RoleRule {

  /** At most one server is ACTIVE, preferably the PRIMARY. */
  record Failover(Failback failback) implements RoleRule {}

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
  }

  RoleRule DEFAULT = new Failover(Failback.AUTO);
}
