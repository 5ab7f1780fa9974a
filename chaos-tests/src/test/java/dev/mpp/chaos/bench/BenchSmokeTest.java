package dev.mpp.chaos.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.infra.Blackhole;

/** That every benchmark starts and measures what it says; nothing about how fast. */
class BenchSmokeTest {
  /** JMH's own words for wanting one of one's own. */
  private static final Blackhole SINK =
      new Blackhole(
          "Today's password is swordfish. I understand instantiating Blackholes directly is"
              + " dangerous.");

  @Test
  void aSettledPoolKeepsItsActiveNode() {
    PoolBenchmark pool = new PoolBenchmark();
    pool.pools = 2;
    pool.settle();
    for (int i = 0; i < 10; i++) {
      assertTrue(pool.cycle().state().active().isPresent());
      pool.nodeByNode(SINK);
    }
  }

  @Test
  void aSettledSiteServesForASecondWithoutAnythingToDo() {
    DecisionBenchmark decisions = new DecisionBenchmark();
    decisions.services = 5;
    decisions.settle();
    DecisionBenchmark.Loop loop = new DecisionBenchmark.Loop();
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
  @Tag("nightly")
  void pollsAreComparedWithScripts() throws Exception {
    PollsBenchmark.Size size = new PollsBenchmark.Size(20, Duration.ofSeconds(2), 10, 1);
    PollsBenchmark.Result r =
        new PollsBenchmark(
                size, new PrintStream(PrintStream.nullOutputStream(), true, StandardCharsets.UTF_8))
            .run();
    assertTrue(r.clientPerPoll() > 0 && r.oneConnection() > 0 && r.pollers() > 0, r.toString());
    assertFalse(Double.isNaN(r.ratio()));
  }

  @Test
  @Tag("nightly")
  void beingPolledCostsConnections() throws Exception {
    PolledBenchmark.Result r =
        new PolledBenchmark(
                Duration.ofSeconds(2),
                null,
                new PrintStream(PrintStream.nullOutputStream(), true, StandardCharsets.UTF_8))
            .run();
    assertEquals(5, r.rows().size(), r.toString());
    assertEquals(0, r.rows().getFirst().connections());
    assertEquals(0, r.added(r.rows().getFirst()));
    for (PolledBenchmark.Row row : r.rows().subList(1, 5)) {
      // A server counts a session for a moment after its client has gone.
      assertTrue(row.connections() >= 5 && row.connections() <= 7 + row.logins(), row.toString());
      assertTrue(row.polls() > 0 && row.statements() >= row.polls(), row.toString());
    }
  }

  @Test
  @Tag("nightly")
  void aCommitWaitsForTheLineOnlyWhereAnotherSiteAcknowledges() throws Exception {
    List<Boolean> waits =
        CommitBenchmark.run(null, 1).stream()
            .map(line -> line.get("msAtRoundTrip50") instanceof Double ms && ms >= 50)
            .toList();
    assertEquals(List.of(false, false, true, true, true), waits);
  }

  @Test
  @Tag("nightly")
  void aFenceIsJudged() throws Exception {
    FenceBenchmark.Result r =
        new FenceBenchmark(
                new FenceBenchmark.Size(2, 4),
                null,
                new PrintStream(PrintStream.nullOutputStream(), true, StandardCharsets.UTF_8))
            .run();
    assertEquals(2, r.runs().size());
    for (FenceBenchmark.Run run : r.runs()) {
      assertTrue(run.sound() && run.acknowledged() >= 40, run.toString());
    }
  }
}
