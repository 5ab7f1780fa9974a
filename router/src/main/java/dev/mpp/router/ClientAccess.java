package dev.mpp.router;

import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The clients that may use the router. Event-loop thread only, after construction.
 *
 * <p>A server sees every client with the router's address, so all clients match the accounts that
 * are granted to this host. On a database host or a node's host, those are MPP's and the
 * administrators' accounts, so the router serves only loopback there.
 */
final class ClientAccess {
  private static final System.Logger LOG = System.getLogger(ClientAccess.class.getName());

  private final List<IpSubnetFilterRule> networks;
  private long nextWarningNanos = System.nanoTime();

  /**
   * Checks the settings, which may resolve names.
   *
   * @throws IllegalArgumentException if a network is malformed, or the listen address is not
   *     allowed
   */
  ClientAccess(RouterConfig config) {
    networks = config.clientNetworks().stream().map(ClientAccess::parseNetwork).toList();
    if (config.listenAddress().isLoopbackAddress()) {
      return;
    }
    String listening = "listening on " + config.listenAddress().getHostAddress();
    if (networks.isEmpty()) {
      throw new IllegalArgumentException(
          listening
              + " needs a list of client networks, because servers see every client with this host's address");
    }
    config.services().stream()
        .flatMap(
            service ->
                Stream.concat(
                    service.nodes().stream().map(URI::getHost),
                    service.allowedServers().stream().filter(rule -> !rule.contains("/"))))
        .filter(ClientAccess::isOnThisHost)
        .findFirst()
        .ifPresent(
            address -> {
              throw new IllegalArgumentException(
                  listening
                      + " is not allowed, because "
                      + address
                      + " is this host, and clients would match the accounts of a database host or node;"
                      + " listen on 127.0.0.1, or run the router on the application's host");
            });
  }

  /** Tests a host with an optional port. Blocks while a name is resolved. */
  static boolean isOnThisHost(String address) {
    try {
      for (InetAddress resolved :
          InetAddress.getAllByName(address.strip().replaceFirst(":\\d+$", ""))) {
        if (resolved.isLoopbackAddress() || NetworkInterface.getByInetAddress(resolved) != null) {
          return true;
        }
      }
      return false;
    } catch (IOException unresolved) {
      return false;
    }
  }

  /** Returns an acceptor that closes the connections of all other clients. */
  Consumer<SocketChannel> guard(Consumer<SocketChannel> acceptor, BooleanSupplier onDatabaseHost) {
    return client -> {
      InetSocketAddress address = client.remoteAddress();
      if (allows(address, onDatabaseHost.getAsBoolean())) {
        acceptor.accept(client);
        return;
      }
      var _ = client.close();
      if (System.nanoTime() - nextWarningNanos >= 0) {
        nextWarningNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        LOG.log(
            Level.WARNING,
            "refused the client {0}: {1}",
            address.getHostString(),
            onDatabaseHost.getAsBoolean()
                ? "this is a database host, on which the router serves only loopback"
                : "the address is not in the client networks");
      }
    };
  }

  boolean allows(InetSocketAddress client, boolean onDatabaseHost) {
    return client.getAddress().isLoopbackAddress()
        || (!onDatabaseHost && networks.stream().anyMatch(network -> network.matches(client)));
  }

  private static IpSubnetFilterRule parseNetwork(String text) {
    try {
      String[] parts = text.strip().split("/", 2);
      InetAddress address = InetAddress.ofLiteral(parts[0]);
      if (!NetUtil.isValidIpV4Address(parts[0]) && !parts[0].contains(":")) {
        throw new IllegalArgumentException("an abbreviated IPv4 address");
      }
      int prefix =
          parts.length > 1 ? Integer.parseInt(parts[1]) : address.getAddress().length * Byte.SIZE;
      return new IpSubnetFilterRule(address, prefix, IpFilterRuleType.ACCEPT);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the client network \""
              + text
              + "\" must look like 10.1.8.7, 10.1.8.0/24 or 2001:db8::/64",
          e);
    }
  }
}
