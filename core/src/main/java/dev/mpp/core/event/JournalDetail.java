package dev.mpp.core.event;

import dev.mpp.core.model.OperatorResult;
import java.util.List;
import java.util.Optional;

/**
 * Values that accompany a journal entry's message. They are joined with the message only for
 * output, so that no reader has to take the text apart.
 */
public sealed interface JournalDetail {
  /** The message stands alone. */
  record None() implements JournalDetail {}

  /** The fault code and runbook for the fault that the message describes. */
  record Runbook(String reference) implements JournalDetail {}

  /**
   * An event that this node did not see itself. The entry is dated at the event.
   *
   * @param ageNanos how long ago the event happened
   */
  record Reported(long ageNanos) implements JournalDetail {}

  /**
   * An operator command. The message is its output and may be empty.
   *
   * @param reason the operator's free text; may be empty
   * @param refused whether the command was refused for at least one target
   */
  record Command(String name, String reason, boolean refused) implements JournalDetail {
    public static Command accepted(String name, String reason) {
      return new Command(name, reason, false);
    }

    public static Command of(String name, String reason, List<OperatorResult> results) {
      return new Command(name, reason, !results.stream().allMatch(OperatorResult::isAccepted));
    }
  }

  /** Returns how long before its entry the event happened. */
  default long ageNanos() {
    return 0;
  }

  /** Returns the full text of an entry with this detail and the given message. */
  default String describe(String message) {
    return switch (this) {
      case None _, Reported _ -> message;
      case Runbook runbook -> message + " " + runbook.reference();
      case Command command ->
          command.reason()
              + (command.reason().isEmpty() || message.isEmpty() ? "" : " — ")
              + message;
    };
  }

  /** Returns a shorter text for event lists, or empty if they should show the full text. */
  default Optional<String> summarize(String message) {
    return switch (this) {
      case None _, Reported _ -> Optional.empty();
      case Runbook _ -> Optional.of(message);
      case Command command ->
          Optional.of(
              command.name()
                  + (command.refused() ? " (refused)" : "")
                  + (command.reason().isEmpty() ? "" : ": " + command.reason()));
    };
  }
}
