package dev.mpp.view.status.readiness;

import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A switchover that MPP will start by itself, because the ACTIVE site is drained or because of
 * {@code site-failback}. Predicts {@code SwitchoverController.startAutomaticSwitchoverIfDue} from a
 * snapshot of any node.
 *
 * @param targets the possible destinations; empty if a drained site has none
 * @param blocked whether the switchover cannot start until something else changes
 * @param description one clause that names the service
 */
public record PendingSwitchover(List<SiteId> targets, boolean blocked, String description) {
  /**
   * A site's view shows its maintenance until it learns of the end, and in a dry run of the end.
   */
  private static final Set<Kind> PASSING_BLOCKERS =
      Set.of(Kind.LEASE_HELD, Kind.NOT_SEMI_SYNC_REPLICA, Kind.SITE_MAINTENANCE);

  public PendingSwitchover {
    targets = List.copyOf(targets);
  }

  /**
   * Returns the automatic switchover that is due or will become due, if any.
   *
   * @param failbackDelay the service's hold-down if {@code site-failback} is on, otherwise empty
   * @param blockedSites the sites for which a readiness check fails, with the reasons
   */
  public static Optional<PendingSwitchover> find(
      NodeSnapshot snapshot,
      Service service,
      Optional<Duration> failbackDelay,
      Map<SiteId, String> blockedSites,
      long nowNanos) {
    SiteId active = service.activeSite(nowNanos).orElse(null);
    if (active == null || snapshot.isObserveOnly(service)) {
      return Optional.empty();
    }
    SiteMaintenance restriction = snapshot.siteRestrictions().get(active);
    if (restriction != null && restriction.mode() == SiteMaintenance.Mode.DRAIN) {
      return Optional.of(ofDrain(snapshot, service, active, nowNanos));
    }
    return failbackDelay.flatMap(
        delay ->
            findFailbackSite(snapshot, service, active)
                .map(
                    target ->
                        ofFailback(
                            snapshot, service, active, target, delay, blockedSites, nowNanos)));
  }

  /** Describes what happens to a service whose ACTIVE site is drained. */
  public static PendingSwitchover ofDrain(
      NodeSnapshot snapshot, Service service, SiteId active, long nowNanos) {
    List<SiteId> targets = readySites(snapshot, service, active, nowNanos);
    String stays = service.name() + " stays at " + active;
    if (service.entry().paused().isPresent()) {
      return new PendingSwitchover(targets, true, stays + " because the service is paused");
    }
    if (targets.isEmpty()) {
      FailoverStatus failover = VerdictEvaluator.assessFailover(snapshot, service, nowNanos);
      String obstacle = failover.isUnprotected() ? " (" + failover.cause() + ")" : "";
      return new PendingSwitchover(
          targets, true, stays + " until another site is eligible" + obstacle);
    }
    String names = targets.stream().map(SiteId::name).collect(Collectors.joining(" or "));
    return new PendingSwitchover(
        targets,
        false,
        "%s will switch over to %s%s".formatted(service.name(), names, cost(snapshot, service)));
  }

  private static PendingSwitchover ofFailback(
      NodeSnapshot snapshot,
      Service service,
      SiteId active,
      SiteId target,
      Duration delay,
      Map<SiteId, String> blockedSites,
      long nowNanos) {
    String obstacle = "";
    if (service.entry().paused().isPresent()) {
      obstacle = "; the service is paused";
    } else if (blockedSites.containsKey(target)) {
      obstacle = "; a readiness check fails: " + blockedSites.get(target);
    } else if (!readySites(snapshot, service, active, nowNanos).contains(target)) {
      obstacle = "; " + target + " is not ready yet";
    }
    return new PendingSwitchover(
        List.of(target),
        !obstacle.isEmpty(),
        "%s will switch over to %s%s, once %s has been ready for %s (site-failback)%s"
            .formatted(
                service.name(),
                target,
                cost(snapshot, service),
                target,
                ElapsedTime.formatWholeUnits(delay.toMillis()),
                obstacle));
  }

  /** The preferred site, or else the first with the highest priority, unless it is restricted. */
  private static Optional<SiteId> findFailbackSite(
      NodeSnapshot snapshot, Service service, SiteId active) {
    Optional<SiteId> highest =
        service.sitesExcept(Optional.of(active)).stream()
            .filter(site -> priority(snapshot, site) > priority(snapshot, active))
            .max(Comparator.comparingInt(site -> priority(snapshot, site)));
    return service
        .entry()
        .settings()
        .preferredSite()
        .or(() -> highest)
        .filter(site -> !site.equals(active) && !snapshot.siteRestrictions().containsKey(site));
  }

  private static int priority(NodeSnapshot snapshot, SiteId site) {
    SiteSettings.Member member = snapshot.members().get(site);
    return member == null ? 0 : member.priority();
  }

  private static List<SiteId> readySites(
      NodeSnapshot snapshot, Service service, SiteId active, long nowNanos) {
    return snapshot.freshViews(nowNanos).stream()
        .filter(view -> view.pool(service.name()).filter(PendingSwitchover::isReady).isPresent())
        .map(SiteView::site)
        .filter(site -> !site.equals(active) && !snapshot.siteRestrictions().containsKey(site))
        .toList();
  }

  private static boolean isReady(PoolView pool) {
    List<Kind> blockers = pool.blockers().stream().map(blocker -> blocker.kind()).toList();
    return pool.reachProblem().isEmpty()
        && (pool.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty()
            || (blockers.contains(Kind.SITE_MAINTENANCE)
                && PASSING_BLOCKERS.containsAll(blockers)));
  }

  private static String cost(NodeSnapshot snapshot, Service service) {
    return snapshot.kindOf(service).usesFencing() ? ", with a brief write pause" : "";
  }
}
