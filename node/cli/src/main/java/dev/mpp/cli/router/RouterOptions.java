package dev.mpp.cli.router;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.node.config.yaml.InvalidValueException;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.IntSupplier;
import picocli.CommandLine.Option;

/**
 * The options that {@code mpp router} and {@code mpp router install} share. They are applied on top
 * of earlier settings, so an omitted option changes nothing. Methods throw {@link CliFailure} for
 * an invalid value.
 */
final class RouterOptions {
  @Option(names = "--service", paramLabel = "NAME", description = "Service name from mpp.yml.")
  private Optional<String> service = Optional.empty();

  @Option(
      names = "--nodes",
      paramLabel = "HOST[:PORT]",
      split = ",",
      description =
          "All MPP nodes, including the witness (default port: 7480, or 7443 with"
              + " --token-file).")
  private List<String> nodes = new ArrayList<>();

  @Option(names = "--port", paramLabel = "PORT", description = "Port for writes (default: 3306).")
  private Optional<Integer> port = Optional.empty();

  @Option(
      names = "--read-port",
      paramLabel = "PORT",
      description = "Port for reads from a standby (default: 3307, or none with --port).")
  private Optional<Integer> readPort = Optional.empty();

  @Option(
      names = "--allow",
      paramLabel = "SERVER",
      split = ",",
      description =
          "The only addresses or networks to which the router connects, such as"
              + " 10.1.0.1:3306 or 10.1.0.0/28 (default: the pool that the nodes report now).")
  private List<String> allowed = new ArrayList<>();

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "Reach the nodes over HTTPS, with the token from mpp token add in this file.")
  private Optional<Path> tokenFile = Optional.empty();

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      description = "CA certificate of the nodes' HTTPS port (default: Java's trust store).")
  private Optional<Path> caFile = Optional.empty();

  @Option(
      names = "--listen",
      paramLabel = "IP",
      description =
          "Listen address (default: 127.0.0.1). Any address beyond loopback needs --clients,"
              + " and is refused on a database or node host.")
  private Optional<String> listen = Optional.empty();

  @Option(
      names = "--clients",
      paramLabel = "NETWORK",
      split = ",",
      description = "Networks that may connect in addition to loopback, such as 10.1.8.0/24.")
  private List<String> clients = new ArrayList<>();

  @Option(
      names = "--metrics-port",
      paramLabel = "PORT",
      description = "Serve Prometheus metrics at /metrics on this port (default: none).")
  private Optional<Integer> metricsPort = Optional.empty();

  /** Returns the settings that apply before any option. */
  static RouterConfig createDefaults(Optional<Path> dataDirectory) {
    return new RouterConfig(
        List.of(), RouterSyntax.LOOPBACK, List.of(), OptionalInt.empty(), dataDirectory);
  }

  Optional<String> serviceName() {
    return service.map(text -> parse("--service", text, RouterSyntax::parseServiceName));
  }

  boolean hasAllowedServers() {
    return !allowed.isEmpty();
  }

  /** Returns whether an option other than {@code --service} describes a service. */
  boolean describesService() {
    return !nodes.isEmpty()
        || hasAllowedServers()
        || port.isPresent()
        || readPort.isPresent()
        || tokenFile.isPresent()
        || caFile.isPresent();
  }

  boolean isEmpty() {
    return service.isEmpty()
        && !describesService()
        && listen.isEmpty()
        && clients.isEmpty()
        && metricsPort.isEmpty();
  }

  /** Returns the ports that the options name. */
  List<Integer> listPorts() {
    return List.of(port, readPort, metricsPort).stream().flatMap(Optional::stream).toList();
  }

  /** Applies the options that concern all services. */
  RouterConfig applyTo(RouterConfig previous, List<Service> services) {
    return new RouterConfig(
        services,
        listen
            .map(text -> parse("--listen", text, RouterSyntax::parseListenAddress))
            .orElse(previous.listenAddress()),
        clients.isEmpty()
            ? previous.clientNetworks()
            : parseAll("--clients", clients, RouterSyntax::parseClientNetwork),
        selectPort("--metrics-port", metricsPort, previous.metricsPort()),
        previous.stateDirectory());
  }

  /**
   * Creates a service. Its allowed servers are empty without {@code --allow}.
   *
   * @param defaultPort supplies the write port, which the default read port follows
   */
  Service createService(String name, IntSupplier defaultPort) {
    if (nodes.isEmpty()) {
      throw CliFailure.usage("--nodes is missing: list the addresses of all MPP nodes");
    }
    int writePort = port.orElseGet(defaultPort::getAsInt);
    return applyTo(
        new Service(
            name,
            List.of(),
            writePort,
            port.isPresent() ? OptionalInt.empty() : OptionalInt.of(writePort + 1),
            List.of(),
            Optional.empty(),
            Optional.empty()));
  }

  Service applyTo(Service previous) {
    Optional<Path> token =
        tokenFile.map(file -> requireFile("--token-file", file)).or(previous::tokenFile);
    List<URI> urls =
        parseAll("--nodes", nodes, text -> RouterSyntax.parseNode(text, token.isPresent()));
    return new Service(
        previous.name(),
        urls.isEmpty() ? previous.nodes() : urls,
        selectPort("--port", port, OptionalInt.empty()).orElse(previous.writePort()),
        selectPort("--read-port", readPort, previous.readPort()),
        hasAllowedServers()
            ? parseAll("--allow", allowed, RouterSyntax::parseAllowedServer)
            : previous.allowedServers(),
        token,
        caFile.map(file -> requireFile("--ca-file", file)).or(previous::caFile));
  }

  /** Port 0 selects a free port. */
  private static OptionalInt selectPort(
      String option, Optional<Integer> given, OptionalInt previous) {
    return given
        .map(value -> value == 0 ? value : parse(option, "" + value, RouterSyntax::parsePort))
        .map(OptionalInt::of)
        .orElse(previous);
  }

  private static Path requireFile(String option, Path file) {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      // The value may be the token itself.
      throw CliFailure.usage(option + " does not name a readable file");
    }
    return file.toAbsolutePath().normalize();
  }

  private static <T> List<T> parseAll(
      String option, List<String> values, Function<String, T> parser) {
    return values.stream().map(text -> parse(option, text, parser)).distinct().toList();
  }

  static <T> T parse(String option, String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (InvalidValueException e) {
      throw CliFailure.usage(option + " " + e.getMessage() + "; " + e.remedy());
    }
  }
}
