package dev.mpp.node.mysql.statements;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Reads a server's own record that it was writable with its binary log disabled by an error (R18).
 * An instance belongs to one server's polls and is not thread-safe.
 */
public final class BinlogFailureReader {
  private static final String RECORD_SQL =
      """
      CONCAT(at, ' UTC') AS since FROM mpp.binlog_failure WHERE CAST(promotion AS BINARY) =
        (SELECT CONCAT('%s', MAX(epoch), '@', UNIX_TIMESTAMP(MAX(at)))
         FROM mpp.canary WHERE epoch > 0)\
      """;

  /** Marks a record whose server wrote nothing between the error and the fence. */
  private static final String IDLE_PREFIX = "idle ";

  private final boolean mariaDb;

  /** The result of the last read; absent before the first read and after a failed one. */
  private Optional<String> lastRead = Optional.empty();

  private String dismissed = "";

  BinlogFailureReader(boolean mariaDb) {
    this.mariaDb = mariaDb;
  }

  /**
   * Returns the time of the failure for display, or an empty string if no valid record shows
   * possible writes. Waits at most 200 ms for a lock.
   *
   * @return empty if MPP's tables are locked, missing or not accessible
   * @throws SQLException if the connection fails
   */
  public static Optional<String> read(Connection connection, boolean mariaDb) throws SQLException {
    return readRecord(connection, mariaDb, "");
  }

  private static Optional<String> readRecord(Connection connection, boolean mariaDb, String prefix)
      throws SQLException {
    String select =
        mariaDb
            ? "SET STATEMENT lock_wait_timeout = 0 FOR SELECT "
            : "SELECT /*+ MAX_EXECUTION_TIME(200) */ ";
    try {
      return Optional.of(
          Rows.text(Rows.queryRow(connection, select + RECORD_SQL.formatted(prefix)), "since"));
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /**
   * Returns whether a fenced writer may hold commits that no binary log contains (R37). A disabled
   * binary log counts unless a record proves that the server was idle, because the record follows
   * the fence, and the fault that disabled the log can prevent it.
   *
   * @throws SQLException if the connection fails
   */
  public static boolean mayHaveUnloggedWrites(Connection connection, Dialect dialect)
      throws SQLException {
    return !read(connection, dialect.mariaDb()).orElse("").isEmpty()
        || (isBinlogDisabledAfterError(connection, dialect)
            && readRecord(connection, dialect.mariaDb(), IDLE_PREFIX).orElse("").isEmpty());
  }

  private static boolean isBinlogDisabledAfterError(Connection connection, Dialect dialect)
      throws SQLException {
    try {
      return dialect.readBinlogStatus(connection, true).isEmpty()
          && Rows.isOn(Rows.queryRow(connection, "SELECT @@global.log_bin AS log_bin"), "log_bin");
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return false; // MPP's procedure is missing or not accessible.
    }
  }

  /**
   * Returns the time of the failure, or an empty string.
   *
   * @param mayHaveChanged whether to query a server that was last seen without a record
   */
  String poll(Connection connection, boolean mayHaveChanged) throws SQLException {
    if (mayHaveChanged || !lastRead.equals(Optional.of(""))) {
      lastRead = read(connection, mariaDb);
    }
    return lastRead.filter(since -> !since.equals(dismissed)).orElse("");
  }

  /** Stops reporting the current record, because an operator has declared the data correct. */
  void dismiss() {
    dismissed = lastRead.orElse("");
  }
}
