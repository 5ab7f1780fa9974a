package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;

/**
 * The meaning of a server's {@code read_only} variable, which is a number on MySQL and up to
 * MariaDB 11, and an enumeration from MariaDB 12 (MDEV-36425). All checks of the variable use this
 * class. An unrecognized value proves neither a fence nor a promotion.
 */
public enum ReadOnlyFlag {
  /** Applications can write. */
  OFF,
  /** Applications cannot write. */
  ON,
  /** The value is missing or unknown to this version of MPP. */
  UNRECOGNIZED;

  /** The value with which MariaDB 12 also refuses the writes of administrators, including MPP. */
  public static final String BLOCKS_ADMINISTRATORS = "NO_LOCK_NO_ADMIN";

  /** An SQL condition that is true only for {@link #OFF}. */
  public static final String IS_OFF_SQL = PrepareSql.readOnlyExpression() + " = 0";

  /** An SQL condition that is true only for {@link #ON}. */
  public static final String IS_ON_SQL = PrepareSql.readOnlyExpression() + " = 1";

  /** An exception without an error code would be classified as a lost connection. */
  private static final int ER_UNKNOWN_ERROR = 1105;

  /** Interprets a value from {@code SELECT} or {@code SHOW VARIABLES}. */
  public static ReadOnlyFlag parse(String value) {
    return switch (value.toUpperCase(Locale.ROOT)) {
      case "0", "OFF" -> OFF;
      case "1", "ON", "NO_LOCK", BLOCKS_ADMINISTRATORS -> ON;
      default -> UNRECOGNIZED;
    };
  }

  /** Interprets a column that contains the variable's value. */
  public static ReadOnlyFlag of(Map<String, String> row, String column) {
    return parse(Rows.text(row, column));
  }

  /**
   * Returns true if the column is {@link #ON}, and false if it is {@link #OFF}.
   *
   * @throws SQLException if the value is unrecognized
   */
  public static boolean isOn(Map<String, String> row, String column) throws SQLException {
    return switch (of(row, column)) {
      case ON -> true;
      case OFF -> false;
      case UNRECOGNIZED ->
          throw new SQLException(
              "MPP does not recognize read_only=%s and cannot tell whether the server is writable; run SET GLOBAL read_only = ON, and use that value in my.cnf"
                  .formatted(Rows.text(row, column)),
              "HY000",
              ER_UNKNOWN_ERROR);
    };
  }

  /**
   * Queries whether {@code read_only} is on. MySQL's {@code super_read_only} is not considered.
   *
   * @throws SQLException if the query fails or the value is unrecognized
   */
  public static boolean isOn(Connection connection) throws SQLException {
    return isOn(Rows.queryRow(connection, "SELECT @@global.read_only AS read_only"), "read_only");
  }
}
