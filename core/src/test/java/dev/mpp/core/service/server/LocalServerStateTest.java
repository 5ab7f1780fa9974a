package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.SiteView;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the events that involve several parts of a server's state. */
final class LocalServerStateTest {
  private final LocalServerState server =
      new LocalServerState(SERVICE, FIRST_SERVER, TIMING, () -> 0);

  private void poll(String executed, long nowNanos) {
    server.recordSuccessfulPoll(
        FactsBuilder.writable(executed).build(), nowNanos, SiteView.ViewId.NONE, nowNanos, 0);
  }

  @Test
  void promotionClearsProblemsAsReplica() {
    server.divergence.markErrant();
    server.divergence.recordPurgedLogError("purged");
    server.replicationRetry.recordAttempt(0);
    assertNotEquals(HealthCause.NONE, server.persistentCause());
    server.markPromoted(10);
    assertEquals(HealthCause.NONE, server.persistentCause());
    assertEquals("", server.divergence.purgedBinlogError());
    assertEquals(0, server.replicationRetry.attempts());
  }

  @Test
  void ignoresPositionFromBeforePromotion() {
    poll("0-1-10", 10);
    server.markPromoted(15);
    poll("0-1-11", 20);
    assertEquals(Optional.empty(), server.previousActivePosition());
    poll("0-1-12", 30);
    assertEquals(Optional.of(GtidSet.parse("0-1-11")), server.previousActivePosition());
  }
}
