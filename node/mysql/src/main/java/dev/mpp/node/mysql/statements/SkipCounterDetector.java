package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.sql.Rows;
import java.util.Map;

/**
 * Detects the use of {@code sql_slave_skip_counter} on MariaDB, even if it happened entirely
 * between two polls (measured with 11.4). Not thread-safe.
 *
 * <p>The server remembers until its next restart that a statement has tried to set the variable,
 * even one that it refused because replication was running. That reveals the first use if the SQL
 * thread was also started. Later uses are inferred from counters: a replica logs and counts what it
 * applies ({@code Binlog_commits}, and {@code Slave_DDL_Groups} for DDL), except statements that
 * changed no rows. If such statements occur, a discrepancy after a start of the SQL thread, which
 * every skip requires, proves nothing.
 */
final class SkipCounterDetector {
  /** Goes into the poll's first statement, so that the position is read before the counters. */
  static final String APPLIED_COLUMN = ", @@global.gtid_slave_pos AS applied";

  /** Runs after the replica status. The rows are merged into the poll's variables. */
  static final String COUNTERS_SQL =
      ";SELECT SUM(IF(VARIABLE_NAME = 'BINLOG_COMMITS', CAST(VARIABLE_VALUE AS UNSIGNED), 0))"
          + " AS commits, SUM(IF(VARIABLE_NAME = 'BINLOG_COMMITS', 0,"
          + " CAST(VARIABLE_VALUE AS UNSIGNED))) AS starts FROM information_schema.GLOBAL_STATUS"
          + " WHERE VARIABLE_NAME IN ('BINLOG_COMMITS', 'COM_START_SLAVE', 'COM_SLAVE_START')"
          + ";SELECT GLOBAL_VALUE_ORIGIN = 'SQL' AS skip_counter_set,"
          + " @@global.log_slave_updates AS log_slave_updates"
          + " FROM information_schema.SYSTEM_VARIABLES"
          + " WHERE VARIABLE_NAME = 'SQL_SLAVE_SKIP_COUNTER'"
          + ";SELECT @@global.gtid_binlog_pos AS logged";

  /** The number of result sets from {@link #COUNTERS_SQL}. */
  static final int RESULT_SET_COUNT = 3;

  /** The counters are trusted after this many checks without a statement that changed no rows. */
  private static final int CHECKS_UNTIL_RELIABLE = 100;

  private static final long NONE = Long.MIN_VALUE;

  private boolean hasBaseline;
  private boolean counterWasSet;

  /** Whether a statement has tried to set the variable, and no skip has been reported since. */
  private boolean isSkipExpected;

  private long previousStarts;
  private long ddlGroups;
  private long commits;
  private long starts;

  /** How far the position was ahead of the counters when {@code starts} was recorded. */
  private long positionLead = NONE;

  private int consistentChecks;

  void reset() {
    clearBaseline();
    consistentChecks = 0;
  }

  void clearBaseline() {
    hasBaseline = false;
    isSkipExpected = false;
    positionLead = NONE;
  }

  /** Returns whether this poll included the counters used to detect skipped transactions. */
  static boolean hasCounters(Map<String, String> variables) {
    return variables.containsKey("logged");
  }

  /** Updates the baseline and describes what was skipped since the last call; empty if nothing. */
  String detectSkips(Map<String, String> variables, Map<String, String> status) {
    boolean previouslySet = counterWasSet;
    counterWasSet = Rows.isOn(variables, "skip_counter_set");
    boolean started = Rows.number(variables, "starts") != previousStarts;
    previousStarts = Rows.number(variables, "starts");
    boolean logsUpdates = Rows.isOn(variables, "log_slave_updates");
    // The counters include a DDL statement that has failed, and so hide its skip.
    boolean countersSuffice = logsUpdates && Rows.number(status, "Slave_DDL_Groups") == ddlGroups;
    boolean reliable = consistentChecks >= CHECKS_UNTIL_RELIABLE;
    long skipped = logsUpdates ? countUnloggedTransactions(variables, status) : 0;
    boolean firstUse = hasBaseline && counterWasSet && !previouslySet;
    hasBaseline = true;
    isSkipExpected |= firstUse;
    if (isSkipExpected && (skipped > 0 || (started && (firstUse || !countersSuffice)))) {
      isSkipExpected = false;
      return "sql_slave_skip_counter was set manually before " + Rows.text(variables, "applied");
    }
    return counterWasSet && reliable && skipped > 0
        ? SkippedTransactionDetector.OfMariaDb.describeSkip(
            skipped, Rows.text(variables, "applied"))
        : "";
  }

  /**
   * Returns how many transactions entered the position but not the binary log across a start of the
   * SQL thread.
   */
  private long countUnloggedTransactions(
      Map<String, String> variables, Map<String, String> status) {
    long ddlGroupsNow = Rows.number(status, "Slave_DDL_Groups");
    long commitsNow = Rows.number(variables, "commits");
    if (ddlGroupsNow < ddlGroups || commitsNow < commits) {
      positionLead = NONE; // The counters were reset.
    }
    ddlGroups = ddlGroupsNow;
    commits = commitsNow;
    long position = GtidSet.parse(Rows.text(variables, "applied")).progress();
    long currentLead = position - commits - ddlGroups;
    long leadIncrease = positionLead == NONE ? 0 : currentLead - positionLead;
    boolean restarted = Rows.number(variables, "starts") != starts;
    boolean caughtUp =
        SkippedTransactionDetector.OfMariaDb.isCaughtUp(status)
            && GtidSet.parse(Rows.text(variables, "logged")).progress() == position;
    // While the SQL thread is busy, the counters may be ahead of the position, which understates
    // the lead.
    if (caughtUp || leadIncrease > 0) {
      positionLead =
          leadIncrease >= SkippedTransactionDetector.OfMariaDb.PROMOTION_JUMP_THRESHOLD
              ? NONE
              : currentLead;
      starts = Rows.number(variables, "starts");
    }
    consistentChecks =
        leadIncrease > 0 && !restarted ? 0 : Math.min(CHECKS_UNTIL_RELIABLE, consistentChecks + 1);
    return restarted && leadIncrease < SkippedTransactionDetector.OfMariaDb.PROMOTION_JUMP_THRESHOLD
        ? leadIncrease
        : 0;
  }
}
