package dev.mpp.core.model;

import java.util.Optional;

/**
 * A problem of a node that makes services DEGRADED at every site. It affects no failover decision.
 * Unauthenticated clients see it, so the details remain in the node's own warning.
 *
 * @param service the affected service; empty for all services
 */
public record NodeProblem(Kind kind, Optional<ServiceName> service) {
  /** The kinds of problem, most urgent first. */
  public enum Kind {
    /** A proxy, key-value store or name server does not accept or confirm the routing. */
    TARGET_OUT_OF_DATE,
    CERTIFICATE_EXPIRED,
    /** The node cannot write to its data directory. */
    DISK_FAILING,
    DNSSEC_FAILING,
    /** A server is configured at two sites. */
    DUPLICATE_SERVER,
    /** The site's certificate or its CA expires within seven days. */
    CERTIFICATE_EXPIRING,
    /** A problem reported by a newer version of MPP. */
    OTHER
  }

  /** Returns whether the problem makes this service DEGRADED. */
  public boolean affects(ServiceName name) {
    return service.map(name::equals).orElse(true);
  }
}
