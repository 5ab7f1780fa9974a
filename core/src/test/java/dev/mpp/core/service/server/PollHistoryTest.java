package dev.mpp.core.service.server;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SiteView;
import org.junit.jupiter.api.Test;

/** Tests what is concluded from successive polls. */
final class PollHistoryTest {
  private final PollHistory polls = new PollHistory();

  /** Records a poll that takes 5 ns. */
  private void poll(FactsBuilder facts, long startedAtNanos) {
    polls.recordSuccess(facts.build(), startedAtNanos, SiteView.ViewId.NONE, startedAtNanos + 5, 0);
  }

  @Test
  void countsPollFromItsStart() {
    assertFalse(polls.wasPolledSince(LeaseClock.NEVER));
    poll(FactsBuilder.writable(), 10);
    assertTrue(polls.wasPolledSince(10));
    assertFalse(polls.wasPolledSince(11));
  }

  @Test
  void keepsFactsButIsNotWritableAfterFailure() {
    poll(FactsBuilder.writable(), 10);
    assertTrue(polls.isWritable());
    polls.recordPollFailure(PollFailure.NO_ANSWER);
    assertFalse(polls.isWritable());
    assertTrue(polls.facts().isPresent());
  }

  @Test
  void doesNotTakeTimeoutForShutdown() {
    polls.recordFailureTime(PollFailure.REFUSED, 10, 0);
    polls.recordFailureTime(PollFailure.NO_ANSWER, 20, 0);
    assertEquals(10, polls.lastSeenDownAtNanos());
  }

  @Test
  void remembersWhenServerLeftItsSource() {
    poll(FactsBuilder.replica().from(FIRST_SERVER), 10);
    poll(FactsBuilder.stopped().from(FIRST_SERVER), 20);
    assertTrue(polls.hasIoThreadChanged());
    assertTrue(polls.hasReceivedFrom(FIRST_SERVER, 25));
    assertFalse(polls.hasReceivedFrom(FIRST_SERVER, 26));
  }

  @Test
  void distinguishesStoppedFromFailedApplier() {
    poll(FactsBuilder.replica().threads(true, true, false), 10);
    assertTrue(polls.isReplicationStopped());
    poll(FactsBuilder.replica().threads(true, true, false).error("Duplicate entry"), 20);
    assertFalse(polls.isReplicationStopped());
  }
}
