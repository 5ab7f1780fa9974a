package dev.mpp.core.diagnosis;

import static dev.mpp.core.text.ElapsedTime.formatNanosAsSeconds;

import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.QuorumConnectivity;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.text.ElapsedTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A forecast of what would happen to a service if some sites were lost now, based on one node's
 * knowledge. It grants nothing; the lease store decides an actual failover.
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
    List<String> notes) {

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
      OptionalLong failsafeTakeoverDelayNanos) {}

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

  /**
   * Computes the forecast.
   *
   * @param lostSites the sites and witnesses assumed lost, with everything that runs there
   * @throws IllegalArgumentException if a lost site is not part of the deployment
   */
  public static FailoverPlan of(PlanSettings settings, KnownState known, Set<SiteId> lostSites) {
    for (SiteId site : lostSites) {
      if (!settings.members().containsKey(site)) {
        throw new IllegalArgumentException(
            "unknown site " + site + "; the configured sites are " + settings.members().keySet());
      }
    }
    return new Planner(settings, known, lostSites).plan();
  }

  /**
   * Describes what failsafe mode does if the ACTIVE site's node fails, as a conditional clause
   * without its leading "if". Empty unless failsafe mode is configured and its heartbeats are
   * fresh.
   */
  private static Optional<String> describeNodeFailure(PlanSettings settings, KnownState known) {
    OptionalLong delayNanos = settings.failsafeTakeoverDelayNanos();
    return known
        .activeSite()
        .filter(_ -> delayNanos.isPresent() && hasFailsafeHeartbeats(settings, known))
        .map(
            site ->
                ("only the MPP node at %s fails, its server stays writable in failsafe mode,"
                        + " and a takeover waits at least %s longer")
                    .formatted(site, formatNanosAsSeconds(delayNanos.getAsLong())));
  }

  private static boolean hasFailsafeHeartbeats(PlanSettings settings, KnownState known) {
    return known.entry().failsafe().isPresent()
        && known.views().values().stream()
            .flatMap(view -> view.pool(settings.service()).stream())
            .anyMatch(pool -> pool.failsafe().hasFreshHeartbeats());
  }

  /** Returns the sum of the worst-case durations of all steps. */
  public long worstCaseNanos() {
    return steps.stream().mapToLong(Step::worstCaseNanos).sum();
  }

  /**
   * Computes one forecast. In pair mode a single site is a quorum once it has proof that its peer
   * is down.
   *
   * <pre>
   * quorum remains  ACTIVE site    a remaining site may claim  outcome
   * no              any            any                         NO_QUORUM
   * yes             survives       any                         UNCHANGED
   * yes             lost or none   yes                         FAILS_OVER to the best-ranked site
   * yes             lost or none   no                          NO_ELIGIBLE_SITE
   * </pre>
   */
  private static final class Planner {
    private static final long REMOTE_FENCE_NANOS = 500_000_000L;

    /** Claims for the very first epoch are staggered further apart; see {@code RoleDecider}. */
    private static final int FIRST_EPOCH_STAGGER_FACTOR = 10;

    /** Blockers that apply only while another site has the ACTIVE role. */
    private static final Set<PromotionBlocker.Kind> TRANSIENT_BLOCKERS =
        Set.of(
            PromotionBlocker.Kind.LEASE_HELD,
            PromotionBlocker.Kind.OUTRANKED,
            PromotionBlocker.Kind.AWAITING_PEER_VIEWS,
            PromotionBlocker.Kind.OBSERVED);

    private static final Set<PromotionBlocker.Kind> NOT_IN_SYNC_BLOCKERS =
        Set.of(PromotionBlocker.Kind.NOT_IN_SYNC, PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA);

    private final PlanSettings settings;
    private final KnownState known;
    private final Set<SiteId> lostSites;
    private final QuorumConnectivity connectivity;
    private final Set<SiteId> connectedVoters;
    private final int quorumSize;
    private final LeaseEntry entry;
    private final Optional<String> galeraQuorumLoss;

    private final Optional<SiteId> survivingActiveSite;

    Planner(PlanSettings settings, KnownState known, Set<SiteId> lostSites) {
      this.settings = settings;
      this.known = known;
      this.lostSites = lostSites;
      this.entry = known.entry();
      List<PoolView> lostPools = lostSites.stream().flatMap(site -> pool(site).stream()).toList();
      this.galeraQuorumLoss =
          GaleraQuorum.explainLossWithout(
              lostPools.stream().flatMap(pool -> pool.servers().stream()));
      this.survivingActiveSite =
          known.activeSite().filter(s -> !lostSites.contains(s) && galeraQuorumLoss.isEmpty());
      this.quorumSize =
          settings.peerDownProofNanos().isPresent() ? 1 : settings.members().size() / 2 + 1;
      this.connectivity =
          new QuorumConnectivity(
              settings.members().keySet(), s -> Optional.ofNullable(known.views().get(s)));
      this.connectedVoters = connectivity.largestConnectedGroup(lostSites, connectivity.members());
    }

    /**
     * Predicts which site would be ACTIVE after the assumed site losses, with the failover steps,
     * data loss and DNS impact.
     */
    FailoverPlan plan() {
      boolean hasQuorum = connectedVoters.size() >= quorumSize;
      List<SiteId> ranked =
          hasQuorum && survivingActiveSite.isEmpty() ? rankEligibleSites() : List.of();
      Outcome outcome =
          !hasQuorum
              ? Outcome.NO_QUORUM
              : survivingActiveSite.isPresent()
                  ? Outcome.UNCHANGED
                  : ranked.isEmpty() ? Outcome.NO_ELIGIBLE_SITE : Outcome.FAILS_OVER;
      Optional<SiteId> nextActiveSite =
          hasQuorum ? survivingActiveSite.or(() -> ranked.stream().findFirst()) : Optional.empty();
      List<Step> steps =
          outcome == Outcome.FAILS_OVER ? failoverSteps(nextActiveSite.orElseThrow()) : List.of();
      List<SiteForecast> sites =
          settings.members().keySet().stream()
              .map(s -> forecastSite(s, nextActiveSite, outcome))
              .toList();
      return new FailoverPlan(
          settings.service(),
          lostSites,
          outcome,
          known.activeSite(),
          nextActiveSite,
          steps,
          settings.members().size(),
          quorumSize,
          connectedVoters.size(),
          sites,
          outcome == Outcome.FAILS_OVER
              ? describeDataLoss(
                  nextActiveSite.orElseThrow(), missingTransactions(nextActiveSite.orElseThrow()))
              : "",
          describeDnsImpact(outcome, nextActiveSite),
          summarize(outcome, nextActiveSite, steps),
          collectNotes(outcome, sites));
    }

    // Remaining sites

    private Optional<PoolView> pool(SiteId site) {
      return Optional.ofNullable(known.views().get(site))
          .flatMap(view -> view.pool(settings.service()));
    }

    private ServiceKind serviceKind() {
      return ServiceKind.fromReports(
          settings.dataSites().stream().flatMap(site -> pool(site).stream()).map(PoolView::kind));
    }

    private List<SiteId> rankEligibleSites() {
      Map<SiteId, PoolView> eligible = new HashMap<>();
      for (SiteId site : settings.dataSites()) {
        if (!lostSites.contains(site) && findBlockers(site).isEmpty()) {
          eligible.put(site, pool(site).orElseThrow());
        }
      }
      return SuccessorRanking.forecastSites(
          eligible, entry, site -> Objects.requireNonNull(settings.members().get(site)).priority());
    }

    private SiteForecast forecastSite(
        SiteId site, Optional<SiteId> nextActiveSite, Outcome outcome) {
      if (lostSites.contains(site)) {
        return new SiteForecast(site, FailoverRole.LOST, OptionalLong.empty(), List.of());
      }
      boolean reachable = known.views().containsKey(site);
      boolean hasPool = settings.dataSites().contains(site);
      boolean chosen = nextActiveSite.equals(Optional.of(site));
      List<PromotionBlocker> blockers =
          reachable && (!hasPool || chosen) ? List.of() : findBlockers(site);
      // The next ACTIVE site can assign this site's server as its semi-sync replica.
      boolean onlyNeedsAssignment =
          nextActiveSite.isPresent()
              && blockers.stream()
                  .allMatch(
                      blocker -> blocker.kind() == PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA);
      FailoverRole role =
          !reachable
              ? FailoverRole.UNREACHABLE
              : !hasPool
                  ? FailoverRole.WITNESS
                  : chosen
                      ? outcome == Outcome.UNCHANGED ? FailoverRole.ACTIVE : FailoverRole.NEXT
                      : blockers.isEmpty() || onlyNeedsAssignment
                          ? FailoverRole.STANDBY
                          : FailoverRole.INELIGIBLE;
      return new SiteForecast(
          site,
          role,
          missingTransactions(site),
          blockers.stream()
              .map(
                  blocker ->
                      blocker.kind() == PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA
                              && !onlyNeedsAssignment
                          ? notInSyncBlocker()
                          : blocker)
              .toList());
    }

    /**
     * Returns what would prevent the site from becoming ACTIVE, excluding blockers that disappear
     * when the current lease holder is lost.
     */
    private List<PromotionBlocker> findBlockers(SiteId site) {
      List<PromotionBlocker> blockers = new ArrayList<>();
      if (!known.views().containsKey(site)) {
        String description =
            "the site is unreachable from " + known.localSite() + ", so its state is unknown";
        return List.of(
            new PromotionBlocker(
                PromotionBlocker.Kind.UNREACHABLE,
                description,
                "query a node that can reach the site (mpp list site)"));
      }
      Optional<PoolView> pool = pool(site);
      if (pool.isEmpty()) {
        String remedy = "deploy the same mpp.yml to every site";
        blockers.add(
            new PromotionBlocker(
                PromotionBlocker.Kind.NO_POOL,
                "the site reports no pool for " + settings.service(),
                remedy));
      } else if (!pool.get().eligible()) {
        pool.get().blockers().stream()
            .filter(blocker -> !TRANSIENT_BLOCKERS.contains(blocker.kind()))
            .forEach(blockers::add);
        if (blockers.isEmpty()) {
          blockers.add(
              new PromotionBlocker(PromotionBlocker.Kind.OTHER, pool.get().reason(), "mpp status"));
        }
      }
      galeraQuorumLoss.ifPresent(
          reason ->
              blockers.add(
                  new PromotionBlocker(
                      PromotionBlocker.Kind.NO_QUORUM, reason, GaleraQuorum.REMEDY)));
      boolean pathDown =
          pool.filter(p -> p.hasAlert(NetworkAlert.Kind.INDEPENDENT_PATH_DOWN)).isPresent();
      known
          .activeSite()
          .filter(lostSites::contains)
          .filter(activeSite -> pathDown || settings.withoutIndependentPath().contains(activeSite))
          .ifPresent(
              activeSite ->
                  blockers.add(
                      new PromotionBlocker(
                          PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN,
                          ("without a working independent path to %s, MPP cannot distinguish a site"
                                  + " failure from a link failure")
                              .formatted(activeSite),
                          ("add a witness or independent-paths (docs/concepts/topologies.md); after a"
                                  + " site failure: mpp takeover %s --force")
                              .formatted(settings.service()))));
      // Use the queried node's lease entry: the site may not know yet that it has left the in-sync
      // set.
      Set<SiteId> inSync = entry.inSyncSites();
      if (settings.rpoZero()
          && !inSync.isEmpty()
          && !inSync.contains(site)
          && blockers.stream()
              .noneMatch(blocker -> NOT_IN_SYNC_BLOCKERS.contains(blocker.kind()))) {
        blockers.add(notInSyncBlocker());
      }
      // A lost site can keep committing for up to one lease duration after it was last observed.
      OptionalLong boundNanos =
          settings.rpoBound().map(RpoBound::maxWindowNanos).orElse(OptionalLong.empty());
      boolean boundBelowLease =
          boundNanos.orElse(Long.MAX_VALUE) < settings.timing().claimWaitNanos();
      if (known.activeSite().isPresent() && !inSync.contains(site) && boundBelowLease) {
        blockers.add(
            new PromotionBlocker(
                PromotionBlocker.Kind.RPO_BOUND,
                ("commits made during the failed site's last lease (%s) may be lost, which"
                        + " exceeds the RPO bound of %s")
                    .formatted(
                        formatNanosAsSeconds(settings.timing().durationNanos()),
                        settings.rpoBound().get()),
                "restore the failed site, or accept the loss: mpp takeover %s --force"
                    .formatted(settings.service())));
      }
      if (connectedVoters.size() >= quorumSize
          && !connectedVoters.contains(site)
          && connectivity.largestConnectedGroup(lostSites, Set.of(site)).size() < quorumSize) {
        String remedy = "repair the links between the sites (mpp list site)";
        blockers.add(
            new PromotionBlocker(
                PromotionBlocker.Kind.NO_QUORUM,
                "the site cannot reach a quorum of the remaining nodes",
                remedy));
      }
      return blockers;
    }

    private PromotionBlocker notInSyncBlocker() {
      return new PromotionBlocker(
          PromotionBlocker.Kind.NOT_IN_SYNC,
          "the site may be missing acknowledged commits of epoch %d; only %s has them all"
              .formatted(entry.epoch(), entry.inSyncSites()),
          "wait for the site to catch up (mpp status)");
    }

    // Duration

    private List<Step> failoverSteps(SiteId nextActiveSite) {
      LeaseTiming timing = settings.timing();
      List<Step> steps = new ArrayList<>();
      if (known.activeSite().isPresent() && settings.peerDownProofNanos().isPresent()) {
        steps.add(
            new Step(
                "failure detection",
                settings.peerDownProofNanos().getAsLong(),
                "%s must be unreachable for lease.duration + its checkpoint failure time + 1 s"
                    .formatted(known.activeSite().get())));
      } else if (known.activeSite().isPresent()) {
        if (known.leader().isEmpty() || lostSites.contains(known.leader().get())) {
          String leader =
              known.leader().map(l -> l + " is the Raft leader").orElse("leader unknown");
          String formula =
              "election.max = " + formatNanosAsSeconds(settings.maxElectionNanos()) + ": " + leader;
          steps.add(new Step("election", settings.maxElectionNanos(), formula));
        }
        steps.add(
            new Step(
                "lease expiry",
                timing.claimWaitNanos(),
                "lease.duration x (1 + drift) = %s x %s, from the last renewal"
                    .formatted(formatNanosAsSeconds(timing.durationNanos()), 1 + timing.drift())));
      }
      long staggerNanos =
          timing.claimStaggerNanos() * (entry.epoch() == 0 ? FIRST_EPOCH_STAGGER_FACTOR : 1);
      steps.add(
          new Step(
              "claim",
              0,
              ("%s ranks first and claims the lease immediately; otherwise the next site"
                      + " claims it %s later")
                  .formatted(nextActiveSite, formatNanosAsSeconds(staggerNanos))));
      long unapplied =
          pool(nextActiveSite)
              .flatMap(p -> p.candidatePosition().map(b -> p.progress() - b.progress()))
              .orElse(0L);
      String applyNote =
          unapplied > 0 ? "; meanwhile " + unapplied + " received transactions are applied" : "";
      String fenceNote = "fencing the old site's servers takes at most 500 ms";
      if (serviceKind().usesFencing()) {
        steps.add(new Step("promotion", REMOTE_FENCE_NANOS, fenceNote + applyNote));
      }
      settings
          .ttlNanos()
          .ifPresent(
              ttlNanos ->
                  steps.add(
                      new Step(
                          "DNS caches", ttlNanos, "dns.ttl = " + formatNanosAsSeconds(ttlNanos))));
      return steps;
    }

    // Missing transactions

    /** Returns the ACTIVE server's progress according to its site's latest view. */
    private Optional<Long> activeProgress() {
      return known.activeSite().flatMap(this::pool).stream()
          .flatMap(p -> p.servers().stream())
          .filter(server -> server.state() == ServerState.ACTIVE)
          .flatMap(server -> server.facts().stream())
          .map(facts -> facts.executed().progress())
          .findFirst();
    }

    /**
     * Returns how many transactions the site is behind the ACTIVE site. Empty if either position is
     * unknown or the site is itself ACTIVE.
     */
    private OptionalLong missingTransactions(SiteId site) {
      Optional<Long> sourceProgress = activeProgress();
      Optional<Long> siteProgress = pool(site).map(PoolView::progress).filter(a -> a >= 0);
      return sourceProgress.isPresent()
              && siteProgress.isPresent()
              && !known.activeSite().equals(Optional.of(site))
          ? OptionalLong.of(Math.max(0, sourceProgress.get() - siteProgress.get()))
          : OptionalLong.empty();
    }

    // Failsafe mode

    /** Returns whether heartbeats are fresh, and both their source and their replica survive. */
    private boolean survivesWithoutQuorum() {
      return survivingActiveSite.isPresent()
          && hasFailsafeHeartbeats(settings, known)
          && entry.inSyncSites().stream().noneMatch(lostSites::contains)
          // A site with two instances fences its server without a quorum (R30).
          && survivingActiveSite
              .map(known.views()::get)
              .filter(view -> !view.instance().isEmpty())
              .isEmpty();
    }

    // Descriptions

    private String summarize(Outcome outcome, Optional<SiteId> nextActiveSite, List<Step> steps) {
      return switch (outcome) {
        case UNCHANGED ->
            nextActiveSite.orElseThrow() + " stays ACTIVE in epoch " + entry.epoch() + ".";
        case FAILS_OVER ->
            describeTakeover(
                nextActiveSite.orElseThrow(),
                formatNanosAsSeconds(steps.stream().mapToLong(Step::worstCaseNanos).sum()));
        case NO_ELIGIBLE_SITE -> "No failover: none of the remaining sites is eligible.";
        case NO_QUORUM ->
            survivingActiveSite
                    .filter(_ -> serviceKind().usesFencing())
                    .map(
                        s ->
                            s
                                + (survivesWithoutQuorum()
                                    ? " stays writable in failsafe mode while its in-sync replica is connected. "
                                    : " fences itself when its lease expires. "))
                    .orElse("")
                + ("No site can acquire the lease: %d of %d nodes remain connected, and quorum"
                        + " requires %d.")
                    .formatted(connectedVoters.size(), settings.members().size(), quorumSize);
      };
    }

    private String describeTakeover(SiteId nextActiveSite, String worstCaseText) {
      return settings.peerDownProofNanos().isPresent() && known.activeSite().isPresent()
          ? ("%s takes over once %s is proven down, after about %s. Without that proof,"
                  + " failover requires mpp takeover %s --force.")
              .formatted(
                  nextActiveSite, known.activeSite().get(), worstCaseText, settings.service())
          : "%s takes over in epoch %d, within %s at worst, plus Raft commit latency%s."
              .formatted(
                  nextActiveSite,
                  entry.epoch() + 1,
                  worstCaseText,
                  describeCatchUp(nextActiveSite));
    }

    private String describeCatchUp(SiteId site) {
      ApplyBacklog backlog = pool(site).orElseThrow().candidateBacklog();
      String time =
          backlog.isEstimated()
              ? "about " + ElapsedTime.formatWholeUnits(backlog.catchUpMillis())
              : "an unknown time";
      return backlog.isSlow() ? " and " + time + " to apply the relay log" : "";
    }

    /**
     * Describes what DNS clients would see, or returns an empty string if no DNS TTL is configured.
     */
    private String describeDnsImpact(Outcome outcome, Optional<SiteId> nextActiveSite) {
      if (settings.ttlNanos().isEmpty()) {
        return "";
      }
      String interimAnswer =
          "after the lease expires, the remaining sites answer with the old address and TTL 0";
      return switch (outcome) {
        case UNCHANGED ->
            "DNS keeps pointing to %s; resolvers that query a failed site retry at another site"
                .formatted(nextActiveSite.orElseThrow());
        case FAILS_OVER ->
            interimAnswer
                + ", then with the address of "
                + nextActiveSite.orElseThrow()
                + " as soon as it is writable";
        case NO_ELIGIBLE_SITE -> interimAnswer;
        case NO_QUORUM ->
            survivesWithoutQuorum()
                ? "the sites that see failsafe heartbeats keep answering, with TTL 0"
                : "within one lease duration, every remaining site answers SERVFAIL because it"
                    + " has no quorum";
      };
    }

    private String describeDataLoss(SiteId nextActiveSite, OptionalLong missingTransactions) {
      return switch (serviceKind()) {
        case FAILOVER -> describeReplicationLoss(nextActiveSite, missingTransactions);
        case CLUSTER -> "Galera sends each commit to all members of the Primary component";
      };
    }

    private String describeReplicationLoss(
        SiteId nextActiveSite, OptionalLong missingTransactions) {
      String lagText =
          missingTransactions.isEmpty()
              ? "its replication lag is unknown"
              : missingTransactions.getAsLong() == 0
                  ? "at the last report, the site had received every transaction"
                  : "at the last report, the site had not yet received %d transactions"
                      .formatted(missingTransactions.getAsLong());
      if (!settings.rpoZero()) {
        return "acknowledged commits may be lost (rpo: "
            + settings.rpoBound().map(b -> "bounded " + b).orElse("availability")
            + "); "
            + lagText;
      }
      return entry.inSyncSites().isEmpty()
          ? "no writes have been made under MPP's management yet"
          : "no acknowledged commit would be lost (rpo: zero, and "
              + nextActiveSite
              + " is in sync); "
              + lagText
              + (missingTransactions.isPresent() && missingTransactions.getAsLong() > 0
                  ? ", which had not been acknowledged to clients"
                  : "");
    }

    /**
     * Returns caveats for the forecast, such as stale lease data or a lack of remaining redundancy.
     */
    private List<String> collectNotes(Outcome outcome, List<SiteForecast> sites) {
      List<String> notes = new ArrayList<>();
      if (known.leaseStoreAgeNanos() > settings.timing().durationNanos()) {
        notes.add(
            ("This node's copy of the lease store is %s, so the ACTIVE site and the"
                    + " in-sync set may have changed. Query a node that has quorum.")
                .formatted(
                    known.leaseStoreAgeNanos() == Long.MAX_VALUE
                        ? "from before its last start"
                        : formatNanosAsSeconds(known.leaseStoreAgeNanos()) + " old"));
      }
      if (outcome != Outcome.NO_QUORUM
          && connectedVoters.size() == quorumSize
          && settings.peerDownProofNanos().isEmpty()) {
        notes.add(
            "%d of %d nodes would remain: one more failure would lose quorum and stop writes%s."
                .formatted(
                    connectedVoters.size(),
                    settings.members().size(),
                    settings.failsafeTakeoverDelayNanos().isPresent()
                        ? ", unless failsafe mode is ready then"
                        : ""));
      }
      boolean hasActiveSite = outcome == Outcome.UNCHANGED || outcome == Outcome.FAILS_OVER;
      if (hasActiveSite && sites.stream().noneMatch(s -> s.role() == FailoverRole.STANDBY)) {
        notes.add("No failover target would remain.");
      }
      entry
          .switchover()
          .ifPresent(
              switchover ->
                  notes.add("A switchover to " + switchover.target() + " is in progress."));
      if (lostSites.contains(known.localSite())) {
        notes.add(
            ("The queried node is at %s, which this plan assumes lost. Other sites may"
                    + " see different connectivity.")
                .formatted(known.localSite()));
      }
      Optional<String> lostSiteNote =
          switch (serviceKind()) {
            case FAILOVER -> describeSelfFencing();
            case CLUSTER ->
                Optional.of(
                    "Commits also wait until Galera has evicted the lost members (evs.suspect_timeout). This plan assumes that garbd, if used, survives.");
          };
      lostSiteNote.ifPresent(notes::add);
      if (known.activeSite().filter(lostSites::contains).isPresent()) {
        describeNodeFailure(settings, known).ifPresent(text -> notes.add("If " + text + "."));
      }
      return notes;
    }

    private Optional<String> describeSelfFencing() {
      String lostSiteNote =
          "This plan assumes that all of %s is down or unreachable. If MPP is still"
              + " running there, it fences its server %s before the lease expires.";
      return known
          .activeSite()
          .filter(lostSites::contains)
          .map(
              s ->
                  lostSiteNote.formatted(
                      s, formatNanosAsSeconds(settings.timing().fenceBudgetNanos())));
    }
  }
}
