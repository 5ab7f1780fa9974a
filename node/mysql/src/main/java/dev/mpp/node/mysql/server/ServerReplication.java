package dev.mpp.node.mysql.server;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.sql.AllowedSources;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.GtidStateGuard;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and starts replication on a managed server. Invariant: a server that is being promoted
 * or has been promoted never starts receiving. Calls run on the admin session, which serializes
 * them.
 */
final class ServerReplication {
  private static final Logger log = LoggerFactory.getLogger(ServerReplication.class);
  private static final CommandResult REFUSED_PROMOTED =
      CommandResult.of(
          false, "the server was promoted or is being promoted, so it must not replicate");

  /** The MariaDB and MySQL errors for a relay log that cannot be opened. */
  private static final Set<Integer> RELAY_LOG_ERROR_CODES = Set.of(1201, 1872);

  /** Time reserved for disabling the semi-sync replica variable again. */
  private static final long CLEANUP_RESERVE_NANOS = 1_000_000_000L;

  /** MariaDB: the statement that waits for the ACK on behalf of its commit group. */
  private static final String ACK_WAIT_QUERY =
      "SELECT QUERY_ID AS id, COMMAND AS command, LEFT(INFO, 4096) AS statement"
          + " FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'";

  /** Whitespace and comments, except comments that the server executes. */
  private static final String COMMENTS = "(?:\\s|/\\*(?!M?!).*?\\*/|(?:--(?=\\s)|#)[^\\n]*+)*+";

  private static final Pattern SINGLE_COMMIT =
      Pattern.compile(
          COMMENTS
              + "(?:(?:COMMIT|XA|INSERT|REPLACE|UPDATE|DELETE|SELECT|LOAD\\s+DATA)\\b"
              + "|SET\\s+autocommit\\s*=\\s*\\w+\\s*$)",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  /** MariaDB executes the other statements of a bulk request once for each set of parameters. */
  private static final Pattern SINGLE_BULK_COMMIT =
      Pattern.compile(
          COMMENTS + "INSERT\\b(?!.*\\bSELECT\\b)", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private final ManagedServerContext context;

  /** Why the last attempt to start replication found a reseed necessary; empty if it did not. */
  private volatile String reseedReason = "";

  ServerReplication(ManagedServerContext context) {
    this.context = context;
  }

  /**
   * Points the server at a new source and starts replication. The password is sent only if the
   * channel does not have the account yet or a source rejected its login.
   */
  CommandResult replicateFrom(
      Connection connection, ServerCommand.ReplicateFrom command, long deadlineNanos)
      throws SQLException {
    ServerAddress source = command.source();
    ReplicationAccount account = context.options.replication().orElse(null);
    if (account == null) {
      return CommandResult.of(false, "no replication account is configured in mpp.yml");
    }
    if (context.isPromoted()) {
      return REFUSED_PROMOTED;
    }
    Credentials login = account.credentials();
    String refusal = AllowedSources.describeDisallowed(connection, List.of(source));
    if (!refusal.isEmpty()) {
      return CommandResult.of(false, refusal); // Refuse before anything is stopped.
    }
    boolean credentialsConfigured = hasWorkingCredentials(connection, login.user());
    if (!credentialsConfigured) {
      // A source may have rejected the password, so reload it.
      boolean unused = login.password().refreshAfterRejection(login.password().get());
    }
    Optional<Credentials> newCredentials =
        credentialsConfigured ? Optional.empty() : Optional.of(login);
    String unused =
        retryWithNewRelayLog(
            connection,
            () -> {
              ReplicationChannel.changeSource(
                  connection, source, newCredentials, account.tls(), account.certificates());
              return "";
            });
    return start(connection, command.ackMode(), command.activeGtids(), deadlineNanos);
  }

  /**
   * Applies the configured certificate options to a stopped channel that predates them, such as
   * that of a demoted server. Changing a channel discards its relay log, so this is skipped while
   * the relay log has unapplied transactions.
   */
  private void updateCertificates(Connection connection) throws SQLException {
    ChannelCertificates wanted =
        context
            .options
            .replication()
            .map(ReplicationAccount::certificates)
            .orElse(ChannelCertificates.NONE);
    ReplicationChannel channel =
        wanted.isEmpty()
            ? null
            : ReplicationChannel.readDefault(connection, context.dialect()).orElse(null);
    if (channel != null
        && !channel.hasCertificates(wanted)
        && !channel.isIoThreadStarted()
        && context
            .dialect()
            .readExecutedGtids(connection)
            .contains(GtidSet.parse(channel.receivedGtids()))) {
      ReplicationChannel.changeSource(
          connection, channel.sourceAddress(), Optional.empty(), true, wanted);
    }
  }

  /** Returns whether the channel already uses this user and its last login was not rejected. */
  private boolean hasWorkingCredentials(Connection connection, String user) throws SQLException {
    Optional<ReplicationChannel> current =
        ReplicationChannel.readDefault(connection, context.dialect());
    // Client errors (2000-2999) mean that the login was never attempted.
    long error = current.map(channel -> Rows.number(channel.row(), "Last_IO_Errno")).orElse(0L);
    return current.filter(channel -> channel.sourceField("User").equals(user)).isPresent()
        && (error == 0 || (error >= 2000 && error < 3000));
  }

  /**
   * Runs the action and, if the relay log cannot be opened, resets the relay log and runs it again.
   * A renamed ({@code relay-log} option) or lost relay log otherwise blocks replication
   * permanently. This is safe because the caller has verified that the ACTIVE server has everything
   * this server executed or received, and does not rely on it.
   */
  private static String retryWithNewRelayLog(
      Connection connection, ServerError.SqlSupplier<String> action) throws SQLException {
    try {
      return action.get();
    } catch (SQLException e) {
      if (!RELAY_LOG_ERROR_CODES.contains(e.getErrorCode())) {
        throw e;
      }
      StoredProcedures.call(connection, "CALL mpp.new_relay_log()");
      log.warn("{}: the relay log could not be opened; starting a new one", e.getMessage());
      return action.get();
    }
  }

  /**
   * Starts replication from the configured source and waits until both threads run.
   *
   * @param ackMode whether the replica sends semi-sync ACKs
   */
  CommandResult start(
      Connection connection,
      SemiSyncAckMode ackMode,
      Optional<GtidSet> activeGtids,
      long deadlineNanos)
      throws SQLException {
    if (context.isPromoted()) {
      return REFUSED_PROMOTED;
    }
    OutsideChannelSwitcher.stopChannels(connection, context);
    String reason =
        GtidStateGuard.findReseedReason(connection, context.dialect(), activeGtids).orElse("");
    reseedReason = reason;
    if (!reason.isEmpty()) {
      return CommandResult.of(false, "the server must be reseeded, because " + reason);
    }
    updateCertificates(connection);
    if (ackMode != SemiSyncAckMode.ALWAYS
        && context.dialect().mariaDb()
        && activeGtids.orElse(null) instanceof MariaDbGtidSet activeSet
        && !fetchLostLocalTransactions(
            connection, ackMode, activeSet, deadlineNanos - CLEANUP_RESERVE_NANOS)) {
      return CommandResult.of(false, "the server is still fetching its own lost transactions");
    }
    if (ackMode != SemiSyncAckMode.ONCE) {
      applyAckMode(connection, ackMode);
      return startAndAwaitRunning(connection, false, deadlineNanos);
    }
    // The I/O thread reads the variable when it requests the binary log.
    long connectDeadlineNanos = deadlineNanos - CLEANUP_RESERVE_NANOS;
    SemiSyncVariables.setReplicaEnabled(
        connection, false); // Verifies that the variable can be set at all.
    StoredProcedures.controlReplication(connection, "stop receiver");
    CommandResult result = CommandResult.of(false, "replication could not be started");
    try {
      SemiSyncVariables.setReplicaEnabled(connection, true);
      result = startAndAwaitRunning(connection, true, connectDeadlineNanos);
      return result;
    } finally {
      SemiSyncVariables.setReplicaEnabled(connection, false);
      context.flavor.poller().requestAckStatusCheck();
      // A promotion stops the I/O thread itself and is waiting for this session.
      if (!result.isOk() && !context.isPromoted()) {
        // MariaDB would send ACKs whenever it manages to connect.
        StoredProcedures.controlReplication(connection, "stop receiver");
      }
    }
  }

  /**
   * Reports a wrong GTID state as the error of the stopped channel. It has the kind of purged
   * binary logs, for which a reseed is also the only remedy.
   */
  ServerFacts withStartRefusal(ServerFacts facts) {
    ReplicationStatus status = facts.replication().orElse(null);
    String reason = reseedReason;
    if (reason.isEmpty() || status == null) {
      return facts;
    }
    if (status.applierRunning() || !facts.isReadOnly()) {
      reseedReason = "";
      return facts;
    }
    return facts.withReplication(
        Optional.of(
            status
                .with()
                .errorKind(ReplicationStatus.ErrorKind.BINLOG_PURGED)
                .error(reason)
                .build()));
  }

  /**
   * Fetches a former ACTIVE MariaDB server's own transactions that it lost through truncation at
   * restart ({@code init-rpl-role=SLAVE}) or a restored backup. They carry its own {@code
   * server_id}, and MariaDB silently drops them unless semi-sync is enabled on the replica.
   * Semi-sync is therefore enabled for exactly these transactions, for which no commit is waiting
   * any more.
   *
   * @return whether normal replication can start without dropping any
   */
  private boolean fetchLostLocalTransactions(
      Connection connection,
      SemiSyncAckMode ackMode,
      MariaDbGtidSet activeGtids,
      long deadlineNanos)
      throws SQLException {
    String lostGtids = findLostLocalGtids(connection, activeGtids);
    if (lostGtids.isEmpty()) {
      return true;
    }
    boolean ackEnabled = SemiSyncVariables.readReplicaEnabled(connection).orElse(false);
    if (ackEnabled && ackMode == SemiSyncAckMode.UNCHANGED) {
      return true;
    }
    try {
      SemiSyncVariables.setReplicaEnabled(connection, true);
      StoredProcedures.call(connection, "CALL mpp.fetch_until(?)", lostGtids);
      while (ReplicationChannel.readDefault(connection, context.dialect())
              .filter(ReplicationChannel::isSqlThreadRunning)
              .isPresent()
          && context.clock.getAsLong() < deadlineNanos
          && !context.isPromoted()) {
        LockSupport.parkNanos(5_000_000);
      }
    } finally {
      StoredProcedures.controlReplication(connection, "stop receiver");
      SemiSyncVariables.setReplicaEnabled(connection, false);
    }
    return findLostLocalGtids(connection, activeGtids).isEmpty();
  }

  /**
   * Returns, per domain, the last GTID with this server's ID that it still has to receive; empty if
   * none.
   */
  private static String findLostLocalGtids(Connection connection, MariaDbGtidSet activeGtids)
      throws SQLException {
    Map<String, String> row =
        Rows.queryRow(
            connection,
            "SELECT @@global.server_id AS id,"
                + " CONCAT(@@global.gtid_binlog_state, ',', @@global.gtid_slave_pos) AS has");
    MariaDbGtidSet executed = (MariaDbGtidSet) GtidSet.parse(Rows.text(row, "has"));
    Map<Long, Long> lastSequenceByDomain = new HashMap<>();
    executed
        .lastSequences()
        .forEach((stream, last) -> lastSequenceByDomain.merge(stream.domain(), last, Math::max));
    return activeGtids.lastSequences().entrySet().stream()
        .filter(entry -> entry.getKey().serverId() == Rows.number(row, "id"))
        .filter(
            entry ->
                lastSequenceByDomain.getOrDefault(entry.getKey().domain(), -1L) < entry.getValue())
        .map(
            entry ->
                entry.getKey().domain() + "-" + entry.getKey().serverId() + "-" + entry.getValue())
        .collect(Collectors.joining(","));
  }

  /**
   * Starts both threads and waits until they run.
   *
   * @param awaitStreaming whether to also wait until the I/O thread has requested the binary log
   */
  private CommandResult startAndAwaitRunning(
      Connection connection, boolean awaitStreaming, long deadlineNanos) throws SQLException {
    String refusal =
        retryWithNewRelayLog(
            connection, () -> ReplicationChannel.start(connection, context.dialect()));
    if (!refusal.isEmpty()) {
      return CommandResult.of(false, refusal);
    }
    while (!context.isPromoted()) { // A promotion is waiting for this session.
      ReplicationChannel current =
          ReplicationChannel.readDefault(connection, context.dialect()).orElse(null);
      if (current == null) {
        return CommandResult.of(false, "the replication source was removed");
      }
      if (current.isConnected()
          && current.isSqlThreadRunning()
          && (!awaitStreaming || current.isStreaming())) {
        return CommandResult.of(true, "replicating from " + current.sourceHostAndPort());
      }
      if (!current.isSqlThreadRunning() && !current.lastError().isEmpty()) {
        return CommandResult.of(false, current.lastError());
      }
      if (deadlineNanos - context.clock.getAsLong() < 30_000_000) {
        return CommandResult.of(
            false,
            current.lastError().isEmpty()
                ? "still connecting to " + current.sourceHostAndPort()
                : current.lastError());
      }
      LockSupport.parkNanos(10_000_000);
    }
    return REFUSED_PROMOTED;
  }

  /**
   * Enables or disables semi-sync ACKs. The setting applies on connect, so the I/O thread is
   * stopped first, which also makes a later failure visible. A server without the procedure
   * replicates anyway.
   */
  private static void applyAckMode(Connection connection, SemiSyncAckMode ackMode)
      throws SQLException {
    boolean enable = ackMode == SemiSyncAckMode.ALWAYS;
    Boolean ackEnabled =
        ackMode == SemiSyncAckMode.UNCHANGED
            ? null
            : SemiSyncVariables.readReplicaEnabled(connection).orElse(null);
    if (ackEnabled != null
        && (ackEnabled != enable
            || (!enable && SemiSyncVariables.read(connection).isConnectionAcking(connection)))) {
      try {
        // Setting the current value verifies that it can be set at all.
        SemiSyncVariables.setReplicaEnabled(connection, ackEnabled);
        StoredProcedures.controlReplication(connection, "stop receiver");
        SemiSyncVariables.setReplicaEnabled(connection, enable);
      } catch (SQLException e) {
        if (!ServerError.NO_PROCEDURE.matches(e)) {
          throw e;
        }
        log.warn(
            "cannot enable or disable semi-sync ACKs: run mpp mysql prepare --all ({})",
            e.getMessage());
      }
    }
  }

  /**
   * Completes the commits that wait for an ACK of transactions which the semi-sync replica received
   * on an earlier connection. Semi-sync stays on, and no commit completes that the replica lacks
   * (R35).
   */
  CommandResult unblockCommits(Connection connection, GtidSet replicaPosition) throws SQLException {
    long queryId = 0;
    if (context.dialect().mariaDb()) {
      // The position is read second, so it includes the waiting statement's whole commit group.
      Map<String, String> waiting = Rows.queryRow(connection, ACK_WAIT_QUERY);
      queryId = Rows.number(waiting, "id");
      if (queryId != 0
          && !commitsOnlyOnce(Rows.text(waiting, "command"), Rows.text(waiting, "statement"))) {
        return CommandResult.of(false, "the statement that waits for the ACK may commit twice");
      }
      if (!replicaPosition.hasReached(context.dialect().readExecutedGtids(connection))) {
        return CommandResult.of(false, "the replica is not known to have the waiting commits");
      }
    }
    StoredProcedures.call(connection, "CALL mpp.unblock_commits(?)", queryId);
    return CommandResult.of(true, "unblocked");
  }

  /**
   * Returns whether a statement in MariaDB's process list is known to commit only once. Others,
   * such as DDL with its implicit commit, would wait for no further ACK after an interruption.
   */
  static boolean commitsOnlyOnce(String command, String statement) {
    Pattern known = command.equals("Bulk_execute") ? SINGLE_BULK_COMMIT : SINGLE_COMMIT;
    return known.matcher(statement).lookingAt();
  }

  /** Sets how the server, as a source, waits for semi-sync ACKs. */
  static CommandResult setSemiSyncSource(Connection connection, Action mode) throws SQLException {
    if (mode == Action.DISCONNECT_REPLICAS) {
      // A server does not report which replicas send ACKs. If any does, all are disconnected, and
      // the asynchronous ones reconnect immediately.
      if (SemiSyncVariables.read(connection).countAckingReplicas(connection) > 0) {
        StoredProcedures.call(connection, "CALL mpp.kill_dump_threads()");
      }
      return CommandResult.of(true, "existing semi-sync replica connections were closed");
    }
    if (mode == Action.RESTART) {
      SemiSyncVariables.releaseWaitingCommits(connection);
    }
    boolean enabled = SemiSyncVariables.configureSource(connection, mode != Action.OFF);
    return CommandResult.of(
        enabled == (mode != Action.OFF), "semi-synchronous source is " + (enabled ? "on" : "off"));
  }

  /**
   * Returns the channel's current user and the one that MPP would configure; empty if the current
   * user is unknown.
   */
  Set<String> replicationUsers(Duration timeout) {
    Set<String> users = new TreeSet<>();
    context
        .adminSession
        .tryCall(
            timeout, connection -> ReplicationChannel.readDefault(connection, context.dialect()))
        .flatMap(defaultChannel -> defaultChannel.map(channel -> channel.sourceField("User")))
        .filter(user -> !user.isEmpty())
        .ifPresent(users::add);
    if (!users.isEmpty()) {
      context.options.replication().ifPresent(account -> users.add(account.credentials().user()));
    }
    return users;
  }

  /** Executes {@link ServerCommand.RepeatHeartbeats}, and stops at the first refusal. */
  static CommandResult repeatHeartbeats(Connection connection, List<String> gtids)
      throws SQLException {
    String problem = StoredProcedures.repeatHeartbeats(connection, gtids);
    return CommandResult.of(problem.isEmpty(), problem.isEmpty() ? "repeated" : problem);
  }
}
