package dev.mpp.chaos.client;

import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SqlScripts;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Read-only queries against one server that need only the application's account. */
public record ServerQueries(String server, ClientLogin login, LabFlavor flavor) {

  /** Empty when the server does not answer. */
  public Optional<Boolean> readOnly() {
    return queryValue(SqlScripts.READ_ONLY_QUERY).map(flag -> !SqlScripts.allowsWrites(flag));
  }

  /** Returns whether commits wait for an ACK and a semi-sync replica is connected. */
  public boolean isSemiSyncActive() {
    return queryValue(flavor.semiSyncStatusSql("master_status")).equals(Optional.of("ON"))
        && queryValue(flavor.semiSyncStatusSql("master_clients")).map(Integer::parseInt).orElse(0)
            >= 1;
  }

  /** Returns the server's version, or empty if the query fails. */
  public Optional<String> version() {
    return queryValue("SELECT VERSION()");
  }

  /** MariaDB: the last transaction in the binary log; MySQL: all that were executed. */
  public Optional<String> position() {
    return queryValue(flavor.positionSql());
  }

  /** Everything in this server's binary log; MariaDB: the newest of each domain and server. */
  public Optional<String> binlogState() {
    return queryValue(flavor.binlogStateSql());
  }

  /** Returns whether this server has applied all transactions up to the given position. */
  public boolean hasApplied(String position) {
    return queryValue(flavor.waitForPositionSql(position)).equals(Optional.of("0"));
  }

  /**
   * Reads all rows of one run, with two retries.
   *
   * @throws LabException with the server's error
   */
  public Set<RowKey> rows(long runId) {
    for (int retriesLeft = 2; ; retriesLeft--) {
      try (Connection connection = login.withTimeouts(2_000, 30_000).open(server)) {
        return rows(connection, runId);
      } catch (SQLException e) { // MPP kills the client sessions of a former ACTIVE server.
        if (retriesLeft == 0) {
          throw new LabException(String.valueOf(e.getMessage()));
        }
      }
    }
  }

  /**
   * Reads all rows of one run. Returns empty unless the server was writable both before and after
   * the read.
   */
  Optional<Set<RowKey>> rowsIfWritable(long runId) {
    try (Connection connection = login.withTimeouts(2_000, 30_000).open(server)) {
      Set<RowKey> rows = isWritable(connection) ? rows(connection, runId) : null;
      return rows != null && isWritable(connection) ? Optional.of(rows) : Optional.empty();
    } catch (SQLException unreachable) {
      return Optional.empty();
    }
  }

  static boolean isWritable(Connection connection) throws SQLException {
    return SqlScripts.queryValue(connection, SqlScripts.READ_ONLY_QUERY)
        .filter(SqlScripts::allowsWrites)
        .isPresent();
  }

  /** Returns the keys of the rows on the server that were written by the given test run. */
  private static Set<RowKey> rows(Connection connection, long runId) throws SQLException {
    return SqlScripts.rows(connection, "SELECT writer, seq FROM ledger WHERE run = " + runId)
        .stream()
        .map(row -> new RowKey(Integer.parseInt(row.getFirst()), Long.parseLong(row.getLast())))
        .collect(Collectors.toSet());
  }

  /**
   * Runs a single-value query on a new connection. Returns empty if there is no row or an SQL error
   * occurs.
   */
  private Optional<String> queryValue(String query) {
    try (Connection connection = login.open(server)) {
      return SqlScripts.queryValue(connection, query);
    } catch (SQLException e) {
      return Optional.empty();
    }
  }
}
