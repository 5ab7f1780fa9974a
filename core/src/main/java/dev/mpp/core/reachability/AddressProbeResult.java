package dev.mpp.core.reachability;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.util.List;

/**
 * The result of one probe of a service address.
 *
 * @param site the site that publishes the address
 * @param host the IP literal
 * @param route what the load balancer should have done during the probe
 * @param writePortAnswered whether a server greeted the probe on the write port
 * @param readPortAnswered the same for the read port; false if that port was not tried
 * @param error the endpoint and the reason if the probe failed; otherwise ignored
 * @param startedAtNanos monotonic time
 */
public record AddressProbeResult(
    SiteId site,
    String host,
    ExpectedRoute route,
    boolean writePortAnswered,
    boolean readPortAnswered,
    String error,
    long startedAtNanos) {
  /**
   * The routing that MPP asks of a site's load balancer.
   *
   * @param writes whether the site accepts writes; otherwise it serves only reads
   * @param servers the healthy servers for that traffic; empty if there are none, traffic is held,
   *     or the routing changed during the probe
   */
  public record ExpectedRoute(long epoch, boolean writes, List<ServerAddress> servers) {
    public ExpectedRoute {
      servers = List.copyOf(servers);
    }
  }

  /** A writable site must answer on its write port, and any other site on either port. */
  public boolean isSuccess() {
    return writePortAnswered || (readPortAnswered && !route.writes());
  }
}
