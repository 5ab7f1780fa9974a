package dev.mpp.node.admin.revert;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.table.LogicalCopyObstacles;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Asks {@link RevertSafety} about a server's settings and all of its application tables, before any
 * failover. Methods block and change nothing. Confined to one thread.
 *
 * <p>A server can have tens of thousands of tables, so the survey streams their metadata and reads
 * the whole definition only of an InnoDB table that is not plain. It never opens a MEMORY table,
 * which could log a transaction.
 */
final class RevertSurvey {
  private static final int MAX_DEFINITIONS = 500;
  private static final int TABLES_PER_QUERY = 2_000;
  private static final int MAX_ROW_BYTES = 64 << 10;
  private static final List<String> TABLE_NAME = List.of("TABLE_SCHEMA", "TABLE_NAME");
  private static final Comparator<TableName> BY_NAME =
      Comparator.comparing(TableName::schema).thenComparing(TableName::name);

  private static final String APPLICATION_TABLES =
      "TABLES WHERE TABLE_TYPE NOT IN ('VIEW', 'SYSTEM VIEW', 'TEMPORARY') AND CAST(TABLE_SCHEMA AS BINARY)"
          + " NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys', 'mpp', 'mpp_copy_test')";

  /**
   * What would force a reseed.
   *
   * @param unexaminedTables the number of tables whose definitions exceeded the survey's limit
   * @param logicalObstacle why the definitions that were read rule out a logical copy, if they do
   */
  record Result(
      List<RevertRefusal> settings,
      List<RevertRefusal> tables,
      int unexaminedTables,
      Optional<String> logicalObstacle) {}

  private final ServerSession server;
  private final RevertSafety safety;

  RevertSurvey(ServerSession server) {
    this.server = server;
    this.safety = new RevertSafety(server);
  }

  /** Covers the tables that the session's account can see. */
  Result run() throws IOException {
    return server.query(_ -> survey());
  }

  private Result survey() throws SQLException {
    List<RevertRefusal> refusals = new ArrayList<>();
    List<TableName> innoDb = new ArrayList<>();
    for (TableDefinition table : listTables()) {
      if (!table.isSequence()) {
        RevertSafety.checkKind(table)
            .ifPresentOrElse(refusals::add, () -> innoDb.add(table.name()));
      }
    }
    Set<TableName> unusual = findUnusualTables(innoDb);
    LogicalCopyObstacles obstacles = LogicalCopyObstacles.of(server);
    Optional<String> logicalObstacle = Optional.empty();
    for (TableName name : unusual.stream().limit(MAX_DEFINITIONS).toList()) {
      TableDefinition table = TableDefinition.read(server, name);
      safety.checkTable(table).ifPresent(refusals::add);
      if (server.isMariaDb() && logicalObstacle.isEmpty()) {
        logicalObstacle = obstacles.findLikely(table);
      }
    }
    refusals.addAll(ForeignKeyActions.listRefusals(server));
    return new Result(
        safety.checkSettings(),
        refusals,
        Math.max(0, unusual.size() - MAX_DEFINITIONS),
        logicalObstacle);
  }

  /** Returns definitions without columns and indexes. */
  private List<TableDefinition> listTables() throws SQLException {
    List<TableDefinition> tables = new ArrayList<>();
    stream(
        List.of("TABLE_SCHEMA", "TABLE_NAME", "TABLE_TYPE", "ENGINE"),
        APPLICATION_TABLES,
        row ->
            tables.add(
                new TableDefinition(
                    toName(row),
                    Rows.text(row, "TABLE_TYPE"),
                    Rows.text(row, "ENGINE"),
                    List.of(),
                    List.of())));
    tables.sort(Comparator.comparing(TableDefinition::name, BY_NAME));
    return tables;
  }

  /** Returns those of the tables that have more than plain columns and indexes on them. */
  private Set<TableName> findUnusualTables(List<TableName> tables) throws SQLException {
    Set<TableName> unusual = new TreeSet<>(BY_NAME);
    List<String> fields = new ArrayList<>(TABLE_NAME);
    fields.addAll(TableDefinition.COLUMN_FIELDS);
    for (String source : listColumnSources(tables)) {
      stream(
          fields,
          source,
          row -> {
            if (!RevertSafety.isPlain(toName(row), TableDefinition.toColumn(row, false))) {
              unusual.add(toName(row));
            }
          });
    }
    if (!server.isMariaDb()) {
      stream(
          TABLE_NAME, "STATISTICS WHERE EXPRESSION IS NOT NULL", row -> unusual.add(toName(row)));
    } else if (safety.runsTriggers()) {
      stream(
          List.of("EVENT_OBJECT_SCHEMA", "EVENT_OBJECT_TABLE"),
          "TRIGGERS",
          row ->
              unusual.add(
                  new TableName(
                      Rows.text(row, "EVENT_OBJECT_SCHEMA"),
                      Rows.text(row, "EVENT_OBJECT_TABLE"))));
    }
    unusual.retainAll(Set.copyOf(tables));
    return unusual;
  }

  /**
   * To list a view's columns, MariaDB opens the view's tables. Its queries therefore name each
   * table.
   */
  private List<String> listColumnSources(List<TableName> tables) {
    if (!server.isMariaDb()) {
      return List.of("COLUMNS");
    }
    Map<String, List<String>> namesBySchema =
        tables.stream()
            .collect(
                Collectors.groupingBy(
                    TableName::schema,
                    Collectors.mapping(
                        table -> SqlQuoting.literal(table.name()), Collectors.toList())));
    return namesBySchema.entrySet().stream()
        .flatMap(
            schema ->
                schema.getValue().stream()
                    .gather(Gatherers.windowFixed(TABLES_PER_QUERY))
                    .map(
                        names ->
                            "COLUMNS WHERE TABLE_SCHEMA = %s AND TABLE_NAME IN (%s)"
                                .formatted(
                                    SqlQuoting.literal(schema.getKey()), String.join(", ", names))))
        .toList();
  }

  /** Queries a table of {@code information_schema}. The consumer must not use the session. */
  private void stream(List<String> fields, String source, Consumer<Map<String, String>> consumer)
      throws SQLException {
    StreamedRows.query(
        server.connection(),
        "SELECT %s FROM information_schema.%s".formatted(String.join(", ", fields), source),
        MAX_ROW_BYTES,
        values -> {
          Map<String, String> row = new HashMap<>();
          for (int i = 0; i < fields.size(); i++) {
            byte[] value = values.get(i);
            if (value != null) {
              row.put(fields.get(i), new String(value, UTF_8));
            }
          }
          consumer.accept(row);
        });
  }

  private static TableName toName(Map<String, String> row) {
    return new TableName(Rows.text(row, "TABLE_SCHEMA"), Rows.text(row, "TABLE_NAME"));
  }
}
