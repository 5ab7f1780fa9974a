package dev.mpp.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.access.OperatorSocket;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.proto.v1.OperatorNode;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * What this host's {@code mpp.yml} says about reaching the nodes. The file is not validated: an
 * operator may be unable to read the secrets that it names, and must still reach the running node
 * after a faulty edit.
 *
 * @param socket the local node's operator socket, which need not exist
 * @param nodes all configured nodes; empty if the file has a syntax error
 */
record LocalInstallation(Path socket, boolean usesTls, List<OperatorNode> nodes) {
  private static final Set<String> KEYS =
      Set.of(
          "site",
          "instance",
          "data-dir",
          "tls",
          "ports",
          "operator",
          "sites",
          "instances",
          "name",
          "address");

  /** The level of {@code sites[].instances[].address}. */
  private static final int DEEPEST_KEY_LEVEL = 5;

  /** Returns empty if the file is unreadable or does not identify a single local node. */
  static Optional<LocalInstallation> read(Path configFile) {
    Path file = configFile.toAbsolutePath();
    try {
      JsonNode config = parse(Files.readString(file));
      Path siteFile = file.resolveSibling("site");
      String site =
          config
              .path("site")
              .asText(Files.isRegularFile(siteFile) ? Files.readString(siteFile).strip() : "");
      String instance = config.path("instance").asText("");
      List<OperatorNode> nodes = listNodes(config, site, instance);
      Path socket = socketPath(file, config, site, instance);
      if (!Files.exists(socket) && nodes.stream().noneMatch(OperatorNode::getLocal)) {
        // The node was named on its command line, with --site or --instance.
        List<Path> sockets =
            nodes.stream()
                .map(n -> socketPath(file, config, n.getSite(), n.getInstance()))
                .distinct()
                .toList();
        List<Path> candidates =
            sockets.size() == 1 ? sockets : sockets.stream().filter(Files::exists).toList();
        if (candidates.size() != 1) {
          return Optional.empty();
        }
        socket = candidates.getFirst();
      }
      return Optional.of(new LocalInstallation(socket, config.has("tls"), nodes));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the address of the local node's operator port, if the file names the local node. */
  Optional<OperatorClient.Address> operatorAddress() {
    return listAddresses(true).stream()
        .findFirst()
        .map(
            a -> usesTls || a.isLoopback() ? a : new OperatorClient.Address("127.0.0.1", a.port()));
  }

  /** Returns the addresses of the other nodes' operator ports. */
  List<OperatorClient.Address> otherAddresses() {
    return listAddresses(false);
  }

  private List<OperatorClient.Address> listAddresses(boolean local) {
    List<OperatorClient.Address> addresses = new ArrayList<>();
    for (OperatorNode node : nodes) {
      try {
        if (node.getLocal() == local) {
          addresses.add(OperatorClient.Address.parse(node.getAddress()));
        }
      } catch (CliFailure e) {
        // mpp reload reports a malformed address with its position in the file.
      }
    }
    return addresses;
  }

  /** After a syntax error, falls back to the top-level lines that locate the socket. */
  private static JsonNode parse(String text) throws IOException {
    try {
      return compose(text);
    } catch (IOException e) {
      return compose(
          text.lines()
              .filter(line -> line.matches("(site|instance|data-dir|tls):.*"))
              .map(line -> line.startsWith("tls:") ? "tls:" : line)
              .collect(Collectors.joining("\n")));
    }
  }

  /** Returns the first document with its aliases and merge keys resolved, which Jackson omits. */
  private static JsonNode compose(String text) throws IOException {
    LoaderOptions options = new LoaderOptions();
    options.setMergeOnCompose(true);
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    try {
      for (Node document : new Yaml(options).composeAll(new StringReader(text))) {
        if (document instanceof MappingNode) {
          return toJson(document, DEEPEST_KEY_LEVEL);
        }
      }
      return MissingNode.getInstance();
    } catch (YAMLException e) {
      throw new IOException("not valid YAML", e);
    }
  }

  /** Converts the keys that this class reads, down to a level, because aliases can be recursive. */
  private static JsonNode toJson(Node node, int levels) {
    JsonNodeFactory json = JsonNodeFactory.instance;
    return switch (node) {
      case ScalarNode scalar when !Tag.NULL.equals(scalar.getTag()) ->
          json.textNode(scalar.getValue());
      case SequenceNode list when levels > 0 ->
          json.arrayNode()
              .addAll(
                  list.getValue().stream()
                      .filter(MappingNode.class::isInstance)
                      .map(item -> toJson(item, levels - 1))
                      .toList());
      case MappingNode mapping when levels > 0 -> {
        ObjectNode object = json.objectNode();
        for (NodeTuple entry : mapping.getValue()) {
          if (entry.getKeyNode() instanceof ScalarNode key && KEYS.contains(key.getValue())) {
            object.set(key.getValue(), toJson(entry.getValueNode(), levels - 1));
          }
        }
        yield object;
      }
      default -> json.nullNode();
    };
  }

  private static Path socketPath(Path file, JsonNode config, String site, String instance) {
    String defaultDirectory = "data/" + site + (instance.isEmpty() ? "" : "-" + instance);
    String dataDir = config.path("data-dir").asText(defaultDirectory).replace("{site}", site);
    return OperatorSocket.path(file.resolveSibling(dataDir).normalize());
  }

  private static List<OperatorNode> listNodes(
      JsonNode config, String localSite, String localInstance) {
    List<OperatorNode> nodes = new ArrayList<>();
    int defaultPort = config.at("/ports/operator").asInt(OperatorClient.DEFAULT_PORT);
    for (JsonNode site : config.path("sites")) {
      String name = site.path("name").asText();
      int port = site.at("/ports/operator").asInt(defaultPort);
      boolean hasInstances = !site.path("instances").isEmpty();
      Iterable<JsonNode> hosts = hasInstances ? site.path("instances") : List.of(site);
      for (JsonNode host : hosts) {
        String instance = hasInstances ? host.path("name").asText() : "";
        nodes.add(
            OperatorNode.newBuilder()
                .setSite(name)
                .setInstance(instance)
                .setAddress(
                    CliText.hostPort(
                        host.path("address").asText().replaceAll("^\\[|]$|\\.$", ""), port))
                .setLocal(name.equals(localSite) && instance.equals(localInstance))
                .build());
      }
    }
    return nodes;
  }
}
