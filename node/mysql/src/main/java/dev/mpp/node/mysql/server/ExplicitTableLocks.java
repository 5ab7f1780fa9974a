package dev.mpp.node.mysql.server;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds sessions that hold {@code LOCK TABLES} on InnoDB tables between two statements. By default,
 * MariaDB shows such locks only in {@code SHOW ENGINE INNODB STATUS}, which serves for both
 * flavors. That report is needed only after a {@code LOCK TABLES} statement. Not thread-safe.
 */
final class ExplicitTableLocks {
  static final String LOCK_COUNTER = "com_lock_tables";
  static final String UNLOCK_COUNTER = "com_unlock_tables";

  /** During a statement, the session looks like any other. */
  private static final long MEMORY_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * An entry with locked tables and without a statement. A statement's text would follow the line
   * with the thread ID, which is absent outside a transaction.
   */
  private static final Pattern IDLE_HOLDER =
      Pattern.compile(
          "\\A([^,\\n]+), (?:not started[^\\n]*\\nmysql tables in use \\d+, locked [1-9]"
              + "|ACTIVE \\d+ sec\\nmysql tables in use \\d+, locked [1-9]\\d*\\n(?:\\d+ lock struct[^\\n]*\\n)?"
              + "\\w+ thread id [^\\n]*(?:\\z|\\n(?:-----|Trx read view|TABLE LOCK)))");

  private Optional<Long> lockedAtNanos = Optional.empty();
  private boolean hasNewLocks;
  private Set<String> previousHolders = Set.of();
  private Optional<Long> confirmedAtNanos = Optional.empty();

  /**
   * Records how much the counters rose since the previous sample.
   *
   * @return whether {@link #recordInnoDbStatus} must follow
   */
  boolean recordCounters(Map<String, Long> increases, long nowNanos) {
    hasNewLocks = increases.getOrDefault(LOCK_COUNTER, 0L) > 0;
    boolean unlocked = increases.getOrDefault(UNLOCK_COUNTER, 0L) > 0;
    confirmedAtNanos = confirmedAtNanos.filter(at -> !unlocked && nowNanos - at <= MEMORY_NANOS);
    lockedAtNanos =
        hasNewLocks
            ? Optional.of(nowNanos)
            : lockedAtNanos.filter(at -> nowNanos - at <= MEMORY_NANOS);
    return lockedAtNanos.isPresent();
  }

  /** A lock counts once it has lasted from one sample to the next. */
  void recordInnoDbStatus(String status, long nowNanos) {
    Set<String> holders =
        Stream.of(status.split("\n---TRANSACTION ", -1))
            .skip(1)
            .map(IDLE_HOLDER::matcher)
            .filter(Matcher::lookingAt)
            .map(holder -> holder.group(1))
            .collect(Collectors.toSet());
    if (holders.stream().anyMatch(holder -> !hasNewLocks || previousHolders.contains(holder))) {
      confirmedAtNanos = Optional.of(nowNanos);
      lockedAtNanos = confirmedAtNanos;
    }
    previousHolders = holders;
  }

  Optional<String> describe() {
    return confirmedAtNanos.map(_ -> "a session that holds LOCK TABLES (see SHOW OPEN TABLES)");
  }

  void clear() {
    lockedAtNanos = Optional.empty();
    confirmedAtNanos = Optional.empty();
    previousHolders = Set.of();
  }
}
