package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Checks that a connection routed through a proxy namespace keeps its original source and
 * destination addresses.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(60)
class TransparentProxyRouteIT {
  private static final String CLIENT_ADDRESS = "198.51.100.1";
  private static final String SERVER_ADDRESS = "198.51.100.2";
  private static final int PORT = 7_400;

  @Test
  void bothEndsSeeEachOthersAddresses() throws Exception {
    assumeTrue(LabSliceIT.canCreateNamespaces(), "creating network namespaces requires root");
    try (NamespaceNetwork network =
        NamespaceNetwork.build(Map.of("site1", CLIENT_ADDRESS, "site2", SERVER_ADDRESS))) {
      TransparentProxyRoute route =
          new TransparentProxyRoute(
              network, "site1", CLIENT_ADDRESS, Map.of("site2", SERVER_ADDRESS));
      try (ServerSocket server = listen(network.namespace("site2"));
          ServerSocket proxy = listen(route.namespace())) {
        route.redirect("site2", PORT);
        try (Socket client = connect(network.namespace("site1"));
            Socket proxyInbound = proxy.accept();
            Socket proxyOutbound = connect(route.namespace());
            Socket serverInbound = server.accept()) {
          assertEquals(client.getLocalSocketAddress(), proxyInbound.getRemoteSocketAddress());
          assertEquals(
              new InetSocketAddress(SERVER_ADDRESS, PORT), proxyInbound.getLocalSocketAddress());
          assertEquals(
              proxyOutbound.getLocalSocketAddress(), serverInbound.getRemoteSocketAddress());
          assertEquals(CLIENT_ADDRESS, serverInbound.getInetAddress().getHostAddress());
        }
      }
    }
  }

  private static ServerSocket listen(NetworkNamespace namespace) {
    return namespace.runInside(
        () -> {
          try {
            return new ServerSocket(PORT, 1, InetAddress.ofLiteral(SERVER_ADDRESS));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static Socket connect(NetworkNamespace namespace) {
    return namespace.runInside(
        () -> {
          try {
            return new Socket(SERVER_ADDRESS, PORT);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
