package dev.mpp.cli.mysql;

import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MySqlConfig.MySqlTls;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.yaml.Addresses;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Servers at whose address anybody may answer, and MPP would go on with him. */
public final class UnprovenServers {
  private UnprovenServers() {}

  /** Whether nothing shows who answers there. */
  static boolean has(Server server) {
    MySqlTls tls = server.service().mysql().tls();
    return !tls.verifies()
        && (tls == MySqlTls.DISABLED || server.known().of(server.address()).isEmpty());
  }

  /**
   * One sentence a service, with the remedy; none for servers on this host alone.
   *
   * @throws java.io.UncheckedIOException if the file of known servers cannot be read
   */
  public static List<String> in(MppConfig config) {
    List<String> all = new ArrayList<>();
    for (ServiceConfig service : config.services()) {
      String unproven =
          service.sites().stream()
              .flatMap(s -> s.pool().nodes().stream())
              .map(n -> new Server(n.address(), service))
              .filter(s -> !Addresses.loopback(s.address().host()) && has(s))
              .map(s -> s.address().toString())
              .collect(Collectors.joining(", "));
      if (!unproven.isEmpty()) {
        all.add(
            "%s: nothing shows who answers at %s; run mpp mysql trust --all (it needs TLS there: ssl_cert, ssl_key), or have certificates verified (mysql.tls: verify-identity)"
                .formatted(service.name().name(), unproven));
      }
    }
    return all;
  }
}
