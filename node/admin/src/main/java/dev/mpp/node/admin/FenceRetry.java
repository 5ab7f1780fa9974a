package dev.mpp.node.admin;

import dev.mpp.mysqlguard.InvalidResponseException;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Repeats a step of a procedure that a fence has interrupted. */
public final class FenceRetry {
  private static final int MAX_ATTEMPTS = 50;
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private FenceRetry() {}

  /** An operation that is safe to repeat in a new session. */
  public interface RetryableStep<T> {
    T run(ServerSession server) throws IOException, SQLException;
  }

  /**
   * Runs a step, retrying in a new session if a fence interrupts it. MPP kills sessions on a former
   * ACTIVE server and when it finds MySQL writable for administrators.
   */
  public static <T> T runWithRetry(AdminSessionFactory sessions, RetryableStep<T> step)
      throws IOException {
    return retryAfterFence(
        () -> {
          try (ServerSession server = sessions.open()) {
            return step.run(server);
          }
        });
  }

  /** An operation that opens its own session, and is safe to repeat. */
  interface Attempt<T> {
    T run() throws IOException, SQLException;
  }

  static <T> T retryAfterFence(Attempt<T> attempt) throws IOException {
    for (int attemptsLeft = MAX_ATTEMPTS; ; attemptsLeft--) {
      try {
        return attempt.run();
      } catch (IOException | SQLException e) {
        Throwable cause = e instanceof IOException && e.getCause() != null ? e.getCause() : e;
        ServerCallException failure = ServerCallException.of(cause);
        boolean interruptedByFence =
            ServerError.READ_ONLY.matches(failure.errorCode())
                || (failure.kind() == ServerCallException.Kind.LOST
                    && !(cause instanceof IOException)
                    && !InvalidResponseException.isCauseOf(e));
        if (!interruptedByFence || attemptsLeft == 1) {
          throw e instanceof IOException io ? io : new IOException(e.getMessage(), e);
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }
}
