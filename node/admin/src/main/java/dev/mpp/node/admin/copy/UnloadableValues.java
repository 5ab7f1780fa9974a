package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.table.LogicalCopyObstacles;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds values that a MariaDB table can hold, but that a logical copy cannot insert. Only tables
 * whose definition allows such values are read. Methods block and take no row lock.
 */
final class UnloadableValues {
  /**
   * @param condition selects the rows with such a value
   * @param reason completes a sentence that starts with the table's name
   */
  private record Probe(String condition, String reason) {}

  private UnloadableValues() {}

  /** Returns a sentence that names the table and the first such value's column. */
  static Optional<String> find(ServerSession donor, CopiedTable table) throws IOException {
    Optional<String> certain = LogicalCopyObstacles.findCertain(table.definition());
    if (certain.isPresent()) {
      return certain;
    }
    List<Probe> probes = new ArrayList<>(listMemberProbes(table));
    for (Column column : table.columns()) {
      // ALTER TABLE … ADD COLUMN gives existing rows this value.
      if (column.storage() == Storage.PLAIN && CopiedTable.isGeometry(column)) {
        probes.add(
            new Probe(
                "LENGTH(" + quote(column) + ") = 0",
                "has an empty geometry in " + CopiedTable.display(column)));
      }
    }
    if (table.isVersioned()) {
      List<Column> period =
          table.columns().stream().filter(c -> c.storage() == Storage.SYSTEM_TIME).toList();
      List<Column> ordered = period.getFirst().isRowEnd() ? period.reversed() : period;
      probes.add(
          new Probe(
              quote(ordered.getFirst()) + " >= " + quote(ordered.getLast()),
              "has a history row that does not end after its start"));
    }
    if (table.hasOwnDocIds()) {
      probes.add(new Probe(CopiedTable.DOC_ID + " = 0", "has the " + CopiedTable.DOC_ID + " 0"));
    }
    return run(donor, table, probes);
  }

  /** Like {@link #find}, but only for members of an ENUM or SET, which no digest reveals. */
  static Optional<String> findUnprintableMember(ServerSession donor, CopiedTable table)
      throws IOException {
    return run(donor, table, listMemberProbes(table));
  }

  /** The definition of an ENUM or SET has a question mark for each character that utf8mb3 lacks. */
  private static List<Probe> listMemberProbes(CopiedTable table) {
    return table.columns().stream()
        .filter(column -> column.storage() != Storage.VIRTUAL && column.fullType().contains("?"))
        .map(
            column ->
                new Probe(
                    "BINARY %s <> BINARY CONVERT(CONVERT(%1$s USING utf8mb3) USING %s)"
                        .formatted(
                            quote(column),
                            column.charset().isEmpty() ? "binary" : column.charset()),
                    "uses a member of %s that mariadb-dump cannot print"
                        .formatted(CopiedTable.display(column))))
        .toList();
  }

  private static Optional<String> run(ServerSession donor, CopiedTable table, List<Probe> probes)
      throws IOException {
    if (probes.isEmpty()) {
      return Optional.empty();
    }
    var firstMatch = new StringBuilder("CASE");
    for (int i = 0; i < probes.size(); i++) {
      firstMatch.append(" WHEN %s THEN %d".formatted(probes.get(i).condition(), i));
    }
    String sql =
        "SELECT %s END%s WHERE %1$s END IS NOT NULL LIMIT 1"
            .formatted(firstMatch, table.fromClause());
    String index = donor.query(connection -> Rows.queryValue(connection, sql));
    return index.isEmpty()
        ? Optional.empty()
        : Optional.of(table.name() + " " + probes.get(Integer.parseInt(index)).reason());
  }

  private static String quote(Column column) {
    return SqlQuoting.identifier(column.name());
  }
}
