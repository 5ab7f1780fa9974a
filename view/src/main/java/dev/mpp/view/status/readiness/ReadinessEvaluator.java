package dev.mpp.view.status.readiness;

import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.evidence.FailoverForecast;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.failover.SuccessorEvaluator;
import dev.mpp.view.status.verdict.ServiceVerdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Builds the report of {@code mpp ready}. Whether a failover would work is the {@link
 * FailoverStatus} of the service's verdict. The report adds each site's part, and the warnings.
 */
public final class ReadinessEvaluator {
  private final ServiceEvidence evidence;
  private final Readiness readiness;
  private final ServiceVerdict verdict;
  private final FailoverPlan plan;
  private final Optional<FailoverPrediction> prediction;

  private ReadinessEvaluator(
      ServiceEvidence evidence, Readiness readiness, ServiceVerdict verdict) {
    this.evidence = evidence;
    this.readiness = readiness;
    this.verdict = verdict;
    this.plan = FailoverForecast.ofLosingActiveSite(evidence);
    this.prediction =
        FailoverPrediction.of(evidence.snapshot(), evidence.service(), evidence.nowNanos());
  }

  /**
   * Returns the report for a service.
   *
   * @param verdict the service's verdict for the same snapshot, readiness and instant
   */
  public static ReadinessReport evaluate(
      NodeSnapshot snapshot,
      Service service,
      Readiness readiness,
      ServiceVerdict verdict,
      long nowNanos) {
    return new ReadinessEvaluator(
            new ServiceEvidence(snapshot, service, nowNanos), readiness, verdict)
        .createReport();
  }

  private ReadinessReport createReport() {
    FailoverStatus failover = verdict.failover();
    boolean statusOk = verdict.level() == ServiceVerdict.Level.OK;
    boolean staysSlow = prediction.filter(p -> p.backlog().persistent()).isPresent();
    List<String> summary = new ArrayList<>(describe(failover, " now"));
    if (evidence.snapshot().isObserveOnly(evidence.service())) {
      plan.activeSite()
          .map(site -> new SuccessorEvaluator(evidence, readiness, site).evaluate())
          .ifPresent(managed -> summary.addAll(describe(managed, " after mpp service manage")));
    } else if (!statusOk && !failover.isUnprotected()) {
      summary.add(
          "the service is %s: %s (see mpp status)"
              .formatted(verdict.level(), verdict.text().headline()));
    }
    prediction
        .filter(_ -> failover.isPossible())
        .ifPresent(p -> summary.add(p.describe() + (staysSlow ? " -> " + p.remedy() : "")));
    summary.addAll(new RegionLossForecast(evidence).describe());
    boolean withoutWarnings =
        failover.isPossible()
            && failover.kind() != FailoverStatus.Kind.MAY_FAIL
            && statusOk
            && !staysSlow
            && (failover.kind() == FailoverStatus.Kind.SERVER_FAILURE_ONLY || areAllSitesEligible())
            && doStandbysMatchActiveServer()
            && readiness.activeFindings().stream().noneMatch(Finding::hasFailed);
    return new ReadinessReport(
        failover,
        withoutWarnings,
        summary,
        plan.activeSite(),
        plan.sites().stream().map(this::describeSite).toList());
  }

  /**
   * Words an assessment as clauses.
   *
   * @param when the time to which the assessment applies, with a leading space
   */
  private List<String> describe(FailoverStatus failover, String when) {
    List<String> clauses = new ArrayList<>();
    clauses.add(
        switch (failover.kind()) {
          case READY -> "a failover would work" + when + ": " + describeSuccessor(failover);
          case SERVER_FAILURE_ONLY -> failover.summary();
          case MAY_FAIL ->
              "a failover would work%s: %s, but %s"
                  .formatted(when, describeSuccessor(failover), failover.cause());
          case UNKNOWN -> "whether a failover would work is " + failover.cause();
          case UNMANAGED, NO_WRITER, NO_TARGET, DAMAGED_TARGET, PREVENTED ->
              "a failover would NOT work" + when + ": " + failover.cause();
        });
    if (!failover.siteLossLimit().isEmpty()) {
      clauses.add(failover.siteLossLimit());
    } else if (failover.isPossible() && evidence.snapshot().runsWithoutRaft()) {
      plan.activeSite()
          .ifPresent(
              site -> clauses.add("if " + site + " is unreachable, it must first be proven down"));
    }
    if (!failover.remedy().isEmpty()) {
      clauses.add("-> " + evidence.snapshot().commandContext().toLine(failover.remedy()));
    }
    return clauses;
  }

  private String describeSuccessor(FailoverStatus failover) {
    if (!evidence.isSingleSite()) {
      return failover.targets().getFirst() + " would take over";
    }
    SiteId site = evidence.sites().findFirst().orElseThrow();
    return evidence
        .readyStandbys(site)
        .map(server -> server.address() + " would take over within " + site)
        .findFirst()
        .orElse(failover.summary());
  }

  private boolean areAllSitesEligible() {
    return plan.sites().stream()
        .noneMatch(
            s -> s.role() == FailoverRole.INELIGIBLE || s.role() == FailoverRole.UNREACHABLE);
  }

  private boolean doStandbysMatchActiveServer() {
    return readiness.standbys().stream()
        .allMatch(
            s ->
                switch (evidence.snapshot().kindOf(evidence.service())) {
                  case FAILOVER ->
                      s.server().state() == ServerState.STANDBY
                          && s.compared()
                          && s.findingCount() == 0;
                  case CLUSTER -> s.server().isInService() && s.server().status() == HealthLevel.OK;
                });
  }

  private ReadinessReport.Site describeSite(FailoverPlan.SiteForecast forecast) {
    SiteId site = forecast.site();
    FailoverStatus failover = verdict.failover();
    FailoverRole role = forecast.role();
    List<PromotionBlocker> blockers = forecast.blockers();
    if (plan.activeSite().equals(Optional.of(site))) {
      role = FailoverRole.ACTIVE;
    } else if (failover.targets().contains(site.name()) && !failover.siteLossLimit().isEmpty()) {
      // The summary has the blocker, which applies only to the loss of the whole site.
      role =
          failover.targets().indexOf(site.name()) == 0 ? FailoverRole.NEXT : FailoverRole.STANDBY;
      blockers = List.of();
    } else if (role == FailoverRole.NEXT && plan.activeSite().isPresent() && isOverruled()) {
      role = FailoverRole.STANDBY;
    }
    return new ReadinessReport.Site(
        site,
        role,
        blockers.stream()
            .map(
                blocker ->
                    WorkInProgress.withRejoinRemedy(
                        evidence.snapshot(), evidence.service(), site, blocker))
            .toList(),
        readiness.standbys().stream().filter(standby -> standby.site().equals(site)).toList());
  }

  /** Returns whether the summary denies the takeover that the plan forecasts. */
  private boolean isOverruled() {
    FailoverStatus failover = verdict.failover();
    return failover.isUnprotected() || failover.kind() == FailoverStatus.Kind.UNKNOWN;
  }
}
