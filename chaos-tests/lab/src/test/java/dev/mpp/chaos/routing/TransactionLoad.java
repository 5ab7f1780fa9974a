package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Runs short transactions on several threads and never retries one. Records every failure and every
 * acknowledged commit as the application sees them. Thread-safe.
 */
public final class TransactionLoad implements AutoCloseable {
  private static final int WRITERS = 3;
  private static final AtomicLong RUN_IDS = new AtomicLong();

  /** The application's work inside a transaction, so that a transaction is nearly always open. */
  private static final Duration WORK = Duration.ofMillis(50);

  private static final Duration PAUSE = Duration.ofMillis(30);

  /** Provides the connection for one transaction. */
  public interface ConnectionSource {
    Connection open() throws SQLException;
  }

  private final String name;
  private final ConnectionSource source;
  private final long runId = RUN_IDS.incrementAndGet();
  private final Set<RowKey> acknowledged = ConcurrentHashMap.newKeySet();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong longestPauseNanos = new AtomicLong();

  /** The start of each writer's latest successful transaction. */
  private final Map<Integer, Long> lastSuccessNanos = new ConcurrentHashMap<>();

  private final List<Thread> writers = new ArrayList<>();
  private volatile boolean stopped;

  public TransactionLoad(String name, ConnectionSource source) {
    this.name = name;
    this.source = source;
    for (int i = 0; i < WRITERS; i++) {
      int writer = i;
      writers.add(Thread.ofPlatform().daemon().name(name).start(() -> write(writer)));
    }
  }

  private void write(int writer) {
    long lastCommitNanos = 0;
    for (long sequence = 0; !stopped; sequence++) {
      long startNanos = System.nanoTime();
      try (Connection connection = source.open();
          Statement statement = connection.createStatement()) {
        connection.setAutoCommit(false);
        statement.executeUpdate(
            "INSERT INTO ledger (run, writer, seq) VALUES (%d, %d, %d)"
                .formatted(runId, writer, sequence));
        LockSupport.parkNanos(WORK.toNanos());
        connection.commit();
        acknowledged.add(new RowKey(writer, sequence));
        if (lastSuccessNanos.put(writer, startNanos) != null) {
          longestPauseNanos.accumulateAndGet(System.nanoTime() - lastCommitNanos, Math::max);
        }
        lastCommitNanos = System.nanoTime();
      } catch (SQLException | RuntimeException e) {
        failures.add(Instant.now() + " " + e.toString().replaceAll("\\s+", " "));
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  /** Waits until every writer has committed a transaction that started after this call. */
  public void awaitCommits() {
    long startNanos = System.nanoTime();
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () ->
                assertEquals(
                    WRITERS,
                    lastSuccessNanos.values().stream()
                        .filter(nanos -> nanos - startNanos > 0)
                        .count(),
                    () -> this + ": " + failures.stream().limit(5).toList()));
  }

  int commitCount() {
    return acknowledged.size();
  }

  public List<String> failures() {
    return List.copyOf(failures);
  }

  /** Returns the acknowledged commits that the server lacks. */
  public Set<RowKey> findLostCommits(DatabaseServer server) {
    Set<RowKey> lost = new HashSet<>(acknowledged);
    for (List<String> row :
        server.rows("SELECT writer, seq FROM demo.ledger WHERE run = " + runId)) {
      lost.remove(new RowKey(Integer.parseInt(row.getFirst()), Long.parseLong(row.getLast())));
    }
    return lost;
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    for (Thread writer : writers) {
      writer.join(Duration.ofSeconds(40));
    }
    System.out.println(this);
  }

  @Override
  public String toString() {
    return "%s: %d commits, %d failures, longest pause %d ms"
        .formatted(name, commitCount(), failures.size(), longestPauseNanos.get() / 1_000_000);
  }
}
