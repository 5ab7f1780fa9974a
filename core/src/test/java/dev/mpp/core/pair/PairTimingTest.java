package dev.mpp.core.pair;

import static dev.mpp.core.pair.PairWorld.MS;
import static dev.mpp.core.pair.PairWorld.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointTiming;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the inequalities between the two sites' waits on which P5 to P7 rely. */
class PairTimingTest {
  private static LeaseTiming lease(double drift) {
    return new LeaseTiming(6 * SECOND, 500 * MS, 1_500 * MS, drift, 300 * MS, 5 * SECOND);
  }

  private static CheckpointTiming checkpoints(int intervalSeconds) {
    return CheckpointTiming.of(
        CheckpointProfile.DEFAULT.withTimes(
            Duration.ofSeconds(4), Duration.ofSeconds(intervalSeconds)));
  }

  @Test
  void defaultWaitsMatchDocumentation() {
    PairTiming timing = PairTiming.of(lease(0.001), checkpoints(2), checkpoints(2));
    assertEquals(7_700, timing.reachMaxAgeNanos() / MS);
    assertEquals(14_713, timing.takeoverAfterNanos() / MS);
    assertEquals(22_513, timing.relyOnInSyncNanos() / MS);
    assertEquals(23_536, timing.dropPeerAfterNanos() / MS);
  }

  @ParameterizedTest
  @CsvSource({"2, 2, 0.001", "2, 30, 0.001", "30, 2, 0.001", "10, 1, 0.1"})
  void waitsAreSafeWhenSitesProbeAtDifferentRates(
      int holderInterval, int standbyInterval, double drift) {
    PairTiming holder =
        PairTiming.of(lease(drift), checkpoints(holderInterval), checkpoints(standbyInterval));
    PairTiming standby =
        PairTiming.of(lease(drift), checkpoints(standbyInterval), checkpoints(holderInterval));
    long lastLeaseEndNanos = holder.reachMaxAgeNanos() + holder.leaseNanos();
    assertTrue(standby.takeoverAfterNanos() > lastLeaseEndNanos * (1 + drift), "P5 and P6");
    assertTrue(holder.dropPeerAfterNanos() > standby.relyOnInSyncNanos() * (1 + drift), "P7");
    assertTrue(standby.relyOnInSyncNanos() > standby.takeoverAfterNanos() + standby.leaseNanos());
  }
}
