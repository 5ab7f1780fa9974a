package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseClock;
import org.junit.jupiter.api.Test;

/** Tests the periods on which the hold-down and the replication grace period depend. */
final class ServerHealthStateTest {
  private final ServerHealthState health = new ServerHealthState();

  @Test
  void restartsHealthyPeriodAfterUnhealthyPoll() {
    health.recordHealth(true, 10);
    health.recordHealth(true, 20);
    assertEquals(10, health.healthySinceNanos());
    health.recordHealth(false, 30);
    health.recordHealth(true, 40);
    assertEquals(40, health.healthySinceNanos());
  }

  @Test
  void failedPollEndsBothPeriods() {
    health.recordHealth(true, 10);
    health.recordNotReplicating(10);
    health.recordNotReplicating(20);
    assertEquals(10, health.notReplicatingSinceNanos());
    health.onFailedPoll();
    assertEquals(LeaseClock.NEVER, health.healthySinceNanos());
    assertEquals(LeaseClock.NEVER, health.notReplicatingSinceNanos());
  }
}
