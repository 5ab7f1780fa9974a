package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.connection.ServerConnector;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the named lock {@code mpp_lease} in a dedicated session. If this process dies, hangs or is
 * isolated, the server closes the session {@code wait_timeout} after the last refresh, and the
 * dead-man event makes the server read-only. Thread-safe.
 *
 * <p>Invariant: a refresh is sent only before the hold deadline, which is checked immediately
 * before each statement.
 */
final class DeadManLock implements AutoCloseable {
  static final String NAME = "mpp_lease";

  private static final Logger log = LoggerFactory.getLogger(DeadManLock.class);

  /** Compares the bytes, because user names are case-sensitive and the column is not. */
  private static final String MANAGER_HOLDER_QUERY =
      "SELECT ID AS id FROM information_schema.PROCESSLIST"
          + " WHERE ID = IS_USED_LOCK('mpp_lease') AND CAST(USER AS BINARY) = ?";

  /** Below the lock session's statement timeout of one second. */
  private static final long MAX_QUEUE_NANOS = Duration.ofMillis(900).toNanos();

  private static final long EVICTION_INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private enum AcquireResult {
    ACQUIRED,
    /** Another MPP process has the lock, or this process may no longer take it. */
    MUST_RETRY,
    /** Other accounts may hold the lock or wait for it. */
    MUST_QUEUE
  }

  private final ServerConnector connector;
  private final String managerUser;
  private final Duration lockTimeout;
  private final LongSupplier clock;
  private final long callTimeoutNanos;
  private final Thread refresher;

  /** Serializes statements on the lock's session. */
  private final ReentrantLock sessionLock = new ReentrantLock();

  private final Condition acquireAttempted = sessionLock.newCondition();
  private final JdbcSession.Slot session = new JdbcSession.Slot();
  private volatile boolean locked;
  private volatile boolean requested;
  private volatile boolean takingOver;
  private volatile boolean sessionWanted;
  private volatile long holdUntilNanos;
  private volatile long refreshAnsweredAtNanos;

  /** When the lock was last requested again, acquired or used for a statement. */
  private volatile long usedAtNanos;

  private volatile boolean acquiredSinceRequest;
  private final AtomicLong extensionCount = new AtomicLong();
  private volatile boolean closed;
  private volatile boolean conflict;
  private volatile long promotingSessionId;
  private volatile String notHeldReason = "not requested";

  DeadManLock(ServerOptions options, ServerConnector connector) {
    this.connector = connector;
    this.managerUser = options.credentials().user();
    this.lockTimeout = options.lockTimeout();
    this.clock = options.clock();
    this.refreshAnsweredAtNanos = clock.getAsLong();
    this.callTimeoutNanos = Math.min(options.pollTimeout().toNanos(), lockTimeout.toNanos() / 2);
    this.refresher =
        Thread.ofPlatform().daemon().name(options.threadName("lock")).unstarted(this::runRefresher);
  }

  void start() {
    refresher.start();
  }

  /**
   * Logs in ahead of a promotion without taking the lock, so that the login does not prolong the
   * write pause. The session is closed unless the lock is requested soon. Never blocks.
   */
  void connectInAdvance() {
    sessionWanted = true;
    LockSupport.unpark(refresher);
  }

  /** Requests the lock and permits refreshing it until the monotonic deadline. Never blocks. */
  void holdUntil(long deadlineNanos) {
    boolean idle = !locked || remainingNanos() <= 0;
    if (deadlineNanos - holdUntilNanos > 0) {
      extensionCount.incrementAndGet();
    }
    holdUntilNanos = deadlineNanos;
    if (!requested) {
      usedAtNanos = clock.getAsLong();
      acquiredSinceRequest = false;
    }
    requested = true;
    if (idle) {
      LockSupport.unpark(refresher);
    }
  }

  /**
   * Like {@link #holdUntil}, but takes the lock from the predecessor process, which may be frozen,
   * by killing its session. The lock is free for one round trip, far less than the delay before the
   * dead-man event's second check.
   */
  void takeOverUntil(long deadlineNanos) {
    takingOver = true;
    holdUntil(deadlineNanos);
    LockSupport.unpark(refresher);
  }

  /**
   * Checks the lock's session immediately because another session was lost. The dead-man event
   * allows a quarter of a second to reconnect.
   */
  void checkNow() {
    LockSupport.unpark(refresher);
  }

  /** Aborts the session, even during a call. The server releases the lock when it notices. */
  void release() {
    requested = false;
    takingOver = false;
    disconnect("released");
  }

  /** Returns the connection ID of the lock's session, or 0 if there is none. */
  long sessionId() {
    return session.id();
  }

  /** Returns the ID of the session that may be making the server writable right now, or 0. */
  long promotingSessionId() {
    return promotingSessionId;
  }

  /**
   * Returns the session ID while the lock is held and the hold deadline has not passed, otherwise
   * 0.
   */
  long holdingSessionId() {
    return locked && requested && remainingNanos() > 0 ? sessionId() : 0;
  }

  /** Returns whether the lock is held, and a refresh was answered after the monotonic instant. */
  boolean isAnsweringSince(long instantNanos) {
    return holdingSessionId() != 0 && refreshAnsweredAtNanos - instantNanos > 0;
  }

  /** Returns whether the requested lock was lost, or has missed three of its five refreshes. */
  boolean isOverdue() {
    long nowNanos = clock.getAsLong();
    long idleNanos = Math.min(nowNanos - refreshAnsweredAtNanos, nowNanos - usedAtNanos);
    return requested
        && ((acquiredSinceRequest && !locked) || idleNanos > lockTimeout.toNanos() * 3 / 5);
  }

  /**
   * Returns how often the hold deadline was extended. A change means that the lease was just
   * renewed.
   */
  long extensionCount() {
    return extensionCount.get();
  }

  /** Returns the time until the hold deadline; negative once it has passed. */
  private long remainingNanos() {
    return holdUntilNanos - clock.getAsLong();
  }

  /** Returns the time until the hold deadline or the given deadline, whichever is earlier. */
  long remainingNanos(long deadlineNanos) {
    return Math.min(deadlineNanos - clock.getAsLong(), remainingNanos());
  }

  /**
   * Runs the work in the session that holds the lock, waiting for the lock if necessary. The work
   * is never retried in another session.
   *
   * @throws ServerCallException if the lock is not acquired in time, the hold deadline passes, or
   *     the work fails
   */
  <T> T callWhileHeld(long deadlineNanos, JdbcSession.SqlWork<T> work) throws ServerCallException {
    JdbcSession lockSession = lockSessionWhenHeld(deadlineNanos);
    try {
      promotingSessionId = lockSession.id();
      return lockSession.call(remainingNanos(deadlineNanos), work);
    } catch (ServerCallException e) {
      if (e.kind() != ServerCallException.Kind.SQL) {
        disconnect(e.getMessage());
      }
      throw e;
    } finally {
      usedAtNanos = clock.getAsLong();
      promotingSessionId = 0;
      sessionLock.unlock();
    }
  }

  /**
   * Waits until the lock is held.
   *
   * @throws ServerCallException if the given deadline or the hold deadline passes first
   */
  void awaitHeld(long deadlineNanos) throws ServerCallException {
    JdbcSession unused = lockSessionWhenHeld(deadlineNanos);
    sessionLock.unlock();
  }

  /**
   * Waits until the dead-man lock is held and returns its session. The caller must then unlock
   * {@code sessionLock}.
   */
  private JdbcSession lockSessionWhenHeld(long deadlineNanos) throws ServerCallException {
    try {
      if (sessionLock.tryLock(
          Math.max(0, deadlineNanos - clock.getAsLong()), TimeUnit.NANOSECONDS)) {
        while (true) {
          JdbcSession lockSession = session.get();
          long waitNanos = remainingNanos(deadlineNanos);
          if (requested && locked && lockSession != null && waitNanos > 0) {
            return lockSession;
          }
          if (!requested || waitNanos <= 0) {
            sessionLock.unlock();
            break;
          }
          long unused = acquireAttempted.awaitNanos(Math.min(waitNanos, 20_000_000L));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (sessionLock.isHeldByCurrentThread()) {
        sessionLock.unlock();
      }
    }
    throw new ServerCallException(
        ServerCallException.Kind.SQL,
        "the dead-man lock is not held: "
            + (requested && remainingNanos() <= 0
                ? "the time allowed by the lease has expired"
                : notHeldReason));
  }

  /**
   * Returns whether the lock is still wanted and the last attempt found another session holding it.
   */
  boolean isHeldByAnotherSession() {
    return conflict && isHoldPermitted();
  }

  private void runRefresher() {
    while (!closed) {
      LockSupport.parkNanos(this, acquireOrRefresh());
    }
    disconnect("closed");
  }

  /** Runs one cycle of the refresher and returns the nanoseconds until the next. */
  private long acquireOrRefresh() {
    sessionLock.lock();
    try {
      if (sessionWanted) {
        sessionWanted = false;
        if (!requested && session.get() == null) {
          tryConnect();
          return requested || closed ? 1 : lockTimeout.toNanos() / 2;
        }
      }
      if (!requested || remainingNanos() <= 0) {
        if (-remainingNanos() > lockTimeout.toNanos()) {
          disconnect("the time allowed by the lease has expired");
        }
        return Duration.ofMillis(500).toNanos();
      }
      // Five refreshes per timeout make a single lost packet harmless.
      Duration refreshInterval = lockTimeout.dividedBy(5);
      if (!locked) {
        acquire();
        acquireAttempted.signalAll();
        return (locked ? refreshInterval : Duration.ofMillis(takingOver ? 5 : 50)).toNanos();
      }
      if (promotingSessionId == 0) {
        refresh();
      }
      return locked ? refreshInterval.toNanos() : 1;
    } finally {
      sessionLock.unlock();
    }
  }

  /**
   * Keeps the lock's session alive while holding the lock is permitted. Disconnects if the
   * keep-alive fails.
   */
  private void refresh() {
    JdbcSession lockSession = session.get();
    if (lockSession == null) {
      locked = false;
      return;
    }
    try {
      lockSession.call(callTimeoutNanos, this::refreshIfPermitted);
    } catch (ServerCallException e) {
      disconnect(e.getMessage());
    }
  }

  private boolean refreshIfPermitted(Connection connection) throws SQLException {
    boolean permitted = isHoldPermitted();
    if (permitted) {
      Rows.query(connection, "DO 1");
      refreshAnsweredAtNanos = clock.getAsLong();
    }
    return permitted;
  }

  private void tryConnect() {
    try {
      session.set(connect());
    } catch (ServerCallException e) {
      log.debug("could not open the session for {} in advance: {}", NAME, e.getMessage());
    }
  }

  /** Opens a session, which takes at most a small multiple of the poll timeout. */
  private JdbcSession connect() throws ServerCallException {
    return connector.connect((int) lockTimeout.toMillis(), this::sessionTimeoutsSql);
  }

  /** Connects if necessary, makes one attempt to take the dead-man lock and records the outcome. */
  private void acquire() {
    JdbcSession lockSession = session.get();
    try {
      if (lockSession == null) {
        lockSession = connect();
        session.set(lockSession);
        if (closed || !requested) {
          disconnect("released");
          return;
        }
      }
      boolean acquired =
          switch (lockSession.call(callTimeoutNanos, this::tryAcquire)) {
            case ACQUIRED -> true;
            case MUST_RETRY -> false;
            case MUST_QUEUE -> queueWhileEvicting(lockSession);
          };
      takingOver &= !acquired;
      notHeldReason = acquired ? "" : NAME + " is held by another session";
      conflict = !acquired;
      locked = acquired;
      if (acquired) {
        usedAtNanos = clock.getAsLong();
        acquiredSinceRequest = true;
      }
    } catch (ServerCallException e) {
      disconnect(e.getMessage());
    }
  }

  /**
   * Returns the lock session's timeout assignments, with a leading comma for appending to a SET
   * statement.
   */
  private String sessionTimeoutsSql(Dialect dialect) {
    return ", lock_wait_timeout = 1, innodb_lock_wait_timeout = 1, wait_timeout = "
        + lockTimeout.toSeconds()
        // MySQL's limit applies only to queries, but no other statement sent here waits.
        + dialect.choose(", max_statement_time = 1", ", max_execution_time = 1000");
  }

  /**
   * Tries to take the lock without waiting. Kills a holder from another account, and during a
   * takeover also the predecessor's session. The dead-man event would kill the former too, but on
   * MySQL it does not run while the server is read-only.
   */
  private AcquireResult tryAcquire(Connection connection) throws SQLException {
    if (isHoldPermitted() && tryGetLock(connection)) {
      return AcquireResult.ACQUIRED;
    }
    if (!isHoldPermitted()) {
      return AcquireResult.MUST_RETRY;
    }
    long managerSessionId =
        Rows.number(Rows.queryRow(connection, MANAGER_HOLDER_QUERY, managerUser), "id");
    if (managerSessionId == 0) {
      evictHolder(connection);
    } else if (takingOver) {
      long unused = StoredProcedures.killSessions(connection, List.of(managerSessionId));
    } else {
      return AcquireResult.MUST_RETRY;
    }
    if (isHoldPermitted() && tryGetLock(connection)) {
      return AcquireResult.ACQUIRED;
    }
    return managerSessionId == 0 ? AcquireResult.MUST_QUEUE : AcquireResult.MUST_RETRY;
  }

  /**
   * Waits for the lock while a second session kills each holder. The server grants the lock in the
   * order of the requests, so sessions that reconnect cannot get ahead. The wait ends by the hold
   * deadline, and so prolongs the session no more than a refresh would.
   *
   * @return whether the lock's session now holds the lock
   */
  private boolean queueWhileEvicting(JdbcSession lockSession) throws ServerCallException {
    AtomicBoolean waiting = new AtomicBoolean(true);
    Thread.ofVirtual().name("lock-evictor").start(() -> evictHoldersWhile(waiting));
    try {
      return lockSession.call(MAX_QUEUE_NANOS + callTimeoutNanos, this::awaitLock);
    } finally {
      waiting.set(false);
    }
  }

  private boolean awaitLock(Connection connection) throws SQLException {
    long millis = Math.min(MAX_QUEUE_NANOS, remainingNanos()) / 1_000_000;
    if (millis <= 0 || !isHoldPermitted()) {
      return false;
    }
    // MySQL rounds the timeout to whole seconds, and MariaDB ignores the hint.
    String sql =
        "SELECT /*+ MAX_EXECUTION_TIME(%d) */ GET_LOCK('%s', /*M! %s * */ 1) AS got"
            .formatted(millis, NAME, BigDecimal.valueOf(millis, 3).toPlainString());
    return ServerError.QUERY_TIMEOUT.defaultOnError(
        false, () -> Rows.isOn(Rows.queryRow(connection, sql), "got"));
  }

  private void evictHoldersWhile(AtomicBoolean waiting) {
    try {
      LockSupport.parkNanos(EVICTION_INTERVAL_NANOS); // A killed holder may just be exiting.
      if (!waiting.get()) {
        return;
      }
      JdbcSession evictor = connect();
      try {
        while (waiting.get()) {
          if (!evictor.call(callTimeoutNanos, this::evictHolder)) {
            LockSupport.parkNanos(EVICTION_INTERVAL_NANOS);
          }
        }
      } finally {
        evictor.quit();
      }
    } catch (ServerCallException e) {
      log.debug("could not kill the holder of {}: {}", NAME, e.getMessage());
    }
  }

  /** Returns whether a holder from another account was killed. */
  private boolean evictHolder(Connection connection) throws SQLException {
    String holder = StoredProcedures.evictLockHolder(connection, NAME);
    if (!holder.isEmpty()) {
      log.warn("killed a session of {}, which held {}", holder, NAME);
    }
    return !holder.isEmpty();
  }

  /** Tries to take the named lock without waiting, and returns whether it succeeded. */
  private static boolean tryGetLock(Connection connection) throws SQLException {
    return Rows.isOn(Rows.queryRow(connection, "SELECT GET_LOCK('" + NAME + "', 0) AS got"), "got");
  }

  /** Must be checked immediately before each statement that prolongs the lock. */
  private boolean isHoldPermitted() {
    return requested && !closed && remainingNanos() > 0;
  }

  /** Closes the session, which releases the lock, and records why the lock is not held. */
  private void disconnect(String reason) {
    notHeldReason = reason;
    conflict = false;
    locked = false;
    session.disconnect();
  }

  @Override
  public void close() {
    closed = true;
    release();
    LockSupport.unpark(refresher);
  }
}
