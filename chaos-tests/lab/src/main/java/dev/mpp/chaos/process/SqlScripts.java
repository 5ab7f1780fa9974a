package dev.mpp.chaos.process;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Runs SQL scripts as the command-line clients do, with support for {@code DELIMITER} and comment
 * lines.
 */
public final class SqlScripts {
  /** Pass the result to {@link #allowsWrites}. */
  public static final String READ_ONLY_QUERY = "SELECT @@global.read_only";

  private SqlScripts() {}

  /**
   * Returns whether a {@code read_only} value permits writes. MariaDB 12 reports words instead of
   * numbers.
   */
  public static boolean allowsWrites(String flag) {
    return flag.equals("0") || flag.equals("OFF");
  }

  /**
   * Splits a script into statements without delimiters. Each statement must start on a new line.
   */
  static List<String> splitStatements(String text) {
    List<String> statements = new ArrayList<>();
    StringBuilder current = new StringBuilder();
    String delimiter = ";";
    for (String line : text.lines().toList()) {
      if (line.startsWith("DELIMITER ")) {
        delimiter = line.substring("DELIMITER ".length()).strip();
      } else if (!line.startsWith("--") && !(line.isBlank() && current.isEmpty())) {
        current.append(line).append('\n');
        if (line.stripTrailing().endsWith(delimiter)) {
          String statement = current.toString().strip();
          statements.add(statement.substring(0, statement.length() - delimiter.length()));
          current.setLength(0);
        }
      }
    }
    if (!current.toString().isBlank()) {
      statements.add(current.toString().strip());
    }
    return List.copyOf(statements);
  }

  /** Runs a script and returns its result sets as tab-separated lines, each with a header line. */
  public static String run(Connection connection, String text) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      StringBuilder output = new StringBuilder();
      for (String sql : splitStatements(text)) {
        boolean rows = statement.execute(sql);
        for (; rows || statement.getUpdateCount() >= 0; rows = statement.getMoreResults()) {
          if (rows) {
            read(statement.getResultSet(), true)
                .forEach(row -> output.append(String.join("\t", row)).append('\n'));
          }
        }
      }
      return output.toString();
    }
  }

  /**
   * Returns all rows as text, with SQL NULL as the string {@code "null"}.
   *
   * @param includeHeader whether to prepend a row of column labels
   */
  private static List<List<String>> read(ResultSet results, boolean includeHeader)
      throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    int columns = results.getMetaData().getColumnCount();
    for (boolean header = includeHeader; header || results.next(); header = false) {
      List<String> row = new ArrayList<>();
      for (int i = 1; i <= columns; i++) {
        row.add(
            header
                ? results.getMetaData().getColumnLabel(i)
                : String.valueOf(results.getString(i)));
      }
      rows.add(row);
    }
    return rows;
  }

  /** Runs one query and returns its rows as strings. */
  public static List<List<String>> rows(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return read(statement.executeQuery(query), false);
    }
  }

  /**
   * Returns the last column of the first row, which is the value for {@code SHOW} statements; empty
   * if there is no row.
   */
  public static Optional<String> queryValue(Connection connection, String query)
      throws SQLException {
    return rows(connection, query).stream().findFirst().map(List::getLast);
  }
}
