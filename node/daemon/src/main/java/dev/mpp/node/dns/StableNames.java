package dev.mpp.node.dns;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The DNS names of a service at one site whose addresses do not depend on any role. SRV records
 * point only to these names, so a client that caches addresses, as the JVM does, still follows a
 * failover. Immutable.
 *
 * <p>Names derive from addresses. With numbered servers, removing one would change the address
 * behind a cached name.
 */
final class StableNames {
  private final SiteAddress site;
  private final String siteName;
  private final boolean siteNameIsTaken;

  /**
   * Derives the names for one site.
   *
   * @param serviceNames the names of all services, which take precedence over a site's name
   */
  StableNames(ServiceName service, SiteAddress site, Set<String> serviceNames) {
    String name = site.site().name() + "." + service.name();
    this.site = site;
    this.siteName = name + ".";
    this.siteNameIsTaken = serviceNames.contains(name);
  }

  /** Returns the IP literals of each name. The names end with a dot. */
  Map<String, List<String>> addressesByName() {
    Map<String, List<String>> names = new LinkedHashMap<>();
    List<String> addresses = site.allPossibleAddresses();
    if (!siteNameIsTaken) {
      names.put(siteName, addresses);
    }
    if (hasNamePerAddress()) {
      addresses.forEach(address -> names.put(addressName(address), List.of(address)));
    }
    return names;
  }

  /** Returns SRV data for the site's fixed addresses, or else for its ACTIVE server. */
  List<Rdata> srvRecords() {
    return hasNamePerAddress()
        ? site.addresses().stream().map(address -> srv(addressName(address), site.port())).toList()
        : List.of(srv(siteName, site.port()));
  }

  /** Returns SRV data for one of the site's {@linkplain SiteAddress#servers servers}. */
  Rdata srvRecord(ServerAddress server) {
    return srv(addressName(server.host()), server.port());
  }

  private boolean hasNamePerAddress() {
    return siteNameIsTaken || !site.servers().isEmpty();
  }

  /** IPv6 addresses are written with all eight groups, so no label starts or ends with a hyphen. */
  private String addressName(String address) {
    String expanded =
        address.contains(":") ? InetAddress.ofLiteral(address).getHostAddress() : address;
    return expanded.replace('.', '-').replace(':', '-') + "." + siteName;
  }

  private static Rdata srv(String target, int port) {
    return Rdata.srv(0, 1, port, DnsName.of(target));
  }
}
