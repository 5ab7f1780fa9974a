package dev.mpp.node.mysql.check;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;

/** Tells whether a server runs on this host. Thread-safe. */
public final class LocalHost {
  private LocalHost() {}

  /**
   * Returns those addresses of a host name or literal that belong to this host; none if the name
   * does not resolve. Blocks while it resolves the name.
   */
  public static List<InetAddress> findLocalAddresses(String host) {
    List<InetAddress> local = new ArrayList<>();
    try {
      for (InetAddress address : InetAddress.getAllByName(host)) {
        if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
          local.add(address);
        }
      }
    } catch (IOException e) {
      return List.of();
    }
    return local;
  }
}
