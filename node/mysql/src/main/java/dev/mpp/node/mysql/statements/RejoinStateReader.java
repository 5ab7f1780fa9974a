package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/**
 * Reads what a rejoin has recorded on a server about differences from the ACTIVE server: {@code
 * mpp.revert_check} and {@code mpp.emptied_tables}. An instance belongs to one server's polls and
 * is not thread-safe.
 */
public final class RejoinStateReader {
  /**
   * Selects the row of {@code mpp.revert_check} that applies to this server. A copy has another
   * server ID, and a promotion makes the server's rows the reference.
   */
  public static final String VALID_CHECK =
      "server_id = @@global.server_id AND NOT EXISTS"
          + " (SELECT 1 FROM mpp.armed WHERE UNIX_TIMESTAMP(at) <> promotion)";

  private static final String STATE_COLUMNS =
      """
      (SELECT MAX(rows_differ) FROM mpp.revert_check WHERE %s) AS rows_differ,
      (SELECT GROUP_CONCAT(schema_name, '.', table_name SEPARATOR ', ') FROM mpp.emptied_tables
        WHERE server_id = @@global.server_id) AS emptied\
      """
          .formatted(VALID_CHECK);

  private static final int MAX_LIST_LENGTH = 200;

  /** The progress of the comparison that follows a revert. */
  public enum Comparison {
    NOT_NEEDED,
    PENDING,
    ROWS_DIFFER
  }

  /**
   * The records of one server.
   *
   * @param emptiedTables the MEMORY tables that lack rows, for display; empty if there are none
   */
  public record State(Comparison comparison, String emptiedTables) {
    static final State NONE = new State(Comparison.NOT_NEEDED, "");
  }

  private final boolean mariaDb;
  private volatile State state = State.NONE;
  private boolean needsRead = true;

  RejoinStateReader(boolean mariaDb) {
    this.mariaDb = mariaDb;
  }

  /** Reads the records, and waits at most 200 ms for a lock. An older schema has none. */
  public static State read(Connection connection, boolean mariaDb) throws SQLException {
    String select =
        mariaDb
            ? "SET STATEMENT lock_wait_timeout = 0 FOR SELECT "
            : "SELECT /*+ MAX_EXECUTION_TIME(200) */ ";
    Map<String, String> row =
        ServerError.UNPREPARED.defaultOnError(
            Map.of(), () -> Rows.queryRow(connection, select + STATE_COLUMNS));
    return new State(
        switch (Rows.text(row, "rows_differ")) {
          case "" -> Comparison.NOT_NEEDED;
          case "0" -> Comparison.PENDING;
          default -> Comparison.ROWS_DIFFER;
        },
        PlainText.sanitizeLine(Rows.text(row, "emptied"), MAX_LIST_LENGTH));
  }

  /**
   * Updates the state of a read-only server. Must follow the poll's read of the GTID position,
   * because a rejoin writes its records before it changes that position.
   *
   * @param fullPoll whether to read the records even if nothing suggests a change
   * @param stopped whether replication is stopped, as it is during a revert
   */
  void poll(Connection connection, boolean fullPoll, boolean stopped) throws SQLException {
    if (!needsRead && !fullPoll && !stopped) {
      return;
    }
    try {
      state = read(connection, mariaDb);
      needsRead = stopped || state.comparison() != Comparison.NOT_NEEDED;
    } catch (SQLException e) {
      needsRead = true;
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
    }
  }

  /** Forgets the state, because the records do not apply to a server that accepts writes. */
  void onWritable() {
    state = State.NONE;
    needsRead = true;
  }

  ReplicationIntegrity addRiskTo(ReplicationIntegrity integrity) {
    return switch (state.comparison()) {
      case NOT_NEEDED -> integrity;
      case PENDING ->
          integrity.withRisk(ConsistencyRisk.UNVERIFIED_REVERT, "the comparison is pending");
      case ROWS_DIFFER ->
          integrity.withRisk(ConsistencyRisk.REVERT_MISMATCH, "a comparison after a revert");
    };
  }

  /** Describes the emptied MEMORY tables and the remedy; empty if there are none. Thread-safe. */
  String describeEmptiedTables() {
    String tables = state.emptiedTables();
    return tables.isEmpty()
        ? ""
        : "a restart emptied its MEMORY tables, which now differ from the ACTIVE server's: "
            + tables
            + "; TRUNCATE and refill them on the ACTIVE server";
  }
}
