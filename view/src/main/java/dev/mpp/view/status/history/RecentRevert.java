package dev.mpp.view.status.history;

import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.Comparator;
import java.util.List;

/**
 * An automatic revert of the past hour, which status and notifications report.
 *
 * @param site the site whose node has the saved file
 * @param ageMillis the time since the revert, at least 0
 */
public record RecentRevert(SiteId site, LossEvidence.Revert revert, long ageMillis) {
  private static final long MAX_AGE_MILLIS = 3_600_000;

  /**
   * Returns the service's recent reverts at all sites, oldest first.
   *
   * @param wallMillis the current time in epoch milliseconds
   */
  public static List<RecentRevert> find(
      NodeSnapshot snapshot, ServiceName service, long wallMillis) {
    return snapshot.sites().stream()
        .flatMap(
            site ->
                snapshot.lastKnownPool(site, service).stream()
                    .flatMap(pool -> pool.losses().reverts().stream())
                    .map(r -> new RecentRevert(site, r, Math.max(0, wallMillis - r.wallMillis()))))
        .filter(recent -> recent.ageMillis() < MAX_AGE_MILLIS)
        .sorted(Comparator.comparingLong(recent -> recent.revert().wallMillis()))
        .toList();
  }

  /** Returns whether status shows the revert even without its failover. */
  public boolean isShownByItself() {
    return ageMillis * 1_000_000 < RecentOutage.ROLE_CHANGE_DISPLAY_NANOS;
  }

  /** Names the transactions and the file in which they are saved. */
  public String describe() {
    return "%s of %s saved in %s at %s"
        .formatted(revert.errant().describeCount(), revert.server(), revert.file(), site);
  }

  /** Describes the revert for status output. */
  public String describeWithAge() {
    return ElapsedTime.formatWholeUnits(ageMillis) + " ago, " + describe();
  }
}
