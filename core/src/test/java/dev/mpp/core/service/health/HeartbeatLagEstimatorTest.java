package dev.mpp.core.service.health;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests lag estimation from the heartbeats that the ACTIVE server commits every 2 s. */
final class HeartbeatLagEstimatorTest {
  /** The lag that the replica itself reports. */
  private static final long REPORTED_LAG_SECONDS = 777;

  private final HeartbeatLagEstimator estimator = new HeartbeatLagEstimator();

  private static ServerFacts facts(long heartbeat) {
    var vitals = new ServerFacts.Vitals(-1, -1, heartbeat, ServerFacts.CommitProbe.NONE);
    return replica().lag(OptionalLong.of(REPORTED_LAG_SECONDS)).with(vitals).build();
  }

  /**
   * Records both servers' heartbeats at the given time and returns the estimated lag in seconds.
   */
  private long lagAt(long seconds, long activeHeartbeat, long replicaHeartbeat) {
    ServerObservation observation =
        ServerObservation.ofActive(
            ControllerFixture.B, ControllerFixture.REMOTE_SERVER, facts(activeHeartbeat));
    ServerFacts refined =
        estimator.withMeasuredLag(
            facts(replicaHeartbeat), Optional.of(observation), seconds * 1_000_000_000L);
    return refined.replication().orElseThrow().lagSeconds().orElseThrow();
  }

  @Test
  void lagIsAgeOfOldestMissingHeartbeat() {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, 100, 100), "one heartbeat measures nothing");
    assertEquals(0, lagAt(2, 102, 102));
    assertEquals(0, lagAt(4, 104, 106), "ahead of the ACTIVE's older view");
    assertEquals(0, lagAt(6, 106, 104), "missing since now");
    assertEquals(2, lagAt(8, 108, 104));
    assertEquals(4, lagAt(10, 110, 104));
    assertEquals(0, lagAt(11, 110, 110));
  }

  /** Only the order of heartbeat values matters, not their offset or step size. */
  @Test
  void ignoresClockSkew() {
    long hour = 3_600_000_000L;
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, hour, hour));
    assertEquals(0, lagAt(2, hour + 1, hour + 1));
    assertEquals(0, lagAt(4, 9 * hour, hour + 1));
    assertEquals(3, lagAt(7, 9 * hour + 1, hour + 1));
  }

  @Test
  void usesReportedLagWithoutRecentHeartbeats() {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, 100, 100));
    assertEquals(0, lagAt(2, 102, 102));
    assertEquals(REPORTED_LAG_SECONDS, lagAt(13, 102, 102), "the last one is 11 s old");
    assertEquals(REPORTED_LAG_SECONDS, lagAt(14, 104, 0), "the replica has none");
  }

  @Test
  void resetsWhenHeartbeatGoesBackwards() {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, 100, 100));
    assertEquals(0, lagAt(2, 102, 102));
    assertEquals(REPORTED_LAG_SECONDS, lagAt(4, 50, 50));
    assertEquals(0, lagAt(6, 52, 52));
    assertEquals(2, lagAt(8, 54, 50));
  }
}
