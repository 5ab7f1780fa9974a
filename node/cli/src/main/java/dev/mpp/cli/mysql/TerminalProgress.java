package dev.mpp.cli.mysql;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.node.admin.ProgressReporter;
import java.io.PrintWriter;
import java.util.function.Supplier;

/** Prints the progress of a procedure. */
class TerminalProgress implements ProgressReporter {
  private final Terminal terminal;

  TerminalProgress(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public final PrintWriter output() {
    return terminal.out();
  }

  @Override
  public final Activity startActivity(Supplier<String> description) {
    return terminal.progress().startStep(description)::close;
  }
}
