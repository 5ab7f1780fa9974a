package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ActivePositionTrackerTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);
  private final InSyncSetState inSyncSet = new InSyncSetState(context.lease());
  private final ConsistencyRiskTracker riskTracker =
      new ConsistencyRiskTracker(context, inSyncSet, olderCopies);
  private final WritablePeriodTracker period = new WritablePeriodTracker(context.lease());
  private final ActivePositionTracker tracker =
      new ActivePositionTracker(
          context,
          history,
          period,
          olderCopies,
          new UnsentWriteDetector(context, history, riskTracker));

  private void observeB(ServerState state, FactsBuilder facts) {
    nowNanos += SECOND;
    receiveViewOfB(state, facts);
    tracker.update(step());
  }

  @Test
  void storesLocalPositionUntilAnotherSiteIsActive() {
    activateFirstServer(writable("0-1-12"));
    tracker.update(step());
    assertEquals(
        Optional.of(GtidSet.parse("0-1-12")),
        context.persistentStates().get(FIRST_SERVER).lastActivePosition());
    confirmActive(REMOTE_SERVER);
    tracker.update(step());
    assertEquals(
        Optional.empty(), context.persistentStates().get(FIRST_SERVER).lastActivePosition());
  }

  @Test
  void fencedPositionIsFinalUntilHolderBecomesUnreachable() {
    confirmActive(REMOTE_SERVER);
    observeB(ServerState.ACTIVE, writable("0-1-10"));
    assertFalse(history.newest().fenced());
    observeB(ServerState.STANDBY, stopped("0-1-12"));
    assertTrue(history.newest().fenced());
    nowNanos += PeerState.UNREACHABLE_AFTER_NANOS + 1;
    tracker.update(step());
    assertFalse(history.newest().fenced());
  }

  @Test
  void ignoresViewOfProcessThatDoesNotHoldLease() {
    confirmActive(REMOTE_SERVER);
    receiveViewOfB(0, ServerState.ACTIVE, writable());
    tracker.update(step());
    assertTrue(history.isEmpty());
  }

  @Test
  void olderCopyDoesNotReplaceLastPosition() {
    confirmActive(REMOTE_SERVER);
    observeB(ServerState.ACTIVE, writable("0-1-5000"));
    observeB(ServerState.STANDBY, stopped("0-1-10"));
    assertEquals(GtidSet.parse("0-1-5000"), history.newest().executed());
  }
}
