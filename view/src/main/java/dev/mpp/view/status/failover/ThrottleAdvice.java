package dev.mpp.view.status.failover;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pacing.FailoverBudget;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.Optional;
import java.util.function.Function;

/**
 * Whether a batch job may write without lengthening a failover too much. With a {@code
 * failover-budget}, jobs are told to wait before MPP delays commits, so that they yield before
 * applications are affected.
 */
public record ThrottleAdvice(Kind kind, String reason) {
  /** Without a budget. Half of a slow catch-up, because jobs react a second or two late. */
  private static final double DEFAULT_CATCH_UP_SECONDS = ApplyBacklog.SLOW_MILLIS / 2e3;

  /** Only {@link #GO} allows the job to write. */
  public enum Kind {
    GO,
    /** The predicted failover time is too long or unknown. */
    FAILOVER_TOO_SLOW,
    NO_PREDICTION,
    /** The service does not exist, or is a Galera cluster. */
    NOT_APPLICABLE
  }

  /**
   * Returns the advice for a service.
   *
   * @param budgets returns the current budget of an existing service
   */
  public static ThrottleAdvice evaluate(
      NodeSnapshot snapshot,
      ServiceName name,
      Function<ServiceName, Optional<FailoverBudget>> budgets,
      long nowNanos) {
    NodeSnapshot.Service service = snapshot.findService(name).orElse(null);
    if (service == null || snapshot.kindOf(service) != ServiceKind.FAILOVER) {
      return new ThrottleAdvice(Kind.NOT_APPLICABLE, name + " is not a failover service");
    }
    if (nowNanos - snapshot.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS) {
      return new ThrottleAdvice(Kind.NO_PREDICTION, "this node's event loop is stalled");
    }
    if (service.entry().paused().isPresent()) {
      return new ThrottleAdvice(Kind.NO_PREDICTION, "the service is paused; see mpp resume");
    }
    double limitSeconds =
        budgets.apply(name).map(FailoverBudget::watchSeconds).orElse(DEFAULT_CATCH_UP_SECONDS);
    return FailoverPrediction.of(snapshot, service, nowNanos)
        .map(prediction -> evaluate(prediction, limitSeconds))
        .orElse(
            new ThrottleAdvice(
                Kind.NO_PREDICTION, "no standby could take over now; see mpp status"));
  }

  private static ThrottleAdvice evaluate(FailoverPrediction prediction, double limitSeconds) {
    ApplyBacklog backlog = prediction.backlog();
    return backlog.isEstimated() && backlog.catchUpMillis() < 1_000 * limitSeconds
        ? new ThrottleAdvice(Kind.GO, prediction.describe())
        : new ThrottleAdvice(Kind.FAILOVER_TOO_SLOW, prediction.describe());
  }
}
