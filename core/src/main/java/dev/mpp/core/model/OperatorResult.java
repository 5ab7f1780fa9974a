package dev.mpp.core.model;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The result of an operator command for one of its targets. Each text is a single line without a
 * final period.
 */
public sealed interface OperatorResult {

  /** The command has completed, or the requested state already existed. */
  record Done(String message) implements OperatorResult {}

  /** The operation has started and continues in the background. */
  record Started(String message) implements OperatorResult {}

  /**
   * The change is proposed to the lease store, and is complete when it is committed.
   *
   * @param proposal for the journal, which is written before the commit
   * @param confirmation for the operator, who receives it only after the commit
   */
  record Proposed(String proposal, String confirmation) implements OperatorResult {}

  /**
   * The operation avoids split brain only by a fact that MPP cannot verify, and that the operator
   * confirms.
   *
   * @param fact a clause, such as "the server is powered off"
   */
  record Assumption(String fact) implements OperatorResult {}

  /**
   * The command was refused and changed nothing.
   *
   * @param remedy what the operator can do; may be empty
   */
  record Refused(String reason, Remedy remedy) implements OperatorResult {
    public Refused(String reason, String remedy) {
      this(reason, Remedy.of(remedy));
    }
  }

  static OperatorResult done(String message) {
    return new Done(message);
  }

  /** Returns the result of a request that was accepted but has not yet completed. */
  static OperatorResult started(String message) {
    return new Started(message);
  }

  static OperatorResult refused(String reason) {
    return new Refused(reason, "");
  }

  static OperatorResult refused(String reason, String remedy) {
    return new Refused(reason, remedy);
  }

  static OperatorResult refused(String reason, Remedy remedy) {
    return new Refused(reason, remedy);
  }

  /** Returns whether the command has completed or started. */
  default boolean isAccepted() {
    return !(this instanceof Refused);
  }

  /** Returns whether there is at least one result and all results are refusals. */
  static boolean noneAccepted(List<OperatorResult> results) {
    return !results.isEmpty() && results.stream().noneMatch(OperatorResult::isAccepted);
  }

  /** Formats the result as {@code OK: …} or {@code ERROR: …} for the journal. */
  default String toLine() {
    return (isAccepted() ? "OK: " : "ERROR: ") + describe();
  }

  /** Returns the message or, for a refusal, the reason followed by the remedy. */
  default String describe() {
    return switch (this) {
      case Done done -> done.message();
      case Started started -> started.message();
      case Proposed proposed -> proposed.proposal();
      case Assumption assumption -> "this causes split brain unless " + assumption.fact();
      case Refused refused ->
          refused.remedy().isEmpty()
              ? refused.reason()
              : refused.reason() + "; " + refused.remedy();
    };
  }

  /** Formats the results with {@link #toLine}, one per line. */
  static String toLines(List<OperatorResult> results) {
    return results.stream().map(OperatorResult::toLine).collect(Collectors.joining("\n"));
  }
}
