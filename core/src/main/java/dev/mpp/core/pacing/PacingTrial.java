package dev.mpp.core.pacing;

import dev.mpp.core.model.ApplyBacklog;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether the commit delay is worth its cost. If the budget is exceeded and 10 s of delay
 * have not reduced the backlog, the delay only slows down clients that are not the cause. It is
 * then suspended, for longer after each such trial. All counts are calls of {@link
 * PacingRule#next}.
 *
 * @param backlogs the backlog in transactions at each recent step with a delay, oldest first
 * @param quietSteps the consecutive steps without a delay; between trials, without a report
 * @param failures the trials that have failed since the successor was last within the budget
 * @param suspendedSteps the steps until the next trial
 */
public record PacingTrial(List<Long> backlogs, int quietSteps, int failures, int suspendedSteps) {
  static final PacingTrial NONE = new PacingTrial(List.of(), 0, 0, 0);

  private static final int STEPS_PER_SECOND = (int) (1_000 / PacingRule.INTERVAL.toMillis());

  /** A job's long transactions interrupt the delay, but do not start a new trial. */
  private static final int MAX_QUIET_STEPS = 10 * STEPS_PER_SECOND;

  private static final int MIN_HALF_TRIAL_SECONDS = 5;
  private static final int FIRST_SUSPENSION_SECONDS = 60;
  private static final int MAX_SUSPENSION_SECONDS = 600;

  public PacingTrial {
    backlogs = List.copyOf(backlogs);
  }

  /** Returns whether commits must not be delayed, because the last trial has failed. */
  public boolean isSuspended() {
    return suspendedSteps > 0;
  }

  /** Returns the state after a step in which the delay was as given. */
  PacingTrial next(FailoverBudget budget, ApplyBacklog backlog, boolean delaying) {
    if (backlog.state() == ApplyBacklog.State.STOPPED
        || (backlog.isEstimated() && backlog.catchUpMillis() <= 1e3 * budget.allowedSeconds())) {
      return NONE;
    }
    boolean reported = backlog.state() != ApplyBacklog.State.UNREPORTED;
    if (delaying && reported) {
      return record(budget, backlog.transactions());
    }
    int quiet = reported && failures > 0 && backlogs.isEmpty() ? 0 : quietSteps + 1;
    if (quiet < MAX_QUIET_STEPS && !equals(NONE)) {
      return new PacingTrial(backlogs, quiet, failures, Math.max(0, suspendedSteps - 1));
    }
    return reported ? new PacingTrial(List.of(), 0, failures, 0) : NONE;
  }

  /**
   * The backlog still grows while the delay builds up, so it may also be smaller than in the middle
   * of the trial. With rare polls, each half must be long enough to show a change.
   */
  private PacingTrial record(FailoverBudget budget, long transactions) {
    int half = (int) (STEPS_PER_SECOND * Math.max(MIN_HALF_TRIAL_SECONDS, budget.settleSeconds()));
    if (backlogs.size() >= 2 * half
        && transactions >= Math.max(backlogs.getFirst(), backlogs.get(half))) {
      int seconds =
          Math.min(FIRST_SUSPENSION_SECONDS << Math.min(failures, 10), MAX_SUSPENSION_SECONDS);
      return new PacingTrial(List.of(), 0, failures + 1, seconds * STEPS_PER_SECOND);
    }
    List<Long> recent =
        Stream.concat(backlogs.stream(), Stream.of(transactions))
            .skip(Math.max(0, backlogs.size() + 1 - 2 * half))
            .toList();
    return new PacingTrial(recent, 0, failures, 0);
  }
}
