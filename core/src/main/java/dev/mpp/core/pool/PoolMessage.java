package dev.mpp.core.pool;

import dev.mpp.core.model.ServerType;
import java.util.List;

/**
 * A server's status message, or the reason for its pending promotion or fence. The pool rules
 * decide by the kind, never by the text. The numbered messages (M1 and so on) also have a fixed
 * wording from 2007, for the compatible HTTP API and the pool simulator.
 *
 * @param text the message without the "(recovering)" prefix, for display only
 * @param recovering whether the message dates from the poll that ended a series of failures
 */
public record PoolMessage(Kind kind, String text, boolean recovering) {
  public static final PoolMessage NONE = of("");

  /** The step of the pool's state machine that a message reports. */
  public enum Kind {
    INSTATED(
        "Promoted as the pool's preferred server.",
        "PRIMARY instatement to ACTIVE complete."), // M1
    TAKEOVER(
        "Promoted because the preferred server is unavailable.",
        "FAILOVER: Taking over ACTIVE state."), // M2
    READY_TO_RELINQUISH(
        "Ready for a failback to the preferred server.",
        "Ready to relinquish ACTIVE state to PRIMARY."), // M3
    RELINQUISH(
        "Demoted for a failback to the preferred server.",
        "Relinquishing ACTIVE state to PRIMARY."), // M4
    WAITING_FOR_SECONDARY(
        "Waiting for a failback to this server.",
        "Waiting for SECONDARY to stand down before instatement to ACTIVE."), // M5
    RECOVERED("An operator cleared the FAILED state.", "Manual Recovery Initiated."), // M8
    REINSTATED(
        "Promoted by an operator's failback.", "PRIMARY Manually reinstated as ACTIVE."), // M9
    HOSTILE(
        "Promoted by an immediate failback.",
        "Hostile takeover for ACTIVE reinstatement initiated."), // M11
    ADOPTED("Adopted as ACTIVE: the server was already writable."),
    PINNED("Made ACTIVE by an operator's override."),
    SWITCHED("Made ACTIVE by an operator's switchover."),
    YIELDED("Standing down for a server that an operator makes ACTIVE."),
    HELD_BY_OVERRIDE("Held by an operator's override."),
    OVERRIDE_LIFTED("The operator's override was removed."),
    /** An error, a warning or other text that has no effect on later steps. */
    OTHER("");

    private final String text;
    private final String classicText;

    Kind(String text) {
      this(text, text);
    }

    Kind(String text, String classicText) {
      this.text = text;
      this.classicText = classicText;
    }

    PoolMessage message() {
      return new PoolMessage(this, text, false);
    }
  }

  /** Returns a message of the kind {@link Kind#OTHER}. */
  public static PoolMessage of(String text) {
    return new PoolMessage(Kind.OTHER, text, false);
  }

  /**
   * Returns the message for a failed server that responds again (M6 or M7).
   *
   * @param autoRecovery whether recovery is automatic, in which case the message does not ask for
   *     manual intervention
   */
  static PoolMessage reportingRecovery(ServerType type, boolean autoRecovery) {
    return of(
        (type == ServerType.PRIMARY ? "The preferred server" : "The server")
            + " responds again, and stays FAILED until "
            + (autoRecovery
                ? "its hold-down ends and its data is verified."
                : "an operator runs mpp recover."));
  }

  /**
   * Translates the numbered messages within a text into their wording from 2007. A message is also
   * recognized without its final period.
   */
  public static String toClassicWording(String text) {
    String result = text;
    for (Kind kind : Kind.values()) {
      result = replaceSentence(result, kind.text, kind.classicText);
    }
    for (ServerType type : List.of(ServerType.PRIMARY, ServerType.SECONDARY)) {
      String start =
          (type == ServerType.PRIMARY ? "FAILED PRIMARY" : "FAILED")
              + " server is reporting recovery. ";
      result =
          replaceSentence(
              result,
              reportingRecovery(type, true).text,
              start + "Waiting for hold-down and proof of clean data.");
      result =
          replaceSentence(
              result, reportingRecovery(type, false).text, start + "Manual intervention required.");
    }
    return result;
  }

  private static String replaceSentence(String text, String sentence, String replacement) {
    return sentence.equals(replacement)
        ? text
        : text.replace(
            sentence.substring(0, sentence.length() - 1),
            replacement.substring(0, replacement.length() - 1));
  }

  /** Returns message M14. */
  static PoolMessage automaticRecovery(String proof) {
    return of("Automatic recovery: " + proof + (proof.endsWith(".") ? "" : "."));
  }

  public boolean isEmpty() {
    return kind == Kind.OTHER && text.isEmpty();
  }

  /** Returns whether {@link #of} can restore the message from its displayed text. */
  public boolean isPlainText() {
    return kind == Kind.OTHER && !recovering;
  }

  /** Returns a copy with the flag replaced. An empty message stays empty. */
  PoolMessage withRecovering(boolean isRecovering) {
    return isEmpty() ? this : new PoolMessage(kind, text, isRecovering);
  }

  /**
   * Returns the message for a poll that ends a series of failures and has nothing new to report:
   * this message, marked as recovering. An already marked message is cleared, because a state
   * change raised the failure count after it (T4).
   */
  PoolMessage carryOverAfterRecovery() {
    return recovering ? NONE : withRecovering(true);
  }

  /** Returns the message as operators see it. */
  public String describe() {
    return recovering ? "(recovering) " + text : text;
  }
}
