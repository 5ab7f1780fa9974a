package dev.mpp.chaos.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.stream.IntStream;

/** Whether somebody listens. */
public final class Reachable {
  private Reachable() {}

  /** Within 200 ms. */
  public static boolean tcp(String address, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address, port), 200);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Listens there itself.
   *
   * @param backlog how many connections may wait until they are accepted
   */
  public static ServerSocket listen(String address, int port, int backlog) throws IOException {
    return new ServerSocket(port, backlog, InetAddress.ofLiteral(address));
  }

  /** Those of these TCP ports that somebody holds, as {@code address:port}. */
  public static List<String> taken(String address, int... ports) {
    return IntStream.of(ports)
        .filter(port -> !Io.quietly(() -> listen(address, port, 1).close()))
        .mapToObj(port -> address + ":" + port)
        .toList();
  }

  /** Nobody holds this UDP port. */
  public static boolean freeUdp(String address, int port) {
    return Io.quietly(() -> new DatagramSocket(port, InetAddress.ofLiteral(address)).close());
  }
}
