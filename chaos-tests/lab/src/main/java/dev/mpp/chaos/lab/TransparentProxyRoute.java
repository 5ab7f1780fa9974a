package dev.mpp.chaos.lab;

import java.util.Map;
import java.util.Objects;

/**
 * Routes one site's outgoing TCP connections through a proxy namespace. The proxy listens on the
 * peers' addresses and connects onward from the site's address, so both ends see the expected
 * addresses and need no reconfiguration.
 */
public final class TransparentProxyRoute {
  private final NetworkNamespace router;
  private final NetworkNamespace proxyNamespace;
  private final String site;
  private final String address;
  private final Map<String, String> peerAddresses;
  private final int routingTable;

  /**
   * Creates the namespace and its routes.
   *
   * @param site the label of the connecting site
   * @param peerAddresses the addresses of its peers, by label
   */
  public TransparentProxyRoute(
      NamespaceNetwork network, String site, String address, Map<String, String> peerAddresses) {
    this.site = site;
    this.address = address;
    this.peerAddresses = Map.copyOf(peerAddresses);
    router = network.router;
    proxyNamespace = network.createLinkedNamespace("via-" + site);
    routingTable = 1_000 + LabSite.lastByte(address);
    String via = "203.0.113." + LabSite.lastByte(address); // The namespace's own address.
    // Packets may come from an address that this namespace has, too.
    proxyNamespace.setSysctls("1", "conf/all/accept_local", "conf/wan/accept_local");
    proxyNamespace.setSysctls("0", "conf/all/rp_filter", "conf/wan/rp_filter");
    proxyNamespace.ip("addr add %s peer %s dev wan".formatted(via, NamespaceNetwork.GATEWAY));
    proxyNamespace.ip("addr add %s/32 dev lo".formatted(address));
    peerAddresses
        .values()
        .forEach(other -> proxyNamespace.ip("addr add %s/32 dev lo".formatted(other)));
    // Deliver incoming packets for the peers locally, but route the proxy's own packets out.
    proxyNamespace.ip(
        "route add default via %s dev wan src %s table 100"
            .formatted(NamespaceNetwork.GATEWAY, address));
    proxyNamespace.ip("rule add pref 10 iif lo to 198.51.100.0/24 lookup 100");
    proxyNamespace.ip("rule add pref 20 lookup local", "rule del pref 0");
    router.ip("addr add %s peer %s dev via-%s".formatted(NamespaceNetwork.GATEWAY, via, site));
    router.ip("route add default via %s dev via-%s table %d".formatted(via, site, routingTable));
  }

  /** Where the proxy has to run. */
  public NetworkNamespace namespace() {
    return proxyNamespace;
  }

  /** Redirects connections to this port of a peer through the proxy. Existing connections break. */
  public void redirect(String label, int port) {
    String other = Objects.requireNonNull(peerAddresses.get(label));
    String rule = "rule add pref 200 from %s to %s iif %s ipproto tcp %s %d lookup %d";
    router.ip(
        rule.formatted(address, other, site, "dport", port, routingTable),
        rule.formatted(other, address, label, "sport", port, routingTable));
  }
}
