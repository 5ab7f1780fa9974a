package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.CommitProbe.Outcome;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Samples a server during one stalled commit, for {@link StallClassifier}. The queries write
 * nothing and read only the server's memory. They avoid {@code information_schema.PROCESSLIST},
 * which needs a temporary table on disk. Not thread-safe.
 */
final class StallInspector {
  /** Any account that may read the table can lock its rows, which blocks no application's write. */
  static final CommitProbe ROWS_LOCKED =
      preventedByLock(
          "another transaction has locked rows of mpp.canary: find it in"
              + " information_schema.INNODB_TRX");

  /** A heartbeat uses no application table, so this lock says nothing about clients' writes. */
  static final CommitProbe TABLE_LOCKED =
      preventedByLock("another session has locked mpp.canary with LOCK TABLES or DDL");

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);
  private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(400).toNanos();

  /**
   * A query that hangs occupies a connection, so timeouts lengthen the interval up to this limit.
   */
  private static final long MAX_INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  /** With a longer {@code innodb_flush_log_at_timeout}, an unflushed redo log proves nothing. */
  private static final long MAX_FLUSH_INTERVAL_SECONDS = 5;

  private static final String INNODB_QUERY =
      """
      SHOW GLOBAL STATUS WHERE Variable_name IN ('Innodb_lsn_current', 'Innodb_lsn_flushed', \
      'Innodb_redo_log_current_lsn', 'Innodb_redo_log_flushed_to_disk_lsn');\
      SELECT @@global.innodb_flush_log_at_timeout AS seconds;\
      SELECT trx_mysql_thread_id AS id, trx_rows_modified >= 10000 AS is_large, \
      trx_state = 'LOCK WAIT' AS is_waiting FROM information_schema.INNODB_TRX \
      WHERE trx_rows_modified >= 10000 OR trx_state = 'LOCK WAIT'\
      """;

  private final ManagedServerContext context;
  private final long sessionId;
  private final OptionalLong binlogBytesBefore;
  private final List<StallSample> samples = new ArrayList<>();
  private long intervalNanos = SAMPLE_INTERVAL_NANOS;
  private long nextSampleAtNanos;

  // Written on the thread that runs the queries.
  private volatile String state = "";
  private volatile boolean diskFull;
  private volatile boolean waitsForRowLock;

  private CommitDelay delay = CommitDelay.UNKNOWN;

  /**
   * Creates an inspector without querying the server.
   *
   * @param sessionId the stalled session
   * @param binlogBytesBefore the result of {@link #readBinlogBytes} before the stall; empty unless
   *     that counter is known to work
   */
  StallInspector(ManagedServerContext context, long sessionId, OptionalLong binlogBytesBefore) {
    this.context = context;
    this.sessionId = sessionId;
    this.binlogBytesBefore = binlogBytesBefore;
    this.nextSampleAtNanos = context.clock.getAsLong();
  }

  private static CommitProbe preventedByLock(String detail) {
    return new CommitProbe(Outcome.UNKNOWN, 0, detail, false, CommitDelay.LOCK);
  }

  /** Returns the bytes that MySQL has written to its binary log, or 0 if the server cannot tell. */
  static long readBinlogBytes(Connection connection) throws SQLException {
    try {
      return Rows.number(
          Rows.queryRow(connection, "CALL mpp.show_status('binlog bytes')"), "written");
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return 0;
    }
  }

  /**
   * Returns a session that has been committing for seconds while no session waits for an ACK.
   * Returns empty if the server does not answer.
   */
  static Optional<Long> findStalledCommit(ManagedServerContext context) {
    List<Map<String, String>> sessions =
        context
            .diagnosisSession
            .tryCall(QUERY_TIMEOUT, StallInspector::readSessions)
            .orElse(List.of());
    if (sessions.stream()
        .anyMatch(row -> CommitDiagnostics.isWaitingForAck(Rows.text(row, "State")))) {
      return Optional.empty();
    }
    return sessions.stream()
        .filter(
            row ->
                CommitDiagnostics.isCommitting(Rows.text(row, "State"))
                    && Rows.number(row, "Time") >= 2)
        .map(row -> Rows.number(row, "Id"))
        .findFirst();
  }

  /**
   * Takes a sample if one is due, and describes the stall. Blocks for at most a few seconds.
   *
   * @param transactions see {@link StallSample#transactions}
   */
  CommitProbe inspect(long elapsedMillis, long transactions) {
    if (context.clock.getAsLong() - nextSampleAtNanos >= 0) {
      try {
        samples.add(query(connection -> readSample(connection, elapsedMillis, transactions)));
        delay = StallClassifier.classify(samples);
        int needed = StallClassifier.lastSpanning(StallClassifier.WINDOW_NANOS, samples).size();
        if (needed > 0) {
          samples.subList(0, samples.size() - needed).clear();
        }
        intervalNanos = SAMPLE_INTERVAL_NANOS;
      } catch (ServerCallException e) {
        // The same cause may block the queries, so the last known state is kept.
        waitsForRowLock = false; // A wait for a row ends within two seconds.
        delay = CommitDiagnostics.isWaitingForLock(state) ? CommitDelay.LOCK : CommitDelay.UNKNOWN;
        if (CommitDiagnostics.isDiskFull(e)) {
          diskFull = true;
          state = CommitDiagnostics.describeFailure(e);
        }
        if (e.kind() == ServerCallException.Kind.TIMEOUT) {
          intervalNanos = Math.min(2 * intervalNanos, MAX_INTERVAL_NANOS);
        }
      }
      nextSampleAtNanos = context.clock.getAsLong() + intervalNanos;
    }
    if (diskFull || CommitDiagnostics.isWaitingForAck(state)) {
      return new CommitProbe(
          diskFull ? Outcome.STALLED : Outcome.WAITS_FOR_REPLICA,
          elapsedMillis,
          CommitDiagnostics.explainState(state),
          diskFull);
    }
    if (CommitDiagnostics.isWaitingForTableLock(state)) {
      return TABLE_LOCKED;
    }
    if (waitsForRowLock) {
      return ROWS_LOCKED;
    }
    String detail =
        switch (delay) {
          case UNKNOWN, LOCK -> CommitDiagnostics.explainState(state);
          case SLOW -> "it is still writing earlier commits";
          case LARGE_TRANSACTION -> "a large transaction is in progress";
          case DATA_VOLUME_HUNG -> "its data volume hangs";
          case BINLOG_VOLUME_HUNG -> "its binary log volume hangs";
        };
    return new CommitProbe(Outcome.STALLED, elapsedMillis, detail, false, delay);
  }

  private StallSample query(JdbcSession.SqlWork<StallSample> work) throws ServerCallException {
    // Blocked clients can use up the connections, so a session that is already open is preferred.
    boolean useAdmin = context.adminSession.isIdle() && !context.diagnosisSession.isIdle();
    return (useAdmin ? context.adminSession : context.diagnosisSession)
        .callWithin(QUERY_TIMEOUT, work);
  }

  private static List<Map<String, String>> readSessions(Connection connection) throws SQLException {
    return Rows.queryRows(connection, "SHOW PROCESSLIST");
  }

  private StallSample readSample(Connection connection, long elapsedMillis, long transactions)
      throws SQLException {
    long atNanos = context.clock.getAsLong();
    waitsForRowLock = false;
    List<Map<String, String>> sessions = readSessions(connection);
    recordState(connection, sessions, elapsedMillis);
    if (diskFull
        || CommitDiagnostics.isWaitingForAck(state)
        || CommitDiagnostics.isWaitingForLock(state)) {
      return new StallSample(atNanos, state, false, transactions, 0, 0, OptionalLong.empty());
    }
    List<List<Map<String, String>>> results = Rows.query(connection, INNODB_QUERY);
    Map<String, String> redo =
        Rows.number(Rows.firstRow(results.get(1)), "seconds") <= MAX_FLUSH_INTERVAL_SECONDS
            ? Rows.toVariableMap(results.getFirst())
            : Map.of();
    List<Long> largeWriters =
        results.getLast().stream()
            .filter(row -> Rows.isOn(row, "is_large"))
            .map(row -> Rows.number(row, "id"))
            .toList();
    waitsForRowLock =
        results.getLast().stream()
            .anyMatch(row -> Rows.number(row, "id") == sessionId && Rows.isOn(row, "is_waiting"));
    boolean large =
        sessions.stream()
            .anyMatch(
                row ->
                    largeWriters.contains(Rows.number(row, "Id"))
                        && !Rows.text(row, "Command").equals("Sleep"));
    long written =
        binlogBytesBefore.isPresent()
            ? readBinlogBytes(connection) - binlogBytesBefore.getAsLong()
            : -1;
    return new StallSample(
        atNanos,
        state,
        large,
        transactions,
        Rows.number(
            redo, context.dialect().choose("Innodb_lsn_current", "Innodb_redo_log_current_lsn")),
        Rows.number(
            redo,
            context.dialect().choose("Innodb_lsn_flushed", "Innodb_redo_log_flushed_to_disk_lsn")),
        written < 0 ? OptionalLong.empty() : OptionalLong.of(written));
  }

  /**
   * Records the state of the stalled session. Any session that waits for disk space takes
   * precedence, because with group commit only the leader shows that state.
   */
  private void recordState(
      Connection connection, List<Map<String, String>> sessions, long elapsedMillis)
      throws SQLException {
    String found = "";
    for (Map<String, String> row : sessions) {
      if (CommitDiagnostics.DISK_FULL_STATES.contains(Rows.text(row, "State"))) {
        found = Rows.text(row, "State");
        break;
      }
      if (Rows.number(row, "Id") == sessionId) {
        found = Rows.text(row, "State");
      }
    }
    state =
        !CommitDiagnostics.isWaitingForAck(found)
                && errorLogShowsDiskFull(connection, elapsedMillis)
            ? CommitDiagnostics.DISK_FULL_STATES.getLast()
            : found;
    diskFull = CommitDiagnostics.DISK_FULL_STATES.contains(state);
  }

  /**
   * Returns whether MySQL's error log recently reported a full disk; false on MariaDB or if the log
   * cannot be read. MySQL reports this only there, once per waiting write, and that write may
   * precede the heartbeat by one interval plus the wait for a renewal.
   */
  private boolean errorLogShowsDiskFull(Connection connection, long elapsedMillis)
      throws SQLException {
    long maxAgeSeconds =
        1 + (elapsedMillis + 2 * context.options.heartbeatInterval().toMillis()) / 1000;
    try {
      return context.flavor.isKnownMySql()
          && Rows.query(connection, "CALL mpp.show_status('disk')").getFirst().stream()
              .anyMatch(row -> Rows.number(row, "age") <= maxAgeSeconds);
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return false;
    }
  }
}
