package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.Waits;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.poll.ServerPollTask;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the CPU time, sessions, logins and statements that MPP costs an otherwise idle server.
 * Compares no polling, polling as a standby, and polling as the ACTIVE server, which adds
 * heartbeats and the dead-man lock.
 */
final class ServerOverheadBenchmark {
  private static final String SERVICE = "bench.example.com";

  /** Spare sessions are opened only after the first polls. */
  private static final Duration WARM_UP = Duration.ofSeconds(6);

  private final Duration window;
  private final LongAdder answered = new LongAdder();
  private final List<ObjectNode> rows = new ArrayList<>();

  /** Counters of the server at one instant. */
  private record Reading(
      long atNanos, double cpuSeconds, long logins, long statements, long polls) {}

  ServerOverheadBenchmark(Duration window) {
    this.window = window;
  }

  /**
   * Returns one row per measurement, starting with the unpolled baseline.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  List<ObjectNode> run(Optional<Path> serverHome) throws IOException, SQLException {
    try (BenchServer bench = new BenchServer(serverHome, 1)) {
      measure(bench, "unwatched", 0, Duration.ZERO);
      for (boolean active : List.of(false, true)) {
        measureWhilePolled(bench, active, 1_000);
        measureWhilePolled(bench, active, 200);
      }
      return rows;
    }
  }

  /**
   * Measures the load that MPP's polling puts on the server.
   *
   * @param active whether to also promote the server and keep renewing its dead-man lock
   */
  private void measureWhilePolled(BenchServer bench, boolean active, int pollIntervalMillis)
      throws SQLException {
    ServerOptions options = bench.options(BenchServer.HOST, SERVICE, Duration.ofMillis(700));
    try (MySqlServer managed = MySqlServers.open(options.withHeartbeat(Duration.ofSeconds(2)));
        ServerPollTask poller =
            new ServerPollTask(
                new ServiceName(SERVICE),
                managed,
                Duration.ofMillis(pollIntervalMillis),
                Duration.ZERO,
                PollClock.system(),
                new SplittableRandom(1),
                event -> answered.add(event instanceof SiteEvent.PollSucceeded ? 1 : 0))) {
      long targetPolls = answered.sum() + 5;
      poller.start();
      Waits.require(
          Duration.ofMinutes(2),
          () -> answered.sum() >= targetPolls,
          "the server does not answer polls");
      if (active) {
        BenchServer.promote(managed, SERVICE, () -> renewDeadManLock(managed, 20));
      }
      // Like a lease holder, extend the lock by 6 s twice a second.
      Runnable renew = active ? () -> renewDeadManLock(managed, 6) : () -> {};
      try (RepeatingTask _ = new RepeatingTask("renewals", Duration.ofMillis(500), renew)) {
        measure(bench, active ? "active" : "standby", pollIntervalMillis, WARM_UP);
      } finally {
        managed.releaseDeadManLock();
        var fence = new ServerCommand.Fence("end of a measurement", false);
        MySqlServer.CommandResult unused = managed.execute(fence, Duration.ofSeconds(10));
      }
    }
  }

  private static void renewDeadManLock(MySqlServer managed, int seconds) {
    managed.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(seconds).toNanos());
  }

  /**
   * Adds a result row. Connections are those of MPP's account at the end; logins and statements are
   * server-wide.
   */
  private void measure(BenchServer bench, String role, int pollIntervalMillis, Duration warmUp)
      throws SQLException {
    ObjectNode row =
        bench.newResultRow("polled").put("role", role).put("interval", pollIntervalMillis);
    rows.add(row);
    try (Connection admin = bench.server.connectAsRoot()) {
      Waits.pause(warmUp);
      Reading before = read(bench, admin);
      Waits.pause(window);
      Reading after = read(bench, admin);
      double seconds = (after.atNanos - before.atNanos) / 1e9;
      double percent = (after.cpuSeconds - before.cpuSeconds) / seconds * 100;
      row.put("percentOfOneCore", percent);
      row.put("added", percent - rows.getFirst().path("percentOfOneCore").asDouble());
      String sessions = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'mpp'";
      row.put("connections", queryLong(admin, sessions))
          .put("logins", after.logins - before.logins);
      row.put("statementsASecond", (after.statements - before.statements) / seconds);
      row.put("pollsASecond", (after.polls - before.polls) / seconds);
      System.out.printf("%s at %d ms: %.2f %% of a core%n", role, pollIntervalMillis, percent);
    }
  }

  /** Samples the server's cumulative CPU time, connections, statements and successful polls. */
  private Reading read(BenchServer bench, Connection admin) throws SQLException {
    return new Reading(
        System.nanoTime(),
        bench.server.running().orElseThrow().cpuSeconds(),
        queryLong(admin, "SHOW GLOBAL STATUS LIKE 'Connections'"),
        queryLong(admin, "SHOW GLOBAL STATUS LIKE 'Questions'"),
        answered.sum());
  }

  private static long queryLong(Connection admin, String query) throws SQLException {
    return Long.parseLong(SqlScripts.queryValue(admin, query).orElseThrow());
  }
}
