package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Runs SQL and represents rows as maps from case-insensitive column label to text. NULL becomes the
 * empty string. An exception never has a text that quotes data; see {@link ServerErrorText}.
 */
public final class Rows {
  private Rows() {}

  /**
   * Runs one or more statements and returns a list of rows per result set.
   *
   * @param parameters values that the driver quotes into the SQL
   */
  public static List<List<Map<String, String>>> query(
      Connection connection, String sql, Object... parameters) throws SQLException {
    return ReadCache.query(connection, sql, parameters);
  }

  static List<List<Map<String, String>>> queryUncached(
      Connection connection, String sql, Object... parameters) throws SQLException {
    try {
      return execute(connection, sql, parameters);
    } catch (SQLException e) {
      throw ServerErrorText.redact(e, sql);
    }
  }

  private static List<List<Map<String, String>>> execute(
      Connection connection, String sql, Object... parameters) throws SQLException {
    if (parameters.length == 0) {
      try (Statement jdbcStatement = connection.createStatement()) {
        return readAllResults(jdbcStatement, jdbcStatement.execute(sql));
      }
    }
    try (PreparedStatement jdbcStatement = connection.prepareStatement(sql)) {
      for (int i = 0; i < parameters.length; i++) {
        jdbcStatement.setObject(i + 1, parameters[i]);
      }
      return readAllResults(jdbcStatement, jdbcStatement.execute());
    }
  }

  /** Returns the rows of the first result set. */
  public static List<Map<String, String>> queryRows(
      Connection connection, String sql, Object... parameters) throws SQLException {
    return query(connection, sql, parameters).getFirst();
  }

  /** Returns the first row, or an empty map if there is none. */
  public static Map<String, String> queryRow(
      Connection connection, String sql, Object... parameters) throws SQLException {
    return firstRowOfResults(query(connection, sql, parameters));
  }

  /** Returns the value of a single-column query, or an empty string if there is no row. */
  public static String queryValue(Connection connection, String sql, Object... parameters)
      throws SQLException {
    return queryRow(connection, sql, parameters).values().stream().findFirst().orElse("");
  }

  /** Returns the first row of the first result set, or an empty map. */
  public static Map<String, String> firstRowOfResults(List<List<Map<String, String>>> results) {
    return results.isEmpty() ? Collections.emptyMap() : firstRow(results.getFirst());
  }

  /** Returns the first row, or an empty map. */
  public static Map<String, String> firstRow(List<Map<String, String>> rows) {
    return rows.isEmpty() ? Collections.emptyMap() : rows.getFirst();
  }

  /** Converts rows of {@code SHOW VARIABLES} or {@code SHOW STATUS} to a map sorted by name. */
  public static Map<String, String> toVariableMap(List<Map<String, String>> rows) {
    Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    rows.forEach(row -> values.put(text(row, "Variable_name"), text(row, "Value")));
    return values;
  }

  /** Returns the column's value, or an empty string if it is absent or NULL. */
  public static String text(Map<String, String> row, String column) {
    return Objects.requireNonNullElse(row.get(column), "");
  }

  /** Returns the column's value, or 0 if it is absent or NULL. */
  public static long number(Map<String, String> row, String column) {
    String value = text(row, column);
    return value.isEmpty() ? 0 : Long.parseLong(value);
  }

  /**
   * Returns whether the value is true in any server notation: 1 in a SELECT, ON in a status, or Yes
   * in replica status.
   */
  public static boolean isOn(Map<String, String> row, String column) {
    String value = text(row, column);
    return value.equals("1") || value.equalsIgnoreCase("ON") || value.equalsIgnoreCase("Yes");
  }

  /**
   * Returns the rows of every result set of an executed statement, skipping update counts.
   *
   * @param isResult the value returned by {@code Statement.execute}
   */
  private static List<List<Map<String, String>>> readAllResults(
      Statement jdbcStatement, boolean isResult) throws SQLException {
    List<List<Map<String, String>>> results = new ArrayList<>();
    boolean hasResultSet = isResult;
    while (hasResultSet || jdbcStatement.getUpdateCount() != -1) {
      if (hasResultSet) {
        try (ResultSet resultSet = jdbcStatement.getResultSet()) {
          results.add(readRows(resultSet));
        }
      }
      hasResultSet = jdbcStatement.getMoreResults();
    }
    return results;
  }

  /**
   * Returns each row as a case-insensitive map from column label to text, with SQL NULL as an empty
   * string.
   */
  private static List<Map<String, String>> readRows(ResultSet resultSet) throws SQLException {
    List<Map<String, String>> rows = new ArrayList<>();
    int columns = resultSet.getMetaData().getColumnCount();
    while (resultSet.next()) {
      Map<String, String> row = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
      for (int i = 1; i <= columns; i++) {
        row.put(
            resultSet.getMetaData().getColumnLabel(i),
            Objects.requireNonNullElse(resultSet.getString(i), ""));
      }
      rows.add(row);
    }
    return rows;
  }

  /** Returns all values of a single-column query. */
  public static List<String> queryColumn(Connection connection, String sql, Object... parameters)
      throws SQLException {
    return queryRows(connection, sql, parameters).stream()
        .map(row -> row.values().iterator().next())
        .toList();
  }

  /** Returns whether the query returns any row. */
  public static boolean exists(Connection connection, String sql, Object... parameters)
      throws SQLException {
    return !queryRows(connection, sql, parameters).isEmpty();
  }

  /** Returns whether a global variable is 1. */
  public static boolean isGlobalOn(Connection connection, String variable) throws SQLException {
    return queryValue(connection, "SELECT @@global." + variable).equals("1");
  }

  /**
   * Runs the action with a table lock timeout of one second. MySQL would otherwise keep a statement
   * waiting after its client has disconnected.
   */
  public static <T> T withShortLockWait(Connection connection, ServerError.SqlSupplier<T> action)
      throws SQLException {
    String previousTimeout = queryValue(connection, "SELECT @@lock_wait_timeout");
    query(connection, "SET SESSION lock_wait_timeout = 1");
    try {
      return action.get();
    } finally {
      query(connection, "SET SESSION lock_wait_timeout = " + previousTimeout);
    }
  }

  /** Executes statements without JDBC escape processing. */
  public static void executeVerbatim(Connection connection, List<String> statements)
      throws SQLException {
    try (Statement jdbcStatement = connection.createStatement()) {
      jdbcStatement.setEscapeProcessing(false);
      for (String statement : statements) {
        try {
          jdbcStatement.execute(statement);
        } catch (SQLException e) {
          throw ServerErrorText.redact(e, statement);
        }
      }
    }
  }
}
