package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.SystemCommands;
import java.util.Locale;
import java.util.Optional;

/** The router, resolver or load balancer through which an application finds the ACTIVE server. */
enum Route {
  ROUTER("router", "127.0.0.1", 3306),
  /** The same router process, which cannot read these connections. */
  ROUTER_TLS("router", "127.0.0.1", 3306),
  /** The service name, looked up through a local Unbound. */
  DNS("unbound", "127.0.9.56", 53),
  HAPROXY("haproxy", "127.0.9.54", 3306),
  DNSMASQ("dnsmasq", "127.0.9.53", 53),
  /** BIND listens only at addresses that are assigned to an interface. */
  BIND("named", "127.0.0.1", 53),
  /** LVS; where the kernel has no IPVS, {@link RoutingServices} has a stand-in. */
  LDIRECTORD("ldirectord", "127.0.9.55", 3306);

  final String program;
  final String address;
  final int port;

  Route(String program, String address, int port) {
    this.program = program;
    this.address = address;
    this.port = port;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the name of the database account of this route's applications. */
  String account() {
    return "via_" + name().toLowerCase(Locale.ROOT);
  }

  boolean usesTls() {
    return this == ROUTER_TLS;
  }

  Route withoutTls() {
    return usesTls() ? ROUTER : this;
  }

  boolean isRouter() {
    return withoutTls() == ROUTER;
  }

  boolean isResolver() {
    return port == DNS.port;
  }

  /** Returns the host with which an application is configured. */
  String databaseHost(LabTopology topology) {
    return isResolver() ? topology.service() : address;
  }

  int databasePort(LabTopology topology) {
    return isResolver() ? topology.ports().mysql() : port;
  }

  /** Returns installation instructions if the required tool is missing. */
  Optional<String> missingToolHint() {
    String debianPackage =
        switch (this) {
          case DNSMASQ -> "dnsmasq-base";
          case BIND -> "bind9";
          default -> program;
        };
    return isRouter() ? Optional.empty() : missingToolHint(program, debianPackage);
  }

  /** Returns installation instructions if the program is not on the PATH. */
  static Optional<String> missingToolHint(String program, String debianPackage) {
    return Optional.of(
            "%s is not on the PATH: apt-get install %s (its service does not need to run)"
                .formatted(program, debianPackage))
        .filter(_ -> SystemCommands.onPath(program).isEmpty());
  }
}
