package dev.mpp.core.service.health;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.PlannedStop;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.server.WritabilityState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Processes the polls of local servers: stores their facts, evaluates them for the pool rules and
 * journals changes. Event-loop thread only.
 */
public final class PollResultHandler {
  private static final long FAST_POLL_DURATION_NANOS = 5_000_000_000L;
  private static final long FAST_POLL_INTERVAL_NANOS = 50_000_000L;

  /** Two positions of a replica must reach the ACTIVE site before its failure limit. */
  private static final long EVIDENCE_POLL_INTERVAL_NANOS = 250_000_000L;

  /** Within this time, the replicas of a former ACTIVE server get a new source. */
  private static final long REPOINT_WINDOW_NANOS = 5_000_000_000L;

  /** A generous bound on the time from a poll at another site to the arrival of its view. */
  private static final long MAX_VIEW_LATENCY_NANOS = 2_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PairPeerTracker pairPeer;
  private final ConsistencyRiskTracker riskTracker;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final WriterDiscovery discovery;
  private final PromotionCandidates candidates;
  private final PoolDriver poolDriver;
  private final FencingCoordinator fencing;
  private final StallFailoverController stallFailover;

  private final PollEvaluator evaluator;
  private final ServingEvidence servingEvidence;
  private final FutileFenceRule futileFence;

  /**
   * Since when the holder has shown no healthy ACTIVE server or has had an outstanding assignment.
   */
  private long fastPollSinceNanos = LeaseClock.NEVER;

  /** Whether another site is waiting for the position of a local server. */
  private boolean positionAwaited;

  public PollResultHandler(
      ServiceContext context,
      PairPeerTracker pairPeer,
      ConsistencyRiskTracker riskTracker,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      WriterDiscovery discovery,
      PromotionCandidates candidates,
      PoolDriver poolDriver,
      FencingCoordinator fencing,
      StallFailoverController stallFailover) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.pairPeer = pairPeer;
    this.riskTracker = riskTracker;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.discovery = discovery;
    this.candidates = candidates;
    this.poolDriver = poolDriver;
    this.fencing = fencing;
    this.stallFailover = stallFailover;
    this.evaluator = new PollEvaluator(topology::service, persistentStates);
    this.servingEvidence = new ServingEvidence(context);
    this.futileFence = new FutileFenceRule(context, pairPeer, strictMode);
  }

  /**
   * Records a local server's polled facts, evaluates its health and passes that result to the pool
   * rules.
   */
  public void onPollSucceeded(SiteEvent.PollSucceeded event, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(event.server());
    if (server == null) {
      return;
    }
    boolean active = localPool.isActive(event.server());
    boolean mayBeWritable = active || server.writability.isMakeWritableInFlight();
    Optional<ServerObservation> activeServer =
        mayBeWritable ? Optional.empty() : directory.findActiveOtherThan(event.server(), step);
    ServerFacts polledFacts =
        evaluator.withMeasuredLag(event.server(), event.facts(), activeServer, step.nowNanos());
    ServerFacts facts =
        persistentStates.mergeWithPoll(
            event.server(),
            // With one server at each of two sites, the relay log's owner is unambiguous.
            topology.hasMoreThanTwoServers() || localPool.localServers().size() > 1
                ? polledFacts.withIntegrity(polledFacts.integrity().withServer(event.server()))
                : polledFacts,
            polledFacts.isReadOnly());
    server.recordSuccessfulPoll(
        facts,
        event.startedAtNanos(),
        writerSiteViewAt(event.startedAtNanos(), step),
        step.nowNanos(),
        event.wallMillis());
    if (server.writability.fencedAtNanos() == LeaseClock.NEVER
        && facts.isReadOnly()
        && !mayBeWritable
        && !server.fence.isPending()) {
      // It does not matter who made it read-only.
      server.writability.markObservedReadOnly(step.nowNanos());
    }
    if (active && topology.service().usesSemiSyncReplica()) {
      long ackerSeenAfterNanos =
          server.unknownReplicas.isSuspected()
              ? knownAckerSeenAfterNanos(server, step)
              : LeaseClock.NEVER;
      server.unknownReplicas.update(
          facts.semiSync(), /* expectedClients= */ 1, ackerSeenAfterNanos, step.nowNanos());
    } else {
      server.unknownReplicas.clear();
    }
    if (!mayBeWritable) {
      server.health.recordCaughtUp(candidates.hasCaughtUpWithActive(server));
    }
    recordPollFailure(server, null, "", step);
    if (active) {
      servingEvidence.reset();
    }
    if (server.polls.hasIoThreadChanged() || positionAwaited) {
      // A promotion at another site may be waiting for this.
      step.emit(new SiteCommand.PublishSnapshot());
    }
    // Fence only after catching up with the lease store: the servers may have been released since
    // an old entry.
    if (!event.facts().isReadOnly()
        && !mayBeWritable
        && !server.fence.isPending()
        && server.polls.wasPolledSince(server.writability.fencedAtNanos())
        && ownership.hasEverHadActive()
        && lease.isCaughtUp()
        && !ownership.mustUnmanageServers()
        && !discovery.isExemptFromFence(server)) {
      String reason = "found writable without being ACTIVE";
      journal.append(step, JournalKind.SAFETY_CHECK, event.server(), "", reason);
      server.fence.request(reason, step);
    }
    if (active && !event.facts().isReadOnly()) {
      pairPeer.onActiveWritable(step.nowNanos());
      // Its data is now the reference for all other servers.
      persistentStates.clearRisks(server.address);
    }
    riskTracker.persistAndJournalRisks(server.address, step);
    propagateMissingRows(server, step);
    if (active) {
      detectActiveReadOnly(server, event.facts(), step);
    }
    PollResult result =
        server.stop.isWithdrawn()
            ? new PollResult.ConnectFailure(PlannedStop.MESSAGE)
            : evaluateHealth(server, mayBeWritable, activeServer, step);
    journalErrantTransactions(server, activeServer, step);
    auditCommits(server, active, step);
    server.health.recordHealth(result instanceof PollResult.Healthy, step.nowNanos());
    submitToPool(event.server(), result, step);
  }

  /**
   * Passes the latest poll to the check for commits acknowledged without a semi-sync ACK, or resets
   * that check once the server is a clean replica.
   *
   * @param active whether the server is ACTIVE
   */
  private void auditCommits(LocalServerState server, boolean active, StepContext step) {
    ServerFacts facts = server.polls.requireFacts();
    LossEvidence stored = persistentStates.get(server.address).losses();
    server.auditor.restore(stored);
    if (server.fence.isPending()) {
      server.auditor.onPollDuringFence(facts); // The fence itself changes the counters.
    } else if (active && !facts.isReadOnly()) {
      server.auditor.onWritablePoll(facts);
    } else if (!active && facts.isReplicating() && server.errantDetector.isClean()) {
      server.auditor.reset();
    } else if (!active && facts.vitals().activity().xaCommittedWhileReadOnly()) {
      server.auditor.onXaCommit(facts);
    } else if (!active
        && facts.isReadOnly()
        && server.polls.wasPolledSince(server.writability.fencedAtNanos())) {
      server.auditor.onFencedPoll(facts);
    }
    persistentStates.saveLossEvidence(server.address, server.auditor.update(stored), step);
  }

  /**
   * Passes the server's missing-rows risk on to its local replicas, and that of remote sources on
   * to their local replicas.
   */
  private void propagateMissingRows(LocalServerState server, StepContext step) {
    // The last ACTIVE server's data is complete by definition.
    if (server.polls.isIncompleteSource()
        && !(ownership.isLastWriterSite() && localPool.isLastWriter(server.address))) {
      // Include replicas that changed their source just before this poll, but not those that left
      // when this server stepped down.
      long sinceNanos =
          Math.max(
              step.nowNanos() - 2 * topology.service().pollIntervalNanos(),
              server.writability.fencedAtNanos() + REPOINT_WINDOW_NANOS);
      markReplicasOf(server.address, server.polls.requireFacts(), sinceNanos, step);
    }
    LeaseEntry entry = lease.entry();
    for (ServerObservation other :
        server.polls.requireFacts().isIoThreadStarted()
            ? directory.allObservations(step)
            : List.<ServerObservation>of()) {
      if (other.isReachable()
          && !other.site().equals(topology.localSite())
          && other.requireFacts().integrity().isIncompleteSource()
          && other.requireFacts().isReadOnly()
          && other.isIoThreadStarted()
          && !other.requireFacts().hasSource(server.address)
          && !(entry.wasLastWriter(other.site())
              && entry.writer().orElse(other.address()).equals(other.address()))) {
        // Only current replicas, not those that left when it stepped down.
        markReplicasOf(other.address(), other.requireFacts(), Long.MAX_VALUE, step);
      }
    }
  }

  private void markReplicasOf(
      ServerAddress source, ServerFacts sourceFacts, long sinceNanos, StepContext step) {
    if (topology.service().rpoZero() || !sourceFacts.integrity().risks().isEmpty()) {
      for (LocalServerState server : localPool.localServers()) {
        if (!localPool.isActive(server.address)
            && persistentStates.inheritMissingRows(source, server, sinceNanos)) {
          riskTracker.persistAndJournalRisks(server.address, step);
          persistentStates.refreshFacts(server);
          directory.invalidateLocalObservations();
        }
      }
    }
  }

  /**
   * Returns an instant after which a known replica was seen acknowledging to the server, or {@link
   * LeaseClock#NEVER}.
   */
  private long knownAckerSeenAfterNanos(LocalServerState server, StepContext step) {
    Predicate<ServerObservation> acknowledges =
        other ->
            other.isReachable()
                && other.requireFacts().isConnectedToSource()
                && other.requireFacts().semiSync().acknowledging()
                && topology.isDirectSourceOf(server.address, other);
    return directory
        .findObservation(acknowledges, step)
        .map(other -> other.receivedAtNanos() - MAX_VIEW_LATENCY_NANOS)
        .orElse(LeaseClock.NEVER);
  }

  /** Returns the last writer site's newest view that had arrived by the instant. */
  private SiteView.ViewId writerSiteViewAt(long instantNanos, StepContext step) {
    return lease
        .entry()
        .lastWriterSite()
        .flatMap(step::reachablePeer)
        .map(peer -> peer.newestViewReceivedBy(instantNanos))
        .orElse(SiteView.ViewId.NONE);
  }

  /**
   * Derives the server's health from its latest poll.
   *
   * @param mayBeWritable true to apply the checks for an ACTIVE server, false for those of a
   *     replica
   */
  private PollResult evaluateHealth(
      LocalServerState server,
      boolean mayBeWritable,
      Optional<ServerObservation> activeServer,
      StepContext step) {
    return mayBeWritable
        ? evaluator.evaluateActive(
            server, () -> stallFailover.hasSuccessor(server, step), step.nowNanos())
        : evaluator.evaluateReplica(server, activeServer, !ownership.isPaused(), step.nowNanos());
  }

  /** Journals the server's exact errant transactions when they are found and when they change. */
  private void journalErrantTransactions(
      LocalServerState server, Optional<ServerObservation> activeServer, StepContext step) {
    // Ignore the lower bound, which moves as the ACTIVE server commits.
    String gtids = MariaDbGtidSet.Range.omitLowerBounds(server.divergence.errantGtids());
    if (gtids.isEmpty()
        || gtids.equals(server.divergence.journaledErrantGtids())
        || activeServer.isEmpty()) {
      return;
    }
    server.divergence.markErrantSetJournaled(gtids);
    String message =
        "errant transactions missing from ACTIVE "
            + activeServer.get()
            + ": "
            + server.divergence.errantGtids();
    journal.append(step, JournalKind.ERRANT, server.address, "", message);
  }

  /**
   * Stores the poll failure, or null for a success, and journals when it starts, changes or ends.
   */
  private void recordPollFailure(
      LocalServerState server, @Nullable PollFailure failure, String error, StepContext step) {
    directory.invalidateLocalObservations();
    PollFailure before = server.polls.pollFailure();
    if (failure != before) {
      server.polls.recordPollFailure(failure);
      String to = failure == null ? "answered" : failure.code();
      journal.append(
          step, JournalKind.POLL, server.address, before == null ? "" : before.code(), to, error);
    }
  }

  /**
   * Detects that the dead-man switch or an administrator has made the ACTIVE server read-only, even
   * if only for applications, and starts its step-down.
   */
  private void detectActiveReadOnly(LocalServerState server, ServerFacts facts, StepContext step) {
    if (facts.access() == ServerFacts.WriteAccess.ALL
        || !server.polls.wasPolledSince(server.writability.promotedAtNanos())
        || strictMode.isSuspended(server.address)) {
      return;
    }
    pairPeer.onActiveFoundReadOnly();
    if (localPool.hasPendingCommand(server.address, PoolState.Pending.FENCING)) {
      return; // MPP's own fence did this, and its result has not arrived yet.
    }
    fencing.markActiveFoundReadOnly();
    localPool.pollWithin(server.address, 0, step);
  }

  /**
   * Records a failed poll and reports it to the pool rules. A replica that is still busy within its
   * lag limit is polled again instead.
   */
  public void onPollFailed(SiteEvent.PollFailed poll, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(poll.server());
    if (server != null) {
      var unreachable = PollFailure.FIREWALLED;
      SiteEvent.PollFailed event =
          server.writability.isFirewalled() && poll.failure() == PollFailure.REFUSED
              ? new SiteEvent.PollFailed(
                  poll.service(),
                  server.address,
                  unreachable,
                  unreachable.describe(WritabilityState.FIREWALL_MESSAGE),
                  poll.wallMillis())
              : poll;
      server.recordFailedPoll(event.failure(), step.nowNanos(), event.wallMillis());
      // A new failure must reach the status message.
      boolean sameFailure = server.polls.pollFailure() == event.failure();
      recordPollFailure(server, event.failure(), event.error(), step);
      riskTracker.persistAndJournalRisks(server.address, step);
      if (sameFailure
          && evaluator.isBusyWithinLagLimit(server, localPool.pool(), step.nowNanos())) {
        localPool.pollWithin(server.address, topology.service().retryIntervalNanos(), step);
        return;
      }
      submitToPool(event.server(), evaluateFailure(server, event, step), step);
    }
  }

  private PollResult evaluateFailure(
      LocalServerState server, SiteEvent.PollFailed poll, StepContext step) {
    if (localPool.isActive(server.address)) {
      String evidence = servingEvidence.onPollFailed(server, poll.failure(), step);
      if (!evidence.isEmpty()) {
        return new PollResult.ConnectFailure(poll.error(), evidence);
      }
      if (futileFence.isFenceFutile(server, poll.failure(), step)) {
        return new PollResult.ConnectFailure(
            poll.error(),
            "no other server could take over",
            poll.failure() == PollFailure.OVERLOADED);
      }
    }
    return PollEvaluator.evaluateFailure(server, poll.error());
  }

  /** Applies the poll result to the pool and schedules the server's next poll. */
  private void submitToPool(ServerAddress address, PollResult result, StepContext step) {
    LocalServerState server = localPool.localServer(address);
    if (server.polls.pollFailure() != null && server.polls.pollFailure().indicatesServerDown()) {
      server.health.clearPromotionFailure();
    }
    server.health.recordDiagnosis(
        PollEvaluator.diagnose(server, result, localPool.isActive(address), step.nowNanos()));
    poolDriver.applyPoolEvent(new PoolEvent.Polled(Map.of(address, result)), step);
    boolean healthy =
        localPool
            .pool()
            .findServer(address)
            .map(
                poolServer ->
                    poolServer.consecutiveFailures() <= 0 || poolServer.isLastPollHealthy())
            .orElse(true);
    localPool.pollWithin(
        address,
        healthy ? topology.service().pollIntervalNanos() : topology.service().retryIntervalNanos(),
        step);
  }

  /**
   * Polls a local server quickly for a while if the holder may be waiting for its position. That
   * applies to an assigned or stopped replica that is not in the in-sync set yet, and to the
   * in-sync replica once its ACTIVE server is lost.
   */
  public void pollQuicklyIfAwaited(StepContext step) {
    servingEvidence.update(step);
    positionAwaited = false;
    pollReplicasOfFailingServer(step);
    LeaseEntry entry = lease.entry();
    boolean activeMissing =
        topology.service().rpoZero()
            && topology.hasMoreThanTwoServers()
            && entry.inSyncSites().contains(topology.localSite())
            && entry
                .lastActiveSite()
                .filter(site -> !site.equals(topology.localSite()))
                .flatMap(site -> directory.peerPool(site, step))
                .filter(
                    pool -> pool.servers().stream().noneMatch(PollResultHandler::isHealthyActive))
                .isPresent();
    List<ServerAddress> stopped = replicaSelector.activeSiteStoppedReplicas(step);
    Optional<ServerAddress> assigned =
        replicaSelector
            .activeSiteAssignment(step)
            .map(SiteView.SemiSyncAssignment::server)
            .filter(address -> !entry.relayLog().belongsTo(address));
    fastPollSinceNanos =
        LeaseClock.trackTrueSince(
            activeMissing || assigned.isPresent() || !stopped.isEmpty(),
            fastPollSinceNanos,
            step.nowNanos());
    if (fastPollSinceNanos == LeaseClock.NEVER
        || (stopped.isEmpty()
            && step.nowNanos() - fastPollSinceNanos >= FAST_POLL_DURATION_NANOS)) {
      return;
    }
    for (LocalServerState server : localPool.localServers()) {
      if (activeMissing
          ? entry.relayLog().belongsTo(server.address)
          : assigned.equals(Optional.of(server.address)) || stopped.contains(server.address)) {
        positionAwaited = true;
        localPool.pollWithin(
            server.address,
            activeMissing ? FAST_POLL_INTERVAL_NANOS : 2 * FAST_POLL_INTERVAL_NANOS,
            step);
      }
    }
  }

  /**
   * Polls local replicas quickly while their remote source fails its polls. The ACTIVE site accepts
   * a refused connection as a crash only after these replicas have disconnected. After another
   * failure, it keeps the server if they are still receiving ({@link ServingEvidence}).
   */
  private void pollReplicasOfFailingServer(StepContext step) {
    if (!ownership.isHeldByOtherSite()) {
      return;
    }
    for (ServerObservation source :
        directory.observationsAt(lease.entry().holder().orElseThrow(), step)) {
      if (source.pollFailure().isEmpty()
          || source.facts().filter(facts -> !facts.isReadOnly()).isEmpty()) {
        continue;
      }
      boolean down = source.pollFailure().get().indicatesServerDown();
      boolean undecided =
          source.state() == ServerState.ACTIVE
              && source.consecutiveFailures() < topology.service().pool().failureLimit();
      for (LocalServerState replica : localPool.localServers()) {
        if ((down || undecided)
            && replica.polls.isConnectedToSource()
            && (!topology.hasMoreThanTwoServers() || replica.polls.hasSource(source.address()))) {
          positionAwaited |= !down;
          localPool.pollWithin(
              replica.address,
              down ? 2 * FAST_POLL_INTERVAL_NANOS : EVIDENCE_POLL_INTERVAL_NANOS,
              step);
        }
      }
    }
  }

  private static boolean isHealthyActive(SiteView.ServerView poolServer) {
    return poolServer.state() == ServerState.ACTIVE && poolServer.consecutiveFailures() <= 0;
  }
}
