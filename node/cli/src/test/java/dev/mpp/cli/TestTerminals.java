package dev.mpp.cli;

import dev.mpp.cli.terminal.Terminal;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.ZoneId;

/** Creates terminals that capture their output. */
public final class TestTerminals {
  private TestTerminals() {}

  /** Runs one command and returns its exit status. */
  public static int run(Terminal terminal, String... args) {
    return Main.commandLine(terminal, args).execute(args);
  }

  /** Creates a terminal with empty standard input. */
  public static Terminal of(StringWriter out, StringWriter err) {
    return of(out, err, false);
  }

  public static Terminal of(StringWriter out, StringWriter err, boolean colour) {
    return terminal(out, err, colour, "");
  }

  public static Terminal withInput(StringWriter out, StringWriter err, String input) {
    return terminal(out, err, false, input);
  }

  static Terminal terminal(StringWriter out, StringWriter err, boolean colour, String input) {
    return new Terminal(
        new BufferedReader(new StringReader(input)),
        new PrintWriter(out, true),
        new PrintWriter(err, true),
        colour,
        ZoneId.of("UTC"));
  }
}
