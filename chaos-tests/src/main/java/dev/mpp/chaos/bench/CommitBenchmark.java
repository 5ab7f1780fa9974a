package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Forwarder;
import dev.mpp.chaos.process.Reachable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * How long one client waits for a commit, by who follows the ACTIVE server and who acknowledges.
 * The servers are real, and wired as MPP wires them; MPP itself is not in the way of a commit. The
 * line to another site is a proxy that delays. Their data is in memory: no disk is in the figures.
 */
record CommitBenchmark(BenchServer active, List<BenchServer> replicas) {
  private static final List<Integer> ROUND_TRIPS = List.of(0, 10, 50);
  private static final int COMMITS = 41;

  /** Whom a replica follows: the ACTIVE at its own site or at another, or the first replica. */
  private enum Way {
    NEAR,
    FAR,
    CHAINED
  }

  /**
   * @param acknowledged by the first of the replicas
   */
  private record Topology(String name, boolean acknowledged, List<Way> replicas) {}

  private static final List<Topology> TOPOLOGIES =
      List.of(
          new Topology("nobody", false, List.of(Way.FAR)),
          new Topology("the same site", true, List.of(Way.NEAR, Way.FAR)),
          new Topology("the other site, 2 x 1", true, List.of(Way.FAR)),
          new Topology("the other site, 2 x 2", true, List.of(Way.FAR, Way.NEAR, Way.CHAINED)),
          new Topology("another site, 3 x 1", true, List.of(Way.FAR, Way.FAR)));

  /**
   * A line for each topology: milliseconds at each round trip, the median of the runs' medians.
   *
   * @param base a folder with a server; empty: the installed MariaDB
   */
  static List<ObjectNode> run(Optional<Path> base, int runs) throws IOException, SQLException {
    try (BenchServer active = new BenchServer(base, 1).unprepared();
        BenchServer two = new BenchServer(base, 2).unprepared();
        BenchServer three = new BenchServer(base, 3).unprepared();
        BenchServer four = new BenchServer(base, 4).unprepared()) {
      active.server.run("SET GLOBAL read_only = 0");
      CommitBenchmark bench = new CommitBenchmark(active, List.of(two, three, four));
      List<ObjectNode> lines = new ArrayList<>();
      for (Topology topology : TOPOLOGIES) {
        ObjectNode line = active.row("commits").put("acknowledgedBy", topology.name());
        for (int millis : ROUND_TRIPS) {
          line.put("msAtRoundTrip" + millis, bench.measure(topology, millis, runs));
        }
        lines.add(line);
      }
      return lines;
    }
  }

  private double measure(Topology topology, int millis, int runs) throws IOException, SQLException {
    ServerSocket far = Reachable.listen(BenchServer.HOST, 0, 50);
    var to = Optional.of(new InetSocketAddress(far.getInetAddress(), active.port));
    try (Forwarder _ = new Forwarder(far, () -> to, Duration.ofMillis(millis).dividedBy(2));
        Connection client = active.client();
        Statement statement = client.createStatement()) {
      wire(topology, far.getLocalPort());
      List<Double> medians = new ArrayList<>();
      for (int run = 0; run < runs; run++) {
        List<Double> times = new ArrayList<>();
        for (int i = 0; i < COMMITS; i++) {
          long sent = System.nanoTime();
          statement.executeUpdate("INSERT INTO app.t (v) VALUES (" + sent + ")");
          times.add((System.nanoTime() - sent) / 1e6);
        }
        medians.add(BenchMain.percentile(times, 0.5));
      }
      replicas.forEach(replica -> replica.server.run(active.server.family().spell("STOP SLAVE")));
      return BenchMain.percentile(medians, 0.5);
    }
  }

  /** Returns when every replica has caught up. */
  private void wire(Topology topology, int far) {
    Family family = active.server.family();
    String set = "SET GLOBAL rpl_semi_sync_%s_enabled = %b;\n";
    active.server.run(family.spell(set.formatted("master", topology.acknowledged())));
    String reached = family.reached(active.server.ask(family.position()).orElseThrow());
    for (int i = 0; i < topology.replicas().size(); i++) {
      Way way = topology.replicas().get(i);
      BenchServer source = way == Way.CHAINED ? replicas.getFirst() : active;
      DatabaseServer replica = replicas.get(i).server;
      int port = way == Way.FAR ? far : source.port;
      replica.run(family.spell(set.formatted("slave", topology.acknowledged() && i == 0)));
      replica.run(family.follow(BenchServer.HOST, port, source.folder.secret("repl")));
      replica.run(family.spell("START SLAVE"));
      BooleanSupplier follows =
          () ->
              replica.replication("Slave_IO_Running").equals(Optional.of("Yes"))
                  && replica.says(reached, "0");
      Deadline.require(
          Duration.ofMinutes(1), follows, "a replica did not catch up within a minute");
    }
  }
}
