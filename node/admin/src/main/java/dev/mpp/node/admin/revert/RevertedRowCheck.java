package dev.mpp.node.admin.revert;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.binlog.BinlogRowFormatter;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.binlog.RowChange.Image;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.admin.table.ValueKind;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Compares every reverted row with its earliest before-image, inside the revert's transaction and
 * with memory for one batch of changes. Not thread-safe.
 *
 * <ul>
 *   <li>A table with a key is checked after each batch: the keys that the batch names must select
 *       exactly the rows that they had before it. Batches are undone newest first, so the last
 *       check of a key is against its earliest image.
 *   <li>A table without a key is read once before the transaction and once at its end. Its contents
 *       must have changed by exactly the logged images.
 * </ul>
 */
final class RevertedRowCheck {
  private static final String ALL_ROWS = "TRUE";

  /**
   * A server searches an IN list, but tests each row against every term of an OR. Only integers are
   * listed, because a list of other values can be compared with another type or collation.
   *
   * @param integerKey the position of the key, if it is a single integer column
   */
  private record Table(
      TableDefinition definition, RowFingerprints fingerprints, Optional<Integer> integerKey) {
    /** Returns the row's part of {@link #conditionFor}. */
    String keyOf(Image row) throws IOException {
      return integerKey.isEmpty()
          ? BinlogRowFormatter.keyCondition(definition, row)
          : BinlogRowFormatter.exactLiteral(keyColumn(), row.value(integerKey.get()));
    }

    String conditionFor(Collection<String> keys) {
      return integerKey.isEmpty()
          ? String.join(" OR ", keys)
          : SqlQuoting.identifier(keyColumn().name()) + " IN (" + String.join(",", keys) + ")";
    }

    private Column keyColumn() {
      return definition.columns().get(integerKey.orElseThrow());
    }
  }

  private final Connection connection;
  private final Map<TableName, Table> tables = new HashMap<>();

  // The sums of the fingerprints of the tables without a key.
  private final Map<TableName, Long> initialSums = new HashMap<>();
  private final Map<TableName, Long> expectedSums = new HashMap<>();

  /** Reads the tables without a key, so it must be called before any row changes. */
  RevertedRowCheck(
      Connection connection, Collection<TableDefinition> changedTables, RevertLimits limits)
      throws SQLException {
    this.connection = connection;
    for (TableDefinition table : changedTables) {
      if (!table.isSequence()) {
        var fingerprints = new RowFingerprints(table, limits.eventBytes());
        tables.put(table.name(), new Table(table, fingerprints, findIntegerKey(table)));
        if (table.keyPositions().isEmpty()) {
          initialSums.put(table.name(), fingerprints.sum(connection, ALL_ROWS));
        }
      }
    }
  }

  private static Optional<Integer> findIntegerKey(TableDefinition table) {
    List<Column> key = table.columns().stream().filter(Column::isKey).toList();
    return key.size() == 1 && ValueKind.of(key.getFirst()).orElseThrow() == ValueKind.INTEGER
        ? Optional.of(table.columns().indexOf(key.getFirst()))
        : Optional.empty();
  }

  /** Starts an attempt, in which no change has been undone yet. */
  void reset() {
    expectedSums.putAll(initialSums);
  }

  /**
   * Checks changes of one table that have just been undone.
   *
   * @param batch newest first
   * @throws RevertRefusedException if the rows differ
   */
  void verify(List<RowChange> batch) throws IOException, SQLException {
    Table table = tableNamed(batch.getFirst().table());
    try {
      if (initialSums.containsKey(table.definition().name())) {
        expectedSums.merge(table.definition().name(), netChange(table, batch), Long::sum);
      } else {
        verifyByKey(table, batch);
      }
    } catch (RuntimeException e) {
      // The exception's message could quote a value.
      throw new RevertRefusedException(
          RevertRefusal.Kind.COLUMN, "MPP cannot compare a value of " + table.definition().name());
    }
  }

  private static long netChange(Table table, List<RowChange> batch) throws IOException {
    long sum = 0;
    for (RowChange change : batch) {
      for (Image image : change.before()) {
        sum += table.fingerprints().of(image);
      }
      for (Image image : change.after()) {
        sum -= table.fingerprints().of(image);
      }
    }
    return sum;
  }

  private void verifyByKey(Table table, List<RowChange> batch) throws IOException, SQLException {
    // Older images replace newer ones. A key without a row adds nothing to the sum.
    Map<String, Long> expected = new LinkedHashMap<>();
    for (RowChange change : batch) {
      for (int row = change.rowCount() - 1; row >= 0; row--) {
        if (!change.after().isEmpty()) {
          expected.put(table.keyOf(change.after().get(row)), 0L);
        }
        if (!change.before().isEmpty()) {
          Image before = change.before().get(row);
          expected.put(table.keyOf(before), table.fingerprints().of(before));
        }
      }
    }
    // One query, because several notations of a key can select the same row.
    require(
        table,
        table.conditionFor(expected.keySet()),
        expected.values().stream().mapToLong(Long::longValue).sum());
  }

  /** Must be called after the last batch. */
  void verifyTablesWithoutKey() throws IOException, SQLException {
    for (Map.Entry<TableName, Long> expected : expectedSums.entrySet()) {
      require(tableNamed(expected.getKey()), ALL_ROWS, expected.getValue());
    }
  }

  private Table tableNamed(TableName name) {
    return Objects.requireNonNull(tables.get(name));
  }

  private void require(Table table, String condition, long expectedSum)
      throws RevertRefusedException, SQLException {
    if (table.fingerprints().sum(connection, condition) != expectedSum) {
      throw new RevertRefusedException(
          RevertRefusal.Kind.ROWS_DIFFER,
          "undoing the changes did not restore the earlier rows of " + table.definition().name());
    }
  }
}
