package dev.mpp.node.admin.compare;

import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The columns and indexes of a table on one server, as far as a comparison depends on them.
 *
 * @param columns empty if the table does not exist
 * @param indexes the B-tree indexes that a query can use, with the primary key first
 */
record TableLayout(List<Column> columns, List<Index> indexes) {
  private static final String OF_TABLE = " WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s";

  /**
   * @param column in lower case; empty for an expression
   * @param collation empty unless the column holds text
   */
  record Part(
      String column,
      String collation,
      boolean isDescending,
      boolean isPrefix,
      boolean isNullable) {}

  record Index(String name, boolean isUnique, List<Part> parts) {
    /** Returns an index hint with a leading space. */
    String hint() {
      return " FORCE INDEX (" + SqlQuoting.identifier(name) + ")";
    }
  }

  /** Queries the server in one round trip. Must not be called for a MEMORY table. */
  static TableLayout read(ComparedServer server, TableName table) throws IOException {
    String where =
        OF_TABLE.formatted(SqlQuoting.literal(table.schema()), SqlQuoting.literal(table.name()));
    String sql =
        String.join(
            "; ",
            "SELECT TABLE_TYPE FROM information_schema.TABLES" + where,
            TableDefinition.columnsQuery(table),
            "SELECT COLUMN_NAME, COLLATION_NAME FROM information_schema.COLUMNS" + where,
            "SELECT INDEX_NAME, NON_UNIQUE, COLUMN_NAME, COLLATION, SUB_PART, NULLABLE"
                + " FROM information_schema.STATISTICS"
                + where
                + " AND INDEX_TYPE IN ('BTREE', 'LSMTREE') AND COMMENT <> 'disabled' AND "
                + server.session().dialect().choose("IGNORED = 'NO'", "IS_VISIBLE = 'YES'")
                + " ORDER BY SEQ_IN_INDEX");
    for (int attempt = 0; attempt < ComparedServer.MAX_LOCK_ATTEMPTS; attempt++) {
      var results = server.query(sql);
      String type = Rows.text(Rows.firstRowOfResults(results), "TABLE_TYPE");
      if (type.isEmpty() || type.equals("VIEW")) {
        return new TableLayout(List.of(), List.of());
      }
      // MariaDB shows no columns, instead of an error, if DDL keeps the table locked.
      if (!results.get(1).isEmpty()) {
        return new TableLayout(
            TableDefinition.toColumns(
                results.get(1), type.equals(TableDefinition.SYSTEM_VERSIONED)),
            toIndexes(results.get(3), results.get(2)));
      }
    }
    throw new ComparedServer.TableException(server.address() + " cannot show its columns", 0);
  }

  private static List<Index> toIndexes(
      List<Map<String, String>> parts, List<Map<String, String>> columns) {
    Map<String, String> collations = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    columns.forEach(
        row -> collations.put(Rows.text(row, "COLUMN_NAME"), Rows.text(row, "COLLATION_NAME")));
    Map<String, List<Map<String, String>>> byIndex =
        parts.stream().collect(Collectors.groupingBy(row -> Rows.text(row, "INDEX_NAME")));
    List<Index> indexes = new ArrayList<>();
    byIndex.forEach(
        (name, rows) ->
            indexes.add(
                new Index(
                    name,
                    !Rows.isOn(rows.getFirst(), "NON_UNIQUE"),
                    rows.stream().map(row -> toPart(row, collations)).toList())));
    indexes.sort(
        Comparator.comparing((Index index) -> !index.name().equals("PRIMARY"))
            .thenComparing(Index::name));
    return List.copyOf(indexes);
  }

  private static Part toPart(Map<String, String> row, Map<String, String> collations) {
    String column = Rows.text(row, "COLUMN_NAME");
    return new Part(
        column.toLowerCase(Locale.ROOT),
        unifyUtf8(collations.getOrDefault(column, "")),
        Rows.text(row, "COLLATION").equals("D"),
        !Rows.text(row, "SUB_PART").isEmpty(),
        Rows.isOn(row, "NULLABLE"));
  }

  boolean exists() {
    return !columns.isEmpty();
  }

  Optional<Column> findColumn(String name) {
    return columns.stream().filter(column -> column.name().equalsIgnoreCase(name)).findFirst();
  }

  /** Returns each column's type by its name in lower case, in a notation common to all series. */
  Map<String, String> types() {
    Map<String, String> types = new LinkedHashMap<>();
    columns.forEach(column -> types.put(column.name().toLowerCase(Locale.ROOT), typeOf(column)));
    return types;
  }

  private static String typeOf(Column column) {
    String type = column.fullType().replaceFirst(" /\\*[^']*\\*/$", "");
    return (type.endsWith("zerofill") ? type : type.replaceFirst("^([a-z]*int)\\(\\d+\\)", "$1"))
        + (column.charset().isEmpty() ? "" : " " + unifyUtf8(column.charset()))
        + (column.storage() == Storage.VIRTUAL ? " virtual" : "");
  }

  private static String unifyUtf8(String name) {
    return name.replaceFirst("^utf8(?!mb)", "utf8mb3");
  }

  /** Returns the indexes that contain a generated column or an expression. */
  List<Index> computedIndexes() {
    return indexes.stream()
        .filter(index -> index.parts().stream().anyMatch(this::isComputed))
        .toList();
  }

  private boolean isComputed(Part part) {
    return findColumn(part.column())
        .map(column -> column.storage() == Storage.VIRTUAL || column.storage() == Storage.STORED)
        .orElse(true);
  }
}
