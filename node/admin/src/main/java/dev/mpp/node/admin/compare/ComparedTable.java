package dev.mpp.node.admin.compare;

import dev.mpp.node.admin.compare.ComparedPair.Both;
import dev.mpp.node.admin.compare.TableLayout.Index;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of a table that two servers define alike, and the SQL that reads them on either.
 *
 * <p>A row's <em>ID</em> is the hash of its unique key or, without such a key, of all its values.
 */
final class ComparedTable {
  final TableName name;

  /** The time limit of each read. */
  final Duration readLimit;

  final List<Column> columns;
  final KeyOrder order;
  private final Optional<Index> key;
  private final boolean hasHistory;
  private final List<Column> idColumns = new ArrayList<>();

  ComparedTable(TableName name, Both<TableLayout> layouts, Duration readLimit) {
    this.name = name;
    this.readLimit = readLimit;
    TableLayout layout = layouts.active();
    Map<String, String> activeTypes = layout.types();
    Map<String, String> standbyTypes = layouts.standby().types();
    columns =
        layout.columns().stream()
            .filter(RowDigest::covers)
            .filter(
                column -> {
                  String lowerName = column.name().toLowerCase(Locale.ROOT);
                  return activeTypes
                      .getOrDefault(lowerName, "")
                      .equals(standbyTypes.get(lowerName));
                })
            .toList();
    hasHistory = columns.stream().anyMatch(Column::isRowEnd);
    key =
        layout.indexes().stream()
            .filter(index -> identifiesRows(index, layout))
            .filter(layouts.standby().indexes()::contains)
            .findFirst();
    var parts = key.map(Index::parts).orElse(List.of());
    order = new KeyOrder(layout, parts);
    for (Column column : columns) {
      if (key.isEmpty()
          || column.isRowEnd()
          || parts.stream().anyMatch(part -> part.column().equalsIgnoreCase(column.name()))) {
        idColumns.add(column);
      }
    }
  }

  private boolean identifiesRows(Index index, TableLayout layout) {
    return index.isUnique()
        && index.parts().stream()
            .allMatch(
                part ->
                    !part.isNullable()
                        && layout.findColumn(part.column()).filter(columns::contains).isPresent());
  }

  /** Returns whether each row has its own ID. */
  boolean hasKey() {
    return key.isPresent();
  }

  /** Returns whether {@link KeyOrder#isAt} selects the row of an ID and no other. */
  boolean canLookUpRows() {
    return order.isComplete() && !hasHistory;
  }

  String idExpression() {
    return RowDigest.ofRow(idColumns);
  }

  /** Returns the FROM and WHERE clauses, with a leading space. */
  String fromWhere(String condition) {
    return RowDigest.fromClause(name, hasHistory)
        + key.map(Index::hint).orElse("")
        + " WHERE "
        + condition;
  }

  /** Returns a query with which an operator can see the rows that meet the condition. */
  String showRows(String condition) {
    return "SELECT *" + RowDigest.fromClause(name, hasHistory) + " WHERE " + condition;
  }
}
