package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Limits how long a node lets a maintenance session keep {@code super_read_only} off on a read-only
 * MySQL server. The time starts again whenever the session's open transaction has changed or rolled
 * back further rows, so that a revert of any size can finish, but a stalled one is fenced. Time
 * that has run out starts again only after the server was fully read-only. Used by one poll at a
 * time.
 */
public final class MaintenanceAllowance {
  public static final Duration LIMIT = Duration.ofMinutes(2);

  private static final String PROGRESS_QUERY =
      "SELECT CONCAT(trx_id, ':', trx_rows_modified) FROM information_schema.INNODB_TRX"
          + " WHERE trx_mysql_thread_id = IS_USED_LOCK('mpp_prepare') AND trx_rows_modified > 0";

  private volatile long startNanos;
  private volatile String lastProgress = "";

  /** Records that a poll found the server fully read-only. */
  void recordReadOnly(long nowNanos) {
    startNanos = nowNanos;
  }

  boolean isExpired(long nowNanos) {
    return nowNanos - startNanos > LIMIT.toNanos();
  }

  /** Asks the server about the holder of the maintenance locks. The time must not have run out. */
  void extendOnProgress(Connection server, long nowNanos) throws SQLException {
    String progress = Rows.queryValue(server, PROGRESS_QUERY);
    if (!progress.isEmpty() && !progress.equals(lastProgress)) {
      lastProgress = progress;
      startNanos = nowNanos;
    }
  }
}
