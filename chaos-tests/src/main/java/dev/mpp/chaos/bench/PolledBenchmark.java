package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Repeated;
import dev.mpp.chaos.process.Sql;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.NodePoller;
import dev.mpp.node.poll.PollClock;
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
 * What being watched costs a server: its own processor time, sessions (its process list), logins
 * and statements (its status counters), with nobody there, polled as a standby and polled as the
 * ACTIVE, which has heartbeats and the dead-man's lock, too. Nothing else uses the server.
 */
final class PolledBenchmark {
  private static final String SERVICE = "bench.example.com";

  /** Sessions in reserve are opened after the first polls. */
  private static final Duration WARM = Duration.ofSeconds(6);

  private final Duration window;
  private final LongAdder answered = new LongAdder();
  private final List<ObjectNode> rows = new ArrayList<>();

  /** Counters of the server at one instant. */
  private record Reading(long at, double processor, long logins, long statements, long polls) {}

  PolledBenchmark(Duration window) {
    this.window = window;
  }

  /**
   * A row for each measurement; the first is the server alone.
   *
   * @param base a folder with a server; empty: the installed MariaDB
   */
  List<ObjectNode> run(Optional<Path> base) throws IOException, SQLException {
    try (BenchServer bench = new BenchServer(base, 1)) {
      measure(bench, "unwatched", 0, Duration.ZERO);
      for (boolean active : List.of(false, true)) {
        watched(bench, active, 1_000);
        watched(bench, active, 200);
      }
      return rows;
    }
  }

  /**
   * @param millis between two polls
   */
  private void watched(BenchServer bench, boolean active, int millis) throws SQLException {
    ServerOptions options = bench.options(BenchServer.HOST, SERVICE, Duration.ofMillis(700));
    try (MySqlServer managed = MySqlServers.open(options.withHeartbeat(Duration.ofSeconds(2)));
        NodePoller poller =
            new NodePoller(
                new ServiceName(SERVICE),
                managed,
                Duration.ofMillis(millis),
                Duration.ZERO,
                PollClock.system(),
                new SplittableRandom(1),
                event -> answered.add(event instanceof SiteEvent.NodeAnswered ? 1 : 0))) {
      long enough = answered.sum() + 5;
      poller.start();
      Deadline.require(
          Duration.ofMinutes(2),
          () -> answered.sum() >= enough,
          "the server does not answer polls");
      if (active) {
        BenchServer.open(managed, SERVICE, () -> permit(managed, 20));
      }
      // As the holder of a lease does: permitted for 6 s, twice a second.
      Runnable renew = active ? () -> permit(managed, 6) : () -> {};
      try (Repeated _ = new Repeated("renewals", Duration.ofMillis(500), renew)) {
        measure(bench, active ? "active" : "standby", millis, WARM);
      } finally {
        managed.dropDeadMan();
        var end = new ServerCommand.Fence("end of a measurement", false);
        MySqlServer.Done unused = managed.perform(end, Duration.ofSeconds(10));
      }
    }
  }

  private static void permit(MySqlServer managed, int seconds) {
    managed.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(seconds).toNanos());
  }

  /** Connections are those of MPP's account at the end; logins and statements everybody's. */
  private void measure(BenchServer bench, String role, int interval, Duration warm)
      throws SQLException {
    ObjectNode row = bench.row("polled").put("role", role).put("interval", interval);
    rows.add(row);
    try (Connection judge = bench.server.root()) {
      Deadline.pause(warm);
      Reading a = read(bench, judge);
      Deadline.pause(window);
      Reading b = read(bench, judge);
      double seconds = (b.at - a.at) / 1e9;
      double percent = (b.processor - a.processor) / seconds * 100;
      row.put("percentOfOneCore", percent);
      row.put("added", percent - rows.getFirst().path("percentOfOneCore").asDouble());
      String sessions = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'mpp'";
      row.put("connections", number(judge, sessions)).put("logins", b.logins - a.logins);
      row.put("statementsASecond", (b.statements - a.statements) / seconds);
      row.put("pollsASecond", (b.polls - a.polls) / seconds);
      System.out.printf("%s at %d ms: %.2f %% of a core%n", role, interval, percent);
    }
  }

  private Reading read(BenchServer bench, Connection judge) throws SQLException {
    return new Reading(
        System.nanoTime(),
        bench.server.running().orElseThrow().processorSeconds(),
        number(judge, "SHOW GLOBAL STATUS LIKE 'Connections'"),
        number(judge, "SHOW GLOBAL STATUS LIKE 'Questions'"),
        answered.sum());
  }

  private static long number(Connection judge, String query) throws SQLException {
    return Long.parseLong(Sql.ask(judge, query).orElseThrow());
  }
}
