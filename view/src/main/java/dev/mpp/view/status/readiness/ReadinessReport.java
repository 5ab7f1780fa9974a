package dev.mpp.view.status.readiness;

import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.view.status.failover.FailoverStatus;
import java.util.List;
import java.util.Optional;

/**
 * Whether a failover of one service would work now, as {@code mpp ready} shows it. {@link
 * ReadinessEvaluator} computes the report.
 *
 * @param withoutWarnings whether the failover would work and nothing deserves a warning, except
 *     perhaps the {@linkplain FailoverStatus#siteLossLimit limit of the topology}
 * @param summary the result and its reasons, one clause per entry
 * @param activeSite the site whose loss the report assumes
 * @param sites every site and witness, in configured order
 */
public record ReadinessReport(
    FailoverStatus failover,
    boolean withoutWarnings,
    List<String> summary,
    Optional<SiteId> activeSite,
    List<Site> sites) {
  public ReadinessReport {
    summary = List.copyOf(summary);
    sites = List.copyOf(sites);
  }

  /** Returns whether the service would also survive the loss of its site, without any warning. */
  public boolean isReady() {
    return withoutWarnings && failover.siteLossLimit().isEmpty();
  }

  /**
   * One site's part in the failover.
   *
   * @param role the site's role if the ACTIVE site failed now; ACTIVE for that site itself
   */
  public record Site(
      SiteId site,
      FailoverRole role,
      List<PromotionBlocker> blockers,
      List<StandbyReadiness> standbys) {
    public Site {
      blockers = List.copyOf(blockers);
      standbys = List.copyOf(standbys);
    }
  }
}
