package dev.mpp.node.admin.revert;

import dev.mpp.core.model.GtidSet;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.RejoinStateReader;
import dev.mpp.node.mysql.statements.RejoinStateReader.Comparison;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Compares a sample of a server's reverted rows with the ACTIVE server's. Methods block.
 *
 * <p>The whole state is on the reverted server and is not replicated, so any process can resume the
 * comparison: {@code mpp.revert_samples} has the queries, and {@code mpp.revert_check} the outcome.
 * Polls report a row in the latter as a consistency risk, which keeps the server out of the in-sync
 * set. The row is written before the revert and deleted only when the comparison has passed.
 */
public final class RevertedRowComparison {
  /** How long a row that is being written may differ. */
  private static final Duration ROW_CONVERGENCE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(20);
  private static final int ER_BAD_FIELD_ERROR = 1054;

  /** The queries contain key values, so MPP's own account gets no privilege on this table. */
  private static final String CREATE_SAMPLES_SQL =
      "CREATE TABLE IF NOT EXISTS mpp.revert_samples (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY"
          + " KEY, server_id INT UNSIGNED NOT NULL, query TEXT CHARACTER SET utf8mb4 NOT NULL)"
          + " ENGINE = InnoDB";

  private static final String OWN_ROWS = "server_id = @@global.server_id";

  /** An administrator runs the stored queries, so they may do nothing but select rows by key. */
  private static final Pattern ROW_QUERY =
      Pattern.compile(
          "SELECT \\* FROM NAME\\.NAME WHERE NAME = VALUE(?: AND NAME = VALUE)*+"
              .replace("NAME", "(?:`[^`]*+`)++")
              .replace(
                  "VALUE",
                  "(?:NULL|[-+.0-9E]++|(?:_\\w++ )?x'\\p{XDigit}*+'|(?:'(?:[^'\\\\]++|\\\\\\\\)*+')++)"));

  /**
   * Thrown if a reverted row differs from the ACTIVE server's although the replica has caught up.
   * The message may contain the row's key.
   */
  public static final class RowMismatchException extends IOException {
    private static final long serialVersionUID = 1;

    RowMismatchException(String message) {
      super(message);
    }
  }

  private final AdminSessionFactory sessions;
  private final List<String> queries;
  private final long lastSampleId;
  private final boolean isPending;

  private RevertedRowComparison(AdminSessionFactory sessions, ServerSession server)
      throws SQLException {
    Connection connection = server.connection();
    String sql = "SELECT id, query FROM mpp.revert_samples WHERE " + OWN_ROWS + " ORDER BY id";
    List<Map<String, String>> samples =
        ServerError.NO_TABLE.defaultOnError(List.of(), () -> Rows.queryRows(connection, sql));
    this.sessions = sessions;
    this.queries =
        samples.stream()
            .map(sample -> Rows.text(sample, "query"))
            .filter(ROW_QUERY.asMatchPredicate())
            .distinct()
            .toList();
    this.lastSampleId = samples.isEmpty() ? 0 : Rows.number(samples.getLast(), "id");
    this.isPending =
        !samples.isEmpty()
            || RejoinStateReader.read(connection, server.isMariaDb()).comparison()
                == Comparison.PENDING;
  }

  /**
   * Records that rows are about to be reverted. Keeps the samples and the outcome of earlier
   * reverts.
   *
   * @param queries each selects one row by its key
   */
  static void require(ServerSession server, List<String> queries) throws IOException {
    try {
      if (!queries.isEmpty()) {
        recordSamples(server, queries);
      }
    } catch (SQLException e) {
      throw new IOException("nothing was reverted: " + e.getMessage(), e);
    }
  }

  private static void recordSamples(ServerSession server, List<String> queries)
      throws SQLException {
    server.runMaintenance(
        CREATE_SAMPLES_SQL,
        connection -> {
          for (String query : queries) {
            String hex = HexFormat.of().formatHex(query.getBytes(StandardCharsets.UTF_8));
            Rows.query(
                connection,
                "INSERT INTO mpp.revert_samples (server_id, query) VALUES (@@global.server_id, x'%s')"
                    .formatted(hex));
          }
          updateCheck(
              connection,
              "DELETE FROM mpp.revert_check WHERE NOT (" + RejoinStateReader.VALID_CHECK + ")");
          updateCheck(
              connection,
              "INSERT IGNORE INTO mpp.revert_check (server_id, promotion, rows_differ)"
                  + " SELECT @@global.server_id, COALESCE(UNIX_TIMESTAMP(MAX(at)), 0), 0 FROM mpp.armed");
        });
  }

  /** An older schema lacks the table. */
  private static void updateCheck(Connection connection, String sql) throws SQLException {
    var _ = ServerError.NO_TABLE.defaultOnError(List.of(), () -> Rows.query(connection, sql));
  }

  /**
   * Reads the comparison that a server awaits, if any.
   *
   * @param sessions opens sessions on the reverted server that may read and change every table
   */
  public static RevertedRowComparison load(AdminSessionFactory sessions) throws IOException {
    return FenceRetry.runWithRetry(sessions, server -> new RevertedRowComparison(sessions, server));
  }

  /** Returns whether there is anything to {@link #run}. */
  public boolean isPending() {
    return isPending;
  }

  /**
   * Waits until the rows match the ACTIVE server's, and records the outcome.
   *
   * @param timeout the time that the server may take to catch up
   * @return the number of matching rows; omits rows that the ACTIVE server keeps changing
   * @throws RowMismatchException if a row still differs after catching up
   * @throws IOException if there is no outcome; the comparison can be run again
   */
  public int run(ServerSession active, Duration timeout) throws IOException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    return isPending
        ? FenceRetry.runWithRetry(sessions, server -> run(server, active, deadlineNanos))
        : 0;
  }

  private int run(ServerSession server, ServerSession active, long deadlineNanos)
      throws IOException, SQLException {
    int matchingRows = 0;
    for (String query : queries) {
      if (awaitMatchingRow(server, active, query, deadlineNanos)) {
        matchingRows++;
      }
    }
    requireReplicaOf(server, active);
    server.runMaintenance(CREATE_SAMPLES_SQL, this::recordMatch);
    return matchingRows;
  }

  /** Samples of a later revert keep the comparison pending. */
  private void recordMatch(Connection connection) throws SQLException {
    Rows.query(connection, "DELETE FROM mpp.revert_samples WHERE id <= ?", lastSampleId);
    updateCheck(
        connection,
        "DELETE FROM mpp.revert_check WHERE NOT rows_differ AND NOT EXISTS"
            + " (SELECT 1 FROM mpp.revert_samples AS s WHERE s.server_id = @@global.server_id)");
  }

  /** No outcome counts before the revert is complete, or after the roles have changed. */
  private static void requireReplicaOf(ServerSession server, ServerSession active)
      throws IOException {
    if (!ErrantTransactionCheck.of(server, active).errant().isEmpty()) {
      throw new IOException(
          "%s has transactions that %s lacks".formatted(server.address(), active.address()));
    }
  }

  /**
   * A difference proves an error only if the ACTIVE server's row has stayed the same while the
   * replica caught up with it. Otherwise it may be replication lag.
   *
   * @return false if the ACTIVE server changed the row meanwhile; replication then replaces the row
   */
  private static boolean awaitMatchingRow(
      ServerSession server, ServerSession active, String query, long deadlineNanos)
      throws IOException, SQLException {
    OptionalLong expected = readRow(active, query);
    if (expected.equals(readRow(server, query))) {
      return true;
    }
    GtidSet activeGtids = active.query(active.dialect()::readExecutedGtids);
    long convergenceDeadlineNanos =
        Math.min(deadlineNanos, System.nanoTime() + ROW_CONVERGENCE_TIMEOUT.toNanos());
    while (true) {
      long nowNanos = System.nanoTime();
      boolean shouldMatch =
          nowNanos > convergenceDeadlineNanos
              && server.query(server.dialect()::readExecutedGtids).contains(activeGtids);
      if (expected.equals(readRow(server, query))) {
        return true;
      }
      if (!expected.equals(readRow(active, query))) {
        return false;
      }
      if (shouldMatch) {
        requireReplicaOf(server, active);
        server.runMaintenance(
            "DO 0",
            connection ->
                updateCheck(
                    connection, "UPDATE mpp.revert_check SET rows_differ = 1 WHERE " + OWN_ROWS));
        throw new RowMismatchException(
            "%s differs from ACTIVE %s: %s; replace its data with mpp rejoin %1$s --reseed --admin root"
                .formatted(server.address(), active.address(), query));
      }
      if (nowNanos > deadlineNanos) {
        throw new IOException(
            ("%s has not caught up, so its reverted rows were not compared, and it cannot take"
                    + " over; without automatic rejoin, run mpp rejoin %1$s --admin root later")
                .formatted(server.address()));
      }
      LockSupport.parkNanos(RETRY_DELAY.toNanos());
    }
  }

  /** Returns empty if DDL has removed the table or a key column since the revert. */
  private static OptionalLong readRow(ServerSession server, String query) throws SQLException {
    try {
      return OptionalLong.of(
          RowFingerprints.sumOfQuery(
              server.connection(), query, RevertLimits.DEFAULT.eventBytes()));
    } catch (SQLException e) {
      if (ServerError.NO_TABLE.matches(e) || e.getErrorCode() == ER_BAD_FIELD_ERROR) {
        return OptionalLong.empty();
      }
      throw e;
    }
  }
}
