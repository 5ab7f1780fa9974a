package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.process.Repeated;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Compares the rows of one server with what clients were told is committed: as soon as it takes
 * writes, and then twice a second for as long as it does. A row that is missing at any such moment
 * is missing for whoever reads it then, whatever comes later.
 */
public final class RowAudit implements AutoCloseable {
  private static final long PERIOD_NANOS = 500_000_000L;

  private final Look look;
  private final long run;
  private final Probe flag;
  private final Supplier<List<Ack>> promised;
  private final Set<Row> missing = ConcurrentHashMap.newKeySet();
  private final Repeated loop;
  private volatile long last = Long.MIN_VALUE;

  /**
   * @param run whose rows
   * @param flag of the same server
   * @param promised every row that has to be at a server which takes writes now; asked before the
   *     server is
   */
  public RowAudit(Look look, long run, Probe flag, Supplier<List<Ack>> promised) {
    this.look = look;
    this.run = run;
    this.flag = flag;
    this.promised = promised;
    this.loop = new Repeated("audit-" + look.server(), Duration.ofMillis(20), this::once);
  }

  /** Rows that were missing at one of the looks. */
  public Set<Row> missing() {
    return Set.copyOf(missing);
  }

  /** A whole look began after {@code instant} (monotonic). */
  public boolean lookedSince(long instant) {
    return last != Long.MIN_VALUE && last - instant >= 0;
  }

  /** Counts only if the server took writes before and after it was asked. */
  private void once() {
    long began = System.nanoTime();
    if (!flag.accepting() || (last != Long.MIN_VALUE && began - last < PERIOD_NANOS)) {
      return;
    }
    List<Ack> before = promised.get();
    Optional<Set<Row>> rows = look.rowsWhereWritable(run);
    if (rows.isPresent()) {
      Judge.lost(before, rows.get()).forEach(ack -> missing.add(ack.row()));
      last = began;
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
