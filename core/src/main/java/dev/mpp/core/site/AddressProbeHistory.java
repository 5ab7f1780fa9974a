package dev.mpp.core.site;

import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressObservation.State;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.reachability.AddressProbeResult.ExpectedRoute;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns this node's probes of one service address into an observation. A failure counts only if the
 * address has answered before and its load balancer should be forwarding. Event-loop thread only.
 */
final class AddressProbeHistory {
  /** Longer than a reload of a load balancer, or a VRRP takeover with default timings. */
  private static final long MIN_FAILURE_NANOS = 5_000_000_000L;

  private static final int MIN_FAILED_PROBES = 3;

  /** The time that a load balancer may take to follow a change of the routing. */
  private static final long FOLLOW_TIMEOUT_NANOS = 15_000_000_000L;

  /** A success this soon after a change may still come from the previous server. */
  private static final long PREVIOUS_ROUTE_NANOS = 3_000_000_000L;

  private boolean reached;

  /** False if the load balancer has no read port, and so never answers at a standby site. */
  private boolean reachedWithoutWriter;

  private AddressProbeResult latest;
  private long routeChangedAtNanos;
  private boolean routeFollowed;
  private int failures;
  private long firstFailureStartNanos;
  private long firstFailureEndNanos;

  /** When each other address first answered during the current failure. */
  private final Map<AddressProbeHistory, Long> alternatives = new LinkedHashMap<>();

  /** Creates a history. The caller must also {@link #record} the first result. */
  AddressProbeHistory(AddressProbeResult first) {
    latest = first;
    routeChangedAtNanos = first.startedAtNanos();
    routeFollowed = first.isSuccess();
  }

  void record(AddressProbeResult result, long nowNanos) {
    ExpectedRoute route = result.route();
    if (!route.equals(latest.route())) {
      routeChangedAtNanos = result.startedAtNanos();
      routeFollowed = false;
    }
    latest = result;
    routeFollowed |=
        result.startedAtNanos() - routeChangedAtNanos
            >= (result.isSuccess() ? PREVIOUS_ROUTE_NANOS : FOLLOW_TIMEOUT_NANOS);
    boolean mustAnswer = routeFollowed && !route.servers().isEmpty();
    reached |= result.writePortAnswered() || result.readPortAnswered();
    reachedWithoutWriter |=
        result.readPortAnswered()
            || (result.isSuccess()
                && !route.writes()
                && result.startedAtNanos() - routeChangedAtNanos >= FOLLOW_TIMEOUT_NANOS);
    if (result.isSuccess() || !mustAnswer || !hasBeenReached()) {
      failures = 0;
      alternatives.clear();
    } else if (failures++ == 0) {
      firstFailureStartNanos = result.startedAtNanos();
      firstFailureEndNanos = nowNanos;
    }
  }

  /** Takes note of the result that another address of the service has just recorded (R22). */
  void compareWith(AddressProbeHistory other, long nowNanos) {
    if (!other.latest.isSuccess()) {
      alternatives.remove(other);
    } else if (failures > 0 && other.latest.startedAtNanos() >= firstFailureEndNanos) {
      alternatives.putIfAbsent(other, nowNanos);
    }
  }

  /**
   * Returns empty if this node has never reached the address in a way that applies to the site's
   * role.
   */
  Optional<AddressObservation> toObservation() {
    if (!hasBeenReached()) {
      return Optional.empty();
    }
    List<SiteId> workingSites =
        alternatives.entrySet().stream()
            .filter(answered -> answered.getValue() < latest.startedAtNanos())
            .map(answered -> answered.getKey().latest.site())
            .distinct()
            .toList();
    return Optional.of(
        new AddressObservation(
            latest.site(),
            latest.host(),
            state(),
            latest.route().epoch(),
            latest.isSuccess() ? "" : latest.error(),
            !latest.isSuccess() && latest.readPortAnswered(),
            workingSites));
  }

  private boolean hasBeenReached() {
    return latest.isSuccess() || (latest.route().writes() ? reached : reachedWithoutWriter);
  }

  private State state() {
    if (failures == 0) {
      return latest.isSuccess() ? State.WORKING : State.INCONCLUSIVE;
    }
    return failures >= MIN_FAILED_PROBES
            && latest.startedAtNanos() - firstFailureStartNanos >= MIN_FAILURE_NANOS
        ? State.FAILING
        : State.SUSPECT;
  }
}
