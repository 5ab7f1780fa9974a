package dev.mpp.node.mysql;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads tables for a comparison that shares no code with MPP's digests. */
final class TableContents {
  private static final String TABLES_QUERY =
      """
      SELECT TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES
      WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')""";

  private TableContents() {}

  /** Returns the sorted rows of each table, with their history and without virtual columns. */
  static Map<String, List<String>> read(ServerProcess server, String schema) throws SQLException {
    Map<String, List<String>> rowsByTable = new TreeMap<>();
    try (Connection connection = server.connectAsRoot()) {
      Rows.query(connection, "SET sql_mode = '', time_zone = '+00:00'");
      for (Map<String, String> table : Rows.queryRows(connection, TABLES_QUERY, schema)) {
        rowsByTable.put(
            table.get("TABLE_NAME"),
            readRows(
                connection,
                quote(schema, table),
                table.get("TABLE_TYPE").equals("SYSTEM VERSIONED")));
      }
    }
    return rowsByTable;
  }

  private static List<String> readRows(Connection connection, String table, boolean isVersioned)
      throws SQLException {
    List<String> values = new ArrayList<>();
    for (Map<String, String> column : Rows.queryRows(connection, "SHOW COLUMNS FROM " + table)) {
      String type = column.get("Type");
      String format =
          switch (type.replaceFirst("[ (].*", "")) {
            case "float", "double" -> "CONCAT(CAST(%1$s AS DOUBLE), ' ', SIGN(ATAN2(%1$s, -1)))";
            case "enum" -> "CONCAT(%1$s + 0, %1$s)";
            case "year" -> "YEAR(%s)";
            default -> "%s";
          };
      if (!column.get("Extra").contains("VIRTUAL")) {
        values.add(format.formatted(SqlQuoting.identifier(column.get("Field"))));
      }
    }
    if (isVersioned) {
      values.addAll(List.of("ROW_START", "ROW_END"));
    }
    values.replaceAll(
        "IFNULL(IF(LENGTH(%1$s) > 40, MD5(%1$s), HEX(CAST(%1$s AS BINARY))), '-')"::formatted);
    String sql =
        "SELECT CONCAT_WS(' ', %s) AS line FROM %s%s USE INDEX ()"
            .formatted(String.join(", ", values), table, isVersioned ? " FOR SYSTEM_TIME ALL" : "");
    return Rows.queryColumn(connection, sql).stream().sorted().toList();
  }

  /** Lists the tables whose indexes do not match their rows under the server's global settings. */
  static List<String> listDamaged(ServerProcess server, String schema) throws SQLException {
    List<String> damaged = new ArrayList<>();
    try (Connection connection = server.connectAsRoot()) {
      Rows.query(connection, "SET sql_mode = @@GLOBAL.sql_mode, time_zone = @@GLOBAL.time_zone");
      for (Map<String, String> table : Rows.queryRows(connection, TABLES_QUERY, schema)) {
        var messages =
            Rows.queryRows(connection, "CHECK TABLE " + quote(schema, table) + " EXTENDED");
        if (!messages.getLast().get("Msg_text").equals("OK")
            || messages.stream().anyMatch(row -> row.get("Msg_text").startsWith("InnoDB"))) {
          damaged.add(table.get("TABLE_NAME"));
        }
      }
    }
    return damaged;
  }

  private static String quote(String schema, Map<String, String> table) {
    return SqlQuoting.identifier(schema) + "." + SqlQuoting.identifier(table.get("TABLE_NAME"));
  }
}
