package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SiteView;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests when the dead-man switch may replace a verified fence. */
final class DeadManEvidenceTest {
  private static final long SECOND = 1_000_000_000L;

  private final PollHistory polls = new PollHistory();
  private final PendingFence fence = new PendingFence(SERVICE, FIRST_SERVER, SECOND, 3 * SECOND, 0);
  private final DeadManEvidence deadMan = new DeadManEvidence(polls, fence);

  private void poll(FactsBuilder facts, int second) {
    polls.recordSuccess(facts.build(), second * SECOND, SiteView.ViewId.NONE, second * SECOND, 0);
    deadMan.onSuccessfulPoll(polls.requireFacts().isReadOnly(), second * SECOND);
  }

  private void requestFence() {
    fence.request(
        "test", new StepContext(0, Map.of(), () -> fail("a fence proposes nothing"), _ -> 0));
  }

  @Test
  void toleratesOneLateRunButNotTwo() {
    poll(FactsBuilder.writable(), 0);
    poll(FactsBuilder.writable().noDeadMan(), 1);
    assertFalse(deadMan.isWorking());
    assertTrue(deadMan.isReliable());
    poll(FactsBuilder.writable().noDeadMan(), 2);
    assertFalse(deadMan.isReliable());
  }

  @Test
  void distrustsSwitchWhileAccessIsDenied() {
    deadMan.inheritStatus(true);
    assertTrue(deadMan.isReliable());
    poll(FactsBuilder.writable(), 0);
    deadMan.onFailedPoll(PollFailure.MISSING_PRIVILEGES, SECOND);
    assertFalse(deadMan.isReliable());
    poll(FactsBuilder.writable(), 2);
    assertTrue(deadMan.isReliable());
  }

  @Test
  void staysWritableDespiteFenceWhileUnreachable() {
    requestFence();
    poll(FactsBuilder.writable(), 3);
    assertFalse(deadMan.isWritableDespiteFence(), "the poll may predate the timeout");
    poll(FactsBuilder.writable(), 4);
    polls.recordPollFailure(PollFailure.NO_ANSWER);
    assertTrue(deadMan.isWritableDespiteFence());
    deadMan.markConfirmedDown();
    assertFalse(deadMan.isWritableDespiteFence());
  }

  @Test
  void needsOperatorAfterTimeoutWithoutWorkingSwitch() {
    poll(FactsBuilder.writable().noDeadMan(), 0);
    requestFence();
    assertFalse(deadMan.needsOperatorToConfirmFence(2 * SECOND));
    assertTrue(deadMan.needsOperatorToConfirmFence(3 * SECOND));
  }
}
