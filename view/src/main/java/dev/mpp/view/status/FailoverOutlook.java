package dev.mpp.view.status;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Whether a writable service would survive the failure of its ACTIVE server.
 *
 * @param targets the sites that could take over or, at a single site, the hosts of ready standbys
 * @param obstacles why no failover would work; empty except with {@link Kind#NO_TARGET}
 */
record FailoverOutlook(Kind kind, List<String> targets, List<String> obstacles) {
  enum Kind {
    READY,
    /** Every eligible site has a failing pool or service address. */
    LAST_RESORT,
    /** A readiness check or the last promotion of a standby has failed. */
    DOUBTFUL,
    /** The loss of the whole site could not be proven, or would exceed the RPO bound. */
    SERVER_FAILURE_ONLY,
    NO_TARGET
  }

  static FailoverOutlook of(ServiceEvidence evidence, Readiness readiness, SiteId active) {
    List<String> targets = evidence.failoverTargetNames(Optional.of(active));
    List<String> obstacles =
        evidence.isSingleSite() && targets.isEmpty()
            ? List.of("no standby server is ready")
            : FailoverObstacles.listObstacles(
                evidence.snapshot(), evidence.service(), evidence.nowNanos());
    return new FailoverOutlook(
        obstacles.isEmpty() ? assessTargets(evidence, readiness, active) : Kind.NO_TARGET,
        obstacles.isEmpty() && !evidence.isSingleSite()
            ? retainWithQuorum(targets, evidence, active)
            : targets,
        obstacles);
  }

  /** Omits the sites that reach a quorum only through the ACTIVE site. */
  private static List<String> retainWithQuorum(
      List<String> sites, ServiceEvidence evidence, SiteId active) {
    return sites.stream()
        .filter(
            site ->
                QuorumWarnings.explainQuorumLossWithout(
                        evidence.snapshot(), active, List.of(new SiteId(site)), evidence.nowNanos())
                    .isEmpty())
        .toList();
  }

  private static Kind assessTargets(ServiceEvidence evidence, Readiness readiness, SiteId active) {
    if (!readiness.blockers().isEmpty()
        || evidence
            .sites()
            .flatMap(evidence::readyStandbys)
            .anyMatch(ServerView::hasFailedPromotion)) {
      return Kind.DOUBTFUL;
    }
    List<SiteId> eligible =
        StandbySites.findEligible(
            evidence.snapshot(), evidence.service(), Optional.of(active), evidence.nowNanos());
    if (!eligible.isEmpty()
        && !FailoverForecast.canAnyReplaceLostSite(
            eligible, active, evidence.snapshot(), evidence.service(), evidence.nowNanos())) {
      return Kind.SERVER_FAILURE_ONLY;
    }
    boolean lastResort =
        !eligible.isEmpty()
            && eligible.stream()
                .flatMap(site -> evidence.pool(site).stream())
                .allMatch(
                    pool ->
                        pool.status() == HealthLevel.FAIL
                            || pool.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING));
    return lastResort ? Kind.LAST_RESORT : Kind.READY;
  }

  /** Returns the outlook as one clause, without the obstacles. */
  String describe(ServiceEvidence evidence, SiteId active) {
    String names = String.join(", ", targets);
    return switch (kind) {
      case NO_TARGET -> describeMissingTarget(evidence, active);
      case DOUBTFUL -> names + " would be tried in a failover";
      case LAST_RESORT -> names + " would take over only as a last resort";
      case SERVER_FAILURE_ONLY ->
          names + " can take over if the server fails, but not if all of " + active + " is lost";
      case READY -> names + describeReadyTarget(evidence);
    };
  }

  private static String describeReadyTarget(ServiceEvidence evidence) {
    return FailoverPrediction.of(evidence.snapshot(), evidence.service(), evidence.nowNanos())
        .flatMap(FailoverPrediction::describeDelay)
        .map(delay -> " can take over, but " + delay)
        .orElse(" ready to take over");
  }

  /** Distinguishes a missing standby site from a missing standby server. */
  private static String describeMissingTarget(ServiceEvidence evidence, SiteId active) {
    if (evidence.isSingleSite()) {
      return "no server to fail over to";
    }
    String localStandbys =
        evidence
            .readyStandbys(active)
            .map(server -> server.address().toString())
            .collect(Collectors.joining(", "));
    // An eligible site still takes over from a failed server, because the node there can vote.
    boolean lacksOnlyQuorum =
        evidence.snapshot().kindOf(evidence.service()) == ServiceKind.FAILOVER
            && !StandbySites.findEligible(
                    evidence.snapshot(),
                    evidence.service(),
                    Optional.of(active),
                    evidence.nowNanos())
                .isEmpty();
    return "no site to fail over to"
        + (lacksOnlyQuorum ? " if all of " + active + " is lost" : "")
        + (localStandbys.isEmpty() ? "" : " (local standby: " + localStandbys + ")");
  }
}
