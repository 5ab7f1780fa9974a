package dev.mpp.view.status;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.Clauses;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.status.FailoverStatus.State;
import java.util.List;
import java.util.Optional;

/**
 * Computes the {@link FailoverStatus} of a service. The first matching row applies.
 *
 * <pre>
 *   Evidence                                                       State
 *   observe mode, or the writer is not adopted yet                 NOT_READY
 *   the node has no quorum, or does not know where writes go       UNKNOWN
 *   a switchover is in progress                                    UNKNOWN
 *   a pause, a pinned server or a release is in effect             NOT_READY
 *   no server is writable                                          NOT_READY
 *   the writer's site has no lease or is unreachable               UNKNOWN
 *   otherwise                                                      see {@link FailoverOutlook}
 * </pre>
 */
record FailoverStatusEvaluator(ServiceEvidence evidence, ServiceProblems problems) {

  FailoverStatus evaluate(ServiceCondition condition, WriteStatus writes) {
    if (!evidence.isNodeStalled() && evidence.snapshot().isObserveOnly(evidence.service())) {
      return withoutTargets(State.NOT_READY, "MPP only observes the service");
    }
    if (condition instanceof ServiceCondition.AdoptionPending) {
      return withoutTargets(State.NOT_READY, "MPP has not adopted the writable server yet");
    }
    if (writes.state() == WriteStatus.State.UNKNOWN) {
      return new FailoverStatus(
          State.UNKNOWN, List.of(), writes.description(), writes.evidenceAgeMillis());
    }
    if (!evidence.snapshot().hasQuorum(evidence.nowNanos())) {
      return new FailoverStatus(
          State.UNKNOWN,
          List.of(),
          "unknown: " + evidence.localSite() + " has no quorum",
          evidence.leaseStoreAgeMillis());
    }
    Optional<OperatorHold> hold = OperatorHold.find(evidence);
    if (hold.isPresent()) {
      String headline = hold.get().text().headline();
      return hold.get().code() == FaultCode.SWITCHOVER_IN_PROGRESS
          ? withoutTargets(State.UNKNOWN, "unknown: " + headline)
          : withoutTargets(State.NOT_READY, headline);
    }
    if (writes.site().isEmpty()) {
      return withoutTargets(State.NOT_READY, "writes must be restored first");
    }
    SiteId site = writes.site().get();
    if (evidence.pool(site).isEmpty()) {
      return withoutTargets(
          State.UNKNOWN, "unknown: " + evidence.localSite() + " cannot reach " + site);
    }
    if (!evidence.activeSite().equals(writes.site()) || !evidence.entry().serving()) {
      return withoutTargets(State.UNKNOWN, "unknown: " + site + " has no confirmed lease");
    }
    return condition instanceof ServiceCondition.FenceFailed
        ? withoutTargets(State.NOT_READY, site + " cannot fence a server")
        : evaluateOutlook(site, writes);
  }

  private FailoverStatus evaluateOutlook(SiteId site, WriteStatus writes) {
    Optional<ServerAddress> bottleneck =
        GaleraClusters.findBottleneck(evidence.snapshot(), evidence.name(), evidence.nowNanos());
    if (bottleneck.isPresent()) {
      return withoutTargets(
          State.NOT_READY, bottleneck.get() + " would delay the commits of any other writer too");
    }
    if (evidence.isSingleSite()
        && writes.servers().size() > 1
        && FailoverObstacles.listObstacles(
                evidence.snapshot(), evidence.service(), evidence.nowNanos())
            .isEmpty()) {
      List<String> hosts = writes.servers().stream().map(ServerAddress::host).toList();
      return create(State.READY, hosts, "the other Galera writers would continue");
    }
    FailoverOutlook outlook = problems.outlook(site);
    String description = outlook.describe(evidence, site);
    return switch (outlook.kind()) {
      case READY -> create(State.READY, outlook.targets(), description);
      case LAST_RESORT, DOUBTFUL, SERVER_FAILURE_ONLY ->
          create(State.DOUBTFUL, outlook.targets(), description);
      case NO_TARGET ->
          withoutTargets(State.NOT_READY, description + ": " + Clauses.join(outlook.obstacles()));
    };
  }

  private FailoverStatus withoutTargets(State state, String description) {
    return create(state, List.of(), description);
  }

  private FailoverStatus create(State state, List<String> targets, String description) {
    return new FailoverStatus(state, targets, description, evidence.oldestReportAgeMillis());
  }
}
