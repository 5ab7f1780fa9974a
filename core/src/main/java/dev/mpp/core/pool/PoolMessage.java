package dev.mpp.core.pool;

import dev.mpp.core.model.ServerType;

/**
 * A server's status message, or the reason for its pending promotion or fence. The pool rules
 * decide by the kind, never by the text. Scripts and dashboards have read the text since 2007, so
 * the wording of the numbered messages (M1 and so on) is fixed.
 *
 * @param text the message without the "(recovering)" prefix, for display only
 * @param recovering whether the message dates from the poll that ended a series of failures
 */
public record PoolMessage(Kind kind, String text, boolean recovering) {
  public static final PoolMessage NONE = of("");

  /** The step of the pool's state machine that a message reports. */
  public enum Kind {
    INSTATED("PRIMARY instatement to ACTIVE complete."), // M1
    TAKEOVER("FAILOVER: Taking over ACTIVE state."), // M2
    READY_TO_RELINQUISH("Ready to relinquish ACTIVE state to PRIMARY."), // M3
    RELINQUISH("Relinquishing ACTIVE state to PRIMARY."), // M4
    WAITING_FOR_SECONDARY(
        "Waiting for SECONDARY to stand down before instatement to ACTIVE."), // M5
    RECOVERED("Manual Recovery Initiated."), // M8
    REINSTATED("PRIMARY Manually reinstated as ACTIVE."), // M9
    HOSTILE("Hostile takeover for ACTIVE reinstatement initiated."), // M11
    ADOPTED("Adopted as ACTIVE: the server was already writable."),
    PINNED("Made ACTIVE by an operator's override."),
    SWITCHED("Made ACTIVE by an operator's switchover."),
    YIELDED("Standing down for a server that an operator makes ACTIVE."),
    HELD_BY_OVERRIDE("Held by an operator's override."),
    OVERRIDE_LIFTED("The operator's override was removed."),
    /** An error, a warning or other text that has no effect on later steps. */
    OTHER("");

    private final String text;

    Kind(String text) {
      this.text = text;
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
        (type == ServerType.PRIMARY ? "FAILED PRIMARY" : "FAILED")
            + " server is reporting recovery. "
            + (autoRecovery
                ? "Waiting for hold-down and proof of clean data."
                : "Manual intervention required."));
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
