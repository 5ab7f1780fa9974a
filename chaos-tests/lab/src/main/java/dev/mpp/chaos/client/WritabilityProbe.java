package dev.mpp.chaos.client;

import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.check.WriteAttempt.Outcome;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.Waits;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Repeatedly tests one server with the application's account, regardless of which server is ACTIVE,
 * and records the outcomes. This is the ground truth for whether a server is writable. Runs on its
 * own thread; results may be read from any thread.
 */
public final class WritabilityProbe implements AutoCloseable {
  private final String server;
  private final ClientLogin login;
  private final Operation operation;
  private final ConcurrentLinkedQueue<WriteAttempt> attempts = new ConcurrentLinkedQueue<>();
  private final RepeatingTask loop;
  private Optional<Connection> connection = Optional.empty();
  private volatile boolean accepting;
  private volatile Duration pauseWhileAccepting = Duration.ZERO;

  private interface Operation {
    Outcome run(Connection connection) throws SQLException;
  }

  private WritabilityProbe(
      String name, int intervalMillis, String server, ClientLogin login, Operation operation) {
    this.server = server;
    this.login = login;
    this.operation = operation;
    this.loop =
        new RepeatingTask(
            name + server,
            Duration.ofMillis(intervalMillis),
            this::probeOnce,
            this::dropConnection);
  }

  /**
   * Writes every 10 ms. Rotates over several rows, because a replica applies changes to one row
   * serially.
   */
  public static WritabilityProbe writes(String server, ClientLogin login) {
    String insert = "INSERT INTO probe VALUES ('%s/%d', 1) ON DUPLICATE KEY UPDATE n = n + 1";
    AtomicInteger counter = new AtomicInteger();
    Operation write = c -> write(c, insert.formatted(server, counter.getAndIncrement() % 64));
    return new WritabilityProbe("probe-", 10, server, login, write);
  }

  /** Runs the INSERT and returns ACCEPTED if it changed a row, otherwise UNKNOWN. */
  private static Outcome write(Connection connection, String insert) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.executeUpdate(insert) > 0 ? Outcome.ACCEPTED : Outcome.UNKNOWN;
    }
  }

  /**
   * Reads {@code read_only} every 20 ms and records ACCEPTED if it is off. This reveals an unfenced
   * server whose commits are blocked on semi-sync, which write probes cannot show.
   */
  public static WritabilityProbe readOnlyFlag(String server, ClientLogin login) {
    Operation readFlag =
        connection -> ServerQueries.isWritable(connection) ? Outcome.ACCEPTED : Outcome.REFUSED;
    return new WritabilityProbe("flag-", 20, server, login, readFlag);
  }

  private void probeOnce() {
    long sentNanos = System.nanoTime();
    Outcome outcome;
    try {
      if (connection.isEmpty()) {
        connection = Optional.of(login.open(server));
        sentNanos = System.nanoTime();
      }
      outcome = operation.run(connection.get());
    } catch (SQLException e) {
      outcome = ClientLogin.isReadOnlyError(e) ? Outcome.REFUSED : Outcome.UNKNOWN;
      if (outcome == Outcome.UNKNOWN) {
        dropConnection();
      }
    }
    attempts.add(new WriteAttempt(server, sentNanos, System.nanoTime(), outcome));
    accepting = outcome == Outcome.ACCEPTED;
    if (accepting) {
      Waits.pause(pauseWhileAccepting);
    }
  }

  /**
   * Adds a pause after each accepted attempt. A server that refuses is probed as often as before.
   */
  public void setPauseWhileAccepting(Duration pause) {
    pauseWhileAccepting = pause;
  }

  private void dropConnection() {
    connection.ifPresent(ClientLogin::abort);
    connection = Optional.empty();
  }

  /** The most recent attempt was accepted. */
  public boolean isAccepting() {
    return accepting;
  }

  /** Everything so far, in order. */
  public List<WriteAttempt> attempts() {
    return List.copyOf(attempts);
  }

  @Override
  public void close() {
    loop.close();
  }
}
