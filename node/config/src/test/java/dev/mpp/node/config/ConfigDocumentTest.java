package dev.mpp.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.TestProcesses;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that docs/reference/configuration.md matches the schema and that the example
 * configurations load.
 */
class ConfigDocumentTest {
  private static final Path DOCUMENT = Path.of("../../docs/reference/configuration.md");
  private static final Path PACKAGED_EXAMPLE = Path.of("../../deploy/dist/mpp.example.yml");

  private static final String FIRST_HEADING = "### general\n";

  @TempDir Path dir;

  @Test
  void documentedExampleLoadsWithoutWarnings() throws Exception {
    String text = Files.readString(DOCUMENT);
    int begin = text.indexOf("```yaml\n") + "```yaml\n".length();
    Path secret = ConfigFixtures.writeSecret(dir, "s3cret", "rw-------");
    Files.createLink(secret.resolveSibling("repl"), secret);
    var loaded = ConfigFixtures.load(dir, text.substring(begin, text.indexOf("```", begin)));
    assertEquals(List.of(), loaded.warnings());
  }

  /** Loads {@code mpp.example.yml} after creating the files it refers to. */
  @Test
  void packagedExampleLoadsWithoutWarnings() throws Exception {
    Path secret = ConfigFixtures.writeSecret(dir, "s3cret", "rw-------");
    Files.createLink(secret.resolveSibling("repl"), secret);
    Files.createLink(secret.resolveSibling("rejoin"), secret);
    for (String name : List.of("site1.crt", "site1.key", "ca.crt")) {
      TestProcesses.writeSecret(dir.resolve("tls").resolve(name), "");
    }
    var loaded = ConfigFixtures.load(dir, Files.readString(PACKAGED_EXAMPLE));
    assertEquals(List.of(), loaded.warnings());
  }

  /** The key reference ends the page. Regenerate it with {@code -Dmpp.record=true}. */
  @Test
  void keyReferenceMatchesSchema() throws Exception {
    String text = Files.readString(DOCUMENT);
    int begin = text.indexOf(FIRST_HEADING);
    if (Boolean.getBoolean("mpp.record")) {
      Files.writeString(DOCUMENT, text.substring(0, begin) + renderKeyReference());
    } else {
      assertEquals(renderKeyReference(), text.substring(begin));
    }
  }

  /**
   * Groups the keys by their first path segment. Groups of fewer than three keys go into the
   * leading general section.
   */
  private static String renderKeyReference() {
    Map<String, List<ConfigSchema.Key>> blocks =
        ConfigSchema.all().stream()
            .collect(
                Collectors.groupingBy(
                    k -> k.path().split("[.\\[]")[0], LinkedHashMap::new, Collectors.toList()));
    List<ConfigSchema.Key> generalKeys =
        blocks.values().stream().filter(keys -> keys.size() < 3).flatMap(List::stream).toList();
    blocks.values().removeIf(keys -> keys.size() < 3);
    return FIRST_HEADING
        + "\n"
        + renderKeys(generalKeys)
        + blocks.entrySet().stream()
            .map(b -> "\n### " + b.getKey() + "\n\n" + renderKeys(b.getValue()))
            .collect(Collectors.joining());
  }

  private static String renderKeys(List<ConfigSchema.Key> keys) {
    return "| Key | Description | Applied by |\n|---|---|---|\n"
        + keys.stream().map(ConfigDocumentTest::renderRow).collect(Collectors.joining());
  }

  private static String renderRow(ConfigSchema.Key key) {
    String description =
        key.fullDescription()
            .replaceAll("\\(docs/([a-z0-9/-]+\\.md[#a-z0-9-]*)\\)", "([details](../$1))");
    return "| `%s` | %s.<br>Value: %s. %s | %s |\n"
        .formatted(
            key.displayPath(),
            Character.toUpperCase(description.charAt(0)) + description.substring(1),
            key.form(),
            renderDefault(key),
            switch (key.restart()) {
              case NO -> "Reload";
              case YES -> "Restart";
              case OWN_SITE -> "Reload for other sites in quorum mode; otherwise restart";
              case PAIR -> "Reload (restart in pair mode)";
            });
  }

  private static String renderDefault(ConfigSchema.Key key) {
    if (key.isRequired()) {
      return "**Required.**";
    }
    String text = key.defaultSpec().toString();
    if (key.isDerived()) {
      return "Default: " + text.substring(1, text.length() - 1) + ".";
    }
    return text.equals("none") ? "Optional." : "Default: `" + text + "`.";
  }
}
