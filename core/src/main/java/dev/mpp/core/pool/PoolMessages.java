package dev.mpp.core.pool;

import dev.mpp.core.model.ServerType;

/**
 * The status messages of a pool. Scripts and dashboards have read them since 2007, so the wording
 * of the numbered messages (M1 and so on, see BEHAVIOUR.md) is fixed.
 */
final class PoolMessages {
  static final String INSTATED = "PRIMARY instatement to ACTIVE complete."; // M1
  static final String TAKEOVER = "FAILOVER: Taking over ACTIVE state."; // M2
  static final String READY_TO_RELINQUISH = "Ready to relinquish ACTIVE state to PRIMARY."; // M3
  static final String RELINQUISH = "Relinquishing ACTIVE state to PRIMARY."; // M4
  static final String WAITING_FOR_SECONDARY =
      "Waiting for SECONDARY to stand down before instatement to ACTIVE."; // M5
  static final String RECOVERED = "Manual Recovery Initiated."; // M8
  static final String REINSTATED = "PRIMARY Manually reinstated as ACTIVE."; // M9
  static final String HOSTILE = "Hostile takeover for ACTIVE reinstatement initiated."; // M11
  static final String ADOPTED = "Adopted as ACTIVE: the server was already writable.";
  static final String PINNED = "Made ACTIVE by an operator's override.";
  static final String SWITCHED = "Made ACTIVE by an operator's switchover.";
  static final String YIELDED = "Standing down for a server that an operator makes ACTIVE.";
  static final String HELD_BY_OVERRIDE = "Held by an operator's override.";
  static final String OVERRIDE_LIFTED = "The operator's override was removed.";

  private static final String RECOVERING_PREFIX = "(recovering) ";

  private PoolMessages() {}

  /**
   * Returns the status message for a failed server that responds again (M6 or M7 in BEHAVIOUR.md).
   *
   * @param autoRecovery whether recovery is automatic, in which case the message does not ask for
   *     manual intervention
   */
  static String reportingRecovery(ServerType type, boolean autoRecovery) {
    return (type == ServerType.PRIMARY ? "FAILED PRIMARY" : "FAILED")
        + " server is reporting recovery. "
        + (autoRecovery
            ? "Waiting for hold-down and proof of clean data."
            : "Manual intervention required.");
  }

  /** Returns message M14. */
  static String automaticRecovery(String proof) {
    return "Automatic recovery: " + proof + (proof.endsWith(".") ? "" : ".");
  }

  /**
   * Returns the message with exactly one "(recovering)" prefix if {@code recovering} is true, and
   * otherwise without it. An empty message stays empty.
   */
  static String withRecoveringPrefix(boolean recovering, String message) {
    String unprefixed = stripPrefix(message);
    return recovering && !unprefixed.isEmpty() ? RECOVERING_PREFIX + unprefixed : unprefixed;
  }

  /**
   * Returns the message for a poll that ends a series of failures and has nothing new to report:
   * the previous message with the prefix. An already prefixed message is cleared, because a state
   * change raised the failure count after it (T4).
   */
  static String carryOverAfterRecovery(String previousMessage) {
    return previousMessage.startsWith(RECOVERING_PREFIX)
        ? ""
        : withRecoveringPrefix(true, previousMessage);
  }

  /** Returns whether {@code text} equals {@code message}, ignoring the prefix. */
  static boolean matches(String text, String message) {
    return stripPrefix(text).equals(message);
  }

  /** Returns the message without the prefix that marks a recovering server. */
  static String stripPrefix(String text) {
    return text.startsWith(RECOVERING_PREFIX) ? text.substring(RECOVERING_PREFIX.length()) : text;
  }
}
