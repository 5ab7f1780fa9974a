package dev.mpp.view.status.failover;

import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How long writes would stop if the ACTIVE server crashed now and the given server took over.
 * Immutable. See docs/concepts/performance.md.
 */
public record FailoverPrediction(ServerAddress server, ApplyBacklog backlog) {
  private static final Comparator<ApplyBacklog> FASTEST_FIRST =
      Comparator.comparing(ApplyBacklog::isSlow)
          .thenComparing(backlog -> !backlog.isEstimated())
          .thenComparingLong(ApplyBacklog::catchUpMillis)
          .thenComparingLong(ApplyBacklog::transactions);

  /**
   * Returns the prediction for the slowest possible successor, because that server may be the only
   * one to receive the last transaction. Empty if there is no successor.
   */
  public static Optional<FailoverPrediction> of(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return ofEachSuccessor(snapshot, service, nowNanos).stream()
        .max(Comparator.comparing(FailoverPrediction::backlog, FASTEST_FIRST));
  }

  /**
   * Returns predictions for the standbys of the ACTIVE site and the candidate of each eligible site
   * that clients can reach. Empty for a Galera cluster, in observe mode, during a pause, and while
   * no server is ACTIVE.
   */
  public static List<FailoverPrediction> ofEachSuccessor(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return findSuccessors(snapshot, service, nowNanos).map(FailoverPrediction::ofServer).toList();
  }

  private static FailoverPrediction ofServer(ServerView view) {
    return new FailoverPrediction(view.address(), view.backlog());
  }

  private static Stream<ServerView> findSuccessors(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    Optional<SiteId> active = service.activeSite(nowNanos);
    if (active.isEmpty()
        || !usesRelayLog(snapshot.kindOf(service))
        || snapshot.isObserveOnly(service)
        || service.entry().paused().isPresent()
        || snapshot.activeServer(service.name(), nowNanos).isEmpty()) {
      return Stream.empty();
    }
    PromotionPurpose localPurpose =
        service.addresses().size() < 2 ? PromotionPurpose.OUTAGE : PromotionPurpose.SWITCHOVER;
    Stream<ServerView> local =
        snapshot
            .freshServers(active.get(), service.name(), nowNanos)
            .filter(server -> server.blockersFor(localPurpose).isEmpty());
    Stream<ServerView> remote =
        rankIgnoringProgress(new ServiceEvidence(snapshot, service, nowNanos)).stream()
            .flatMap(site -> snapshot.freshPool(site, service.name(), nowNanos).stream())
            .filter(pool -> pool.reachProblem().isEmpty())
            .flatMap(pool -> pool.findHeldDownSuccessor().or(pool::findCandidate).stream());
    return Stream.concat(local, remote);
  }

  /**
   * Returns the eligible sites in the order that applies once all have received the same
   * transactions. Under load, their reported progress mostly shows which site polled last.
   */
  private static List<SiteId> rankIgnoringProgress(ServiceEvidence evidence) {
    Map<SiteId, SuccessorRanking.Standing> standings = new HashMap<>();
    for (SiteId site : evidence.forecastLossOf(evidence.activeSite()).listEligibleSites()) {
      standings.put(
          site, SuccessorRanking.Standing.of(evidence.pool(site).orElseThrow()).withProgress(0));
    }
    return SuccessorRanking.rankSites(standings, evidence.entry(), evidence.snapshot().members());
  }

  /**
   * Returns the prediction for the server that would normally take over: the fastest working
   * standby of the ACTIVE site, or else the candidate of the best other site. A delayed replica
   * does not count, because its backlog does not depend on its speed.
   */
  public static Optional<FailoverPrediction> ofBestSuccessor(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    Set<ServerAddress> localServers =
        service.activeSite(nowNanos).stream()
            .flatMap(site -> snapshot.freshServers(site, service.name(), nowNanos))
            .map(ServerView::address)
            .collect(Collectors.toSet());
    List<FailoverPrediction> working =
        findSuccessors(snapshot, service, nowNanos)
            .filter(view -> !isDelayedReplica(view))
            .map(FailoverPrediction::ofServer)
            .filter(prediction -> prediction.backlog().state() != ApplyBacklog.State.UNREPORTED)
            .filter(prediction -> prediction.backlog().state() != ApplyBacklog.State.STOPPED)
            .toList();
    return working.stream()
        .filter(prediction -> localServers.contains(prediction.server()))
        .min(Comparator.comparing(FailoverPrediction::backlog, FASTEST_FIRST))
        .or(() -> working.stream().findFirst());
  }

  private static boolean isDelayedReplica(ServerView view) {
    return view.facts().stream()
        .anyMatch(
            facts -> facts.integrity().risks().containsKey(ConsistencyRisk.REPLICATION_DELAY));
  }

  /** Returns the delay that MPP adds to the commits of the service's ACTIVE server. */
  public static CommitPacing findPacing(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return service.activeSite(nowNanos).stream()
        .flatMap(site -> snapshot.freshServers(site, service.name(), nowNanos))
        .filter(server -> server.state() == ServerState.ACTIVE && server.pollFailure().isEmpty())
        .flatMap(server -> server.facts().stream())
        .map(facts -> facts.vitals().pacing())
        .findFirst()
        .orElse(CommitPacing.NONE);
  }

  private static boolean usesRelayLog(ServiceKind kind) {
    return switch (kind) {
      case FAILOVER -> true;
      case CLUSTER -> false;
    };
  }

  /**
   * Describes the remaining work at the site that is taking over, or returns an empty list unless a
   * failover or switchover is in its catch-up phase.
   */
  public static List<String> describeCatchUp(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return service.activeSite(nowNanos).stream()
        .filter(
            site ->
                snapshot
                    .freshPool(site, service.name(), nowNanos)
                    .flatMap(pool -> pool.failoverPhase())
                    .equals(Optional.of(FailoverPhase.CATCH_UP)))
        .map(site -> service.entry().switchover().map(move -> move.target()).orElse(site))
        .flatMap(site -> snapshot.freshServers(site, service.name(), nowNanos))
        .filter(
            view -> view.isInService() && view.isPromotable() && view.backlog().transactions() > 0)
        .map(FailoverPrediction::describeRemainingWork)
        .toList();
  }

  private static String describeRemainingWork(ServerView view) {
    ApplyBacklog backlog = view.backlog();
    return backlog.describe(view.address())
        + (backlog.isEstimated() ? ", " + formatEstimate(backlog.catchUpMillis()) + " left" : "");
  }

  /** Returns the predicted time, or empty if it is unknown. */
  public OptionalLong millis() {
    return backlog.isEstimated()
        ? OptionalLong.of(ApplyBacklog.OTHER_PHASES_MILLIS + backlog.catchUpMillis())
        : OptionalLong.empty();
  }

  /** Describes the prediction as one clause, with the cause if the time is long or unknown. */
  public String describe() {
    boolean needsCause = !backlog.isEstimated() || backlog.isSlow() || backlog.persistent();
    return "predicted failover time: "
        + (backlog.isEstimated() ? formatEstimate(millis().orElseThrow()) : "unknown")
        + (needsCause ? " (" + backlog.describe(server) + ")" : "");
  }

  /** Like {@link #describe()}, and states by how much MPP delays commits to keep the time short. */
  public String describe(CommitPacing pacing) {
    return describe()
        + (pacing.isDelaying()
            ? "; commits are delayed by " + pacing.formatDelay() + " (failover-budget)"
            : "");
  }

  /** Returns why the takeover cannot simply be called ready; empty if no delay is in sight. */
  Optional<String> describeDelay() {
    return switch (backlog.state()) {
      case UNREPORTED -> Optional.empty();
      case ESTIMATED ->
          backlog.isSlow()
              ? Optional.of("a failover may take " + formatEstimate(millis().orElseThrow()))
              : Optional.empty();
      case MEASURING, STALLED, STOPPED -> Optional.of("the failover time is unknown");
    };
  }

  /** Returns what an operator can do to shorten the catch-up. */
  public String remedy() {
    return switch (backlog.state()) {
      case STOPPED -> "check SHOW REPLICA STATUS on that server for an error";
      case STALLED -> "check SHOW PROCESSLIST on that server for a lock or a large transaction";
      case UNREPORTED, ESTIMATED, MEASURING ->
          "enable parallel apply as advised by mpp mysql prepare "
              + server
              + ", or check that server's applier threads, disk and load; failover-budget in"
              + " mpp.yml limits the backlog by delaying commits";
    };
  }

  private static String formatEstimate(long millis) {
    return "about " + ElapsedTime.formatWholeUnits(Math.max(1_000, millis + 500));
  }
}
