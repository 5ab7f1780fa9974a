package dev.mpp.node.mysql.connection;

import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter.Permit;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerCallException.Kind;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A persistent session for one purpose, opened on first use and replaced when it breaks.
 * Thread-safe; calls are serialized. At most one login is in flight, however long the server
 * stalls: a caller that times out leaves the pending login to the next caller.
 */
public final class ReconnectingSession implements AutoCloseable {
  private static final long RECONNECT_DELAY_NANOS = 50_000_000L;
  private static final long QUEUE_CHECK_INTERVAL_NANOS = 20_000_000L;

  private final ServerConnector connector;
  private final String role;
  private final int readTimeoutMillis;
  private final LongSupplier clock;
  private final Supplier<Permit> permits;
  private final ReentrantLock callLock = new ReentrantLock();
  private final JdbcSession.Slot session = new JdbcSession.Slot();
  private volatile @Nullable PendingLogin pendingLogin;
  private volatile boolean closed;

  private record PendingLogin(FutureTask<JdbcSession> task, LoginProgress progress) {}

  /**
   * Creates a session whose logins bypass the login limiter.
   *
   * @param role used in thread names
   */
  public ReconnectingSession(ServerConnector connector, String role, int readTimeoutMillis) {
    this(connector, role, readTimeoutMillis, Permit::unlimited);
  }

  private ReconnectingSession(
      ServerConnector connector, String role, int readTimeoutMillis, Supplier<Permit> permits) {
    this.permits = permits;
    this.connector = connector;
    this.role = role;
    this.readTimeoutMillis = readTimeoutMillis;
    this.clock = connector.options.clock();
  }

  /**
   * Creates a session for polls. Its logins queue in the limiter, and time in the queue does not
   * count against deadlines.
   */
  public static ReconnectingSession forPolling(
      ServerConnector connector, String role, LoginLimiter loginLimiter) {
    int readTimeoutMillis = (int) ServerOptions.MAX_POLL_TIMEOUT.toMillis();
    return new ReconnectingSession(
        connector, role, readTimeoutMillis, () -> loginLimiter.forPoll(connector.options.clock()));
  }

  /** Returns the server's ID for the current connection, or 0 if disconnected. */
  public long connectionId() {
    return session.id();
  }

  /** Returns whether a call is currently using this session. */
  public boolean isBusy() {
    return callLock.isLocked();
  }

  /** Returns whether the session is connected and not in use. */
  public boolean isIdle() {
    return connectionId() != 0 && !isBusy();
  }

  /** Runs the work with a deadline relative to now. */
  public <T> T callWithin(Duration timeout, JdbcSession.SqlWork<T> work)
      throws ServerCallException {
    return call(clock.getAsLong() + timeout.toNanos(), work);
  }

  /** Like {@link #callWithin}, but returns empty on any failure. */
  public <T> Optional<T> tryCall(Duration timeout, JdbcSession.SqlWork<T> work) {
    try {
      return Optional.of(callWithin(timeout, work));
    } catch (ServerCallException e) {
      return Optional.empty();
    }
  }

  /** Like {@link #callWithin}, but does not retry a failed login. */
  public <T> T callWithoutLoginRetry(Duration timeout, JdbcSession.SqlWork<T> work)
      throws ServerCallException {
    long nowNanos = clock.getAsLong();
    return call(nowNanos + timeout.toNanos(), nowNanos, work);
  }

  /** Calls {@link #callWithoutLoginRetry} with the poll timeout. */
  public <T> T callWithPollTimeout(JdbcSession.SqlWork<T> work) throws ServerCallException {
    return callWithoutLoginRetry(connector.options.pollTimeout(), work);
  }

  /**
   * Kills another of MPP's sessions whose statement could block later work. Failures are ignored.
   */
  public void killSession(long sessionId, Duration timeout) {
    // On failure the session is already gone, or the server is unresponsive and a fence will kill
    // it.
    tryCall(timeout, connection -> StoredProcedures.killSessions(connection, List.of(sessionId)));
  }

  /**
   * Runs idempotent work by the deadline, retrying logins that fail without a definite error from
   * the server.
   */
  public <T> T call(long deadlineNanos, JdbcSession.SqlWork<T> work) throws ServerCallException {
    return call(deadlineNanos, deadlineNanos, work);
  }

  public interface SqlAction {
    void run(Connection connection) throws SQLException;
  }

  /** Like {@link #call}, for an action without a result. */
  public void run(long deadlineNanos, SqlAction action) throws ServerCallException {
    boolean unused =
        call(
            deadlineNanos,
            connection -> {
              action.run(connection);
              return true;
            });
  }

  /**
   * Runs the work by the deadline. If the existing connection turns out to be dead, the work runs
   * again on a new one, so it must be idempotent.
   *
   * @param deadlineNanos on the injected monotonic clock
   * @param reconnectUntilNanos failed logins are not retried after this time
   */
  public <T> T call(long deadlineNanos, long reconnectUntilNanos, JdbcSession.SqlWork<T> work)
      throws ServerCallException {
    return call(deadlineNanos, reconnectUntilNanos, () -> false, work);
  }

  /**
   * Like {@link #call(long, JdbcSession.SqlWork)}, but a login or statement that is under way at
   * the deadline continues while {@code extend} returns true. The calling thread runs {@code
   * extend}.
   */
  public <T> T callExtensibly(
      long deadlineNanos, BooleanSupplier extend, JdbcSession.SqlWork<T> work)
      throws ServerCallException {
    return call(deadlineNanos, deadlineNanos, extend, work);
  }

  private <T> T call(
      long deadlineNanos,
      long reconnectUntilNanos,
      BooleanSupplier extend,
      JdbcSession.SqlWork<T> work)
      throws ServerCallException {
    acquireCallLock(deadlineNanos);
    try {
      boolean fresh = session.get() == null;
      long queuedNanos = 0;
      while (true) {
        JdbcSession current = session.get();
        if (current == null) {
          Connected connected =
              connectWithRetry(
                  connectDeadlineNanos(deadlineNanos, reconnectUntilNanos) + queuedNanos,
                  reconnectUntilNanos,
                  extend);
          current = connected.session();
          queuedNanos += connected.queuedNanos();
        }
        try {
          return current.call(deadlineNanos + queuedNanos - clock.getAsLong(), extend, work);
        } catch (ServerCallException e) {
          if (e.kind() == Kind.SQL) {
            throw e;
          }
          disconnect();
          if (fresh || e.kind() != Kind.LOST) {
            throw e;
          }
          fresh = true;
        }
      }
    } finally {
      callLock.unlock();
    }
  }

  /**
   * Returns the deadline for connecting: the later of {@code reconnectUntilNanos} and two poll
   * timeouts from now, but no later than the statement's deadline. A long statement deadline
   * therefore does not prolong the wait for a connection.
   */
  private long connectDeadlineNanos(long deadlineNanos, long reconnectUntilNanos) {
    long minimumNanos = clock.getAsLong() + 2 * connector.options.pollTimeout().toNanos();
    long limitNanos = reconnectUntilNanos - minimumNanos > 0 ? reconnectUntilNanos : minimumNanos;
    return deadlineNanos - limitNanos < 0 ? deadlineNanos : limitNanos;
  }

  /**
   * @param queuedNanos how long the caller waited for a login permit
   */
  private record Connected(JdbcSession session, long queuedNanos) {}

  private Connected connectWithRetry(
      long deadlineNanos, long reconnectUntilNanos, BooleanSupplier extend)
      throws ServerCallException {
    ServerCallException previousFailure = null;
    while (true) {
      try {
        return awaitLogin(deadlineNanos, extend);
      } catch (ServerCallException e) {
        if (previousFailure != null && e.kind() == Kind.TIMEOUT) {
          // The earlier failure is more informative than the last attempt's timeout.
          throw previousFailure;
        }
        previousFailure = e;
        boolean permanent =
            e.kind() == Kind.REFUSED || e.kind() == Kind.SQL || e.failure().provesServerAlive();
        if (permanent
            || closed
            || clock.getAsLong() + RECONNECT_DELAY_NANOS >= reconnectUntilNanos) {
          throw e;
        }
        LockSupport.parkNanos(this, RECONNECT_DELAY_NANOS);
      }
    }
  }

  private void acquireCallLock(long deadlineNanos) throws ServerCallException {
    try {
      if (!callLock.tryLock(Math.max(0, deadlineNanos - clock.getAsLong()), TimeUnit.NANOSECONDS)) {
        throw new ServerCallException(Kind.TIMEOUT, "the previous call has not finished");
      }
    } catch (InterruptedException e) {

      throw ServerCallException.interrupted();
    }
  }

  /**
   * Waits for the pending login, starting one if necessary. Time spent waiting for a permit extends
   * the deadline.
   */
  private Connected awaitLogin(long deadlineNanos, BooleanSupplier extend)
      throws ServerCallException {
    PendingLogin login = pendingLogin;
    if (login == null) {
      LoginProgress progress = new LoginProgress(true, permits.get());
      login = new PendingLogin(new FutureTask<>(() -> openSession(progress)), progress);
      connector.threadBuilder(role).start(login.task());
      pendingLogin = login;
    }
    Permit permit = login.progress().permit;
    long initialWaitNanos = permit.waitedNanos();
    long extensionNanos = 0;
    while (true) {
      long queuedNanos = permit.waitedNanos() - initialWaitNanos;
      long remainingNanos = deadlineNanos + queuedNanos - clock.getAsLong();
      try {
        JdbcSession connected =
            login
                .task()
                .get(
                    Math.max(
                        permit.isWaiting() ? QUEUE_CHECK_INTERVAL_NANOS : extensionNanos,
                        remainingNanos),
                    TimeUnit.NANOSECONDS);
        pendingLogin = null;
        session.set(connected);
        return new Connected(connected, permit.waitedNanos() - initialWaitNanos);
      } catch (ExecutionException e) {
        pendingLogin = null;
        throw ServerCallException.of(e);
      } catch (TimeoutException e) {
        if (permit.waitedNanos() - initialWaitNanos == queuedNanos && !permit.isWaiting()) {
          if (!extend.getAsBoolean()) {
            throw ServerCallException.timeout(login.progress().failureOnTimeout());
          }
          extensionNanos = JdbcSession.EXTENSION_STEP_NANOS;
        }
      } catch (InterruptedException e) {

        throw ServerCallException.interrupted();
      }
    }
  }

  private JdbcSession openSession(LoginProgress progress) throws ServerCallException {
    if (!closed) {
      JdbcSession connected =
          connector.connect(
              new ServerConnector.Attempt(readTimeoutMillis, dialect -> "", progress));
      if (!closed) {
        return connected;
      }
      connected.abort();
    }
    throw new ServerCallException(Kind.LOST, "closed");
  }

  /** Aborts the current connection, even during a call. The next call reconnects. */
  public void disconnect() {
    session.disconnect();
  }

  @Override
  public void close() {
    closed = true;
    disconnect();
    PendingLogin pending = pendingLogin;
    if (pending != null) {
      pending.progress().abandon();
      if (pending.task().state() == Future.State.SUCCESS) {
        pending.task().resultNow().abort();
      }
    }
  }
}
