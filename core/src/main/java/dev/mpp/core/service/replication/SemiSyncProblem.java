package dev.mpp.core.service.replication;

/**
 * A reason why the current semi-sync replica cannot be in the in-sync set.
 *
 * @param kind the cause, on which decisions are based
 * @param message the explanation for the journal
 */
record SemiSyncProblem(Kind kind, String message) {
  static final SemiSyncProblem NONE = Kind.NONE.withMessage("");
  static final SemiSyncProblem IS_DISABLED = Kind.DISABLED.withMessage("semi-sync is disabled");
  static final SemiSyncProblem WAS_DISABLED = Kind.DISABLED.withMessage("semi-sync was disabled");
  static final SemiSyncProblem NOT_REQUIRED =
      Kind.NOT_REQUIRED.withMessage("a semi-sync replica is no longer required");
  static final SemiSyncProblem NO_CANDIDATE =
      Kind.NO_CANDIDATE.withMessage("there is no semi-sync replica");
  static final SemiSyncProblem REPLACED =
      Kind.REPLACED.withMessage("another server is now the semi-sync replica");
  static final SemiSyncProblem COMMITS_STALLED =
      Kind.COMMITS_STALLED.withMessage("commits are blocked waiting for a semi-sync ACK");
  static final SemiSyncProblem EXTRA_CLIENT =
      Kind.EXTRA_CLIENT.withMessage("an unexpected replica may be sending semi-sync ACKs");
  static final SemiSyncProblem RELAY_LOG_RESET =
      Kind.RELAY_LOG_RESET.withMessage(
          "the replica or its replication was restarted, so unapplied relay log events"
              + " may be lost");

  /** The causes. Repeated failures of the same kind share one back-off. */
  public enum Kind {
    NONE,
    CONSISTENCY_RISK,
    COMMITS_STALLED,
    WRONG_SOURCE,
    RELAY_LOG_RESET,
    FELL_BACK_TO_ASYNC,
    SETTINGS_CHANGED,
    BINARY_LOG_INCOMPLETE,
    NO_REPLICA_CONNECTED,
    IO_THREAD_STOPPED,
    REPLICA_DOWN,
    NOT_REPLICATING,
    ACK_CONNECTION_LOST,
    ACKS_ON_EVERY_CONNECTION,
    NO_CANDIDATE,
    UNKNOWN_REPLICA_ACKS,
    REPLACED,
    EXTRA_CLIENT,
    DISABLED,
    NOT_REQUIRED;

    SemiSyncProblem withMessage(String message) {
      return new SemiSyncProblem(this, message);
    }
  }

  /** Returns whether this value represents the absence of a problem. */
  boolean isNone() {
    return kind == Kind.NONE;
  }
}
