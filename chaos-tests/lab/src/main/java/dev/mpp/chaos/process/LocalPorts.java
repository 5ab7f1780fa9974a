package dev.mpp.chaos.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.stream.IntStream;

/** Helpers for probing and binding ports. */
public final class LocalPorts {
  private LocalPorts() {}

  /** Returns whether a TCP connection succeeds within 200 ms. */
  public static boolean acceptsTcp(String address, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address, port), 200);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Opens a listening socket on an IP literal. */
  public static ServerSocket listen(String address, int port, int backlog) throws IOException {
    return new ServerSocket(port, backlog, InetAddress.ofLiteral(address));
  }

  /** Returns the ports that cannot be bound, as {@code address:port}. */
  public static List<String> tcpPortsInUse(String address, int... ports) {
    return IntStream.of(ports)
        .filter(port -> !UncheckedIo.tryRun(() -> listen(address, port, 1).close()))
        .mapToObj(port -> address + ":" + port)
        .toList();
  }

  public static boolean isUdpPortFree(String address, int port) {
    return UncheckedIo.tryRun(
        () -> new DatagramSocket(port, InetAddress.ofLiteral(address)).close());
  }
}
