package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Calls the procedures through which MPP changes a server. The prepare SQL installs them, each
 * permitting one operation, so that MPP's account only needs to execute them.
 */
public final class StoredProcedures {

  private StoredProcedures() {}

  /**
   * Runs a statement on the {@code mpp} schema and returns all result sets.
   *
   * @param callSql {@code CALL mpp.…} or another statement that reports its outcome in its result
   *     or as an error
   * @throws SQLException on failure; includes the remedy if the server is not prepared
   */
  public static List<List<Map<String, String>>> call(
      Connection connection, String callSql, Object... parameters) throws SQLException {
    try {
      return Rows.query(connection, callSql, parameters);
    } catch (SQLException e) {
      throw ServerError.NO_PROCEDURE_OR_SCHEMA.matches(e) || ServerError.UNPREPARED.matches(e)
          ? new SQLException(
              e.getMessage() + ": run mpp mysql prepare for this server",
              e.getSQLState(),
              e.getErrorCode(),
              e)
          : e;
    }
  }

  /** Like {@link #call}, but returns only the first row. */
  public static Map<String, String> callForRow(
      Connection connection, String callSql, Object... parameters) throws SQLException {
    return Rows.firstRowOfResults(call(connection, callSql, parameters));
  }

  /**
   * Controls the server's replication I/O and applier threads.
   *
   * @param action an action that {@code mpp.control_replication} accepts
   */
  public static void controlReplication(Connection connection, String action) throws SQLException {
    call(connection, "CALL mpp.control_replication(?)", action);
  }

  /**
   * Runs the statement, and falls back to the procedure call only if access is denied. This also
   * works on an unprepared server.
   */
  public static List<List<Map<String, String>>> queryOrCall(
      Connection connection, String statement, String callSql) throws SQLException {
    try {
      return Rows.query(connection, statement);
    } catch (SQLException e) {
      if (!ServerError.DENIED.matches(e)) {
        throw e;
      }
      try {
        return Rows.query(connection, callSql);
      } catch (SQLException callFailure) {
        throw ServerError.NO_PROCEDURE_OR_SCHEMA.matches(callFailure) ? e : callFailure;
      }
    }
  }

  /**
   * Returns the names of the procedures that this account may call, which is cheaper than trying
   * them on every poll.
   */
  public static Set<String> listCallable(Connection connection) throws SQLException {
    String sql =
        "SELECT ROUTINE_NAME AS name FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'";
    return Set.copyOf(Rows.queryColumn(connection, sql));
  }

  /** Kills the sessions and returns how many of them still existed. */
  public static long killSessions(Connection connection, Collection<Long> sessionIds)
      throws SQLException {
    String ids = sessionIds.stream().map(String::valueOf).collect(Collectors.joining(","));
    return ids.isEmpty()
        ? 0
        : Rows.number(callForRow(connection, "CALL mpp.kill_sessions(?)", ids), "killed");
  }

  /**
   * Kills the session that holds one of MPP's named locks, and the sessions of its user that wait
   * for a named lock. Spares MPP, administrators who run an MPP command, and commits that wait for
   * a semi-sync ACK.
   *
   * @return the killed holder as {@code user@host}; empty if none was killed, or if the procedure
   *     is missing or not accessible
   */
  public static String evictLockHolder(Connection connection, String lock) throws SQLException {
    return ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
        "", () -> Rows.queryValue(connection, "CALL mpp.evict_lock_holder(?)", lock));
  }

  /**
   * Removes the {@code SET PERSIST} values that would make a MySQL server start writable.
   *
   * @return the names of the variables; none if the schema lacks the procedure
   */
  public static List<String> resetPersistedReadOnly(Connection connection) throws SQLException {
    return ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
        List.of(), () -> Rows.queryColumn(connection, "CALL mpp.reset_persisted_read_only()"));
  }

  /**
   * Returns whether MPP has ever had an ACTIVE server with this data. Until then a server must
   * resume its role by itself after a restart.
   */
  public static boolean hasBeenManaged(Connection connection) throws SQLException {
    return ServerError.UNPREPARED.defaultOnError(
        false, () -> Rows.exists(connection, "SELECT 1 FROM mpp.canary WHERE epoch > 0 LIMIT 1"));
  }

  /**
   * Returns whether the server's process started before the last promotion or adoption of any
   * server. This compares the servers' wall clocks, so it may affect only diagnostics.
   */
  public static boolean hasRunSinceLastPromotion(Connection connection, boolean mariaDb)
      throws SQLException {
    String query =
        """
        SELECT 1 FROM mpp.canary c, %s.global_status s
        WHERE c.epoch > 0 AND s.VARIABLE_NAME = 'Uptime'
          AND UNIX_TIMESTAMP(c.at) >= UNIX_TIMESTAMP() - s.VARIABLE_VALUE LIMIT 1\
        """
            .formatted(mariaDb ? "information_schema" : "performance_schema");
    return ServerError.UNPREPARED.defaultOnError(false, () -> Rows.exists(connection, query));
  }

  /**
   * Commits those of the heartbeats that the server lacks, in the given order.
   *
   * @return the reason why the server refused a GTID, or an empty string
   */
  public static String repeatHeartbeats(Connection connection, List<String> gtids)
      throws SQLException {
    for (String gtid : gtids) {
      String problem =
          Rows.text(callForRow(connection, "CALL mpp.repeat_heartbeat(?)", gtid), "verdict");
      if (!problem.isEmpty()) {
        return problem;
      }
    }
    return "";
  }
}
