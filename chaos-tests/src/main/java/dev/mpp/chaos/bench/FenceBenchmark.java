package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Sql;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.Done;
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
 * How long a fence lets clients write: hard writers and everything that holds up a fence at once,
 * many times. The judges are the writers' own log and the server's binary log and table afterwards,
 * not the fence.
 *
 * <p>In every other run an administrator asks for the global read lock at the instant the fence
 * starts. Where the flag stops administrators, one writer in ten is one. An object is one run.
 */
final class FenceBenchmark {
  /** The target: the 99th percentile of last acknowledgement less start of the fence. */
  private static final long TARGET_MILLIS = 300;

  private static final Duration BUDGET = Duration.ofMillis(1500);
  private static final Duration AFTER = Duration.ofMillis(500);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Values of the rows of all runs. */
  private static final AtomicLong NEXT = new AtomicLong(1);

  private final BenchServer bench;
  private final DatabaseServer server;
  private final List<Thread> writers = new ArrayList<>();
  private final Queue<Ack> log = new ConcurrentLinkedQueue<>();
  private final List<Connection> blockers = new ArrayList<>();

  /** Writers that have ten rows acknowledged. */
  private final AtomicInteger hard = new AtomicInteger();

  private volatile boolean stop;

  /**
   * One run. Times in milliseconds from the start of the fence.
   *
   * @param fenced when the flag was read back
   * @param lastAcknowledged by the writers' log
   * @param lastSent when that row, or a later one that was acknowledged, was sent
   * @param late acknowledgements that a client read after {@code fenced}, of rows sent before
   * @param sentAfter rows that were sent after {@code fenced} and acknowledged: none may be
   * @param committedAfter whether the binary log went on after the fence returned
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
    boolean sound() {
      return outcome.equals("FENCED") && sentAfter == 0 && !committedAfter && missing == 0;
    }
  }

  private FenceBenchmark(BenchServer bench) {
    this.bench = bench;
    this.server = bench.server;
  }

  /**
   * What the runs have in common, and {@code each} of them.
   *
   * @param base a folder with a server; empty: the installed MariaDB
   */
  static ObjectNode run(Optional<Path> base, int count, int writers)
      throws IOException, SQLException {
    try (BenchServer bench = new BenchServer(base, 1, "innodb_lock_wait_timeout=50");
        MySqlServer managed =
            MySqlServers.open(bench.options(BenchServer.HOST, "bench", Duration.ofSeconds(1)))) {
      // Until the sessions are open and what fences is compiled, as in a process that runs for
      // long.
      for (int i = 0; i < 10; i++) {
        Deadline.require(
            PATIENCE, () -> warmUp(managed), "the server cannot even be fenced when nobody writes");
      }
      List<Run> runs = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        Run run = new FenceBenchmark(bench).once(managed, writers, i % 2 == 1);
        System.out.printf(
            "fence %d/%d: %s%s%n", i + 1, count, run.sound() ? "" : "NOT SOUND: ", run);
        runs.add(run);
      }
      return summary(bench.row("fence").put("runs", count).put("writers", writers), runs);
    }
  }

  private static boolean warmUp(MySqlServer managed) {
    MySqlServer.Poll unused = managed.poll();
    Done done = managed.perform(new ServerCommand.Fence("warm-up", false), BUDGET);
    return done.outcome() == Done.Outcome.FENCED;
  }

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

  private Run once(MySqlServer managed, int count, boolean readLock) throws SQLException {
    BenchServer.open(
        managed,
        "bench",
        () -> {
          MySqlServer.Poll unused = managed.poll();
          managed.holdDeadManUntil(System.nanoTime() + Duration.ofMinutes(5).toNanos());
        });
    long start;
    Done fence;
    boolean committed;
    try {
      int administrators = server.family().pick(0, count / 10);
      for (int i = 0; i < count; i++) {
        boolean administrator = i < administrators;
        writers.add(Thread.ofPlatform().daemon().start(() -> write(administrator)));
      }
      Deadline.require(PATIENCE, () -> hard.get() == count, "the writers did not get to write");
      block();
      if (readLock) { // it waits for what runs, and holds up every new write
        begin(server.root(), "FLUSH TABLES WITH READ LOCK");
      }
      start = System.nanoTime();
      fence = managed.perform(new ServerCommand.Fence("benchmark", false), BUDGET);
      String position = server.run(server.family().binlogState());
      Deadline.pause(AFTER);
      committed = !server.run(server.family().binlogState()).equals(position);
    } finally {
      blockers.forEach(Login::abandon); // one that waits does not notice a polite end
      stop = true;
      writers.forEach(writer -> Io.quietly(() -> writer.join(Duration.ofSeconds(70))));
    }
    long fenced = start + fence.micros() * 1000;
    Set<Row> present =
        server.rows("SELECT v FROM app.t").stream()
            .map(row -> new Row(0, Long.parseLong(row.getFirst())))
            .collect(Collectors.toSet());
    return new Run(
        fence.outcome().name(),
        fence.micros() / 1e3,
        (log.stream().mapToLong(Ack::done).max().orElse(start) - start) / 1e6,
        (log.stream().mapToLong(Ack::sent).max().orElse(start) - start) / 1e6,
        log.stream().filter(ack -> ack.done() - fenced > 0).count(),
        log.stream().filter(ack -> ack.sent() - fenced > 0).count(),
        committed,
        Judge.lost(List.copyOf(log), present).size(),
        log.size(),
        readLock,
        fence.detail());
  }

  /** One row after the other as fast as it can; it comes back at once when it is cut off. */
  private void write(boolean administrator) {
    for (int rows = 0; !stop; ) {
      try (Connection c = administrator ? server.root() : bench.client();
          PreparedStatement insert = c.prepareStatement("INSERT INTO app.t (v) VALUES (?)")) {
        while (!stop) {
          Row row = new Row(0, NEXT.getAndIncrement());
          insert.setLong(1, row.seq());
          long sent = System.nanoTime();
          insert.executeUpdate();
          log.add(new Ack(row, BenchServer.HOST, sent, System.nanoTime()));
          hard.addAndGet(++rows == 10 ? 1 : 0);
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  /**
   * Everything that holds up a server's flag and lets others write, at the same time: an idle
   * transaction with locks, LOCK TABLES WRITE, an XA transaction, a lock waiter, SELECT … FOR
   * UPDATE, a long UPDATE, a long CREATE TABLE, an ALTER TABLE that waits.
   */
  private void block() throws SQLException {
    server.run("DROP TABLE IF EXISTS app.made");
    hold("SET autocommit = 0;\nUPDATE app.locks SET v = v + 1 WHERE id = 1");
    hold("LOCK TABLES app.other WRITE");
    hold("XA START 'open';\nUPDATE app.locks SET v = v + 1 WHERE id = 3;\nXA END 'open'");
    hang("UPDATE app.locks SET v = v + 1 WHERE id = 1");
    hang("SELECT * FROM app.locks WHERE id = 1 FOR UPDATE");
    hang("UPDATE app.locks SET v = v + SLEEP(30) WHERE id = 2");
    hang("CREATE TABLE app.made AS SELECT SLEEP(30) AS v");
    hang("ALTER TABLE app.locks COMMENT = 'changed'");
  }

  private void hold(String sql) throws SQLException {
    blockers.add(bench.client());
    Sql.run(blockers.getLast(), sql);
  }

  /** Returns when the server shows that it runs. */
  private void hang(String sql) throws SQLException {
    begin(bench.client(), sql);
    String shown =
        "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'app' AND INFO = '%s'"
            .formatted(sql.replace("'", "''"));
    Deadline.require(
        Duration.ofSeconds(30), () -> server.ask(shown).isPresent(), "does not run: " + sql);
  }

  /** It goes on until the fence kills it. */
  private void begin(Connection session, String sql) {
    blockers.add(session);
    Io.aside(() -> Sql.run(session, sql));
  }
}
