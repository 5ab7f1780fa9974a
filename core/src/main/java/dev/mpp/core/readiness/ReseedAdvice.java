package dev.mpp.core.readiness;

import dev.mpp.core.readiness.ServerProfile.Kind;
import java.util.Map;
import java.util.Optional;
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

  private static final String OPTION = "option";
  private static final String PREREQUISITE = "prerequisite";

  /** Without {@code --reseed}, {@code mpp rejoin} copies data only if a revert is impossible. */
  private static final Pattern COPYING_COMMAND =
      Pattern.compile(
          "mpp (?:server add \\S+:\\d+|rejoin(?: \\S+:\\w+)? --(?:reseed|(?<revert>discard-errant)))"
              + "(?: --(?:discard-errant|out [\\w.]+|admin \\w+))*");

  /** Returns the advice that a server's node has published with its profile. */
  public static ReseedAdvice of(Optional<ServerProfile> profile) {
    Map<String, String> values = profile.map(p -> p.section(Kind.RESEED)).orElse(Map.of());
    return new ReseedAdvice(values.getOrDefault(OPTION, ""), values.getOrDefault(PREREQUISITE, ""));
  }

  /** Returns a copy of the profile that carries this advice. */
  public ServerProfile addTo(ServerProfile profile) {
    return profile.withSection(Kind.RESEED, Map.of(OPTION, option, PREREQUISITE, prerequisite));
  }

  /** Returns a copy that names no table. */
  ReseedAdvice redacted() {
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
