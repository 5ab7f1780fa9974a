package dev.mpp.node.admin.copy;

import static dev.mpp.node.admin.copy.StatementBatches.queryEach;

import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.admin.table.TableName;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;

/**
 * Copies the rows of a logical copy from one snapshot. {@code mariadb-dump} cannot do this exactly:
 * it prints only six digits of a FLOAT, and converts text to Unicode and back.
 *
 * <p>One {@code mariadb} client runs {@link #readScript} on the donor, and {@link #convert} turns
 * its output into the input of several clients on the recipient.
 *
 * <p>The recipient must end with the {@link RowDigest} that each table has in the snapshot.
 *
 * <p>The snapshot does not cover non-transactional tables. They are read first, and must have the
 * same digest before the snapshot, after the snapshot, and on the recipient. Later writes to them
 * are replicated like any other. Methods block, and must not run concurrently.
 */
final class RowCopy {
  /** Both servers must print and parse TIMESTAMP values without daylight saving time. */
  static final String TIME_ZONE_SETTING = "time_zone = '+00:00'";

  /** The assignments under which the recipient stores values and computes generated columns. */
  static final String VALUE_SETTINGS =
      "sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', " + TIME_ZONE_SETTING;

  private static final String READ_SETTINGS_SQL =
      "SET character_set_results = binary, idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, "
          + TIME_ZONE_SETTING;

  private static final String WRITE_SETTINGS_SQL =
      "SET system_versioning_insert_history = 1, system_versioning_alter_history = KEEP,"
          + " innodb_lock_wait_timeout = 3600, "
          + VALUE_SETTINGS;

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

  /** Keys whose checks lock other rows, so that concurrent inserts could deadlock. */
  private static final Pattern LOCKING_KEY =
      Pattern.compile("USING HASH|WITHOUT OVERLAPS|SPATIAL KEY|VECTOR KEY");

  /** The lines between the rows. Each has the index of a table, or 0, and a value. */
  private enum Marker {
    DIGEST,
    /** Precedes the statements of a table, which one loader must run in order. */
    NEXT_LOADER,
    AUTO_INCREMENT,
    TABLE,
    /** Follows the rows of a transactional table, with their digest. */
    TABLE_END,
    /** One of the two results of {@link ComputedColumns#indexQueries}. */
    INDEXES,
    /** The last line, with the GTID position of the snapshot. */
    END;

    String select(int tableIndex, String valueSql) {
      return "SELECT SQL_NO_CACHE '%s', %s, %s".formatted(name(), tableIndex, valueSql);
    }
  }

  private final ServerSession donor;
  private final ComputedColumns computedColumns;
  private final List<CopiedTable> tables;
  private final Map<TableName, List<String>> defaultCorrections = new HashMap<>();
  private final Map<TableName, String> digests = new HashMap<>();
  private final Map<TableName, String> indexDigests = new HashMap<>();
  private final Set<TableName> differing = new LinkedHashSet<>();

  /**
   * The tables that several loaders may fill at the same time. Their size is no criterion, because
   * a server's statistics can lag far behind the data.
   */
  private final Set<TableName> divisible = new HashSet<>();

  private Optional<String> position = Optional.empty();

  /** Lists the tables of the schemas. Call this before their definitions are dumped. */
  RowCopy(ServerSession donor, List<String> schemas, ComputedColumns computedColumns)
      throws IOException {
    this.donor = donor;
    this.computedColumns = computedColumns;
    tables =
        CopiedTable.list(donor, schemas).stream()
            .sorted(
                Comparator.comparing(CopiedTable::isTransactional)
                    .thenComparing(table -> table.name().sql()))
            .toList();
    // Finds an unreadable table, such as one whose tablespace was discarded.
    var _ = queryEach(donor, tables, table -> "SELECT 1" + table.fromClause() + " LIMIT 1");
    var defaults =
        queryEach(donor, tables, t -> CopiedTable.forTable(INEXACT_DEFAULTS_QUERY, t.name()));
    for (int i = 0; i < tables.size(); i++) {
      planDefaultCorrections(tables.get(i).name(), defaults.get(i));
    }
    for (List<TableName> part :
        tables.stream()
            .filter(table -> table.isInnoDb() && !table.hasOwnDocIds())
            .map(CopiedTable::name)
            .gather(Gatherers.windowFixed(CopiedTable.TABLES_PER_BATCH))
            .toList()) {
      addDivisible(part);
    }
  }

  private void addDivisible(List<TableName> part) throws IOException {
    var definitions = queryEach(donor, part, table -> "SHOW CREATE TABLE " + table.sql());
    for (int i = 0; i < part.size(); i++) {
      String definition = Rows.text(Rows.firstRow(definitions.get(i)), "Create Table");
      // Without a primary key, the order of the inserts becomes the order of the rows.
      if (definition.contains("PRIMARY KEY")
          && !LOCKING_KEY.matcher(definition).find()
          && !defaultCorrections.containsKey(part.get(i))) {
        divisible.add(part.get(i));
      }
    }
  }

  private void planDefaultCorrections(TableName table, List<Map<String, String>> inexactDefaults)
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
              .formatted(literalSql, table.sql());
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
        .filter(table -> table.name().schema().equals(SystemTables.SCHEMA) && !table.isDumped())
        .map(table -> "--ignore-table-data=mysql." + table.name().name())
        .toList();
  }

  /** Returns the statements whose output {@link #convert} expects. */
  String readScript() {
    List<String> digestQueries = new ArrayList<>();
    List<String> tableQueries = new ArrayList<>();
    for (int index = 0; index < tables.size(); index++) {
      CopiedTable table = tables.get(index);
      if (!table.isTransactional()) {
        digestQueries.add(selectDigest(Marker.DIGEST, index));
      }
      if (!table.isDumped()) {
        tableQueries.addAll(listTableQueries(index));
      }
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

  private List<String> listTableQueries(int index) {
    CopiedTable table = tables.get(index);
    List<String> queries = new ArrayList<>(List.of(Marker.NEXT_LOADER.select(index, "''")));
    if (!table.autoIncrement().isEmpty()) {
      // Rows may have been inserted and deleted since the definitions were dumped.
      queries.add(
          Marker.AUTO_INCREMENT.select(index, "AUTO_INCREMENT")
              + CopiedTable.forTable(
                  " FROM information_schema.TABLES WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s",
                  table.name())
              + " AND AUTO_INCREMENT > "
              + table.autoIncrement());
    }
    queries.add(Marker.TABLE.select(index, "''"));
    queries.add(table.rowsQuery());
    if (table.isTransactional()) {
      queries.add(selectDigest(Marker.TABLE_END, index));
    }
    queries.addAll(computedColumns.indexQueries(table, sql -> Marker.INDEXES.select(index, sql)));
    queries.add("ROLLBACK TO SAVEPOINT unlocked"); // Releases the metadata locks.
    return queries;
  }

  private String selectDigest(Marker marker, int index) {
    CopiedTable table = tables.get(index);
    return marker.select(index, RowDigest.ofRows(table.columns())) + table.fromClause();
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
    CopiedTable table = tables.get(Integer.parseInt(fields.get(1)));
    TableName name = table.name();
    String value = fields.get(2);
    switch (Marker.valueOf(fields.getFirst())) {
      case NEXT_LOADER -> loaders.next();
      case DIGEST -> {
        if (!digests.computeIfAbsent(name, _ -> value).equals(value)) {
          throw LogicalCopy.nonTransactionalChange(List.of(name.toString()));
        }
      }
      case AUTO_INCREMENT ->
          converter.writeStatement("ALTER TABLE " + name.sql() + " AUTO_INCREMENT = " + value);
      case TABLE -> beginTable(table, converter);
      case TABLE_END -> {
        digests.put(name, value);
        if (needsOneTransaction(table)) {
          converter.writeStatement("COMMIT");
        }
      }
      case INDEXES -> {
        if (!indexDigests.computeIfAbsent(name, _ -> value).equals(value)) {
          differing.add(name);
        }
      }
      case END -> position = Optional.of(value);
    }
  }

  private void beginTable(CopiedTable table, RowStreamConverter converter) throws IOException {
    List<String> corrections = defaultCorrections.get(table.name());
    if (corrections != null) {
      // This must be the last ALTER TABLE, because each one rounds the FLOAT defaults again.
      converter.writeStatement(
          "ALTER TABLE " + table.name().sql() + " " + String.join(", ", corrections));
    }
    if (needsOneTransaction(table)) {
      converter.writeStatement("START TRANSACTION");
    }
    converter.beginRows(table.insertPrefix(), divisible.contains(table.name()));
  }

  /** The versions of a row can share a document ID, which InnoDB rejects once it is committed. */
  private static boolean needsOneTransaction(CopiedTable table) {
    return table.hasOwnDocIds() && table.isVersioned();
  }

  /** Fails if a row uses a member of an ENUM or SET whose definition was dumped incorrectly. */
  void requirePrintableMembers() throws IOException {
    for (CopiedTable table : tables) {
      if (UnloadableValues.findUnprintableMember(donor, table).isPresent()) {
        throw new InexactCopyException(List.of(table.name()), false);
      }
    }
  }

  /**
   * Checks that the recipient has received an exact and consistent copy.
   *
   * @param recipient a session with {@link #TIME_ZONE_SETTING}
   * @return the GTID position of the copied rows
   * @throws InexactCopyException if a table differs from the donor's
   */
  String verify(ServerSession recipient) throws IOException {
    String snapshotPosition =
        position.orElseThrow(() -> new IOException("the donor did not report a GTID position"));
    var results =
        queryEach(
            recipient,
            tables,
            table ->
                "SELECT %s AS digest%s"
                    .formatted(RowDigest.ofRows(table.columns()), table.fromClause()));
    boolean mayHaveChanged = true;
    for (int i = 0; i < tables.size(); i++) {
      CopiedTable table = tables.get(i);
      if (!Rows.text(Rows.firstRow(results.get(i)), "digest").equals(digests.get(table.name()))) {
        differing.add(table.name());
      }
      mayHaveChanged &= !(table.isTransactional() && differing.contains(table.name()));
    }
    if (!differing.isEmpty()) {
      throw new InexactCopyException(differing, mayHaveChanged);
    }
    return ReplicaSetup.completeCopyPosition(snapshotPosition, donor);
  }
}
