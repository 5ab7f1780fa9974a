package dev.mpp.core.pacing;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CommitPacing;
import java.time.Duration;
import java.util.OptionalDouble;

/**
 * Derives the commit delay of the ACTIVE server from its successor's backlog. A pure function, to
 * be called every {@link #INTERVAL}.
 *
 * <p>The rule has two steps, because the backlog is known only a second or two late:
 *
 * <ol>
 *   <li>The backlog slowly determines the allowed commit rate: the successor's apply rate, plus or
 *       minus what brings the catch-up time to its target.
 *   <li>The delay quickly follows the ratio of the measured commit rate to the allowed rate. This
 *       needs no knowledge of the number of clients or of their latency.
 * </ol>
 *
 * <p>{@link PacingTrial} suspends a delay that does not reduce the backlog.
 *
 * <p>A fixed map from the predicted time to a delay would oscillate, because the backlog is known
 * late and the effect of a millisecond depends on the number of clients.
 */
public final class PacingRule {
  public static final Duration INTERVAL = Duration.ofMillis(250);

  /** Far below the 1 s from which a commit counts as slow, and below the length of a permit. */
  public static final long MAX_DELAY_MICROS = 50_000;

  /** Lets a delay of zero grow by multiplication. */
  private static final double BASE_MICROS = 1_000;

  /** Limits the effect of one measurement of the commit rate. */
  private static final double MAX_RATE_RATIO = 3;

  private static final double MAX_NOISE_RATIO = 1.4;

  /** However large the backlog is, applications keep this share of the apply rate. */
  private static final double MIN_RATE_SHARE = 0.7;

  /**
   * In transactions per second. A slower applier is blocked or in long transactions. A delay would
   * not help it, because even a single client commits faster at the maximum delay.
   */
  private static final long MIN_APPLY_RATE = 10;

  /** A backlog that takes no longer to apply is only the latest group or two of commits. */
  private static final double IN_FLIGHT_SECONDS = 2 * MAX_DELAY_MICROS / 1e6;

  /** The first slow poll may only show that a long transaction has begun. */
  private static final int POLLS_BEFORE_PACING = 2;

  /** How long the delay survives without a usable measurement, such as after one lost poll. */
  private static final int MAX_BLIND_STEPS = 8;

  /** Ten seconds. */
  private static final int STEPS_BEFORE_WARNING = 40;

  private PacingRule() {}

  /**
   * What the rule remembers between two calls.
   *
   * @param backlog the last usable measurement
   * @param applyRate the smoothed apply rate in transactions per second
   * @param polls the measurements since the successor fell behind, counted up to two
   * @param blindSteps the consecutive calls without a usable measurement
   * @param overBudgetSteps the consecutive calls with a catch-up time that exceeds the budget
   * @param trial whether the delay has reduced the backlog
   */
  public record State(
      CommitPacing pacing,
      ApplyBacklog backlog,
      double applyRate,
      int polls,
      int blindSteps,
      int overBudgetSteps,
      PacingTrial trial) {
    /** The successor keeps up, or a delay would not help it. */
    public static final State IDLE =
        new State(CommitPacing.NONE, ApplyBacklog.EMPTY, 0, 0, 0, 0, PacingTrial.NONE);

    /** Returns whether there is nothing to remember. */
    public boolean isIdle() {
      return !needsCommitRate() && trial.equals(PacingTrial.NONE);
    }

    /** Returns whether the next call uses the commit rate. */
    public boolean needsCommitRate() {
      return polls > 0;
    }

    /** The warning of a failed trial lasts until the successor is within the budget. */
    private State withTrial(PacingTrial next) {
      boolean insufficient = next.failures() > 0 || pacing.insufficient();
      return new State(
          new CommitPacing(pacing.delayMicros(), insufficient, ""),
          backlog,
          applyRate,
          polls,
          blindSteps,
          overBudgetSteps,
          next);
    }
  }

  /**
   * Returns the next state, whose {@link State#pacing} is to be set on the server.
   *
   * @param backlog of the server that would take over; {@link ApplyBacklog#UNREPORTED} if none
   * @param commitRate the ACTIVE server's transactions per second since the previous call; empty if
   *     not measured
   */
  public static State next(
      State state, FailoverBudget budget, ApplyBacklog backlog, OptionalDouble commitRate) {
    State paced =
        state.trial().isSuspended() ? State.IDLE : pace(state, budget, backlog, commitRate);
    PacingTrial trial = state.trial().next(budget, backlog, paced.pacing().isDelaying());
    return (trial.isSuspended() ? State.IDLE : paced).withTrial(trial);
  }

  private static State pace(
      State state, FailoverBudget budget, ApplyBacklog backlog, OptionalDouble commitRate) {
    return switch (backlog.state()) {
      case STOPPED, STALLED -> State.IDLE;
      case UNREPORTED -> holdBriefly(state);
      case ESTIMATED, MEASURING ->
          backlog.transactions() > 0 && backlog.applyRate() < MIN_APPLY_RATE
              ? holdBriefly(state)
              : adjust(state, budget, backlog, commitRate);
    };
  }

  private static State holdBriefly(State state) {
    return state.pacing().isDelaying() && state.blindSteps() < MAX_BLIND_STEPS
        ? new State(
            state.pacing(),
            state.backlog(),
            state.applyRate(),
            state.polls(),
            state.blindSteps() + 1,
            state.overBudgetSteps(),
            state.trial())
        : State.IDLE;
  }

  private static State adjust(
      State state, FailoverBudget budget, ApplyBacklog backlog, OptionalDouble commitRate) {
    boolean isNewPoll = !backlog.equals(state.backlog()) && backlog.transactions() > 0;
    double applyRate = isNewPoll ? smoothApplyRate(state, backlog.applyRate()) : state.applyRate();
    double catchUpSeconds = backlog.transactions() == 0 ? 0 : backlog.transactions() / applyRate;
    if (!state.pacing().isDelaying() && catchUpSeconds < budget.watchSeconds()) {
      return State.IDLE;
    }
    if (state.pacing().isDelaying() && catchUpSeconds <= IN_FLIGHT_SECONDS) {
      applyRate = raiseApplyRate(Math.max(applyRate, state.applyRate()), budget);
    }
    int polls = Math.min(state.polls() + (isNewPoll ? 1 : 0), POLLS_BEFORE_PACING);
    long delayMicros = state.pacing().delayMicros();
    if (polls == POLLS_BEFORE_PACING && commitRate.isPresent()) {
      double share = 1 + (budget.targetSeconds() - catchUpSeconds) / budget.settleSeconds();
      double allowedRate = applyRate * Math.max(MIN_RATE_SHARE, share);
      delayMicros = scaleDelay(delayMicros, commitRate.getAsDouble() / allowedRate);
    }
    int overBudgetSteps =
        catchUpSeconds > budget.allowedSeconds()
            ? Math.min(state.overBudgetSteps() + 1, STEPS_BEFORE_WARNING)
            : 0;
    boolean insufficient = overBudgetSteps == STEPS_BEFORE_WARNING && delayMicros > 0;
    return new State(
        new CommitPacing(delayMicros, insufficient, ""),
        backlog,
        applyRate,
        polls,
        0,
        overBudgetSteps,
        state.trial());
  }

  /** Discards the first measurement, during which the applier may still have been idle. */
  private static double smoothApplyRate(State state, long measured) {
    return state.polls() < POLLS_BEFORE_PACING
        ? measured
        : state.applyRate() + (measured - state.applyRate()) / 3;
  }

  /**
   * An applier that has caught up does not show how fast it could be. Its assumed rate therefore
   * doubles in each settling time, until a backlog returns or the delay has ended.
   */
  private static double raiseApplyRate(double applyRate, FailoverBudget budget) {
    return applyRate * Math.pow(2, INTERVAL.toMillis() / 1e3 / budget.settleSeconds());
  }

  /**
   * At most, the commit rate is inversely proportional to the delay. The square root therefore
   * corrects at most about half of the error in one step, and does not overshoot. An excess that is
   * too large to be noise counts in full.
   */
  private static long scaleDelay(long delayMicros, double rateRatio) {
    double ratio = Math.clamp(rateRatio, 1 / MAX_RATE_RATIO, MAX_RATE_RATIO);
    double factor = Math.max(Math.sqrt(ratio), ratio / Math.sqrt(MAX_NOISE_RATIO));
    return Math.clamp(
        Math.round((delayMicros + BASE_MICROS) * factor - BASE_MICROS), 0, MAX_DELAY_MICROS);
  }
}
