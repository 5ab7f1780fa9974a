package dev.mpp.chaos.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.infra.Blackhole;

/** Checks that each benchmark runs and measures what it claims to. Does not check performance. */
class BenchSmokeTest {
  /** JMH requires this exact phrase to instantiate a Blackhole directly. */
  private static final Blackhole SINK =
      new Blackhole(
          "Today's password is swordfish. I understand instantiating Blackholes directly is"
              + " dangerous.");

  @Test
  void poolBenchmarkKeepsActiveServer() {
    PoolBenchmark pool = new PoolBenchmark();
    pool.pools = 2;
    pool.settle();
    for (int i = 0; i < 10; i++) {
      assertTrue(pool.cycle().state().active().isPresent());
      pool.nodeByNode(SINK);
    }
  }

  @Test
  void decisionBenchmarkStaysInSteadyState() {
    DecisionBenchmark decisions = new DecisionBenchmark();
    decisions.services = 5;
    decisions.settle();
    DecisionBenchmark.CpuCounters loop = new DecisionBenchmark.CpuCounters();
    for (int i = 0; i < 10; i++) {
      decisions.second(loop);
      decisions.tick();
      decisions.nodeAnswered();
    }
    assertEquals(10, loop.seconds);
    assertTrue(loop.decisionNanos > 0);
    decisions.view().pools().forEach(p -> assertTrue(p.reason().contains("ACTIVE"), p.reason()));
  }

  @Test
  void pollerCpuBenchmarkReportsAllVariants() throws Exception {
    ObjectNode result = new PollerCpuBenchmark(20, Duration.ofSeconds(2), 10, 1).run();
    for (String metric : List.of("clientPerPoll", "oneConnection", "pollers")) {
      assertTrue(result.path(metric).asDouble() > 0, result.toString());
    }
    assertFalse(Double.isNaN(result.required("clientPerPollToPollers").asDouble()));
  }

  @Test
  void overheadBenchmarkCountsConnectionsAndStatements() throws Exception {
    List<ObjectNode> rows =
        new ServerOverheadBenchmark(Duration.ofSeconds(2)).run(Optional.empty());
    assertEquals(5, rows.size(), rows.toString());
    assertEquals(0, rows.getFirst().required("connections").asLong());
    assertEquals(0, rows.getFirst().required("added").asDouble());
    for (ObjectNode row : rows.subList(1, 5)) {
      long connections = row.path("connections").asLong();
      double polls = row.path("pollsASecond").asDouble();
      // A server counts a session for a moment after its client has gone.
      assertTrue(
          connections >= 5 && connections <= 7 + row.path("logins").asLong(), row.toString());
      assertTrue(polls > 0 && row.path("statementsASecond").asDouble() >= polls, row.toString());
    }
  }

  @Test
  void commitIncludesRoundTripOnlyWithRemoteSemiSync() throws Exception {
    List<Boolean> waits =
        CommitBenchmark.run(Optional.empty(), 1).stream()
            .map(line -> line.path("msAtRoundTrip50").asDouble() >= 50)
            .toList();
    assertEquals(List.of(false, false, true, true, true), waits);
  }

  @Test
  void fenceBenchmarkVerifiesEachRun() throws Exception {
    JsonNode runs = FenceBenchmark.run(Optional.empty(), 2, 4).path("each");
    assertEquals(2, runs.size());
    for (JsonNode entry : runs) {
      FenceBenchmark.Run run = (FenceBenchmark.Run) ((POJONode) entry).getPojo();
      assertTrue(run.sound() && run.acknowledged() >= 40, run.toString());
    }
  }
}
