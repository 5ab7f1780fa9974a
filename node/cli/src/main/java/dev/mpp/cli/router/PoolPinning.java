package dev.mpp.cli.router;

import static dev.mpp.client.routing.ServiceNodes.describeFailure;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.client.routing.AllowedServers;
import dev.mpp.router.RouterConfig.Service;
import dev.mpp.router.ServiceDiscovery;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Takes a service's allowed servers from the pool that its nodes report. */
final class PoolPinning {
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private PoolPinning() {}

  /** Waits until a node answers, and reports each new reason why none does. */
  static Service pinWhenReachable(Service service, PrintWriter err)
      throws IOException, InterruptedException {
    String reported = "";
    while (true) {
      ServiceDiscovery discovery = ServiceDiscovery.read(service);
      if (!discovery.reports().isEmpty()) {
        return pin(service, discovery);
      }
      String reason = describeSilence(service, discovery);
      if (!reason.equals(reported)) {
        err.println(CliText.sanitize("mpp: waiting, because " + reason));
        reported = reason;
      }
      Thread.sleep(RETRY_INTERVAL);
    }
  }

  /** Asks the nodes once, and throws {@link CliFailure} if none answers. */
  static Service pin(Service service, Consumer<String> notes)
      throws IOException, InterruptedException {
    ServiceDiscovery discovery = ServiceDiscovery.read(service);
    if (discovery.reports().isEmpty()) {
      throw CliFailure.unreachable(describeSilence(service, discovery));
    }
    noteFailures(discovery, notes);
    if (discovery.pool().isEmpty() && !service.allowedServers().isEmpty()) {
      notes.accept("nodes of MPP 0.2 do not report their servers; to change them, give --allow");
      return service;
    }
    return pin(service, discovery);
  }

  /**
   * Compares the servers that the operator has listed with the pool, if a node answers. The nodes
   * may all be down, but if they reject the request, this throws {@link CliFailure}.
   */
  static void verify(Service service, Consumer<String> notes)
      throws IOException, InterruptedException {
    ServiceDiscovery discovery = ServiceDiscovery.read(service);
    if (discovery.isMisconfigured()) {
      throw CliFailure.unreachable(describeSilence(service, discovery));
    }
    noteFailures(discovery, notes);
    var allowed = new AllowedServers(service.allowedServers());
    discovery.pool().stream()
        .filter(server -> !allowed.contains(server))
        .forEach(
            server ->
                notes.accept(
                    "--allow omits %s, so applications cannot write while that server is ACTIVE"
                        .formatted(server)));
  }

  /** Replaces the single servers. Networks and hosts without a port come from the operator. */
  private static Service pin(Service service, ServiceDiscovery discovery) {
    if (discovery.pool().isEmpty()) {
      throw CliFailure.usage(
          "nodes of MPP 0.2 do not report their servers: list all servers of %s with --allow"
              .formatted(service.name()));
    }
    List<String> ranges =
        service.allowedServers().stream().filter(rule -> !rule.matches("[^/]*:[0-9]+")).toList();
    var covered = new AllowedServers(ranges);
    Stream<String> others =
        discovery.pool().stream().filter(s -> ranges.isEmpty() || !covered.contains(s)).sorted();
    return new Service(
        service.name(),
        service.nodes(),
        service.writePort(),
        service.readPort(),
        Stream.concat(ranges.stream(), others).toList(),
        service.tokenFile(),
        service.caFile());
  }

  private static void noteFailures(ServiceDiscovery discovery, Consumer<String> notes) {
    discovery
        .failures()
        .forEach(
            (node, why) -> notes.accept("no answer from " + node + ": " + describeFailure(why)));
  }

  private static String describeSilence(Service service, ServiceDiscovery discovery) {
    return discovery.failures().entrySet().stream()
        .map(failure -> failure.getKey() + " (" + describeFailure(failure.getValue()) + ")")
        .collect(Collectors.joining(", ", "no node reports " + service.name() + ": ", ""));
  }
}
