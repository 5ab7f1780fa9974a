package dev.mpp.view.status.verdict;

import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.settings.Regions;
import dev.mpp.core.settings.SiteSettings.Member;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.verdict.RegionStatus.Lag;
import dev.mpp.view.status.verdict.RegionStatus.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Derives what the status says about the regions of one service. Says nothing without regions. */
public final class RegionEvaluator {
  private final ServiceEvidence evidence;
  private final Regions regions;

  public RegionEvaluator(ServiceEvidence evidence) {
    this.evidence = evidence;
    this.regions = evidence.snapshot().regions();
  }

  /** Returns the regions with a pool for the service: the ACTIVE one first, then by name. */
  public static List<RegionStatus> evaluate(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return new RegionEvaluator(new ServiceEvidence(snapshot, service, nowNanos)).listRegions();
  }

  public List<RegionStatus> listRegions() {
    return regions.names().stream()
        .filter(name -> !poolSitesIn(name).isEmpty())
        .map(this::evaluateRegion)
        .sorted(Comparator.comparing(region -> region.role() != Role.ACTIVE))
        .toList();
  }

  private RegionStatus evaluateRegion(String name) {
    List<SiteId> sites = poolSitesIn(name);
    Role role = decideRole(sites);
    return new RegionStatus(
        name,
        sites,
        role,
        findPreferredRegion().equals(Optional.of(name)),
        findAckingSite().filter(sites::contains).isPresent(),
        role == Role.AUTOMATIC || role == Role.ON_COMMAND ? measureLag(sites) : Optional.empty());
  }

  private List<SiteId> poolSitesIn(String region) {
    return evidence.sites().filter(regions.sitesIn(region)::contains).toList();
  }

  /** Returns whether the node has a current lease entry for a service that MPP manages. */
  private boolean isLeaseCurrent() {
    return !evidence.isNodeStalled()
        && evidence.snapshot().hasQuorum(evidence.nowNanos())
        && !evidence.snapshot().isObserveOnly(evidence.service());
  }

  private Role decideRole(List<SiteId> sites) {
    if (!isLeaseCurrent() || sites.stream().allMatch(site -> evidence.pool(site).isEmpty())) {
      return Role.UNKNOWN;
    }
    Optional<SiteId> active = evidence.activeSite();
    if (active.filter(sites::contains).isPresent()) {
      return Role.ACTIVE;
    }
    if (evidence.forecastLossOf(active).listEligibleSites().stream().anyMatch(sites::contains)) {
      return Role.AUTOMATIC;
    }
    // An unreachable site may be eligible, unless the in-sync set rules that out.
    boolean mayBeEligible =
        sites.stream()
            .filter(site -> evidence.pool(site).isEmpty())
            .anyMatch(evidence.entry().inSyncSites()::contains);
    return mayBeEligible ? Role.UNKNOWN : Role.ON_COMMAND;
  }

  private Optional<Lag> measureLag(List<SiteId> sites) {
    if (evidence.snapshot().kindOf(evidence.service()) != ServiceKind.FAILOVER) {
      return Optional.empty();
    }
    return evidence.activeSite().stream()
        .flatMap(evidence::servers)
        .filter(server -> server.state() == ServerState.ACTIVE && isPolled(server))
        .findFirst()
        .flatMap(ServerView::facts)
        .flatMap(
            active ->
                sites.stream()
                    .flatMap(evidence::servers)
                    .filter(server -> server.isPromotable() && isPolled(server))
                    .filter(server -> server.cause().kind() != HealthCause.Kind.ERRANT_TRANSACTIONS)
                    .map(server -> measureLag(server, active))
                    .min(
                        Comparator.comparing(Lag::beyondLimit)
                            .thenComparingLong(lag -> lag.seconds().orElse(Long.MAX_VALUE))
                            .thenComparingLong(Lag::transactions)));
  }

  private static boolean isPolled(ServerView server) {
    return server.pollFailure().isEmpty() && server.facts().isPresent();
  }

  private static Lag measureLag(ServerView replica, ServerFacts active) {
    ServerFacts facts = replica.facts().orElseThrow();
    return new Lag(
        facts.replication().map(ReplicationStatus::lagSeconds).orElse(OptionalLong.empty()),
        active.executed().transactionsMissingFrom(facts.executedOrReceived()).count(),
        replica.cause().kind() == HealthCause.Kind.REPLICATION_LAG);
  }

  /** Returns the site other than the ACTIVE site that is in the in-sync set. */
  private Optional<SiteId> findAckingSite() {
    return evidence
        .activeSite()
        .filter(_ -> isLeaseCurrent())
        .flatMap(
            active ->
                evidence.entry().inSyncSites().stream()
                    .filter(site -> !site.equals(active))
                    .findFirst());
  }

  /**
   * Returns the region of the operator's preferred site, or else the region that contains all sites
   * of the highest priority. Empty if those sites are in several regions.
   */
  private Optional<String> findPreferredRegion() {
    Optional<SiteId> preferred = evidence.entry().settings().preferredSite();
    if (preferred.isPresent()) {
      return regions.regionOf(preferred.get());
    }
    int highest = evidence.sites().mapToInt(this::priorityOf).max().orElse(0);
    List<Optional<String>> found =
        evidence
            .sites()
            .filter(site -> priorityOf(site) == highest)
            .map(regions::regionOf)
            .distinct()
            .toList();
    return found.size() == 1 ? found.getFirst() : Optional.empty();
  }

  private int priorityOf(SiteId site) {
    return Optional.ofNullable(regions.members().get(site)).map(Member::priority).orElse(0);
  }

  /** Describes how a writable service deviates from its usual placement; neither is a fault. */
  List<String> describeDeviations(SiteId active) {
    String region = regions.regionOf(active).orElse(null);
    if (region == null || evidence.entry().switchover().isPresent()) {
      return List.of();
    }
    List<String> clauses = new ArrayList<>();
    findAckingSite()
        .filter(site -> !regions.areInSameRegion(site, active))
        .ifPresent(
            site ->
                clauses.add(
                    "commits wait for semi-sync ACKs from %s, outside region %s"
                        .formatted(site, region)));
    findPreferredRegion()
        .filter(preferred -> !preferred.equals(region))
        .ifPresent(
            preferred -> clauses.add("the ACTIVE role has left its preferred region " + preferred));
    return clauses;
  }

  /**
   * Adds the operator's choice to the verdict of a service without an ACTIVE site, if the last
   * writer's whole region is unreachable and no other region takes over by itself.
   */
  ServiceVerdict addRegionLoss(ServiceVerdict verdict) {
    String lost = evidence.entry().lastWriterSite().flatMap(regions::regionOf).orElse(null);
    if (lost == null
        || poolSitesIn(lost).stream().anyMatch(site -> evidence.pool(site).isPresent())
        || !evidence.failoverTargetNames(Optional.empty()).isEmpty()) {
      return verdict;
    }
    List<String> standbys =
        listRegions().stream()
            .filter(region -> region.role() == Role.ON_COMMAND)
            .map(RegionStatus::describe)
            .toList();
    if (standbys.isEmpty()) {
      return verdict;
    }
    Remedy remedy =
        verdict
            .action()
            .then(
                "if region %s is powered off and stays off, accept the loss:".formatted(lost),
                MppCommand.takeover(evidence.name(), findTakeoverSite()));
    return verdict
        .withDetails(List.of("all of region " + lost + " is unreachable"))
        .withDetails(standbys)
        .withAction(remedy);
  }

  /** Returns the local site if it has servers, and otherwise the first reachable site that does. */
  private SiteId findTakeoverSite() {
    return evidence
        .sites()
        .filter(site -> evidence.pool(site).isPresent())
        .min(Comparator.comparing(site -> !site.equals(evidence.localSite())))
        .orElse(evidence.localSite());
  }
}
