package dev.mpp.node.mysql.server;

import dev.mpp.core.check.Finding;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.node.mysql.CommandResultBuilder;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.check.ReadOnlyBypassCheck;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.GtidGapReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.ReusedGtidCheck;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Promotes a server and configures its dead-man switch. A promotion applies the relay log and then
 * makes the server writable, which happens only while the dead-man lock is held. This class also
 * adopts a writable server, releases a server, and lets a server run briefly without MPP. Methods
 * block until their monotonic deadline at the latest, plus a short cleanup.
 */
final class ServerPromoter {
  /**
   * Selects the applier thread with the oldest transaction among those that are working or waiting
   * for a worker.
   */
  private static final String BUSY_APPLIER_QUERY =
      """
      SELECT p.DB AS db, p.STATE AS state, COALESCE(TIMESTAMPDIFF(SECOND, t.trx_started,
        CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')), 0) AS seconds
      FROM information_schema.PROCESSLIST AS p LEFT JOIN information_schema.INNODB_TRX AS t
        ON t.trx_mysql_thread_id = p.ID WHERE p.USER = 'system user' AND p.STATE NOT REGEXP
        '%s'
      ORDER BY seconds DESC LIMIT 1\
      """
          .formatted(ApplierActivity.IDLE_STATES);

  /** InnoDB creates GEN_CLUST_INDEX for tables that have no key by which to find a row. */
  private static final String KEYLESS_TABLES_QUERY =
      """
      SELECT REPLACE(t.NAME, '/', '.') AS name FROM information_schema.%1$sTABLES AS t
      JOIN information_schema.%1$sINDEXES AS i ON i.TABLE_ID = t.TABLE_ID
      WHERE i.NAME = 'GEN_CLUST_INDEX' AND t.NAME LIKE ? LIMIT 3\
      """;

  /** A single statement, which the server executes or refuses as a whole. */
  private static final String MARIADB_CANARY_SQL =
      """
      BEGIN NOT ATOMIC
        IF %s AND IS_USED_LOCK('mpp_lease') <=> ? THEN
          INSERT INTO mpp.canary (service, epoch, site, gaps) VALUES (?, ?, ?, ?)
          ON DUPLICATE KEY UPDATE epoch = VALUES(epoch), site = VALUES(site),
            at = CURRENT_TIMESTAMP(6), gaps = SUBSTRING_INDEX(CONCAT_WS(';',
            NULLIF(gaps, ''), NULLIF(VALUES(gaps), '')), ';', -32);
        END IF;
      END\
      """
          .formatted(ReadOnlyFlag.IS_OFF_SQL);

  private static final String MYSQL_CANARY_SQL =
      """
      INSERT INTO mpp.canary (service, epoch, site)
      SELECT ?, ?, ? FROM DUAL WHERE IS_USED_LOCK('mpp_lease') <=> ?
      ON DUPLICATE KEY UPDATE epoch = VALUES(epoch), site = VALUES(site), at = CURRENT_TIMESTAMP(6)\
      """;

  private static final String CANARY_QUERY =
      "SELECT @@global.read_only AS read_only, (SELECT epoch FROM mpp.canary WHERE service = ?) AS epoch";

  /**
   * The final arguments of a procedure that does nothing if it arrives late: a server timestamp and
   * the microseconds allowed after it.
   */
  private static final String DEADLINE_ARGUMENTS = "CAST(? AS DATETIME(6)), ?)";

  /** Matches MariaDB states such as {@code Update_rows_log_event::find_row(-1) on table `t`}. */
  private static final Pattern TABLE_IN_STATE = Pattern.compile("on table `(.*)`");

  private static final Duration SHORT_CALL_TIMEOUT = Duration.ofSeconds(1);
  private static final int LARGE_TRANSACTION_SECONDS = 3;

  /**
   * Time reserved before the deadline for reading what is unapplied, which can be slow on a busy
   * server.
   */
  private static final long FINAL_READ_RESERVE_NANOS = Duration.ofMillis(500).toNanos();

  /**
   * How long to wait for the statement that stops an I/O thread before checking its effect instead.
   */
  private static final long STOP_STATEMENT_TIMEOUT_NANOS = Duration.ofMillis(300).toNanos();

  private static final long STOP_CHECK_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();

  /** The length of one wait for the SQL thread; short so that a failure is noticed. */
  private static final long APPLY_WAIT_MILLIS = 200;

  private static final int MAX_RELAY_FILES = 8;

  /** The number of events that one call of {@code mpp.show_relay_log} returns at most. */
  private static final int RELAY_PAGE_SIZE = 2_000;

  /** The time limit for killing one of MPP's statements that would block the next fence. */
  private static final Duration KILL_TIMEOUT = Duration.ofMillis(200);

  private static final String DUMP_THREADS_QUERY =
      "SELECT ID FROM information_schema.PROCESSLIST"
          + " WHERE COMMAND IN ('Binlog Dump', 'Binlog Dump GTID')";

  /** The IDs that the last {@link #prepareFailsafe} read. */
  private volatile List<String> preparedDumpThreads = List.of();

  private final ManagedServerContext context;
  private final ApplicationLoginBlocker loginBlocker;
  private final LoginBarrier loginBarrier;
  private final ServerFencer fence;
  private final ReadOnlyBypassCheck bypass = ReadOnlyBypassCheck.forAdoption();

  ServerPromoter(
      ManagedServerContext context,
      ApplicationLoginBlocker loginBlocker,
      LoginBarrier loginBarrier,
      ServerFencer fence) {
    this.context = context;
    this.loginBlocker = loginBlocker;
    this.loginBarrier = loginBarrier;
    this.fence = fence;
  }

  /**
   * Stops the I/O thread and waits until the relay log is applied, killing client sessions that
   * block this.
   */
  CommandResult preparePromotion(long deadlineNanos) {
    try (BlockingSessionKiller sessionKiller = new BlockingSessionKiller(context, deadlineNanos)) {
      CommandResult result = drainRelayLog(deadlineNanos);
      if (result.isOk()) {
        // The login overlaps with the lease store commit that follows.
        context.deadManLock.connectInAdvance();
      }
      String remainingBlockers = result.isOk() ? "" : sessionKiller.remainingBlockersHint();
      String killedSessions = sessionKiller.describeKilledSessions();
      String applierActivity =
          result.isOk() || !remainingBlockers.isEmpty()
              ? ""
              : context
                  .adminSession
                  .tryCall(SHORT_CALL_TIMEOUT, this::describeApplierActivity)
                  .orElse("");
      return CommandResultBuilder.builder()
          .outcome(result.outcome())
          .detail(result.detail() + remainingBlockers)
          .elapsedMicros(0)
          .killedBlockers(killedSessions)
          .unapplied(result.unapplied())
          .applierActivity(applierActivity)
          .executed(result.executed())
          .restart(result.restart())
          .build();
    }
  }

  /**
   * Stops the I/O thread, after which the server sends no more ACKs. The relay log is still
   * applied.
   */
  void stopIoThread(long deadlineNanos) throws ServerCallException {
    if (context.adminSession.call(deadlineNanos, this::prepareIoThreadStop)) {
      stopReceiving("stop receiver", deadlineNanos);
    }
  }

  private CommandResult drainRelayLog(long deadlineNanos) {
    try {
      long applyDeadlineNanos =
          deadlineNanos
              - Math.min(FINAL_READ_RESERVE_NANOS, (deadlineNanos - context.clock.getAsLong()) / 4);
      Optional<CommandResult> retryResult =
          context.adminSession.call(
              deadlineNanos, connection -> retryFailedApplier(connection, applyDeadlineNanos));
      if (retryResult.filter(result -> !result.isOk()).isPresent()) {
        return retryResult.get();
      }
      stopIoThread(deadlineNanos);
      return context.adminSession.call(
          deadlineNanos, connection -> awaitRelayLogApplied(connection, applyDeadlineNanos));
    } catch (ServerCallException e) {
      return CommandResult.of(false, ApplierActivity.explain(e, context.diagnosisSession));
    }
  }

  /**
   * Restarts an SQL thread that stopped with an error, whose cause may have been fixed. This comes
   * first because once MariaDB's I/O thread is stopped too, any start discards the relay log.
   *
   * @return the result of applying the relay log; empty if no retry was needed or safe
   */
  private Optional<CommandResult> retryFailedApplier(Connection connection, long deadlineNanos)
      throws SQLException {
    Dialect dialect = context.dialect();
    ReplicationChannel channel =
        ReplicationChannel.readDefault(connection, dialect)
            .filter(candidate -> !candidate.applierError().isEmpty())
            .orElse(null);
    if (channel == null
        || dialect.readExecutedGtids(connection).contains(GtidSet.parse(channel.receivedGtids()))
        || (dialect.mariaDb() && areIoThreadsStopped(connection, List.of(channel)))) {
      return Optional.empty();
    }
    StoredProcedures.controlReplication(connection, "start applier");
    return Optional.of(awaitRelayLogApplied(connection, deadlineNanos));
  }

  /**
   * Describes what the SQL thread is working on, as the rest of a sentence; empty if it is idle.
   */
  private String describeApplierActivity(Connection connection) throws SQLException {
    Map<String, String> row = Rows.queryRow(connection, BUSY_APPLIER_QUERY);
    long seconds = Rows.number(row, "seconds");
    if (row.isEmpty() || seconds < LARGE_TRANSACTION_SECONDS) {
      return row.isEmpty() ? "" : "is applying its relay log";
    }
    String schema = Rows.text(row, "db");
    Matcher tableMatcher = TABLE_IN_STATE.matcher(Rows.text(row, "state"));
    String table = tableMatcher.find() ? tableMatcher.group(1) : "";
    String sql = KEYLESS_TABLES_QUERY.formatted(context.dialect().choose("INNODB_SYS_", "INNODB_"));
    String keyless =
        String.join(
            ", ",
            Rows.queryColumn(connection, sql, schema + "/" + (table.isEmpty() ? "%" : table)));
    String location = table.isEmpty() ? " in schema " + schema : " on " + schema + "." + table;
    return "has been applying a large transaction%s for %d s%s"
        .formatted(
            schema.isEmpty() ? "" : location,
            seconds,
            keyless.isEmpty()
                ? ""
                : " (no primary key" + (table.isEmpty() ? ": " + keyless : "") + ")");
  }

  /**
   * Starts the SQL thread if necessary before the I/O thread is stopped. MariaDB, unlike MySQL,
   * discards its relay log when replication starts with both threads stopped, so one must keep
   * running.
   *
   * @return whether an I/O thread is running or connecting and has to be stopped
   */
  private boolean prepareIoThreadStop(Connection connection) throws SQLException {
    Dialect dialect = context.dialect();
    ReplicationChannel channel =
        ReplicationChannel.readDefault(connection, dialect)
            .filter(ReplicationChannel::isIoThreadStarted)
            .orElse(null);
    if (channel != null
        && !channel.isSqlThreadRunning()
        && (dialect.mariaDb() || !channel.isSqlThreadStoppedCleanly())
        && !areIoThreadsStopped(connection, List.of(channel))) {
      try {
        // The error that stopped it may have been transient.
        StoredProcedures.controlReplication(connection, "start applier");
      } catch (SQLException e) {
        if (channel.isSqlThreadStoppedCleanly()) {
          throw e;
        }
      }
    }
    if (!dialect.mariaDb() || channel == null) {
      return !dialect.mariaDb()
          && ReplicationChannel.readAll(connection, dialect).stream()
              .anyMatch(ReplicationChannel::isIoThreadStarted);
    }
    try {
      // A stopping semi-sync I/O thread logs in to its source to kill its session there. An
      // unreachable source must not delay the promotion by the default 5 s.
      StoredProcedures.controlReplication(connection, "hurry");
    } catch (SQLException e) {
      // Stopping just takes longer.
    }
    return true;
  }

  /**
   * Stops receiving from sources without waiting for the I/O threads to exit. {@code STOP SLAVE}
   * (MySQL: {@code STOP REPLICA}) returns only after the thread exits, which takes {@code
   * slave_net_timeout} if it is connecting to an unreachable source. The thread is marked as
   * stopped much earlier, and then neither requests nor acknowledges anything.
   *
   * <p>This method therefore abandons the statement after a short wait, and returns once each I/O
   * thread has exited or is merely connecting while being stopped.
   *
   * @param action the {@code mpp.control_replication} action that stops the threads
   */
  private void stopReceiving(String action, long deadlineNanos) throws ServerCallException {
    // Stays false while the session is busy or connecting.
    AtomicBoolean sent = new AtomicBoolean();
    while (!sent.get()) {
      try {
        context.adminSession.run(
            Math.min(deadlineNanos, context.clock.getAsLong() + STOP_STATEMENT_TIMEOUT_NANOS),
            connection -> {
              sent.set(true);
              StoredProcedures.controlReplication(connection, action);
            });
        return;
      } catch (ServerCallException e) {
        boolean expired =
            context.clock.getAsLong() >= deadlineNanos || Thread.currentThread().isInterrupted();
        if (expired || e.kind() != ServerCallException.Kind.TIMEOUT) {
          throw e;
        }
        // The session is abandoned, but the server continues the statement.
      }
    }
    while (!context.adminSession.call(
        deadlineNanos,
        connection ->
            areIoThreadsStopped(
                connection, ReplicationChannel.readAll(connection, context.dialect())))) {
      if (context.clock.getAsLong() + STOP_CHECK_INTERVAL_NANOS >= deadlineNanos) {
        throw new ServerCallException(
            ServerCallException.Kind.TIMEOUT, "the I/O thread did not stop in time");
      }
      LockSupport.parkNanos(STOP_CHECK_INTERVAL_NANOS);
    }
  }

  /**
   * Returns whether each I/O thread has exited, or is connecting while a stop has been running long
   * enough to have marked it.
   */
  private boolean areIoThreadsStopped(Connection connection, List<ReplicationChannel> channels)
      throws SQLException {
    Dialect dialect = context.dialect();
    String stoppingQuery =
        "SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST WHERE "
            + dialect.choose(
                "STATE = 'Killing slave' AND TIME_MS >= 100",
                "STATE IN ('Killing replica', 'Killing slave') AND TIME >= 1");
    boolean stopRequested = Rows.number(Rows.queryRow(connection, stoppingQuery), "n") > 0;
    return channels.stream()
        .map(ReplicationChannel::ioThreadState)
        .allMatch(
            ioState -> ioState.equals("No") || (stopRequested && ioState.equals("Connecting")));
  }

  /**
   * Waits until the relay log is applied, or reports the unapplied transactions at the deadline.
   * The SQL thread is left running. If the promotion is abandoned, that proves on MariaDB that no
   * restart has discarded the relay log.
   */
  private CommandResult awaitRelayLogApplied(Connection connection, long deadlineNanos)
      throws SQLException {
    Dialect dialect = context.dialect();
    ReplicationChannel channel = ReplicationChannel.readDefault(connection, dialect).orElse(null);
    if (channel == null) {
      return preparationResult(connection, true, "", "no replication configured");
    }
    if (!channel.usesGtid()) {
      return preparationResult(connection, false, "", channel.lastError());
    }
    GtidSet received = GtidSet.parse(channel.receivedGtids());
    if (dialect.mariaDb() && !channel.isSqlThreadRunning()) {
      String unapplied = findUnappliedInRelayLog(connection, channel.row(), received);
      return unapplied.isEmpty()
          ? allAppliedResult(connection)
          : unappliedResult(connection, channel, unapplied);
    }
    if (channel.isSqlThreadStoppedCleanly()
        && !dialect.readExecutedGtids(connection).contains(received)) {
      StoredProcedures.controlReplication(connection, "start applier");
    }
    while (true) {
      long millis =
          Math.clamp((deadlineNanos - context.clock.getAsLong()) / 1_000_000, 1, APPLY_WAIT_MILLIS);
      if (dialect.readExecutedGtids(connection).contains(received)
          || dialect.awaitGtids(connection, received.toString(), millis / 1000.0)) {
        return allAppliedResult(connection);
      }
      channel = ReplicationChannel.readDefault(connection, dialect).orElse(channel);
      if (!channel.isSqlThreadRunning()
          || context.clock.getAsLong() >= deadlineNanos
          // A fence has ended the promotion, and restarting replication needs this session.
          || !context.isPromoted()) {
        return unappliedResult(
            connection, channel, received.formatMissingFrom(dialect.readExecutedGtids(connection)));
      }
    }
  }

  private CommandResult allAppliedResult(Connection connection) throws SQLException {
    return preparationResult(connection, true, "", "the relay log is fully applied");
  }

  /**
   * Builds the failure result. I/O thread errors are omitted because a lost source does not explain
   * unapplied transactions.
   */
  private CommandResult unappliedResult(
      Connection connection, ReplicationChannel channel, String transactions) throws SQLException {
    long delay = Rows.number(channel.row(), "SQL_Delay");
    String error = channel.applierError();
    String cause =
        (delay > 0 ? "; a replication delay of " + delay + " s is configured" : "")
            + (error.isEmpty() ? "" : "; SQL thread error: " + error);
    return preparationResult(
        connection, false, transactions, "received but not applied: " + transactions + cause);
  }

  /**
   * Builds the result of preparing a promotion, including the server's current executed GTIDs.
   *
   * @param unapplied the received transactions that were not applied, or an empty string
   */
  private CommandResult preparationResult(
      Connection connection, boolean ok, String unapplied, String detail) throws SQLException {
    CommandResult.Outcome outcome = ok ? CommandResult.Outcome.DONE : CommandResult.Outcome.FAILED;
    GtidSet executed = context.dialect().readExecutedGtids(connection);
    Optional<RestartPosition> restart = Optional.empty();
    // An empty set has MariaDB's type on both flavors.
    if (context.dialect().mariaDb() && executed instanceof MariaDbGtidSet logged) {
      // Use the same form as polls, with which this set is compared.
      executed = GtidGapReader.read(connection).applyTo(logged);
      restart = ReusedGtidCheck.readRestartOfLastWriter(connection);
    }
    return CommandResultBuilder.builder()
        .outcome(outcome)
        .detail(detail)
        .elapsedMicros(0)
        .killedBlockers("")
        .unapplied(unapplied)
        .applierActivity("")
        .executed(Optional.of(executed))
        .restart(restart)
        .build();
  }

  /**
   * Scans MariaDB's relay log while the SQL thread is stopped and describes the unapplied GTIDs;
   * empty if there are none.
   */
  private String findUnappliedInRelayLog(
      Connection connection, Map<String, String> replicaStatus, GtidSet received)
      throws SQLException {
    GtidSet applied = context.dialect().readExecutedGtids(connection);
    List<String> missing = new ArrayList<>();
    String file = Rows.text(replicaStatus, "Relay_Log_File");
    long position = Rows.number(replicaStatus, "Relay_Log_Pos");
    int files = 0;
    while (files < MAX_RELAY_FILES && !file.isEmpty()) {
      List<Map<String, String>> page = readRelayLogPage(connection, file, position);
      for (Map<String, String> event : page) {
        String info = Rows.text(event, "Info");
        int gtid = info.indexOf("GTID ");
        if (Rows.text(event, "Event_type").equals("Gtid") && gtid >= 0) {
          String item = info.substring(gtid + 5).split(" ", 2)[0];
          if (!missing.contains(item) && !applied.contains(GtidSet.parse(item))) {
            missing.add(item);
          }
        }
      }
      boolean more = page.size() == RELAY_PAGE_SIZE;
      // Continue from the last event, because the position of the next one is not known.
      position = more ? Rows.number(page.getLast(), "Pos") : 4;
      if (!more) {
        int digits = file.lastIndexOf('.') + 1;
        long next = Long.parseLong(file.substring(digits)) + 1;
        file =
            file.substring(0, digits) + String.format("%0" + (file.length() - digits) + "d", next);
        files++;
      }
    }
    return missing.isEmpty()
        ? received.formatMissingFrom(applied)
        : missing.size() == 1 ? missing.getFirst() : missing.getFirst() + ".." + missing.getLast();
  }

  /**
   * Returns no events if the file does not exist, which means that the previous file was the last.
   */
  private static List<Map<String, String>> readRelayLogPage(
      Connection connection, String file, long position) {
    try {
      return StoredProcedures.call(connection, "CALL mpp.show_relay_log(?, ?)", file, position)
          .getFirst();
    } catch (SQLException e) {
      return List.of();
    }
  }

  CommandResult makeWritable(ServerCommand.MakeWritable command, long deadlineNanos) {
    try (BlockingSessionKiller sessionKiller = new BlockingSessionKiller(context, deadlineNanos)) {
      CommandResult result =
          CommandResult.failedIfProblem(
              tryMakeWritable(command, sessionKiller, deadlineNanos),
              "writable in epoch " + command.epoch());
      return CommandResultBuilder.builder()
          .outcome(result.outcome())
          .detail(result.detail())
          .elapsedMicros(0)
          .killedBlockers(sessionKiller.describeKilledSessions())
          .unapplied("")
          .applierActivity("")
          .build();
    }
  }

  /**
   * Stops replication, clears the read-only flag, unblocks logins and commits the canary.
   *
   * @return the reason for failure, or an empty string on success
   */
  private String tryMakeWritable(
      ServerCommand.MakeWritable command, BlockingSessionKiller sessionKiller, long deadlineNanos) {
    try {
      // A late command finds the lock gone and leaves replication alone.
      context.deadManLock.awaitHeld(deadlineNanos);
      // An I/O thread started in the meantime must not send further ACKs to another source.
      stopAllChannels(sessionKiller, deadlineNanos);
      Map<String, String> verdict = unfenceUnderLock(command, deadlineNanos);
      String problem = Rows.text(verdict, "verdict");
      if (!problem.isEmpty()) {
        return problem;
      }
      try {
        // Before the canary, so that a promoted server always accepts applications.
        loginBlocker.unblockLogins(deadlineNanos);
      } catch (ServerCallException e) {
        return "read_only=0, but applications cannot log in: " + e.getMessage();
      }
      Canary canary =
          new Canary(
              command.service(), command.epoch(), command.site(), "", Rows.number(verdict, "id"));
      return commitCanary(canary, deadlineNanos);
    } catch (ServerCallException e) {
      return e.getMessage();
    }
  }

  /**
   * Stops all channels. Under {@code LOCK INSTANCE FOR BACKUP} the statement fails instead of
   * waiting and the backup's session is usually idle, so all clients are killed before retrying.
   */
  private void stopAllChannels(BlockingSessionKiller sessionKiller, long deadlineNanos)
      throws ServerCallException {
    while (true) {
      try {
        stopReceiving("stop all", deadlineNanos);
        return;
      } catch (ServerCallException e) {
        if (!ServerError.BACKUP_IN_PROGRESS.matches(e.errorCode())
            || context.clock.getAsLong() + STOP_CHECK_INTERVAL_NANOS >= deadlineNanos) {
          throw e;
        }
        context.adminSession.run(
            deadlineNanos, connection -> sessionKiller.killClients(connection, true));
        LockSupport.parkNanos(STOP_CHECK_INTERVAL_NANOS);
      }
    }
  }

  /**
   * Makes the server writable in the dead-man lock's session. On success, the returned row has an
   * empty {@code verdict} and the session's {@code id}.
   */
  private Map<String, String> unfenceUnderLock(
      ServerCommand.MakeWritable command, long deadlineNanos) throws ServerCallException {
    AtomicLong sessionId = new AtomicLong();
    try {
      return context.deadManLock.callWhileHeld(
          deadlineNanos,
          connection -> {
            sessionId.set(context.deadManLock.promotingSessionId());
            return callOpenServer(connection, command, deadlineNanos);
          });
    } catch (ServerCallException e) {
      if (e.kind() == ServerCallException.Kind.TIMEOUT && sessionId.get() != 0) {
        // The session would keep the lock as long as its commit waits for an ACK.
        context.fenceVerifySession.killSession(sessionId.get(), KILL_TIMEOUT);
        throw new ServerCallException(
            e.kind(),
            "the statement that makes the server writable has not finished: " + e.getMessage());
      }
      throw e;
    }
  }

  /**
   * Makes the server writable in one statement that checks the lock, the epochs in the data and the
   * server's clock.
   *
   * <p>MariaDB first logs a transaction whose sequence number is far beyond any it has seen. With
   * {@code init-rpl-role=SLAVE} a restart truncates transactions that a replica may have, and their
   * numbers would otherwise be reused. MySQL never reuses a number: with {@code sync_binlog=1}
   * replicas receive only what is on the source's disk, and a restarted source keeps all of it.
   */
  private Map<String, String> callOpenServer(
      Connection connection, ServerCommand.MakeWritable command, long deadlineNanos)
      throws SQLException {
    if (context.runningFences.get() > 0 || fence.isPending()) {
      return Map.of("verdict", "a fence of this server is still in progress");
    }
    // A restart resets semi-sync. A restart after this check also ends this session.
    if (command.requiresSemiSync() && !SemiSyncVariables.isSourceEnabled(connection)) {
      return Map.of(
          "verdict",
          "semi-sync is off: the server was restarted or reconfigured since the last poll");
    }
    loginBarrier.installForPromotion(connection);
    Map<String, String> state =
        Rows.queryRow(
            connection, "SELECT SYSDATE(6) AS now, @@global.event_scheduler AS scheduler");
    if (!Rows.isOn(state, "scheduler")) { // It may have been turned off since the last poll.
      return Map.of("verdict", "event_scheduler is off: the dead-man switch would not run");
    }
    String serverTime = Rows.text(state, "now");
    long remainingMicros = context.deadManLock.remainingNanos(deadlineNanos) / 1000;
    long maxAllowedEpoch = command.firstPromotion() ? Long.MAX_VALUE : command.epoch();
    if (context.dialect().mariaDb()) {
      String call = "CALL mpp.promote_server(?, ?, ?, ?, " + DEADLINE_ARGUMENTS;
      return StoredProcedures.callForRow(
          connection,
          call,
          command.service(),
          maxAllowedEpoch,
          command.epoch(),
          command.site(),
          serverTime,
          remainingMicros);
    }
    return StoredProcedures.callForRow(
        connection,
        "CALL mpp.promote_server(?, ?, " + DEADLINE_ARGUMENTS,
        command.service(),
        maxAllowedEpoch,
        serverTime,
        remainingMicros);
  }

  /**
   * The row that records a promotion or adoption in {@code mpp.canary}.
   *
   * @param gtidHistory the output of {@link GtidGapReader#encodeAsEmptyGaps}, or empty
   * @param lockSessionId the session that holds the dead-man lock
   */
  private record Canary(
      String service, long epoch, String site, String gtidHistory, long lockSessionId) {
    /** Writes the row and returns the resulting {@code read_only} flag and stored {@code epoch}. */
    Map<String, String> write(Connection connection, Dialect dialect) throws SQLException {
      if (dialect.mariaDb()) {
        StoredProcedures.call(
            connection, MARIADB_CANARY_SQL, lockSessionId, service, epoch, site, gtidHistory);
      } else {
        StoredProcedures.call(connection, MYSQL_CANARY_SQL, service, epoch, site, lockSessionId);
      }
      return Rows.queryRow(connection, CANARY_QUERY, service);
    }
  }

  /**
   * Commits and verifies the canary. Returns the reason for failure, or an empty string on success.
   */
  private String commitCanary(Canary canary, long deadlineNanos) throws ServerCallException {
    Map<String, String> row;
    try {
      // A commit left waiting for an ACK would block the next fence.
      row =
          context.callAndKillOnTimeout(
              deadlineNanos,
              KILL_TIMEOUT,
              connection -> canary.write(connection, context.dialect()));
    } catch (ServerCallException e) {
      throw new ServerCallException(
          e.kind(),
          "read_only=0, but the test write to mpp.canary was not committed: " + e.getMessage());
    }
    if (ReadOnlyFlag.of(row, "read_only") != ReadOnlyFlag.OFF) {
      return "the server is read-only again";
    }
    return Rows.number(row, "epoch") == canary.epoch()
        ? ""
        : "read_only=0, but mpp.canary has epoch " + Rows.text(row, "epoch");
  }

  /**
   * Adopts a writable server, or re-arms the ACTIVE server's dead-man switch.
   *
   * @param initialAdoption whether MPP does not manage the server yet. Only then is the switch
   *     disarmed if the response to arming is lost. The ACTIVE server's switch stays armed, because
   *     the lock may just have been released.
   */
  CommandResult adopt(ServerCommand.Adopt command, boolean initialAdoption, long deadlineNanos) {
    try {
      return CommandResult.failedIfProblem(
          tryAdopt(command, initialAdoption, deadlineNanos),
          "adopted in epoch " + command.epoch() + " without interrupting writes");
    } catch (ServerCallException e) {
      CommandResult.Outcome outcome =
          context.deadManLock.isHeldByAnotherSession()
              ? CommandResult.Outcome.LOCK_CONFLICT
              : CommandResult.Outcome.FAILED;
      return CommandResultBuilder.builder()
          .outcome(outcome)
          .detail(e.getMessage())
          .elapsedMicros(0)
          .killedBlockers("")
          .unapplied("")
          .applierActivity("")
          .build();
    }
  }

  /**
   * Takes over an already writable server by committing a test write and then arming the dead-man
   * switch, so that an earlier failure cannot stop writes.
   *
   * @param initialAdoption whether MPP is first taking the server over, which adds a check for
   *     MariaDB accounts that bypass {@code read_only}
   * @return the reason for failure, or an empty string on success
   */
  private String tryAdopt(ServerCommand.Adopt command, boolean initialAdoption, long deadlineNanos)
      throws ServerCallException {
    context.deadManLock.awaitHeld(deadlineNanos);
    if (context.adminSession.call(deadlineNanos, ReadOnlyFlag::isOn)) {
      return "the server is read-only";
    }
    if (initialAdoption && context.dialect().mariaDb()) {
      List<Finding> findings = context.adminSession.call(deadlineNanos, this::findReadOnlyBypass);
      if (!findings.isEmpty()) {
        return findings.getFirst().description() + " -> " + findings.getFirst().remedy();
      }
    }
    // A replica unknown to MPP would stop at the canary if it lacked the table.
    context.callAndKillOnTimeout(
        deadlineNanos,
        KILL_TIMEOUT,
        connection -> StoredProcedures.call(connection, "CALL mpp.replicate_canary_table()"));
    String gtidHistory =
        context.adminSession.call(
            deadlineNanos,
            connection ->
                GtidGapReader.encodeAsEmptyGaps(context.dialect().readExecutedGtids(connection)));
    String problem =
        commitCanary(
            new Canary(
                command.service(),
                command.epoch(),
                command.site(),
                gtidHistory,
                context.deadManLock.sessionId()),
            deadlineNanos);
    return problem.isEmpty() ? armDeadMan(command, initialAdoption, deadlineNanos) : problem;
  }

  /**
   * A server that is already armed is adopted anyway: a refusal would let its dead-man switch fence
   * it.
   */
  private List<Finding> findReadOnlyBypass(Connection connection) throws SQLException {
    boolean armed = !StoredProcedures.callForRow(connection, "SELECT 1 FROM mpp.armed").isEmpty();
    return armed
        ? List.of()
        : bypass.check(
            connection, context.options.fence().allowedToBypass().get(), context.clock.getAsLong());
  }

  /**
   * Arms the dead-man switch in the lock's own session, which guarantees that the lock is held.
   *
   * @param initialAdoption whether to disarm the switch again if the call fails
   * @return the reason for failure, or an empty string on success
   */
  private String armDeadMan(
      ServerCommand.Adopt command, boolean initialAdoption, long deadlineNanos)
      throws ServerCallException {
    String savedSemiSync =
        context.adminSession.call(deadlineNanos, SemiSyncVariables::captureSourceSettings);
    try {
      return context.deadManLock.callWhileHeld(
          deadlineNanos,
          connection -> {
            loginBarrier.installForPromotion(connection);
            String serverTime = Rows.queryValue(connection, "SELECT SYSDATE(6)");
            long remainingMicros = context.deadManLock.remainingNanos(deadlineNanos) / 1000;
            String call = "CALL mpp.adopt(?, ?, ?, " + DEADLINE_ARGUMENTS;
            Map<String, String> row =
                StoredProcedures.callForRow(
                    connection,
                    call,
                    command.service(),
                    command.epoch(),
                    savedSemiSync,
                    serverTime,
                    remainingMicros);
            String verdict = Rows.text(row, "verdict");
            return verdict.isEmpty() && !Rows.isOn(row, "armed")
                ? "the dead-man switch is not armed"
                : verdict;
          });
    } catch (ServerCallException e) {
      throw new ServerCallException(
          e.kind(), e.getMessage() + (initialAdoption ? disarmAfterFailure(e) : ""));
    }
  }

  /**
   * Tries to disarm a switch that may have been armed before the response was lost.
   *
   * @return a warning suffix if it may still be armed, otherwise an empty string
   */
  private String disarmAfterFailure(ServerCallException cause) {
    boolean safe =
        cause.kind() == ServerCallException.Kind.SQL
            || context
                .adminSession
                .tryCall(
                    SHORT_CALL_TIMEOUT,
                    connection -> StoredProcedures.call(connection, "CALL mpp.disarm()"))
                .isPresent();
    return safe
        ? ""
        : "; its dead-man switch may be armed and would fence it once the lock is"
            + " released: run CALL mpp.disarm() on that server";
  }

  CommandResult setReadOnly(Connection connection) throws SQLException {
    boolean readOnly =
        Rows.withShortLockWait(
            connection,
            () -> {
              context.fencing().setReadOnly(connection);
              String sql = "SELECT " + context.dialect().readOnlyExpression();
              return ReadOnlyFlag.parse(Rows.queryValue(connection, sql)) == ReadOnlyFlag.ON;
            });
    return CommandResult.of(
        readOnly, readOnly ? "" : context.dialect().readOnlyVariable() + " is still off");
  }

  /**
   * Restores the saved semi-sync settings and disarms the dead-man switch. Does nothing if it is
   * not armed, so the call can be repeated.
   */
  CommandResult release(long deadlineNanos) throws ServerCallException {
    Optional<String> savedSemiSync =
        context.adminSession.call(deadlineNanos, SemiSyncVariables::readSavedSourceSettings);
    if (savedSemiSync.isEmpty()) {
      return CommandResult.of(true, "its dead-man switch is not armed");
    }
    String semiSyncDescription =
        context.adminSession.call(
            deadlineNanos,
            connection -> SemiSyncVariables.restoreSourceSettings(connection, savedSemiSync.get()));
    context.adminSession.call(
        deadlineNanos, connection -> StoredProcedures.callForRow(connection, "CALL mpp.disarm()"));
    return CommandResult.of(
        true,
        "the dead-man switch is disarmed; commits wait for semi-sync ACKs: " + semiSyncDescription);
  }

  /**
   * Calls a dead-man procedure in the lock's session. Returns its reason for refusing, or an empty
   * string.
   */
  private String callUnderLock(long deadlineNanos, String call, Object... parameters)
      throws ServerCallException {
    return context.deadManLock.callWhileHeld(
        deadlineNanos,
        connection ->
            Rows.text(StoredProcedures.callForRow(connection, call, parameters), "verdict"));
  }

  /** Executes {@link ServerCommand.TolerateMissingLock}. */
  CommandResult tolerateMissingLock(Duration gracePeriod, long deadlineNanos)
      throws ServerCallException {
    String serverTime =
        context.adminSession.call(
            deadlineNanos, connection -> Rows.queryValue(connection, "SELECT UTC_TIMESTAMP(6)"));
    long millis = gracePeriod.toMillis();
    String problem =
        callUnderLock(
            deadlineNanos,
            "CALL mpp.set_restart_grace(" + DEADLINE_ARGUMENTS,
            serverTime,
            millis * 1000);
    return CommandResult.failedIfProblem(
        problem, "the server stays writable without MPP for up to " + millis + " ms");
  }

  /** Executes {@link ServerCommand.StayWritableUnmanaged}. */
  CommandResult allowUnmanagedWrites(List<String> replicas, long deadlineNanos)
      throws ServerCallException {
    String hosts = replicas.isEmpty() ? "-" : String.join(",", replicas);
    String problem = callUnderLock(deadlineNanos, "CALL mpp.set_fence_exemption(?)", hosts);
    String condition = replicas.isEmpty() ? "" : " while " + hosts + " replicates from it";
    return CommandResult.failedIfProblem(
        problem, "the server stays writable without MPP" + condition);
  }

  /** Executes {@link ServerCommand.PrepareFailsafe}. */
  CommandResult prepareFailsafe(long deadlineNanos) throws ServerCallException {
    preparedDumpThreads =
        context.adminSession.call(
            deadlineNanos, connection -> Rows.queryColumn(connection, DUMP_THREADS_QUERY));
    return CommandResult.of(true, "dump threads " + preparedDumpThreads);
  }

  /** Executes {@link ServerCommand.SetFailsafe}. */
  CommandResult setFailsafe(boolean enabled, long deadlineNanos) throws ServerCallException {
    long permitNanos = context.options.lockTimeout().toNanos() + LeaseTiming.PERMIT_MARGIN_NANOS;
    try {
      String problem =
          callUnderLock(
              deadlineNanos,
              "CALL mpp.set_failsafe(?, ?)",
              enabled ? permitNanos / 1000 : 0,
              "[" + String.join(",", preparedDumpThreads) + "]");
      return CommandResult.failedIfProblem(problem, "failsafe mode is " + (enabled ? "on" : "off"));
    } finally {
      context.flavor.poller().onFailsafeChanged();
    }
  }
}
