package dev.mpp.chaos.sim;

import dev.mpp.cli.Main;
import dev.mpp.cli.terminal.Terminal;
import java.util.Objects;
import picocli.CommandLine;

/**
 * The entry point of {@code ./mpp simulate}. Adds the simulations that are not shipped with the
 * node.
 */
public final class SimulateMain {
  private SimulateMain() {}

  public static void main(String[] args) {
    System.exit(commandLine(Terminal.system()).execute(args));
  }

  /**
   * Returns the full command tree with {@code simulate lease} and {@code simulate known-seeds}
   * added.
   */
  static CommandLine commandLine(Terminal terminal) {
    CommandLine root = Main.commandLine(terminal);
    Objects.requireNonNull(root.getSubcommands().get("simulate"))
        .addSubcommand(new SimulateLease())
        .addSubcommand(new KnownSeeds());
    return root;
  }
}
