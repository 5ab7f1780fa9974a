package dev.mpp.core.diagnosis;

import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.diagnosis.FailoverPlan.KnownState;
import dev.mpp.core.diagnosis.FailoverPlan.Outcome;
import dev.mpp.core.diagnosis.FailoverPlan.PlanSettings;
import dev.mpp.core.diagnosis.FailoverPlan.SiteForecast;
import dev.mpp.core.diagnosis.FailoverPlan.Step;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Computes a {@link FailoverPlan}.
 *
 * <pre>
 * quorum remains  ACTIVE site    a remaining site may claim  outcome
 * no              any            any                         NO_QUORUM
 * yes             survives       any                         UNCHANGED
 * yes             lost or none   yes                         FAILS_OVER to the best-ranked site
 * yes             lost or none   no                          NO_ELIGIBLE_SITE
 * </pre>
 */
public final class FailoverPlanner {
  private final LossScenario scenario;
  private final PlanSettings settings;
  private final KnownState known;
  private final SuccessorForecast blockers;

  private FailoverPlanner(LossScenario scenario) {
    this.scenario = scenario;
    this.settings = scenario.settings();
    this.known = scenario.known();
    this.blockers = new SuccessorForecast(scenario);
  }

  /**
   * Computes the forecast.
   *
   * @param lostSites the sites and witnesses assumed lost, with everything that runs there
   * @throws IllegalArgumentException if a lost site is not part of the deployment
   */
  public static FailoverPlan plan(PlanSettings settings, KnownState known, Set<SiteId> lostSites) {
    for (SiteId site : lostSites) {
      if (!settings.members().containsKey(site)) {
        throw new IllegalArgumentException(
            "unknown site " + site + "; the configured sites are " + settings.members().keySet());
      }
    }
    return new FailoverPlanner(new LossScenario(settings, known, lostSites)).createPlan(lostSites);
  }

  private FailoverPlan createPlan(Set<SiteId> lostSites) {
    Optional<SiteId> nextActiveSite =
        scenario.hasQuorum()
            ? scenario
                .survivingActiveSite()
                .or(() -> blockers.listSuccessors().stream().findFirst())
            : Optional.empty();
    Outcome outcome = decideOutcome(nextActiveSite);
    List<Step> steps =
        outcome == Outcome.FAILS_OVER
            ? FailoverSteps.list(scenario, nextActiveSite.orElseThrow())
            : List.of();
    List<SiteForecast> sites =
        settings.members().keySet().stream()
            .map(s -> forecastSite(s, nextActiveSite, outcome))
            .toList();
    FailoverPlanText text = new FailoverPlanText(scenario, outcome, nextActiveSite);
    return new FailoverPlan(
        settings.service(),
        lostSites,
        outcome,
        known.activeSite(),
        nextActiveSite,
        steps,
        settings.members().size(),
        scenario.quorumSize(),
        scenario.remainingVoters(),
        sites,
        text.describeDataLoss(),
        text.describeDnsImpact(),
        text.summarize(steps),
        text.collectNotes(sites));
  }

  private Outcome decideOutcome(Optional<SiteId> nextActiveSite) {
    if (!scenario.hasQuorum()) {
      return Outcome.NO_QUORUM;
    }
    if (scenario.survivingActiveSite().isPresent()) {
      return Outcome.UNCHANGED;
    }
    return nextActiveSite.isPresent() ? Outcome.FAILS_OVER : Outcome.NO_ELIGIBLE_SITE;
  }

  private SiteForecast forecastSite(SiteId site, Optional<SiteId> nextActiveSite, Outcome outcome) {
    if (scenario.isLost(site)) {
      return new SiteForecast(site, FailoverRole.LOST, OptionalLong.empty(), List.of());
    }
    boolean reachable = known.views().containsKey(site);
    boolean hasPool = settings.dataSites().contains(site);
    boolean chosen = nextActiveSite.equals(Optional.of(site));
    List<PromotionBlocker> found =
        reachable && (!hasPool || chosen) ? List.of() : blockers.findBlockers(site);
    // The next ACTIVE site can assign this site's server as its semi-sync replica.
    boolean onlyNeedsAssignment =
        nextActiveSite.isPresent()
            && found.stream()
                .allMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA);
    FailoverRole role =
        !reachable
            ? FailoverRole.UNREACHABLE
            : !hasPool
                ? FailoverRole.WITNESS
                : chosen
                    ? outcome == Outcome.UNCHANGED ? FailoverRole.ACTIVE : FailoverRole.NEXT
                    : found.isEmpty() || onlyNeedsAssignment
                        ? FailoverRole.STANDBY
                        : FailoverRole.INELIGIBLE;
    return new SiteForecast(
        site,
        role,
        scenario.missingTransactions(site),
        found.stream()
            .map(
                blocker ->
                    blocker.kind() == PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA
                            && !onlyNeedsAssignment
                        ? blockers.notInSync(site)
                        : blocker)
            .toList());
  }
}
