package dev.mpp.node.admin.copy;

import static dev.mpp.node.admin.copy.StatementBatches.queryEach;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.copy.RowStreamConverter.Literal;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.IndexPart;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * A table whose rows a logical copy transfers, and the statements that read and write them exactly.
 *
 * @param definition has index parts, of any engine, only if the table has a virtual column or
 *     {@link #DOC_ID}
 * @param autoIncrement the counter before the definitions were dumped; empty if there is none
 */
record CopiedTable(TableDefinition definition, String autoIncrement) {
  /** The column by which InnoDB's full-text indexes refer to a row. */
  static final String DOC_ID = "FTS_DOC_ID";

  /** The definitions of a very large schema would not fit into the heap at once. */
  static final int TABLES_PER_BATCH = 500;

  private static final int MAX_DISPLAYED_LENGTH = 140;

  /** Omits engines whose rows are stored elsewhere. */
  private static final String TABLES_QUERY =
      """
      SELECT TABLE_NAME, TABLE_TYPE, ENGINE, AUTO_INCREMENT FROM information_schema.TABLES
      WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
        AND IFNULL(ENGINE, '') NOT IN ('MRG_MyISAM', 'CONNECT', 'FEDERATED', 'OQGRAPH', 'S3', 'SPHINX', 'SPIDER', 'VP')
      """;

  private static final String INDEXES_QUERY =
      """
      SELECT INDEX_NAME, INDEX_TYPE, COLUMN_NAME FROM information_schema.STATISTICS
      WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s""";

  private static final Set<String> GEOMETRY_TYPES =
      Set.of(
          "geometry",
          "geometrycollection",
          "linestring",
          "multilinestring",
          "multipoint",
          "multipolygon",
          "point",
          "polygon");

  /** Lists the tables of the schemas, except those that {@link SystemTables#isLocal} names. */
  static List<CopiedTable> list(ServerSession donor, List<String> schemas) throws IOException {
    List<CopiedTable> tables = new ArrayList<>();
    for (String schema : schemas) {
      var rows =
          donor.query(connection -> Rows.queryRows(connection, TABLES_QUERY, schema)).stream()
              .filter(row -> !SystemTables.isLocal(nameOf(schema, row)));
      for (var part : rows.gather(Gatherers.windowFixed(TABLES_PER_BATCH)).toList()) {
        var columns =
            queryEach(donor, part, row -> TableDefinition.columnsQuery(nameOf(schema, row)));
        for (int i = 0; i < part.size(); i++) {
          tables.add(read(donor, nameOf(schema, part.get(i)), part.get(i), columns.get(i)));
        }
      }
    }
    return tables;
  }

  private static TableName nameOf(String schema, Map<String, String> row) {
    return new TableName(schema, Rows.text(row, "TABLE_NAME"));
  }

  private static CopiedTable read(
      ServerSession donor,
      TableName name,
      Map<String, String> table,
      List<Map<String, String>> columnRows)
      throws IOException {
    String type = Rows.text(table, "TABLE_TYPE");
    List<Column> columns =
        TableDefinition.toColumns(columnRows, type.equals(TableDefinition.SYSTEM_VERSIONED));
    List<IndexPart> parts = new ArrayList<>();
    if (columns.stream().anyMatch(c -> c.storage() == Storage.VIRTUAL || c.name().equals(DOC_ID))) {
      String sql = forTable(INDEXES_QUERY, name);
      for (var row : donor.query(connection -> Rows.queryRows(connection, sql))) {
        parts.add(
            new IndexPart(
                Rows.text(row, "INDEX_NAME"),
                Rows.text(row, "INDEX_TYPE"),
                Rows.text(row, "COLUMN_NAME"),
                ""));
      }
    }
    return new CopiedTable(
        new TableDefinition(name, type, Rows.text(table, "ENGINE"), columns, List.copyOf(parts)),
        Rows.text(table, "AUTO_INCREMENT"));
  }

  /** Fills the two placeholders of a query with the schema and the name as string literals. */
  static String forTable(String query, TableName table) {
    return query.formatted(SqlQuoting.literal(table.schema()), SqlQuoting.literal(table.name()));
  }

  TableName name() {
    return definition.name();
  }

  List<Column> columns() {
    return definition.columns();
  }

  boolean isVersioned() {
    return definition.type().equals(TableDefinition.SYSTEM_VERSIONED);
  }

  boolean isInnoDb() {
    return definition.engine().equals("InnoDB");
  }

  boolean isTransactional() {
    return isInnoDb() || definition.engine().equals("ROCKSDB");
  }

  /** Returns whether the rows arrive with the dump of the accounts, and are only compared. */
  boolean isDumped() {
    return !isTransactional() && SystemTables.isConfiguration(name());
  }

  /** Returns whether each new row needs a higher {@link #DOC_ID} than all committed rows. */
  boolean hasOwnDocIds() {
    return isInnoDb()
        && columns().stream().anyMatch(column -> column.name().equals(DOC_ID))
        && definition.indexParts().stream().anyMatch(part -> part.type().equals("FULLTEXT"));
  }

  List<Column> indexedVirtualColumns() {
    return columns().stream()
        .filter(column -> column.storage() == Storage.VIRTUAL && definition.isIndexed(column))
        .toList();
  }

  /** Avoids the indexes on virtual columns, which clients with other settings can have damaged. */
  String fromClause() {
    return RowDigest.fromClause(name(), isVersioned())
        + (indexedVirtualColumns().isEmpty() ? "" : " USE INDEX ()");
  }

  /** Returns the query whose output a {@link RowStreamConverter} takes. */
  String rowsQuery() {
    return insertedColumns().stream()
            .map(CopiedTable::selectWithLiteralCode)
            .collect(
                Collectors.joining(
                    "", "SELECT SQL_NO_CACHE '" + RowStreamConverter.ROW + "'", fromClause()))
        + (hasOwnDocIds() ? " ORDER BY " + DOC_ID : "");
  }

  String insertPrefix() {
    return insertedColumns().stream()
        .map(column -> SqlQuoting.identifier(column.name()))
        .collect(Collectors.joining(", ", "INSERT INTO " + name().sql() + " (", ") VALUES "));
  }

  private List<Column> insertedColumns() {
    return columns().stream()
        .filter(c -> c.storage() == Storage.PLAIN || c.storage() == Storage.SYSTEM_TIME)
        .toList();
  }

  private static String selectWithLiteralCode(Column column) {
    String quoted = SqlQuoting.identifier(column.name());
    Literal literal =
        switch (column.type()) {
          case "enum", "set", "bit", "year" -> Literal.UNQUOTED;
          case "vector" -> Literal.BYTES;
          default -> column.maxBytes() > 0 || isGeometry(column) ? Literal.BYTES : Literal.TEXT;
        };
    return ", IF(%s <=> NULL, '%s', '%s'), %s"
        .formatted(quoted, Literal.UNQUOTED.code, literal.code, exactValue(column, quoted));
  }

  /** Returns an expression whose text has all information of a value of the column's type. */
  static String exactValue(Column column, String valueSql) {
    return switch (column.type()) {
      // The server prints no negative zero, but stores one if a negative number underflows.
      case "float" ->
          "IF(%s = 0 AND ATAN2(%1$s, -1) < 0, -1e-50, CAST(%1$s AS DOUBLE))".formatted(valueSql);
      case "double" -> "CAST(" + valueSql + " AS DOUBLE)";
      case "enum", "set", "bit" -> "CAST(" + valueSql + " AS UNSIGNED)";
      case "year" -> "YEAR(" + valueSql + ")"; // A YEAR(2) does not display its century.
      default -> valueSql;
    };
  }

  /** Returns the column's name for a message, without control characters. */
  static String display(Column column) {
    return PlainText.sanitizeLine(SqlQuoting.identifier(column.name()), MAX_DISPLAYED_LENGTH);
  }

  static boolean isGeometry(Column column) {
    return GEOMETRY_TYPES.contains(column.type());
  }
}
