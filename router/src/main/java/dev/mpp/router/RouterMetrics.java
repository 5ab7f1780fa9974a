package dev.mpp.router;

import dev.mpp.client.routing.RoutingState.Route;
import dev.mpp.client.routing.WriterState;
import dev.mpp.router.session.CloseReason;
import dev.mpp.router.session.Port;
import dev.mpp.router.session.PortStatistics;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Formats the router's metrics in the text format of Prometheus. Label values are validated names
 * and addresses, which need no escaping. Event-loop thread only.
 */
final class RouterMetrics {
  private final Map<String, StringBuilder> families = new LinkedHashMap<>();

  private RouterMetrics() {}

  static String format(Collection<ServiceRouter> services, int maxConnections, long keptBytes) {
    var metrics = new RouterMetrics();
    metrics.add(
        "connection_limit",
        "The most client connections that the router accepts.",
        "",
        maxConnections);
    metrics.add(
        "buffered_bytes", "Memory for held requests and for slow receivers.", "", keptBytes);
    services.forEach(metrics::addService);
    return String.join("", metrics.families.values());
  }

  private void addService(ServiceRouter service) {
    String labels = "service=\"" + service.name() + "\"";
    Route route = service.routing().route();
    for (WriterState state : WriterState.values()) {
      add(
          "state",
          "1 for the state of the writer.",
          labels + label("state", state),
          route.state() == state ? 1 : 0);
    }
    add(
        "hold",
        "1 while a switchover holds new connections.",
        labels,
        route.holdId().isPresent() ? 1 : 0);
    add(
        "nodes_reachable",
        "Nodes that answered their last request.",
        labels,
        service.routing().countReachableNodes());
    add(
        "unpinned_servers",
        "Reported servers that the router may not connect to.",
        labels,
        service.unpinnedServers().size());
    addPort(service.writePort(), labels + ",port=\"write\"");
    addPort(service.readPort(), labels + ",port=\"read\"");
  }

  private void addPort(Port port, String labels) {
    port.target()
        .ifPresent(
            server ->
                add(
                    "target",
                    "The server to which new connections go.",
                    labels + ",server=\"" + server + "\"",
                    1));
    add("connections", "Client connections that have a server.", labels, port.countAttached());
    add(
        "waiting_connections",
        "Client connections that wait for a server.",
        labels,
        port.countWaiting());
    PortStatistics counters = port.statistics();
    add("logins_total", "Clients that were connected to a server.", labels, counters.logins());
    add(
        "login_wait_seconds_total",
        "Time for which those clients waited.",
        labels,
        counters.waitNanos() / 1e9);
    add(
        "connect_failures_total",
        "Failed attempts to connect to a server.",
        labels,
        counters.connectFailures());
    add("request_bytes_total", "Bytes from clients to servers.", labels, counters.requestBytes());
    add("response_bytes_total", "Bytes from servers to clients.", labels, counters.responseBytes());
    for (CloseReason reason : CloseReason.values()) {
      add(
          "closed_connections_total",
          "Client connections that have ended.",
          labels + label("reason", reason),
          counters.closes(reason));
    }
  }

  private static String label(String name, Enum<?> value) {
    return "," + name + "=\"" + value.name().toLowerCase(Locale.ROOT) + "\"";
  }

  private void add(String suffix, String help, String labels, Number value) {
    String name = "mpp_router_" + suffix;
    String type = suffix.endsWith("_total") ? "counter" : "gauge";
    families
        .computeIfAbsent(
            name,
            _ ->
                new StringBuilder(
                    "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n"))
        .append(name)
        .append(labels.isEmpty() ? "" : "{" + labels + "}")
        .append(' ')
        .append(value)
        .append('\n');
  }
}
