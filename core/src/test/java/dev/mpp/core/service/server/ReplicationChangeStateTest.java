package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.GtidSet;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the record of MPP's changes to a server's replication. */
final class ReplicationChangeStateTest {
  private final ReplicationChangeState changes = new ReplicationChangeState();

  @Test
  void countsRetryDelayFromAnswer() {
    changes.beginCommand(7, 10);
    assertTrue(changes.hasPendingCommand());
    changes.endCommand(20);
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
