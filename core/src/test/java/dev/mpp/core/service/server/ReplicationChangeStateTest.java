package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.service.command.CommandRouter;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the record of MPP's changes to a server's replication. */
final class ReplicationChangeStateTest {
  private final ReplicationChangeState changes = new ReplicationChangeState();

  private static StepContext at(long nowNanos) {
    return new StepContext(nowNanos, Map.of(), () -> fail("nothing is proposed"), _ -> 0);
  }

  @Test
  void countsRetryDelayFromAnswer() {
    var router = new CommandRouter(new CommandIds());
    long id = changes.beginCommand(router, at(10), (_, _) -> {});
    assertTrue(changes.hasPendingCommand());
    router.deliver(new SiteEvent.ChangeDone(SERVICE, FIRST_SERVER, id, true, ""), at(20));
    assertFalse(changes.hasPendingCommand());
    assertEquals(20, changes.lastCommandAtNanos());
  }

  @Test
  void keepsTimeOfLatestSemiSyncCommand() {
    changes.recordSemiSyncCommand(20);
    changes.recordSemiSyncCommand(10);
    assertEquals(20, changes.semiSyncCommandAtNanos());
  }

  @Test
  void bypassesRelayUntilTargetIsExecuted() {
    changes.bypassRelayUntil(Optional.of(GtidSet.parse("0-1-10")));
    changes.endRelayBypassIfReached(GtidSet.parse("0-1-9"));
    assertTrue(changes.relayBypassTarget().isPresent());
    changes.endRelayBypassIfReached(GtidSet.parse("0-1-10"));
    assertTrue(changes.relayBypassTarget().isEmpty());
  }
}
