package dev.mpp.core.reachability;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one checkpoint is probed and which results count (R22). The node and the simulator
 * both use it. Confined to one thread; all times are monotonic nanoseconds.
 *
 * <p>Regular probes start at a fixed rate, delayed by a jitter of up to 10% of the interval. Each
 * begins a <em>round</em>, which normally ends with that probe's result. If the probe is overdue,
 * retries overlap it until a probe succeeds or the checkpoint is FAIL. A probe is overdue after the
 * {@linkplain #retryIntervalNanos retry interval} or twice the target's last response time,
 * whichever is longer, so a healthy target gets no retries even if it is slow.
 *
 * <ul>
 *   <li>A success ends the round and discards the round's unreported failures. A short outage
 *       therefore never fails the checkpoint, however many probes it has affected.
 *   <li>Failures are reported in the order in which the probes started.
 *   <li>A retry's failure is reported only after the whole timeout. Otherwise, a router that
 *       rejects several waiting probes at once would fail the checkpoint during a short outage.
 * </ul>
 */
public final class CheckpointSchedule {
  /** The time of an event that is not scheduled. */
  public static final long NOT_SCHEDULED = Long.MAX_VALUE;

  /** A result that counts for the checkpoint's health, with the start time of its probe. */
  public record Report(long startedAtNanos, CheckpointProbeResult result) {}

  /** A started probe. Pass it to {@link #recordResult}. */
  public static final class StartedProbe {
    private final long startedAtNanos;
    private final long reportFailureAtNanos;
    private @Nullable CheckpointProbeResult result;

    private StartedProbe(long startedAtNanos, long reportFailureAtNanos) {
      this.startedAtNanos = startedAtNanos;
      this.reportFailureAtNanos = reportFailureAtNanos;
    }
  }

  private final long intervalNanos;
  private final long timeoutNanos;
  private final long retryIntervalNanos;
  private final int failThreshold;
  private final DoubleSupplier random;
  private final long firstProbeAtNanos;

  /** The current round's probes whose results have not been reported, oldest first. */
  private final Deque<StartedProbe> round = new ArrayDeque<>();

  private long nextProbeAtNanos;
  private long lastResponseNanos;
  private int consecutiveFailures;

  /**
   * Schedules the first probe at a random point in the first interval.
   *
   * @param random supplies numbers from 0 (inclusive) to 1 (exclusive)
   */
  public CheckpointSchedule(CheckpointProfile profile, DoubleSupplier random, long nowNanos) {
    this.intervalNanos = profile.interval().toNanos();
    this.timeoutNanos = profile.timeout().toNanos();
    this.retryIntervalNanos = retryIntervalNanos(profile);
    this.failThreshold = profile.thresholds().fail();
    this.random = random;
    this.firstProbeAtNanos = nowNanos + (long) (random.getAsDouble() * intervalNanos);
    this.nextProbeAtNanos = firstProbeAtNanos;
    this.lastResponseNanos = timeoutNanos; // Unknown, so the first probe is never overdue.
  }

  /**
   * Returns the time between overlapping probes: a quarter of the interval, but at least an eighth
   * of the timeout, which limits the number of open connections. There are no retries unless it is
   * shorter than the timeout.
   */
  static long retryIntervalNanos(CheckpointProfile profile) {
    return Math.max(profile.interval().toNanos() / 4, profile.timeout().toNanos() / 8);
  }

  /** Returns when the next probe is due, or {@link #NOT_SCHEDULED} until the round has ended. */
  public long nextProbeAtNanos() {
    return nextProbeAtNanos;
  }

  /**
   * Returns when the next probe or the report of a known failure is due, or {@link #NOT_SCHEDULED}
   * if only a result can make progress.
   */
  public long nextDeadlineNanos() {
    StartedProbe oldest = round.peekFirst();
    return oldest == null || oldest.result == null
        ? nextProbeAtNanos
        : Math.min(nextProbeAtNanos, oldest.reportFailureAtNanos);
  }

  /** Returns whether a round has begun and has probes that are not yet reported or discarded. */
  public boolean isRoundInProgress() {
    return !round.isEmpty();
  }

  /** Records the start of a probe that is due. The caller runs the probe. */
  public StartedProbe startProbe(long nowNanos) {
    boolean isRetry = isRoundInProgress();
    long overdueAfterNanos =
        isRetry || consecutiveFailures > 0
            ? retryIntervalNanos
            : Math.max(retryIntervalNanos, 2 * lastResponseNanos);
    nextProbeAtNanos =
        overdueAfterNanos < timeoutNanos && consecutiveFailures < failThreshold
            ? nowNanos + overdueAfterNanos
            : NOT_SCHEDULED;
    StartedProbe probe = new StartedProbe(nowNanos, isRetry ? nowNanos + timeoutNanos : nowNanos);
    round.addLast(probe);
    return probe;
  }

  /** Records a probe's result for {@link #takeReports}. It is ignored if its round has ended. */
  public void recordResult(StartedProbe probe, CheckpointProbeResult result) {
    probe.result = result;
  }

  /** Removes and returns the results that are due, in the order in which they count. */
  public List<Report> takeReports(long nowNanos) {
    for (StartedProbe probe : round.reversed()) {
      if (probe.result != null && probe.result.ok()) {
        List<Report> success = List.of(new Report(probe.startedAtNanos, probe.result));
        consecutiveFailures = 0;
        lastResponseNanos = nowNanos - probe.startedAtNanos;
        endRound(nowNanos);
        return success;
      }
    }
    List<Report> failures = new ArrayList<>();
    while (round.peekFirst() instanceof StartedProbe oldest
        && oldest.result instanceof CheckpointProbeResult failure
        && nowNanos >= oldest.reportFailureAtNanos) {
      failures.add(new Report(oldest.startedAtNanos, failure));
      consecutiveFailures = Math.min(consecutiveFailures + 1, failThreshold);
      round.removeFirst();
      if (round.isEmpty()) {
        endRound(nowNanos);
      } else if (consecutiveFailures == failThreshold) {
        nextProbeAtNanos = NOT_SCHEDULED;
      }
    }
    return failures;
  }

  /** Schedules the next regular probe, skipping those that the round has outlasted. */
  private void endRound(long nowNanos) {
    round.clear();
    long nextCycle = Math.floorDiv(nowNanos - firstProbeAtNanos, intervalNanos) + 1;
    long jitterNanos = (long) (random.getAsDouble() * intervalNanos / 10);
    nextProbeAtNanos = firstProbeAtNanos + nextCycle * intervalNanos + jitterNanos;
  }
}
