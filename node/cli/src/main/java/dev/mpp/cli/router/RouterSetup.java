package dev.mpp.cli.router;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Derives the configuration that {@code mpp router install} writes from the installed one and the
 * options. Changes nothing. Methods throw {@link CliFailure} with the remedy.
 */
final class RouterSetup {
  private static final int LAST_DEFAULT_PORT = 3998;

  private final RouterConfig installed;
  private final RouterOptions options;
  private final InetAddress listenAddress;

  private final Set<Integer> installedPorts;

  /** The ports that are taken, but by the router itself. */
  private final Set<Integer> openPorts;

  private final List<String> notes = new ArrayList<>();

  RouterSetup(RouterConfig installed, Set<Integer> openPorts, RouterOptions options) {
    this.installed = installed;
    this.openPorts = openPorts;
    this.options = options;
    this.listenAddress = options.applyTo(installed, List.of()).listenAddress();
    this.installedPorts =
        listPorts(installed).stream().map(PortUse::port).collect(Collectors.toSet());
  }

  private record PortUse(int port, String purpose) {}

  /** Returns what the operator should know about the result of {@link #plan}. */
  List<String> notes() {
    return notes;
  }

  RouterConfig plan() throws IOException, InterruptedException {
    Optional<String> name = options.serviceName();
    if (name.isEmpty() && (options.describesService() || installed.services().isEmpty())) {
      throw CliFailure.usage("--service is missing: give the service's name from mpp.yml");
    }
    if (options.listPorts().contains(0)) {
      throw CliFailure.usage("an installed router needs fixed ports: use a port other than 0");
    }
    List<Service> services = new ArrayList<>();
    for (Service service : installed.services()) {
      services.add(isSelected(service) ? options.applyTo(service) : service);
    }
    if (name.isPresent() && services.stream().noneMatch(this::isSelected)) {
      services.add(options.createService(name.get(), this::findFreePorts));
    }
    requireFreePorts(options.applyTo(installed, services));

    List<Service> pinned = new ArrayList<>();
    for (Service service : services) {
      if (isSelected(service) && service.nodes().size() == 1) {
        notes.add(
            "%s has one node here; if the deployment has more, list all with --nodes, or the router"
                    .formatted(service.name())
                + " misses the failover that follows the loss of this node's site");
      }
      if (!isSelected(service)) {
        pinned.add(service);
      } else if (options.hasAllowedServers()) {
        PoolPinning.verify(service, notes::add);
        pinned.add(service);
      } else {
        pinned.add(PoolPinning.pin(service, notes::add));
      }
    }
    return options.applyTo(installed, pinned);
  }

  /** Without {@code --service}, the command concerns every service. */
  boolean isSelected(Service service) {
    return options.serviceName().map(service.name()::equals).orElse(true);
  }

  /** Returns the first of two adjacent free ports. */
  private int findFreePorts() {
    int first = RouterSyntax.DEFAULT_PORT;
    int port =
        IntStream.iterate(first, next -> next <= LAST_DEFAULT_PORT, next -> next + 2)
            .filter(next -> isUnclaimed(next) && isUnclaimed(next + 1))
            .findFirst()
            .orElseThrow(
                () ->
                    CliFailure.refused(
                        "found no free port at %s: check --listen, or give --port"
                            .formatted(RouterSyntax.format(listenAddress))));
    if (port != first) {
      notes.add("port %d or %d is taken, so writes use port %d".formatted(first, first + 1, port));
    }
    return port;
  }

  private boolean isUnclaimed(int port) {
    return !installedPorts.contains(port)
        && !options.listPorts().contains(port)
        && findBindProblem(port).isEmpty();
  }

  private void requireFreePorts(RouterConfig config) {
    Map<Integer, String> purposes = new HashMap<>();
    for (PortUse use : listPorts(config)) {
      String other = purposes.putIfAbsent(use.port(), use.purpose());
      if (other != null) {
        throw CliFailure.refused(
            "port %d cannot serve both %s and %s: choose another port"
                .formatted(use.port(), other, use.purpose()));
      }
      Optional<String> problem = findBindProblem(use.port());
      if (problem.isPresent()) {
        throw CliFailure.refused(
            "cannot use %s for %s: %s. Choose another port, or find its owner with ss -lntp"
                .formatted(
                    RouterSyntax.format(listenAddress, use.port()), use.purpose(), problem.get()));
      }
    }
  }

  private Optional<String> findBindProblem(int port) {
    if (installedPorts.contains(port) || openPorts.contains(port)) {
      return Optional.empty();
    }
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(listenAddress, port));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static List<PortUse> listPorts(RouterConfig config) {
    List<PortUse> uses = new ArrayList<>();
    for (Service service : config.services()) {
      uses.add(new PortUse(service.writePort(), "the writes of " + service.name()));
      service.readPort().ifPresent(p -> uses.add(new PortUse(p, "the reads of " + service.name())));
    }
    config.metricsPort().ifPresent(port -> uses.add(new PortUse(port, "the metrics")));
    return uses;
  }
}
