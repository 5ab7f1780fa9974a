package dev.mpp.view.status.verdict;

import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.List;
import java.util.Optional;

/**
 * Finds the operator action that prevents automatic failover. A hold that ends by itself has no
 * remedy.
 */
final class OperatorHold {
  private OperatorHold() {}

  /**
   * Returns the first of a pause, a pinned server, a release and a switchover that is in effect.
   */
  static Optional<Problem> find(ServiceEvidence evidence) {
    return findPause(evidence)
        .or(() -> findPinnedServer(evidence))
        .or(() -> findRelease(evidence))
        .or(() -> findSwitchover(evidence));
  }

  private static Optional<Problem> findPause(ServiceEvidence evidence) {
    return evidence
        .entry()
        .paused()
        .map(
            pause ->
                new Problem(
                    FaultCode.SERVICE_PAUSED,
                    "automatic failover is paused by " + pause.requestedBy(),
                    List.of("reason: " + pause.reason()),
                    FaultCode.SERVICE_PAUSED.remedyFor(evidence.name())));
  }

  private static Optional<Problem> findPinnedServer(ServiceEvidence evidence) {
    return evidence
        .currentOrLastActiveSite()
        .flatMap(
            site -> evidence.findPinnedServer(site).map(server -> ofPinnedServer(site, server)));
  }

  private static Problem ofPinnedServer(SiteId site, ServerView server) {
    String requestedBy = server.override().orElseThrow().requestedBy();
    return new Problem(
        FaultCode.SERVER_OVERRIDE,
        server.address() + " is pinned ACTIVE by " + requestedBy,
        List.of("automatic failover is disabled"),
        Remedy.of(MppCommand.forServer("server unset HOST:PORT"))
            .forServer(site, server.address()));
  }

  private static Optional<Problem> findRelease(ServiceEvidence evidence) {
    if (evidence.entry().settings().hasMode(ManagementState.Mode.RELEASING)) {
      return Optional.of(
          new Problem(
              FaultCode.RELEASE_IN_PROGRESS,
              "release in progress",
              List.of("automatic failover is disabled"),
              Remedy.NONE));
    }
    return Optional.empty();
  }

  private static Optional<Problem> findSwitchover(ServiceEvidence evidence) {
    Optional<TrafficHold> trafficHold =
        evidence.snapshot().localView().traffic().findHold(evidence.name());
    FaultCode code = FaultCode.SWITCHOVER_IN_PROGRESS;
    String routers = trafficHold.isPresent() ? "routers are holding traffic" : "";
    return evidence
        .entry()
        .switchover()
        .map(
            move ->
                new Problem(
                    code,
                    "switchover to " + move.target() + " in progress",
                    List.of("requested by " + move.requestedBy(), routers),
                    Remedy.NONE))
        .or(
            () ->
                trafficHold.map(
                    hold ->
                        new Problem(
                            code,
                            "switchover at " + hold.coordinator() + " in progress",
                            List.of(routers),
                            Remedy.NONE)));
  }
}
