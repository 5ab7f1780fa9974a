package dev.mpp.node.admin.rejoin;

/** The steps of a {@link Rejoin}, in the order in which they run. A rejoin may skip steps. */
public enum RejoinStep {
  /** Completes a reset of MariaDB's binary log that a crash has interrupted. */
  RESUME,
  /** Compares the GTID sets of the server and the ACTIVE server. */
  COMPARE,
  /** Deletes a relay log that holds transactions which the ACTIVE server lacks. */
  DISCARD_RELAY_LOG,
  /** Reads the errant transactions, and determines whether they can be reverted. */
  PLAN,
  /** Saves the errant transactions in a file. */
  EXPORT,
  /** Archives the binary logs that point-in-time recovery needs. */
  ARCHIVE,
  /** Checks that the repair is still allowed, and records what it will discard. */
  JOURNAL,
  /** Changes the server's data or GTID state, and deletes its binary logs. */
  REPAIR,
  /** Compares the reverted rows with the ACTIVE server's. */
  VERIFY
}
