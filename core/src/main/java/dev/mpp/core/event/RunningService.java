package dev.mpp.core.event;

import dev.mpp.core.model.OperatorResult;
import java.util.List;

/**
 * A service that this process manages, routes or observes. The default methods suit a service that
 * takes no lease and changes no server. Event-loop thread only.
 */
public interface RunningService extends ServiceHandler {
  /**
   * Starts the service without a role inherited from another process, and requests the first polls.
   */
  void start(StepContext step);

  /** Called before this handler is discarded because the site's other instance acts. */
  default void leaveToOtherInstance(StepContext step) {}

  /**
   * Executes or refuses an operator command.
   *
   * @param dryRun only reports the outcome; the caller must discard the commands in {@code step}
   */
  List<OperatorResult> handleRequest(
      SiteEvent.ServiceRequest request, boolean dryRun, StepContext step);

  /** Performs all work that is due. */
  void evaluate(StepContext step);

  /**
   * Returns when {@link #evaluate} is due without a new event; {@link Long#MIN_VALUE} for
   * immediately.
   */
  long nextDeadlineNanos();

  /**
   * Reports that an input has changed, so that a service that must react makes its evaluation due
   * now.
   */
  default void requestEvaluation(long nowNanos) {}

  /**
   * Returns whether this handler may change servers. If so, it receives polls only while this
   * instance is in control.
   */
  boolean canChangeServers();

  /**
   * Returns whether this handler may claim the lease. If so, it receives operator commands only
   * while this instance is in control.
   */
  boolean canHoldLease();

  /** Returns whether this process holds the lease and should renew it. */
  default boolean shouldRenewLease(long nowNanos) {
    return false;
  }

  /**
   * Handles an applied lease renewal without an evaluation, or returns false if that is not
   * possible.
   */
  default boolean tryHandleRenewal(StepContext step) {
    return false;
  }

  /** Starts to reserve a held lease for the next process, if that is possible (R13). */
  default void beginRestart(SiteEvent.OperatorRestart request, StepContext step) {}

  /** Undoes {@link #beginRestart}. */
  default void cancelRestart() {}

  /** Returns whether this service lets the process exit after {@link #beginRestart}. */
  default RestartProgress restartProgress(long nowNanos) {
    return new RestartProgress.NoLease();
  }
}
