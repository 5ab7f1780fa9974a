package dev.mpp.view.status.failover;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.GaleraQuorum;
import dev.mpp.core.diagnosis.SuccessorForecast;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.failover.FailoverStatus.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Assesses which site or server would replace the writer of the given site. Eligibility is what
 * each site has published; see {@link SuccessorForecast}. The first matching row applies.
 *
 * <pre>
 *   Evidence                                                        Kind
 *   Galera would stay stalled, or lose its quorum                   PREVENTED
 *   no site is eligible or, at a single site, no server             NO_TARGET
 *   a fault keeps the eligible sites from replacing a lost site     PREVENTED
 *   clients cannot reach the successor                              PREVENTED
 *   the successor's mpp schema is damaged                           DAMAGED_TARGET
 *   a check or a promotion has failed, or all pools are FAIL        MAY_FAIL
 *   the configuration keeps them from replacing a lost site         SERVER_FAILURE_ONLY
 *   none of these                                                   READY
 * </pre>
 */
public record SuccessorEvaluator(ServiceEvidence evidence, Readiness readiness, SiteId active) {
  public FailoverStatus evaluate() {
    return findGaleraObstacle()
        .orElseGet(() -> evidence.isSingleSite() ? evaluateServers() : evaluateSites());
  }

  private Optional<FailoverStatus> findGaleraObstacle() {
    boolean singleSite = evidence.isSingleSite();
    Stream<ServerView> lost =
        evidence
            .servers(active)
            .filter(s -> !singleSite || evidence.entry().writer().equals(Optional.of(s.address())));
    return GaleraClusters.findBottleneck(evidence.snapshot(), evidence.name(), evidence.nowNanos())
        .map(member -> prevented(member + " would delay the commits of any other writer too"))
        .or(
            () ->
                GaleraQuorum.explainLossWithout(lost)
                    .map(loss -> "without " + (singleSite ? "the writer" : active) + ", " + loss)
                    .map(cause -> prevented(cause).withRemedy(Remedy.of(GaleraQuorum.REMEDY))));
  }

  // A single site

  private FailoverStatus evaluateServers() {
    String limit = "all servers are at " + active + ", so no site can take over if it is lost";
    if (evidence.pool(active).filter(GaleraClusters::hasAdditionalWriter).isPresent()) {
      List<String> writers =
          evidence
              .servers(active)
              .filter(server -> server.state() == ServerState.ACTIVE)
              .map(server -> server.address().host())
              .toList();
      return create(Kind.READY, writers, "the other Galera writers would continue", "")
          .withSiteLossLimit(limit);
    }
    String summary = "no server to fail over to";
    List<String> targets = evidence.failoverTargetNames(Optional.of(active));
    if (targets.isEmpty()) {
      return create(Kind.NO_TARGET, List.of(), summary, explainIneligibleServers());
    }
    return evidence
        .findBlocker(active, PromotionBlocker.Kind.NOT_IN_SYNC)
        .map(
            blocker ->
                create(Kind.NO_TARGET, List.of(), summary, blocker.description())
                    .withRemedy(blocker.remedy()))
        .orElseGet(() -> evaluateTargets(targets, active, limit));
  }

  private String explainIneligibleServers() {
    List<String> causes =
        evidence
            .servers(active)
            .filter(server -> server.state() != ServerState.ACTIVE)
            .map(this::explainIneligibleServer)
            .toList();
    return causes.isEmpty() ? "the service has only one server" : String.join(" and ", causes);
  }

  private String explainIneligibleServer(ServerView server) {
    return describeFault(active, fault -> fault.server().equals(Optional.of(server.address())))
        .orElseGet(() -> server.blockersFor(PromotionPurpose.FORECAST).getFirst().description());
  }

  // Several sites

  private FailoverStatus evaluateSites() {
    SuccessorForecast forecast = evidence.forecastLossOf(Optional.of(active));
    List<SiteId> eligible = forecast.listEligibleSites();
    if (eligible.isEmpty()) {
      String cause =
          evidence.service().sitesExcept(Optional.of(active)).stream()
              .map(site -> explainIneligibleSite(site, forecast))
              .collect(Collectors.joining(" and "));
      return create(Kind.NO_TARGET, List.of(), describeMissingSite(""), cause);
    }
    List<SiteId> successors = forecast.listSuccessors();
    if (!successors.isEmpty()) {
      return evaluateTargets(toNames(successors), successors.getFirst(), "");
    }
    // An eligible site still replaces a failed server, because the node beside that server runs.
    Optional<SiteId> withQuorum = eligible.stream().filter(forecast::hasQuorumAt).findFirst();
    String summary = describeMissingSite(" if all of " + active + " is lost");
    if (withQuorum.isEmpty()) {
      String cause =
          "%s, so %s would have no quorum if %s were lost"
              .formatted(
                  QuorumWarnings.explainMissingVotes(
                      evidence.snapshot(), active, eligible, evidence.nowNanos()),
                  eligible.getFirst(),
                  active);
      return create(Kind.PREVENTED, List.of(), summary, cause)
          .withRemedy(Remedy.of("restore the nodes or their links:", MppCommand.LIST_SITES));
    }
    SiteId site = withQuorum.get();
    PromotionBlocker blocker = forecast.findBlockers(site).getFirst();
    if (hasAlert(site, NetworkAlert.Kind.INDEPENDENT_PATH_DOWN)) {
      return create(Kind.PREVENTED, List.of(), summary, blocker.description());
    }
    FailoverStatus status = evaluateTargets(toNames(eligible), site, blocker.description());
    return status.kind() != Kind.READY
        ? status
        : status
            .with()
            .kind(Kind.SERVER_FAILURE_ONLY)
            .summary(
                "%s can take over if the server fails, but not if all of %s is lost"
                    .formatted(String.join(", ", status.targets()), active))
            .cause(blocker.description())
            .remedy(blocker.remedy())
            .build();
  }

  private String describeMissingSite(String condition) {
    String localStandbys =
        evidence
            .readyStandbys(active)
            .map(server -> server.address().toString())
            .collect(Collectors.joining(", "));
    return "no site to fail over to"
        + condition
        + (localStandbys.isEmpty() ? "" : " (local standby: " + localStandbys + ")");
  }

  /** Prefers the site's fault, from which its blockers follow. */
  private String explainIneligibleSite(SiteId site, SuccessorForecast forecast) {
    return describeFault(site, _ -> true)
        .or(
            () ->
                forecast.findBlockers(site).stream()
                    .findFirst()
                    .map(blocker -> describeBlocker(site, blocker)))
        .orElse(site + " is not eligible");
  }

  private static String describeBlocker(SiteId site, PromotionBlocker blocker) {
    return switch (blocker.kind()) {
      case NO_POOL -> site + " does not have the service in its mpp.yml";
      case NOT_SEMI_SYNC_REPLICA -> site + " replicates asynchronously";
      case NOT_IN_SYNC -> site + " is not in sync";
      default -> site + " is not eligible (" + blocker.description() + ")";
    };
  }

  private Optional<String> describeFault(SiteId site, Predicate<Fault> filter) {
    return ServiceFaults.find(evidence.snapshot(), evidence.service(), site, evidence.nowNanos())
        .stream()
        .filter(filter)
        .filter(fault -> fault.code() != FaultCode.NEEDS_ATTENTION)
        .min(Comparator.comparing(Fault::code))
        .map(
            fault ->
                fault.code() == FaultCode.SITE_NOT_ELIGIBLE
                    ? fault.describe(OptionalLong.empty())
                    : fault.summarize(OptionalLong.empty()));
  }

  // Targets that MPP would choose

  /**
   * Checks whether a failover to the targets would serve clients.
   *
   * @param next the site of the first target
   */
  private FailoverStatus evaluateTargets(List<String> targets, SiteId next, String siteLossLimit) {
    if (hasAlert(next, NetworkAlert.Kind.ADDRESS_FAILING)) {
      return prevented("the service address of " + next + " is failing")
          .withSummary("clients could not reach " + next + " after a failover");
    }
    List<StandbyReadiness> candidates =
        readiness.standbys().stream()
            .filter(standby -> standby.isCandidate() && standby.site().equals(next))
            .toList();
    if (!candidates.isEmpty() && candidates.stream().allMatch(StandbyReadiness::hasDamagedSchema)) {
      String server = candidates.getFirst().server().address().toString();
      return FailoverStatus.of(Kind.DAMAGED_TARGET, "the mpp schema on " + server + " is damaged")
          .withSummary("a failover to " + server + " would fail")
          .withRemedy(Remedy.of(mpp("mysql prepare", server)));
    }
    String names = String.join(", ", targets);
    return findDoubt()
        .map(
            doubt -> create(Kind.MAY_FAIL, targets, names + " would be tried in a failover", doubt))
        .or(
            () ->
                findLastResort(targets)
                    .map(
                        cause ->
                            create(
                                Kind.MAY_FAIL,
                                targets,
                                names + " would take over only as a last resort",
                                cause)))
        .orElseGet(() -> create(Kind.READY, targets, names + describeReadyTarget(), ""))
        .withSiteLossLimit(siteLossLimit);
  }

  private Optional<String> findDoubt() {
    return evidence
        .sites()
        .flatMap(evidence::readyStandbys)
        .filter(ServerView::hasFailedPromotion)
        .map(server -> "the last promotion of " + server.address() + " failed")
        .findFirst()
        .or(
            () ->
                readiness.blockers().stream()
                    .map(blocker -> blocker.server() + " fails a readiness check")
                    .findFirst());
  }

  private Optional<String> findLastResort(List<String> targets) {
    List<SiteId> sites = evidence.sites().filter(site -> targets.contains(site.name())).toList();
    return !sites.isEmpty()
            && sites.stream()
                .flatMap(site -> evidence.pool(site).stream())
                .allMatch(pool -> pool.status() == HealthLevel.FAIL)
        ? Optional.of(describeFault(sites.getFirst(), _ -> true).orElse("its pool is FAIL"))
        : Optional.empty();
  }

  private String describeReadyTarget() {
    return FailoverPrediction.of(evidence.snapshot(), evidence.service(), evidence.nowNanos())
        .flatMap(FailoverPrediction::describeDelay)
        .map(delay -> " can take over, but " + delay)
        .orElse(" ready to take over");
  }

  private boolean hasAlert(SiteId site, NetworkAlert.Kind kind) {
    return evidence.pool(site).filter(pool -> pool.hasAlert(kind)).isPresent();
  }

  private static List<String> toNames(List<SiteId> sites) {
    return sites.stream().map(SiteId::name).toList();
  }

  private static FailoverStatus prevented(String cause) {
    return FailoverStatus.of(Kind.PREVENTED, cause);
  }

  private static FailoverStatus create(
      Kind kind, List<String> targets, String summary, String cause) {
    return FailoverStatus.of(kind, cause).withTargets(targets).withSummary(summary);
  }
}
