package dev.mpp.core.reachability;

import dev.mpp.core.model.Reach;
import java.util.List;
import java.util.Set;

/**
 * The durations that follow from a {@link CheckpointSchedule}, from which pair mode derives its
 * waits (P5 to P7 and P12 in docs/safety.md).
 *
 * @param probeGapNanos the longest time between the starts of two probes of a fast, healthy target
 * @param successGapNanos the longest time from the start of a successful probe until the next
 *     success is known. If the last success is older, the site may be isolated
 * @param detectionNanos how long after the start of its last successful probe a site considers
 *     itself isolated. It is the time in which a target that stops responding becomes FAIL, and at
 *     least {@code successGapNanos}
 */
public record CheckpointTiming(long probeGapNanos, long successGapNanos, long detectionNanos) {
  private static final long DELIVERY_MARGIN_NANOS = 500_000_000L;

  /** Returns the timing of one checkpoint. */
  public static CheckpointTiming of(CheckpointProfile profile) {
    long intervalNanos = profile.interval().toNanos();
    long timeoutNanos = profile.timeout().toNanos();
    long retryNanos = CheckpointSchedule.retryIntervalNanos(profile);
    long probeGapNanos = intervalNanos + intervalNanos / 10;
    long laterFailuresNanos =
        (profile.thresholds().fail() - 1)
            * (retryNanos < timeoutNanos ? retryNanos : intervalNanos);
    return new CheckpointTiming(
        probeGapNanos,
        probeGapNanos + timeoutNanos + DELIVERY_MARGIN_NANOS,
        probeGapNanos + timeoutNanos + Math.max(laterFailuresNanos, DELIVERY_MARGIN_NANOS));
  }

  /**
   * Returns the timing of a site. Its slowest checkpoint determines the detection time. A service's
   * reach is confirmed by the fastest checkpoint that can prove it, so the gaps are those of the
   * service for which that checkpoint is slowest. All values are 0 without checkpoints.
   *
   * @param requiredReaches the reach that each service requires
   */
  public static CheckpointTiming ofSite(
      List<CheckpointSpec> checkpoints, List<Reach> requiredReaches) {
    long probeGapNanos = 0;
    long successGapNanos = 0;
    for (Reach required : Set.copyOf(requiredReaches)) {
      List<CheckpointTiming> proving =
          checkpoints.stream()
              .filter(checkpoint -> ReachRule.provenBy(checkpoint.kind()).isSufficientFor(required))
              .map(checkpoint -> of(checkpoint.profile()))
              .toList();
      probeGapNanos =
          Math.max(
              probeGapNanos,
              proving.stream().mapToLong(CheckpointTiming::probeGapNanos).min().orElse(0));
      successGapNanos =
          Math.max(
              successGapNanos,
              proving.stream().mapToLong(CheckpointTiming::successGapNanos).min().orElse(0));
    }
    long detectionNanos =
        checkpoints.stream()
            .mapToLong(checkpoint -> of(checkpoint.profile()).detectionNanos())
            .max()
            .orElse(0);
    return new CheckpointTiming(probeGapNanos, successGapNanos, detectionNanos);
  }
}
