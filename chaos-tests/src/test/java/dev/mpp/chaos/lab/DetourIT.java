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

/** A connection is led through another namespace, and neither end sees a strange address. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(60)
class DetourIT {
  private static final String HERE = "198.51.100.1";
  private static final String THERE = "198.51.100.2";
  private static final int PORT = 7_400;

  @Test
  void bothEndsSeeEachOthersAddresses() throws Exception {
    assumeTrue(LabSliceIT.namespaces(), "creating network namespaces requires root");
    try (Network network = Network.build(Map.of("site1", HERE, "site2", THERE))) {
      Detour detour = new Detour(network, "site1", HERE, Map.of("site2", THERE));
      try (ServerSocket server = listen(network.namespace("site2"));
          ServerSocket proxy = listen(detour.namespace())) {
        detour.lead("site2", PORT);
        try (Socket client = connect(network.namespace("site1"));
            Socket met = proxy.accept();
            Socket onward = connect(detour.namespace());
            Socket reached = server.accept()) {
          assertEquals(client.getLocalSocketAddress(), met.getRemoteSocketAddress());
          assertEquals(new InetSocketAddress(THERE, PORT), met.getLocalSocketAddress());
          assertEquals(onward.getLocalSocketAddress(), reached.getRemoteSocketAddress());
          assertEquals(HERE, reached.getInetAddress().getHostAddress());
        }
      }
    }
  }

  private static ServerSocket listen(Namespace in) {
    return in.inside(
        () -> {
          try {
            return new ServerSocket(PORT, 1, InetAddress.ofLiteral(THERE));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static Socket connect(Namespace in) {
    return in.inside(
        () -> {
          try {
            return new Socket(THERE, PORT);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
