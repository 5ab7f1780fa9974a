package dev.mpp.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the route generation and the current borrower of each physical connection. Thread-safe.
 *
 * <p>A borrow ends when HikariCP's handle is closed. Calling {@code isClosed()} on the handle,
 * instead of wrapping the handle, also detects {@code statement.getConnection().close()} and
 * connections that HikariCP finds broken.
 */
final class ConnectionTracker {
  private final Map<Connection, Entry> entries = new IdentityHashMap<>();

  private static final class Entry {
    private final long generation;
    private long checkedAtNanos = System.nanoTime();
    private @Nullable Connection handle;
    private @Nullable Thread borrower;

    Entry(long generation) {
      this.generation = generation;
    }

    boolean isBorrowed() {
      return handle != null && isOpen(handle);
    }
  }

  /** Adds a new physical connection and forgets those that were closed. */
  synchronized void add(Connection physical, long generation) {
    entries.keySet().removeIf(connection -> !isOpen(connection));
    entries.put(physical, new Entry(generation));
  }

  synchronized void remove(Connection physical) {
    entries.remove(physical);
  }

  /**
   * Records that the current thread has borrowed a connection.
   *
   * @return the generation in which the connection was opened, or -1 if it was closed and forgotten
   */
  synchronized long markBorrowed(Connection physical, Connection handle) {
    Entry entry = entries.get(physical);
    if (entry == null) {
      return -1;
    }
    entry.handle = handle;
    entry.borrower = Thread.currentThread();
    return entry.generation;
  }

  /**
   * Returns whether {@code interval} has passed since the connection's last {@code read_only}
   * check. If so, the interval restarts and the caller must perform the check.
   */
  synchronized boolean claimCheck(Connection physical, Duration interval) {
    Entry entry = entries.get(physical);
    long nowNanos = System.nanoTime();
    if (entry == null || nowNanos - entry.checkedAtNanos < interval.toNanos()) {
      return false;
    }
    entry.checkedAtNanos = nowNanos;
    return true;
  }

  synchronized boolean isAnyBorrowed() {
    return borrowedEntries().findAny().isPresent();
  }

  synchronized long countBorrowedByCurrentThread() {
    Thread current = Thread.currentThread();
    return borrowedEntries().filter(entry -> entry.borrower == current).count();
  }

  private Stream<Entry> borrowedEntries() {
    // The handle of an aborted connection stays open.
    return entries.entrySet().stream()
        .filter(pair -> pair.getValue().isBorrowed() && isOpen(pair.getKey()))
        .map(Map.Entry::getValue);
  }

  private static boolean isOpen(Connection connection) {
    try {
      return !connection.isClosed();
    } catch (SQLException e) {
      return false;
    }
  }
}
