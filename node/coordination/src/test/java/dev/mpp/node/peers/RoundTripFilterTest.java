package dev.mpp.node.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the smoothing of round-trip times. */
final class RoundTripFilterTest {
  @Test
  void ignoresDelayedEchoesButFollowsLastingChange() {
    RoundTripFilter filter = new RoundTripFilter();
    for (int i = 0; i < 100; i++) {
      assertEquals(1_000, filter.addSample(1_000));
    }
    for (int i = 0; i < 7; i++) {
      assertEquals(1_000, filter.addSample(400_000));
    }
    assertEquals(400_000, filter.addSample(400_000));
  }
}
