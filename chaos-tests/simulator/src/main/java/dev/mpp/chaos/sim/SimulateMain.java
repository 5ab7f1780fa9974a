package dev.mpp.chaos.sim;

import dev.mpp.cli.Main;
import dev.mpp.cli.terminal.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * The entry point of {@code ./mpp simulate}. Adds the simulations that are not shipped with the
 * node.
 */
public final class SimulateMain {
  @Command(
      name = "simulate",
      mixinStandardHelpOptions = true,
      description = "Run the deterministic simulator.")
  private static final class Simulate {}

  private SimulateMain() {}

  public static void main(String[] args) {
    System.exit(commandLine(Terminal.system()).execute(args));
  }

  /**
   * Returns the full command tree with {@code simulate lease} and {@code simulate known-seeds}
   * added.
   */
  static CommandLine commandLine(Terminal terminal) {
    CommandLine simulate =
        new CommandLine(new Simulate())
            .addSubcommand(new SimulateLease())
            .addSubcommand(new KnownSeeds());
    return Main.commandLine(terminal).addSubcommand(simulate);
  }
}
