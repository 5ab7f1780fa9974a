package dev.mpp.router;

import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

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
      nodes = List.copyOf(nodes);
      allowedServers = List.copyOf(allowedServers);
    }
  }
}
