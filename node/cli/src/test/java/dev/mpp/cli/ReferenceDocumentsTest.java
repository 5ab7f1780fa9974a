package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.node.config.ConfigSchema;
import dev.mpp.node.config.ValueType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Checks that the pages in docs/reference match the code. Run with {@code -Dmpp.record=true} to
 * regenerate the CLI page.
 */
class ReferenceDocumentsTest {
  private static final Path REFERENCE = Path.of("../../docs/reference");
  private static final String END_OF_INTRODUCTION = "-Dmpp.record=true. -->\n";

  @Test
  void cliPageMatchesHelp() throws IOException {
    CommandLine mpp = Main.commandLine(Terminal.system());
    CommandTree.hideInheritedOptions(mpp);
    StringBuilder page = new StringBuilder();
    appendHelp(page, mpp);
    assertGenerated("cli.md", page.toString());
  }

  /** Reads the names from the source code, because many metrics are exported only conditionally. */
  @Test
  void metricsPageListsExactlyTheExportedMetrics() throws IOException {
    Set<String> exported = new TreeSet<>();
    try (Stream<Path> files = Files.walk(Path.of("../daemon/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        exported.addAll(findAll("\"(mpp_\\w+)\"", file));
      }
    }
    assertEquals(
        exported, findAll("(?m)^\\| `(mpp_\\w+?)(_total)?`", REFERENCE.resolve("metrics.md")));
  }

  @Test
  void eventsPageListsEveryNotificationEvent() throws IOException {
    String page = Files.readString(REFERENCE.resolve("events.md"));
    ConfigSchema.Key events =
        ConfigSchema.all().stream()
            .filter(key -> key.path().equals("notify[].events"))
            .findFirst()
            .orElseThrow();
    for (String event : ((ValueType.SomeOf) events.form()).choice().words()) {
      assertTrue(page.contains("| `" + event + "` |"), event);
    }
  }

  private static Set<String> findAll(String regex, Path file) throws IOException {
    Matcher matcher = Pattern.compile(regex).matcher(Files.readString(file));
    return new TreeSet<>(matcher.results().map(match -> match.group(1)).toList());
  }

  private static void appendHelp(StringBuilder page, CommandLine command) {
    if (command.getCommandSpec().usageMessage().hidden()) {
      return;
    }
    String name = command.getCommandSpec().qualifiedName();
    String level = name.split(" ").length > 2 ? "### " : "## ";
    appendSection(page, level + name, command.getUsageMessage(CommandLine.Help.Ansi.OFF));
    new TreeMap<>(command.getSubcommands())
        .values().stream().distinct().forEach(subcommand -> appendHelp(page, subcommand));
  }

  private static void appendSection(StringBuilder page, String heading, String code) {
    String trimmed = code.stripTrailing().replaceAll("(?m) +$", "");
    page.append("\n%s\n\n```text\n%s\n```\n".formatted(heading, trimmed));
  }

  private static void assertGenerated(String name, String expected) throws IOException {
    Path file = REFERENCE.resolve(name);
    String text = Files.readString(file);
    assertTrue(text.contains(END_OF_INTRODUCTION), name + " has no marker comment");
    int begin = text.indexOf(END_OF_INTRODUCTION) + END_OF_INTRODUCTION.length();
    if (Boolean.getBoolean("mpp.record")) {
      Files.writeString(file, text.substring(0, begin) + expected);
    } else {
      assertEquals(expected, text.substring(begin), "regenerate with -Dmpp.record=true");
    }
  }
}
