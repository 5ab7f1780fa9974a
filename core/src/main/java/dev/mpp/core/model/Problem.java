package dev.mpp.core.model;

import dev.mpp.core.text.PlainText;
import java.util.List;
import java.util.stream.Stream;

/**
 * Something that is wrong, and what to do about it. Decisions use the code, never the text. The
 * parts stay separate until a screen or a notification shows them. Immutable.
 *
 * @param description the condition, as one clause without a final period
 * @param details the cause and the consequences, one fact per entry; empty entries are omitted
 */
public record Problem(FaultCode code, String description, List<String> details, Remedy remedy) {
  private static final int MAX_TEXT_LENGTH = 800;

  public Problem {
    details = details.stream().filter(detail -> !detail.isEmpty()).toList();
  }

  /** Creates a problem without details. */
  public Problem(FaultCode code, String description, Remedy remedy) {
    this(code, description, List.of(), remedy);
  }

  public Problem withRemedy(Remedy other) {
    return new Problem(code, description, details, other);
  }

  /** Returns a copy with each text cut to 800 characters, because a peer may send longer ones. */
  public Problem truncated() {
    return new Problem(
        code,
        truncate(description),
        details.stream().map(Problem::truncate).toList(),
        remedy.truncated());
  }

  static String truncate(String text) {
    return PlainText.truncate(text, MAX_TEXT_LENGTH);
  }

  /** Returns the description followed by the details. */
  public List<String> clauses() {
    return Stream.concat(Stream.of(description), details.stream()).toList();
  }

  /** Returns the description and the details in one line. */
  public String describe() {
    return String.join("; ", clauses());
  }

  /** Like {@link #describe()}, followed by the remedy. */
  public String describe(CommandContext context) {
    return describe() + (remedy.isEmpty() ? "" : " -> " + context.toLine(remedy));
  }
}
