package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.server.MySqlServers;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Measures how long clients can still write after a fence starts, under heavy write load and with
 * all known fence blockers at once. Results come from the writers' log, the binary log and the
 * table, not from the fence's own report.
 *
 * <p>In every other run an administrator requests the global read lock as the fence starts. On
 * servers with {@code super_read_only}, one writer in ten is an administrator. Each instance
 * performs one run.
 */
final class FenceBenchmark {
  /**
   * The target for the 99th percentile of the time from fence start to the last acknowledged
   * commit.
   */
  private static final long TARGET_MILLIS = 300;

  private static final Duration FENCE_TIMEOUT = Duration.ofMillis(1500);
  private static final Duration POST_FENCE_OBSERVATION = Duration.ofMillis(500);
  private static final Duration SETUP_TIMEOUT = Duration.ofSeconds(60);

  /** Generates row values that are unique across runs. */
  private static final AtomicLong NEXT_ROW_VALUE = new AtomicLong(1);

  private final BenchServer bench;
  private final DatabaseServer server;
  private final List<Thread> writers = new ArrayList<>();
  private final Queue<AcknowledgedWrite> acks = new ConcurrentLinkedQueue<>();
  private final List<Connection> blockers = new ArrayList<>();

  /** Writers that have ten rows acknowledged. */
  private final AtomicInteger warmedUpWriters = new AtomicInteger();

  private volatile boolean stop;

  /**
   * The result of one run. Component names are JSON keys, and times are milliseconds since the
   * fence started.
   *
   * @param fenced when the read-only flag was read back
   * @param lastAcknowledged the last acknowledgement in the writers' log
   * @param lastSent the latest send time of an acknowledged row
   * @param late the number of acknowledgements received after {@code fenced}
   * @param sentAfter acknowledged rows sent after {@code fenced}; must be 0
   * @param committedAfter whether the binary log advanced after the fence returned
   * @param missing acknowledged rows that are not in the table
   */
  record Run(
      String outcome,
      double fenced,
      double lastAcknowledged,
      double lastSent,
      long late,
      long sentAfter,
      boolean committedAfter,
      long missing,
      long acknowledged,
      boolean globalReadLock,
      String detail) {
    /**
     * Returns whether the fence succeeded, nothing was committed after it, and no acknowledged row
     * is missing.
     */
    boolean sound() {
      return outcome.equals("FENCED") && sentAfter == 0 && !committedAfter && missing == 0;
    }
  }

  private FenceBenchmark(BenchServer bench) {
    this.bench = bench;
    this.server = bench.server;
  }

  /**
   * Returns a summary of all runs, with the individual runs under {@code each}.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  static ObjectNode run(Optional<Path> serverHome, int count, int writers)
      throws IOException, SQLException {
    try (BenchServer bench = new BenchServer(serverHome, 1, "innodb_lock_wait_timeout=50");
        MySqlServer managed =
            MySqlServers.open(bench.options(BenchServer.HOST, "bench", Duration.ofSeconds(1)))) {
      // Open the sessions and let the JIT compile the fencing code, as in a long-running process.
      for (int i = 0; i < 10; i++) {
        Waits.require(
            SETUP_TIMEOUT, () -> warmUp(managed), "the server cannot be fenced even when idle");
      }
      List<Run> runs = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        Run run = new FenceBenchmark(bench).runOnce(managed, writers, i % 2 == 1);
        System.out.printf(
            "fence %d/%d: %s%s%n", i + 1, count, run.sound() ? "" : "NOT SOUND: ", run);
        runs.add(run);
      }
      return summary(bench.newResultRow("fence").put("runs", count).put("writers", writers), runs);
    }
  }

  /** Polls and fences the server once, and returns whether the fence succeeded. */
  private static boolean warmUp(MySqlServer managed) {
    MySqlServer.PollResult unused = managed.poll();
    CommandResult done = managed.execute(new ServerCommand.Fence("warm-up", false), FENCE_TIMEOUT);
    return done.outcome() == CommandResult.Outcome.FENCED;
  }

  /**
   * Adds the runs' latency percentiles, safety counters and overall verdict to the row, and returns
   * that row.
   */
  private static ObjectNode summary(ObjectNode row, List<Run> runs) {
    List<Double> last = runs.stream().map(Run::lastAcknowledged).toList();
    List<Double> fenced = runs.stream().map(Run::fenced).toList();
    row.put("unit", "ms after the start of the fence");
    row.put("lastAcknowledgedMedian", BenchMain.percentile(last, 0.5));
    row.put("lastAcknowledged99", BenchMain.percentile(last, 0.99));
    row.put("fencedMedian", BenchMain.percentile(fenced, 0.5));
    row.put("fenced99", BenchMain.percentile(fenced, 0.99));
    row.put("notFenced", runs.stream().filter(run -> !run.outcome.equals("FENCED")).count());
    row.put("sentAfterFenced", runs.stream().mapToLong(Run::sentAfter).sum());
    row.put("committedAfterFenced", runs.stream().filter(Run::committedAfter).count());
    row.put("missing", runs.stream().mapToLong(Run::missing).sum());
    boolean inTime = BenchMain.percentile(last, 0.99) <= TARGET_MILLIS;
    row.put("passed", inTime && runs.stream().allMatch(Run::sound));
    runs.forEach(row.putArray("each")::addPOJO);
    return row;
  }

  /**
   * Promotes the server, puts it under write load and measures one fence.
   *
   * @param count the number of writer threads
   * @param readLock whether {@code FLUSH TABLES WITH READ LOCK} is issued before the fence
   */
  private Run runOnce(MySqlServer managed, int count, boolean readLock) throws SQLException {
    BenchServer.promote(
        managed,
        "bench",
        () -> {
          MySqlServer.PollResult unused = managed.poll();
          managed.holdDeadManUntil(System.nanoTime() + Duration.ofMinutes(5).toNanos());
        });
    long startNanos;
    CommandResult fence;
    boolean committed;
    try {
      int administrators = server.flavor().pick(0, count / 10);
      for (int i = 0; i < count; i++) {
        boolean administrator = i < administrators;
        writers.add(Thread.ofPlatform().daemon().start(() -> writeUntilStopped(administrator)));
      }
      Waits.require(
          SETUP_TIMEOUT, () -> warmedUpWriters.get() == count, "the writers did not start writing");
      startBlockers();
      if (readLock) { // The lock waits for running statements and blocks all new writes.
        runInBackground(server.connectAsRoot(), "FLUSH TABLES WITH READ LOCK");
      }
      startNanos = System.nanoTime();
      fence = managed.execute(new ServerCommand.Fence("benchmark", false), FENCE_TIMEOUT);
      String position = server.run(server.flavor().binlogStateSql());
      Waits.pause(POST_FENCE_OBSERVATION);
      committed = !server.run(server.flavor().binlogStateSql()).equals(position);
    } finally {
      // A blocked session would not notice a graceful close.
      blockers.forEach(ClientLogin::abort);
      stop = true;
      writers.forEach(writer -> UncheckedIo.tryRun(() -> writer.join(Duration.ofSeconds(70))));
    }
    long fencedNanos = startNanos + fence.elapsedMicros() * 1000;
    Set<RowKey> present =
        server.rows("SELECT v FROM app.t").stream()
            .map(row -> new RowKey(0, Long.parseLong(row.getFirst())))
            .collect(Collectors.toSet());
    return new Run(
        fence.outcome().name(),
        fence.elapsedMicros() / 1e3,
        (acks.stream().mapToLong(AcknowledgedWrite::doneNanos).max().orElse(startNanos)
                - startNanos)
            / 1e6,
        (acks.stream().mapToLong(AcknowledgedWrite::sentNanos).max().orElse(startNanos)
                - startNanos)
            / 1e6,
        acks.stream().filter(ack -> ack.doneNanos() - fencedNanos > 0).count(),
        acks.stream().filter(ack -> ack.sentNanos() - fencedNanos > 0).count(),
        committed,
        HistoryChecker.findLostWrites(List.copyOf(acks), present).size(),
        acks.size(),
        readLock,
        fence.detail());
  }

  /**
   * Inserts rows as fast as possible, and reconnects immediately after an error.
   *
   * @param administrator whether to connect as root instead of as the application
   */
  private void writeUntilStopped(boolean administrator) {
    for (int rows = 0; !stop; ) {
      try (Connection c = administrator ? server.connectAsRoot() : bench.openClient();
          PreparedStatement insert = c.prepareStatement("INSERT INTO app.t (v) VALUES (?)")) {
        while (!stop) {
          RowKey row = new RowKey(0, NEXT_ROW_VALUE.getAndIncrement());
          insert.setLong(1, row.seq());
          long sentNanos = System.nanoTime();
          insert.executeUpdate();
          acks.add(new AcknowledgedWrite(row, BenchServer.HOST, sentNanos, System.nanoTime()));
          warmedUpWriters.addAndGet(++rows == 10 ? 1 : 0);
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  /**
   * Starts every kind of session that delays setting read_only while others keep writing: an idle
   * transaction with locks, LOCK TABLES WRITE, an XA transaction, a lock waiter, SELECT … FOR
   * UPDATE, a long UPDATE, a long CREATE TABLE and a waiting ALTER TABLE.
   */
  private void startBlockers() throws SQLException {
    server.run("DROP TABLE IF EXISTS app.made");
    holdLocks("SET autocommit = 0;\nUPDATE app.locks SET v = v + 1 WHERE id = 1");
    holdLocks("LOCK TABLES app.other WRITE");
    holdLocks("XA START 'open';\nUPDATE app.locks SET v = v + 1 WHERE id = 3;\nXA END 'open'");
    startBlockingStatement("UPDATE app.locks SET v = v + 1 WHERE id = 1");
    startBlockingStatement("SELECT * FROM app.locks WHERE id = 1 FOR UPDATE");
    startBlockingStatement("UPDATE app.locks SET v = v + SLEEP(30) WHERE id = 2");
    startBlockingStatement("CREATE TABLE app.made AS SELECT SLEEP(30) AS v");
    startBlockingStatement("ALTER TABLE app.locks COMMENT = 'changed'");
  }

  /** Runs the SQL in a new session and leaves the session open so that it keeps its locks. */
  private void holdLocks(String sql) throws SQLException {
    blockers.add(bench.openClient());
    SqlScripts.run(blockers.getLast(), sql);
  }

  /** Starts a statement and waits until it appears in the process list. */
  private void startBlockingStatement(String sql) throws SQLException {
    runInBackground(bench.openClient(), sql);
    String processListQuery =
        "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'app' AND INFO = '%s'"
            .formatted(sql.replace("'", "''"));
    Waits.require(
        Duration.ofSeconds(30),
        () -> server.queryValue(processListQuery).isPresent(),
        "the statement is not running: " + sql);
  }

  /** Starts a statement that runs until the fence kills it. */
  private void runInBackground(Connection session, String sql) {
    blockers.add(session);
    UncheckedIo.runInBackground(() -> SqlScripts.run(session, sql));
  }
}
