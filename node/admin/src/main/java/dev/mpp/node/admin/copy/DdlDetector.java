package dev.mpp.node.admin.copy;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects DDL and account changes on the donor of a logical copy, which the dump's snapshot does
 * not cover. Not thread-safe.
 *
 * <p>The server counts a statement when it starts, whether it is replicated, prepared, unlogged or
 * part of a stored program. The counters therefore also reveal a change that was undone later, and
 * a statement that is still waiting for the dump's metadata lock.
 */
final class DdlDetector implements DonorMonitor.Rules {
  private static final Duration RUNNING_DDL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final String VERBS =
      "(alter|create|drop|rename|truncate|optimize|repair|grant|revoke|install|uninstall)";
  private static final String COUNTERS_QUERY =
      "SHOW GLOBAL STATUS WHERE Variable_name REGEXP '^Com_"
          + VERBS
          + "' AND Variable_name NOT LIKE '%temporary%'";
  private static final String RUNNING_DDL_QUERY =
      "SELECT QUERY_ID FROM information_schema.PROCESSLIST WHERE INFO REGEXP '[[:<:]]"
          + VERBS
          + "[[:>:]]' AND INFO NOT REGEXP '^(select|insert|update|delete|show) '";

  private final Map<String, String> baseline;
  private final String lockPrefix;

  /**
   * Reads the counters, and waits for the statements that they already include.
   *
   * @throws IOException if such a statement is still running after ten seconds
   */
  DdlDetector(ServerSession donor) throws IOException {
    baseline = readCounters(donor);
    lockPrefix = "mpp_copy_" + donor.session().id() + "_";
    long startNanos = System.nanoTime();
    List<String> running = new ArrayList<>(listRunningDdl(donor));
    while (!running.isEmpty()) {
      if (System.nanoTime() - startNanos > RUNNING_DDL_TIMEOUT.toNanos()) {
        throw new IOException(
            "DDL is running on %s (SHOW PROCESSLIST): run the command again when it has ended"
                .formatted(donor.address()));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      running.retainAll(listRunningDdl(donor));
    }
  }

  /**
   * Returns a SET assignment that makes a session on the donor one of the {@link #copySessions}.
   */
  String markSessionSql() {
    return "@mpp_copy = GET_LOCK(CONCAT('%s', CONNECTION_ID()), 0)".formatted(lockPrefix);
  }

  @Override
  public void check(ServerSession donor) throws IOException {
    // A statement on a temporary table, or a session that is ending, changes a counter for a
    // moment.
    Set<String> changed = listChangedCounters(donor);
    if (!changed.isEmpty()) {
      changed.retainAll(listChangedCounters(donor));
    }
    if (!changed.isEmpty()) {
      String statements =
          String.join(", ", changed).replace("Com_", "").replace('_', ' ').toUpperCase(Locale.ROOT);
      throw new IOException(
          "DDL ran on %s during the copy (%s). Retry when no schema or account changes; otherwise%s"
              .formatted(donor.address(), statements, LogicalCopy.USE_BACKUP_HINT));
    }
  }

  @Override
  public String blockedSessions() {
    return "STATE LIKE 'Waiting for table%'";
  }

  @Override
  public String copySessions() {
    return "ID = IS_USED_LOCK(CONCAT('%s', ID))".formatted(lockPrefix);
  }

  private Set<String> listChangedCounters(ServerSession donor) throws IOException {
    Map<String, String> counters = readCounters(donor);
    counters.entrySet().removeAll(baseline.entrySet());
    return counters.keySet();
  }

  private static Map<String, String> readCounters(ServerSession donor) throws IOException {
    return Rows.toVariableMap(
        donor.query(connection -> Rows.queryRows(connection, COUNTERS_QUERY)));
  }

  private static List<String> listRunningDdl(ServerSession donor) throws IOException {
    return donor.query(connection -> Rows.queryColumn(connection, RUNNING_DDL_QUERY));
  }
}
