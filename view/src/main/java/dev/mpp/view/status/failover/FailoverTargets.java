package dev.mpp.view.status.failover;

import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Determines which sites can take over, taking drains and site maintenance into account. */
public record FailoverTargets(NodeSnapshot snapshot) {

  public Set<SiteId> witnesses() {
    Set<SiteId> witnesses = new TreeSet<>();
    if (snapshot.localView().witness()) {
      witnesses.add(snapshot.localView().site());
    }
    snapshot.peers().stream()
        .filter(NodeSnapshot.Peer::witness)
        .forEach(p -> witnesses.add(p.site()));
    return witnesses;
  }

  /**
   * Returns the other sites that report being ready for the service and are not drained or in
   * maintenance.
   */
  public List<SiteId> readySites(ServiceName service, SiteId activeSite, List<SiteView> views) {
    return views.stream()
        .filter(
            v -> !v.site().equals(activeSite) && !snapshot.siteRestrictions().containsKey(v.site()))
        .filter(
            v ->
                v.pool(service)
                    .filter(pool -> pool.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty())
                    .isPresent())
        .map(SiteView::site)
        .toList();
  }

  /** Returns a warning if drains or maintenance leave no site to fail over to. */
  public Optional<String> noTargetWarning() {
    return noTargetWarning(snapshot.siteRestrictions().keySet());
  }

  /** Returns the warning that would apply if the given sites were drained or in maintenance. */
  public Optional<String> noTargetWarning(Set<SiteId> sitesInMaintenance) {
    Set<SiteId> dataSites = new TreeSet<>(snapshot.sites());
    dataSites.removeAll(witnesses());
    List<String> excluded =
        dataSites.stream().filter(sitesInMaintenance::contains).map(SiteId::name).toList();
    int available = dataSites.size() - excluded.size();
    if (excluded.isEmpty() || dataSites.size() < 2 || available > 1) {
      return Optional.empty();
    }
    return Optional.of(
        "%s %s out of service, so %s; to undo that, run mpp site return %s"
            .formatted(
                String.join(" and ", excluded),
                excluded.size() == 1 ? "is" : "are",
                available == 0 ? "no site can be promoted" : "there is no site to fail over to",
                excluded.getFirst()));
  }
}
