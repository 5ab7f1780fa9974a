package dev.mpp.chaos.client;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.RepeatingTask;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Checks on a background thread that a server has all acknowledged rows, as soon as it becomes
 * writable and then twice a second. A row that is missing at any such moment counts as lost even if
 * it arrives later, because a reader would have missed it.
 */
public final class RowAudit implements AutoCloseable {
  private static final long PERIOD_NANOS = 500_000_000L;

  private final ServerQueries server;
  private final long runId;
  private final WritabilityProbe flagProbe;
  private final Supplier<List<AcknowledgedWrite>> requiredWrites;
  private final Set<RowKey> missing = ConcurrentHashMap.newKeySet();
  private final RepeatingTask loop;
  private volatile long lastAuditNanos = Long.MIN_VALUE;

  /**
   * Starts auditing.
   *
   * @param flagProbe the read-only probe of the same server
   * @param requiredWrites supplies the writes that a writable server must have; called before each
   *     read
   */
  public RowAudit(
      ServerQueries server,
      long runId,
      WritabilityProbe flagProbe,
      Supplier<List<AcknowledgedWrite>> requiredWrites) {
    this.server = server;
    this.runId = runId;
    this.flagProbe = flagProbe;
    this.requiredWrites = requiredWrites;
    this.loop =
        new RepeatingTask("audit-" + server.server(), Duration.ofMillis(20), this::auditIfDue);
  }

  /** Returns the rows that were missing in any audit. */
  public Set<RowKey> missing() {
    return Set.copyOf(missing);
  }

  /** Returns whether a completed audit started at or after the monotonic instant. */
  public boolean hasAuditedSince(long instantNanos) {
    return lastAuditNanos != Long.MIN_VALUE && lastAuditNanos - instantNanos >= 0;
  }

  /** An audit counts only if the server was writable both before and after the read. */
  private void auditIfDue() {
    long startNanos = System.nanoTime();
    if (!flagProbe.isAccepting()
        || (lastAuditNanos != Long.MIN_VALUE && startNanos - lastAuditNanos < PERIOD_NANOS)) {
      return;
    }
    List<AcknowledgedWrite> required = requiredWrites.get();
    Optional<Set<RowKey>> rows = server.rowsIfWritable(runId);
    if (rows.isPresent()) {
      HistoryChecker.findLostWrites(required, rows.get()).forEach(ack -> missing.add(ack.row()));
      lastAuditNanos = startNanos;
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
