package dev.mpp.view.status.readiness;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Why a site is not ACTIVE, as {@code mpp ready --blockers} shows it. {@link BlockerEvaluator}
 * computes the report.
 *
 * @param writerSite the site that is ACTIVE with a lease or in failsafe mode
 * @param serving whether the ACTIVE site has confirmed a writable server; false if the reported
 *     site is ACTIVE and the service is DOWN
 * @param stale whether the site's view is out of date
 * @param viewAgeNanos empty if the site has never sent a view
 * @param reason the site's own summary of its eligibility; may be empty
 * @param hint the readiness findings of the site's standbys; may be empty
 * @param blockers the root causes; empty for a site that serves
 */
public record BlockerReport(
    SiteId site,
    Optional<SiteId> writerSite,
    boolean serving,
    boolean stale,
    OptionalLong viewAgeNanos,
    String reason,
    String hint,
    List<PromotionBlocker> blockers) {
  public BlockerReport {
    blockers = List.copyOf(blockers);
  }

  /** Returns whether the reported site is the ACTIVE site. */
  public boolean isActive() {
    return writerSite.equals(Optional.of(site));
  }
}
