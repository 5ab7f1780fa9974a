package dev.mpp.node.mysql.sql;

import java.util.List;
import java.util.Locale;

/**
 * Interprets the thread states of a stalled commit, as listed in the servers' manuals, and the
 * errors of a failed one.
 */
public final class CommitDiagnostics {
  /** Reported instead of a thread state when a heartbeat was not attempted. */
  public static final String NO_ACKING_REPLICA_MESSAGE =
      "skipped: the commit would wait for a semi-sync ACK, and no replica is"
          + " available to send one";

  /** The MariaDB and MySQL states of a session that waits for disk space. */
  public static final List<String> DISK_FULL_STATES =
      List.of("Waiting for someone to free space", "Waiting for disk space");

  /**
   * Appears in every description of a full disk from this class, regardless of the server's
   * wording.
   */
  public static final String DISK_FULL_MESSAGE = "the disk is full";

  private CommitDiagnostics() {}

  /**
   * Returns whether a process list state shows a wait for a semi-sync ACK, in MariaDB's or MySQL's
   * wording.
   */
  public static boolean isWaitingForAck(String state) {
    return state.toLowerCase(Locale.ROOT).contains("semi-sync ack");
  }

  /**
   * Returns whether the state is a wait for another session, which a promotion would kill. Examples
   * are {@code Waiting for backup lock} and {@code Waiting for table flush}.
   */
  public static boolean isWaitingForLock(String state) {
    return state.startsWith("Waiting for")
        && (state.endsWith("lock") || state.endsWith("table flush"));
  }

  /** Returns whether the state is a wait for one table, as caused by LOCK TABLES or DDL. */
  public static boolean isWaitingForTableLock(String state) {
    return state.equals("Waiting for table metadata lock")
        || state.equals("Waiting for table level lock");
  }

  /** Returns whether the state is that of a commit, in MariaDB's or MySQL's wording. */
  public static boolean isCommitting(String state) {
    return state.equals("Commit") || state.equals("waiting for handler commit");
  }

  /** Returns a process list state with its likely cause appended, if one is known. */
  public static String explainState(String state) {
    String meaning =
        switch (state) {
          case "" -> "the server reports no reason";
          case "Waiting for backup lock" -> "blocked by FLUSH TABLES WITH READ LOCK or a backup";
          case "Waiting for global read lock", "Waiting for commit lock" ->
              "blocked by FLUSH TABLES WITH READ LOCK";
          case String other when DISK_FULL_STATES.contains(other) -> DISK_FULL_MESSAGE;
          case "waiting for handler commit" ->
              "the server is not writing its binary log or data; check the error log for"
                  + " the cause, such as a full disk";
          case "Updating", "updating" ->
              "another transaction has locked the row, or disk writes are stalled";
          default -> "";
        };
    return state.isEmpty() || meaning.isEmpty() ? state + meaning : state + " (" + meaning + ")";
  }

  /**
   * Returns a message if heartbeats failed because the server is not prepared, otherwise an empty
   * string.
   */
  public static String describeMissingSetup(ServerCallException e) {
    return ServerError.UNPREPARED.matches(e.errorCode())
            || ServerError.NO_PROCEDURE.matches(e.errorCode())
        ? "heartbeats are unavailable, so MPP relies on the lag that the server"
            + " reports: run mpp mysql prepare for this server ("
            + e.getMessage()
            + ")"
        : "";
  }

  /** Describes the failure of a commit or of its diagnosis, pointing out a full disk. */
  public static String describeFailure(ServerCallException e) {
    return isDiskFull(e) ? DISK_FULL_MESSAGE + " (" + e.getMessage() + ")" : e.getMessage();
  }

  /** Describes a server's write error, pointing out a full disk or read-only file system. */
  public static String describeDiskError(String message) {
    return isDiskFull(message)
        ? DISK_FULL_MESSAGE + " (" + message + ")"
        : message.contains("Read-only file system")
            ? "its file system is read-only (" + message + ")"
            : message;
  }

  /**
   * Returns whether the error is ER_DISK_FULL or ER_RECORD_FILE_FULL, or its message indicates
   * ENOSPC.
   */
  public static boolean isDiskFull(ServerCallException e) {
    return e.errorCode() == 1021 || e.errorCode() == 1114 || isDiskFull(e.getMessage());
  }

  /** Returns whether a server error message indicates a lack of disk space. */
  private static boolean isDiskFull(String text) {
    return text.contains("No space left")
        || text.contains("No more room")
        || text.contains("rrcode: 28")
        || text.contains("error 28")
        || text.contains("could not allocate temporary tablespace");
  }
}
