package dev.mpp.core.diagnosis;

import static dev.mpp.core.text.ElapsedTime.formatNanosAsSeconds;

import dev.mpp.core.diagnosis.FailoverPlan.KnownState;
import dev.mpp.core.diagnosis.FailoverPlan.PlanSettings;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the sites that would take the ACTIVE role after an assumed loss of sites. Each site
 * publishes its own blockers. This class adds what a site cannot know: that its report is out of
 * date, and the effects of the loss. Immutable.
 */
public final class SuccessorForecast {
  private static final Set<PromotionBlocker.Kind> NOT_IN_SYNC_BLOCKERS =
      Set.of(PromotionBlocker.Kind.NOT_IN_SYNC, PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA);

  private final LossScenario scenario;
  private final PlanSettings settings;
  private final KnownState known;

  SuccessorForecast(LossScenario scenario) {
    this.scenario = scenario;
    this.settings = scenario.settings();
    this.known = scenario.known();
  }

  public static SuccessorForecast of(
      PlanSettings settings, KnownState known, Set<SiteId> lostSites) {
    return new SuccessorForecast(new LossScenario(settings, known, lostSites));
  }

  /** Returns the sites that would claim a lease that the lost sites release, in that order. */
  public List<SiteId> listEligibleSites() {
    return rankSites(site -> findOwnBlockers(site).isEmpty());
  }

  /** Returns the eligible sites that would also take over from sites that vanish. */
  public List<SiteId> listSuccessors() {
    return rankSites(site -> scenario.hasQuorum() && findBlockers(site).isEmpty());
  }

  /** Returns whether the site could reach a quorum of the remaining nodes. */
  public boolean hasQuorumAt(SiteId site) {
    return scenario.hasQuorum() && !scenario.isOutsideQuorum(site);
  }

  private List<SiteId> rankSites(Predicate<SiteId> filter) {
    Map<SiteId, PoolView> pools = new HashMap<>();
    for (SiteId site : settings.dataSites()) {
      if (!scenario.isLost(site) && filter.test(site)) {
        pools.put(site, scenario.pool(site).orElseThrow());
      }
    }
    return SuccessorRanking.forecastSites(pools, known.entry(), settings.members());
  }

  /** Returns the site's blockers, except those that disappear with the current lease holder. */
  public List<PromotionBlocker> findBlockers(SiteId site) {
    List<PromotionBlocker> blockers = new ArrayList<>(findOwnBlockers(site));
    if (!known.views().containsKey(site)) {
      return blockers;
    }
    scenario
        .galeraQuorumLoss()
        .ifPresent(
            reason ->
                blockers.add(
                    new PromotionBlocker(
                        PromotionBlocker.Kind.NO_QUORUM, reason, GaleraQuorum.REMEDY)));
    findMissingProof(site).ifPresent(blockers::add);
    if (known.activeSite().isPresent() && !known.entry().inSyncSites().contains(site)) {
      findExceededRpoBound(site).ifPresent(blockers::add);
    }
    if (scenario.isOutsideQuorum(site)) {
      Remedy remedy = PromotionBlocker.REPAIR_LINKS;
      blockers.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.NO_QUORUM,
              "the site cannot reach a quorum of the remaining nodes",
              remedy));
    }
    return blockers;
  }

  /** Returns the blockers that do not depend on the loss. */
  private List<PromotionBlocker> findOwnBlockers(SiteId site) {
    if (!known.views().containsKey(site)) {
      String description =
          "the site is unreachable from " + known.localSite() + ", so its state is unknown";
      return List.of(
          new PromotionBlocker(
              PromotionBlocker.Kind.UNREACHABLE,
              description,
              Remedy.of("query a node that can reach the site:", MppCommand.LIST_SITES)));
    }
    List<PromotionBlocker> blockers = new ArrayList<>(findReported(site));
    // Use the queried node's lease entry: the site may not know yet that it has left the in-sync
    // set.
    Set<SiteId> inSync = known.entry().inSyncSites();
    if (settings.rpoZero()
        && !inSync.isEmpty()
        && !inSync.contains(site)
        && blockers.stream().noneMatch(blocker -> NOT_IN_SYNC_BLOCKERS.contains(blocker.kind()))) {
      blockers.add(notInSync(site));
    }
    return blockers;
  }

  /** Returns the lasting blockers that the site itself reports. */
  private List<PromotionBlocker> findReported(SiteId site) {
    Optional<PoolView> pool = scenario.pool(site);
    if (pool.isEmpty()) {
      return List.of(
          new PromotionBlocker(
              PromotionBlocker.Kind.NO_POOL,
              "the site reports no pool for " + settings.service(),
              "deploy the same mpp.yml to every site"));
    }
    return pool.get().blockersFor(PromotionPurpose.FORECAST);
  }

  /** In pair mode, the site needs an independent path to prove that the ACTIVE site is down. */
  private Optional<PromotionBlocker> findMissingProof(SiteId site) {
    boolean pathDown =
        scenario
            .pool(site)
            .filter(p -> p.hasAlert(NetworkAlert.Kind.INDEPENDENT_PATH_DOWN))
            .isPresent();
    return scenario
        .lostActiveSite()
        .filter(activeSite -> pathDown || settings.withoutIndependentPath().contains(activeSite))
        .map(
            activeSite ->
                new PromotionBlocker(
                    PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN,
                    ("without a working independent path to %s, MPP cannot distinguish a site"
                            + " failure from a link failure")
                        .formatted(activeSite),
                    Remedy.of(
                            "add a witness or independent-paths (docs/concepts/deployments.md#topologies)")
                        .then(
                            "after a site failure, run",
                            MppCommand.takeover(settings.service(), site))));
  }

  /** A lost site can keep committing for up to one lease duration after it was last observed. */
  private Optional<PromotionBlocker> findExceededRpoBound(SiteId site) {
    return settings
        .rpoBound()
        .filter(
            bound ->
                bound.maxWindowNanos().orElse(Long.MAX_VALUE) < settings.timing().claimWaitNanos())
        .map(
            bound ->
                new PromotionBlocker(
                    PromotionBlocker.Kind.RPO_BOUND,
                    ("commits made during the failed site's last lease (%s) may be lost, which"
                            + " exceeds the RPO bound of %s")
                        .formatted(formatNanosAsSeconds(settings.timing().durationNanos()), bound),
                    Remedy.of("restore the failed site")
                        .then(
                            "or accept the loss:", MppCommand.takeover(settings.service(), site))));
  }

  PromotionBlocker notInSync(SiteId site) {
    return new PromotionBlocker(
        PromotionBlocker.Kind.NOT_IN_SYNC,
        "it is not in sync, and may lack acknowledged commits of "
            + known.entry().describeInSyncSites(),
        known.entry().inSyncSites().size() > 1
            ? Remedy.of("restore one of those sites")
                .then(
                    "or accept the loss of what has not reached this site:",
                    MppCommand.takeover(settings.service(), site))
            : Remedy.of("wait for the site to catch up"));
  }
}
