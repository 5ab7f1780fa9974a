package dev.mpp.core.model;

/**
 * The reason why some or all of a server's commits do not reach its replicas unchanged.
 *
 * @param settings for {@link Kind#FILTERED}, the filters as {@code name=value}; otherwise empty.
 *     For display only
 */
public record BinlogProblem(Kind kind, String settings) {
  /** The classification on which decisions are based. */
  public enum Kind {
    /** The server stopped writing its binary log after an error, such as a full disk. */
    DISABLED_AFTER_ERROR,
    LOG_BIN_OFF,
    GTID_MODE_OFF,
    /** {@code binlog_do_db} or {@code binlog_ignore_db} excludes schemas. */
    FILTERED,
    STATEMENT_FORMAT,
    /** A problem reported by a newer version of MPP. */
    OTHER
  }

  /** Returns a problem that its kind describes completely. */
  public static BinlogProblem of(Kind kind) {
    return new BinlogProblem(kind, "");
  }

  /** Returns the problem caused by the given binary log filters. */
  public static BinlogProblem filtered(String settings) {
    return new BinlogProblem(Kind.FILTERED, settings);
  }

  /** Returns whether none of the server's commits can be replicated. */
  public boolean affectsAllCommits() {
    return switch (kind) {
      case DISABLED_AFTER_ERROR, LOG_BIN_OFF, GTID_MODE_OFF -> true;
      case FILTERED, STATEMENT_FORMAT, OTHER -> false;
    };
  }

  /** Names the setting or event in a few words. */
  public String cause() {
    return switch (kind) {
      case DISABLED_AFTER_ERROR -> "disabled after an error";
      case LOG_BIN_OFF -> "log_bin=OFF";
      case GTID_MODE_OFF -> "gtid_mode is off";
      case FILTERED -> settings;
      case STATEMENT_FORMAT -> "binlog_format=STATEMENT";
      case OTHER -> "reported by a newer version of MPP";
    };
  }

  /** Returns what the operator must do on the server. */
  public String remedy() {
    return switch (kind) {
      case DISABLED_AFTER_ERROR -> "restart that server";
      case LOG_BIN_OFF -> "restart that server with log_bin";
      case GTID_MODE_OFF -> "set gtid_mode=ON";
      case FILTERED -> "restart that server without the filter";
      case STATEMENT_FORMAT -> "set binlog_format=ROW";
      case OTHER -> "run mpp status at that server's site";
    };
  }

  /**
   * Returns the cause for a status message, with its remedy or effect where that is not obvious.
   */
  public String describe() {
    return switch (kind) {
      case DISABLED_AFTER_ERROR, LOG_BIN_OFF, GTID_MODE_OFF, OTHER -> cause() + ": " + remedy();
      case FILTERED -> cause();
      case STATEMENT_FORMAT -> cause() + ": non-deterministic values such as UUID()";
    };
  }
}
