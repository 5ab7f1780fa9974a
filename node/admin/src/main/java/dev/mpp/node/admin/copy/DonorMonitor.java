package dev.mpp.node.admin.copy;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Checks a MariaDB donor from a background thread during a copy, and cancels the copy if it would
 * be inconsistent or blocks the application. Cancelling kills the copy's sessions on the donor,
 * which releases their locks even if the network to the recipient is stalled. Thread-safe.
 */
final class DonorMonitor implements CopyPrograms.Monitor, AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_STALL = Duration.ofSeconds(2);

  /** The donor checks of one copy method. Calls are serialized. */
  interface Rules {
    /** Throws an {@link IOException} with the reason if the copy must end. */
    void check(ServerSession donor) throws IOException;

    /** Returns a PROCESSLIST condition for the sessions that may be waiting for the copy. */
    String blockedSessions();

    /** Returns a PROCESSLIST condition for the copy's own sessions. */
    String copySessions();
  }

  private final ServerSession donor;
  private final Rules rules;
  private Map<String, Long> blockedSinceNanosByQueryId = Map.of();
  private volatile @Nullable IOException cancellation;
  private volatile boolean closed;

  private DonorMonitor(ServerSession donor, Rules rules) {
    this.donor = donor;
    this.rules = rules;
  }

  /**
   * @param donor an administrator's session, which the caller closes and must not use meanwhile
   */
  static DonorMonitor start(ServerSession donor, Rules rules) {
    var monitor = new DonorMonitor(donor, rules);
    Thread.ofVirtual()
        .name("donor-monitor")
        .start(
            () -> {
              while (!monitor.closed && monitor.cancellation == null) {
                monitor.poll();
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
              }
            });
    return monitor;
  }

  /** Throws the reason if a poll has cancelled the copy. Does not block. */
  @Override
  public void requireNotCancelled() throws IOException {
    IOException reason = cancellation;
    if (reason != null) {
      throw new IOException(reason.getMessage(), reason);
    }
  }

  /** Like {@link #requireNotCancelled}, but covers everything that happened before this call. */
  void checkNow() throws IOException {
    poll();
    requireNotCancelled();
  }

  /**
   * Returns the cancellation's reason if there is one, because killed sessions report only
   * symptoms.
   */
  String explain(IOException failure) {
    poll();
    return String.valueOf(Objects.requireNonNullElse(cancellation, failure).getMessage());
  }

  private synchronized void poll() {
    if (closed || cancellation != null) {
      return;
    }
    try {
      rules.check(donor);
      requireNoStall();
    } catch (IOException e) {
      cancellation = e;
      try {
        for (String id : listSessions("ID", rules.copySessions())) {
          donor.execute(connection -> Rows.query(connection, "KILL " + id));
        }
      } catch (IOException killFailure) {
        e.addSuppressed(killFailure); // The sessions also end with their programs.
      }
    }
  }

  private void requireNoStall() throws IOException {
    long nowNanos = System.nanoTime();
    Map<String, Long> blocked = new HashMap<>();
    String condition =
        "(%s) AND (%s) IS NOT TRUE AND %s"
            .formatted(rules.blockedSessions(), rules.copySessions(), ReadOnlyFlag.IS_OFF_SQL);
    for (String queryId : listSessions("QUERY_ID", condition)) {
      blocked.put(queryId, blockedSinceNanosByQueryId.getOrDefault(queryId, nowNanos));
    }
    blockedSinceNanosByQueryId = blocked;
    if (blocked.values().stream()
        .anyMatch(sinceNanos -> nowNanos - sinceNanos > MAX_STALL.toNanos())) {
      throw new IOException(
          "the copy was cancelled because clients of %s waited more than %d s for a lock; copy from a standby or at a quieter time"
              .formatted(donor.address(), MAX_STALL.toSeconds()));
    }
  }

  private List<String> listSessions(String column, String condition) throws IOException {
    String sql = "SELECT " + column + " FROM information_schema.PROCESSLIST WHERE " + condition;
    return donor.query(connection -> Rows.queryColumn(connection, sql));
  }

  /** Stops the checks, and waits for the current one. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
