package dev.mpp.core.model;

import dev.mpp.core.text.PlainText;
import java.util.List;

/**
 * What one node's probes show about one service address that the node has reached before (R26).
 *
 * @param site the site that publishes the address
 * @param host the IP literal
 * @param epoch the lease epoch that the node knew when the latest probe started
 * @param detail the endpoint and error of the latest probe, cut to 200 characters; empty on success
 * @param onlyWritesFail whether the read port answered although the write port failed
 * @param workingSites the sites whose address answered this node between two failed probes of this
 *     address, and has not failed since (R22 in docs/safety.md)
 */
public record AddressObservation(
    SiteId site,
    String host,
    State state,
    long epoch,
    String detail,
    boolean onlyWritesFail,
    List<SiteId> workingSites) {
  public AddressObservation {
    detail = PlainText.truncate(detail, 200);
    workingSites = List.copyOf(workingSites);
  }

  /** The meaning of the latest probes. */
  public enum State {
    /** The probe failed, but the load balancer has no healthy server or is following a change. */
    INCONCLUSIVE,
    /** A server answered. */
    WORKING,
    /** Probes have failed, but no longer than a restart of the load balancer may take. */
    SUSPECT,
    /** Probes have kept failing. */
    FAILING
  }
}
