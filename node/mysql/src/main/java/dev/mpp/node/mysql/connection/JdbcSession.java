package dev.mpp.node.mysql.connection;

import dev.mpp.core.model.PollFailure;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An open database connection whose calls can be given a hard timeout.
 *
 * @param id the server's connection ID
 */
public record JdbcSession(Connection connection, long id, String version) {

  /** The interval at which a call that has exceeded its timeout asks whether it may continue. */
  static final long EXTENSION_STEP_NANOS = 20_000_000L;

  public interface SqlWork<T> {
    T run(Connection connection) throws SQLException;
  }

  /**
   * Runs the work on a virtual thread and aborts the connection on timeout, so the caller returns
   * in time whatever the driver does.
   */
  public <T> T call(long timeoutNanos, SqlWork<T> work) throws ServerCallException {
    return call(timeoutNanos, () -> false, work);
  }

  /**
   * Like {@link #call(long, SqlWork)}, but continues after the timeout while {@code extend} returns
   * true.
   */
  <T> T call(long timeoutNanos, BooleanSupplier extend, SqlWork<T> work)
      throws ServerCallException {
    FutureTask<T> task = new FutureTask<>(() -> work.run(connection));
    Thread.startVirtualThread(task);
    try {
      for (long waitNanos = Math.max(0, timeoutNanos); ; waitNanos = EXTENSION_STEP_NANOS) {
        try {
          return task.get(waitNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          if (!extend.getAsBoolean()) {
            abort();
            throw ServerCallException.timeout(PollFailure.NO_ANSWER);
          }
        }
      }
    } catch (ExecutionException e) {
      throw ServerCallException.of(e);
    } catch (InterruptedException e) {

      abort();
      throw ServerCallException.interrupted();
    }
  }

  /**
   * Disconnects cleanly, so that the server does not count and log an aborted connection. Blocks
   * for at most a second.
   */
  public void quit() {
    try {
      call(
          1_000_000_000L,
          c -> {
            c.close();
            return true;
          });
    } catch (ServerCallException e) {
      abort();
    }
  }

  /** Closes the socket without notifying the server or blocking. */
  public void abort() {
    abort(connection);
  }

  /** Closes the connection without waiting for a running statement, ignoring errors. */
  static void abort(Connection connection) {
    try {
      connection.abort(Thread::startVirtualThread);
    } catch (SQLException | RuntimeException e) {
      // Already closed.
    }
  }

  /** A thread-safe holder for at most one session. */
  public static final class Slot {
    private final AtomicReference<@Nullable JdbcSession> session = new AtomicReference<>();

    /** Returns the current session, or null if disconnected. */
    public @Nullable JdbcSession get() {
      return session.get();
    }

    public void set(JdbcSession newSession) {
      session.set(newSession);
    }

    /** Returns the session's connection ID, or 0 if there is no session. */
    public long id() {
      JdbcSession current = session.get();
      return current == null ? 0 : current.id();
    }

    /** Removes and aborts the session, even during a call. */
    public void disconnect() {
      JdbcSession current = session.getAndSet(null);
      if (current != null) {
        current.abort();
      }
    }
  }
}
