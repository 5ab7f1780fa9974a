package dev.mpp.node.admin.compare;

import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.compare.StandbyComparison.RowDifference;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Tells drift from replication lag, for rows of one table that have looked different once.
 *
 * <p>The servers cannot be read at the same GTID without stopping replication. They are therefore
 * sampled repeatedly, each time after the standby has caught up. A value differs only if the
 * standby shows the same value in every sample, and the ACTIVE server shows it in none. Values are
 * compared separately, because a row may have both a busy counter and a wrong name. The ACTIVE
 * server is also read with uncommitted changes, because a standby can apply a transaction whose
 * commit still waits for another standby's ACK.
 *
 * <p>Methods block. Not thread-safe.
 */
final class SuspectRows {
  /** All rows of a batch share each wait for the standby. */
  private static final int BATCH_ROWS = 2000;

  /** MySQL scans the table if the analysis of a condition needs too much memory. */
  private static final int KEYS_PER_QUERY = 250;

  private static final int HASH_LENGTH = 16;

  /** The values of a row that a server does not have. */
  private static final String ABSENT = "";

  interface Sink {
    void accept(DifferingRow row) throws IOException;
  }

  private static final class Suspect {
    final String id;
    final String range;
    final BitSet differingValues = new BitSet();
    Optional<String> lookup = Optional.empty();
    String standbyValues = ABSENT;
    String activeValues = ABSENT;

    Suspect(String id, String range) {
      this.id = id;
      this.range = range;
    }
  }

  private final ComparedPair pair;
  private final ComparedTable table;
  private final Sink sink;
  private final List<Suspect> suspects = new ArrayList<>();
  private final int valueCount;

  /** The hash of each value or, without a key, the number of equal rows. */
  private final String valuesExpression;

  private long confirmedRows;

  SuspectRows(ComparedPair pair, ComparedTable table, Sink sink) {
    this.pair = pair;
    this.table = table;
    this.sink = sink;
    valueCount = table.hasKey() ? table.columns.size() : 1;
    valuesExpression =
        table.hasKey()
            ? table.columns.stream()
                .map(column -> RowDigest.ofRow(List.of(column)))
                .collect(Collectors.joining(", ", "CONCAT(", ")"))
            : "LPAD(COUNT(*), " + HASH_LENGTH + ", '0')";
  }

  /**
   * @param range a condition that selects the row and a limited number of others
   */
  void add(String id, String range) throws IOException {
    suspects.add(new Suspect(id, range));
    if (suspects.size() == BATCH_ROWS) {
      settle();
    }
  }

  /** Passes the remaining rows that differ to the sink. */
  void settle() throws IOException {
    int samples = confirmedRows < BATCH_ROWS / 2 ? ComparedPair.SAMPLES : ComparedPair.FEW_SAMPLES;
    for (int sample = 0; sample < samples && !suspects.isEmpty(); sample++) {
      pair.awaitNextSample();
      takeSample(sample == 0);
    }
    if (!suspects.isEmpty()) {
      pair.requireSameRoles();
    }
    for (Suspect suspect : suspects) {
      sink.accept(describe(suspect));
      confirmedRows++;
    }
    suspects.clear();
  }

  private void takeSample(boolean isFirst) throws IOException {
    Map<String, String> standby = read(pair.standby, false);
    for (Suspect suspect : suspects) {
      String values = standby.getOrDefault(suspect.id, ABSENT);
      if (isFirst) {
        suspect.standbyValues = values;
        suspect.differingValues.set(0, valueCount);
      }
      clearValues(suspect, values, false);
    }
    for (boolean isUncommitted : List.of(true, false)) {
      Map<String, String> active = read(pair.active, isUncommitted);
      for (Suspect suspect : suspects) {
        suspect.activeValues = active.getOrDefault(suspect.id, ABSENT);
        clearValues(suspect, suspect.activeValues, true);
      }
      suspects.removeIf(suspect -> suspect.differingValues.isEmpty());
    }
  }

  /** Stops suspecting the values that equal, or do not equal, the standby's first sample. */
  private void clearValues(Suspect suspect, String values, boolean ifEqual) {
    for (int i = 0; i < valueCount; i++) {
      int offset = i * HASH_LENGTH;
      boolean isEqual =
          values.equals(suspect.standbyValues)
              || values.regionMatches(offset, suspect.standbyValues, offset, HASH_LENGTH);
      if (isEqual == ifEqual) {
        suspect.differingValues.clear(i);
      }
    }
  }

  /** Returns the values by ID, and learns the keys of the rows. */
  private Map<String, String> read(ComparedServer server, boolean isUncommitted)
      throws IOException {
    Map<String, String> values = new HashMap<>();
    Map<String, String> lookups = new HashMap<>();
    for (String condition : buildConditions()) {
      String select =
          "%s AS mpp_id, %s AS mpp_values%s%s%s"
              .formatted(
                  table.idExpression(),
                  valuesExpression,
                  table.canLookUpRows() ? table.order.selectList() : "",
                  table.fromWhere(condition),
                  table.hasKey() ? "" : " GROUP BY 1");
      for (Map<String, String> row :
          isUncommitted
              ? server.selectUncommitted(select, table.readLimit)
              : server.select(select, table.readLimit)) {
        values.put(Rows.text(row, "mpp_id"), Rows.text(row, "mpp_values"));
        if (table.canLookUpRows()) {
          lookups.put(Rows.text(row, "mpp_id"), table.order.isAt(table.order.readKey(row)));
        }
      }
    }
    for (Suspect suspect : suspects) {
      suspect.lookup = suspect.lookup.or(() -> Optional.ofNullable(lookups.get(suspect.id)));
    }
    return values;
  }

  /** Finds a row by its key once a server has shown that key, and until then in its range. */
  private List<String> buildConditions() {
    List<String> conditions = new ArrayList<>();
    suspects.stream()
        .flatMap(suspect -> suspect.lookup.stream())
        .gather(Gatherers.windowFixed(KEYS_PER_QUERY))
        .forEach(lookups -> conditions.add(String.join(" OR ", lookups)));
    suspects.stream()
        .filter(suspect -> suspect.lookup.isEmpty())
        .collect(
            Collectors.groupingBy(
                suspect -> suspect.range,
                LinkedHashMap::new,
                Collectors.mapping(
                    suspect -> SqlQuoting.literal(suspect.id), Collectors.joining(","))))
        .forEach(
            (range, ids) ->
                conditions.add("%s AND %s IN (%s)".formatted(range, table.idExpression(), ids)));
    return conditions;
  }

  private DifferingRow describe(Suspect suspect) {
    long surplus = countCopies(suspect.standbyValues) - countCopies(suspect.activeValues);
    String condition =
        suspect.lookup.orElse(table.idExpression() + " = " + SqlQuoting.literal(suspect.id));
    if (surplus != 0) {
      return new DifferingRow(
          surplus < 0 ? RowDifference.MISSING : RowDifference.EXTRA,
          Math.abs(surplus),
          List.of(),
          table.showRows(condition));
    }
    return new DifferingRow(
        RowDifference.CHANGED,
        1,
        suspect.differingValues.stream().mapToObj(i -> table.columns.get(i).name()).toList(),
        table.showRows(condition));
  }

  private long countCopies(String values) {
    if (values.equals(ABSENT)) {
      return 0;
    }
    return table.hasKey() ? 1 : Long.parseLong(values);
  }
}
