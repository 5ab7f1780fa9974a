package dev.mpp.node.admin.compare;

import com.google.common.collect.Sets;
import dev.mpp.node.admin.compare.ComparedPair.Both;
import dev.mpp.node.admin.compare.ComparedServer.TableException;
import dev.mpp.node.admin.compare.TableLayout.Index;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds out whether a standby has the ACTIVE server's tables and rows, while both are in use. It
 * writes nothing, takes no row lock and leaves replication running. {@link SuspectRows} explains
 * how it tells drift from lag. Methods block. Confined to one thread, except for {@link
 * #describeProgress}.
 */
public final class StandbyComparison {
  /** Engines whose readers do not block writers. */
  private static final Set<String> SNAPSHOT_ENGINES = Set.of("InnoDB", "ROCKSDB");

  private static final Set<String> LOCKING_ENGINES =
      Set.of("MyISAM", "Aria", "ARCHIVE", "CSV", "BLACKHOLE", "MRG_MyISAM", "MRG_MYISAM");

  /** The longest time for which a read may keep writers of a table waiting. */
  private static final Duration LOCKING_READ_LIMIT = Duration.ofSeconds(2);

  /** An unknown schema, column, table or index, a deadlock, and a changed definition. */
  private static final Set<Integer> DDL_ERRORS = Set.of(1049, 1054, 1146, 1176, 1213, 1412);

  private static final int MAX_ATTEMPTS = 20;
  private static final int MAX_LAYOUT_SAMPLES = 5 * ComparedPair.SAMPLES;

  /** From so many tables with different definitions on, the verdict is certain. */
  private static final int MANY_TABLES = 20;

  /** How a row of the standby differs. */
  public enum RowDifference {
    CHANGED,
    MISSING,
    EXTRA;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * @param count more than 1 only for equal rows in a table without a key
   * @param columns those that differ in a changed row
   * @param query selects the row in a session in UTC; contains the row's key
   */
  public record DifferingRow(RowDifference kind, long count, List<String> columns, String query) {}

  /** Receives the results as they arise. */
  public interface Listener {
    default void onRow(DifferingRow row) throws IOException {}

    void onTable(TableResult result);
  }

  private final ComparedPair pair;
  private final Both<Map<TableName, String>> engines;
  private final TableSelection selection;
  private final List<TableName> tables;
  private int differingLayouts;
  private volatile Progress progress;

  private record Progress(int number, TableResult result) {}

  /**
   * Waits for the standby to catch up, and lists the tables. Changes the settings of both sessions,
   * which the caller closes.
   *
   * @param catchUpTimeout the longest time to wait for the standby, each time that it lags
   */
  public StandbyComparison(
      ServerSession active,
      ServerSession standby,
      TableSelection selection,
      Duration catchUpTimeout)
      throws IOException {
    this.selection = selection;
    pair =
        new ComparedPair(new ComparedServer(active), new ComparedServer(standby), catchUpTimeout);
    engines = pair.readBoth(ComparedServer::listTables);
    tables =
        Sets.union(engines.active().keySet(), engines.standby().keySet()).stream()
            .filter(selection::contains)
            .sorted(Comparator.comparing(TableName::schema).thenComparing(TableName::name))
            .toList();
    progress = new Progress(0, new TableResult(new TableName("", "")));
  }

  /** Returns the selection's patterns that select no table on either server. */
  public List<String> findUnmatchedPatterns() {
    return selection.findUnmatched(tables);
  }

  /** Returns whether the selection's exclusions leave nothing to compare. */
  public boolean excludesAllTables() {
    return tables.isEmpty() && !selection.excluded().isEmpty();
  }

  public String describeProgress() {
    Progress current = progress;
    return String.format(
        Locale.ROOT,
        "%s %s: table %d of %d, %s, %,d rows",
        pair.isWaiting() ? "paused for the replication lag of" : "comparing",
        pair.standby.address(),
        current.number(),
        tables.size(),
        current.result().table(),
        current.result().rows());
  }

  /**
   * Compares the tables one after the other.
   *
   * @param checksActiveIndexes false if another comparison has checked the ACTIVE server's indexes
   * @throws IOException if the remaining tables cannot be compared
   */
  public void run(boolean checksActiveIndexes, Listener listener) throws IOException {
    for (TableName table : tables) {
      TableResult result = new TableResult(table);
      progress = new Progress(progress.number() + 1, result);
      try {
        compare(result, checksActiveIndexes, listener);
      } catch (TableException e) {
        result.omit(String.valueOf(e.getMessage()));
      } catch (IOException e) {
        if (result.differs()) {
          result.omit("the comparison was interrupted");
          listener.onTable(result);
        }
        throw e;
      }
      listener.onTable(result);
    }
  }

  private void compare(TableResult result, boolean checksActiveIndexes, Listener listener)
      throws IOException {
    TableName table = result.table();
    Duration readLimit = chooseReadLimit(table);
    for (int attempt = 1; ; attempt++) {
      Both<TableLayout> layouts = readSettledLayouts(table);
      try {
        if (layouts.active().exists() && layouts.standby().exists()) {
          compareRows(new ComparedTable(table, layouts, readLimit), result, listener);
          if (checksActiveIndexes) {
            checkIndexes(pair.active, layouts.active(), readLimit, result);
          }
          checkIndexes(pair.standby, layouts.standby(), readLimit, result);
        }
      } catch (TableException e) {
        // Another attempt would report the same differences again.
        if (DDL_ERRORS.contains(e.errorCode()) && attempt < MAX_ATTEMPTS && !result.differs()) {
          pair.awaitNextSample();
          continue;
        }
        result.omit(explain(e, readLimit));
      }
      reportLayouts(layouts, result);
      return;
    }
  }

  private static String explain(TableException failure, Duration readLimit) {
    if (failure.errorCode() == RowDigest.OVERFLOW_ERROR) {
      return "a row or a JSON document is larger than max_allowed_packet; raise that limit";
    }
    if (!failure.isTimeout()) {
      return String.valueOf(failure.getMessage());
    }
    return readLimit.equals(LOCKING_READ_LIMIT)
        ? "reading it would block its writers for more than %d s; add a primary key, or convert it to InnoDB"
            .formatted(readLimit.toSeconds())
        : "one scan of the table or of an index takes more than %d s; add a primary key if it has none"
            .formatted(readLimit.toSeconds());
  }

  private Duration chooseReadLimit(TableName table) throws TableException {
    Set<String> used = new HashSet<>();
    Stream.of(engines.active().get(table), engines.standby().get(table))
        .filter(Objects::nonNull)
        .forEach(used::add);
    for (String engine : Sets.difference(used, Sets.union(SNAPSHOT_ENGINES, LOCKING_ENGINES))) {
      throw new TableException(
          switch (engine) {
            case "" -> "a server cannot open it";
            case "MEMORY" ->
                "the first read of a MEMORY table after a restart writes to the binary log";
            default -> "the engine " + engine + " is not supported";
          },
          0);
    }
    return SNAPSHOT_ENGINES.containsAll(used)
        ? ComparedServer.SNAPSHOT_READ_LIMIT
        : LOCKING_READ_LIMIT;
  }

  /** Returns definitions that are equal, or whose difference is not due to replication lag. */
  private Both<TableLayout> readSettledLayouts(TableName table) throws IOException {
    int needed = differingLayouts < MANY_TABLES ? ComparedPair.SAMPLES : ComparedPair.FEW_SAMPLES;
    Both<TableLayout> previous = pair.readBoth(server -> TableLayout.read(server, table));
    int unchanged = 0;
    for (int sample = 0; !previous.areEqual() && unchanged < needed; sample++) {
      if (sample == MAX_LAYOUT_SAMPLES) {
        throw new TableException("its definition keeps changing", 0);
      }
      pair.awaitNextSample();
      Both<TableLayout> layouts = pair.readBoth(server -> TableLayout.read(server, table));
      if (haveSameTypes(layouts)) {
        return layouts;
      }
      unchanged = layouts.equals(previous) ? unchanged + 1 : 0;
      previous = layouts;
    }
    if (!haveSameTypes(previous)) {
      pair.requireSameRoles();
      differingLayouts++;
    }
    return previous;
  }

  private static boolean haveSameTypes(Both<TableLayout> layouts) {
    return layouts.active().types().equals(layouts.standby().types());
  }

  private void reportLayouts(Both<TableLayout> layouts, TableResult result) {
    if (layouts.active().exists() != layouts.standby().exists()) {
      result.addProblem("the table exists only on " + addressOf(layouts.active().exists()));
      return;
    }
    Map<String, String> active = layouts.active().types();
    Map<String, String> standby = layouts.standby().types();
    for (String name : Sets.union(active.keySet(), standby.keySet())) {
      String column = "column " + SqlQuoting.identifier(name);
      if (active.containsKey(name) != standby.containsKey(name)) {
        result.addProblem(column + " exists only on " + addressOf(active.containsKey(name)));
      } else if (!Objects.equals(active.get(name), standby.get(name))) {
        result.addProblem(
            "%s is %s instead of %s, so its values were not compared"
                .formatted(column, standby.get(name), active.get(name)));
      }
    }
  }

  private String addressOf(boolean isActive) {
    return (isActive ? pair.active : pair.standby).address().toString();
  }

  private void compareRows(ComparedTable table, TableResult result, Listener listener)
      throws IOException {
    result.setRows(0);
    SuspectRows.Sink sink =
        row -> {
          result.add(row);
          listener.onRow(row);
        };
    new RangeScan(pair, table, sink, rows -> result.setRows(result.rows() + rows)).run();
  }

  private void checkIndexes(
      ComparedServer server, TableLayout layout, Duration readLimit, TableResult result)
      throws IOException {
    for (Index index : layout.computedIndexes()) {
      pair.pauseUnderLag();
      ComputedIndexCheck.findDamage(server, result.table(), index, readLimit)
          .ifPresent(result::addProblem);
    }
  }
}
