package dev.mpp.core.site;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks whether a reload may remove another site or its pool. A node neither fences nor compares
 * the servers of a site that is no longer in its configuration, so that site must not be writable
 * or have the only copy of a commit. Stateless.
 */
final class SiteRemovalValidator {
  private SiteRemovalValidator() {}

  /**
   * Returns a refusal for each service that still depends on a removed site.
   *
   * @param disconnected whether this site has no quorum, so that its leases may be outdated
   */
  static List<OperatorResult> findObstacles(
      SiteSettings current,
      SiteSettings next,
      Map<ServiceName, LeaseClock> leases,
      boolean disconnected) {
    List<OperatorResult> obstacles = new ArrayList<>();
    Set<ServiceName> remainingServices = next.serviceNames();
    leases.forEach(
        (name, lease) -> {
          for (SiteId site : current.members().keySet()) {
            boolean poolRemoved = hasPool(current, name, site) && !hasPool(next, name, site);
            if (remainingServices.contains(name)
                && (poolRemoved || !next.members().containsKey(site))) {
              checkRemoval(
                      site, name, lease.entry(), poolRemoved, !disconnected && lease.isCaughtUp())
                  .ifPresent(obstacles::add);
            }
          }
        });
    return obstacles;
  }

  private static boolean hasPool(SiteSettings settings, ServiceName name, SiteId site) {
    return settings
        .findService(name)
        .filter(service -> service.pools().containsKey(site))
        .isPresent();
  }

  private static Optional<OperatorResult> checkRemoval(
      SiteId site, ServiceName name, LeaseEntry entry, boolean poolRemoved, boolean upToDate) {
    if (!upToDate) {
      return refuse(
          site,
          "this node's lease store is not up to date",
          "try again when quorum is restored (mpp list site)");
    }
    Optional<SiteId> writerSite =
        entry
            .lastWriterSite()
            .or(() -> entry.settings().management().flatMap(ManagementState::writableSite));
    if (entry.isHeldBySite(site) || writerSite.equals(Optional.of(site))) {
      return refuse(
          site,
          "it is or was last ACTIVE for " + name,
          "make another site ACTIVE first (mpp site drain " + site + ")");
    }
    if (entry.inSyncSites().contains(site)) {
      return refuse(
          site,
          "it has the semi-sync replica of " + name,
          "run mpp site drain "
              + site
              + "; if no other site can provide that replica, shut down the site's servers");
    }
    return poolRemoved && writerSite.isEmpty()
        ? refuse(
            site,
            "it may have the writable server of " + name,
            "try again once another site is ACTIVE (mpp status)")
        : Optional.empty();
  }

  private static Optional<OperatorResult> refuse(SiteId site, String reason, String remedy) {
    return Optional.of(OperatorResult.refused(site + " cannot be removed: " + reason, remedy));
  }
}
