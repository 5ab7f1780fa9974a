package dev.mpp.core.service.operator;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.eligibility.BlockerCollector;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.eligibility.ServerBlockers;
import dev.mpp.core.service.failsafe.FailsafeMonitor;
import dev.mpp.core.service.fencing.FormerWriterFencer;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.role.RoleDecision;
import dev.mpp.core.service.role.ServiceRole;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.switchover.SwitchoverController;
import dev.mpp.core.service.writability.Writability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the view and status sentence that a service shows to peers and operators. Both are built
 * on demand and cached until the next evaluation. Event-loop thread only.
 */
public final class ServiceViewBuilder {

  private static final Remedy CONFIRM_DOWN_REMEDY =
      Remedy.of(
          "make sure that HOST:PORT is shut down, then run",
          MppCommand.forServer("server set HOST:PORT --state FAILED_OFFLINE --reason off"));

  private final FailoverPhaseReporter phaseReporter;
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final OverrideRegistry overrides;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final SiteIsolation isolation;
  private final SplitBrainTracker splitBrain;
  private final PairPeerTracker pairPeer;
  private final DataAtRiskEstimator lossEstimator;
  private final LossReporter lossReporter;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final SingleSiteContinuity singleSite;
  private final FailsafeMonitor failsafe;
  private final FormerWriterFencer formerWriterFencer;
  private final PromotionCandidates candidates;
  private final EligibilityRule eligibilityRule;
  private final SwitchoverController switchoverController;

  private @Nullable String cachedSummary;
  private @Nullable PoolView cachedView;

  /** Whether the cached view has no skipped polls, which is the common case. */
  private boolean noSkippedPolls;

  public ServiceViewBuilder(
      ServiceContext context,
      FailoverPhaseReporter phaseReporter,
      SiteIsolation isolation,
      SplitBrainTracker splitBrain,
      PairPeerTracker pairPeer,
      DataAtRiskEstimator lossEstimator,
      LossReporter lossReporter,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      SingleSiteContinuity singleSite,
      FailsafeMonitor failsafe,
      FormerWriterFencer formerWriterFencer,
      PromotionCandidates candidates,
      EligibilityRule eligibilityRule,
      SwitchoverController switchoverController) {
    this.phaseReporter = phaseReporter;
    this.topology = context.topology();
    this.lease = context.lease();
    this.overrides = context.persistentStates().overrides;
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.isolation = isolation;
    this.splitBrain = splitBrain;
    this.pairPeer = pairPeer;
    this.lossEstimator = lossEstimator;
    this.lossReporter = lossReporter;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.singleSite = singleSite;
    this.failsafe = failsafe;
    this.formerWriterFencer = formerWriterFencer;
    this.candidates = candidates;
    this.eligibilityRule = eligibilityRule;
    this.switchoverController = switchoverController;
  }

  /** Discards the cached summary and pool view. */
  public void invalidate() {
    cachedSummary = null;
    cachedView = null;
  }

  /** Returns the last decision and its reason in one sentence. */
  public String summary(RoleDecision decision, long nowNanos) {
    String text = cachedSummary;
    if (text == null) {
      text =
          decision.describe(topology.localSite())
              + (singleSite.unattendedWriterNotice().isEmpty()
                  ? ""
                  : " " + singleSite.unattendedWriterNotice() + ".");
      text += describeServerOnPermit(nowNanos);
      if (ownership.switchoverPhase() != SwitchoverPhase.NONE) {
        text = "SWITCHOVER %s: %s".formatted(ownership.switchoverPhase(), text);
      }
      cachedSummary = text;
    }
    return text;
  }

  /** Describes a server that this site has stopped waiting for although it may be writable. */
  private String describeServerOnPermit(long nowNanos) {
    for (LocalServerState server : localPool.localServers()) {
      Writability writability = localPool.assessWritability(server, nowNanos);
      if (writability.restsOnPermit()) {
        return "; %s is not fenced: %s"
            .formatted(server.address, writability.reason().description());
      }
    }
    return "";
  }

  /**
   * Returns the pool's view, rebuilding it if necessary.
   *
   * @param siteBlockers supplies the site-wide blockers; called only on a rebuild
   */
  public PoolView view(
      RoleDecision decision,
      Supplier<List<PromotionBlocker>> siteBlockers,
      long nowNanos,
      Map<ServerAddress, Long> skippedPolls) {
    PoolView current = cachedView;
    if (current == null || !hasSameSkipCounts(current, skippedPolls)) {
      current = build(decision, siteBlockers.get(), nowNanos, skippedPolls);
      cachedView = current;
      noSkippedPolls = current.servers().stream().allMatch(server -> server.skippedPolls() == 0);
    }
    return current;
  }

  /** Returns whether the view already shows the given number of skipped polls for each server. */
  private boolean hasSameSkipCounts(PoolView view, Map<ServerAddress, Long> skippedPolls) {
    return (noSkippedPolls && skippedPolls.isEmpty())
        || view.servers().stream()
            .allMatch(
                server -> server.skippedPolls() == skippedPolls.getOrDefault(server.address(), 0L));
  }

  /**
   * Builds the pool view that this site publishes to peers and operators.
   *
   * @param skippedPolls the number of skipped polls per server
   */
  private PoolView build(
      RoleDecision decision,
      List<PromotionBlocker> siteBlockers,
      long nowNanos,
      Map<ServerAddress, Long> skippedPolls) {
    Eligibility eligibility = eligibilityRule.reportedEligibility(nowNanos);
    PoolState pool = localPool.pool();
    List<ServerView> servers = new ArrayList<>(pool.servers().size());
    for (PoolState.Server server : pool.servers()) {
      Optional<OverrideView> override = overrides.find(server.address());
      LocalServerState local = localPool.localServer(server);
      ServerView view =
          local.toView(server, skippedPolls.getOrDefault(server.address(), 0L), override);
      if (isAwaitingRecovery(local, view)) {
        view = view.withCause(describeRecovery(local, nowNanos));
      }
      var blockers =
          eligibilityRule.assessServer(
              server, decision.role() instanceof ServiceRole.Active, nowNanos);
      servers.add(blockers.isPresent() ? view.withBlockers(blockers) : view);
    }
    boolean isolated = isolation.failsPool(nowNanos);
    String reason =
        isolated && eligibility.eligible()
            ? isolation.describe() + "; it takes over only as a last resort"
            : eligibility.reason();
    return new PoolView(
        topology.name(),
        pool.config().name(),
        localPool.poolHealth().ok() && !isolated ? HealthLevel.OK : HealthLevel.FAIL,
        eligibility.eligible(),
        pool.active().isPresent() ? summary(decision, nowNanos) : reason,
        Optional.ofNullable(candidates.bestCandidate())
            .map(server -> server.polls.requireFacts().executed()),
        eligibility.progress(),
        servers,
        ownership.switchoverPhase(),
        collectBlockers(decision, siteBlockers, nowNanos),
        replicaSelector.currentAssignment(),
        alerts(),
        lossReporter.evidence(),
        phaseReporter.currentPhase(decision.role(), servers, nowNanos),
        Optional.empty(),
        replicaSelector.stoppedReplicas(),
        failsafe.state());
  }

  /** Returns whether a failed server is healthy again and has no other known problem. */
  private boolean isAwaitingRecovery(LocalServerState local, ServerView view) {
    return local.health.healthySinceNanos() != LeaseClock.NEVER
        && !local.fence.isPending()
        && view.cause().equals(HealthCause.NONE)
        && ServerDiagnosis.isOnlyRecovering(topology.localSite(), view);
  }

  private HealthCause describeRecovery(LocalServerState local, long nowNanos) {
    if (!topology.service().pool().autoRecovery()) {
      return HealthCause.Kind.MANUAL_RECOVERY.withDetail(
          "it is healthy again, but recovery: manual requires an operator");
    }
    long remainingNanos =
        local.health.healthySinceNanos() + topology.service().holdDownNanos() - nowNanos;
    if (remainingNanos <= 0 && local.polls.isWritable()) {
      return HealthCause.Kind.MANUAL_RECOVERY.withDetail(
          "it is healthy again, but only a read-only server returns by itself");
    }
    long admissionInNanos =
        local.health.healthySinceNanos() + local.admission.delayNanos() - nowNanos;
    String backoff =
        !local.admission.isAdmitted() && admissionInNanos > 0 && admissionInNanos < remainingNanos
            ? "; it has failed repeatedly, and protects no commits for another %d s"
                .formatted(Math.ceilDiv(admissionInNanos, 1_000_000_000L))
            : "";
    return HealthCause.Kind.HOLD_DOWN.withDetail(
        remainingNanos > 0
            ? "its hold-down ends in "
                + Math.ceilDiv(remainingNanos, 1_000_000_000L)
                + " s"
                + backoff
            : "its hold-down has ended, and MPP is verifying that it replicates without errant transactions");
  }

  private List<NetworkAlert> alerts() {
    List<NetworkAlert> alerts = new ArrayList<>();
    splitBrain.alert(topology.localSite(), localPool.pool()).ifPresent(alerts::add);
    alerts.addAll(isolation.alerts(topology.service(), switchoverController.whyStillActive()));
    pairPeer.independentPathAlert().ifPresent(alerts::add);
    alerts.addAll(formerWriterFencer.alerts());
    return alerts;
  }

  // Promotion blockers (mpp ready --blockers)

  /**
   * Returns everything that prevents this site from being ACTIVE, using the same {@link
   * EligibilityRule} that makes the decision. An ACTIVE site reports only suspended writes or, if
   * it is the only site, that no other server is in sync.
   *
   * @param siteBlockers the site-wide blockers, which include the cause if they make the pool FAIL
   */
  private List<PromotionBlocker> collectBlockers(
      RoleDecision decision, List<PromotionBlocker> siteBlockers, long nowNanos) {
    if (decision.role() instanceof ServiceRole.Failsafe) {
      return siteBlockers;
    }
    if (decision.role() instanceof ServiceRole.Active) {
      Optional<PromotionBlocker> suspended = strictMode.suspensionBlocker();
      if (suspended.isPresent()) {
        return List.of(suspended.get());
      }
      boolean noInSyncReplica =
          topology.service().rpoZero()
              && localPool.localServers().size() > 1
              && topology.service().pools().size() == 1
              && !lease.entry().relayLog().isKnown();
      String description = "no other server is known to have every acknowledged commit";
      Remedy remedy = Remedy.ifPersistent(mpp("mysql check"));
      return noInSyncReplica
          ? List.of(new PromotionBlocker(PromotionBlocker.Kind.NOT_IN_SYNC, description, remedy))
          : List.of();
    }
    BlockerCollector blockers = new BlockerCollector();
    siteBlockers.forEach(blockers::add);
    if (!localPool.poolHealth().ok()
        && siteBlockers.stream()
            .allMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.NO_QUORUM)) {
      blockers.add(
          PromotionBlocker.Kind.HOLD_DOWN,
          localPool.poolHealth().reason(),
          Remedy.waitOrSkip(
              mpp("recover --pool", topology.service().pool().name())
                  .onHostOf(topology.localSite())));
    }
    addActivityBlocker(decision, nowNanos, blockers);
    if (!lease.holdsLease(nowNanos)) {
      addLeaseBlockers(decision, nowNanos, blockers);
      SiteId localSite = topology.localSite();
      Remedy remedy =
          Remedy.of(
              "check with the operator who took the site out of service, then run",
              mpp("site return", localSite));
      ownership
          .blockingMaintenance()
          .ifPresent(
              maintenance ->
                  blockers.add(
                      PromotionBlocker.Kind.SITE_MAINTENANCE,
                      SiteMaintenanceRegistry.describe(localSite, maintenance),
                      remedy));
    }
    if (!singleSite.unattendedWriterNotice().isEmpty()) {
      blockers.add(
          PromotionBlocker.Kind.NOT_FENCED,
          singleSite.unattendedWriterNotice(),
          "restore this node's connection to that server, or shut the server down");
    }
    eligibilityRule.collectBlockers(nowNanos, blockers);
    if (candidates.bestCandidate() == null && candidates.heldDownCandidate() == null) {
      ServerBlockers.of(topology, localPool).forEach(blockers::add);
    }
    return blockers.toList();
  }

  /** Adds a blocker for an operation in progress at this site. */
  private void addActivityBlocker(RoleDecision decision, long nowNanos, BlockerCollector blockers) {
    String activity = "it " + decision.activity().get();
    String waitRemedy = "wait for the operation to finish";
    switch (decision.role()) {
      case ServiceRole.SwitchingOver _ ->
          blockers.add(
              PromotionBlocker.Kind.SWITCHOVER_IN_PROGRESS,
              activity,
              Remedy.of(waitRemedy)
                  .then("to cancel it, run", mpp("switchover", topology.name(), "--cancel")));
      case ServiceRole.Promoting _, ServiceRole.Choosing _ ->
          blockers.add(PromotionBlocker.Kind.PROMOTING, activity, waitRemedy);
      case ServiceRole.SteppingDown _ ->
          localPool.localServers().stream()
              .filter(
                  server ->
                      localPool.assessWritability(server, nowNanos).isSeenWritable()
                          || localPool.needsOperatorToConfirmFence(server, nowNanos))
              .findFirst()
              .ifPresentOrElse(
                  server ->
                      blockers.add(
                          PromotionBlocker.Kind.FENCE_FAILED,
                          activity,
                          CONFIRM_DOWN_REMEDY.forServer(topology.localSite(), server.address)),
                  () ->
                      blockers.add(
                          PromotionBlocker.Kind.RELEASING,
                          activity,
                          "wait for another site to take over, or for this site to become eligible again"));
      case ServiceRole.Unmanaging _ ->
          blockers.add(
              PromotionBlocker.Kind.OBSERVED,
              activity,
              Remedy.of(waitRemedy)
                  .then(
                      "to resume management afterwards, run",
                      mpp("service manage", topology.name())));
      case ServiceRole.Active _,
          ServiceRole.Failsafe _,
          ServiceRole.Claiming _,
          ServiceRole.Standby _ -> {}
    }
  }

  /** Adds the reasons why the lease is not available to this site. */
  private void addLeaseBlockers(RoleDecision decision, long nowNanos, BlockerCollector blockers) {
    LeaseEntry entry = lease.entry();
    Optional<String> claimBlocker = pairPeer.claimBlocker();
    SiteId localSite = topology.localSite();
    if (!lease.isCaughtUp()) {
      blockers.add(
          PromotionBlocker.Kind.LEASE_STORE_NOT_CAUGHT_UP,
          EligibilityRule.NOT_CAUGHT_UP_MESSAGE,
          Remedy.of("wait")
              .then(
                  "if this persists, make sure that %s reach each other:"
                      .formatted(
                          pairPeer.pair().isPresent()
                              ? "the two sites"
                              : "a majority of the sites and witnesses"),
                  MppCommand.LIST_SITES));
    } else if (entry.holder().isPresent() && !lease.isClaimable(nowNanos)) {
      addLeaseHeldBlocker(entry, entry.holder().get(), blockers);
    } else if (claimBlocker.isEmpty()) {
      decision.claim().blocker().ifPresent(blockers::add);
    }
    // Pair mode: the peer is unreachable but not proven down.
    if (claimBlocker.isPresent()) {
      LocalServerState candidate = candidates.bestCandidate();
      String risk =
          candidate == null
              ? ""
              : "; a takeover would put at risk: "
                  + lossEstimator.dataAtRisk(candidate, nowNanos).describe();
      blockers.add(
          PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN,
          claimBlocker.get() + risk,
          Remedy.of("restore the other site or the link to it")
              .then(
                  "if you have verified that it is permanently lost, run",
                  MppCommand.takeover(topology.name(), localSite)));
    }
    // Only the last ACTIVE site can complete a release.
    if (entry.settings().hasMode(ManagementState.Mode.RELEASING)
        && !entry.lastActiveSite().equals(Optional.of(localSite))) {
      blockers.add(
          PromotionBlocker.Kind.OBSERVED,
          entry.service() + " is " + entry.settings().management().orElseThrow().describe(),
          stuckReleaseRemedy(entry, pairPeer.isUnreachable()));
    }
  }

  /**
   * Returns how to end a release that the last ACTIVE site does not complete.
   *
   * @param peerUnreachable whether that site is the unreachable peer of a pair, so that no command
   *     can be committed
   */
  static Remedy stuckReleaseRemedy(LeaseEntry entry, boolean peerUnreachable) {
    Remedy end =
        peerUnreachable
            ? Remedy.of(
                "remove it from mpp.yml and bootstrap a new lease store (docs/runbooks/permanent-quorum-loss.md)")
            : Remedy.of(mpp("service release", entry.service(), "--force", "--keep-accounts"));
    return Remedy.of("wait for the release to finish")
        .then(end.withPrefix("if the last ACTIVE site is permanently lost,"));
  }

  private void addLeaseHeldBlocker(LeaseEntry entry, SiteId holder, BlockerCollector blockers) {
    Optional<RestartGrace> restart = entry.settings().restart();
    if (restart.isPresent()) {
      blockers.add(
          PromotionBlocker.Kind.LEASE_HELD,
          holder + " keeps the role while its MPP node restarts; its server remains writable",
          "wait for the restart; if the node does not return, the lease expires after"
              + " lease.duration plus"
              + " %d s".formatted(restart.get().graceNanos() / 1_000_000_000));
    } else if (holder.equals(topology.localSite())) {
      blockers.add(
          PromotionBlocker.Kind.LEASE_HELD,
          "an earlier run of this process ("
              + entry.incarnation()
              + ") held epoch "
              + entry.epoch(),
          "wait for that lease to expire");
    } else {
      blockers.add(
          PromotionBlocker.Kind.LEASE_HELD,
          holder + " holds the lease of epoch " + entry.epoch(),
          "the lease becomes available when "
              + holder
              + " releases it or fails to renew it for lease.duration");
    }
  }
}
