package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseClock;
import org.junit.jupiter.api.Test;

/** Tests how long the evidence for a fence lasts. */
final class WritabilityStateTest {
  private final WritabilityState writability = new WritabilityState();

  @Test
  void isFencedOnlyFromVerificationUntilPossiblyWritable() {
    assertEquals(LeaseClock.NEVER, writability.fencedAtNanos());
    writability.markFenced(false, 10);
    assertEquals(10, writability.fencedAtNanos());
    writability.markPossiblyWritable();
    assertEquals(LeaseClock.NEVER, writability.fencedAtNanos());
  }

  @Test
  void answeredPollEndsFirewallSuspicionButDoesNotVerifyFence() {
    writability.markFenced(true, 10);
    writability.markFirewalled();
    assertTrue(writability.isFirewalled());
    writability.onSuccessfulPoll();
    assertFalse(writability.isFirewalled());
    assertTrue(writability.isFencedOnlyByRefusal());
  }
}
