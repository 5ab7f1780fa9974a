package dev.mpp.core.diagnosis;

import dev.mpp.core.Buildable;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A forecast of what would happen to a service if some sites were lost now, based on one node's
 * knowledge. It grants nothing; the lease store decides an actual failover. {@link FailoverPlanner}
 * computes the forecast.
 *
 * @param activeSite the current ACTIVE site, if any
 * @param nextActiveSite the site that would be ACTIVE afterwards, if any
 * @param steps the steps until the next site serves, in order; empty if there is no failover
 * @param voters the number of voters in the deployment
 * @param quorumSize how many voters must agree
 * @param remainingVoters how many connected nodes would remain
 * @param sites every site and witness, in configured order
 * @param dataLoss one sentence on which acknowledged commits could be lost; empty if there is no
 *     failover
 * @param dnsImpact one sentence on the DNS answers; empty if the deployment does not serve DNS
 * @param summary the outcome in one sentence
 * @param notes further information for the operator
 */
@Buildable
public record FailoverPlan(
    ServiceName service,
    Set<SiteId> lostSites,
    Outcome outcome,
    Optional<SiteId> activeSite,
    Optional<SiteId> nextActiveSite,
    List<Step> steps,
    int voters,
    int quorumSize,
    int remainingVoters,
    List<SiteForecast> sites,
    String dataLoss,
    String dnsImpact,
    String summary,
    List<String> notes)
    implements FailoverPlanBuilder.With {

  public FailoverPlan {
    lostSites = Set.copyOf(lostSites);
    steps = List.copyOf(steps);
    sites = List.copyOf(sites);
    notes = List.copyOf(notes);
  }

  /** The predicted effect on the ACTIVE role. */
  public enum Outcome {
    /** The ACTIVE site keeps the role. */
    UNCHANGED,
    /** Another site takes the role, or a site becomes the first ACTIVE site. */
    FAILS_OVER,
    /** No remaining site may take the role. */
    NO_ELIGIBLE_SITE,
    /** Too few voters remain to grant or renew the lease. */
    NO_QUORUM
  }

  /** A site's role after the assumed loss. */
  public enum FailoverRole {
    LOST,
    WITNESS,
    ACTIVE,
    NEXT,
    /** The site is eligible, but another site ranks higher. */
    STANDBY,
    /** Promotion blockers prevent the site from taking the role. */
    INELIGIBLE,
    /** The queried node cannot reach the site, so its state is unknown. */
    UNREACHABLE
  }

  /**
   * The forecast for one site.
   *
   * @param missingTransactions how many of the ACTIVE site's transactions this site had not
   *     received, by the latest views; empty if unknown
   * @param blockers what would prevent the site from taking the role
   */
  public record SiteForecast(
      SiteId site,
      FailoverRole role,
      OptionalLong missingTransactions,
      List<PromotionBlocker> blockers) {
    public SiteForecast {
      blockers = List.copyOf(blockers);
    }
  }

  /**
   * One step of a failover.
   *
   * @param formula how the duration follows from the keys and values of {@code mpp.yml}
   */
  public record Step(String name, long worstCaseNanos, String formula) {}

  /**
   * The configuration that a forecast depends on.
   *
   * @param members every site and witness, in configured order
   * @param dataSites the sites that have a pool for the service
   * @param maxElectionNanos the longest time to elect a new Raft leader
   * @param ttlNanos the TTL of the service's DNS records; empty without DNS
   * @param rpoBound the most that an automatic failover may lose
   * @param peerDownProofNanos in pair mode, how long the lost site must be completely unreachable
   *     before its peer takes over; empty if a quorum decides
   * @param withoutIndependentPath in pair mode, the sites whose loss the peer cannot prove
   * @param failsafeTakeoverDelayNanos empty unless failsafe mode is configured
   */
  @Buildable
  public record PlanSettings(
      ServiceName service,
      Map<SiteId, SiteSettings.Member> members,
      Set<SiteId> dataSites,
      boolean rpoZero,
      LeaseTiming timing,
      long maxElectionNanos,
      OptionalLong ttlNanos,
      Optional<RpoBound> rpoBound,
      OptionalLong peerDownProofNanos,
      Set<SiteId> withoutIndependentPath,
      OptionalLong failsafeTakeoverDelayNanos)
      implements PlanSettingsBuilder.With {}

  /**
   * The queried node's knowledge of the deployment.
   *
   * @param views its own view and the recent views of its peers
   * @param activeSite the site that is ACTIVE with an unexpired lease or in failsafe mode
   * @param leader the Raft leader; empty if unknown
   * @param leaseStoreAgeNanos the time since the node's copy of the lease store was known to be
   *     current; {@link Long#MAX_VALUE} if it never was
   */
  public record KnownState(
      SiteId localSite,
      Map<SiteId, SiteView> views,
      LeaseEntry entry,
      Optional<SiteId> activeSite,
      Optional<SiteId> leader,
      long leaseStoreAgeNanos) {
    public KnownState {
      views = Map.copyOf(views);
    }
  }

  /** Returns the sum of the worst-case durations of all steps. */
  public long worstCaseNanos() {
    return steps.stream().mapToLong(Step::worstCaseNanos).sum();
  }
}
