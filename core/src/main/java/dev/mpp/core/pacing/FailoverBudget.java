package dev.mpp.core.pacing;

import dev.mpp.core.model.ApplyBacklog;
import java.time.Duration;

/**
 * A service's {@code failover-budget}, and the limits for the catch-up time that follow from it.
 *
 * @param limit the longest acceptable failover time; above {@link ApplyBacklog#OTHER_PHASES_MILLIS}
 * @param pollInterval how often the backlog is measured
 */
public record FailoverBudget(Duration limit, Duration pollInterval) {
  /** The time from a poll until the ACTIVE site's node has its result. */
  private static final double REPORT_SECONDS = 0.5;

  /** Returns the longest catch-up within the budget. */
  double allowedSeconds() {
    return (limit.toMillis() - ApplyBacklog.OTHER_PHASES_MILLIS) / 1e3;
  }

  /** Returns the catch-up at which pacing settles. The rest is a margin for changes of the load. */
  double targetSeconds() {
    return allowedSeconds() / 2;
  }

  /** Returns the catch-up from which a standby counts as falling behind. */
  public double watchSeconds() {
    return targetSeconds() / 2;
  }

  /**
   * Returns the time constant with which the backlog approaches its target. A correction that is
   * not several times slower than the measurement would overshoot.
   */
  double settleSeconds() {
    return 2.5 * (pollInterval.toMillis() / 1e3 + REPORT_SECONDS);
  }
}
