package dev.mpp.cli.init;

import dev.mpp.core.model.HostName;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * This host's IPv4 default gateway, which {@code mpp init} proposes as an edge checkpoint.
 *
 * @param address the gateway's IP address
 * @param attached the routes to networks that this host reaches without a gateway, on the same
 *     interface
 */
record DefaultGateway(String address, List<Route> attached) {
  /**
   * A row of /proc/net/route. Addresses are in the host's byte order, as the kernel prints them.
   */
  record Route(String device, int destination, int gateway, long metric, int mask) {
    /** Parses a row of {@code /proc/net/route}. */
    static Route parse(String row) {
      String[] columns = row.split("\\s+");
      return new Route(
          columns[0],
          HexFormat.fromHexDigits(columns[1]),
          HexFormat.fromHexDigits(columns[2]),
          Long.parseLong(columns[6]),
          HexFormat.fromHexDigits(columns[7]));
    }
  }

  /** Reads the routing table. Returns empty if it is unreadable or has no IPv4 default gateway. */
  static Optional<DefaultGateway> detect() {
    try {
      return parse(Files.readString(Path.of("/proc/net/route")));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  /** Selects the default route with the lowest metric from the content of /proc/net/route. */
  static Optional<DefaultGateway> parse(String table) {
    List<Route> routes = table.lines().skip(1).map(Route::parse).toList();
    return routes.stream()
        .filter(route -> route.mask() == 0 && route.gateway() != 0)
        .min(Comparator.comparingLong(Route::metric))
        .map(
            best ->
                new DefaultGateway(
                    formatAddress(best.gateway()), findAttached(routes, best.device())));
  }

  /** Returns the interface's routes to directly connected networks. */
  private static List<Route> findAttached(List<Route> routes, String device) {
    return routes.stream()
        .filter(route -> route.device().equals(device) && route.gateway() == 0 && route.mask() != 0)
        .toList();
  }

  /**
   * Formats an IPv4 address from {@code /proc/net/route}, given in native byte order, in dotted
   * decimal notation.
   */
  private static String formatAddress(int address) {
    byte[] bytes = ByteBuffer.allocate(4).order(ByteOrder.nativeOrder()).putInt(address).array();
    return "%d.%d.%d.%d"
        .formatted(bytes[0] & 0xff, bytes[1] & 0xff, bytes[2] & 0xff, bytes[3] & 0xff);
  }

  /**
   * Whether the address belongs to this host or to the gateway's network. Host names never match.
   */
  boolean isGatewayFor(String host) {
    if (!HostName.isLiteral(host)) {
      return false;
    }
    InetAddress ip = InetAddress.ofLiteral(host);
    int word = ByteBuffer.wrap(ip.getAddress()).order(ByteOrder.nativeOrder()).getInt();
    return isLocal(ip)
        || (ip instanceof Inet4Address
            && attached.stream().anyMatch(route -> (word & route.mask()) == route.destination()));
  }

  /** Returns whether the address is a loopback address or belongs to an interface of this host. */
  private static boolean isLocal(InetAddress ip) {
    try {
      return ip.isLoopbackAddress() || NetworkInterface.getByInetAddress(ip) != null;
    } catch (SocketException unreadable) {
      return false;
    }
  }
}
