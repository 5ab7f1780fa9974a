package dev.mpp.chaos.operations;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.SqlScripts;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads all definitions and rows of a schema with plain SQL, without MPP's own comparisons. */
public final class SchemaSnapshot {
  /** Queries for definitions. An event's status is omitted, because it depends on the role. */
  private static final Map<String, String> DEFINITIONS =
      Map.of(
          "engines",
          "SELECT TABLE_NAME, TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA",
          "columns",
          "SELECT TABLE_NAME, COLUMN_NAME, COLUMN_TYPE, COLLATION_NAME, COLUMN_DEFAULT, EXTRA,"
              + " GENERATION_EXPRESSION FROM information_schema.COLUMNS WHERE TABLE_SCHEMA",
          "indexes",
          "SELECT TABLE_NAME, INDEX_NAME, COLUMN_NAME, INDEX_TYPE"
              + " FROM information_schema.STATISTICS WHERE TABLE_SCHEMA",
          "constraints",
          "SELECT TABLE_NAME, CONSTRAINT_NAME, CONSTRAINT_TYPE"
              + " FROM information_schema.TABLE_CONSTRAINTS WHERE TABLE_SCHEMA",
          "partitions",
          "SELECT TABLE_NAME, PARTITION_NAME, PARTITION_DESCRIPTION"
              + " FROM information_schema.PARTITIONS WHERE TABLE_SCHEMA",
          "routines",
          "SELECT ROUTINE_NAME, DEFINER, ROUTINE_DEFINITION, ROUTINE_COMMENT"
              + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA",
          "triggers",
          "SELECT TRIGGER_NAME, DEFINER, ACTION_STATEMENT"
              + " FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA",
          "events",
          "SELECT EVENT_NAME, DEFINER, EVENT_DEFINITION, INTERVAL_VALUE, INTERVAL_FIELD, TIME_ZONE,"
              + " STARTS FROM information_schema.EVENTS WHERE EVENT_SCHEMA");

  private SchemaSnapshot() {}

  /**
   * Returns the sorted rows of each table and view, and of each kind of definition. Omits the rows
   * of MEMORY tables, which a restart deletes.
   */
  public static Map<String, List<String>> read(DatabaseServer server, String schema)
      throws SQLException {
    Map<String, List<String>> snapshot = new TreeMap<>();
    try (Connection connection = server.connectAsRoot()) {
      SqlScripts.run(connection, "SET time_zone = '+00:00'");
      for (var query : DEFINITIONS.entrySet()) {
        snapshot.put(
            query.getKey(), readRows(connection, query.getValue() + " = '" + schema + "'"));
      }
      String tables =
          "SELECT TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA = '%s'"
              + " AND NOT ENGINE <=> 'MEMORY'";
      for (List<String> table : SqlScripts.rows(connection, tables.formatted(schema))) {
        String name = schema + "." + table.getFirst();
        String history = table.getLast().equals("SYSTEM VERSIONED") ? " FOR SYSTEM_TIME ALL" : "";
        String columns = listColumns(connection, schema, table.getFirst());
        snapshot.put(name, readRows(connection, "SELECT " + columns + " FROM " + name + history));
      }
    }
    return snapshot;
  }

  /** Includes invisible columns, and widens FLOAT values, which the server prints rounded. */
  private static String listColumns(Connection connection, String schema, String table)
      throws SQLException {
    String query =
        "SELECT GROUP_CONCAT('`', COLUMN_NAME, IF(DATA_TYPE = 'float', '` + 0e0', '`')"
            + " ORDER BY ORDINAL_POSITION) FROM information_schema.COLUMNS"
            + " WHERE TABLE_SCHEMA = '%s' AND TABLE_NAME = '%s'";
    return SqlScripts.queryValue(connection, query.formatted(schema, table)).orElseThrow();
  }

  private static List<String> readRows(Connection connection, String query) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        List<String> values = new ArrayList<>();
        for (int column = 1; column <= result.getMetaData().getColumnCount(); column++) {
          byte[] value = result.getBytes(column);
          // ISO 8859-1 maps every byte to its own character.
          values.add(value == null ? "NULL" : "'" + new String(value, StandardCharsets.ISO_8859_1));
        }
        rows.add(values.toString());
      }
    }
    return rows.stream().sorted().toList();
  }
}
