package dev.mpp.chaos.lab;

import java.util.Map;
import java.util.Objects;

/**
 * A namespace in the way of one site's TCP connections to the others. A proxy in it listens at the
 * others' own addresses, and connects onward with the site's own: neither end needs another
 * configuration, and each sees the address that it expects.
 */
public final class Detour {
  private final Namespace middle;
  private final Namespace own;
  private final String site;
  private final String address;
  private final Map<String, String> others;
  private final int table;

  /**
   * @param site label of the site whose connections it is for
   * @param others label to address of those that it connects to
   */
  public Detour(Network network, String site, String address, Map<String, String> others) {
    this.site = site;
    this.address = address;
    this.others = Map.copyOf(others);
    middle = network.middle;
    own = network.link("via-" + site);
    table = 1_000 + Site.lastByte(address);
    String via = "203.0.113." + Site.lastByte(address); // of the namespace itself
    // Packets may come from an address that this namespace has, too.
    own.set("1", "conf/all/accept_local", "conf/wan/accept_local");
    own.set("0", "conf/all/rp_filter", "conf/wan/rp_filter");
    own.ip("addr add %s peer %s dev wan".formatted(via, Network.GATEWAY));
    own.ip("addr add %s/32 dev lo".formatted(address));
    others.values().forEach(other -> own.ip("addr add %s/32 dev lo".formatted(other)));
    // What comes in for the others ends here; what is sent to them from here goes out.
    own.ip("route add default via %s dev wan src %s table 100".formatted(Network.GATEWAY, address));
    own.ip("rule add pref 10 iif lo to 198.51.100.0/24 lookup 100");
    own.ip("rule add pref 20 lookup local", "rule del pref 0");
    middle.ip("addr add %s peer %s dev via-%s".formatted(Network.GATEWAY, via, site));
    middle.ip("route add default via %s dev via-%s table %d".formatted(via, site, table));
  }

  /** Where the proxy has to run. */
  public Namespace namespace() {
    return own;
  }

  /** From now on connections to this port of another site come here; those that are open break. */
  public void lead(String label, int port) {
    String other = Objects.requireNonNull(others.get(label));
    String rule = "rule add pref 200 from %s to %s iif %s ipproto tcp %s %d lookup %d";
    middle.ip(
        rule.formatted(address, other, site, "dport", port, table),
        rule.formatted(other, address, label, "sport", port, table));
  }
}
