package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.process.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Inserts unique numbers in autocommit mode on kept connections, and never repeats a statement. The
 * table accepts a number twice, which reveals a proxy that repeats one. Thread-safe.
 */
final class AutocommitLoad implements AutoCloseable {
  /** ProxySQL does not repeat the statements of a session that has used AUTO_INCREMENT. */
  static final String CREATE_TABLE =
      "CREATE TABLE demo.marks (id CHAR(36) PRIMARY KEY, number BIGINT NOT NULL)";

  private static final int WRITERS = 8;
  private static final Duration PAUSE = Duration.ofMillis(40);

  private final TransactionLoad.ConnectionSource source;
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicLongArray lastAcknowledged = new AtomicLongArray(WRITERS);
  private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final List<Thread> writers = new ArrayList<>();
  private volatile boolean stopped;

  AutocommitLoad(TransactionLoad.ConnectionSource source) {
    this.source = source;
    for (int i = 0; i < WRITERS; i++) {
      int writer = i;
      writers.add(Thread.ofPlatform().daemon().start(() -> write(writer)));
    }
  }

  private void write(int writer) {
    while (!stopped) {
      try (Connection connection = source.open();
          Statement statement = connection.createStatement()) {
        while (!stopped) {
          long number = numbers.incrementAndGet();
          statement.executeUpdate("INSERT INTO marks VALUES (UUID(), " + number + ")");
          acknowledged.add(number);
          lastAcknowledged.set(writer, number);
          LockSupport.parkNanos(PAUSE.toNanos());
        }
      } catch (SQLException e) {
        failures.add(e.toString());
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  /** Waits until every writer has completed a statement that started after this call. */
  void awaitCommits(Duration limit) {
    long started = numbers.get();
    Awaitility.await()
        .atMost(limit)
        .untilAsserted(
            () ->
                assertEquals(
                    WRITERS,
                    IntStream.range(0, WRITERS)
                        .filter(i -> lastAcknowledged.get(i) > started)
                        .count(),
                    () -> failures.stream().distinct().limit(5).toList().toString()));
  }

  List<String> failures() {
    return List.copyOf(failures);
  }

  /** Checks that the server has each acknowledged row, and no row twice. */
  void assertStoredOnce(DatabaseServer server) {
    Set<Long> lost = new HashSet<>(acknowledged);
    server
        .rows("SELECT number FROM demo.marks")
        .forEach(row -> lost.remove(Long.parseLong(row.getFirst())));
    assertEquals(Set.of(), lost, "lost");
    assertEquals(
        List.of(),
        server.rows("SELECT number FROM demo.marks GROUP BY number HAVING COUNT(*) > 1"),
        "stored twice");
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    for (Thread writer : writers) {
      writer.join(Duration.ofSeconds(40));
    }
    System.out.printf("%d rows acknowledged, %d failures%n", acknowledged.size(), failures.size());
  }
}
