package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerFacts.Commits;
import dev.mpp.core.model.ServerFacts.Vitals;
import dev.mpp.node.mysql.sql.CommitStates;
import dev.mpp.node.mysql.sql.LinkException;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reads the newest heartbeat in the server's data where there are any, and now and then how many
 * connections are open, apart from the poll: a table that somebody locks must not fail the node.
 * What it reads is as old as the interval of heartbeats.
 */
final class ServerStats implements AutoCloseable {
  /** Counting adds up every session of the server. */
  private static final long COUNT_EVERY = Duration.ofSeconds(5).toNanos();

  /** Intervals of heartbeats after which a heartbeat that was read says nothing any more. */
  private static final int OLD = 5;

  private static final String COUNT =
      "SELECT @@global.max_connections AS most;SHOW GLOBAL STATUS LIKE 'Threads_connected'";

  /** Of MySQL a second is the shortest wait for a table's lock that there is. */
  private static final String NEWEST =
      """
      %s CAST(UNIX_TIMESTAMP(at) * 1000000 AS UNSIGNED) AS beat
      FROM mpp.canary WHERE service = ?\
      """;

  private final ServerLinks s;
  private final BooleanSupplier up;
  private final Supplier<Commits> commits;
  private final Thread thread;
  private volatile Look last;
  private volatile boolean closed;
  private long countedAt;

  private record Look(Vitals read, long at) {}

  ServerStats(ServerLinks s, BooleanSupplier up, Supplier<Commits> commits) {
    this.s = s;
    this.up = up;
    this.commits = commits;
    this.countedAt = s.clock.getAsLong() - COUNT_EVERY;
    this.last = new Look(Vitals.NONE, s.clock.getAsLong());
    this.thread = Thread.ofVirtual().name(s.options.threadName("vitals")).unstarted(this::run);
  }

  void start() {
    if (!s.options.heartbeat().isZero()) {
      thread.start();
    }
  }

  /** As far as they are known. Never blocks. */
  Vitals read() {
    Look look = last;
    boolean old = s.clock.getAsLong() - look.at() > OLD * s.options.heartbeat().toNanos();
    // The age of what was read is no lag of the server.
    Vitals v = old ? without(look.read()) : look.read();
    Commits c = commits.get();
    return c.equals(Commits.NONE) ? v : v.with(c);
  }

  private void run() {
    while (!closed) {
      LockSupport.parkNanos(this, s.options.heartbeat().toNanos());
      // What a commit of ours hangs in would keep us waiting, too.
      boolean hangs = commits.get().outcome() == Commits.Outcome.STALLED;
      if (up.getAsBoolean() && ServerLinks.idle(s.admin) && !hangs) {
        look();
      }
    }
  }

  private void look() {
    long now = s.clock.getAsLong();
    boolean count = now - countedAt >= COUNT_EVERY;
    try {
      last = new Look(s.briefly(s.admin, c -> look(c, count)), now);
      countedAt = count ? now : countedAt;
    } catch (LinkException e) {
      last = new Look(without(last.read()), now);
    }
  }

  /** How many connections there are, and no heartbeat. */
  private static Vitals without(Vitals read) {
    return new Vitals(read.connections(), read.connectionLimit(), 0, Commits.NONE);
  }

  private Vitals look(Connection c, boolean count) throws SQLException {
    int open = last.read().connections();
    int most = last.read().connectionLimit();
    if (count) {
      List<List<Map<String, String>>> results = Rows.query(c, COUNT);
      open = (int) Rows.number(results.getLast().getFirst(), "Value");
      most = (int) Rows.number(Rows.first(results), "most");
    }
    try {
      String newest =
          NEWEST.formatted(
              s.dialect()
                  .either(
                      "SET STATEMENT lock_wait_timeout = 0 FOR SELECT",
                      "SELECT /*+ SET_VAR(lock_wait_timeout = 1) */"));
      long beat = Rows.number(Rows.row(c, newest, s.options.service()), "beat");
      return new Vitals(open, most, beat, Commits.NONE);
    } catch (SQLException e) {
      LinkException known = LinkException.of(e);
      if (known.kind() != LinkException.Kind.SQL) {
        throw e;
      }
      String lacking = CommitStates.lacking(known);
      return new Vitals(open, most, 0, new Commits(Commits.Outcome.UNKNOWN, 0, lacking));
    }
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
