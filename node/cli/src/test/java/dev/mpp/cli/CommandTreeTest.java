package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import dev.mpp.cli.terminal.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests that a node's start is distinguished from the subcommands of {@code mpp node}. */
final class CommandTreeTest {
  private static Set<String> loadNodeSubcommands(String... args) {
    var commands = Main.commandLine(Terminal.system(), args).getSubcommands();
    assertEquals(Set.of("node"), commands.keySet());
    return Set.copyOf(Objects.requireNonNull(commands.get("node")).getSubcommands().keySet());
  }

  @Test
  void buildsNodeSubcommandsUnlessDaemonStarts() {
    assertEquals(Set.of(), loadNodeSubcommands("node", "--config", "mpp.yml", "--join"));
    assertEquals(
        Set.copyOf(CommandTree.NODE_SUBCOMMANDS),
        loadNodeSubcommands("node", "--config", "mpp.yml", "stop"));
  }

  @Test
  void launcherKnowsEveryNodeSubcommand() throws IOException {
    String pattern = "^(" + String.join("|", CommandTree.NODE_SUBCOMMANDS) + ")$";
    assertTrue(Files.readString(Path.of("../../deploy/dist/mpp")).contains(pattern), pattern);
  }

  @Test
  void hintsNameExistingCommands() {
    for (String name : Sets.union(CommandHints.HINTS.keySet(), CommandHints.UNREPORTED)) {
      String[] words = name.substring("mpp ".length()).split(" ", -1);
      CommandLine command = Main.commandLine(Terminal.system(), words);
      for (String word : words) {
        command = command.getSubcommands().getOrDefault(word, command);
      }
      assertEquals(name, command.getCommandSpec().qualifiedName());
    }
  }
}
