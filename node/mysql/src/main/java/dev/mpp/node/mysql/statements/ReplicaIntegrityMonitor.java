package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects, as part of one server's polls, reasons why its data may differ from its source's. Not
 * thread-safe.
 *
 * <p>The replication thread IDs, which identify the relay log, are read before the replica status,
 * so received GTIDs are never attributed to a newer relay log. They are read on every poll while
 * the I/O thread is disconnected and otherwise only on full polls, because a reachable source
 * refills a new relay log immediately. They are not read on a writable server, which may have
 * thousands of sessions.
 */
public final class ReplicaIntegrityMonitor {

  /** The values, for both flavors, with which a replica applies everything unchanged. */
  private static final Map<String, String> LOSSLESS_VALUES =
      Map.of(
          "slave_exec_mode", "STRICT",
          "replica_exec_mode", "STRICT",
          "slave_skip_errors", "OFF",
          "replica_skip_errors", "OFF",
          "replicate_events_marked_for_skip", "REPLICATE");

  private static final String FLUSH_VARIABLE = "innodb_flush_log_at_trx_commit";

  /**
   * A value above 0 means that damaged data is being recovered, and InnoDB skips what it cannot
   * read.
   */
  private static final String FORCE_RECOVERY_VARIABLE = "innodb_force_recovery";

  /** A skip is reported in several polls because a poll result may be lost. */
  private static final int SKIP_REPORT_POLLS = 5;

  /** For this long after {@code mpp recover}, the SQL thread's error may predate the repair. */
  private static final long STALE_ERROR_GRACE_NANOS = 3_000_000_000L;

  /** Truncates values such as filters with thousands of tables. */
  private static final int MAX_VALUE_LENGTH = 200;

  /**
   * SQL thread errors that mean the replica's rows or objects differ from the source's. GTID
   * positions do not show whether an operator then repaired the data or skipped the transaction.
   *
   * <p>The codes apply to both flavors (MySQL, "Server Error Message Reference"; MariaDB, "Error
   * Codes"): missing or duplicate rows (1032, 1062, 1022, 1169, 1586); foreign keys (1216, 1217,
   * 1451, 1452); missing or duplicate schemas, tables, columns, indexes, views, routines, triggers,
   * events, accounts and grants; mismatched column types (1535, 1677).
   */
  private static final Set<Long> DATA_CONFLICT_ERROR_CODES =
      Set.of(
          1007L, 1008L, 1022L, 1032L, 1049L, 1050L, 1051L, 1054L, 1060L, 1061L, 1062L, 1068L, 1072L,
          1091L, 1109L, 1133L, 1141L, 1146L, 1147L, 1169L, 1176L, 1216L, 1217L, 1304L, 1305L, 1347L,
          1356L, 1359L, 1360L, 1396L, 1410L, 1451L, 1452L, 1535L, 1537L, 1539L, 1586L, 1677L);

  private final Dialect dialect;

  /** Whether MPP only observes the server, which may then be a writable replica. */
  private final boolean observed;

  /**
   * An SQL expression for the replication threads' session IDs, as I/O threads, a slash, and
   * applier threads.
   */
  private final String threadIdsExpression;

  /** Set from any thread when an operator declares the data correct. */
  final AtomicBoolean repaired = new AtomicBoolean();

  final SkippedTransactionDetector skipDetector;
  final BinlogFailureReader binlogFailure;
  private long bootEpochSeconds;
  private String binlogFilters = "";

  /**
   * Whether the server runs without its binary log until restarted, although {@code log_bin} stays
   * ON.
   */
  private boolean binlogOff;

  /** The reason applied transactions are not logged, as of the last poll; empty if they are. */
  volatile String binlogGapReason = "";

  /**
   * XA transactions found prepared after a restart. MariaDB's recovery does not reconcile them with
   * the binary log.
   */
  private final List<String> preparedAtStart = new ArrayList<>();

  private RelayLogId relayLog = RelayLogId.UNKNOWN;
  private boolean replica;
  private boolean connected;
  private boolean threadIdsRequested;
  private String skipped = "";
  private long skipReportCount;
  private long ignoreErrorUntilNanos = System.nanoTime();

  ReplicaIntegrityMonitor(Dialect dialect, boolean observed) {
    this.observed = observed;
    this.dialect = dialect;
    this.binlogFailure = new BinlogFailureReader(dialect.mariaDb());
    this.skipDetector =
        dialect.mariaDb()
            ? new SkippedTransactionDetector.OfMariaDb()
            : new SkippedTransactionDetector.OfMySql();
    // MySQL applier workers that have had no work are excluded.
    this.threadIdsExpression =
        """
        (SELECT CONCAT(COALESCE(GROUP_CONCAT(IF(%s, ID, NULL) ORDER BY ID), ''), '/',
          COALESCE(GROUP_CONCAT(IF(COMMAND = %s, ID, NULL) ORDER BY ID), ''))
        FROM information_schema.PROCESSLIST WHERE USER = 'system user')\
        """
            .formatted(
                dialect.choose("COMMAND = 'Slave_IO'", "HOST = 'connecting host'"),
                dialect.choose("'Slave_SQL'", "'Query'"));
  }

  /**
   * Returns the select list of variables that control how transactions are applied and whether
   * commits are durable.
   */
  public static String variableColumns(Dialect dialect) {
    String names =
        dialect.choose(
            "slave_exec_mode,slave_skip_errors,replicate_events_marked_for_skip,log_slave_updates,gtid_strict_mode",
            "replica_exec_mode,replica_skip_errors,binlog_error_action,gtid_mode");
    return Stream.of(
            (names
                    + ",log_bin,binlog_format,sync_binlog,"
                    + FLUSH_VARIABLE
                    + ","
                    + FORCE_RECOVERY_VARIABLE)
                .split(",", -1))
        .map(name -> "@@global." + name + " AS " + name)
        .collect(Collectors.joining(", "));
  }

  /**
   * Reads the values that change only with a server restart, which a new session may indicate.
   *
   * @param canCallShowStatus whether the {@code mpp.show_status} procedure is available
   */
  void onNewSession(Connection connection, boolean canCallShowStatus) throws SQLException {
    ServerStart start = ServerStart.read(connection, dialect);
    if (start.epochSeconds() != bootEpochSeconds) {
      // The previous MPP process is assumed to have seen a start that is not recent.
      boolean justRestarted = dialect.mariaDb() && (bootEpochSeconds != 0 || start.isRecent());
      preparedAtStart.clear();
      preparedAtStart.addAll(
          justRestarted && !observed ? FenceStatements.listPreparedXids(connection) : List.of());
      skipDetector.reset();
      bootEpochSeconds = start.epochSeconds();
    }
    Map<String, String> log = dialect.readBinlogStatus(connection, canCallShowStatus);
    binlogOff = log.isEmpty();
    binlogFilters =
        Stream.of("Binlog_Do_DB", "Binlog_Ignore_DB")
            .filter(name -> !Rows.text(log, name).isEmpty())
            .map(name -> formatSetting(name, Rows.text(log, name)))
            .collect(Collectors.joining(", "));
    relayLog = RelayLogId.UNKNOWN;
    replica = false;
    connected = false;
  }

  long bootEpochSeconds() {
    return bootEpochSeconds;
  }

  boolean hasNoBinlogFilters() {
    return binlogFilters.isEmpty();
  }

  /** Records the binary log status from a poll. An empty row means that logging is off. */
  void recordBinlogStatus(Map<String, String> status) {
    binlogOff = status.isEmpty();
  }

  /**
   * Returns the replication thread ID column to append to the poll's first statement, or an empty
   * string, and remembers whether it was requested.
   *
   * @param fullPoll whether to request it even from a replica that is already connected
   */
  String extraPollColumn(boolean fullPoll) {
    threadIdsRequested = replica && (fullPoll || !connected);
    return threadIdsRequested ? ", " + threadIdsExpression + " AS threads" : "";
  }

  /**
   * Evaluates a poll's results.
   *
   * @param variables the row of the poll's first statement
   * @param status the replica status; empty without a source
   */
  ReplicationIntegrity read(
      Connection connection,
      Map<String, String> variables,
      Map<String, String> status,
      boolean ioConnected)
      throws SQLException {
    replica = !status.isEmpty() && ReadOnlyFlag.isOn(variables, "read_only");
    boolean needsThreadQuery =
        replica && !threadIdsRequested && (!ioConnected || !relayLog.isKnown());
    if (!replica || bootEpochSeconds == 0) {
      relayLog = RelayLogId.UNKNOWN;
    } else if (threadIdsRequested || needsThreadQuery) {
      relayLog =
          RelayLogId.parse(
              bootEpochSeconds
                  + "/"
                  + (needsThreadQuery
                      ? Rows.queryValue(connection, "SELECT " + threadIdsExpression)
                      : Rows.text(variables, "threads")));
    }
    connected = ioConnected;

    boolean forced = Rows.number(variables, FORCE_RECOVERY_VARIABLE) > 0;

    // MySQL rejects a replica that needs unlogged transactions, whereas MariaDB skips past them.
    boolean applies =
        dialect.mariaDb()
            && replica
            && !observed
            && new ReplicationChannel(true, status).isSqlThreadRunning();
    String unloggedUpdates =
        Rows.isOn(variables, "log_slave_updates") ? "" : "log_slave_updates=OFF";
    binlogGapReason = !applies ? "" : binlogOff ? "binary logging was off" : unloggedUpdates;
    boolean notStrict = applies && ioConnected && !Rows.isOn(variables, "gtid_strict_mode");
    return ReplicationIntegrity.ofPoll(
            relayLog,
            status.isEmpty() ? "" : describeLossySettings(variables, status),
            Rows.number(status, "SQL_Delay"),
            findBinlogProblem(variables),
            describeNonDurableSettings(variables))
        .withRisk(ConsistencyRisk.SKIPPED_CHANGES, describeSkips(variables, status))
        .withRisk(ConsistencyRisk.GTID_STRICT_MODE_OFF, notStrict ? "gtid_strict_mode=OFF" : "")
        .withRisk(ConsistencyRisk.RECOVERED_XA, replica ? describeRecoveredXa(connection) : "")
        .withRisk(
            ConsistencyRisk.FORCED_RECOVERY,
            forced
                ? formatSetting(
                    FORCE_RECOVERY_VARIABLE, Rows.text(variables, FORCE_RECOVERY_VARIABLE))
                : "");
  }

  /** Returns the most serious reason why commits do not reach replicas, if there is one. */
  private Optional<BinlogProblem> findBinlogProblem(Map<String, String> variables)
      throws SQLException {
    if (!Rows.isOn(variables, "log_bin")) {
      return Optional.of(BinlogProblem.of(BinlogProblem.Kind.LOG_BIN_OFF));
    }
    if (binlogOff) {
      return Optional.of(BinlogProblem.of(BinlogProblem.Kind.DISABLED_AFTER_ERROR));
    }
    if (Rows.text(variables, "gtid_mode").startsWith("OFF")) {
      return Optional.of(BinlogProblem.of(BinlogProblem.Kind.GTID_MODE_OFF));
    }
    if (!binlogFilters.isEmpty()) {
      return Optional.of(BinlogProblem.filtered(binlogFilters));
    }
    return !ReadOnlyFlag.isOn(variables, "read_only")
            && Rows.text(variables, "binlog_format").equals("STATEMENT")
        ? Optional.of(BinlogProblem.of(BinlogProblem.Kind.STATEMENT_FORMAT))
        : Optional.empty();
  }

  /**
   * Describes the XA transactions that were prepared when the server started and are still
   * unresolved, or returns an empty string if there are none.
   */
  private String describeRecoveredXa(Connection connection) throws SQLException {
    if (!preparedAtStart.isEmpty()) {
      preparedAtStart.retainAll(Set.copyOf(FenceStatements.listPreparedXids(connection)));
    }
    // The IDs are omitted, because applications often build them from their data.
    return preparedAtStart.isEmpty()
        ? ""
        : "XA transactions prepared since its start (XA RECOVER lists %d)"
            .formatted(preparedAtStart.size());
  }

  /**
   * Lists the skips and conflicts through which data may be missing; empty if none. Skips are not
   * tracked on a writable managed server, which writes its own transactions.
   */
  private String describeSkips(Map<String, String> variables, Map<String, String> status) {
    ReplicationChannel channel = new ReplicationChannel(dialect.mariaDb(), status);
    if (repaired.getAndSet(false)) {
      ignoreErrorUntilNanos = System.nanoTime() + STALE_ERROR_GRACE_NANOS;
      preparedAtStart.clear();
      binlogFailure.dismiss();
      skipped = "";
      // A stopped SQL thread may still be made to skip the transaction it stopped at.
      if (channel.isSqlThreadRunning()) {
        skipDetector.clearBaseline();
      }
    }
    if (!replica && (!observed || status.isEmpty() || isCircularReplication(variables, status))) {
      skipReportCount++; // An old report must not reappear when the server is demoted.
      skipDetector.reset();
      return "";
    }
    String newlySkipped = skipDetector.detectSkips(variables, status);
    if (!newlySkipped.isEmpty()) {
      skipped = newlySkipped;
      skipReportCount = 0;
    }
    // With both threads stopped, the error may date from an earlier role, because only a start
    // clears it.
    boolean stale = !channel.isIoThreadStarted() || System.nanoTime() - ignoreErrorUntilNanos < 0;
    return Stream.of(
            skipReportCount++ < SKIP_REPORT_POLLS ? skipped : "",
            stale ? "" : describeConflict(Rows.number(status, "Last_SQL_Errno")))
        .filter(reason -> !reason.isEmpty())
        .distinct()
        .collect(Collectors.joining(", "));
  }

  /**
   * Returns whether a MariaDB server receives its own transactions back, which would look like
   * skips.
   */
  private static boolean isCircularReplication(
      Map<String, String> variables, Map<String, String> status) {
    String localGtidPrefix = Rows.text(variables, "own").replaceFirst("\\d+$", "");
    return !localGtidPrefix.isEmpty()
        && ("," + Rows.text(status, "Gtid_IO_Pos")).contains("," + localGtidPrefix);
  }

  /**
   * Returns a message for operators if the SQL thread's error is a data conflict, otherwise an
   * empty string.
   */
  static String describeConflict(long errorCode) {
    return DATA_CONFLICT_ERROR_CODES.contains(errorCode)
        ? "its rows differ from the source: the SQL thread stopped with error " + errorCode
        : "";
  }

  /**
   * Lists the settings with which a crash can lose commits. With {@code
   * innodb_flush_log_at_trx_commit=1}, MariaDB's latest commits are durable only in the binary log,
   * which a semi-sync source truncates when restarted as a replica. Polls cannot see the option
   * file, so that is assumed.
   */
  private String describeNonDurableSettings(Map<String, String> variables) {
    long flush = Rows.number(variables, FLUSH_VARIABLE);
    boolean truncatesOnRestart =
        flush == 1 && dialect.mariaDb() && Rows.isOn(variables, "source_enabled");
    return Stream.of(
            Rows.number(variables, "sync_binlog") == 1 ? "" : "sync_binlog",
            flush == 3 || (flush == 1 && !truncatesOnRestart) ? "" : FLUSH_VARIABLE)
        .filter(name -> !name.isEmpty())
        .map(name -> formatSetting(name, Rows.text(variables, name)))
        .collect(
            Collectors.joining(
                ", ", "", truncatesOnRestart ? " with init-rpl-role=SLAVE: set 3" : ""));
  }

  /**
   * Lists, as {@code name=value}, the settings that make a replica skip or alter what it receives;
   * empty if none.
   *
   * @param variables the applier's global variables
   * @param replicaStatus the status row, which has a column for each filter
   */
  public static String describeLossySettings(
      Map<String, String> variables, Map<String, String> replicaStatus) {
    List<String> settings = new ArrayList<>();
    replicaStatus.forEach(
        (name, value) -> {
          if (!value.isEmpty() && name.toLowerCase(Locale.ROOT).startsWith("replicate_")) {
            settings.add(formatSetting(name, value));
          }
        });
    variables.forEach(
        (name, value) -> {
          String losslessValue = LOSSLESS_VALUES.get(name.toLowerCase(Locale.ROOT));
          if (losslessValue != null && !value.isEmpty() && !value.equalsIgnoreCase(losslessValue)) {
            settings.add(formatSetting(name, value));
          }
        });
    if (Rows.number(replicaStatus, "Skip_Counter") > 0) {
      settings.add(
          formatSetting("sql_slave_skip_counter", Rows.text(replicaStatus, "Skip_Counter")));
    }
    return String.join(", ", settings);
  }

  /** Formats a setting as {@code name=value}, with a lower-case name and a truncated value. */
  private static String formatSetting(String name, String value) {
    String shown =
        value.length() <= MAX_VALUE_LENGTH ? value : value.substring(0, MAX_VALUE_LENGTH) + "…";
    return name.toLowerCase(Locale.ROOT) + "=" + shown;
  }
}
