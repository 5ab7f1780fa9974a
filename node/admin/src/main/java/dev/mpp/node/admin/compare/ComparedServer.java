package dev.mpp.node.admin.compare;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A read-only session of a comparison. Each statement is its own transaction, so neither a snapshot
 * nor a metadata lock outlasts it. Methods block. One thread at a time.
 */
final class ComparedServer {
  /** The time limit of a read that blocks only DDL. It is below the session's read timeout. */
  static final Duration SNAPSHOT_READ_LIMIT = Duration.ofSeconds(50);

  /** Each attempt waits for one second. */
  static final int MAX_LOCK_ATTEMPTS = 60;

  private static final int MAX_LISTINGS = 5;

  /** A key with an invalid date must be usable as the limit of a range. */
  private static final String SETUP_SQL =
      "SET SESSION TRANSACTION READ ONLY;"
          + " SET SESSION sql_mode = 'ALLOW_INVALID_DATES', lock_wait_timeout = 1";

  private static final String TABLES_QUERY =
      """
      SELECT TABLE_SCHEMA, TABLE_NAME, ENGINE FROM information_schema.TABLES
      WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND CAST(TABLE_SCHEMA AS BINARY)
        NOT IN ('information_schema', 'performance_schema', 'sys', 'mysql', 'mpp', '%s')"""
          .formatted(IncompleteCopyMarker.SCHEMA);

  /** A failure that concerns one table. The session remains usable. */
  static final class TableException extends IOException {
    private static final long serialVersionUID = 1;

    private final int errorCode;

    /**
     * @param errorCode the server's error, or 0
     */
    TableException(String message, int errorCode) {
      super(message);
      this.errorCode = errorCode;
    }

    int errorCode() {
      return errorCode;
    }

    boolean isTimeout() {
      return ServerError.QUERY_TIMEOUT.matches(errorCode);
    }
  }

  private final ServerSession session;

  ComparedServer(ServerSession session) throws IOException {
    this.session = session;
    // Other accounts do not see every table, which would then seem to be equal.
    if (!session.query(connection -> Privileges.currentUserHasAny(connection, "SELECT"))) {
      throw new IOException(session.address() + ": the --admin account needs SELECT ON *.*");
    }
    session.execute(connection -> Rows.query(connection, SETUP_SQL));
  }

  ServerSession session() {
    return session;
  }

  ServerAddress address() {
    return session.address();
  }

  /**
   * Returns the engine of each of the application's tables. Opens no table. MariaDB shows no engine
   * for a table that is damaged, or locked by DDL.
   */
  Map<TableName, String> listTables() throws IOException {
    for (int listing = 1; ; listing++) {
      Map<TableName, String> engines = new HashMap<>();
      for (Map<String, String> row : query(TABLES_QUERY).getFirst()) {
        engines.put(
            new TableName(Rows.text(row, "TABLE_SCHEMA"), Rows.text(row, "TABLE_NAME")),
            Rows.text(row, "ENGINE"));
      }
      if (!engines.containsValue("") || listing == MAX_LISTINGS) {
        return engines;
      }
    }
  }

  /**
   * Reads committed rows.
   *
   * @param select a query without its first word
   */
  List<Map<String, String>> select(String select, Duration limit) throws IOException {
    return query(withTimeLimit(select, limit)).getFirst();
  }

  /** Like {@link #select}, but also sees the changes of transactions that have not committed. */
  List<Map<String, String>> selectUncommitted(String select, Duration limit) throws IOException {
    return query(
            "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; " + withTimeLimit(select, limit))
        .getFirst();
  }

  private String withTimeLimit(String select, Duration limit) {
    return session
            .dialect()
            .choose(
                "SET STATEMENT max_statement_time = " + limit.toSeconds() + " FOR SELECT ",
                "SELECT /*+ MAX_EXECUTION_TIME(" + limit.toMillis() + ") */ ")
        + select;
  }

  /**
   * Runs statements, and waits for a locked table.
   *
   * @throws TableException if the server answers with an error
   */
  List<List<Map<String, String>>> query(String sql) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return Rows.query(session.connection(), sql);
      } catch (SQLException e) {
        if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL
            && !ServerError.QUERY_TIMEOUT.matches(e)) {
          throw session.wrapFailure(e);
        }
        if (!ServerError.LOCK_WAIT_TIMEOUT.matches(e) || attempt == MAX_LOCK_ATTEMPTS) {
          throw new TableException(address() + ": " + e.getMessage(), e.getErrorCode());
        }
      }
    }
  }
}
