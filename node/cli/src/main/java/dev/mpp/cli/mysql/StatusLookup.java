package dev.mpp.cli.mysql;

import static dev.mpp.core.model.ServerState.ACTIVE;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Answers questions about servers and services from the status of a node. */
final class StatusLookup {
  private StatusLookup() {}

  /**
   * Connects to the only writable server among the service's other servers, or to the ACTIVE server
   * whose writes strict mode has suspended.
   *
   * @throws IOException if there is not exactly one; the message lists what was found
   */
  static ServerSession connectToActive(Cli cli, Server server, Duration timeout)
      throws IOException {
    return connectToActive(cli, server, server.otherServers(), timeout);
  }

  /** Like {@link #connectToActive(Cli, Server, Duration)}, among the given servers. */
  static ServerSession connectToActive(
      Cli cli, Server server, Collection<ServerAddress> candidates, Duration timeout)
      throws IOException {
    List<ServerSession> opened = new ArrayList<>();
    List<ServerSession> writable = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (ServerAddress other : candidates) {
      try {
        opened.add(ServerSession.open(other, server.mppCredentials(), timeout));
        if (opened.getLast().isWritable() || isSuspendedActive(cli, server.service(), other)) {
          writable.add(opened.getLast());
        } else {
          failures.add(other + " is read-only");
        }
      } catch (IOException e) {
        failures.add(String.valueOf(e.getMessage()));
      }
    }
    opened.stream().filter(s -> !writable.equals(List.of(s))).forEach(ServerSession::close);
    if (writable.size() == 1) {
      return writable.getFirst();
    }
    throw new IOException(
        writable.isEmpty()
            ? "no %sserver of %s is writable, so there is nothing to compare with: %s"
                .formatted(
                    candidates.contains(server.address()) ? "" : "other ",
                    server.service().name(),
                    String.join("; ", failures))
            : "more than one server is writable: "
                + String.join(", ", writable.stream().map(s -> s.address().toString()).toList()));
  }

  /**
   * Rejects a writable server that MPP does not regard as ACTIVE, so that no data is discarded in
   * its favor. Passes if no node answers, because reverting rows must work without MPP.
   */
  static void requireActive(Cli cli, ServerAddress writable, String service) throws IOException {
    try {
      StatusReply status = cli.quietClient().status();
      // The first promotion may be waiting for this repair.
      boolean noActiveYet =
          status.getServicesList().stream()
              .anyMatch(s -> s.getService().equals(service) && s.getEpoch() == 0);
      if (!noActiveYet
          && findServerView(status, writable)
              .filter(serverView -> serverView.state() != ACTIVE)
              .isPresent()) {
        throw new IOException(
            writable + " is writable, but not the ACTIVE server: fix that first (mpp status)");
      }
    } catch (CliFailure e) {
      // No node answered, so rely on the servers' own state.
    }
  }

  /** Returns the service's status, or empty if it is unknown or no node answers. */
  static Optional<ServiceStatus> fetchServiceStatus(Cli cli, String name) {
    try {
      var services = cli.quietClient().status().getServicesList();
      return services.stream().filter(s -> s.getService().equals(name)).findFirst();
    } catch (CliFailure e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the server as seen by its own site, or empty if that site's view is missing or stale.
   */
  static Optional<ServerView> findServerView(StatusReply status, ServerAddress server) {
    return currentPoolViews(status)
        .flatMap(pool -> pool.servers().stream())
        .filter(serverView -> serverView.address().equals(server))
        .findFirst();
  }

  static Stream<PoolView> currentPoolViews(StatusReply status) {
    var others = status.getPeersList().stream().filter(p -> p.hasView() && !p.getStale());
    return Stream.concat(Stream.of(status.getLocal()), others.map(PeerStatus::getView))
        .flatMap(view -> ViewCodec.decode(view).pools().stream());
  }

  /**
   * Whether the address is the service's ACTIVE server and strict mode keeps it read-only; false if
   * no node answers.
   */
  static boolean isSuspendedActive(Cli cli, ServiceConfig service, ServerAddress address) {
    try {
      return service.semiSyncStrict()
          && currentPoolViews(cli.quietClient().status())
              .filter(PoolView::isWriteSuspended)
              .flatMap(pool -> pool.servers().stream())
              .anyMatch(
                  serverView ->
                      serverView.state() == ACTIVE && serverView.address().equals(address));
    } catch (CliFailure e) {
      return false;
    }
  }
}
