package dev.mpp.core.service.switchover;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreLimits;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.network.ServiceAddressMonitor;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.service.replication.DesiredReplication;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import dev.mpp.core.text.PlainText;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Performs a planned switchover at the holder's site, from the committed request to the handover.
 *
 * <ol>
 *   <li>CATCH_UP: check the preconditions again and wait, within the request's budget, until the
 *       target has nearly caught up. Writes continue.
 *   <li>DRAIN_TRAFFIC: if routers are registered, wait until they hold new work and their
 *       transactions have finished. Then check the preconditions again.
 *   <li>FENCE: fence all local servers and verify it. The write pause begins.
 *   <li>POSITION: read the final position with a poll after the fence that shows no prepared XA
 *       transaction on MySQL.
 *   <li>APPLY: wait until the target's view shows that it has executed that position.
 *   <li>HANDOVER: pass the lease to the target. This cannot be undone.
 * </ol>
 *
 * <p>Before the handover is proposed, a failure, an operator's cancellation or exceeding {@code
 * switchover-pause} cancels the switchover in the lease store. The lease was held throughout, so
 * the pool promotes its server again. After the proposal, the server stays fenced until the lease
 * store responds, because the handover may have been committed.
 *
 * <p>Event-loop thread only.
 */
public final class SwitchoverController {
  private static final long COMMAND_RETRY_NANOS = 700_000_000L;

  /**
   * The minimum interval between automatic switchovers, because each failed one interrupts the
   * service.
   */
  private static final long AUTOMATIC_RETRY_NANOS = 60_000_000_000L;

  /** Before an isolated site repeats a proposal that the lease store has not committed. */
  private static final long PROPOSAL_RETRY_NANOS = 5_000_000_000L;

  private static final GtidSet EMPTY_POSITION = GtidSet.parse("");
  private static final String AUTOMATIC_REQUESTER = "mpp";
  private static final long CATCH_UP_BUDGET_NANOS = 30_000_000_000L;
  private static final long QUICK_POLL_NANOS = 20_000_000L;

  /**
   * How long the former ACTIVE server may take to start replicating from a nearby target. This site
   * cannot reclaim the lease while that command runs, so a longer budget would extend the write
   * pause when the target is unreachable.
   */
  private static final long REVERSE_REPLICATION_BUDGET_NANOS = 1_500_000_000L;

  /** The time that a start in {@link SemiSyncAckMode#ONCE} reserves for disabling ACKs again. */
  private static final long ACK_CLEANUP_BUDGET_NANOS = 1_000_000_000L;

  /** A longer write pause is allowed only while an eligible target is applying its relay log. */
  private static final long STALL_TIMEOUT_NANOS = 3_000_000_000L;

  /**
   * How long transaction managers get to complete their prepared XA transactions on a fenced MySQL
   * server. Those commits become part of the final position.
   */
  static final long XA_WAIT_NANOS = 700_000_000L;

  /** How far the target may be behind when the fence begins. */
  private static final long MAX_LAG_TRANSACTIONS = 5_000;

  /**
   * The target must apply what it has received within this time. In the second half of the catch-up
   * budget it may take the whole allowed pause minus this time, which is left for the other phases.
   */
  private static final long APPLY_WINDOW_NANOS = 1_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final SiteMaintenanceRegistry siteMaintenance;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PromotionProgress promotionProgress;
  private final SiteIsolation isolation;
  private final SemiSyncReplicaSelector replicaSelector;
  private final ReplicationReconciler replication;
  private final PromotionCandidates candidates;
  private final PromotionGate promotionGate;
  private final FencingCoordinator fencing;
  private final TrafficDrain trafficDrain;

  /** Since when the lease has always had a recent renewal, or {@link LeaseClock#NEVER}. */
  private long leaseFreshSinceNanos = LeaseClock.NEVER;

  private String switchoverId = "";
  private long startedAtNanos = LeaseClock.NEVER;
  private long fenceStartedAtNanos = LeaseClock.NEVER;
  private long fenceVerifiedAtNanos = LeaseClock.NEVER;

  /**
   * The progress that the target had to reach at {@link #markedAtNanos}; used to measure its apply
   * delay.
   */
  private long markedProgress;

  /** The local position at that time. A total alone would hide a single lagging GTID domain. */
  private GtidSet markedPosition = EMPTY_POSITION;

  private long markedAtNanos = LeaseClock.NEVER;
  private @Nullable ServerAddress source;
  private @Nullable GtidSet finalPosition;
  private long handoverSequence;
  private long nextProposalAtNanos = LeaseClock.NEVER;
  private String cancelReason = "";
  private @Nullable GtidSet publishedPosition;

  private long nextAutomaticAtNanos = LeaseClock.NEVER;

  private long failbackReadySinceNanos = LeaseClock.NEVER;

  private final Map<SiteId, String> peerIncarnations = new HashMap<>();

  /** A restarted node has forgotten its own hold-down, so a failback waits that long instead. */
  private final Map<SiteId, Long> peerHoldDownEndsAtNanos = new HashMap<>();

  private long stableSinceNanos = LeaseClock.NEVER;
  private int automaticCount;

  /** When a switchover without a traffic hold was first ready for its fence. */
  private long warnedAtNanos = LeaseClock.NEVER;

  /** When this site last proposed an automatic switchover. */
  private long proposedAtNanos = LeaseClock.NEVER;

  private long nextStopAttemptNanos = LeaseClock.NEVER;
  private long nextIsolationAttemptNanos = LeaseClock.NEVER;

  /** The latest switchover that began during the current isolation; empty if there is none. */
  private String isolationAttemptId = "";

  private String whyStillActive = "";

  /**
   * The sites from which the ACTIVE server could not replicate after a switchover, with the
   * reasons.
   */
  private Map<SiteId, String> switchoverHazards = Map.of();

  public SwitchoverController(
      ServiceContext context,
      PromotionProgress promotionProgress,
      SiteIsolation isolation,
      SemiSyncReplicaSelector replicaSelector,
      ReplicationReconciler replication,
      PromotionCandidates candidates,
      PromotionGate promotionGate,
      FencingCoordinator fencing,
      TrafficDrain trafficDrain) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.siteMaintenance = context.siteMaintenance();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.promotionProgress = promotionProgress;
    this.isolation = isolation;
    this.replicaSelector = replicaSelector;
    this.replication = replication;
    this.candidates = candidates;
    this.promotionGate = promotionGate;
    this.fencing = fencing;
    this.trafficDrain = trafficDrain;
  }

  /** Advances the switchover in the lease entry as far as possible, as its source or its target. */
  public void advance(StepContext step) {
    leaseFreshSinceNanos =
        LeaseClock.trackTrueSince(
            lease.isRecentlyRenewed(step.nowNanos()), leaseFreshSinceNanos, step.nowNanos());
    Optional<SwitchoverEntry> current = lease.entry().switchover();
    boolean isTarget =
        current.filter(switchover -> switchover.target().equals(topology.localSite())).isPresent();
    boolean isSource = lease.holdsLease(step.nowNanos()) && !isTarget;
    if (current.isPresent() && isTarget) {
      advanceAtTarget(step);
    } else if (current.isPresent() && isSource && current.get().position().isEmpty()) {
      SwitchoverEntry switchover = current.get();
      if (!switchover.id().equals(switchoverId)) {
        begin(switchover, step);
      }
      advanceAtSource(switchover, step);
    } else {
      current
          .filter(this::isOwnHandoverCommitted)
          .ifPresent(switchover -> replicateFromTarget(switchover, step));
      finish(step);
    }
  }

  /**
   * Returns whether the lease store has committed this site's release of the lease for this
   * switchover, and no site has claimed it yet.
   */
  private boolean isOwnHandoverCommitted(SwitchoverEntry switchover) {
    return ownership.switchoverPhase() == SwitchoverPhase.HANDOVER
        && switchover.id().equals(switchoverId)
        && switchover.position().isPresent()
        && lease.entry().holder().isEmpty();
  }

  /**
   * Starts replication from the target right after the handover, so that this site can acknowledge
   * the target's first commit. Starting discards the relay log, which is safe only now, before the
   * target relies on it. It is therefore done once, by the process that fenced the server.
   */
  private void replicateFromTarget(SwitchoverEntry switchover, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(source);
    if (server == null
        || server.stop.isAnnounced()
        || server.replicationChanges.hasPendingCommand()
        || server.fence.isPending()) {
      return;
    }
    // The new source is the server that the target would promote first.
    ServerAddress newSource =
        topology.managesReplication() ? expectedSuccessor(switchover, step).orElse(null) : null;
    boolean cannotStart =
        topology.managesReplication()
            ? newSource == null
                || server.polls.isIoThreadStarted()
                || !server.replicationRetry.isAttemptDue(step.nowNanos())
            // With more sites, its configured source may not be the target.
            : !server.polls.isReplicationStopped() || topology.service().pools().size() != 2;
    if (cannotStart) {
      return;
    }
    if (server.polls.isSemiSyncSourceEnabled()) {
      replication.disableSemiSyncSource(server, step);
    }
    // Treat the fence as a semi-sync assignment. No other replica joins the in-sync set while it is
    // valid.
    SemiSyncAckMode ackMode = DesiredReplication.defaultAckMode(topology.service(), false);
    long latencyNanos = SemiSyncReplicaSelector.connectLatencyNanos(switchover.target(), step);
    // The I/O thread keeps connecting after this budget has expired.
    long budgetNanos =
        Math.clamp(
            latencyNanos, REVERSE_REPLICATION_BUDGET_NANOS, 2 * REVERSE_REPLICATION_BUDGET_NANOS);
    if (ackMode == SemiSyncAckMode.NEVER
        && step.nowNanos() - fenceStartedAtNanos < SemiSyncReplicaSelector.BASE_VALIDITY_NANOS) {
      ackMode = SemiSyncAckMode.ONCE;
      // In this mode, the I/O thread is stopped unless it connects within the budget.
      budgetNanos = REVERSE_REPLICATION_BUDGET_NANOS + latencyNanos + ACK_CLEANUP_BUDGET_NANOS;
    }
    if (newSource != null) {
      replication.changeSource(
          server, newSource, ackMode, budgetNanos, "handed over to " + switchover.target(), step);
    } else {
      String reason = "handed over: replication from " + switchover.target() + " started";
      replication.startReplication(server, ackMode, budgetNanos, reason, step);
    }
  }

  private Optional<ServerAddress> expectedSuccessor(SwitchoverEntry switchover, StepContext step) {
    return directory.peerPool(switchover.target(), step).stream()
        .flatMap(view -> view.servers().stream())
        .filter(server -> server.state() == ServerState.STANDBY && server.facts().isPresent())
        .map(ServerView::address)
        .min(Comparator.comparing(server -> !lease.entry().relayLog().belongsTo(server)));
  }

  /**
   * Clears the local switchover state after success or cancellation. If this site fenced its server
   * and still holds the lease, requires new polls before a promotion.
   */
  private void finish(StepContext step) {
    cancelTrafficDrain(step);
    if (ownership.switchoverPhase().requiresFence() && lease.holdsLease(step.nowNanos())) {
      // The server was just fenced, so poll it again before deciding anything.
      promotionGate.requireNewPolls(step.nowNanos());
      localPool.pollAll(0, step);
    }
    if (ownership.switchoverPhase() != SwitchoverPhase.NONE) {
      ownership.enterSwitchoverPhase(SwitchoverPhase.NONE);
      step.emit(new SiteCommand.PublishSnapshot());
    }
    switchoverId = "";
  }

  /**
   * Records the sites from which the local ACTIVE server could not replicate after a switchover,
   * each with the reason.
   */
  public void recordIncompatibleTargets(Map<SiteId, String> reasons) {
    switchoverHazards = reasons;
  }

  // At the target

  /**
   * Polls the candidate quickly and publishes each new position, for which the holder is waiting.
   */
  private void advanceAtTarget(StepContext step) {
    if (ownership.switchoverPhase() != SwitchoverPhase.TAKE_OVER) {
      ownership.enterSwitchoverPhase(SwitchoverPhase.TAKE_OVER);
      step.emit(new SiteCommand.PublishSnapshot());
    }
    LocalServerState candidate = candidates.bestCandidate();
    if (candidate == null || promotionProgress.hasPromotion()) {
      return;
    }
    localPool.pollWithin(candidate.address, QUICK_POLL_NANOS, step);
    if (!candidate.polls.requireFacts().executed().equals(publishedPosition)) {
      publishedPosition = candidate.polls.requireFacts().executed();
      step.emit(new SiteCommand.PublishSnapshot());
    }
  }

  // At the holder

  /**
   * Starts the switchover at the ACTIVE site by entering the phase in which the destination catches
   * up.
   */
  private void begin(SwitchoverEntry switchover, StepContext step) {
    cancelTrafficDrain(step);
    switchoverId = switchover.id();
    startedAtNanos = step.nowNanos();
    markedAtNanos = LeaseClock.NEVER;
    warnedAtNanos = LeaseClock.NEVER;
    nextProposalAtNanos = LeaseClock.NEVER;
    cancelReason = "";
    if (isolation.isUnreachableForClients()) {
      isolationAttemptId = switchoverId;
      nextIsolationAttemptNanos = step.nowNanos() + AUTOMATIC_RETRY_NANOS;
    }
    if (!switchover.automatic()) {
      replicaSelector.clearPenalties();
    }
    enterPhase(
        SwitchoverPhase.CATCH_UP,
        switchover,
        "requested by %s: %s".formatted(switchover.requestedBy(), switchover.reason()),
        step);
  }

  private void enterPhase(
      SwitchoverPhase phase, SwitchoverEntry switchover, String reason, StepContext step) {
    ownership.enterSwitchoverPhase(phase);
    journal.append(step, JournalKind.SWITCHOVER, switchover.target(), phase.name(), reason);
  }

  private void advanceAtSource(SwitchoverEntry switchover, StepContext step) {
    if (ownership.switchoverPhase() == SwitchoverPhase.CATCH_UP) {
      awaitCatchUp(switchover, step);
    }
    if (ownership.switchoverPhase() == SwitchoverPhase.DRAIN_TRAFFIC && cancelReason.isEmpty()) {
      awaitTrafficDrain(switchover, step);
    }
    if (ownership.switchoverPhase() == SwitchoverPhase.FENCE) {
      awaitFence(switchover, step);
    }
    if (ownership.switchoverPhase() == SwitchoverPhase.POSITION) {
      readFinalPosition(switchover, step);
    }
    if (ownership.switchoverPhase() == SwitchoverPhase.APPLY) {
      awaitApply(switchover, step);
    }
    if (ownership.switchoverPhase() == SwitchoverPhase.HANDOVER) {
      proposeHandover(step);
    } else if (ownership.switchoverPhase().requiresFence() && cancelReason.isEmpty()) {
      long pausedNanos = step.nowNanos() - fenceStartedAtNanos;
      boolean applying = ownership.switchoverPhase() == SwitchoverPhase.APPLY;
      if (!localPool.poolHealth().ok()) {
        cancel(switchover, localPool.poolHealth().reason(), step);
      } else if (pausedNanos >= topology.service().maxSwitchoverPauseNanos()
          || (pausedNanos >= STALL_TIMEOUT_NANOS && !applying)) {
        cancel(switchover, timeoutReason(), step);
      } else if (pausedNanos >= STALL_TIMEOUT_NANOS) {
        findTargetUnavailableReason(switchover, step)
            .ifPresent(reason -> cancel(switchover, reason, step));
      }
    }
    proposeCancelIfDue(switchover, step);
  }

  private String timeoutReason() {
    return switch (ownership.switchoverPhase()) {
      case FENCE -> "the fence could not be verified in time";
      case POSITION -> "the old ACTIVE server did not report its GTID position in time";
      case NONE, CATCH_UP, DRAIN_TRAFFIC, APPLY, HANDOVER, TAKE_OVER ->
          "the target did not confirm within switchover-pause that it had applied all"
              + " transactions";
    };
  }

  private void awaitCatchUp(SwitchoverEntry switchover, StepContext step) {
    if (!cancelReason.isEmpty()) {
      return;
    }
    Optional<String> obstacle = findCatchUpObstacle(switchover, step);
    PoolState.Server active = localPool.pool().active().orElse(null);
    if (obstacle.isEmpty() && active != null && !promotionProgress.hasPromotion()) {
      source = active.address();
      // Leaving an unreachable site is a failover, which never waits for routers.
      if (!isolation.isUnreachableForClients() && trafficDrain.isRequired(step.nowNanos())) {
        enterPhase(SwitchoverPhase.DRAIN_TRAFFIC, switchover, trafficDrain.begin(step), step);
      } else if (awaitWarning(step)) {
        beginFence(switchover, step);
      }
    } else if (step.nowNanos() - startedAtNanos >= switchover.catchUpBudgetNanos()) {
      cancel(switchover, obstacle.orElse("no server here is ACTIVE"), step);
    }
  }

  private void awaitTrafficDrain(SwitchoverEntry switchover, StepContext step) {
    Optional<String> interruption = trafficDrain.findInterruption(step.nowNanos());
    if (interruption.isPresent()) {
      cancel(switchover, interruption.get(), step);
      return;
    }
    // Evaluated throughout the drain, to keep measuring the target's apply delay.
    Optional<String> obstacle = findCatchUpObstacle(switchover, step);
    boolean drained = trafficDrain.awaitRouters(step) || isolation.isUnreachableForClients();
    if (drained && obstacle.isEmpty()) {
      trafficDrain.onFenceStarted();
      beginFence(switchover, step);
    } else if (trafficDrain.isRecheckOverdue(step.nowNanos())) {
      cancel(switchover, obstacle.orElseThrow(), step);
    }
  }

  private void cancelTrafficDrain(StepContext step) {
    if (ownership.switchoverPhase() == SwitchoverPhase.DRAIN_TRAFFIC) {
      trafficDrain.cancel(step);
    }
  }

  private void beginFence(SwitchoverEntry switchover, StepContext step) {
    fenceStartedAtNanos = step.nowNanos();
    enterPhase(
        SwitchoverPhase.FENCE, switchover, "the target has almost caught up; pausing writes", step);
  }

  /**
   * Returns why the destination site is unreachable or ineligible, or empty if it can take over.
   */
  private Optional<String> findTargetUnavailableReason(
      SwitchoverEntry switchover, StepContext step) {
    Optional<PoolView> pool = directory.peerPool(switchover.target(), step);
    return pool.isEmpty()
        ? Optional.of(switchover.target() + " is unreachable")
        : pool.filter(view -> !view.eligible())
            .map(view -> switchover.target() + " is not ready: " + view.reason());
  }

  /**
   * Returns why the fence cannot begin yet according to the target's recent view, and measures how
   * quickly the target applies. Returns empty when it is ready.
   */
  private Optional<String> findCatchUpObstacle(SwitchoverEntry switchover, StepContext step) {
    Optional<PoolView> pool =
        directory.peerPool(switchover.target(), step).filter(PoolView::eligible);
    if (pool.isEmpty()) {
      return findTargetUnavailableReason(switchover, step);
    }
    Optional<NetworkAlert> unreachable = pool.get().reachProblem();
    if (unreachable.isPresent()) {
      return Optional.of(SwitchoverPrecondition.describe(switchover.target(), unreachable.get()));
    }
    // Without a quorum, the fence would stop a writer that no site could replace. A
    // site that has just regained its lease becomes ACTIVE again first.
    if (lease.entry().canWriterOutliveLease()
        && (leaseFreshSinceNanos == LeaseClock.NEVER || leaseFreshSinceNanos == step.nowNanos())) {
      return Optional.of("the lease was not renewed recently; check the quorum with mpp list site");
    }
    if (fencing.isRemoteHookRunning()) {
      return Optional.of("a fence hook is still running for a server at another site");
    }
    String fenceObstacle =
        isolation.isUnreachableForClients()
            ? localPool.describeStall()
            : localPool.describeFenceObstacle(switchover.interruptsWork() || mustLeaveNow());
    if (!fenceObstacle.isEmpty()) {
      return Optional.of(fenceObstacle);
    }
    LocalServerState active = localPool.activeServer();
    GtidSet sourceExecuted =
        active == null || active.polls.facts().isEmpty()
            ? EMPTY_POSITION
            : active.polls.requireFacts().executed();
    Optional<String> tooLong = SwitchoverPrecondition.findPositionProblem(sourceExecuted);
    if (tooLong.isPresent()) {
      return tooLong;
    }
    long behind = sourceExecuted.progress() - pool.get().progress();
    if (behind > MAX_LAG_TRANSACTIONS) {
      return Optional.of("%s is %d transactions behind".formatted(switchover.target(), behind));
    }
    // The progress includes unapplied transactions, and writes pause for as long as applying them
    // takes.
    // Includes transactions in transit.
    long received = Math.max(pool.get().progress(), sourceExecuted.progress());
    long executed = pool.get().candidatePosition().map(GtidSet::progress).orElse(received);
    boolean inFirstHalf = step.nowNanos() - startedAtNanos < switchover.catchUpBudgetNanos() / 2;
    long applyWindowNanos =
        inFirstHalf
            ? APPLY_WINDOW_NANOS
            : topology.service().maxSwitchoverPauseNanos() - APPLY_WINDOW_NANOS;
    boolean marked = markedAtNanos != LeaseClock.NEVER;
    boolean applied =
        executed >= markedProgress
            && pool.get().candidatePosition().orElse(markedPosition).contains(markedPosition);
    if (executed >= received
        || (marked && applied && step.nowNanos() - markedAtNanos <= applyWindowNanos)) {
      return Optional.empty();
    }
    if (!marked || applied) {
      markedProgress = received;
      markedPosition = withoutGaps(sourceExecuted);
      markedAtNanos = step.nowNanos();
    }
    return Optional.of(
        ("%s has not applied %d transactions: retry under a lower write load, or"
                + " raise switchover-pause in mpp.yml at every site, then mpp reload")
            .formatted(switchover.target(), received - executed));
  }

  /**
   * Returns whether clients lose the source server in any case, so that waiting for their work
   * would only prolong an outage.
   */
  private boolean mustLeaveNow() {
    return isolation.isUnreachableForClients() || localPool.isHandingOverForStop();
  }

  private void awaitFence(SwitchoverEntry switchover, StepContext step) {
    if (fencing.areAllServersFenced(step.nowNanos())) {
      fenceVerifiedAtNanos = step.nowNanos();
      enterPhase(SwitchoverPhase.POSITION, switchover, "all servers at this site are fenced", step);
    }
  }

  private void readFinalPosition(SwitchoverEntry switchover, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(source);
    if (server == null) {
      cancel(switchover, "the old ACTIVE server is no longer in the pool", step);
      return;
    }
    if (!server.polls.wasPolledSince(
        fenceVerifiedAtNanos)) { // A poll that began earlier may have missed the last write.
      localPool.pollWithin(server.address, 0, step);
      return;
    }
    if (server.polls.requireFacts().integrity().hasUnloggedWrites()) {
      cancel(switchover, "the old ACTIVE server accepted writes without its binary log", step);
      return;
    }
    String preparedXa = server.polls.requireFacts().vitals().activity().preparedXa();
    if (!preparedXa.isEmpty() && !mustLeaveNow()) {
      localPool.pollWithin(server.address, QUICK_POLL_NANOS, step);
      if (server.polls.wasPolledSince(fenceVerifiedAtNanos + XA_WAIT_NANOS)) {
        cancel(
            switchover,
            SwitchoverPrecondition.describePreparedXa(server.address, preparedXa),
            step);
      }
    } else if (server.polls.requireFacts().isReadOnly()) {
      finalPosition = withoutGaps(server.polls.requireFacts().executed());
      enterPhase(
          SwitchoverPhase.APPLY,
          switchover,
          "waiting for the target to reach " + finalPosition.abbreviate(),
          step);
    }
  }

  /** Returns the position as the lease store records it, in text form without MariaDB gaps. */
  private static GtidSet withoutGaps(GtidSet executed) {
    return GtidSet.parse(executed.toString());
  }

  private void awaitApply(SwitchoverEntry switchover, StepContext step) {
    GtidSet required = Objects.requireNonNull(finalPosition);
    boolean applied =
        directory
            .peerPool(switchover.target(), step)
            .filter(PoolView::eligible)
            .flatMap(PoolView::candidatePosition)
            .filter(best -> best.contains(required))
            .isPresent();
    if (applied && cancelReason.isEmpty()) {
      enterPhase(
          SwitchoverPhase.HANDOVER, switchover, "the target has applied all transactions", step);
    }
  }

  private void proposeHandover(StepContext step) {
    if (step.nowNanos() < nextProposalAtNanos) {
      return;
    }
    nextProposalAtNanos = step.nowNanos() + COMMAND_RETRY_NANOS;
    long epoch = lease.entry().epoch();
    String id = switchoverId;
    GtidSet position = Objects.requireNonNull(finalPosition);
    handoverSequence =
        step.propose(
            origin -> new LeaseCommand.Handover(origin, topology.name(), epoch, id, position));
  }

  /**
   * Ends the switchover if the latest proposal to transfer the lease was refused, so that this site
   * keeps the lease.
   *
   * @param sequence the sequence number of the proposal that completed
   */
  public void onHandoverResult(long sequence, LeaseCommandResult outcome, StepContext step) {
    if (ownership.switchoverPhase() == SwitchoverPhase.HANDOVER
        && sequence == handoverSequence
        && outcome instanceof LeaseCommandResult.Refused refused) {
      journal.append(step, JournalKind.SWITCHOVER, "", "HANDOVER", "REFUSED", refused.reason());
      finish(step);
    }
  }

  /**
   * Decides to cancel the switchover. The server is promoted again only after the cancellation is
   * committed.
   */
  private void cancel(SwitchoverEntry switchover, String reason, StepContext step) {
    if (cancelReason.isEmpty()) {
      cancelReason = reason;
      nextProposalAtNanos = LeaseClock.NEVER;
      journal.append(
          step,
          JournalKind.SWITCHOVER,
          switchover.target(),
          ownership.switchoverPhase(),
          "ROLL BACK",
          reason);
      cancelTrafficDrain(step);
    }
  }

  private void proposeCancelIfDue(SwitchoverEntry switchover, StepContext step) {
    if (cancelReason.isEmpty() || step.nowNanos() < nextProposalAtNanos) {
      return;
    }
    nextProposalAtNanos = step.nowNanos() + COMMAND_RETRY_NANOS;
    // The reason may contain a long GTID set.
    String reason = PlainText.sanitizeLine(cancelReason, LeaseStoreLimits.MAX_TEXT_LENGTH - 1);
    step.propose(
        origin ->
            new LeaseCommand.CancelSwitchover(origin, topology.name(), switchover.id(), reason));
  }

  /**
   * Returns true once routers have had time to learn of a planned switchover that holds no traffic.
   * Leaving an unreachable site does not wait.
   */
  private boolean awaitWarning(StepContext step) {
    if (isolation.isUnreachableForClients()
        || topology.service().switchoverDrainNanos() > 0
        || !trafficDrain.hasRouters(step.nowNanos())) {
      return true;
    }
    if (warnedAtNanos == LeaseClock.NEVER) {
      warnedAtNanos = step.nowNanos();
      step.emit(new SiteCommand.PublishSnapshot());
    }
    return step.nowNanos() - warnedAtNanos >= SiteEvent.Announce.LEAD.toNanos();
  }

  // Forecasts, which change nothing

  /**
   * Returns whether a switchover that holds no traffic may fence at any moment: it has just begun,
   * or waits only for the target to apply its last transactions.
   */
  public boolean isAboutToFenceWithoutHold(long nowNanos) {
    boolean near =
        ownership.switchoverPhase() == SwitchoverPhase.CATCH_UP
            ? cancelReason.isEmpty()
                && (warnedAtNanos != LeaseClock.NEVER
                    || markedAtNanos != LeaseClock.NEVER
                    || nowNanos - startedAtNanos < STALL_TIMEOUT_NANOS)
            : proposedAtNanos != LeaseClock.NEVER
                && proposedAtNanos > startedAtNanos
                && nowNanos - proposedAtNanos < COMMAND_RETRY_NANOS;
    return near && (isolation.isUnreachableForClients() || !trafficDrain.isRequired(nowNanos));
  }

  /** Returns the sites to which the role could move once this site's checkpoints have failed. */
  public Set<SiteId> findIsolationTargets(StepContext step) {
    if (!isolation.affectsClients()
        || ownership.isPaused()
        || lease.entry().switchover().isPresent()
        || isActiveServerPinned()
        || (!isolationAttemptId.isEmpty()
            && step.nowNanos() + COMMAND_RETRY_NANOS < nextIsolationAttemptNanos)) {
      return Set.of();
    }
    return topology
        .otherSites()
        .filter(site -> isEligibleTarget(site, step))
        .collect(Collectors.toUnmodifiableSet());
  }

  private boolean isActiveServerPinned() {
    return localPool.pool().active().filter(server -> server.override().pinsActive()).isPresent();
  }

  // Automatic switchovers

  /**
   * Starts a switchover if policy calls for one. Otherwise the ACTIVE role stays where it is.
   *
   * <ul>
   *   <li>A drained site switches over immediately to the best ready site, preferring one from
   *       which it can replicate.
   *   <li>An isolated site does the same, but only to a site whose checkpoints have kept succeeding
   *       (R21, R22).
   *   <li>So does a site whose service address fails, to a site whose address works (R26).
   *   <li>With {@code site-failback}, the role returns to the preferred or highest-priority site
   *       once that site has been ready, and this site ACTIVE, for the whole hold-down. It never
   *       goes to a site from which this site could not replicate.
   * </ul>
   *
   * @param servingStably whether this site has been serving for a while
   */
  public void startAutomaticSwitchoverIfDue(boolean servingStably, StepContext step) {
    LeaseEntry entry = lease.entry();
    topology.otherSites().forEach(site -> trackRestart(site, step));
    whyStillActive = servingStably && entry.paused().isPresent() ? "the service is paused" : "";
    if (ownership.isHeldByOtherSite() && entry.serving()) {
      // The role has moved, so there is no failed attempt to back off from.
      nextIsolationAttemptNanos = LeaseClock.NEVER;
    }
    if (!isolation.isUnreachableForClients()) {
      isolationAttemptId = "";
    }
    if (!servingStably || entry.switchover().isPresent() || entry.paused().isPresent()) {
      failbackReadySinceNanos = LeaseClock.NEVER;
      stableSinceNanos = servingStably ? stableSinceNanos : LeaseClock.NEVER;
      return;
    }
    stableSinceNanos = LeaseClock.trackTrueSince(true, stableSinceNanos, step.nowNanos());
    Optional<SiteMaintenance> drained =
        ownership
            .localMaintenance()
            .filter(maintenance -> maintenance.mode() == SiteMaintenance.Mode.DRAIN);
    if (drained.isPresent()) {
      bestTarget(site -> isReadyTarget(site, step), step)
          .ifPresent(
              target ->
                  proposeRateLimited(
                      target,
                      SiteMaintenanceRegistry.describe(topology.localSite(), drained.get()),
                      step));
    } else if (isolation.isUnreachableForClients()) {
      failbackReadySinceNanos = LeaseClock.NEVER;
      whyStillActive = leaveUnreachableSite(step);
    } else if (topology.service().siteFailback()) {
      failBackIfDue(entry, step);
    }
  }

  /**
   * Returns why this isolated site has not switched over to another site, or an empty string if no
   * reason is recorded.
   */
  public String whyStillActive() {
    return whyStillActive;
  }

  /** Returns the best site to take over from a server that is about to stop. */
  Optional<SiteId> findTargetForStop(StepContext step) {
    return bestTarget(site -> isReadyTarget(site, step), step)
        .or(() -> bestTarget(site -> isEligibleTarget(site, step), step));
  }

  /** Proposes a switchover away from a server that is about to stop, unless it has just done so. */
  void proposeForStop(SiteId target, String reason, StepContext step) {
    if (lease.entry().serving() && step.nowNanos() >= nextStopAttemptNanos) {
      nextStopAttemptNanos = step.nowNanos() + PROPOSAL_RETRY_NANOS;
      proposeSwitchover(target, reason, step);
    }
  }

  /** Starts a switchover to a connected site. Returns why that is not possible, or "". */
  private String leaveUnreachableSite(StepContext step) {
    if (isActiveServerPinned()) {
      return "an operator has pinned its ACTIVE server";
    }
    ServiceAddressMonitor address = isolation.address();
    boolean leavesAddress = address.isFailureConfirmed() && isActiveServerHealthy();
    if (!isolation.isIsolated() && !leavesAddress) {
      return isActiveServerHealthy()
          ? "fewer than two nodes confirm the failure"
          : "its ACTIVE server is not writable and healthy";
    }
    // Clients already have an outage, so a site whose last promotion failed is tried too.
    Predicate<SiteId> connected =
        site ->
            (isolation.isConnected(site)
                    || (leavesAddress && address.canSwitchOverTo(site, step.nowNanos())))
                && isEligibleTarget(site, step);
    Optional<SiteId> target =
        bestTarget(connected.and(site -> !hasFailedPromotion(site, step)), step)
            .or(() -> bestTarget(connected, step));
    if (target.isEmpty()) {
      return "no site with %s is ready to take over"
          .formatted(isolation.isIsolated() ? "working checkpoints" : "a working address");
    }
    if (step.nowNanos() < nextIsolationAttemptNanos) {
      return lease
          .entry()
          .settings()
          .lastSwitchover()
          .filter(last -> !last.succeeded() && last.id().equals(isolationAttemptId))
          .map(last -> "the switchover was rolled back and will be retried (" + last.reason() + ")")
          .orElse("");
    }
    nextIsolationAttemptNanos = step.nowNanos() + PROPOSAL_RETRY_NANOS;
    proposeSwitchover(
        target.get(), isolation.isIsolated() ? isolation.describe() : address.describe(), step);
    return "";
  }

  /** An address also fails when its server does, which is a matter for the failover rules. */
  private boolean isActiveServerHealthy() {
    LocalServerState active = localPool.activeServer();
    return active != null
        && localPool.pool().active().filter(server -> server.consecutiveFailures() == 0).isPresent()
        && active
            .polls
            .facts()
            .filter(facts -> !facts.isReadOnly() && !facts.commitProbe().isStalledOrFailed())
            .isPresent();
  }

  private void failBackIfDue(LeaseEntry entry, StepContext step) {
    // The failback target is the preferred site, or else the first with the highest priority.
    SiteId localSite = topology.localSite();
    int localPriority = topology.config().priority(localSite);
    Optional<SiteId> highest =
        topology
            .otherSites()
            .filter(site -> topology.config().priority(site) > localPriority)
            .max(Comparator.comparingInt(topology.config()::priority));
    Optional<SiteId> preferred =
        entry.settings().preferredSite().or(() -> highest).filter(site -> !site.equals(localSite));
    Optional<SiteId> failbackTarget =
        preferred.filter(
            site ->
                step.nowNanos() >= peerHoldDownEndsAtNanos.getOrDefault(site, LeaseClock.NEVER)
                    && isReadyTarget(site, step)
                    && isolation.address().canFailBackTo(site, step.nowNanos())
                    && !switchoverHazards.containsKey(site));
    failbackReadySinceNanos =
        LeaseClock.trackTrueSince(
            failbackTarget.isPresent(), failbackReadySinceNanos, step.nowNanos());
    if (failbackTarget.isPresent()
        && step.nowNanos() - Math.max(failbackReadySinceNanos, stableSinceNanos)
            >= topology.service().holdDownNanos()) {
      proposeRateLimited(
          failbackTarget.get(), "site-failback: it was ready for the whole hold-down", step);
    }
  }

  private void trackRestart(SiteId site, StepContext step) {
    SiteView view = step.reachablePeer(site).flatMap(PeerState::view).orElse(null);
    String previous = view == null ? null : peerIncarnations.put(site, view.incarnation());
    if (view != null && previous != null && !previous.equals(view.incarnation())) {
      peerHoldDownEndsAtNanos.put(site, step.nowNanos() + topology.service().holdDownNanos());
    }
  }

  /**
   * Returns whether the site is eligible as a switchover destination and none of its servers
   * reports a failed promotion.
   */
  private boolean isReadyTarget(SiteId site, StepContext step) {
    return isEligibleTarget(site, step) && !hasFailedPromotion(site, step);
  }

  private boolean hasFailedPromotion(SiteId site, StepContext step) {
    return directory.peerPool(site, step).stream()
        .flatMap(pool -> pool.servers().stream())
        .anyMatch(ServerView::hasFailedPromotion);
  }

  /**
   * Returns whether the site can be a switchover destination: it is not in maintenance, has no
   * reachability problem, and is eligible or would be once it has the semi-sync replica.
   */
  private boolean isEligibleTarget(SiteId site, StepContext step) {
    return siteMaintenance.find(site).isEmpty()
        && directory
            .peerPool(site, step)
            .filter(view -> view.reachProblem().isEmpty())
            .filter(
                view ->
                    view.eligible()
                        || (view.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty()
                            && replicaSelector.wouldAssignAtSite(site, step)))
            .isPresent();
  }

  private Optional<SiteId> bestTarget(Predicate<SiteId> allowed, StepContext step) {
    return topology
        .otherSites()
        .filter(allowed)
        .max(
            Comparator.<SiteId, Boolean>comparing(site -> !switchoverHazards.containsKey(site))
                .thenComparing(site -> directory.peerPool(site, step).orElseThrow().eligible())
                .thenComparing(
                    site -> topology.config().regions().areInSameRegion(site, topology.localSite()))
                .thenComparingLong(site -> directory.peerPool(site, step).orElseThrow().progress())
                .thenComparingInt(topology.config()::priority)
                .thenComparing(Comparator.reverseOrder()));
  }

  /** Proposes an automatic switchover to the site, at most once per retry interval. */
  private void proposeRateLimited(SiteId target, String reason, StepContext step) {
    if (step.nowNanos() < nextAutomaticAtNanos) {
      return;
    }
    nextAutomaticAtNanos = step.nowNanos() + AUTOMATIC_RETRY_NANOS;
    proposeSwitchover(target, reason, step);
  }

  private void proposeSwitchover(SiteId target, String reason, StepContext step) {
    String id =
        "%s-%s-%d"
            .formatted(topology.localSite(), topology.config().incarnation(), ++automaticCount);
    SwitchoverEntry switchover =
        new SwitchoverEntry(
            id,
            target,
            CATCH_UP_BUDGET_NANOS,
            AUTOMATIC_REQUESTER,
            reason,
            Optional.empty(),
            true,
            false);
    long epoch = lease.entry().epoch();
    proposedAtNanos = step.nowNanos();
    journal.append(step, JournalKind.SWITCHOVER, target.name(), "REQUESTED", reason);
    step.propose(
        origin -> new LeaseCommand.StartSwitchover(origin, topology.name(), epoch, switchover));
  }
}
