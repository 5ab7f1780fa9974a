package dev.mpp.core.model;

import java.util.Optional;

/**
 * The public part of a node warning that makes services DEGRADED at every site. It affects no
 * failover decision. Unauthenticated clients see it, so the details remain in the warning.
 *
 * @param summary the text that follows the node's name, such as "cannot sign its DNS zone"
 * @param service the affected service; empty for all services
 */
public record NodeFault(FaultCode code, String summary, Optional<ServiceName> service) {
  /** Creates a fault with the code's usual wording. */
  public NodeFault(FaultCode code, Optional<ServiceName> service) {
    this(code, code.condition().present(), service);
  }

  /** Returns whether the fault makes this service DEGRADED. */
  public boolean affects(ServiceName name) {
    return service.map(name::equals).orElse(true);
  }
}
