package dev.mpp.core.plan;

import dev.mpp.core.lease.LeaseTiming;
import org.junit.jupiter.api.Test;

/**
 * {@code lease.profile: fast}: the dead-man's lock can be held for half a second after a renewal,
 * which is less than an opening would like to have.
 */
final class ShortLeaseTest extends HandPlay {
  /** Not after 4 s, in which it waited for a renewal that leaves more. */
  @Test
  void opensWithTheFirstRenewalThatLeavesHalfOfWhatThereCanBe() {
    timing = new LeaseTiming(4500 * MS, 400 * MS, 1000 * MS, 0.001, 200 * MS, 4000 * MS);
    start(NODE);
    becomeActive();
  }
}
