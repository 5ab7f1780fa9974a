package dev.mpp.node.mysql;

import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Semaphore;

/**
 * Forwards one connection at a time to a local server, from an address other than 127.0.0.1, which
 * servers exempt from {@code max_connect_errors}. Thread-safe.
 */
final class SourceNatRelay implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Semaphore forwarding = new Semaphore(1);

  SourceNatRelay(int serverPort) throws IOException {
    Thread.startVirtualThread(
        () -> {
          while (!listener.isClosed()) {
            forwardNext(serverPort);
          }
        });
  }

  ServerAddress address() {
    return new ServerAddress("127.0.0.1", listener.getLocalPort());
  }

  /** Makes new connections wait until {@link #release}. */
  void hold() {
    forwarding.acquireUninterruptibly();
  }

  void release() {
    forwarding.release();
  }

  private void forwardNext(int serverPort) {
    try (Socket client = listener.accept()) {
      hold();
      release();
      try (Socket server =
          new Socket("127.0.0.1", serverPort, InetAddress.ofLiteral("127.0.1.1"), 0)) {
        Thread.startVirtualThread(() -> copy(client, server));
        copy(server, client);
      }
    } catch (IOException e) {
      // The client sees a closed connection.
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException e) {
      // One side has closed the connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
