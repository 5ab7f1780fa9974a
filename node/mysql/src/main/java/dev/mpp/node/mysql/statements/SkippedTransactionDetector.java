package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.node.mysql.sql.Rows;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Compares consecutive polls of a replica to detect skipped transactions, which count as executed
 * but were never applied. GTID positions do not reveal this afterwards. Not thread-safe.
 */
public interface SkippedTransactionDetector {
  /** Discards all state, because the server may have been restarted or replaced. */
  void reset();

  /** Ensures that skips up to now are not reported. */
  default void clearBaseline() {
    reset();
  }

  /**
   * Describes what was skipped since the last call, and how; empty if nothing.
   *
   * @param variables the row of the poll's first statement, read before {@code status}
   * @param status the replica status; must not be empty
   */
  String detectSkips(Map<String, String> variables, Map<String, String> status);

  /**
   * The MariaDB detector. The applier counts the event groups it applies, but not those skipped by
   * {@code sql_slave_skip_counter} or {@code SET GLOBAL gtid_slave_pos} (measured with 10.11 and
   * 11.4, also under load and across thread restarts). A skip therefore advances the position more
   * than the count. They are compared only when the relay log is fully applied, because groups are
   * counted before they are applied.
   *
   * <p>A failed group is also counted, so this misses a group that a tool skips before a poll sees
   * the error. {@link SkipCounterDetector} covers that case.
   */
  final class OfMariaDb implements SkippedTransactionDetector {
    /**
     * Larger differences come from a promotion, which advances the sequence by a million. It may
     * appear smaller because retried groups are counted twice.
     */
    static final long PROMOTION_JUMP_THRESHOLD = 500_000;

    private static final long NONE = Long.MIN_VALUE;

    private final SkipCounterDetector counter = new SkipCounterDetector();
    private long appliedGroups;

    /** How far the position was ahead of the number of applied groups. */
    private long positionLead = NONE;

    /** Whether a skip was reported since the skip counter was last checked. */
    private boolean alreadyReported;

    @Override
    public void reset() {
      positionLead = NONE;
      counter.reset();
    }

    @Override
    public void clearBaseline() {
      positionLead = NONE;
      counter.clearBaseline();
    }

    @Override
    public String detectSkips(Map<String, String> variables, Map<String, String> status) {
      String skipped = detectFromPosition(variables, status);
      alreadyReported |= !skipped.isEmpty();
      if (SkipCounterDetector.hasCounters(variables)) {
        String counterSkips = counter.detectSkips(variables, status);
        skipped = alreadyReported ? skipped : counterSkips;
        alreadyReported = false;
      }
      return skipped;
    }

    private String detectFromPosition(Map<String, String> variables, Map<String, String> status) {
      long groupCount =
          Rows.number(status, "Slave_DDL_Groups")
              + Rows.number(status, "Slave_Non_Transactional_Groups")
              + Rows.number(status, "Slave_Transactional_Groups");
      if (groupCount < appliedGroups) {
        positionLead = NONE; // The counters were reset.
      }
      appliedGroups = groupCount;
      String position = Rows.text(status, "Gtid_IO_Pos");
      if (position.isEmpty() || !Rows.isOn(status, "Slave_IO_Running") || !isCaughtUp(status)) {
        return "";
      }
      if (position.contains(",")
          && !GtidSet.parse(Rows.text(variables, "executed")).contains(GtidSet.parse(position))) {
        return ""; // With a parallel applier, one domain can overtake another.
      }
      long previous = positionLead;
      positionLead = GtidSet.parse(position).progress() - groupCount;
      long skipped = positionLead - previous;
      return previous == NONE || skipped <= 0 || skipped >= PROMOTION_JUMP_THRESHOLD
          ? ""
          : describeSkip(skipped, position);
    }

    static String describeSkip(long skipped, String position) {
      return ("%d transaction%s skipped manually before %s (sql_slave_skip_counter or"
              + " gtid_slave_pos)")
          .formatted(skipped, skipped == 1 ? " was" : "s were", position);
    }

    /** Returns whether the SQL thread is running and has applied everything received. */
    static boolean isCaughtUp(Map<String, String> status) {
      return Rows.isOn(status, "Slave_SQL_Running")
          && Rows.text(status, "Master_Log_File").equals(Rows.text(status, "Relay_Master_Log_File"))
          && Rows.number(status, "Read_Master_Log_Pos")
              == Rows.number(status, "Exec_Master_Log_Pos");
    }
  }

  /**
   * The MySQL detector. A transaction that is executed but was never received was committed empty
   * with {@code SET gtid_next} or added to {@code gtid_purged}. Local transactions are ignored,
   * because the errant transaction check finds them. If a received transaction fails and a tool
   * skips it between two polls, only the error log shows it.
   */
  final class OfMySql implements SkippedTransactionDetector {
    private static final String ALL_SEQUENCE_NUMBERS = ":1-" + (Long.MAX_VALUE - 1);

    /** Matches the code in an error log entry, such as {@code Error_code: MY-001062;}. */
    private static final Pattern ERROR = Pattern.compile("Error_code: MY-(\\d{1,9})");

    private @Nullable MySqlGtidSet executed;
    private @Nullable MySqlGtidSet received;

    /** The timestamped error log entry for the applier's last failure; null if unknown. */
    private @Nullable String lastApplierError;

    @Override
    public void reset() {
      executed = null;
      received = null;
      lastApplierError = null;
    }

    @Override
    public String detectSkips(Map<String, String> variables, Map<String, String> status) {
      String previous = lastApplierError;
      // Present only on full polls of prepared servers.
      String logEntry = variables.get("stopped");
      lastApplierError = logEntry == null ? previous : logEntry;
      String conflict =
          logEntry == null || previous == null || logEntry.equals(previous)
              ? ""
              : describeConflict(logEntry);
      String skipped = detectFromPosition(variables, status);
      return skipped.isEmpty() ? conflict : skipped;
    }

    /**
     * Returns a message for operators if the entry reports a data conflict, otherwise an empty
     * string.
     */
    public static String describeConflict(String errorLogEntry) {
      Matcher error = ERROR.matcher(errorLogEntry);
      return error.find()
          ? ReplicaIntegrityMonitor.describeConflict(Long.parseLong(error.group(1)))
          : "";
    }

    private String detectFromPosition(Map<String, String> variables, Map<String, String> status) {
      MySqlGtidSet executedNow = parseGtids(Rows.text(variables, "executed"));
      MySqlGtidSet receivedNow = parseGtids(Rows.text(status, "Retrieved_Gtid_Set"));
      MySqlGtidSet executedBefore = executed;
      MySqlGtidSet receivedBefore = received;
      executed = executedNow;
      received = receivedNow;
      if (executedBefore == null
          || receivedBefore == null
          || receivedBefore.isEmpty()
          || executedNow.equals(executedBefore)
          || !executedNow.contains(executedBefore)
          || !receivedNow.contains(receivedBefore)) {
        return ""; // Resetting replication clears the received set.
      }
      MySqlGtidSet localGtids =
          parseGtids(Rows.text(variables, "server_uuid") + ALL_SEQUENCE_NUMBERS);
      MySqlGtidSet skipped =
          HeartbeatGtids.without(
              executedNow.without(executedBefore).without(receivedNow).without(localGtids));
      return skipped.isEmpty()
          ? ""
          : "skipped manually with an empty transaction or gtid_purged: " + skipped;
    }

    /** Parses a MySQL GTID set, returning an empty set for empty text or MariaDB GTIDs. */
    private static MySqlGtidSet parseGtids(String text) {
      return GtidSet.parse(text) instanceof MySqlGtidSet gtids ? gtids : new MySqlGtidSet(Map.of());
    }
  }
}
