package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Separates the login barrier from the operator's own statements in MariaDB's {@code init_connect}.
 * Checks and comparisons must see only the operator's statements. {@code login-barrier.sql} writes
 * the barrier. Stateless.
 */
public final class LoginBarrierText {
  private static final String MARKER = "mpp login barrier";

  /** The barrier and its separator, in the syntax that Java and MariaDB share. */
  private static final String PATTERN =
      "(?s)/[*] mpp login barrier [*]/.*?/[*] end of mpp login barrier [*]/;?";

  private static final String VALUE_QUERY = "SELECT @@global.init_connect";

  private LoginBarrierText() {}

  /** Returns whether the server's {@code init_connect} contains the barrier. */
  public static boolean isInstalled(Connection connection) throws SQLException {
    return Rows.queryValue(connection, VALUE_QUERY).contains(MARKER);
  }

  /** Returns {@code init_connect} without the barrier; empty if the operator has set nothing. */
  public static String readOperatorStatements(Connection connection) throws SQLException {
    return Rows.queryValue(connection, VALUE_QUERY).replaceAll(PATTERN, "");
  }

  /**
   * Returns a value from {@code SHOW VARIABLES} without the barrier. That statement truncates long
   * values, so a value with the barrier is read again.
   */
  public static String omitFromVariable(Connection connection, String name, String shownValue)
      throws SQLException {
    return name.equals("init_connect") && shownValue.contains(MARKER)
        ? readOperatorStatements(connection)
        : shownValue;
  }

  /**
   * Returns an administrator's statement that removes the barrier without MPP's procedures, and
   * thereby ends the watcher. Returns empty if the server has no barrier.
   */
  public static Optional<String> planRemoval(Connection connection) throws SQLException {
    return isInstalled(connection)
        ? Optional.of(
            "SET GLOBAL init_connect = REGEXP_REPLACE(CAST(@@GLOBAL.init_connect AS BINARY), '%s', X'')"
                .formatted(PATTERN))
        : Optional.empty();
  }
}
