package dev.mpp.core.service.role;

import static dev.mpp.core.service.role.RoleDecision.NO_TEXT;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.event.SuccessorRanking.Standing;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.consistency.UnknownAckDetector;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.eligibility.ServerBlockers;
import dev.mpp.core.service.failsafe.FailsafeMonitor;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.service.promotion.Promotion;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.role.RoleDecision.ClaimTiming;
import dev.mpp.core.service.role.RoleDecision.LeaseRequest;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides which lease command a service proposes in its current role, and explains the decision.
 *
 * <pre>
 * role           proposes
 * -------------  -------------------------------------------------------------------
 * Standby        a claim, when the lease is available and it is this site's turn
 * Claiming       the claim again, until it is decided
 * Choosing       a release, if no local server can be promoted
 * Promoting      nothing
 * Active         the confirmation that the server is writable
 * Failsafe       the resumption in a new epoch, once the lease has expired
 * SwitchingOver  a release, if this site cannot continue
 * SteppingDown   a release once no server can be writable; without a lease, as Standby
 * Unmanaging     nothing
 * </pre>
 *
 * <p>Deciding has no side effects; {@link #decideAndPropose} makes and records the proposals.
 * Fences and the write permission are handled elsewhere because they apply in every role.
 *
 * <p>Eligible sites are ranked by {@link SuccessorRanking}. The best claims immediately, and each
 * further site waits one more stagger interval. A wrong view only causes delay, because the lease
 * store grants a single claim.
 *
 * <p>Event-loop thread only.
 */
public final class RoleDecider {
  private static final long READY_TIMEOUT_NANOS = 2_000_000_000L;

  /** Longer than starting replication may take. */
  private static final long REPLICATION_COMMAND_WAIT_NANOS = 4_000_000_000L;

  private static final long STARTUP_GRACE_NANOS = 3_000_000_000L;

  /** How long other sites leave a handed-over lease to a nearby switchover target. */
  private static final long HANDOVER_RESERVATION_NANOS = 1_500_000_000L;

  private static final long PROPOSAL_RETRY_NANOS = 700_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PromotionState promotionState;
  private final PromotionFailures promotionFailures;
  private final SiteIsolation isolation;
  private final PairPeerTracker pairPeer;
  private final InSyncSetState inSyncSet;
  private final UnknownAckDetector unknownAcks;
  private final InitialActiveElection initialElection;
  private final LossReporter lossReporter;
  private final WriterDiscovery discovery;
  private final FailsafeMonitor failsafe;
  private final PromotionCandidates candidates;
  private final EligibilityRule eligibilityRule;
  private final PromotionGate promotionGate;
  private final FencingCoordinator fencing;

  private RoleDecision lastDecision =
      new RoleDecision(
          new ServiceRole.Standby(), () -> "has just started", NO_TEXT, Optional.empty());

  /**
   * Whether this site has proposed a claim since it last held the lease and may still be granted
   * it.
   */
  private boolean claimPending;

  /**
   * The start of the claim stagger; {@link LeaseClock#NEVER} while no claim is being considered.
   */
  private long consideringClaimSinceNanos = LeaseClock.NEVER;

  private String releaseReason = "";

  private long journaledReleaseEpoch;

  private long nextClaimAtNanos = LeaseClock.NEVER;
  private long nextConfirmAtNanos = LeaseClock.NEVER;
  private long nextReleaseAtNanos = LeaseClock.NEVER;

  public RoleDecider(
      ServiceContext context,
      PromotionState promotionState,
      SiteIsolation isolation,
      PairPeerTracker pairPeer,
      InSyncSetState inSyncSet,
      UnknownAckDetector unknownAcks,
      InitialActiveElection initialElection,
      LossReporter lossReporter,
      WriterDiscovery discovery,
      FailsafeMonitor failsafe,
      PromotionCandidates candidates,
      EligibilityRule eligibilityRule,
      PromotionGate promotionGate,
      FencingCoordinator fencing) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.promotionState = promotionState;
    this.promotionFailures = context.promotionFailures();
    this.isolation = isolation;
    this.pairPeer = pairPeer;
    this.inSyncSet = inSyncSet;
    this.unknownAcks = unknownAcks;
    this.initialElection = initialElection;
    this.lossReporter = lossReporter;
    this.discovery = discovery;
    this.failsafe = failsafe;
    this.candidates = candidates;
    this.eligibilityRule = eligibilityRule;
    this.promotionGate = promotionGate;
    this.fencing = fencing;
  }

  public RoleDecision lastDecision() {
    return lastDecision;
  }

  /** Returns whether the passage of time alone may soon allow a claim. */
  public boolean mayClaimSoon(long nowNanos) {
    return lastDecision.claim() != ClaimTiming.NONE
        || promotionFailures.isBackingOff(nowNanos)
        || (ownership.hasEverHadActive() && pairPeer.claimBlocker().isPresent());
  }

  /**
   * Commits this site to releasing the current epoch once no local server can be writable.
   *
   * @param notBeforeNanos the earliest time of the release; another process may act on its own
   *     lease until then
   */
  public void beginRelease(String reason, long notBeforeNanos) {
    ownership.beginRelease();
    releaseReason = reason;
    nextReleaseAtNanos = notBeforeNanos;
  }

  /** Returns whether the state of the lease alone would allow this site to claim it. */
  private boolean isLeaseAvailable(long nowNanos) {
    return !lease.holdsLease(nowNanos)
        && (lease.isClaimable(nowNanos)
            || (topology.isSingleSite() && discovery.discoveredWriter().isPresent()));
  }

  /**
   * Re-evaluates this site's role and proposes the lease claim, confirmation or release that it
   * requires. Repeats until nothing is required, because a proposal can change the role.
   *
   * @param mayRelease whether the lease may be released now
   */
  public void decideAndPropose(boolean mayRelease, StepContext step) {
    if (promotionGate.pollsRequiredAfterNanos() == LeaseClock.NEVER
        && lease.holdsLease(step.nowNanos())) {
      // The lease was inherited too late to continue with the previous process's state.
      promotionGate.requireNewPolls(step.nowNanos());
    }
    while (true) {
      claimPending &= isLeaseAvailable(step.nowNanos());
      refreshDecision(step);
      consideringClaimSinceNanos = lastDecision.claim().sinceNanos();
      LeaseRequest request = lastDecision.request().orElse(null);
      if (request == null || (request instanceof LeaseRequest.Release && !mayRelease)) {
        return;
      }
      propose(request, step);
    }
  }

  /**
   * Proposes the lease command and sets its retry time. A release waits for running remote fence
   * hooks.
   */
  private void propose(LeaseRequest request, StepContext step) {
    ServiceName service = topology.name();
    LeaseEntry entry = lease.entry();
    switch (request) {
      case LeaseRequest.Claim claim -> {
        assert isLeaseAvailable(step.nowNanos()) : "R2: claim before the lease has expired";
        nextClaimAtNanos = step.nowNanos() + PROPOSAL_RETRY_NANOS;
        step.propose(
            origin -> new LeaseCommand.Claim(origin, service, entry.epoch(), entry.renewalCount()));
        if (!claimPending) {
          claimPending = true;
          journal.append(step, JournalKind.CLAIM, topology.localSite(), "", claim.reason());
        }
      }
      case LeaseRequest.Resume _ -> {
        nextClaimAtNanos = step.nowNanos() + PROPOSAL_RETRY_NANOS;
        step.propose(
            origin ->
                new LeaseCommand.ResumeFromFailsafe(
                    origin, service, entry.epoch(), entry.renewalCount()));
      }
      case LeaseRequest.Confirm confirm -> {
        assert lease.holdsLease(step.nowNanos()) : "R9: confirmation without the lease";
        assert localPool.isActive(confirm.writer()) : "R9: confirmation of an inactive server";
        nextConfirmAtNanos = step.nowNanos() + PROPOSAL_RETRY_NANOS;
        Optional<ServerAddress> writer = Optional.of(confirm.writer());
        step.propose(
            origin -> new LeaseCommand.ConfirmActive(origin, service, entry.epoch(), writer));
      }
      case LeaseRequest.Release release -> {
        assert localPool.pool().servers().stream().noneMatch(PoolState.Server::mayBeWritable)
            : "R7: release while a server may be writable";
        beginRelease(
            ownership.isReleasing() ? releaseReason : release.reason(),
            step.nowNanos() + PROPOSAL_RETRY_NANOS);
        if (journaledReleaseEpoch != entry.epoch()) {
          journaledReleaseEpoch = entry.epoch();
          journal.append(step, JournalKind.RELEASE, topology.localSite(), "", release.reason());
        }
        // Wait for remote hooks. No promotion starts meanwhile, so no new hook does either.
        if (!fencing.isRemoteHookRunning()) {
          step.propose(origin -> new LeaseCommand.Release(origin, service, entry.epoch()));
        }
      }
    }
  }

  /** Recomputes the decision without proposing anything. A new request waits for the next event. */
  public void refreshDecision(StepContext step) {
    lastDecision = decide(deriveRole(step.nowNanos()), step);
  }

  /** Returns the status text and any lease request for a site in the given role. */
  private RoleDecision decide(ServiceRole role, StepContext step) {
    long nowNanos = step.nowNanos();
    return switch (role) {
      case ServiceRole.Standby _, ServiceRole.Claiming _ -> decideWithoutLease(role, step);
      case ServiceRole.Choosing _ -> {
        Supplier<String> activity =
            () -> "holds epoch " + epoch() + " and is selecting a server to promote";
        yield new RoleDecision(
            role,
            activity,
            () -> ": " + describeEligibility(nowNanos),
            releaseRequestIfDue(nowNanos));
      }
      case ServiceRole.Promoting promoting -> {
        LocalServerState unfenceable = localPool.findUnfenceableWriter(nowNanos);
        String reason =
            unfenceable == null
                ? "."
                : ", once "
                    + unfenceable.address
                    + ", which cannot be fenced, stops accepting writes";
        Supplier<String> activity =
            () ->
                "holds epoch "
                    + epoch()
                    + " and is promoting "
                    + promoting.server()
                    + " "
                    + promoting.progress();
        yield new RoleDecision(role, activity, () -> reason, Optional.empty());
      }
      case ServiceRole.Active active -> {
        Supplier<String> activity =
            () -> "is ACTIVE in epoch " + epoch() + " with " + active.server();
        boolean confirmDue =
            (!lease.entry().serving() || lease.entry().writer().isEmpty())
                && nowNanos >= nextConfirmAtNanos
                && initialElection.findAdoptableWriter().isEmpty();
        Optional<LeaseRequest> request =
            confirmDue ? Optional.of(new LeaseRequest.Confirm(active.server())) : Optional.empty();
        yield new RoleDecision(role, activity, this::describeDurability, request);
      }
      case ServiceRole.Failsafe continuing -> {
        Supplier<String> activity =
            () ->
                "keeps %s writable in failsafe mode, without a lease"
                    .formatted(continuing.server());
        boolean resumeDue =
            !lease.holdsLease(nowNanos)
                && lease.isClaimable(nowNanos)
                && nowNanos >= nextClaimAtNanos;
        Optional<LeaseRequest> request =
            resumeDue ? Optional.of(new LeaseRequest.Resume()) : Optional.empty();
        yield new RoleDecision(role, activity, NO_TEXT, request);
      }
      case ServiceRole.SwitchingOver switching -> {
        Supplier<String> activity =
            () -> "is handing over epoch %d (%s)".formatted(epoch(), switching.phase());
        yield new RoleDecision(role, activity, NO_TEXT, releaseRequestIfDue(nowNanos));
      }
      case ServiceRole.SteppingDown _ ->
          lease.holdsLease(nowNanos)
              ? new RoleDecision(
                  role, () -> describeStepDown(nowNanos), NO_TEXT, releaseRequestIfDue(nowNanos))
              : decideWithoutLease(role, step);
      case ServiceRole.Unmanaging _ -> {
        Supplier<String> activity =
            () -> "is releasing the servers of " + topology.name() + " in their current state";
        yield new RoleDecision(role, activity, NO_TEXT, Optional.empty());
      }
    };
  }

  /**
   * Derives the role from the lease and the local servers, as the table in {@link ServiceRole}
   * describes.
   */
  private ServiceRole deriveRole(long nowNanos) {
    PoolState pool = localPool.pool();
    boolean hasActive = pool.active().isPresent();
    if (ownership.isUnmanaging()) {
      return new ServiceRole.Unmanaging();
    }
    LocalServerState unleased = failsafe.writerWithoutLease(nowNanos).orElse(null);
    if (unleased != null
        && (localPool.isActive(unleased.address) || discovery.discoveredWriter().isPresent())) {
      return new ServiceRole.Failsafe(unleased.address);
    }
    if (!lease.holdsLease(nowNanos)) {
      if (hasActive || localPool.hasPossiblyUnfencedServer(nowNanos)) {
        return new ServiceRole.SteppingDown();
      }
      // An expired lease can still be renewed until a site claims it.
      ServiceRole idleRole =
          lease.hasOwnLeaseExpired(nowNanos)
              ? new ServiceRole.SteppingDown()
              : new ServiceRole.Standby();
      return claimPending ? new ServiceRole.Claiming() : idleRole;
    }
    if (ownership.switchoverPhase().requiresFence()) {
      return new ServiceRole.SwitchingOver(ownership.switchoverPhase());
    }
    if (ownership.isReleasing() || !lease.canActAsHolder(nowNanos)) {
      return new ServiceRole.SteppingDown();
    }
    Optional<PoolState.Server> writer =
        pool.findFirst(
            poolServer ->
                poolServer.state() == ServerState.ACTIVE
                    && poolServer.pending() == PoolState.Pending.NONE);
    if (writer.isPresent() && pool.writesAllowed()) {
      return new ServiceRole.Active(writer.get().address());
    }
    Promotion promotion = promotionState.currentPromotionOrAdoption();
    if (!hasActive && promotion != null && !promotion.server.fence.isPending()) {
      return new ServiceRole.Promoting(promotion.address(), promotion.describeProgress());
    }
    return hasActive || localPool.hasPendingFenceOrUnfence()
        ? new ServiceRole.SteppingDown()
        : new ServiceRole.Choosing();
  }

  // While holding the lease

  /** Describes which sites are in sync and what the last promotion may have lost. */
  private String describeDurability() {
    Set<SiteId> inSync = lease.entry().inSyncSites();
    String atRisk = lossReporter.atRiskSummary();
    return (inSync.size() > 1
            ? "; in sync: " + lease.entry().describeInSyncSites()
            : topology.service().pools().size() == 1 && lease.entry().relayLog().isKnown()
                ? "; in sync: " + lease.entry().relayLog().server()
                : "; no other site has every acknowledged commit")
        + (atRisk.isEmpty() ? "" : "; at risk since its promotion: " + atRisk + " (mpp journal)");
  }

  private String describeStepDown(long nowNanos) {
    for (LocalServerState server : localPool.localServers()) {
      if (server.fence.isPending()) {
        return "is fencing "
            + server.address
            + ": "
            + server.fence.reason()
            + describeStuckFence(server, nowNanos);
      }
    }
    if (lease.hasOwnLeaseExpired(nowNanos)) {
      return "lost epoch " + epoch() + ": its lease expired";
    }
    if (ownership.isReleasing()) {
      return "is releasing epoch "
          + epoch()
          + (releaseReason.isEmpty() ? "" : ": " + releaseReason);
    }
    String permissionReason = localPool.pool().permissionReason();
    String reason = permissionReason.isEmpty() ? "its lease is about to expire" : permissionReason;
    return "is stepping down in epoch " + epoch() + ": " + reason;
  }

  /** Describes why the fence will not complete by itself, or returns an empty string. */
  private String describeStuckFence(LocalServerState server, long nowNanos) {
    if (localPool.assessWritability(server, nowNanos).isSeenWritable()) {
      return "; fencing failed ("
          + server.fence.lastFailure()
          + "), and the server is still writable";
    }
    return localPool.needsOperatorToConfirmFence(server, nowNanos)
        ? "; the server is unreachable, and its dead-man switch is not known to work"
        : "";
  }

  /**
   * Returns a request to release the lease once no local server can be writable and none can become
   * ACTIVE (R7), otherwise empty. This also applies during a pause, when only this site can claim
   * the lease and can do so immediately after an MPP restart.
   */
  private Optional<LeaseRequest> releaseRequestIfDue(long nowNanos) {
    boolean due =
        nowNanos >= nextReleaseAtNanos
            && fencing.areAllServersFenced(nowNanos)
            && !unknownAcks.isChecking()
            && !inSyncSet.isInvalid()
            && !promotionFailures.mustRestoreInSyncSet(nowNanos)
            && (ownership.isReleasing() || cannotServe(nowNanos));
    return due
        ? Optional.of(new LeaseRequest.Release(describeReleaseReason(nowNanos)))
        : Optional.empty();
  }

  private String describeReleaseReason(long nowNanos) {
    if (localPool.poolHealth().ok()
        && promotionFailures.isBackingOff(nowNanos)
        && !promotionFailures.lastFailure().isEmpty()) {
      return promotionFailures.lastFailure();
    }
    Eligibility eligibility = eligibilityRule.evaluate(nowNanos);
    boolean noCandidate = localPool.poolHealth().ok() && candidates.bestCandidate() == null;
    return eligibility.eligible() || noCandidate
        ? ServerBlockers.describeAll(topology, localPool)
        : eligibility.reason();
  }

  /**
   * Returns whether this site cannot provide an ACTIVE server: the pool has failed, promotion is in
   * backoff, or no candidate exists or became ready in time.
   */
  private boolean cannotServe(long nowNanos) {
    if (!localPool.poolHealth().ok() || promotionFailures.isBackingOff(nowNanos)) {
      return true;
    }
    if (candidates.findContinuingWriter().isPresent()) {
      return false;
    }
    boolean hasCandidate =
        localPool.pool().servers().stream()
            .anyMatch(
                poolServer ->
                    poolServer.isCandidate()
                        || (poolServer.override().pinsActive() && !poolServer.state().isFailed()));
    return !hasCandidate
        // A server fenced for a switchover is intentionally not ready.
        || (!ownership.switchoverPhase().requiresFence()
            && promotionGate.pollsRequiredAfterNanos() != LeaseClock.NEVER
            && nowNanos - promotionGate.pollsRequiredAfterNanos() > READY_TIMEOUT_NANOS
            && !promotionGate.isReadyToPromote(nowNanos)
            && localPool.promotionCandidates().stream()
                .noneMatch(
                    server ->
                        server.replicationChanges.hasPendingCommand()
                            && nowNanos - server.replicationChanges.lastCommandAtNanos()
                                < REPLICATION_COMMAND_WAIT_NANOS));
  }

  // Without the lease

  /**
   * Decides whether to claim. In SteppingDown, servers are still being fenced or the expired lease
   * may yet be renewed.
   */
  private RoleDecision decideWithoutLease(ServiceRole role, StepContext step) {
    ClaimTiming claim = evaluateClaim(step);
    long nowNanos = step.nowNanos();
    Optional<LeaseRequest> request =
        claim.due() && nowNanos >= nextClaimAtNanos
            ? Optional.of(new LeaseRequest.Claim(claim.reason()))
            : Optional.empty();
    if (role instanceof ServiceRole.SteppingDown) {
      boolean expired = !localPool.hasPendingFenceOrUnfence() && lease.hasOwnLeaseExpired(nowNanos);
      Supplier<String> reason = expired ? () -> "; " + describeStandby(claim, nowNanos) : NO_TEXT;
      return new RoleDecision(role, () -> describeStepDown(nowNanos), reason, request, claim);
    }
    return new RoleDecision(role, NO_TEXT, () -> describeStandby(claim, nowNanos), request, claim);
  }

  private ClaimTiming evaluateClaim(StepContext step) {
    if (!isLeaseAvailable(step.nowNanos()) || pairPeer.claimBlocker().isPresent()) {
      return ClaimTiming.NONE;
    }
    Eligibility eligibility = eligibilityRule.evaluateForClaim(step.nowNanos());
    if (!eligibility.eligible()) {
      return ClaimTiming.NONE;
    }
    if (failsafe.postponesClaim(step.nowNanos())) {
      return postponeForFailsafe();
    }
    // The previous process held the lease, and there is no other site.
    boolean hasDiscoveredWriter = discovery.discoveredWriter().isPresent();
    return hasDiscoveredWriter
        ? ClaimTiming.dueNow(LeaseClock.NEVER, eligibility.reason())
        : timeClaim(eligibility, step);
  }

  /** Leaves the role with a server whose failsafe heartbeats still arrive (R31). */
  private ClaimTiming postponeForFailsafe() {
    SiteId holder = lease.entry().holder().orElseThrow();
    long remainingNanos = failsafe.remainingDelayNanos();
    String outlook;
    if (failsafe.wouldTakeoverSuspendWrites()) {
      outlook = "does not take over, because semi-sync-strict would keep its only server read-only";
    } else if (remainingNanos > 0) {
      outlook = "takes over in " + Math.ceilDiv(remainingNanos, 1_000_000_000L) + " s";
    } else {
      outlook =
          "takes over once %s has applied its relay log"
              .formatted(failsafe.findLaggingReplica().orElseThrow());
    }
    var kind = PromotionBlocker.Kind.LEASE_HELD;
    var problem =
        new Problem(
            kind.code(),
            "the server at %s is still writable in failsafe mode".formatted(holder),
            List.of(topology.localSite() + " " + outlook),
            Remedy.of("start or reconnect the MPP node at " + holder)
                .then(
                    "to take over now, run",
                    MppCommand.takeover(topology.name(), topology.localSite())));
    return new ClaimTiming(
        false,
        LeaseClock.NEVER,
        problem.describe(),
        Optional.of(new PromotionBlocker(kind, problem, Optional.empty())));
  }

  private String describeStandby(ClaimTiming claim, long nowNanos) {
    LeaseEntry entry = lease.entry();
    Optional<String> claimBlocker = pairPeer.claimBlocker();
    if (claimBlocker.isPresent()) {
      String holder = entry.holder().map(SiteId::name).orElse("nobody");
      return "%s was last known to hold epoch %d; %s cannot take over: %s"
          .formatted(holder, entry.epoch(), topology.localSite(), claimBlocker.get());
    }
    String localText = topology.localSite() + " " + describeEligibility(nowNanos);
    // A discovered writer does not wait, and a site without a quorum claims in vain.
    boolean showClaimReason =
        !claim.reason().isEmpty()
            && discovery.discoveredWriter().isEmpty()
            && eligibilityRule.reportedEligibility(nowNanos).eligible();
    return entry.holder().isPresent() && !lease.isClaimable(nowNanos)
        ? entry.holder().get() + " holds epoch " + entry.epoch() + "; " + localText
        : "no site holds the lease (epoch "
            + entry.epoch()
            + "); "
            + localText
            + (showClaimReason ? "; " + claim.reason() : "");
  }

  private String describeEligibility(long nowNanos) {
    Eligibility eligibility = eligibilityRule.reportedEligibility(nowNanos);
    return eligibility.eligible() ? eligibility.reason() : "not eligible: " + eligibility.reason();
  }

  private long epoch() {
    return lease.entry().epoch();
  }

  // Claim timing

  /**
   * Decides when this eligible site claims, considering a handover, the startup grace period and
   * its rank.
   */
  private ClaimTiming timeClaim(Eligibility eligibility, StepContext step) {
    LeaseEntry entry = lease.entry();
    long sinceNanos = consideringClaimSinceNanos;
    Optional<SiteId> handoverTarget = SuccessorRanking.findHandoverTarget(entry);
    if (handoverTarget.equals(Optional.of(topology.localSite()))) {
      return ClaimTiming.dueNow(sinceNanos, "the role was handed over to this site");
    }
    if (handoverTarget.isPresent()
        && step.nowNanos() - lease.claimableSinceNanos()
            < HANDOVER_RESERVATION_NANOS
                + SemiSyncReplicaSelector.connectLatencyNanos(handoverTarget.get(), step)) {
      String reason = "the role was handed over to " + handoverTarget.get();
      return deferredClaim(
          sinceNanos,
          reason,
          PromotionBlocker.Kind.SWITCHOVER_IN_PROGRESS,
          reason,
          "wait for the switchover to finish");
    }
    if (topology.otherSites().anyMatch(site -> step.reachablePeer(site).isEmpty())
        && step.nowNanos() - lease.caughtUpAtNanos() < STARTUP_GRACE_NANOS) {
      return deferredClaim(
          sinceNanos,
          "waiting for the other sites' pool views after startup",
          PromotionBlocker.Kind.AWAITING_PEER_VIEWS,
          "it has just started and waits up to 3 s for the other sites' pool views",
          "wait");
    }
    boolean starting = step.nowNanos() - lease.caughtUpAtNanos() < 10 * STARTUP_GRACE_NANOS;
    return timeClaimByRank(
        LeaseClock.trackTrueSince(true, sinceNanos, step.nowNanos()),
        entry,
        eligibility,
        starting,
        step);
  }

  /**
   * Returns a decision not to claim the lease yet, with the blocker to show operators.
   *
   * @param sinceNanos when this site began considering a claim
   */
  private static ClaimTiming deferredClaim(
      long sinceNanos,
      String reason,
      PromotionBlocker.Kind kind,
      String description,
      String remedy) {
    return new ClaimTiming(
        false, sinceNanos, reason, Optional.of(new PromotionBlocker(kind, description, remedy)));
  }

  /**
   * Decides whether to claim the lease now. The best eligible site claims immediately, and the
   * others wait in proportion to their rank.
   *
   * @param sinceNanos when this site began considering a claim
   * @param starting whether peers that are not yet eligible also count, before the first epoch
   */
  private ClaimTiming timeClaimByRank(
      long sinceNanos,
      LeaseEntry entry,
      Eligibility eligibility,
      boolean starting,
      StepContext step) {
    // The first epoch only decides where the service starts, so a better site that is still
    // starting gets more time.
    boolean firstEpoch = entry.epoch() == 0;
    Map<SiteId, Standing> standings = new HashMap<>();
    LocalServerState server = candidates.bestCandidate();
    ApplyBacklog backlog = server == null ? ApplyBacklog.UNREPORTED : server.backlog.current();
    standings.put(
        topology.localSite(),
        new Standing(eligibility.progress(), !isolation.affectsClients(), backlog));
    for (SiteId peer : topology.otherSites().toList()) {
      directory
          .peerPool(peer, step)
          .filter(
              pool ->
                  pool.blockersFor(PromotionPurpose.LEASE_RANKING).isEmpty()
                      || (firstEpoch && starting))
          .ifPresent(
              pool -> {
                // Assume equal progress until the site reports its own.
                long progress =
                    pool.blockersFor(PromotionPurpose.LEASE_RANKING).isEmpty()
                        ? pool.progress()
                        : eligibility.progress();
                standings.put(peer, Standing.of(pool).withProgress(progress));
              });
    }
    List<SiteId> ranked = SuccessorRanking.rankSites(standings, entry, topology.config().members());
    int rank = ranked.indexOf(topology.localSite());
    if (rank == 0) {
      return ClaimTiming.dueNow(
          sinceNanos,
          ranked.size() == 1
              ? "the only eligible site"
              : "best of " + ranked.size() + " eligible sites");
    }
    String reason =
        ranked.getFirst()
            + " ranks higher; this site claims the lease after "
            + rank
            + " stagger intervals";
    long staggerNanos = topology.config().timing().claimStaggerNanos() * (firstEpoch ? 10 : 1);
    PromotionBlocker blocker =
        new PromotionBlocker(
            PromotionBlocker.Kind.OUTRANKED,
            reason,
            "wait: the first site to claim the lease becomes ACTIVE");
    return new ClaimTiming(
        step.nowNanos() - sinceNanos >= rank * staggerNanos,
        sinceNanos,
        reason,
        Optional.of(blocker));
  }
}
