package dev.mpp.view.status;

import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a failover of one service would work now. The forecast covers only failover
 * between sites, so:
 *
 * <ul>
 *   <li>Without an ACTIVE site, no failover is possible.
 *   <li>With one site, another server of that site must be ready.
 *   <li>With several sites, the forecast must find a site that takes over.
 * </ul>
 */
public final class ReadinessEvaluator {
  /** Whether a failover would work, with the reasons as clauses. */
  private record Answer(boolean possible, List<String> reasons) {
    static Answer yes(String... reasons) {
      return new Answer(true, List.of(reasons));
    }

    static Answer no(String... reasons) {
      return new Answer(false, List.of(reasons));
    }

    Answer and(String clause) {
      return new Answer(possible, Stream.concat(reasons.stream(), Stream.of(clause)).toList());
    }

    Answer withPrefix(String prefix) {
      List<String> prefixed = new ArrayList<>(reasons);
      prefixed.set(0, prefix + reasons.getFirst());
      return new Answer(possible, prefixed);
    }
  }

  private final ServiceEvidence evidence;
  private final NodeSnapshot snapshot;
  private final FailoverPlan.PlanSettings settings;
  private final Readiness readiness;
  private final FailoverPlan plan;
  private final ServiceKind kind;

  private ReadinessEvaluator(
      ServiceEvidence evidence, FailoverPlan.PlanSettings settings, Readiness readiness) {
    this.evidence = evidence;
    this.snapshot = evidence.snapshot();
    this.settings = settings;
    this.readiness = readiness;
    this.plan = FailoverForecast.ofLosingActiveSite(snapshot, settings, evidence.nowNanos());
    this.kind = snapshot.kindOf(evidence.service());
  }

  /** Returns the report for the service that the settings name. */
  public static ReadinessReport evaluate(
      NodeSnapshot snapshot,
      FailoverPlan.PlanSettings settings,
      Readiness readiness,
      OutageHistory history,
      long nowNanos) {
    Service service = snapshot.service(settings.service());
    return new ReadinessEvaluator(
            new ServiceEvidence(snapshot, service, nowNanos), settings, readiness)
        .createReport(
            VerdictEvaluator.evaluate(snapshot, service, history, readiness, nowNanos),
            FailoverPrediction.of(snapshot, service, nowNanos));
  }

  private ReadinessReport createReport(
      ServiceVerdict status, Optional<FailoverPrediction> prediction) {
    Optional<ServerAddress> failedPromotion =
        readiness.standbys().stream()
            .map(StandbyReadiness::server)
            .filter(ServerView::hasFailedPromotion)
            .map(ServerView::address)
            .findFirst();
    boolean statusOk = status.level() == ServiceVerdict.Level.OK;
    boolean staysSlow = prediction.filter(p -> p.backlog().persistent()).isPresent();

    Answer answer = findSuccessor();
    if (answer.possible()) {
      answer = findSuccessorProblem().map(Answer::no).orElse(answer);
    }
    if (failedPromotion.isPresent()) {
      answer = answer.and("the last promotion of " + failedPromotion.get() + " failed");
    }
    answer = applyManagementState(answer);
    if (answer.possible() && !statusOk) {
      answer =
          answer.and(
              "the service is %s: %s (see mpp status)"
                  .formatted(status.level(), status.text().headline()));
    }
    if (answer.possible() && prediction.isPresent()) {
      answer =
          answer.and(
              prediction.get().describe() + (staysSlow ? " -> " + prediction.get().remedy() : ""));
    }

    for (String clause : new RegionLossForecast(evidence, settings).describe()) {
      answer = answer.and(clause);
    }

    boolean ready =
        answer.possible()
            && statusOk
            && areAllSitesEligible()
            && doStandbysMatchActiveServer()
            && !staysSlow
            && failedPromotion.isEmpty()
            && readiness.activeFindings().stream().noneMatch(Finding::hasFailed);
    String result =
        answer.possible() ? "a failover would work now: " : "a failover would NOT work now: ";
    String noActiveSite =
        status.writes().state() == WriteStatus.State.NOT_WRITABLE
            ? "no site is ACTIVE: "
            : "no site is ACTIVE as far as " + evidence.localSite() + " knows: ";
    return new ReadinessReport(
        answer.possible(),
        ready,
        answer.withPrefix(plan.activeSite().isEmpty() ? noActiveSite : result).reasons(),
        plan.activeSite(),
        plan.sites().stream().map(this::describeSite).toList());
  }

  private Answer findSuccessor() {
    if (plan.activeSite().isEmpty()) {
      return new Answer(false, findSuccessorSite().reasons());
    }
    return settings.dataSites().size() == 1
        ? findLocalSuccessor(plan.activeSite().get())
        : findSuccessorSite();
  }

  /**
   * Describes the outcome of losing the ACTIVE site. {@code mpp ready --site-lost} adds the times.
   */
  private Answer findSuccessorSite() {
    return switch (plan.outcome()) {
      case FAILS_OVER -> {
        Answer answer = Answer.yes(plan.nextActiveSite().orElseThrow() + " would take over");
        yield plan.activeSite()
            .filter(_ -> settings.peerDownProofNanos().isPresent())
            .map(site -> answer.and("if " + site + " is unreachable, it must first be proven down"))
            .orElse(answer);
      }
      case NO_ELIGIBLE_SITE -> Answer.no("none of the remaining sites is eligible");
      case NO_QUORUM ->
          Answer.no(
              "only %d of %d nodes would remain connected, and quorum requires %d"
                  .formatted(plan.remainingVoters(), plan.voters(), plan.quorumSize()));
      case UNCHANGED -> Answer.no(plan.nextActiveSite().orElseThrow() + " would stay ACTIVE");
    };
  }

  private Answer findLocalSuccessor(SiteId site) {
    Optional<StandbyReadiness> next =
        readiness.standbys().stream()
            .filter(
                s ->
                    s.server().isReadyInOutage()
                        || (kind.allowsSeveralWriters()
                            && s.server().state() == ServerState.ACTIVE))
            .findFirst();
    if (next.isEmpty()) {
      return Answer.no(site + " has no standby server");
    }
    return FailoverObstacles.explainNoFailoverTarget(
            snapshot, evidence.service(), evidence.nowNanos())
        .map(Answer::no)
        .orElse(
            Answer.yes(
                next.get().server().address() + " would take over within " + next.get().site()));
  }

  /** Returns why the successor would not serve clients, although it would be chosen. */
  private Optional<String> findSuccessorProblem() {
    return GaleraClusters.findBottleneck(snapshot, evidence.name(), evidence.nowNanos())
        .map(member -> member + " would delay the commits of any other writer too")
        .or(this::findDamagedSchema)
        .or(this::findFailingAddress);
  }

  private Optional<String> findDamagedSchema() {
    List<StandbyReadiness> successors =
        readiness.standbys().stream()
            .filter(s -> s.isCandidate() && plan.nextActiveSite().orElse(s.site()).equals(s.site()))
            .toList();
    return !successors.isEmpty() && successors.stream().allMatch(StandbyReadiness::hasDamagedSchema)
        ? Optional.of(
            "the mpp schema on "
                + successors.getFirst().server().address()
                + " needs mpp mysql prepare")
        : Optional.empty();
  }

  private Optional<String> findFailingAddress() {
    return plan.nextActiveSite()
        .flatMap(
            site ->
                snapshot
                    .findAlert(
                        site,
                        evidence.name(),
                        NetworkAlert.Kind.ADDRESS_FAILING,
                        evidence.nowNanos())
                    .map(alert -> SwitchoverPrecondition.describe(site, alert)));
  }

  /** Accounts for the states in which MPP would not fail over even to a suitable standby. */
  private Answer applyManagementState(Answer answer) {
    if (snapshot.isObserveOnly(evidence.service())) {
      List<String> reasons =
          new ArrayList<>(answer.withPrefix("forecast for after mpp service manage: ").reasons());
      reasons.addFirst("MPP only observes the service");
      return new Answer(false, reasons);
    }
    if (!answer.possible()) {
      return answer;
    }
    if (evidence.isNodeStalled()) {
      return Answer.no(
          "the event loop of " + evidence.localSite() + " has stalled", "query another node");
    }
    if (evidence.entry().paused().isPresent()) {
      return Answer.no("the service is paused", "run mpp resume " + evidence.name());
    }
    if (evidence.entry().settings().hasMode(ManagementState.Mode.RELEASING)) {
      return Answer.no("the service is being released");
    }
    return evidence
        .activeSite()
        .flatMap(evidence::findPinnedServer)
        .map(ServerView::address)
        .map(server -> Answer.no(server + " is pinned ACTIVE", "run mpp server unset " + server))
        .orElse(answer);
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
                switch (kind) {
                  case FAILOVER ->
                      s.server().state() == ServerState.STANDBY
                          && s.compared()
                          && s.findingCount() == 0;
                  case CLUSTER -> s.server().isInService() && s.server().status() == HealthLevel.OK;
                });
  }

  private ReadinessReport.Site describeSite(FailoverPlan.SiteForecast forecast) {
    SiteId site = forecast.site();
    return new ReadinessReport.Site(
        site,
        plan.activeSite().equals(Optional.of(site)) ? FailoverRole.ACTIVE : forecast.role(),
        forecast.blockers().stream().map(blocker -> withRejoinRemedy(blocker, site)).toList(),
        readiness.standbys().stream().filter(standby -> standby.site().equals(site)).toList());
  }

  /** Replaces the general advice for an errant server if automatic rejoin is at work or refused. */
  private PromotionBlocker withRejoinRemedy(PromotionBlocker blocker, SiteId site) {
    return blocker
        .server()
        .flatMap(
            server ->
                WorkInProgress.describePendingRejoin(snapshot, evidence.service(), site, server)
                    .or(
                        () ->
                            WorkInProgress.describeRefusedRejoin(
                                    snapshot, evidence.service(), site, server)
                                .map(command -> "on the MPP host of " + site + ": " + command)))
        .map(
            advice ->
                new PromotionBlocker(
                    blocker.kind(), blocker.description(), advice, blocker.server()))
        .orElse(blocker);
  }
}
