package dev.mpp.node.init;

import dev.mpp.core.model.HostText;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;

/** What can be said of hosts from here. Names are resolved, which may block. */
final class Hosts {

  private Hosts() {}

  /** Empty when nobody knows the name here. */
  static List<String> resolve(String host) {
    try {
      return Arrays.stream(InetAddress.getAllByName(host))
          .map(InetAddress::getHostAddress)
          .distinct()
          .toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  /** Servers of one such network are taken to be at one site: a /24, or a /64 of IPv6. */
  static String network(String host) {
    if (!HostText.isLiteral(host)) {
      return host;
    }
    InetAddress address = InetAddress.ofLiteral(host);
    int octets = address instanceof Inet4Address ? 3 : 8;
    return Arrays.toString(Arrays.copyOf(address.getAddress(), octets));
  }
}
