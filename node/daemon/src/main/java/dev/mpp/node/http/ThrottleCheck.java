package dev.mpp.node.http;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pacing.FailoverBudget;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.ThrottleAdvice;
import io.micronaut.http.HttpStatus;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Translates the current {@link ThrottleAdvice} of a service into an HTTP answer. Thread-safe.
 *
 * @param budgets returns the current budget of a service
 * @param nanoClock the monotonic clock used by snapshots
 */
public record ThrottleCheck(
    Function<ServiceName, Optional<FailoverBudget>> budgets,
    Supplier<NodeSnapshot> snapshot,
    LongSupplier nanoClock) {
  /** An HTTP status and the line for the response body. */
  record Answer(HttpStatus status, String line) {}

  Answer evaluate(ServiceName name) {
    ThrottleAdvice advice =
        ThrottleAdvice.evaluate(snapshot.get(), name, budgets, nanoClock.getAsLong());
    HttpStatus status =
        switch (advice.kind()) {
          case GO -> HttpStatus.OK;
          case FAILOVER_TOO_SLOW -> HttpStatus.TOO_MANY_REQUESTS;
          case NO_PREDICTION -> HttpStatus.SERVICE_UNAVAILABLE;
          case NOT_APPLICABLE -> HttpStatus.NOT_FOUND;
        };
    return new Answer(status, (status == HttpStatus.OK ? "GO " : "WAIT ") + advice.reason());
  }
}
