package dev.mpp.core.service.consistency;

import dev.mpp.core.lease.LeaseTiming;

/**
 * Decides whether a promotion may replace another site's writer, which may have accepted writes
 * without its binary log (R37). A pure function.
 *
 * <pre>
 * the writer       verdict
 * ---------------  ------------------------------------------------
 * UNLOGGED_WRITES  REFUSE
 * RESPONDING       WAIT for the lease's fence budget, then PROCEED
 * UNKNOWN          WAIT for the direct fence's budget, then PROCEED
 * UNREACHABLE      PROCEED
 * FULLY_LOGGED     PROCEED
 * </pre>
 *
 * <p>The verdict is always PROCEED if an operator has accepted the loss.
 */
public final class UnloggedWriteRule {
  /** The result of checking the former ACTIVE server for unlogged writes. */
  enum Finding {
    /** Neither a check nor a fence has shown whether the server is running. */
    UNKNOWN,
    /** The direct fence was refused or failed, and the server answers no check. */
    UNREACHABLE,
    /** The server answers, but its record has not been read after its fence in this epoch. */
    RESPONDING,
    /** The server is read-only, and has no record of unlogged writes. */
    FULLY_LOGGED,
    /** The server is read-only, and may hold commits that no binary log contains. */
    UNLOGGED_WRITES
  }

  /** Whether the promotion may record the new in-sync set (step 3 of R8). */
  public enum Verdict {
    PROCEED,
    WAIT,
    REFUSE
  }

  private UnloggedWriteRule() {}

  /**
   * Returns the verdict for a promotion.
   *
   * @param waitedNanos the time since the promotion began
   */
  static Verdict decide(
      Finding finding, boolean lossAccepted, long waitedNanos, LeaseTiming timing) {
    if (lossAccepted) {
      return Verdict.PROCEED;
    }
    return switch (finding) {
      case UNLOGGED_WRITES -> Verdict.REFUSE;
      case RESPONDING -> waitIf(waitedNanos < timing.fenceBudgetNanos());
      case UNKNOWN -> waitIf(waitedNanos < LeaseTiming.DIRECT_FENCE_BUDGET_NANOS);
      case UNREACHABLE, FULLY_LOGGED -> Verdict.PROCEED;
    };
  }

  private static Verdict waitIf(boolean hasTimeLeft) {
    return hasTimeLeft ? Verdict.WAIT : Verdict.PROCEED;
  }
}
