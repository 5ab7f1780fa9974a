package dev.mpp.view.status;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Forecasts which sites would claim the lease if the ACTIVE site were lost. */
public final class StandbySites {
  private StandbySites() {}

  /**
   * Returns the reachable sites, other than the ACTIVE site, that would take over in an outage, in
   * the order in which they would claim it.
   */
  public static List<SiteId> findEligible(
      NodeSnapshot snapshot, Service service, Optional<SiteId> active, long nowNanos) {
    return SuccessorRanking.forecastSites(
        eligiblePools(snapshot, service, active, nowNanos), service.entry(), snapshot.members());
  }

  /**
   * Returns the {@link #findEligible} in the order that applies once all have received the same
   * transactions. Under load, their reported progress mostly shows which site polled last.
   */
  public static List<SiteId> rankIgnoringProgress(
      NodeSnapshot snapshot, Service service, Optional<SiteId> active, long nowNanos) {
    Map<SiteId, SuccessorRanking.Standing> standings = new HashMap<>();
    eligiblePools(snapshot, service, active, nowNanos)
        .forEach(
            (site, pool) ->
                standings.put(site, SuccessorRanking.Standing.of(pool).withProgress(0)));
    return SuccessorRanking.rankSites(standings, service.entry(), snapshot.members());
  }

  private static Map<SiteId, PoolView> eligiblePools(
      NodeSnapshot snapshot, Service service, Optional<SiteId> active, long nowNanos) {
    Map<SiteId, PoolView> eligible = new HashMap<>();
    for (SiteId site : service.sitesExcept(active)) {
      snapshot
          .freshPool(site, service.name(), nowNanos)
          .filter(pool -> pool.isReadyInOutage() && !hasLeftInSyncSet(service, site))
          .ifPresent(pool -> eligible.put(site, pool));
    }
    return eligible;
  }

  /** A site still reports being eligible until it has applied the entry that removes it. */
  private static boolean hasLeftInSyncSet(Service service, SiteId site) {
    Set<SiteId> inSync = service.entry().inSyncSites();
    return service.failoverSettings().filter(FailoverPlan.PlanSettings::rpoZero).isPresent()
        && !inSync.isEmpty()
        && !inSync.contains(site);
  }
}
