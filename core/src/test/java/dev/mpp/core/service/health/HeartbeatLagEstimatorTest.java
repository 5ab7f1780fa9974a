package dev.mpp.core.service.health;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests lag estimation from the heartbeats that the ACTIVE server commits every 2 s. */
final class HeartbeatLagEstimatorTest {
  /** The lag that the replica itself reports. */
  private static final long REPORTED_LAG_SECONDS = 777;

  private static final String MARIADB = "1700000001-1-";
  private static final String MYSQL = "3e11fa47-71ca-11e1-9e33-6d707068626e:1-";

  private final HeartbeatLagEstimator estimator = new HeartbeatLagEstimator();

  private static ServerFacts facts(String gtids) {
    return replica(gtids).lag(OptionalLong.of(REPORTED_LAG_SECONDS)).build();
  }

  /** Records both servers' GTIDs at the given time and returns the estimated lag in seconds. */
  private long lagAt(long seconds, String activeGtids, String replicaGtids) {
    ServerObservation observation =
        ServerObservation.ofActive(
            ControllerFixture.B, ControllerFixture.REMOTE_SERVER, facts(activeGtids));
    ServerFacts refined =
        estimator.withMeasuredLag(
            facts(replicaGtids), Optional.of(observation), seconds * 1_000_000_000L);
    return refined.replication().orElseThrow().lagSeconds().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(strings = {MARIADB, MYSQL})
  void lagIsAgeOfOldestMissingHeartbeat(String stream) {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, stream + 10, stream + 10), "only one sample");
    assertEquals(0, lagAt(2, stream + 11, stream + 11));
    assertEquals(0, lagAt(4, stream + 12, stream + 13), "ahead of the ACTIVE's older view");
    assertEquals(0, lagAt(6, stream + 14, stream + 13), "missing since now");
    assertEquals(2, lagAt(8, stream + 15, stream + 13));
    assertEquals(4, lagAt(10, stream + 16, stream + 13));
    assertEquals(0, lagAt(11, stream + 16, stream + 16));
    assertEquals(90, lagAt(100, stream + 61, stream + 2), "restored from a backup");
  }

  @Test
  void lagGrowsWhileOnlyApplicationDomainIsBlocked() {
    for (int i = 0; i <= 9; i++) {
      String heartbeat = MARIADB + (10 + i);
      long lag = lagAt(2 * i, "0-1-8," + heartbeat, "0-1-7," + heartbeat);
      assertEquals(i == 0 ? REPORTED_LAG_SECONDS : 2 * i, lag);
    }
    assertEquals(0, lagAt(19, "0-1-8," + MARIADB + 19, "0-1-8," + MARIADB + 19));
  }

  @Test
  void countsUnknownStreamOnlyIfItAdvances() {
    String old = "0-1-8,5-9-70,";
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, old + MARIADB + 1, "0-1-8"));
    assertEquals(0, lagAt(2, old + MARIADB + 2, "0-1-8"));
    assertEquals(2, lagAt(4, old + MARIADB + 3, "0-1-8"));
    assertEquals(0, lagAt(5, old + MARIADB + 3, "0-1-8," + MARIADB + 3));
  }

  @Test
  void usesReportedLagWithoutRecentHeartbeats() {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, "0-1-1", "0-1-1"));
    assertEquals(REPORTED_LAG_SECONDS, lagAt(1, "0-1-2", "0-1-1"), "heartbeats are disabled");
    assertEquals(0, lagAt(2, "0-1-2," + MARIADB + 1, "0-1-2," + MARIADB + 1));
    assertEquals(REPORTED_LAG_SECONDS, lagAt(13, "0-1-2," + MARIADB + 1, "0-1-2"), "11 s old");
  }

  @Test
  void forgetsTransactionsThatActiveServerHasLost() {
    assertEquals(REPORTED_LAG_SECONDS, lagAt(0, "0-1-7," + MARIADB + 1, "0-1-7," + MARIADB + 1));
    assertEquals(0, lagAt(2, "0-1-9," + MARIADB + 2, "0-1-7," + MARIADB + 1));
    assertEquals(REPORTED_LAG_SECONDS, lagAt(4, "0-1-7," + MARIADB + 2, "0-1-7," + MARIADB + 2));
    assertEquals(0, lagAt(6, "0-1-7," + MARIADB + 3, "0-1-7," + MARIADB + 3));
  }
}
