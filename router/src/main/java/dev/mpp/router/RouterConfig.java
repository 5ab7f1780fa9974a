package dev.mpp.router;

import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.ServiceNodes;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The settings of a {@link Router}, which checks them when it starts or is reconfigured.
 *
 * @param listenAddress the address of all ports, including the metrics port
 * @param clientNetworks the addresses and CIDR networks that may connect in addition to loopback;
 *     required if the listen address is not a loopback address
 * @param stateDirectory where the last writer of each service is saved, for a start during which no
 *     node answers
 */
public record RouterConfig(
    List<Service> services,
    InetAddress listenAddress,
    List<String> clientNetworks,
    OptionalInt metricsPort,
    Optional<Path> stateDirectory) {
  public RouterConfig {
    services = List.copyOf(services);
    clientNetworks = List.copyOf(clientNetworks);
  }

  /** Throws {@link IllegalArgumentException} for the first problem that needs no lookup. */
  void validate() {
    require(!services.isEmpty(), "the router needs at least one service");
    Set<String> names = new HashSet<>();
    Set<Integer> ports = new HashSet<>();
    metricsPort.ifPresent(port -> claimPort(ports, port));
    for (Service service : services) {
      String name = ServiceNodes.parseServiceName(service.name());
      require(names.add(name), "the service " + name + " is listed twice");
      require(!service.nodeUrls().isEmpty(), name + " needs the addresses of its nodes");
      require(
          !new AllowedServers(service.allowedServers()).isUnrestricted(),
          name + " needs a list of the servers that the router may connect to");
      claimPort(ports, service.writePort());
      service.readPort().ifPresent(port -> claimPort(ports, port));
    }
  }

  private static void claimPort(Set<Integer> ports, int port) {
    require(port >= 0 && port <= 65_535, "the port " + port + " must be between 1 and 65535");
    require(port == 0 || ports.add(port), "the port " + port + " is used twice");
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  /**
   * One service. Port 0 selects a free port.
   *
   * @param nodes the nodes' HTTP or HTTPS URLs, without a path
   * @param allowedServers the only servers that the router dials, such as {@code 10.1.0.1:3306},
   *     {@code db1.example.com} or {@code 10.1.0.0/28}
   * @param tokenFile contains the token for HTTPS; read for every request, so that it can be
   *     replaced
   * @param caFile the PEM certificates that HTTPS trusts instead of the JVM's
   */
  public record Service(
      String name,
      List<URI> nodes,
      int writePort,
      OptionalInt readPort,
      List<String> allowedServers,
      Optional<Path> tokenFile,
      Optional<Path> caFile) {
    public Service {
      name = name.toLowerCase(Locale.ROOT);
      nodes = List.copyOf(nodes);
      allowedServers = List.copyOf(allowedServers);
    }

    /** Returns the distinct nodes, or throws {@link IllegalArgumentException}. */
    List<URI> nodeUrls() {
      return ServiceNodes.parseUrls(nodes.stream().map(URI::toString).toList());
    }
  }
}
