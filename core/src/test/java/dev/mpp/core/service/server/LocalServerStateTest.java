package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.SiteView;
import org.junit.jupiter.api.Test;

/** Tests how unknown semi-sync replicas of a server are counted. */
final class LocalServerStateTest {
  private static final long SECOND = 1_000_000_000L;

  private final LocalServerState state =
      new LocalServerState(FIRST_SERVER, new PendingFence(SERVICE, FIRST_SERVER, 1, 1, 0), () -> 0);

  /** Reports a poll with this many semi-sync clients, of which MPP knows one. */
  private void reportSemiSyncClients(int replicas, boolean knownReplicaObserved, int second) {
    FactsBuilder source = FactsBuilder.writable().noSource().withSemiSyncClients(replicas);
    state.recordSuccessfulPoll(
        source.build(), second * SECOND, SiteView.ViewId.NONE, second * SECOND, 0);
    state.updateUnknownReplicas(
        1, knownReplicaObserved ? second * SECOND : LeaseClock.NEVER, second * SECOND);
  }

  /** Clients from an earlier ACTIVE period are irrelevant. */
  @Test
  void resetsUnknownReplicaCountAfterDemotion() {
    reportSemiSyncClients(2, true, 0);
    assertEquals(
        0, state.confirmedUnknownReplicas(9 * SECOND), "a session that ended may be counted yet");
    assertEquals(1, state.confirmedUnknownReplicas(10 * SECOND));
    state.updateUnknownReplicas(Integer.MAX_VALUE, 0, 11 * SECOND);
    state.updateUnknownReplicas(1, 0, 20 * SECOND);
    assertEquals(0, state.confirmedUnknownReplicas(21 * SECOND));
  }

  @Test
  void suspectsRemainingClientUntilKnownReplicaIsObserved() {
    for (int second = 0; second <= 20; second++) {
      reportSemiSyncClients(second < 2 ? 2 : 1, second < 2 || second > 12, second);
      int expected = second >= 10 && second < 17 ? 1 : 0;
      assertEquals(expected, state.confirmedUnknownReplicas(second * SECOND), "second " + second);
    }
  }

  @Test
  void doesNotRecountEndedSessionWhenPeerBecomesUnreachable() {
    for (int second = 0; second <= 20; second++) {
      reportSemiSyncClients(second < 2 ? 2 : 1, second < 4, second);
      assertEquals(0, state.confirmedUnknownReplicas(second * SECOND), "second " + second);
    }
  }

  /**
   * The replica never stays connected for ten seconds, yet may hold the only copy of acknowledged
   * writes.
   */
  @Test
  void countsUnknownReplicaThatKeepsReconnecting() {
    for (int second = 0; second < 30; second++) {
      reportSemiSyncClients(second % 7 == 6 ? 1 : 2, true, second);
    }
    assertEquals(1, state.confirmedUnknownReplicas(30 * SECOND));
    for (int second = 30; second < 36; second++) {
      reportSemiSyncClients(1, true, second);
    }
    assertEquals(0, state.confirmedUnknownReplicas(36 * SECOND), "it is gone");
  }
}
