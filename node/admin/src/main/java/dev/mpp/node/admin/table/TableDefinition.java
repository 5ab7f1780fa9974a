package dev.mpp.node.admin.table;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * What a revert and an export need to know about a table, as the server defines it now.
 *
 * @param type the {@code TABLE_TYPE}; empty if the table does not exist
 * @param columns in the order of a row image, which may end with hidden columns of indexes
 * @param indexParts empty unless the engine is InnoDB
 */
public record TableDefinition(
    TableName name, String type, String engine, List<Column> columns, List<IndexPart> indexParts) {
  public static final String SYSTEM_VERSIONED = "SYSTEM VERSIONED";

  /** The fields of {@code information_schema.COLUMNS} that {@link #toColumn} reads. */
  public static final List<String> COLUMN_FIELDS =
      List.of(
          "COLUMN_NAME",
          "DATA_TYPE",
          "COLUMN_TYPE",
          "CHARACTER_SET_NAME",
          "CHARACTER_OCTET_LENGTH",
          "COLUMN_KEY",
          "EXTRA",
          "GENERATION_EXPRESSION");

  private static final String ROW_START = "ROW START";
  private static final String ROW_END = "ROW END";
  private static final String OF_TABLE = " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";
  private static final String TABLE_QUERY =
      "SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES" + OF_TABLE;
  private static final String COLUMNS_QUERY =
      "SELECT "
          + String.join(", ", COLUMN_FIELDS)
          + " FROM information_schema.COLUMNS"
          + OF_TABLE.replace("?", "%s")
          + " ORDER BY ORDINAL_POSITION";
  private static final String INDEXES_QUERY =
      "SELECT INDEX_NAME, INDEX_TYPE, COLUMN_NAME, %s AS expression FROM information_schema.STATISTICS"
          + OF_TABLE;

  public enum Storage {
    PLAIN,
    /** Computed when the row is written. */
    STORED,
    /** Computed when the row is read, or an index entry is written. */
    VIRTUAL,
    /** The start or the end of a row's period in a system-versioned table. */
    SYSTEM_TIME
  }

  /**
   * @param type the {@code DATA_TYPE} in lower case
   * @param fullType the {@code COLUMN_TYPE}
   * @param charset empty unless the column holds text
   * @param isKey whether the column is part of the key that identifies a row
   */
  public record Column(
      String name,
      String type,
      String fullType,
      String charset,
      long maxBytes,
      boolean isKey,
      Storage storage,
      String expression) {
    public boolean isUnsigned() {
      return fullType.contains("unsigned");
    }

    public boolean isRowEnd() {
      return expression.equals(ROW_END);
    }
  }

  /** A column or, on MySQL, an expression of an index. The other component is empty. */
  public record IndexPart(String index, String type, String column, String expression) {}

  /** Queries the server. Opens no MEMORY table, which could log a transaction. */
  public static TableDefinition read(ServerSession server, TableName name) throws SQLException {
    Connection connection = server.connection();
    Map<String, String> table = Rows.queryRow(connection, TABLE_QUERY, name.schema(), name.name());
    String type = Rows.text(table, "TABLE_TYPE");
    String engine = Rows.text(table, "ENGINE");
    List<Column> columns =
        toColumns(Rows.queryRows(connection, columnsQuery(name)), type.equals(SYSTEM_VERSIONED));
    List<IndexPart> indexParts = new ArrayList<>();
    if (engine.equals("InnoDB")) {
      String sql = INDEXES_QUERY.formatted(server.dialect().choose("''", "EXPRESSION"));
      for (Map<String, String> row : Rows.queryRows(connection, sql, name.schema(), name.name())) {
        indexParts.add(
            new IndexPart(
                Rows.text(row, "INDEX_NAME"),
                Rows.text(row, "INDEX_TYPE"),
                Rows.text(row, "COLUMN_NAME"),
                Rows.text(row, "expression")));
      }
    }
    return new TableDefinition(name, type, engine, columns, List.copyOf(indexParts));
  }

  /** Returns the query whose rows {@link #toColumns} takes. */
  public static String columnsQuery(TableName name) {
    return COLUMNS_QUERY.formatted(
        SqlQuoting.literal(name.schema()), SqlQuoting.literal(name.name()));
  }

  /** Adds the period columns that a system-versioned table does not declare. */
  public static List<Column> toColumns(List<Map<String, String>> rows, boolean isSystemVersioned) {
    boolean hasKey = rows.stream().anyMatch(row -> Rows.text(row, "COLUMN_KEY").equals("PRI"));
    List<Column> columns =
        new ArrayList<>(rows.stream().map(row -> toColumn(row, hasKey)).toList());
    if (isSystemVersioned
        && columns.stream().noneMatch(column -> column.storage() == Storage.SYSTEM_TIME)) {
      columns.add(implicitPeriodColumn("row_start", ROW_START, false));
      columns.add(implicitPeriodColumn("row_end", ROW_END, hasKey));
    }
    return List.copyOf(columns);
  }

  public static Column toColumn(Map<String, String> row, boolean tableHasKey) {
    String expression = Rows.text(row, "GENERATION_EXPRESSION");
    Storage storage =
        switch (expression) {
          case "" -> Storage.PLAIN;
          case ROW_START, ROW_END -> Storage.SYSTEM_TIME;
          default -> Rows.text(row, "EXTRA").contains("VIRTUAL") ? Storage.VIRTUAL : Storage.STORED;
        };
    return new Column(
        Rows.text(row, "COLUMN_NAME"),
        Rows.text(row, "DATA_TYPE").toLowerCase(Locale.ROOT),
        Rows.text(row, "COLUMN_TYPE"),
        Rows.text(row, "CHARACTER_SET_NAME"),
        Rows.number(row, "CHARACTER_OCTET_LENGTH"),
        Rows.text(row, "COLUMN_KEY").equals("PRI") || (tableHasKey && expression.equals(ROW_END)),
        storage,
        expression);
  }

  private static Column implicitPeriodColumn(String name, String expression, boolean isKey) {
    return new Column(
        name, "timestamp", "timestamp(6)", "", 0, isKey, Storage.SYSTEM_TIME, expression);
  }

  public boolean isSequence() {
    return type.equals("SEQUENCE");
  }

  /** Returns the zero-based positions of the key's columns; empty for a table without a key. */
  public List<Integer> keyPositions() {
    return IntStream.range(0, columns.size()).filter(i -> columns.get(i).isKey()).boxed().toList();
  }

  public boolean isIndexed(Column column) {
    return indexParts.stream().anyMatch(part -> part.column().equalsIgnoreCase(column.name()));
  }

  /**
   * Returns the number of hidden generated columns: MySQL has one for each indexed expression, and
   * MariaDB for each hash index, which it uses for long unique keys.
   */
  public long hiddenColumnCount() {
    return indexParts.stream().filter(part -> !part.expression().isEmpty()).count()
        + indexParts.stream()
            .filter(part -> part.type().equals("HASH"))
            .map(IndexPart::index)
            .distinct()
            .count();
  }
}
