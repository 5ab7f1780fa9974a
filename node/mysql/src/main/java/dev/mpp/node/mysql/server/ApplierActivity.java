package dev.mpp.node.mysql.server;

import dev.mpp.core.model.PollFailure;
import dev.mpp.node.mysql.connection.ReconnectingSession;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Tells a busy replica from a frozen one. {@code STOP REPLICA} waits for the statement being
 * applied, and MariaDB's status queries wait while a large transaction is written to the binary
 * log. The process list answers in both cases.
 */
final class ApplierActivity {
  /** Regular expression for the states of replication threads that are not applying anything. */
  static final String IDLE_STATES =
      "read all|from coordinator|work from|send event|connect|delay|killing|disk";

  private static final String BUSY_QUERY =
      "SELECT 1 FROM information_schema.PROCESSLIST WHERE "
          + ReadOnlyFlag.IS_ON_SQL
          + " AND USER = 'system user' AND HOST NOT LIKE '%:%' AND COMMAND <> 'Slave_IO' AND STATE <> '' AND STATE NOT REGEXP '"
          + IDLE_STATES
          + "|free space|source|semi-sync'";

  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private ApplierActivity() {}

  /** Whether the server is read-only and an applier thread is inside a transaction or statement. */
  static boolean isBusy(Connection connection) throws SQLException {
    return Rows.exists(connection, BUSY_QUERY);
  }

  /**
   * Returns the message for a failed replication command. Blocks for up to 500 ms after a timeout.
   */
  static String explain(ServerCallException failure, ReconnectingSession diagnosis) {
    boolean busy =
        failure.failure() == PollFailure.NO_ANSWER
            && diagnosis.tryCall(TIMEOUT, ApplierActivity::isBusy).orElse(false);
    return busy
        ? "the server is still applying a large transaction or long statement"
        : failure.getMessage();
  }
}
