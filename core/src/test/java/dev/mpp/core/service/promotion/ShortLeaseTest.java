package dev.mpp.core.service.promotion;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.lease.LeaseTiming;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code lease.profile: fast}, under which the dead-man lock may be held for only half a
 * second after a renewal. That is less than a promotion normally asks for.
 */
final class ShortLeaseTest extends ControllerFixture {
  /** The promotion must not wait 4 s for a renewal that leaves more time. */
  @Test
  void promotesOnceHalfOfMaximumLockTimeRemains() {
    timing = new LeaseTiming(4500 * MS, 400 * MS, 1000 * MS, 0.001, 200 * MS, 4000 * MS);
    start(FIRST_SERVER);
    becomeActive();
  }
}
