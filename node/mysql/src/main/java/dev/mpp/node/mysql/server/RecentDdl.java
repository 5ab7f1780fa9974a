package dev.mpp.node.mysql.server;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Recognizes a migration between its statements, from the server's statement counters. Those also
 * show DDL that is too short for any sample of the process list. Not thread-safe.
 *
 * <pre>
 * statements                            count for 10 s after the last one
 * ------------------------------------  ---------------------------------------------------
 * ALTER, RENAME, indexes, maintenance   always
 * other DDL that ran for 2 s            always
 * CREATE and DROP                       once they span 1.5 s; a promotion runs a single pair
 * TRUNCATE, temporary tables            never
 * accounts, routines, events            never; MPP changes these itself
 * </pre>
 *
 * <p>DDL that never pauses for 10 s would prevent every switchover. It counts as the service's
 * normal workload after 5 minutes, or after 30 s if tables are both created and dropped or emptied.
 */
final class RecentDdl {
  private static final long GAP_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long MIN_SERIES_NANOS = Duration.ofMillis(1_500).toNanos();
  private static final long ROUTINE_NANOS = Duration.ofMinutes(5).toNanos();
  private static final long SCRATCH_TABLES_ROUTINE_NANOS = Duration.ofSeconds(30).toNanos();

  private static final Set<String> CHANGE_COUNTERS =
      Set.of(
          "com_alter_table",
          "com_rename_table",
          "com_create_index",
          "com_drop_index",
          "com_optimize",
          "com_repair");

  private static final Set<String> OBJECT_COUNTERS =
      Set.of(
          "com_create_db",
          "com_drop_db",
          "com_create_view",
          "com_drop_view",
          "com_create_trigger",
          "com_drop_trigger");

  private static final String CREATE_TABLE = "com_create_table";
  private static final String DROP_TABLE = "com_drop_table";
  private static final String TRUNCATE = "com_truncate";

  /** Only MariaDB counts temporary tables separately. */
  private static final String CREATE_TEMPORARY_TABLE = "com_create_temporary_table";

  /**
   * On MySQL, a permanent table updates about ten rows of the data dictionary, and a temporary
   * table none. TRUNCATE also updates rows there.
   */
  private static final String DICTIONARY_UPDATES = "innodb_system_rows_updated";

  private static final int MIN_DICTIONARY_UPDATES = 5;

  private enum Kind {
    CHANGE,
    LONG_STATEMENT,
    CREATE_OR_DROP,
    /** Includes temporary tables, and only helps to interpret the other kinds. */
    ANY_CREATE_TABLE,
    /** Likewise. */
    ANY_DROP_TABLE,
    /** Likewise. */
    ANY_TRUNCATE
  }

  /** Statements without a gap of 10 s. */
  private record Series(long firstNanos, long lastNanos) {
    long lengthNanos() {
      return lastNanos - firstNanos;
    }
  }

  private final Map<Kind, Series> series = new EnumMap<>(Kind.class);

  /** Returns the status variables that {@link #recordCounters} needs. */
  static Stream<String> counterNames() {
    return Stream.of(
            CHANGE_COUNTERS,
            OBJECT_COUNTERS,
            Set.of(CREATE_TABLE, DROP_TABLE, TRUNCATE, CREATE_TEMPORARY_TABLE, DICTIONARY_UPDATES))
        .flatMap(Set::stream);
  }

  /**
   * Records one sample.
   *
   * @param increases how much each counter that the server has rose since the previous sample
   */
  void recordCounters(Map<String, Long> increases, long nowNanos) {
    series.values().removeIf(recent -> nowNanos - recent.lastNanos() > GAP_NANOS);
    if (hasRisen(increases, CHANGE_COUNTERS)) {
      extend(Kind.CHANGE, nowNanos);
    }
    if (hasRisen(increases, Set.of(CREATE_TABLE, CREATE_TEMPORARY_TABLE))) {
      extend(Kind.ANY_CREATE_TABLE, nowNanos);
    }
    boolean dropped = hasRisen(increases, Set.of(DROP_TABLE));
    if (dropped) {
      extend(Kind.ANY_DROP_TABLE, nowNanos);
    }
    if (hasRisen(increases, Set.of(TRUNCATE))) {
      extend(Kind.ANY_TRUNCATE, nowNanos);
    }
    boolean createdPermanent =
        hasRisen(increases, Set.of(CREATE_TABLE)) && !mayBeTemporaryTables(increases);
    // No counter shows whether a dropped table was temporary.
    boolean droppedPermanent = dropped && !series.containsKey(Kind.ANY_CREATE_TABLE);
    if (createdPermanent || droppedPermanent || hasRisen(increases, OBJECT_COUNTERS)) {
      extend(Kind.CREATE_OR_DROP, nowNanos);
    }
  }

  /** Records a statement that is still running, whereas the counters show only its start. */
  void recordLongStatement(Duration age, long nowNanos) {
    if (age.toNanos() >= GAP_NANOS) {
      series.remove(Kind.LONG_STATEMENT); // Such a statement is never routine.
    }
    extend(Kind.LONG_STATEMENT, nowNanos);
  }

  /** Returns whether short statements such as ALTER TABLE are the service's normal workload. */
  boolean areChangesRoutine() {
    Series changes = series.get(Kind.CHANGE);
    return changes != null && changes.lengthNanos() >= ROUTINE_NANOS;
  }

  /** Describes the DDL that counts as running at the time of the last sample. */
  Optional<String> describe(long nowNanos) {
    return series.entrySet().stream()
        .filter(entry -> isJob(entry.getKey(), entry.getValue().lengthNanos()))
        .map(entry -> Duration.ofNanos(nowNanos - entry.getValue().lastNanos()).toSeconds())
        .min(Long::compare)
        .map("a possible migration (the last DDL statement ran %d s ago)"::formatted);
  }

  void clear() {
    series.clear();
  }

  private boolean mayBeTemporaryTables(Map<String, Long> increases) {
    Long updates = increases.get(DICTIONARY_UPDATES);
    return updates != null
        && (updates < MIN_DICTIONARY_UPDATES
            || (series.containsKey(Kind.ANY_TRUNCATE) && series.containsKey(Kind.ANY_DROP_TABLE)));
  }

  private boolean isJob(Kind kind, long lengthNanos) {
    boolean scratchTables =
        series.containsKey(Kind.ANY_CREATE_TABLE)
            && (series.containsKey(Kind.ANY_DROP_TABLE) || series.containsKey(Kind.ANY_TRUNCATE));
    return switch (kind) {
      case CHANGE, LONG_STATEMENT -> lengthNanos < ROUTINE_NANOS;
      case CREATE_OR_DROP ->
          lengthNanos >= MIN_SERIES_NANOS
              && lengthNanos < (scratchTables ? SCRATCH_TABLES_ROUTINE_NANOS : ROUTINE_NANOS);
      case ANY_CREATE_TABLE, ANY_DROP_TABLE, ANY_TRUNCATE -> false;
    };
  }

  private void extend(Kind kind, long nowNanos) {
    series.merge(
        kind, new Series(nowNanos, nowNanos), (old, _) -> new Series(old.firstNanos(), nowNanos));
  }

  private static boolean hasRisen(Map<String, Long> increases, Set<String> counters) {
    return counters.stream().anyMatch(name -> increases.getOrDefault(name, 0L) > 0);
  }
}
