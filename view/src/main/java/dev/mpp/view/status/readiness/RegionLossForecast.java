package dev.mpp.view.status.readiness;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.view.status.evidence.FailoverForecast;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.verdict.RegionEvaluator;
import dev.mpp.view.status.verdict.RegionStatus;
import dev.mpp.view.status.verdict.RegionStatus.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Tells {@code mpp ready} what the loss of each whole region would do to a service. */
record RegionLossForecast(ServiceEvidence evidence) {
  /** Returns no clauses unless the service is ACTIVE in one of several regions. */
  List<String> describe() {
    List<RegionStatus> regions = new RegionEvaluator(evidence).listRegions();
    if (regions.size() < 2 || regions.getFirst().role() != Role.ACTIVE) {
      return List.of();
    }
    List<String> clauses = new ArrayList<>();
    for (RegionStatus region : regions) {
      if (region.role() != Role.ACTIVE) {
        clauses.add(region.describe());
      }
      describeLoss(region.name())
          .ifPresent(
              outcome -> clauses.add("if region " + region.name() + " were lost, " + outcome));
    }
    return clauses;
  }

  /** Returns empty if the ACTIVE site would stay ACTIVE. */
  private Optional<String> describeLoss(String region) {
    FailoverPlan plan =
        FailoverForecast.ofLosing(
            Set.copyOf(evidence.snapshot().regions().sitesIn(region)),
            evidence.snapshot(),
            FailoverForecast.settingsOf(evidence),
            evidence.nowNanos());
    return switch (plan.outcome()) {
      case UNCHANGED -> Optional.empty();
      case FAILS_OVER -> Optional.of(plan.nextActiveSite().orElseThrow() + " would take over");
      case NO_ELIGIBLE_SITE ->
          Optional.of(
              "writes would stop until an operator accepts the loss of the last commits"
                  + " with mpp takeover --force");
      case NO_QUORUM ->
          Optional.of(
              "only %d of %d nodes would remain connected, and quorum requires %d"
                  .formatted(plan.remainingVoters(), plan.voters(), plan.quorumSize()));
    };
  }
}
