package dev.mpp.cli.router;

import static dev.mpp.cli.init.YamlQuoting.scalar;

import dev.mpp.cli.init.YamlQuoting;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblemCollector;
import dev.mpp.node.config.yaml.InvalidValueException;
import dev.mpp.node.config.yaml.InvisibleCharacters;
import dev.mpp.node.config.yaml.SpellingSuggestions;
import dev.mpp.node.config.yaml.YamlNode;
import dev.mpp.node.config.yaml.YamlNode.Mapping;
import dev.mpp.node.config.yaml.YamlNode.Position;
import dev.mpp.node.config.yaml.YamlTreeParser;
import dev.mpp.router.RouterConfig;
import dev.mpp.router.RouterConfig.Service;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Reads and writes {@code router.yml}. Reading is strict, and reports all problems at once. */
final class RouterFile {
  static final List<String> KEYS = List.of("listen", "clients", "metrics-port", "services");
  static final List<String> SERVICE_KEYS =
      List.of("name", "nodes", "port", "read-port", "allow", "token-file", "ca-file");

  private static final String HEADER =
      """
      # The running router applies changes within two seconds. See docs/reference/router.md.
      # mpp router install rewrites this file without your comments.
      """;

  private final Path file;
  private final ConfigProblemCollector findings;
  private final Map<String, Position> positionsOfUniqueValues = new HashMap<>();

  private RouterFile(Path file) {
    this.file = file;
    this.findings = new ConfigProblemCollector(file.toString());
  }

  static String readText(Path file) throws ConfigException {
    var findings = new ConfigProblemCollector(file.toString());
    return ConfigFile.readText(file, findings)
        .orElseThrow(() -> new ConfigException(findings.problems(), List.of()));
  }

  /** Parses the text of a file, against whose directory relative paths are resolved. */
  static RouterConfig parse(Path file, String text, Optional<Path> dataDirectory)
      throws ConfigException {
    RouterFile reader = new RouterFile(file);
    Optional<RouterConfig> config =
        YamlTreeParser.parse(text, "docs/reference/router.md", reader.findings)
            .map(root -> reader.readRoot(root, dataDirectory));
    if (!reader.findings.problems().isEmpty()) {
      // Such a character is the probable cause of the other errors, which would only mislead.
      var causes = new ConfigProblemCollector(file.toString());
      InvisibleCharacters.report(text, causes);
      causes.throwIfErrors();
      reader.findings.throwIfErrors();
    }
    return config.orElseThrow();
  }

  static String render(RouterConfig config) {
    StringBuilder text = new StringBuilder(HEADER);
    text.append("listen: " + scalar(RouterSyntax.format(config.listenAddress())) + "\n");
    if (!config.clientNetworks().isEmpty()) {
      text.append("clients: " + renderList(config.clientNetworks()) + "\n");
    }
    config.metricsPort().ifPresent(port -> text.append("metrics-port: " + port + "\n"));
    text.append("services:\n");
    for (Service service : config.services()) {
      text.append("  - name: " + scalar(service.name()) + "\n");
      text.append("    nodes: " + renderList(service.nodes()) + "\n");
      text.append("    port: " + service.writePort() + "\n");
      service.readPort().ifPresent(port -> text.append("    read-port: " + port + "\n"));
      text.append("    allow: " + renderList(service.allowedServers()) + "\n");
      service.tokenFile().ifPresent(f -> text.append("    token-file: " + scalar("" + f) + "\n"));
      service.caFile().ifPresent(f -> text.append("    ca-file: " + scalar("" + f) + "\n"));
    }
    return text.toString();
  }

  private static String renderList(List<?> values) {
    return values.stream()
        .map(Object::toString)
        .map(YamlQuoting::scalar)
        .collect(Collectors.joining(", ", "[", "]"));
  }

  private RouterConfig readRoot(Mapping root, Optional<Path> dataDirectory) {
    reportUnknownKeys(root, KEYS);
    InetAddress listen =
        readValue(root, "listen", RouterSyntax::parseListenAddress).orElse(RouterSyntax.LOOPBACK);
    List<String> clients = readList(root, "clients", RouterSyntax::parseClientNetwork);
    if (!listen.isLoopbackAddress()) {
      require(root, "clients", "list the networks that may connect, or listen on 127.0.0.1");
    }
    OptionalInt metricsPort = readPort(root, "metrics-port");
    require(root, "services", "create the file with mpp router install");
    List<Service> services = new ArrayList<>();
    for (YamlNode item : listItems(root, "services")) {
      if (item instanceof Mapping service) {
        services.add(readService(service));
      } else {
        findings.addError(
            item.position(),
            "a service must be a mapping, but is " + item.describeType(),
            "give it the keys name, nodes, port and allow");
      }
    }
    return new RouterConfig(services, listen, clients, metricsPort, dataDirectory);
  }

  private Service readService(Mapping service) {
    reportUnknownKeys(service, SERVICE_KEYS);
    require(service, "name", "add the service's name from mpp.yml");
    require(service, "nodes", "list the addresses of all MPP nodes");
    require(service, "port", "add the port for writes, such as 3306");
    require(service, "allow", "list the addresses or networks of the service's database servers");
    Optional<String> name = readValue(service, "name", RouterSyntax::parseServiceName);
    name.ifPresent(value -> requireUnique(service, "name", "service " + value));
    boolean hasToken = service.entry("token-file").isPresent();
    List<URI> nodes = readList(service, "nodes", text -> RouterSyntax.parseNode(text, hasToken));
    return new Service(
        name.orElse(""),
        nodes.stream().distinct().toList(),
        readPort(service, "port").orElse(0),
        readPort(service, "read-port"),
        readList(service, "allow", RouterSyntax::parseAllowedServer),
        readValue(service, "token-file", this::resolveFile),
        readValue(service, "ca-file", this::resolveFile));
  }

  private Path resolveFile(String text) {
    try {
      Path path = file.toAbsolutePath().resolveSibling(text).normalize();
      if (Files.isRegularFile(path)) {
        return path;
      }
    } catch (InvalidPathException e) {
      // Reported below.
    }
    // The text may be the token itself.
    throw new InvalidValueException(
        "does not name a file", "check the path and the permissions of its directory");
  }

  private OptionalInt readPort(Mapping block, String key) {
    Optional<Integer> port = readValue(block, key, RouterSyntax::parsePort);
    port.ifPresent(value -> requireUnique(block, key, "port " + value));
    return port.stream().mapToInt(Integer::intValue).findAny();
  }

  private <T> Optional<T> readValue(Mapping block, String key, Function<String, T> parser) {
    return block.entry(key).flatMap(entry -> parseScalar(entry.value(), key, parser));
  }

  private <T> List<T> readList(Mapping block, String key, Function<String, T> parser) {
    return listItems(block, key).stream()
        .flatMap(item -> parseScalar(item, key, parser).stream())
        .toList();
  }

  /** Treats a single value as a list of one. */
  private static List<YamlNode> listItems(Mapping block, String key) {
    return block.entry(key).stream()
        .map(YamlNode.Entry::value)
        .flatMap(
            value ->
                (value instanceof YamlNode.Sequence list ? list.items() : List.of(value)).stream())
        .toList();
  }

  private <T> Optional<T> parseScalar(YamlNode node, String key, Function<String, T> parser) {
    if (!(node instanceof YamlNode.Scalar scalar)) {
      findings.addError(
          node.position(),
          key + " needs a value, but has " + node.describeType(),
          "see the example in docs/reference/router.md");
      return Optional.empty();
    }
    try {
      return Optional.of(parser.apply(scalar.text()));
    } catch (InvalidValueException e) {
      findings.addError(node.position(), key + " " + e.getMessage(), e.remedy());
      return Optional.empty();
    }
  }

  private void require(Mapping block, String key, String remedy) {
    if (listItems(block, key).isEmpty()) {
      findings.addError(
          block.entry(key).map(YamlNode.Entry::position).orElse(block.position()),
          key + " is missing or empty",
          remedy);
    }
  }

  private void requireUnique(Mapping block, String key, String description) {
    Position position = block.entry(key).orElseThrow().value().position();
    Position other = positionsOfUniqueValues.putIfAbsent(description, position);
    if (other != null) {
      findings.addError(
          position, description + " is also on line " + other.line(), "use it only once");
    }
  }

  private void reportUnknownKeys(Mapping block, List<String> known) {
    for (YamlNode.Entry entry : block.entries()) {
      if (!known.contains(entry.key())) {
        findings.addError(
            entry.position(),
            "unknown key \"" + entry.key() + "\"",
            SpellingSuggestions.suggestOrList(entry.key(), known, "valid keys are "));
      }
    }
  }
}
