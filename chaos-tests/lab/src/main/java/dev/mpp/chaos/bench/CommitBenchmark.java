package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.chaos.process.Waits;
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
 * Measures one client's commit latency for several replication and semi-sync topologies. The
 * servers are real and configured as MPP configures them; MPP itself is not in the commit path. A
 * delaying proxy simulates the WAN. Data is in memory, so disk latency is excluded.
 */
record CommitBenchmark(BenchServer active, List<BenchServer> replicas) {
  private static final List<Integer> ROUND_TRIP_MILLIS = List.of(0, 10, 50);
  private static final int COMMITS = 41;

  /**
   * A replica's source: the ACTIVE server at the same site, the ACTIVE server across the WAN, or
   * the first replica.
   */
  private enum SourceLink {
    NEAR,
    FAR,
    CHAINED
  }

  /**
   * A topology to measure.
   *
   * @param semiSync whether the first replica sends ACKs
   */
  private record Topology(String name, boolean semiSync, List<SourceLink> replicas) {}

  private static final List<Topology> TOPOLOGIES =
      List.of(
          new Topology("none", false, List.of(SourceLink.FAR)),
          new Topology("the same site", true, List.of(SourceLink.NEAR, SourceLink.FAR)),
          new Topology("the other site, 2 x 1", true, List.of(SourceLink.FAR)),
          new Topology(
              "the other site, 2 x 2",
              true,
              List.of(SourceLink.FAR, SourceLink.NEAR, SourceLink.CHAINED)),
          new Topology("another site, 3 x 1", true, List.of(SourceLink.FAR, SourceLink.FAR)));

  /**
   * Returns one row per topology, with the median of the runs' median latencies in milliseconds for
   * each round-trip time.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  static List<ObjectNode> run(Optional<Path> serverHome, int runs)
      throws IOException, SQLException {
    try (BenchServer active = new BenchServer(serverHome, 1).withoutMppSchema();
        BenchServer replica1 = new BenchServer(serverHome, 2).withoutMppSchema();
        BenchServer replica2 = new BenchServer(serverHome, 3).withoutMppSchema();
        BenchServer replica3 = new BenchServer(serverHome, 4).withoutMppSchema()) {
      active.server.run("SET GLOBAL read_only = 0");
      CommitBenchmark bench = new CommitBenchmark(active, List.of(replica1, replica2, replica3));
      List<ObjectNode> lines = new ArrayList<>();
      for (Topology topology : TOPOLOGIES) {
        ObjectNode line = active.newResultRow("commits").put("acknowledgedBy", topology.name());
        for (int roundTripMillis : ROUND_TRIP_MILLIS) {
          line.put(
              "msAtRoundTrip" + roundTripMillis,
              bench.measureMedianMillis(topology, roundTripMillis, runs));
        }
        lines.add(line);
      }
      return lines;
    }
  }

  /**
   * Measures commit latency with a simulated replication round-trip time, and returns the median of
   * the runs' medians.
   */
  private double measureMedianMillis(Topology topology, int roundTripMillis, int runs)
      throws IOException, SQLException {
    ServerSocket delayProxy = LocalPorts.listen(BenchServer.HOST, 0, 50);
    var target = Optional.of(new InetSocketAddress(delayProxy.getInetAddress(), active.port));
    try (TcpForwarder _ =
            new TcpForwarder(
                delayProxy, () -> target, Duration.ofMillis(roundTripMillis).dividedBy(2));
        Connection client = active.openClient();
        Statement statement = client.createStatement()) {
      configureReplication(topology, delayProxy.getLocalPort());
      List<Double> medians = new ArrayList<>();
      for (int run = 0; run < runs; run++) {
        List<Double> times = new ArrayList<>();
        for (int i = 0; i < COMMITS; i++) {
          long sentNanos = System.nanoTime();
          statement.executeUpdate("INSERT INTO app.t (v) VALUES (" + sentNanos + ")");
          times.add((System.nanoTime() - sentNanos) / 1e6);
        }
        medians.add(BenchMain.percentile(times, 0.5));
      }
      replicas.forEach(
          replica -> replica.server.run(active.server.flavor().translate("STOP SLAVE")));
      return BenchMain.percentile(medians, 0.5);
    }
  }

  /** Sets up the topology and waits until all replicas have caught up. */
  private void configureReplication(Topology topology, int proxyPort) {
    LabFlavor family = active.server.flavor();
    String set = "SET GLOBAL rpl_semi_sync_%s_enabled = %b;\n";
    active.server.run(family.translate(set.formatted("master", topology.semiSync())));
    String waitQuery =
        family.waitForPositionSql(active.server.queryValue(family.positionSql()).orElseThrow());
    for (int i = 0; i < topology.replicas().size(); i++) {
      SourceLink link = topology.replicas().get(i);
      BenchServer source = link == SourceLink.CHAINED ? replicas.getFirst() : active;
      DatabaseServer replica = replicas.get(i).server;
      int port = link == SourceLink.FAR ? proxyPort : source.port;
      replica.run(family.translate(set.formatted("slave", topology.semiSync() && i == 0)));
      replica.run(family.changeSourceSql(BenchServer.HOST, port, source.folder.secret("repl")));
      replica.run(family.translate("START SLAVE"));
      BooleanSupplier caughtUp =
          () ->
              replica.replicaStatus("Slave_IO_Running").equals(Optional.of("Yes"))
                  && replica.queryReturns(waitQuery, "0");
      Waits.require(Duration.ofMinutes(1), caughtUp, "a replica did not catch up within a minute");
    }
  }
}
