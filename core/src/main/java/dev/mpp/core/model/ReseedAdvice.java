package dev.mpp.core.model;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a printed command needs in order to copy a server's tables. Remedies are written without
 * knowledge of the schema, and this completes them. Immutable.
 *
 * @param option an option for every command that may copy data; empty if the plain command works
 * @param prerequisite what the operator must do before a copy, as a clause; empty if nothing
 */
public record ReseedAdvice(String option, String prerequisite) {
  /** The plain command works, or the tables are unknown. */
  public static final ReseedAdvice NONE = new ReseedAdvice("", "");

  /** Without {@code --reseed}, {@code mpp rejoin} copies data only if a revert is impossible. */
  private static final Pattern COPYING_COMMAND =
      Pattern.compile(
          "mpp (?:server add \\S+:\\d+|rejoin(?: \\S+:\\w+)? --(?:reseed|(?<revert>discard-errant)))"
              + "(?: --(?:discard-errant|out [\\w.]+|admin \\w+))*");

  List<String> options() {
    return option.isEmpty() ? List.of() : List.of(option.split(" "));
  }

  /** Returns a copy that names no table. */
  public ReseedAdvice redacted() {
    return new ReseedAdvice(option, prerequisite.isEmpty() ? "" : "see mpp ready");
  }

  /** Completes each command in the remedy that may copy data. */
  public String complete(String remedy) {
    return COPYING_COMMAND
        .matcher(remedy)
        .replaceAll(
            command -> {
              boolean needsPrerequisite =
                  !prerequisite.isEmpty() && command.group("revert") == null;
              return Matcher.quoteReplacement(
                  command.group()
                      + (option.isEmpty() ? "" : " " + option)
                      + (needsPrerequisite ? " (first " + prerequisite + ")" : ""));
            });
  }
}
