package dev.mpp.client;

import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.RoutingReport.Destination;
import dev.mpp.client.routing.RoutingState;
import dev.mpp.client.routing.RoutingState.Route;
import dev.mpp.client.routing.WriterState;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Closes the sockets to a server that is fenced or no longer ACTIVE, so that statements that wait
 * for a lost server do not occupy the pool. Thread-safe; runs on its own thread until it is
 * interrupted.
 */
final class FormerServerCloser implements Runnable {
  private static final System.Logger LOG = System.getLogger(FormerServerCloser.class.getName());

  private final RoutingState routing;
  private final Map<Socket, List<String>> serversBySocket = new ConcurrentHashMap<>();

  FormerServerCloser(RoutingState routing) {
    this.routing = routing;
  }

  /**
   * Adds a socket, which need not be connected yet, and forgets those that were closed.
   *
   * @param servers the reported servers to which the socket may lead; empty if unknown
   */
  void track(Socket socket, List<String> servers) {
    serversBySocket.keySet().removeIf(Socket::isClosed);
    serversBySocket.put(socket, servers);
  }

  @Override
  public void run() {
    try {
      Route known = routing.route();
      while (true) {
        routing.awaitChange(known, Duration.ofMinutes(1));
        Route former = known;
        known = routing.route();
        if (known.state() == WriterState.FENCED && former.state() != WriterState.FENCED) {
          serversBySocket.keySet().forEach(FormerServerCloser::reset);
        } else if (!former.destination().equals(Destination.UNKNOWN)
            && !former.destination().equals(known.destination())) {
          if (known.isGalera()) {
            Thread.sleep(RoutingState.GALERA_GRACE.toMillis());
          }
          serversBySocket.forEach(this::closeIfFormer);
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeIfFormer(Socket socket, List<String> servers) {
    Destination current = routing.route().destination();
    boolean leadsToCurrent =
        servers.isEmpty()
            ? current.endpoints().stream().anyMatch(endpoint -> isConnectedTo(socket, endpoint))
            : servers.stream().anyMatch(current.servers()::contains);
    if (!leadsToCurrent) {
      reset(socket);
    }
  }

  private static void reset(Socket socket) {
    if (socket.isClosed()) {
      return;
    }
    LOG.log(Level.INFO, "closing a connection to a former ACTIVE server: {0}", socket);
    try (socket) {
      socket.setSoLinger(true, 0); // Discard unsent statements instead of delivering them later.
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot close the socket", e);
    }
  }

  private static boolean isConnectedTo(Socket socket, String endpoint) {
    return endpoint.endsWith(":" + socket.getPort())
        && AllowedServers.parseIpAddress(endpoint.substring(0, endpoint.lastIndexOf(':')))
            .filter(address -> address.equals(socket.getInetAddress()))
            .isPresent();
  }
}
