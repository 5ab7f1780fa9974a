package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The SQL differences between the supported flavors: MariaDB 10.11 or newer, and MySQL 8.0.26 or
 * later, including 8.4 and 9. Callers keep both variants of a statement side by side and select one
 * with {@link #choose}.
 *
 * @param name the flavor's name in messages
 */
public record Dialect(String name, boolean mariaDb) {
  private static final Dialect MARIADB = new Dialect("MariaDB", true);
  private static final Dialect MYSQL = new Dialect("MySQL", false);

  /**
   * Names no variable, because MariaDB 10.11 has only {@code tx_isolation} and {@code
   * tx_read_only}, which later releases deprecate.
   */
  private static final String MARIADB_TRANSACTION_MODE_SQL =
      "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ WRITE";

  /**
   * Returns the dialect for a server version. An untested series gets a dialect too, because MPP
   * must be able to poll and fence a server that was upgraded.
   *
   * @param version as in the server's greeting: {@code 8.0.33}, {@code 11.4.5-MariaDB-log}, {@code
   *     5.5.5-10.11.6-MariaDB}
   * @throws ServerCallException if the version is too old
   */
  public static Dialect forVersion(String version) throws ServerCallException {
    ServerVersion parsed = ServerVersion.parse(version);
    boolean mariaDb = parsed.mariaDb();
    if (parsed.isTooOld()) {
      throw new ServerCallException(
          ServerCallException.Kind.SQL,
          PollFailure.UNSUPPORTED,
          "%s %s is not supported: MPP needs MySQL 8.0.26 or newer, or MariaDB 10.11 or newer"
              .formatted(mariaDb ? "MariaDB" : "MySQL", version));
    }
    return of(mariaDb);
  }

  /** Returns the MariaDB dialect if {@code mariaDb} is true, otherwise the MySQL dialect. */
  public static Dialect of(boolean mariaDb) {
    return mariaDb ? MARIADB : MYSQL;
  }

  /** Returns the argument that applies to this server flavor. */
  public String choose(String forMariaDb, String forMySql) {
    return mariaDb ? forMariaDb : forMySql;
  }

  /**
   * Returns the statements that set the session variables on which MPP relies, overriding the
   * server's global defaults. The dead-man switch sets its own variables in dead-man/session.sql.
   * {@code min_examined_row_limit} keeps the session out of the slow query log, which every poll
   * would enter under {@code log_queries_not_using_indexes}. MySQL requires a privilege for that
   * variable, so {@code mpp.show_status} and {@code mpp.describe_server} set it there. {@code
   * lc_messages} matters where only an error's text names a missing privilege or a full disk. The
   * caller may append assignments, each preceded by a comma.
   */
  public String sessionSetupSql() {
    return choose(MARIADB_TRANSACTION_MODE_SQL + "; ", "") + sessionVariablesSql();
  }

  /**
   * Like {@link #sessionSetupSql}, for the {@code --init-command} of a client program. The
   * assignments come first, because a client may report only the first statement's error.
   *
   * @param moreAssignments further assignments, each preceded by a comma
   */
  public String initCommandSql(String moreAssignments) {
    return sessionVariablesSql()
        + moreAssignments
        + choose("; " + MARIADB_TRANSACTION_MODE_SQL, "");
  }

  private String sessionVariablesSql() {
    return "SET SESSION wait_timeout = 31536000, lock_wait_timeout = 31536000,"
        + " time_zone = '+00:00', autocommit = 1, completion_type = 0,"
        + " sql_select_limit = 18446744073709551615, sql_big_selects = 1,"
        + " sql_safe_updates = 0, group_concat_max_len = 1048576, lc_messages = 'en_US'"
        + choose(
            // An account that can read MPP's tables can also reference them in a foreign key.
            ", foreign_key_checks = 0, max_statement_time = 0,"
                + " min_examined_row_limit = 4294967295",
            ", max_execution_time = 0, transaction_read_only = 0, transaction_isolation ="
                + " 'REPEATABLE-READ'")
        + ", sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'";
  }

  /** Returns the variable that fences the server. Setting MySQL's also sets {@code read_only}. */
  public String readOnlyVariable() {
    return choose("read_only", "super_read_only");
  }

  /** Returns an SQL expression whose value is {@link ReadOnlyFlag#ON} if no client can write. */
  public String readOnlyExpression() {
    return choose("@@global.read_only", "IF(@@global.super_read_only, @@global.read_only, 0)");
  }

  /**
   * Returns an SQL expression for all executed transactions of any origin. On MariaDB it includes
   * those applied without logging ({@code log_slave_updates=OFF}) or inherited from a reseed.
   */
  public String executedGtidsExpression() {
    return choose(
        "CONCAT_WS(',', NULLIF(@@global.gtid_binlog_state, ''), NULLIF(@@global.gtid_slave_pos,"
            + " ''))",
        "@@global.gtid_executed");
  }

  /** Evaluates {@link #executedGtidsExpression} on the server. */
  public GtidSet readExecutedGtids(Connection connection) throws SQLException {
    return GtidSet.parse(Rows.queryValue(connection, "SELECT " + executedGtidsExpression()));
  }

  /** Waits until the GTIDs are applied. Returns false on timeout. */
  public boolean awaitGtids(Connection connection, String gtids, double timeoutSeconds)
      throws SQLException {
    String waitFunction = choose("MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET");
    return Rows.queryValue(connection, "SELECT " + waitFunction + "(?, ?)", gtids, timeoutSeconds)
        .equals("0");
  }

  /** Returns whether the server locks the current account after repeated failed logins. */
  public boolean hasAccountLockout(Connection connection) throws SQLException {
    // MariaDB has one limit for all accounts, whose default is effectively infinite.
    return mariaDb
        ? Rows.queryValue(connection, "SELECT @@global.max_password_errors < 1000").equals("1")
        : Rows.queryValue(connection, "SHOW CREATE USER CURRENT_USER()")
            .matches("(?s).* FAILED_LOGIN_ATTEMPTS [1-9].*");
  }

  /**
   * Reads the binary log's current file, position and filters.
   *
   * @param canCallShowStatus whether the account may call {@code mpp.show_status}
   */
  public Map<String, String> readBinlogStatus(Connection connection, boolean canCallShowStatus)
      throws SQLException {
    if (mariaDb) {
      return Rows.queryRow(
          connection, canCallShowStatus ? "CALL mpp.show_status('log')" : "SHOW BINLOG STATUS");
    }
    // MySQL 8.4 supports only the new statement name.
    return ServerError.UNKNOWN_STATEMENT.fallbackOnError(
        () -> Rows.queryRow(connection, "SHOW MASTER STATUS"),
        () -> Rows.queryRow(connection, "SHOW BINARY LOG STATUS"));
  }

  /** Returns whether MySQL's clone plugin is active. */
  public static boolean hasClonePlugin(Connection connection) throws SQLException {
    String plugin =
        "SELECT PLUGIN_STATUS AS status FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'clone'";
    return Rows.queryValue(connection, plugin).equals("ACTIVE");
  }

  /**
   * Returns the {@code SET PERSIST} values, which override the option file at startup. Empty on
   * MariaDB or if access is denied.
   */
  public Map<String, String> readPersistedVariables(Connection connection) throws SQLException {
    String sql =
        "SELECT VARIABLE_NAME AS name, VARIABLE_VALUE AS value FROM performance_schema.persisted_variables";
    List<Map<String, String>> rows =
        mariaDb
            ? List.of()
            : ServerError.DENIED.defaultOnError(List.of(), () -> Rows.queryRows(connection, sql));
    Map<String, String> variables = new HashMap<>();
    rows.forEach(row -> variables.put(Rows.text(row, "name"), Rows.text(row, "value")));
    return variables;
  }

  /** Returns the statement that starts replication, for use in messages. */
  public String startReplicaStatement() {
    return choose("START SLAVE", "START REPLICA");
  }
}
