package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.CommitProbe.Outcome;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.model.VitalsBuilder;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.connection.LoginProgress;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Commits a heartbeat every few seconds while this process holds the dead-man lock, because a
 * server that answers queries may still be unable to commit. A heartbeat changes no data, and its
 * GTID belongs to a stream of its own ({@link dev.mpp.core.model.HeartbeatGtids}). It is therefore
 * harmless if it never reaches the replica, or commits during a fence.
 *
 * <p>{@code mpp.probe_commit} has no effect if the server is read-only or another session holds the
 * lock. It is called right after a lease renewal, so a site without a quorum commits no heartbeat.
 *
 * <p>On MySQL, KILL does not end a commit that waits for an ACK. No heartbeat is sent there while
 * no replica would acknowledge it, because it would keep the dead-man switch from making an idle
 * server read-only.
 *
 * <p>At most one heartbeat is in flight. A stalled one is monitored from another session until it
 * ends, the lock is lost or a fence kills it. Its stall is then reported until a poll shows that
 * the server commits again or is read-only.
 *
 * <p>On every server a second thread checks the access to {@code mpp.canary} at the same interval,
 * and reads occasionally the connection count. This is separate from the poll so that a locked
 * table cannot fail the server. Results may be read from any thread.
 */
final class CommitHeartbeat {
  private static final long STALL_THRESHOLD_MILLIS = 1500;

  private static final long NEVER = Long.MIN_VALUE;
  private static final int READ_TIMEOUT_MILLIS =
      (int) LoginProgress.FROZEN_SERVER_TIMEOUT.toMillis();
  private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofMillis(500);

  /**
   * The interval for checking a running commit or the lock. A lease renewal ends the wait
   * immediately.
   */
  private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

  /** Counting is infrequent because the server iterates over all its sessions. */
  private static final long CONNECTION_COUNT_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** The number of heartbeat intervals after which a sample is disregarded. */
  private static final int STALE_AFTER_INTERVALS = 5;

  private static final String CONNECTION_COUNT_QUERY =
      "SELECT @@global.max_connections AS most;SHOW GLOBAL STATUS LIKE 'Threads_connected'";

  private static final String MARIADB_NO_WAIT_SELECT =
      "SET STATEMENT lock_wait_timeout = 0 FOR SELECT";

  /** One second is MySQL's minimum table lock timeout. */
  private static final String MYSQL_SHORT_WAIT_SELECT =
      "SELECT /*+ SET_VAR(lock_wait_timeout = 1) */";

  private static final String CANARY_ROW_SQL = " 1 FROM mpp.canary WHERE service = ?";

  private final ManagedServerContext context;
  private final JdbcSession.Slot session = new JdbcSession.Slot();
  private final @Nullable Thread writer;
  private volatile CommitProbe lastResult = CommitProbe.NONE;
  private volatile boolean awaitingRenewal;
  private final CommitLatency latency = new CommitLatency();

  /** A stall that no heartbeat monitors any longer, or {@link CommitProbe#NONE}. */
  private volatile CommitProbe unresolvedStall = CommitProbe.NONE;

  /** The progress of the executed GTIDs at the last poll. */
  private volatile long polledProgress;

  /** MySQL's binary log counter after the last heartbeat. */
  private volatile long binlogBytes;

  /** Whether that heartbeat increased the counter, whose instrument can be disabled. */
  private volatile boolean binlogBytesCounted;

  /** Whether a heartbeat found the disk full, and no heartbeat or disk test has succeeded since. */
  volatile boolean diskFull;

  /**
   * Whether the last heartbeat got no GTID. If MariaDB cannot create a new binary log file, it
   * continues without logging and without waiting for replicas, while {@code log_bin} stays ON.
   */
  private volatile boolean unlogged;

  private long noAckingReplicaSinceNanos = NEVER;
  private volatile VitalsSample lastSample;
  private long countedAtNanos;

  private record VitalsSample(Vitals vitals, long atNanos) {}

  CommitHeartbeat(ManagedServerContext context) {
    this.context = context;
    countedAtNanos = context.clock.getAsLong() - CONNECTION_COUNT_INTERVAL_NANOS;
    lastSample = new VitalsSample(Vitals.NONE, context.clock.getAsLong());
    boolean enabled = !context.options.heartbeatInterval().isZero();
    writer =
        enabled
            ? context.registerThread(context.connector.threadBuilder("commit"), this::runWriter)
            : null;
    if (enabled) {
      context.schedulePeriodic(
          context.virtualThreadBuilder("vitals"),
          context.options::heartbeatInterval,
          this::sampleVitals);
    }
  }

  /**
   * Returns the result of the last heartbeat, or {@link CommitProbe#NONE} if this process does not
   * hold the lock and knows of no stall.
   */
  CommitProbe lastResult() {
    CommitProbe result = lastResult;
    return result.equals(CommitProbe.NONE) ? unresolvedStall : result;
  }

  /** Ends an unresolved stall if the poll shows that the stall is over. */
  void onPoll(ServerFacts facts) {
    if (facts.isReadOnly() || facts.executed().progress() != polledProgress) {
      unresolvedStall = CommitProbe.NONE;
    }
    polledProgress = facts.executed().progress();
    context.commitsStalled = lastResult().blocksFence();
  }

  /**
   * Marks the binary log as off in the polled facts if the last heartbeat committed without being
   * logged.
   */
  ReplicationIntegrity withBinlogStatus(ReplicationIntegrity polled) {
    // A filter may exclude the heartbeat too.
    boolean filtered = polled.binlogProblem().isPresent();
    return unlogged && !filtered && lastResult.outcome() == Outcome.DONE
        ? polled.withBinlogOff()
        : polled;
  }

  private void runWriter() {
    try {
      while (!context.closed) {
        LockSupport.parkNanos(this, context.options.heartbeatInterval().toNanos());
        if (context.deadManLock.holdingSessionId() == 0) {
          noAckingReplicaSinceNanos = NEVER;
          disconnect();
          latency.reset();
          detectStalledFence();
        } else if (!checkNoAckingReplica() && awaitRenewal()) {
          sendOrConnect();
        }
      }
    } catch (InterruptedException e) {
      // The server handle was closed.
    } finally {
      disconnect();
    }
  }

  /**
   * Returns whether a heartbeat on MySQL would wait, unkillable, for an ACK that no replica can
   * send. Records that as the result once it has lasted for the stall threshold.
   */
  private boolean checkNoAckingReplica() {
    SemiSyncStatus semiSync = context.semiSync;
    if (!context.flavor.isKnownMySql()
        || !semiSync.sourceEnabled()
        || !semiSync.operational()
        || semiSync.clients() > 0) {
      noAckingReplicaSinceNanos = NEVER;
      return false;
    }
    long atNanos = context.clock.getAsLong();
    noAckingReplicaSinceNanos =
        noAckingReplicaSinceNanos == NEVER ? atNanos : noAckingReplicaSinceNanos;
    long elapsedMillis = (atNanos - noAckingReplicaSinceNanos) / 1_000_000;
    if (elapsedMillis >= STALL_THRESHOLD_MILLIS) {
      lastResult =
          new CommitProbe(
              Outcome.WAITS_FOR_REPLICA,
              elapsedMillis,
              CommitDiagnostics.NO_ACKING_REPLICA_MESSAGE);
    }
    return true;
  }

  /**
   * Waits for the next lease renewal. Returns false if the lock is lost or one heartbeat interval
   * passes first.
   */
  private boolean awaitRenewal() {
    long previous = context.deadManLock.extensionCount();
    long deadlineNanos = context.clock.getAsLong() + context.options.heartbeatInterval().toNanos();
    awaitingRenewal = true;
    try {
      while (!context.closed
          && context.deadManLock.holdingSessionId() != 0
          && deadlineNanos - context.clock.getAsLong() > 0) {
        if (context.deadManLock.extensionCount() != previous) {
          return true;
        }
        LockSupport.parkNanos(this, CHECK_INTERVAL_NANOS);
      }
      return false;
    } finally {
      awaitingRenewal = false;
    }
  }

  /** Wakes the writer if it is waiting for a renewal. Never blocks. */
  void onLeaseRenewed() {
    if (awaitingRenewal) {
      LockSupport.unpark(writer);
    }
  }

  private void sendOrConnect() throws InterruptedException {
    try {
      JdbcSession heartbeatSession = session.get();
      if (heartbeatSession != null) {
        commitAndMonitor(heartbeatSession);
      } else if (context.reachable) {
        // Connecting takes time, so the heartbeat waits for the next renewal.
        context.loginLimiter.runReserveLogin(
            () ->
                session.set(
                    context.connector.connect(
                        READ_TIMEOUT_MILLIS, _ -> ", innodb_lock_wait_timeout = 1")));
      }
    } catch (ServerCallException e) {
      if (ServerError.LOCK_WAIT_TIMEOUT.matches(e.errorCode())) {
        // The session's lock_wait_timeout may also end a wait for the whole table.
        recordResult(lastResult.isPreventedByLock() ? lastResult : StallInspector.ROWS_LOCKED);
      } else if (e.kind() == ServerCallException.Kind.SQL) {
        recordResult(resultOfError(e));
      } else {
        disconnect(); // Polls and the tripwire report connection failures.
      }
    }
  }

  private static CommitProbe resultOfError(ServerCallException e) {
    String setupProblem = CommitDiagnostics.describeMissingSetup(e);
    return ServerError.READ_ONLY.matches(e.errorCode())
        ? CommitProbe.NONE
        : setupProblem.isEmpty()
            ? new CommitProbe(
                Outcome.FAILED,
                0,
                CommitDiagnostics.describeFailure(e),
                CommitDiagnostics.isDiskFull(e))
            : new CommitProbe(Outcome.UNKNOWN, 0, setupProblem);
  }

  private void commitAndMonitor(JdbcSession heartbeatSession)
      throws InterruptedException, ServerCallException {
    long lockSessionId = context.deadManLock.holdingSessionId();
    if (lockSessionId == 0) {
      return;
    }
    FutureTask<Boolean> commit =
        new FutureTask<>(() -> commit(heartbeatSession.connection(), lockSessionId));
    long startNanos = context.clock.getAsLong();
    var inspector =
        new StallInspector(
            context,
            heartbeatSession.id(),
            binlogBytesCounted ? OptionalLong.of(binlogBytes) : OptionalLong.empty());
    Thread.startVirtualThread(commit);
    while (true) {
      try {
        boolean done = commit.get(CHECK_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
        long elapsedMillis = (context.clock.getAsLong() - startNanos) / 1_000_000;
        if (done) {
          recordResult(latency.recordCommit(elapsedMillis));
        } else {
          // A declined heartbeat does not show that an earlier stall has ended. MySQL declines
          // heartbeats while a fence waits for the stalled commit.
          lastResult = CommitProbe.NONE;
        }
        return;
      } catch (ExecutionException e) {
        throw ServerCallException.of(e);
      } catch (TimeoutException e) {
        if (context.closed || context.deadManLock.holdingSessionId() != lockSessionId) {
          context.adminSession.killSession(heartbeatSession.id(), DIAGNOSIS_TIMEOUT);
          disconnect();
          return;
        }
        long elapsedMillis = (context.clock.getAsLong() - startNanos) / 1_000_000;
        if (elapsedMillis >= STALL_THRESHOLD_MILLIS) {
          CommitProbe stall = inspector.inspect(elapsedMillis, polledProgress);
          if (!commit.isDone() && !latency.isUsual(elapsedMillis)) {
            recordResult(stall);
          }
        }
      }
    }
  }

  /**
   * Commits one heartbeat, and returns false if the server declined. On MariaDB, also checks that
   * it received a GTID. On MySQL, also reads the binary log counter.
   */
  private boolean commit(Connection connection, long lockSessionId) throws SQLException {
    Map<String, String> row =
        Rows.queryRow(
            connection, "CALL mpp.probe_commit(?, ?)", context.options.service(), lockSessionId);
    boolean done = Rows.isOn(row, "done");
    if (done && context.dialect().mariaDb()) {
      unlogged = !Rows.isOn(row, "logged");
    } else if (done) {
      long previous = binlogBytes;
      binlogBytes = StallInspector.readBinlogBytes(connection);
      binlogBytesCounted = previous > 0 && binlogBytes > previous;
    }
    return done;
  }

  /**
   * Looks for a stalled commit that blocks a fence, because heartbeats stop when a fence begins.
   */
  private void detectStalledFence() {
    if (!context.reachable
        || context.readOnly
        || !context.fenceUnverified
        || unresolvedStall.blocksFence()) {
      return;
    }
    long progress = polledProgress;
    StallInspector.findStalledCommit(context)
        .map(
            sessionId ->
                new StallInspector(context, sessionId, OptionalLong.empty())
                    .inspect(STALL_THRESHOLD_MILLIS, progress))
        .filter(
            stall ->
                stall.blocksFence()
                    && stall.delay() != CommitDelay.LARGE_TRANSACTION
                    && progress == polledProgress)
        .ifPresent(stall -> unresolvedStall = stall);
  }

  private void recordResult(CommitProbe result) {
    if (result.isPreventedByLock() && !unresolvedStall.equals(CommitProbe.NONE)) {
      lastResult = CommitProbe.NONE; // An earlier heartbeat that is still stalled holds the lock.
      return;
    }
    diskFull = result.diskFull() || (diskFull && result.outcome() != Outcome.DONE);
    lastResult = result;
    unresolvedStall = CommitProbe.NONE;
  }

  private void disconnect() {
    if (lastResult.outcome() == Outcome.STALLED) {
      unresolvedStall = lastResult;
    }
    lastResult = CommitProbe.NONE;
    session.disconnect();
  }

  /** Returns the latest sample together with the last heartbeat result. Never blocks. */
  Vitals vitals() {
    VitalsSample sample = lastSample;
    boolean stale =
        context.clock.getAsLong() - sample.atNanos()
            > STALE_AFTER_INTERVALS * context.options.heartbeatInterval().toNanos();
    Vitals vitals = stale ? onlyConnectionCounts(sample.vitals()) : sample.vitals();
    CommitProbe result = lastResult();
    return result.equals(CommitProbe.NONE) ? vitals : vitals.withCommitProbe(result);
  }

  private void sampleVitals() {
    // Whatever stalls the heartbeat would block this query too.
    if (!context.reachable
        || !context.adminSession.isIdle()
        || lastResult().outcome() == Outcome.STALLED
        || lastResult().equals(StallInspector.TABLE_LOCKED)) {
      return;
    }
    long nowNanos = context.clock.getAsLong();
    boolean countConnections = nowNanos - countedAtNanos >= CONNECTION_COUNT_INTERVAL_NANOS;
    try {
      lastSample =
          new VitalsSample(
              context.adminSession.callWithPollTimeout(
                  connection -> readVitals(connection, countConnections)),
              nowNanos);
      countedAtNanos = countConnections ? nowNanos : countedAtNanos;
    } catch (ServerCallException e) {
      lastSample = new VitalsSample(onlyConnectionCounts(lastSample.vitals()), nowNanos);
    }
  }

  /** Returns a copy with only the connection counts. */
  private static Vitals onlyConnectionCounts(Vitals vitals) {
    return VitalsBuilder.builder()
        .connections(vitals.connections())
        .connectionLimit(vitals.connectionLimit())
        .commitProbe(CommitProbe.NONE)
        .build();
  }

  /**
   * Checks the access to {@code mpp.canary}.
   *
   * @param countConnections whether to also refresh the connection count and limit instead of
   *     reusing the last values
   */
  private Vitals readVitals(Connection connection, boolean countConnections) throws SQLException {
    int connections = lastSample.vitals().connections();
    int maxConnections = lastSample.vitals().connectionLimit();
    if (countConnections) {
      List<List<Map<String, String>>> results = Rows.query(connection, CONNECTION_COUNT_QUERY);
      connections = (int) Rows.number(results.getLast().getFirst(), "Value");
      maxConnections = (int) Rows.number(Rows.firstRowOfResults(results), "most");
    }
    try {
      String canaryQuery =
          context.dialect().choose(MARIADB_NO_WAIT_SELECT, MYSQL_SHORT_WAIT_SELECT)
              + CANARY_ROW_SQL;
      Rows.query(connection, canaryQuery, context.options.service());
      return VitalsBuilder.builder()
          .connections(connections)
          .connectionLimit(maxConnections)
          .commitProbe(CommitProbe.NONE)
          .build();
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      String setupProblem = CommitDiagnostics.describeMissingSetup(failure);
      return VitalsBuilder.builder()
          .connections(connections)
          .connectionLimit(maxConnections)
          .commitProbe(new CommitProbe(Outcome.UNKNOWN, 0, setupProblem))
          .build();
    }
  }
}
