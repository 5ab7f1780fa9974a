package dev.mpp.client;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/** Checks that a connection leads to a writable server. Needs no privileges. */
final class ReadOnlyCheck {
  private ReadOnlyCheck() {}

  /**
   * Queries {@code read_only}.
   *
   * @throws SQLException if the server is read-only or does not answer; discard the connection then
   */
  static void requireWritable(Connection connection, long timeoutMillis) throws SQLException {
    // A query timeout would send KILL QUERY, which needs a responsive server.
    int previousMillis = connection.getNetworkTimeout();
    connection.setNetworkTimeout(Runnable::run, (int) Math.min(timeoutMillis, Integer.MAX_VALUE));
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery("SELECT @@global.read_only")) {
      if (!result.next() || !allowsWrites(result.getString(1))) {
        throw new SQLTransientConnectionException("the server is read-only", "08004");
      }
    }
    connection.setNetworkTimeout(Runnable::run, previousMillis);
  }

  /** Most servers return 0 or 1. MariaDB 12 returns OFF, ON, NO_LOCK or NO_LOCK_NO_ADMIN. */
  static boolean allowsWrites(@Nullable String readOnly) {
    return "0".equals(readOnly) || "OFF".equalsIgnoreCase(readOnly);
  }
}
