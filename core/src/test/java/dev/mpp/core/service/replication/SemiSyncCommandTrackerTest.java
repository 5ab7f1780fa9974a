package dev.mpp.core.service.replication;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.server.LocalServerState;
import org.junit.jupiter.api.Test;

/** Tests which polls count as current around semi-sync commands. */
final class SemiSyncCommandTrackerTest {
  private static final long SECOND = 1_000_000_000L;

  private final SemiSyncCommandTracker commands = new SemiSyncCommandTracker();
  private final LocalServerState server =
      new LocalServerState(SERVICE, FIRST_SERVER, TIMING, () -> 0);

  private PollValidity pollAt(int second) {
    server.recordSuccessfulPoll(
        FactsBuilder.writable().build(), second * SECOND, SiteView.ViewId.NONE, second * SECOND, 0);
    return commands.validityOf(server.polls, second * SECOND);
  }

  @Test
  void requiresPollThatBeganAfterAnswer() {
    commands.recordSent(1, Action.ON, 0);
    assertEquals(PollValidity.COMMAND_PENDING, pollAt(1));
    commands.recordResult(1, true, 2 * SECOND);
    assertEquals(PollValidity.OUTDATED, commands.validityOf(server.polls, 2 * SECOND));
    assertEquals(PollValidity.CURRENT, pollAt(2));
  }

  @Test
  void waitsForFailedCommandEvenAfterReset() {
    commands.recordSent(1, Action.OFF, 0);
    commands.recordResult(1, false, SECOND);
    commands.reset();
    assertEquals(PollValidity.UNSETTLED, pollAt(5));
    assertEquals(PollValidity.CURRENT, pollAt(6));
  }

  @Test
  void ignoresAnswerToCommandThatTimedOut() {
    commands.recordSent(1, Action.ON, 0);
    assertFalse(commands.canSend(3 * SECOND));
    assertTrue(commands.canSend(4 * SECOND));
    commands.recordSent(2, Action.OFF, 4 * SECOND);
    commands.recordResult(1, true, 5 * SECOND);
    assertTrue(commands.isPending());
  }

  @Test
  void waitsForSupersededCommand() {
    commands.recordSent(1, Action.OFF, 0);
    commands.recordSent(2, Action.ON, 4 * SECOND);
    commands.recordResult(2, true, 4 * SECOND);
    assertEquals(PollValidity.UNSETTLED, pollAt(8));
    assertEquals(PollValidity.CURRENT, pollAt(9));
  }

  @Test
  void allowsAssignmentOnlyAfterSuccessfulKill() {
    commands.recordSent(1, Action.DISCONNECT_REPLICAS, 0);
    commands.recordResult(1, false, 1);
    assertFalse(commands.areAckSessionsKilled());
    assertFalse(commands.isKillDue(SECOND - 1));
    commands.recordSent(2, Action.DISCONNECT_REPLICAS, SECOND);
    commands.recordResult(2, true, SECOND);
    assertTrue(commands.areAckSessionsKilled());
  }
}
