package dev.mpp.cli.init;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import java.io.Console;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Prompts for the values that {@code mpp init} cannot discover. Without a terminal, it collects the
 * missing options so that all can be reported at once. Not thread-safe.
 */
public final class InitAnswers {
  private final Terminal terminal;
  private final List<String> missing = new ArrayList<>();

  public InitAnswers(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Returns a required value, or records it as missing and returns an empty string.
   *
   * @param option the option that supplies the value
   */
  String ask(String question, String option) {
    return require(askOptional(question), question, option);
  }

  /** Like {@link #ask}, without echo and without trimming. */
  public String askPassword(String question, String option) {
    Console console = System.console();
    if (terminal.interactive() && console != null && console.isTerminal()) {
      try (var _ = terminal.progress().pause()) {
        char[] typed = console.readPassword("%s: ", CliText.sanitize(question));
        return require(typed == null ? "" : new String(typed), question, option);
      }
    }
    return require(readLine(question), question, option);
  }

  /** Returns the answer, or an empty string if there is none. */
  String askOptional(String question) {
    return readLine(question).strip();
  }

  private String readLine(String question) {
    if (!terminal.interactive()) {
      return "";
    }
    terminal.err().append(question).append(": ").flush();
    try {
      return Objects.requireNonNullElse(terminal.in().readLine(), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String require(String answer, String question, String option) {
    if (answer.isEmpty()) {
      missing.add("  " + option + "\n" + question.indent(6).stripTrailing());
    }
    return answer;
  }

  /**
   * Throws an {@link IllegalArgumentException} that lists the missing options, if there are any.
   */
  public void requireComplete() {
    if (!missing.isEmpty()) {
      throw new IllegalArgumentException(
          "some values are missing; add these options, or answer the prompts in a terminal:\n"
              + String.join("\n", missing));
    }
  }
}
