package dev.mpp.node.admin;

import static dev.mpp.node.admin.StatementBatches.queryEach;

import dev.mpp.node.admin.RowStreamConverter.Literal;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Copies the rows of a logical copy from one snapshot. {@code mariadb-dump} cannot do this exactly:
 * it prints only six digits of a FLOAT, and converts text to Unicode and back.
 *
 * <p>One {@code mariadb} client runs {@link #readScript} on the donor, and {@link #convert} turns
 * its output into the input of several clients on the recipient.
 *
 * <p>The snapshot does not cover non-transactional tables. They are read first, and must have the
 * same digest before the snapshot, after the snapshot, and on the recipient. Later writes to them
 * are replicated like any other. Methods block, and must not run concurrently.
 */
final class RowCopy {
  /** Both servers must print and parse TIMESTAMP values without daylight saving time. */
  static final String TIME_ZONE_SETTING = "time_zone = '+00:00'";

  private static final String READ_SETTINGS_SQL =
      "SET character_set_results = binary, idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, "
          + TIME_ZONE_SETTING;

  private static final String WRITE_SETTINGS_SQL =
      "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', system_versioning_insert_history = 1,"
          + " system_versioning_alter_history = KEEP, innodb_lock_wait_timeout = 3600, "
          + TIME_ZONE_SETTING;

  /** Omits engines whose rows are stored elsewhere, and the server's own tables. */
  private static final String TABLES_QUERY =
      """
      SELECT TABLE_NAME, TABLE_TYPE = 'SYSTEM VERSIONED' AS versioned, AUTO_INCREMENT,
        ENGINE IN ('InnoDB', 'ROCKSDB') AS transactional, ENGINE = 'InnoDB' AS innodb
      FROM information_schema.TABLES
      WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
        AND IFNULL(ENGINE, '') NOT IN ('MRG_MyISAM', 'CONNECT', 'FEDERATED', 'OQGRAPH', 'S3', 'SPHINX', 'SPIDER', 'VP')
        AND (TABLE_SCHEMA <> 'mysql' OR ENGINE = 'InnoDB' AND TABLE_NAME NOT REGEXP '_stats$|^gtid_|^transaction_registry$')
      """;

  private static final String COLUMNS_QUERY =
      """
      SELECT COLUMN_NAME, DATA_TYPE, CHARACTER_OCTET_LENGTH IS NOT NULL AS is_string, IS_GENERATED = 'ALWAYS' AS is_generated
      FROM information_schema.COLUMNS
      WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s AND (IS_GENERATED = 'NEVER' OR GENERATION_EXPRESSION IN ('ROW START', 'ROW END'))
      ORDER BY ORDINAL_POSITION
      """;

  /** Lists literal defaults that SHOW CREATE TABLE may have rounded or replaced with a "?". */
  private static final String INEXACT_DEFAULTS_QUERY =
      """
      SELECT COLUMN_NAME, DATA_TYPE, COLUMN_DEFAULT FROM information_schema.COLUMNS
      WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s AND (DATA_TYPE = 'float' AND COLUMN_DEFAULT REGEXP '^-?[0-9.]+(e-?[0-9]+)?$'
        OR DATA_TYPE IN ('char', 'varchar') AND LOCATE('?', COLUMN_DEFAULT) AND COLUMN_DEFAULT REGEXP '^(''[^'']*'')+$')
      """;

  private static final String SNAPSHOT_POSITION_SQL =
      """
      BINLOG_GTID_POS(
        (SELECT VARIABLE_VALUE FROM information_schema.SESSION_STATUS WHERE VARIABLE_NAME = 'BINLOG_SNAPSHOT_FILE'),
        (SELECT VARIABLE_VALUE FROM information_schema.SESSION_STATUS WHERE VARIABLE_NAME = 'BINLOG_SNAPSHOT_POSITION'))""";

  /** The definitions of a very large schema would not fit into the heap at once. */
  private static final int TABLES_PER_BATCH = 500;

  /** Keys whose checks lock other rows, so that concurrent inserts could deadlock. */
  private static final Pattern LOCKING_KEY =
      Pattern.compile("USING HASH|WITHOUT OVERLAPS|SPATIAL KEY|VECTOR KEY");

  private static final Set<String> OTHER_BINARY_TYPES =
      Set.of(
          "geometry",
          "geometrycollection",
          "linestring",
          "multilinestring",
          "multipoint",
          "multipolygon",
          "point",
          "polygon",
          "vector");

  /** The lines between the rows. Each has the index of a table, or 0, and a value. */
  private enum Marker {
    DIGEST,
    /** Precedes the statements of a table, which one loader must run in order. */
    NEXT_LOADER,
    AUTO_INCREMENT,
    TABLE,
    /** The last line, with the GTID position of the snapshot. */
    END;

    String select(int tableIndex, String valueSql) {
      return "SELECT '%s', %s, %s".formatted(name(), tableIndex, valueSql);
    }
  }

  /**
   * @param expression reads the value without loss
   */
  private record Column(String quoted, String expression, Literal literal) {
    static Column of(String name, String type, boolean isString) {
      String quoted = SqlQuoting.identifier(name);
      return switch (type) {
        case "float", "double" ->
            new Column(quoted, "CAST(" + quoted + " AS DOUBLE)", Literal.TEXT);
        case "enum", "set", "bit" ->
            new Column(quoted, "CAST(" + quoted + " AS UNSIGNED)", Literal.UNQUOTED);
        default ->
            new Column(
                quoted,
                quoted,
                isString || OTHER_BINARY_TYPES.contains(type) ? Literal.BYTES : Literal.TEXT);
      };
    }
  }

  /**
   * @param autoIncrement the counter before the definitions were dumped; empty if there is none
   */
  private record Table(
      String schema,
      String name,
      List<Column> columns,
      boolean versioned,
      boolean transactional,
      String autoIncrement) {
    String quoted() {
      return SqlQuoting.identifier(schema) + "." + SqlQuoting.identifier(name);
    }

    String fromClause() {
      return " FROM " + quoted() + (versioned ? " FOR SYSTEM_TIME ALL" : "");
    }

    /** Does not depend on the order of the rows or, unlike CHECKSUM TABLE, on their format. */
    String digestExpression() {
      return columns.stream()
          .map(column -> ", IFNULL(CRC32(" + column.expression() + "), '')")
          .collect(
              Collectors.joining(
                  "", "CONCAT_WS(':', COUNT(*), SUM(CRC32(CONCAT_WS(',', ''", "))))"));
    }

    String rowsQuery() {
      return columns.stream()
          .map(
              column ->
                  ", IF(%s <=> NULL, '%s', '%s'), %s"
                      .formatted(
                          column.quoted(),
                          Literal.UNQUOTED.code,
                          column.literal().code,
                          column.expression()))
          .collect(
              Collectors.joining(
                  "", "SELECT SQL_NO_CACHE '" + RowStreamConverter.ROW + "'", fromClause()));
    }

    String insertPrefix() {
      return columns.stream()
          .map(Column::quoted)
          .collect(Collectors.joining(", ", "INSERT INTO " + quoted() + " (", ") VALUES "));
    }
  }

  private final ServerSession donor;
  private final List<Table> tables = new ArrayList<>();
  private final Map<Table, List<String>> defaultCorrections = new HashMap<>();
  private final Map<Table, String> digests = new HashMap<>();

  /**
   * The tables that several loaders may fill at the same time. Their size is no criterion, because
   * a server's statistics can lag far behind the data.
   */
  private final Set<Table> divisible = new HashSet<>();

  private final Map<Table, Long> rowCounts = new HashMap<>();
  private Optional<Table> currentTable = Optional.empty();
  private Optional<String> position = Optional.empty();

  /** Lists the tables of the schemas. Call this before their definitions are dumped. */
  RowCopy(ServerSession donor, List<String> schemas) throws IOException {
    this.donor = donor;
    for (String schema : schemas) {
      addTablesOf(schema);
    }
    tables.sort(Comparator.comparing(Table::transactional).thenComparing(Table::quoted));
    // Finds an unreadable table, such as one whose tablespace was discarded.
    var _ = queryEach(donor, tables, table -> "SELECT 1" + table.fromClause() + " LIMIT 1");
    var defaults =
        queryEach(donor, tables, t -> forTable(INEXACT_DEFAULTS_QUERY, t.schema(), t.name()));
    for (int i = 0; i < tables.size(); i++) {
      planDefaultCorrections(tables.get(i), defaults.get(i));
    }
    for (var part : divisible.stream().gather(Gatherers.windowFixed(TABLES_PER_BATCH)).toList()) {
      removeIndivisible(part);
    }
  }

  private void removeIndivisible(List<Table> part) throws IOException {
    var definitions = queryEach(donor, part, table -> "SHOW CREATE TABLE " + table.quoted());
    for (int i = 0; i < part.size(); i++) {
      String definition = Rows.text(Rows.firstRow(definitions.get(i)), "Create Table");
      // Without a primary key, the order of the inserts becomes the order of the rows.
      if (!definition.contains("PRIMARY KEY")
          || LOCKING_KEY.matcher(definition).find()
          || defaultCorrections.containsKey(part.get(i))) {
        divisible.remove(part.get(i));
      }
    }
  }

  private void addTablesOf(String schema) throws IOException {
    var rows = donor.query(connection -> Rows.queryRows(connection, TABLES_QUERY, schema));
    for (var part : rows.stream().gather(Gatherers.windowFixed(TABLES_PER_BATCH)).toList()) {
      var columns =
          queryEach(
              donor, part, row -> forTable(COLUMNS_QUERY, schema, Rows.text(row, "TABLE_NAME")));
      for (int i = 0; i < part.size(); i++) {
        Map<String, String> row = part.get(i);
        boolean versioned = Rows.isOn(row, "versioned");
        tables.add(
            new Table(
                schema,
                Rows.text(row, "TABLE_NAME"),
                toColumns(columns.get(i), versioned),
                versioned,
                Rows.isOn(row, "transactional"),
                Rows.text(row, "AUTO_INCREMENT")));
        if (Rows.isOn(row, "innodb")) {
          divisible.add(tables.getLast());
        }
      }
    }
  }

  private static String forTable(String query, String schema, String table) {
    return query.formatted(SqlQuoting.literal(schema), SqlQuoting.literal(table));
  }

  private static List<Column> toColumns(List<Map<String, String>> rows, boolean versioned) {
    List<Column> columns = new ArrayList<>();
    boolean hasHiddenPeriod = versioned;
    for (Map<String, String> row : rows) {
      hasHiddenPeriod &= !Rows.isOn(row, "is_generated");
      columns.add(
          Column.of(
              Rows.text(row, "COLUMN_NAME"),
              Rows.text(row, "DATA_TYPE"),
              Rows.isOn(row, "is_string")));
    }
    if (hasHiddenPeriod) {
      columns.add(Column.of("row_start", "timestamp", false));
      columns.add(Column.of("row_end", "timestamp", false));
    }
    return List.copyOf(columns);
  }

  private void planDefaultCorrections(Table table, List<Map<String, String>> inexactDefaults)
      throws IOException {
    for (Map<String, String> row : inexactDefaults) {
      String column = SqlQuoting.identifier(Rows.text(row, "COLUMN_NAME"));
      boolean isFloat = Rows.text(row, "DATA_TYPE").equals("float");
      String literalSql =
          isFloat
              ? "CONCAT(CAST(DEFAULT(t." + column + ") AS DOUBLE))"
              : "CONCAT('0x', HEX(DEFAULT(t." + column + ")))";
      // The result is NULL for a NOT NULL column of an empty table.
      String sql =
          "SELECT %s AS literal FROM (SELECT 1) AS one LEFT JOIN %s AS t ON TRUE LIMIT 1"
              .formatted(literalSql, table.quoted());
      String literal = donor.query(connection -> Rows.queryValue(connection, sql));
      if (!literal.isEmpty()
          && !(isFloat
              && Float.compare(
                      Float.parseFloat(literal), Float.parseFloat(Rows.text(row, "COLUMN_DEFAULT")))
                  == 0)) {
        defaultCorrections
            .computeIfAbsent(table, _ -> new ArrayList<>())
            .add("ALTER " + column + " SET DEFAULT " + literal);
      }
    }
  }

  /** Returns the options that make a dump of the {@code mysql} schema skip this class's rows. */
  List<String> ignoreOptions() {
    return tables.stream()
        .filter(table -> table.schema().equals("mysql"))
        .map(table -> "--ignore-table-data=mysql." + table.name())
        .toList();
  }

  /** Returns the statements whose output {@link #convert} expects. */
  String readScript() {
    List<String> digestQueries = new ArrayList<>();
    List<String> tableQueries = new ArrayList<>();
    for (int index = 0; index < tables.size(); index++) {
      Table table = tables.get(index);
      if (!table.transactional()) {
        digestQueries.add(
            Marker.DIGEST.select(index, table.digestExpression()) + table.fromClause());
      }
      tableQueries.add(Marker.NEXT_LOADER.select(index, "''"));
      if (!table.autoIncrement().isEmpty()) {
        // Rows may have been inserted and deleted since the definitions were dumped.
        tableQueries.add(
            Marker.AUTO_INCREMENT.select(index, "AUTO_INCREMENT")
                + " FROM information_schema.TABLES WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s AND AUTO_INCREMENT > %s"
                    .formatted(
                        SqlQuoting.literal(table.schema()),
                        SqlQuoting.literal(table.name()),
                        table.autoIncrement()));
      }
      tableQueries.add(Marker.TABLE.select(index, "''"));
      tableQueries.add(table.rowsQuery());
      tableQueries.add("ROLLBACK TO SAVEPOINT unlocked"); // Releases the metadata locks.
    }
    List<String> script = new ArrayList<>(List.of(READ_SETTINGS_SQL));
    script.addAll(digestQueries);
    script.add("START TRANSACTION WITH CONSISTENT SNAPSHOT");
    script.add("SAVEPOINT unlocked");
    script.add("SET @position = " + SNAPSHOT_POSITION_SQL);
    script.addAll(digestQueries);
    script.addAll(tableQueries);
    script.add(Marker.END.select(0, "@position") + " FROM DUAL WHERE @position IS NOT NULL");
    return "DELIMITER ;;\n" + String.join(";;\n", StatementBatches.join(script)) + ";;\n";
  }

  /** Converts the output of {@link #readScript} to SQL for the recipient's empty tables. */
  void convert(InputStream in, List<OutputStream> outputs) throws IOException {
    var loaders = new LoaderStreams(outputs);
    var converter = new RowStreamConverter(in, loaders);
    for (int i = 0; i < loaders.count(); i++) {
      converter.writeStatement(WRITE_SETTINGS_SQL);
      loaders.next();
    }
    converter.convert(fields -> onMarker(fields, converter, loaders));
  }

  private void onMarker(List<String> fields, RowStreamConverter converter, LoaderStreams loaders)
      throws IOException {
    currentTable.ifPresent(table -> rowCounts.put(table, converter.rowCount()));
    int index = Integer.parseInt(fields.get(1));
    String value = fields.get(2);
    switch (Marker.valueOf(fields.getFirst())) {
      case NEXT_LOADER -> loaders.next();
      case DIGEST -> requireSameDigest(tables.get(index), value);
      case AUTO_INCREMENT ->
          converter.writeStatement(
              "ALTER TABLE " + tables.get(index).quoted() + " AUTO_INCREMENT = " + value);
      case TABLE -> beginTable(tables.get(index), converter);
      case END -> position = Optional.of(value);
    }
  }

  private void beginTable(Table table, RowStreamConverter converter) throws IOException {
    List<String> corrections = defaultCorrections.get(table);
    if (corrections != null) {
      // This must be the last ALTER TABLE, because each one rounds the FLOAT defaults again.
      converter.writeStatement(
          "ALTER TABLE " + table.quoted() + " " + String.join(", ", corrections));
    }
    converter.beginRows(table.insertPrefix(), divisible.contains(table));
    currentTable = Optional.of(table);
  }

  /**
   * Checks that the recipient has received a complete and consistent copy.
   *
   * @param recipient a session with {@link #TIME_ZONE_SETTING}
   * @return the GTID position of the copied rows
   */
  String verify(ServerSession recipient) throws IOException {
    String snapshotPosition =
        position.orElseThrow(() -> new IOException("the donor did not report a GTID position"));
    var results =
        queryEach(
            recipient,
            tables,
            table ->
                "SELECT %s AS result%s"
                    .formatted(
                        table.transactional() ? "COUNT(*)" : table.digestExpression(),
                        table.fromClause()));
    for (int i = 0; i < tables.size(); i++) {
      Table table = tables.get(i);
      String result = Rows.text(Rows.firstRow(results.get(i)), "result");
      if (!table.transactional()) {
        requireSameDigest(table, result);
      } else if (!result.equals(String.valueOf(rowCounts.get(table)))) {
        throw new IOException(
            "%s has %s rows in the copy, but the donor sent %d"
                .formatted(table.quoted(), result, rowCounts.get(table)));
      }
    }
    return ReplicaSetup.completeCopyPosition(snapshotPosition, donor);
  }

  private void requireSameDigest(Table table, String digest) throws IOException {
    if (!digests.computeIfAbsent(table, _ -> digest).equals(digest)) {
      throw LogicalCopy.nonTransactionalChange(List.of(table.quoted()));
    }
  }
}
