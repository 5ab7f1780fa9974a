package dev.mpp.chaos.client;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.RepeatingTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A simulated application that inserts numbered rows on its own thread. After an error it drops the
 * connection, resolves the address again and continues with the next number. A row with an unknown
 * outcome is neither retried nor counted as acknowledged.
 */
public final class RowWriter implements AutoCloseable {

  private final long runId;
  private final int writerId;
  private final Supplier<Optional<String>> addressSupplier;
  private final boolean keepsConnection;
  private final ClientLogin login;
  private final Random random;
  private volatile long pauseNanos;
  private final ConcurrentLinkedQueue<FailedWrite> failures = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<AcknowledgedWrite> acks = new ConcurrentLinkedQueue<>();
  private final RepeatingTask loop;
  private volatile long lastAckNanos = Long.MIN_VALUE;
  private volatile long lastErrorNanos = System.nanoTime();
  private volatile String lastError = "not connected yet";
  private long seq;
  private String server = "";
  private Optional<Connection> connection = Optional.empty();

  /**
   * An unacknowledged write or failed login.
   *
   * @param sentNanos monotonic time before sending
   */
  public record FailedWrite(long sentNanos, String reason) {}

  /**
   * Starts writing.
   *
   * @param addressSupplier called on every reconnect
   * @param keepsConnection whether to keep a connection to a read-only server, as a connection pool
   *     does
   * @param pauseMillis the delay between writes, plus up to 20 ms of jitter
   */
  public RowWriter(
      long runId,
      int writerId,
      Supplier<Optional<String>> addressSupplier,
      boolean keepsConnection,
      ClientLogin login,
      Random random,
      int pauseMillis) {
    this.runId = runId;
    this.writerId = writerId;
    this.addressSupplier = addressSupplier;
    this.keepsConnection = keepsConnection;
    this.login = login;
    this.random = random;
    setPause(pauseMillis);
    this.loop =
        new RepeatingTask(
            "writer-" + writerId, Duration.ZERO, this::writeOnce, this::dropConnection);
  }

  /** Sets the delay between writes, to which up to 20 ms of jitter is added. */
  public void setPause(int millis) {
    pauseNanos = millis * 1_000_000L;
  }

  /** Acknowledged rows so far, in order. */
  public List<AcknowledgedWrite> acks() {
    return List.copyOf(acks);
  }

  /** Everything that went wrong so far, in order. */
  public List<FailedWrite> failures() {
    return List.copyOf(failures);
  }

  /** Returns whether a write was acknowledged at or after the monotonic instant. */
  public boolean hasAckSince(long instantNanos) {
    return lastAckNanos != Long.MIN_VALUE && lastAckNanos - instantNanos >= 0;
  }

  /** Returns whether no error occurred at or after the monotonic instant. */
  public boolean isErrorFreeSince(long instantNanos) {
    return lastErrorNanos - instantNanos < 0;
  }

  public String lastError() {
    return lastError;
  }

  private void writeOnce() {
    long sentNanos = System.nanoTime();
    try {
      if (connection.isEmpty()) {
        server = addressSupplier.get().orElse("");
        if (server.isEmpty()) {
          recordFailure(sentNanos, "DNS returned no address");
          LockSupport.parkNanos(20_000_000L);
          return;
        }
        connection = Optional.of(login.openAsApplication(server));
      }
      seq++;
      sentNanos = System.nanoTime();
      try (Statement insert = connection.get().createStatement()) {
        insert.executeUpdate(
            "INSERT INTO ledger (run, writer, seq) VALUES (%d, %d, %d)"
                .formatted(runId, writerId, seq));
      }
      long doneNanos = System.nanoTime();
      acks.add(new AcknowledgedWrite(new RowKey(writerId, seq), server, sentNanos, doneNanos));
      lastAckNanos = doneNanos;
      LockSupport.parkNanos(random.nextLong(pauseNanos, pauseNanos + 20_000_000L));
    } catch (SQLException e) {
      recordFailure(sentNanos, String.valueOf(e.getMessage()));
      if (!keepsConnection || !ClientLogin.isReadOnlyError(e)) {
        dropConnection();
      }
      LockSupport.parkNanos(random.nextLong(10_000_000L, 40_000_000L));
    }
  }

  private void recordFailure(long sentNanos, String reason) {
    lastError = server + ": " + reason;
    lastErrorNanos = System.nanoTime();
    failures.add(new FailedWrite(sentNanos, reason));
  }

  private void dropConnection() {
    connection.ifPresent(ClientLogin::abort);
    connection = Optional.empty();
  }

  @Override
  public void close() {
    loop.close();
  }
}
