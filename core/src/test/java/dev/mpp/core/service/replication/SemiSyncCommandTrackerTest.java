package dev.mpp.core.service.replication;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.replication.SemiSyncAssessment.PollValidity;
import dev.mpp.core.service.server.LocalServerState;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which polls count as current around semi-sync commands. */
final class SemiSyncCommandTrackerTest {
  private static final long SECOND = 1_000_000_000L;

  private final CommandRouter router = new CommandRouter(new CommandIds());
  private final SemiSyncCommandTracker commands = new SemiSyncCommandTracker(router);
  private final LocalServerState server =
      new LocalServerState(SERVICE, FIRST_SERVER, TIMING, () -> 0);

  private PollValidity pollAt(int second) {
    server.recordSuccessfulPoll(
        FactsBuilder.writable().build(), second * SECOND, SiteView.ViewId.NONE, second * SECOND, 0);
    return commands.validityOf(server.polls, second * SECOND);
  }

  private static StepContext at(long nowNanos) {
    return new StepContext(nowNanos, Map.of(), () -> fail("nothing is proposed"), _ -> 0);
  }

  /** The commands of a test have the IDs 1, 2 and so on. */
  private void answer(long id, boolean ok, long nowNanos) {
    router.deliver(new SiteEvent.ChangeDone(SERVICE, FIRST_SERVER, id, ok, ""), at(nowNanos));
  }

  @Test
  void requiresPollThatBeganAfterAnswer() {
    commands.begin(Action.ON, at(0));
    assertEquals(PollValidity.COMMAND_PENDING, pollAt(1));
    answer(1, true, 2 * SECOND);
    assertEquals(PollValidity.OUTDATED, commands.validityOf(server.polls, 2 * SECOND));
    assertEquals(PollValidity.CURRENT, pollAt(2));
  }

  @Test
  void waitsForFailedCommandEvenAfterReset() {
    commands.begin(Action.OFF, at(0));
    answer(1, false, SECOND);
    commands.reset();
    assertEquals(PollValidity.UNSETTLED, pollAt(5));
    assertEquals(PollValidity.CURRENT, pollAt(6));
  }

  @Test
  void ignoresAnswerToCommandThatTimedOut() {
    commands.begin(Action.ON, at(0));
    assertFalse(commands.canSend(3 * SECOND));
    assertTrue(commands.canSend(4 * SECOND));
    commands.begin(Action.OFF, at(4 * SECOND));
    answer(1, true, 5 * SECOND);
    assertTrue(commands.isPending());
  }

  @Test
  void waitsForSupersededCommand() {
    commands.begin(Action.OFF, at(0));
    commands.begin(Action.ON, at(4 * SECOND));
    answer(2, true, 4 * SECOND);
    assertEquals(PollValidity.UNSETTLED, pollAt(8));
    assertEquals(PollValidity.CURRENT, pollAt(9));
  }

  @Test
  void allowsAssignmentOnlyAfterSuccessfulKill() {
    commands.begin(Action.DISCONNECT_REPLICAS, at(0));
    answer(1, false, 1);
    assertFalse(commands.areAckSessionsKilled());
    assertFalse(commands.isKillDue(SECOND - 1));
    commands.begin(Action.DISCONNECT_REPLICAS, at(SECOND));
    answer(2, true, SECOND);
    assertTrue(commands.areAckSessionsKilled());
  }

  @Test
  void delaysOnlyRepetitionOfFailedAction() {
    for (int id = 1; id <= 10; id++) {
      commands.begin(Action.UNBLOCK_COMMITS, at(0));
      answer(id, false, 0);
    }
    assertTrue(commands.isBackingOff(Action.UNBLOCK_COMMITS, SECOND - 1));
    assertFalse(commands.isBackingOff(Action.UNBLOCK_COMMITS, SECOND));
    assertFalse(commands.isBackingOff(Action.OFF, 0));
    commands.begin(Action.OFF, at(0));
    answer(11, true, 0);
    assertFalse(commands.isBackingOff(Action.OFF, 0));
  }
}
