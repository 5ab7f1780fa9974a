package dev.mpp.view.status;

import dev.mpp.core.diagnosis.GaleraQuorum;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.text.Clauses;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Explains why a service would not survive the loss of its ACTIVE site or server. */
public final class FailoverObstacles {
  private FailoverObstacles() {}

  /** Returns the result of {@link #listObstacles} in one line, or empty if there is no obstacle. */
  public static Optional<String> explainNoFailoverTarget(
      NodeSnapshot snapshot, Service service, long nowNanos) {
    List<String> obstacles = listObstacles(snapshot, service, nowNanos);
    return obstacles.isEmpty() ? Optional.empty() : Optional.of(Clauses.join(obstacles));
  }

  /**
   * Lists why no site could take over if the ACTIVE site were lost now. For a single-site service,
   * lists why no other local server could be promoted.
   *
   * @return empty if a failover is possible, no site is ACTIVE, or the service is in observe mode
   */
  public static List<String> listObstacles(NodeSnapshot snapshot, Service service, long nowNanos) {
    Optional<SiteId> active = service.activeSite(nowNanos);
    if (active.isEmpty() || snapshot.isObserveOnly(service)) {
      return List.of();
    }
    Optional<String> galeraProblem = explainGaleraQuorumRisk(snapshot, service, nowNanos);
    if (galeraProblem.isPresent()) {
      return Clauses.split(galeraProblem.get());
    }
    if (service.addresses().size() < 2) {
      return snapshot
          .freshPool(active.get(), service.name(), nowNanos)
          .filter(p -> p.servers().stream().anyMatch(n -> n.state() == ServerState.ACTIVE))
          .flatMap(FailoverObstacles::explainNoLocalFailoverTarget)
          .map(Clauses::split)
          .orElse(List.of());
    }
    // Without semi-sync replication, a site can take over although it is not in the in-sync set.
    List<SiteId> candidates = StandbySites.findEligible(snapshot, service, active, nowNanos);
    boolean ready = !candidates.isEmpty();
    if (service.hasSingleInSyncSite() && !ready) {
      return List.of(
          "only "
              + service.entry().inSyncSites().iterator().next()
              + " has every acknowledged commit");
    }
    Optional<String> quorumProblem =
        QuorumWarnings.explainQuorumLossWithout(snapshot, active.get(), candidates, nowNanos);
    if (quorumProblem.isPresent() || ready) {
      return quorumProblem.map(Clauses::split).orElse(List.of());
    }
    List<String> reasons = new ArrayList<>();
    for (SiteId site : service.sitesExcept(active)) {
      Optional<PoolView> pool = snapshot.freshPool(site, service.name(), nowNanos);
      boolean reachable = snapshot.peer(site).filter(p -> p.isFresh(nowNanos)).isPresent();
      String missingPoolReason =
          reachable ? "the service is not configured there (see mpp config diff)" : "unreachable";
      reasons.addAll(
          Clauses.split(site + ": " + pool.map(PoolView::reason).orElse(missingPoolReason)));
    }
    return reasons;
  }

  /**
   * Explains why Galera would not survive the loss of the ACTIVE site or, at a single site, of the
   * main writer.
   */
  public static Optional<String> explainGaleraQuorumRisk(
      NodeSnapshot snapshot, Service service, long nowNanos) {
    boolean singleSite = service.addresses().size() < 2;
    return service
        .activeSite(nowNanos)
        .flatMap(
            site ->
                GaleraQuorum.explainLossWithout(
                        snapshot
                            .freshServers(site, service.name(), nowNanos)
                            .filter(
                                server ->
                                    !singleSite
                                        || service
                                            .entry()
                                            .writer()
                                            .equals(Optional.of(server.address()))))
                    .map(
                        reason -> "without " + (singleSite ? "the writer" : site) + ", " + reason));
  }

  /**
   * Returns why no other server of this pool could take over. Empty if no such problem is found.
   */
  private static Optional<String> explainNoLocalFailoverTarget(PoolView pool) {
    if (GaleraClusters.hasAdditionalWriter(pool)) {
      return Optional.empty();
    }
    boolean noStandby =
        pool.servers().size() > 1 && pool.servers().stream().noneMatch(ServerView::isReadyInOutage);
    return pool.blockers().stream()
        .filter(g -> g.kind() == PromotionBlocker.Kind.NOT_IN_SYNC)
        .findFirst()
        .map(PromotionBlocker::description)
        .or(() -> Optional.of("no standby server is ready").filter(_ -> noStandby));
  }
}
