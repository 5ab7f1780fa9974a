package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Runs client threads that insert rows continuously and record which writes were acknowledged. The
 * counters may be read while the threads run.
 */
public final class WriteLoad implements AutoCloseable {
  interface ConnectionFactory {
    Connection open() throws SQLException;
  }

  private final ConnectionFactory connectionFactory;
  private final Duration pause;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicInteger nextValue = new AtomicInteger();
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastAckNanos = new AtomicLong(Long.MIN_VALUE);
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean stop;

  public WriteLoad(ServerProcess server, int count) throws Exception {
    this(server::connectAsApp, count, Duration.ZERO);
  }

  /** Pauses between writes to save CPU in long tests that are not about load. */
  public static WriteLoad throttled(ServerProcess server, int count) throws Exception {
    return new WriteLoad(server::connectAsApp, count, Duration.ofMillis(10));
  }

  /** Query timeouts of one or two seconds, so that some clients see their group released. */
  static WriteLoad withQueryTimeouts(ServerProcess server, int count) throws Exception {
    return new WriteLoad(server::connectAsApp, count, Duration.ofMillis(5), true);
  }

  static WriteLoad of(ConnectionFactory connectionFactory, int count) throws Exception {
    return new WriteLoad(connectionFactory, count, Duration.ZERO);
  }

  private WriteLoad(ConnectionFactory connectionFactory, int count, Duration pause)
      throws Exception {
    this(connectionFactory, count, pause, false);
  }

  private WriteLoad(
      ConnectionFactory connectionFactory, int count, Duration pause, boolean hasTimeouts)
      throws Exception {
    this.connectionFactory = connectionFactory;
    this.pause = pause;
    for (int i = 0; i < count; i++) {
      int timeoutSeconds = !hasTimeouts ? 0 : i % 3 == 2 ? 2 : 1;
      threads.add(
          Thread.ofPlatform().daemon().name("writer-" + i).start(() -> write(timeoutSeconds)));
    }
    Awaitility.await("writers write")
        .atMost(Duration.ofSeconds(20))
        .until(() -> acknowledged.size() > 10 * count);
  }

  private void write(int timeoutSeconds) {
    while (!stop) {
      try (Connection c = connectionFactory.open();
          PreparedStatement s = c.prepareStatement("INSERT INTO app.t (v) VALUES (?)")) {
        s.setQueryTimeout(timeoutSeconds);
        while (!stop) {
          int value = nextValue.incrementAndGet();
          s.setInt(1, value);
          s.executeUpdate();
          lastAckNanos.accumulateAndGet(System.nanoTime(), Math::max);
          acknowledged.add(value);
          LockSupport.parkNanos(pause.toNanos());
        }
      } catch (SQLException e) {
        failures.add(e.getErrorCode() + " " + e.getMessage());
        LockSupport.parkNanos(2_000_000);
      }
    }
  }

  /** Returns the {@code System.nanoTime} at which a client last saw a successful commit. */
  long lastAckNanos() {
    return lastAckNanos.get();
  }

  /**
   * Asserts that no commit was acknowledged 100 ms or more after the completion time that the fence
   * reports.
   */
  void assertStoppedBy(long fenceStartNanos, MySqlServer.CommandResult fence) {
    long lateMillis = (lastAckNanos() - fenceStartNanos - fence.elapsedMicros() * 1000) / 1_000_000;
    TestMeasurements.print("last acknowledgement after FENCED, ms", lateMillis);
    assertTrue(lateMillis < 100, lateMillis + " ms late");
  }

  /** How often a client lost its session or was refused a write. */
  public int failureCount() {
    return failures.size();
  }

  public int acknowledgedCount() {
    return acknowledged.size();
  }

  /** Waits for that many more acknowledged writes and asserts that no write has failed so far. */
  void awaitWrites(int additionalWrites) throws Exception {
    int goal = acknowledgedCount() + additionalWrites;
    Awaitility.await(additionalWrites + " writes")
        .atMost(Duration.ofSeconds(60))
        .until(() -> acknowledgedCount() >= goal || failureCount() > 0);
    assertNull(failures.peek());
  }

  /** The acknowledged values that a server does not have. */
  public Set<Integer> missingOn(ServerProcess other) throws SQLException {
    Set<Integer> missing = new HashSet<>(acknowledged);
    other
        .queryRows("SELECT v FROM app.t")
        .forEach(row -> missing.remove((int) Rows.number(row, "v")));
    return missing;
  }

  /** Stops and waits for all clients. */
  @Override
  public void close() {
    stop = true;
    for (Thread t : threads) {
      try {
        t.join(Duration.ofSeconds(25));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
