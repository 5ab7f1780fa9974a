package dev.mpp.cli;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.show.NamesCommand;
import dev.mpp.cli.status.StatusBrief;
import dev.mpp.cli.terminal.Terminal;

/**
 * {@code mpp status}, and what a shell asks to complete a word, without options, certificates and
 * contexts: the parser of the command line would take longer than the question and its answer. The
 * launcher knows when this will do, and starts it as a program of its own: Java loads whatever the
 * methods of its first class name.
 */
public final class QuickStatus {
  private QuickStatus() {}

  public static void main(String[] args) {
    System.exit(run(Terminal.system(), args));
  }

  /** Asks and prints; returns the exit status. */
  private static int run(Terminal terminal, String... words) {
    try {
      Cli cli = new Cli(terminal);
      return words.length == 2
          ? new NamesCommand(cli).print(words[1])
          : StatusBrief.print(cli.nodes().status(), terminal);
    } catch (RuntimeException e) {
      return CliFailure.report(e, terminal.err());
    }
  }
}
