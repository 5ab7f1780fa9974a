package dev.mpp.cli.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;

/**
 * Named connection settings for the deployments that an operator works with.
 *
 * <pre>
 * current: shop
 * contexts:
 *   shop: {nodes: [10.1.0.10, 10.2.0.10], tls: /home/ann/mpp/shop}
 *   test: {nodes: [127.0.0.1]}
 * </pre>
 *
 * @param current the name of the default context, or an empty string
 */
public record CliContexts(Path file, String current, List<Context> all) {
  /**
   * Reads the contexts; a missing file yields none.
   *
   * @throws CliFailure if the file is unreadable or invalid
   */
  public static CliContexts read(Path file) {
    if (!Files.exists(file)) {
      return new CliContexts(file, "", List.of());
    }
    try {
      JsonNode root = new ObjectMapper(new YAMLFactory()).readTree(Files.readString(file));
      rejectUnknownKeys(file, "", root, List.of("current", "contexts"));
      List<Context> all = new ArrayList<>();
      for (var e : root.path("contexts").properties()) {
        all.add(parseContext(file, e.getKey(), e.getValue()));
      }
      return new CliContexts(file, root.path("current").asText(""), List.copyOf(all));
    } catch (CharacterCodingException _) {
      throw CliFailure.usage(file + " must be UTF-8, but has another encoding");
    } catch (JsonProcessingException e) {
      throw CliFailure.usage(file + ": " + e.getOriginalMessage());
    } catch (IOException e) {
      throw CliFailure.usage(file + " cannot be read: " + e.getMessage());
    }
  }

  private static Context parseContext(Path file, String name, JsonNode yaml) {
    rejectUnknownKeys(file, name + ": ", yaml, List.of("nodes", "tls"));
    List<String> nodes = yaml.path("nodes").valueStream().map(JsonNode::asText).toList();
    if (nodes.isEmpty()) {
      throw CliFailure.usage(file + ": " + name + " needs nodes: [HOST:PORT, …]");
    }
    return new Context(
        name, nodes, Optional.ofNullable(yaml.get("tls")).map(t -> expandHome(t.asText())));
  }

  private static Path expandHome(String path) {
    String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    return path.equals("~") || path.startsWith("~/")
        ? Path.of(home, path.substring(1))
        : Path.of(path);
  }

  private static void rejectUnknownKeys(
      Path file, String messagePrefix, JsonNode node, List<String> keys) {
    for (Map.Entry<String, JsonNode> e : node.properties()) {
      if (!keys.contains(e.getKey())) {
        String available = String.join(", ", keys);
        throw CliFailure.usage(
            file
                + ": "
                + messagePrefix
                + "unknown key "
                + e.getKey()
                + "; valid keys: "
                + available);
      }
    }
  }

  /**
   * Returns the named context.
   *
   * @throws CliFailure if the context does not exist
   */
  public Context getByName(String name) {
    List<String> names = all.stream().map(Context::name).toList();
    if (!names.contains(name)) {
      String available =
          all.isEmpty() ? ", which has none" : "; available contexts: " + String.join(", ", names);
      throw CliFailure.usage("there is no context " + name + " in " + file + available);
    }
    return all.get(names.indexOf(name));
  }

  Optional<Context> currentContext() {
    return current.isEmpty() ? Optional.empty() : Optional.of(getByName(current));
  }

  /** Saves the default context's name, preserving the rest of the file including comments. */
  public void setCurrent(String name) {
    Context selected = getByName(name);
    try {
      String text = Files.readString(file);
      String line = "current: " + selected.name();
      String updatedText =
          text.lines().anyMatch(l -> l.startsWith("current:"))
              ? text.replaceFirst("(?m)^current:.*$", Matcher.quoteReplacement(line))
              : line + "\n" + text;
      Path tempFile = Files.createTempFile(file.toAbsolutePath().getParent(), "contexts", ".yml");
      Files.writeString(tempFile, updatedText);
      Files.move(
          tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw CliFailure.refused(file + " cannot be written: " + e.getMessage());
    }
  }

  /**
   * Connection settings for one deployment.
   *
   * @param nodes addresses in the format of {@code --node}
   * @param tls the certificate directory, as for {@code --tls}
   */
  public record Context(String name, List<String> nodes, Optional<Path> tls) {}
}
