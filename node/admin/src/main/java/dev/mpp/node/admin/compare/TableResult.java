package dev.mpp.node.admin.compare;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.compare.StandbyComparison.RowDifference;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What the comparison of one table has found. Contains no key or value. Confined to one thread,
 * except for {@link #table} and {@link #rows}.
 */
public final class TableResult {
  private static final int MAX_TEXT_LENGTH = 1000;

  private final TableName table;
  private final Map<RowDifference, Long> differingRows = new EnumMap<>(RowDifference.class);
  private final Set<String> columns = new TreeSet<>();
  private final List<String> problems = new ArrayList<>();
  private Optional<String> omission = Optional.empty();
  private volatile long rows;

  TableResult(TableName table) {
    this.table = table;
  }

  public TableName table() {
    return table;
  }

  /** Returns the number of the ACTIVE server's rows that were compared. */
  public long rows() {
    return rows;
  }

  public long count(RowDifference kind) {
    return differingRows.getOrDefault(kind, 0L);
  }

  /** Returns the columns in which changed rows differ. */
  public List<String> columns() {
    return List.copyOf(columns);
  }

  /** Describes differing definitions and damaged indexes. */
  public List<String> problems() {
    return List.copyOf(problems);
  }

  /** Returns why the table was not compared completely. */
  public Optional<String> omission() {
    return omission;
  }

  public boolean differs() {
    return !differingRows.isEmpty() || !problems.isEmpty();
  }

  /** Returns one line for each kind of difference. */
  public List<String> describeDifferences() {
    List<String> lines = new ArrayList<>();
    differingRows.forEach(
        (kind, count) -> {
          String line =
              String.format(Locale.ROOT, "%,d %s %s", count, kind, count == 1 ? "row" : "rows");
          if (kind == RowDifference.CHANGED) {
            line +=
                columns.stream()
                    .map(SqlQuoting::identifier)
                    .collect(Collectors.joining(", ", " (", ")"));
          }
          lines.add(PlainText.sanitizeLine(line, MAX_TEXT_LENGTH));
        });
    lines.addAll(problems);
    return lines;
  }

  void setRows(long rows) {
    this.rows = rows;
  }

  void add(DifferingRow row) {
    differingRows.merge(row.kind(), row.count(), Long::sum);
    columns.addAll(row.columns());
  }

  void addProblem(String problem) {
    problems.add(PlainText.sanitizeLine(problem, MAX_TEXT_LENGTH));
  }

  void omit(String reason) {
    omission = Optional.of(PlainText.sanitizeLine(reason, MAX_TEXT_LENGTH));
  }
}
