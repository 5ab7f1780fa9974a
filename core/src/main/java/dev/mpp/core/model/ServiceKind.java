package dev.mpp.core.model;

import java.util.stream.Stream;

/**
 * How a service replicates its data, as set by the configuration key {@code logic}. Ask for a
 * capability or use a switch expression, so that the compiler finds every place that a new kind
 * affects.
 */
public enum ServiceKind {
  /** One writable server and its replicas. MPP fences and promotes the servers. */
  FAILOVER,
  /** A Galera cluster, for which MPP only routes clients. */
  CLUSTER;

  /**
   * Returns whether MPP protects the data by fencing and promoting servers. Only then does a
   * switchover pause writes, and only then is there an observe mode.
   */
  public boolean usesFencing() {
    return switch (this) {
      case FAILOVER -> true;
      case CLUSTER -> false;
    };
  }

  /**
   * Returns whether replicas read a source's binary log, and can therefore lag or differ from the
   * source.
   */
  public boolean usesBinlogReplication() {
    return switch (this) {
      case FAILOVER -> true;
      case CLUSTER -> false;
    };
  }

  /**
   * Returns whether several servers can be ACTIVE at once. The lease entry then names the main
   * writer.
   */
  public boolean allowsSeveralWriters() {
    return switch (this) {
      case FAILOVER -> false;
      case CLUSTER -> true;
    };
  }

  /**
   * Returns the kind of a service from the kinds that its sites report: CLUSTER if any site says
   * so, otherwise FAILOVER.
   */
  public static ServiceKind fromReports(Stream<ServiceKind> reported) {
    return reported.filter(kind -> kind != FAILOVER).findFirst().orElse(FAILOVER);
  }
}
