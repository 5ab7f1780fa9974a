package dev.mpp.chaos.router;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Waits;
import dev.mpp.chaos.router.Endpoint.Driver;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Inserts unique rows on a thread of its own, and records what it was told about each. Connects
 * again after a failure, and never repeats a row. Thread-safe.
 */
final class RecordedWriter implements AutoCloseable {
  private static final AtomicInteger WRITER_IDS = new AtomicInteger();
  private static final Duration PAUSE = Duration.ofMillis(40);

  /** Two thirds of the default {@code switchover-drain}. */
  private static final Duration LONG_WORK = Duration.ofSeconds(2);

  /** How the writer inserts one row. */
  enum Workload {
    STATEMENT(false, Duration.ZERO),
    /** Logs in for each row, as a web request does. */
    LOGIN(false, Duration.ZERO),
    /** The server is busy with the statement. */
    LONG_STATEMENT(false, LONG_WORK),
    /** The application works inside the transaction, so the connection is silent. */
    TRANSACTION(true, Duration.ofMillis(20)),
    LONG_TRANSACTION(true, LONG_WORK);

    final boolean isTransaction;
    final Duration work;

    Workload(boolean isTransaction, Duration work) {
      this.isTransaction = isTransaction;
      this.work = work;
    }
  }

  /**
   * The attempt to insert one row.
   *
   * @param begun whether the server had confirmed the start of its transaction
   */
  record Attempt(
      String row, long startNanos, long endNanos, boolean begun, Optional<SQLException> error) {}

  private final String name;
  private final Workload workload;
  private final boolean tls;
  private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private volatile boolean stopped;

  RecordedWriter(Endpoint endpoint, Driver driver, boolean tls, Workload workload) {
    this.workload = workload;
    this.tls = tls;
    name =
        "%d-%s-%s%s".formatted(WRITER_IDS.incrementAndGet(), driver, workload, tls ? "-TLS" : "");
    thread = Thread.ofPlatform().daemon().name(name).start(() -> run(endpoint, driver));
  }

  private void run(Endpoint endpoint, Driver driver) {
    while (!stopped) {
      long startNanos = System.nanoTime();
      try (Connection connection = endpoint.connect(driver, tls, "")) {
        boolean usable = true;
        while (usable && !stopped) {
          usable = insertRow(connection) && workload != Workload.LOGIN;
          Waits.pause(PAUSE);
        }
      } catch (SQLException e) {
        attempts.add(new Attempt(nextRow(), startNanos, System.nanoTime(), false, Optional.of(e)));
        Waits.pause(PAUSE);
      }
    }
  }

  private String nextRow() {
    return name + " " + attempts.size();
  }

  private boolean insertRow(Connection connection) {
    String row = nextRow();
    long startNanos = System.nanoTime();
    boolean begun = false;
    Optional<SQLException> error = Optional.empty();
    try (Statement statement = connection.createStatement()) {
      String insert = "INSERT INTO notes (note) VALUES (IF(%s, 'interrupted', '" + row + "'))";
      if (workload.isTransaction) {
        statement.execute("BEGIN");
        begun = true;
        statement.execute(insert.formatted("0"));
        Waits.pause(workload.work);
        statement.execute("COMMIT");
      } else {
        long seconds = workload.work.toSeconds();
        statement.execute(insert.formatted(seconds == 0 ? "0" : "SLEEP(" + seconds + ")"));
      }
    } catch (SQLException e) {
      error = Optional.of(e);
    }
    attempts.add(new Attempt(row, startNanos, System.nanoTime(), begun, error));
    return error.isEmpty();
  }

  Workload workload() {
    return workload;
  }

  boolean usesTls() {
    return tls;
  }

  List<Attempt> commits() {
    return attempts.stream().filter(attempt -> attempt.error().isEmpty()).toList();
  }

  List<Attempt> failures() {
    return attempts.stream().filter(attempt -> attempt.error().isPresent()).toList();
  }

  /** Waits for a commit that started after the given time. */
  void awaitCommitSince(long sinceNanos) {
    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertTrue(
                    commits().stream().anyMatch(commit -> commit.startNanos() - sinceNanos > 0),
                    () -> this + ": " + failures().reversed().stream().limit(3).toList()));
  }

  /**
   * Requires the server to have every acknowledged row and no row twice, and returns the rows of
   * this writer that it has.
   */
  Set<String> assertStoredOnce(DatabaseServer server) {
    List<Attempt> acknowledged = commits();
    String query = "SELECT note FROM demo.notes WHERE note LIKE '%s %%'".formatted(name);
    List<String> rows = server.run(query).lines().skip(1).toList();
    Set<String> stored = new HashSet<>(rows);
    assertEquals(rows.size(), stored.size(), name + " has no row twice");
    assertEquals(
        List.of(), acknowledged.stream().filter(a -> !stored.contains(a.row())).toList(), "lost");
    return stored;
  }

  /** Lets the current attempt finish. */
  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join(Duration.ofSeconds(10));
  }

  @Override
  public String toString() {
    return "%s: %d commits, %d failures".formatted(name, commits().size(), failures().size());
  }
}
