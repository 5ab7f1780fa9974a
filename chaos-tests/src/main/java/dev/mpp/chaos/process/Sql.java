package dev.mpp.chaos.process;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** SQL as the client programs read it: {@code DELIMITER} and lines of comment are understood. */
public final class Sql {
  /** Asks for a server's flag; its answer is for {@link #open}. */
  public static final String READ_ONLY = "SELECT @@global.read_only";

  private Sql() {}

  /** Whether this value of the flag lets clients write; MariaDB 12 has words for it. */
  public static boolean open(String flag) {
    return flag.equals("0") || flag.equals("OFF");
  }

  /** The statements in order, without their delimiters. One begins on a line of its own. */
  static List<String> statements(String text) {
    List<String> statements = new ArrayList<>();
    StringBuilder current = new StringBuilder();
    String delimiter = ";";
    for (String line : text.lines().toList()) {
      if (line.startsWith("DELIMITER ")) {
        delimiter = line.substring("DELIMITER ".length()).strip();
      } else if (!line.startsWith("--") && !(line.isBlank() && current.isEmpty())) {
        current.append(line).append('\n');
        if (line.stripTrailing().endsWith(delimiter)) {
          String whole = current.toString().strip();
          statements.add(whole.substring(0, whole.length() - delimiter.length()));
          current.setLength(0);
        }
      }
    }
    if (!current.toString().isBlank()) {
      statements.add(current.toString().strip());
    }
    return List.copyOf(statements);
  }

  /** What they answered, a line a row, columns with tabs between them, their names first. */
  public static String run(Connection connection, String text) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      StringBuilder answers = new StringBuilder();
      for (String one : statements(text)) {
        boolean rows = statement.execute(one);
        for (; rows || statement.getUpdateCount() >= 0; rows = statement.getMoreResults()) {
          if (rows) {
            read(statement.getResultSet(), true)
                .forEach(row -> answers.append(String.join("\t", row)).append('\n'));
          }
        }
      }
      return answers.toString();
    }
  }

  private static List<List<String>> read(ResultSet found, boolean names) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    int columns = found.getMetaData().getColumnCount();
    for (boolean name = names; name || found.next(); name = false) {
      List<String> row = new ArrayList<>();
      for (int i = 1; i <= columns; i++) {
        row.add(name ? found.getMetaData().getColumnLabel(i) : String.valueOf(found.getString(i)));
      }
      rows.add(row);
    }
    return rows;
  }

  /** Of one query. */
  public static List<List<String>> rows(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return read(statement.executeQuery(query), false);
    }
  }

  /** The last column of its first row, where {@code SHOW} has the value; empty without a row. */
  public static Optional<String> ask(Connection connection, String query) throws SQLException {
    return rows(connection, query).stream().findFirst().map(List::getLast);
  }
}
