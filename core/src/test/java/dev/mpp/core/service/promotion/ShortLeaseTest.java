package dev.mpp.core.service.promotion;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.settings.LeaseProfile;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code lease.profile: fast}, under which the dead-man lock may be held for only half a
 * second after a renewal. That is less than a promotion normally asks for.
 */
final class ShortLeaseTest extends ControllerFixture {
  /** The promotion must not wait 4 s for a renewal that leaves more time. */
  @Test
  void promotesOnceHalfOfMaximumLockTimeRemains() {
    timing = LeaseProfile.FAST.timing();
    start(FIRST_SERVER);
    becomeActive();
  }
}
