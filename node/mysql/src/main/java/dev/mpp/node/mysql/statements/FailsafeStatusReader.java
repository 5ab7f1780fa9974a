package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.FailsafeStatus;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/**
 * Reads the state of failsafe mode as part of a poll. A server that is known to have failsafe mode
 * off is not queried. Not thread-safe, except for {@link #onChanged}.
 */
final class FailsafeStatusReader {
  private static final String COLUMNS =
      " permit_from <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < permit_from + INTERVAL"
          + " permit_micros MICROSECOND AS valid FROM mpp.failsafe";

  private final String query;
  private volatile long changeCount = 1;

  /** The value of {@link #changeCount} before the last successful query. */
  private long changeCountAtLastRead;

  private boolean enabled;
  private boolean permitValid;

  FailsafeStatusReader(Dialect dialect) {
    // A locked table must not fail the poll.
    query =
        dialect.choose(
                "SET STATEMENT lock_wait_timeout = 0 FOR SELECT",
                "SELECT /*+ MAX_EXECUTION_TIME(200) */")
            + COLUMNS;
  }

  /** Makes the next poll query the server, because failsafe mode may have been enabled. */
  synchronized void onChanged() {
    changeCount++;
  }

  /**
   * Returns the status that belongs to the other results of a poll.
   *
   * @param replicaStatus the row of the default replication channel; empty without one
   */
  FailsafeStatus read(Connection connection, ServerFacts facts, Map<String, String> replicaStatus)
      throws SQLException {
    if (facts.access() != ServerFacts.WriteAccess.ALL || !facts.semiSync().sourceEnabled()) {
      changeCountAtLastRead = 0;
      enabled = false;
      permitValid = false;
    } else if (enabled || changeCountAtLastRead != changeCount) {
      readPermit(connection);
    }
    long sourceHeartbeat =
        facts
            .replication()
            .map(
                status ->
                    HeartbeatGtids.latestOf(
                        status.received(),
                        Rows.number(replicaStatus, "Master_Server_Id"),
                        Rows.text(replicaStatus, "Source_UUID")))
            .orElse(0L);
    return new FailsafeStatus(enabled, permitValid, sourceHeartbeat);
  }

  private void readPermit(Connection connection) throws SQLException {
    long count = changeCount;
    try {
      Map<String, String> row = Rows.queryRow(connection, query);
      enabled = !row.isEmpty();
      permitValid = Rows.isOn(row, "valid");
      changeCountAtLastRead = count;
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      // The dead-man switch cannot read the permit either.
      permitValid = false;
    }
  }
}
