package dev.mpp.chaos.lab;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.SocketOwners;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.chaos.process.UncheckedIo;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Interrupts the demo's connections without root, using TCP relays. Thread-safe.
 *
 * <p>Each server and node listens at a backend address, and a relay occupies its configured address
 * while the process runs. During a fault, the relay finds the process that opened each connection
 * and stalls those that cross a failed link. The demo's own monitoring connections always pass.
 *
 * <p>User namespaces could drop real packets, but Ubuntu and container runtimes restrict them by
 * default. A relay accepts every connection, so an unreachable server looks frozen.
 */
final class LoopbackNetwork implements AutoCloseable {
  /** The source of a connection. */
  private sealed interface Origin {}

  private record AtSite(LabSite site) implements Origin {}

  private record OutsideClient() implements Origin {}

  private record Monitor() implements Origin {}

  private final Set<LabSite> isolated = ConcurrentHashMap.newKeySet();
  private final Set<LabSite> withoutUplink = ConcurrentHashMap.newKeySet();
  private final Map<Long, LabSite> sitesByPid = new ConcurrentHashMap<>();
  private final Map<InetSocketAddress, TcpForwarder> relays = new ConcurrentHashMap<>();

  /** Returns the address at which the process behind a relay listens. */
  static String backendAddress(String address) {
    return address.replace("127.0.", "127.1.");
  }

  /** Relays these ports to a process. Connections are refused once the process has exited. */
  void attach(LabSite site, ChildProcess process, String address, int... ports) {
    sitesByPid.put(process.pid(), site);
    process.onExit(() -> sitesByPid.remove(process.pid()));
    for (int port : ports) {
      var frontend = new InetSocketAddress(address, port);
      var backend = Optional.of(new InetSocketAddress(backendAddress(address), port));
      // The exit callback of the previous process may not have run yet.
      Optional.ofNullable(relays.remove(frontend)).ifPresent(TcpForwarder::close);
      ServerSocket listener = UncheckedIo.get(() -> LocalPorts.listen(address, port, 512));
      var relay =
          new TcpForwarder(
              listener, () -> backend, Duration.ZERO, client -> new Route(client, site)::isBlocked);
      relays.put(frontend, relay);
      process.onExit(relay::close);
    }
  }

  /** Blocks every connection that enters or leaves the site. */
  void isolate(LabSite site) {
    isolated.add(site);
  }

  /** Blocks the site's connections with clients and the witness, but not with other data sites. */
  void cutUplink(LabSite site) {
    withoutUplink.add(site);
  }

  /** Restores all links. Stalled connections resume. */
  void heal() {
    isolated.clear();
    withoutUplink.clear();
  }

  @Override
  public void close() {
    relays.values().forEach(TcpForwarder::close);
  }

  private Optional<LabSite> findSourceSite(Socket client) {
    return SocketOwners.findClientPid(client, sitesByPid.keySet()).map(sitesByPid::get);
  }

  /** The path of one connection. Finding its origin is slow, so that waits for the first fault. */
  private final class Route {
    private final Socket client;
    private final LabSite destination;
    private @Nullable Origin origin;

    Route(Socket client, LabSite destination) {
      this.client = client;
      this.destination = destination;
    }

    /**
     * Returns whether a site isolation or uplink failure currently blocks this connection. Test
     * monitoring connections are never blocked.
     */
    synchronized boolean isBlocked() {
      if (isolated.isEmpty() && withoutUplink.isEmpty()) {
        return false;
      }
      if (origin == null) {
        origin = findOrigin();
      }
      return switch (origin) {
        case Monitor _ -> false;
        case OutsideClient _ -> isOffline(destination);
        case AtSite(LabSite source) when source.equals(destination) -> false;
        case AtSite(LabSite source) when source.witness() || destination.witness() ->
            isOffline(source) || isOffline(destination);
        case AtSite(LabSite source) -> isolated.contains(source) || isolated.contains(destination);
      };
    }

    /** Returns whether the site is isolated or has lost its uplink. */
    private boolean isOffline(LabSite site) {
      return isolated.contains(site) || withoutUplink.contains(site);
    }

    private Origin findOrigin() {
      return switch (client.getInetAddress().getHostAddress()) {
        case ClientLogin.OUTSIDE_ADDRESS -> new OutsideClient();
        case ClientLogin.MONITOR_ADDRESS -> new Monitor();
        default -> findSourceSite(client).<Origin>map(AtSite::new).orElseGet(OutsideClient::new);
      };
    }
  }
}
