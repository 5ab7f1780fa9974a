package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.writability.Writability.Reason;
import dev.mpp.core.service.writability.WritabilityRule;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests when the dead-man switch may replace a verified fence. */
final class DeadManEvidenceTest {
  private static final long SECOND = 1_000_000_000L;

  private static final LeaseTiming TIMING =
      new LeaseTiming(6 * SECOND, SECOND, SECOND, 0, SECOND, 3 * SECOND);

  private final PollHistory polls = new PollHistory();
  private final PendingFence fence = new PendingFence(SERVICE, FIRST_SERVER, TIMING);
  private final DeadManEvidence deadMan = new DeadManEvidence(polls, fence, TIMING);

  private void poll(FactsBuilder facts, int second) {
    polls.recordSuccess(facts.build(), second * SECOND, SiteView.ViewId.NONE, second * SECOND, 0);
    deadMan.onSuccessfulPoll(polls.requireFacts().isReadOnly(), second * SECOND);
  }

  private Reason reasonAt(int second) {
    return WritabilityRule.assess(deadMan.collect(false, false, false), TIMING, second * SECOND)
        .reason();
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
    assertEquals(Reason.DEAD_MAN, reasonAt(3), "the poll may predate the timeout");
    poll(FactsBuilder.writable(), 4);
    polls.recordPollFailure(PollFailure.NO_ANSWER);
    assertEquals(Reason.SEEN_WRITABLE, reasonAt(4));
    deadMan.markConfirmedDown();
    assertEquals(Reason.DEAD_MAN, reasonAt(4));
  }

  @Test
  void needsOperatorAfterTimeoutWithoutWorkingSwitch() {
    poll(FactsBuilder.writable().noDeadMan(), 0);
    requestFence();
    assertEquals(Reason.DEAD_MAN_LOCK, reasonAt(2));
    assertEquals(Reason.NO_DEAD_MAN, reasonAt(3));
  }
}
