package dev.mpp.dns.zone;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.zone.AnswerTtl.Phase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AnswerTtlTest {
  private static final long SECOND = 1_000_000_000L;

  /** Also where the clock wraps around during the lease: nanoTime may have any origin. */
  @ParameterizedTest
  @ValueSource(longs = {0, -5 * SECOND, Long.MAX_VALUE - 3 * SECOND, Long.MIN_VALUE})
  void passesThroughItsPhasesWhateverTheOriginOfTheClock(long start) {
    AnswerTtl lease = AnswerTtl.lease(start + 10 * SECOND, start + 16 * SECOND);

    assertEquals(Phase.SERVING, lease.phase(start));
    assertEquals(Phase.SERVING, lease.phase(start + 10 * SECOND - 1));
    assertEquals(Phase.BETWEEN_EPOCHS, lease.phase(start + 10 * SECOND));
    assertEquals(Phase.BETWEEN_EPOCHS, lease.phase(start + 16 * SECOND - 1));
    assertEquals(Phase.UNKNOWN, lease.phase(start + 16 * SECOND));

    assertEquals(5, lease.ttlSeconds(5, start));
    assertEquals(5, lease.ttlSeconds(5, start + 4 * SECOND));
    assertEquals(4, lease.ttlSeconds(5, start + 4 * SECOND + 1));
    assertEquals(1, lease.ttlSeconds(5, start + 8 * SECOND));
    assertEquals(0, lease.ttlSeconds(5, start + 8 * SECOND + 1));
    assertEquals(0, lease.ttlSeconds(5, start + 10 * SECOND - 1));
    assertEquals(0, lease.ttlSeconds(5, start + 20 * SECOND));
  }

  /** As unbound does: an answer is used while the clock's second is not past that of its end. */
  @Test
  void aResolverThatCountsTicksKeepsNothingBeyondTheLease() {
    long leaseEnd = 6 * SECOND;
    AnswerTtl lease = AnswerTtl.lease(leaseEnd, leaseEnd);
    for (long tick = 0; tick < SECOND; tick += SECOND / 8) {
      for (long now = 0; now < leaseEnd; now += SECOND / 16) {
        long ttl = lease.ttlSeconds(6, now);
        long usedUntil = (Math.floorDiv(now - tick, SECOND) + ttl + 1) * SECOND + tick;
        assertTrue(ttl == 0 || usedUntil <= leaseEnd, "TTL " + ttl + " at " + now);
      }
    }
  }

  @Test
  void lastKnownNeverBecomesUnknownAndNeverGetsATtlBack() {
    AnswerTtl lease = new AnswerTtl.Lease(SECOND, 2 * SECOND, StalePolicy.LAST_KNOWN);
    assertEquals(Phase.BETWEEN_EPOCHS, lease.phase(3600 * SECOND));
    assertEquals(0, lease.ttlSeconds(5, 3600 * SECOND));
  }

  @Test
  void unknownIsUnknownAtAnyTime() {
    assertEquals(Phase.UNKNOWN, new AnswerTtl.Unknown(StalePolicy.LAST_KNOWN).phase(0));
    assertEquals(0, new AnswerTtl.Unknown(StalePolicy.LAST_KNOWN).ttlSeconds(5, 0));
  }

  @Test
  void cannotGoStaleBeforeTheLeaseEnds() {
    assertEquals(
        "staleAfter lies 1 ns before leaseEnd; a name cannot go stale while its lease runs",
        assertThrows(IllegalArgumentException.class, () -> AnswerTtl.lease(10, 9)).getMessage());
  }
}
