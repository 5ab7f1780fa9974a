package dev.mpp.core.service.eligibility;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.event.SuccessorRanking.Drawbacks;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolStep;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.PositionComparison;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which local server to promote: by pool priority, unless a server lacks data that another
 * one has or would take clearly longer to apply the same data. Event-loop thread only.
 */
public final class PromotionCandidates {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final LocalPoolState localPool;
  private final ServiceOwnership ownership;
  private final InitialActiveElection initialElection;
  private final ConsistencyRiskTracker riskTracker;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final DataLossPolicy lossPolicy;
  private final WriterDiscovery discovery;

  /**
   * Since when this site has held the lease without a healthy ACTIVE server; otherwise {@link
   * LeaseClock#NEVER}.
   */
  private long activeUnhealthySinceNanos = LeaseClock.NEVER;

  private Set<ServerAddress> failbackBlocked = Set.of();
  private boolean failbackDeferred;

  /** The server that was ACTIVE until it was fenced; cleared when a server becomes ACTIVE. */
  private @Nullable ServerAddress steppedDownServer;

  public PromotionCandidates(
      ServiceContext context,
      InitialActiveElection initialElection,
      ConsistencyRiskTracker riskTracker,
      AcknowledgedWriteEvidence writeEvidence,
      DataLossPolicy lossPolicy,
      WriterDiscovery discovery) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.localPool = context.localPool();
    this.ownership = context.ownership();
    this.initialElection = initialElection;
    this.riskTracker = riskTracker;
    this.writeEvidence = writeEvidence;
    this.lossPolicy = lossPolicy;
    this.discovery = discovery;
  }

  /**
   * Replaces the servers that automatic failback within the pool must not promote. Failovers ignore
   * this set.
   */
  public void blockFailbackTo(Set<ServerAddress> servers) {
    failbackBlocked = servers;
  }

  /**
   * Stops the pool rules from failing back while traffic must drain first. Failovers are
   * unaffected.
   */
  public void deferFailback(boolean deferred) {
    failbackDeferred = deferred;
  }

  /**
   * Returns whether the ACTIVE server has outlived the lease. The site could then fence that
   * server, but not promote another (R30).
   */
  public boolean isActiveWithoutLease(long nowNanos) {
    return lease.entry().canWriterOutliveLease()
        && localPool.pool().active().isPresent()
        && !lease.canActAsHolder(nowNanos);
  }

  /** Returns whether the PRIMARY could replace a healthy ACTIVE server without harm. */
  public boolean isReadyForFailback(LocalServerState primary) {
    return primary.health.isCaughtUp()
        && !failbackBlocked.contains(primary.address)
        && localPool.describeFenceObstacle(false).isEmpty()
        && primary.unwritableReason().isEmpty()
        && riskTracker.consistencyRisks(primary).isEmpty();
  }

  /**
   * Returns the pool with the inferior candidates marked as behind, based on polls since the ACTIVE
   * server failed. While a SECONDARY is ACTIVE, the PRIMARY counts as behind until it has caught
   * up, so that a returning PRIMARY does not fail back without the recent writes.
   */
  public PoolState poolWithRanking(long nowNanos) {
    if (localPool.pool().servers().size() == 1) {
      return localPool.pool();
    }
    if (initialElection.firstActiveVerdict().isPresent()) {
      return localPool.pool().withBehind(initialElection.incompleteServers());
    }
    PoolState.Server active = localPool.pool().active().orElse(null);
    if (active != null && active.pending() == PoolState.Pending.NONE) {
      LocalServerState primary = localPool.localServer(localPool.pool().byPriority().getFirst());
      boolean behind =
          !primary.address.equals(active.address())
              && (failbackDeferred
                  || isActiveWithoutLease(nowNanos)
                  || !isReadyForFailback(primary));
      return localPool.pool().withBehind(behind ? Set.of(primary.address) : Set.of());
    }
    return localPool.pool().withBehind(findInferiorCandidates(nowNanos));
  }

  /** Returns the candidates with worse drawbacks than the best one, or a slower catch-up. */
  private Set<ServerAddress> findInferiorCandidates(long nowNanos) {
    List<LocalServerState> candidates = localPool.promotionCandidates();
    if (candidates.size() < 2) {
      return Set.of();
    }
    boolean awaitingEvidence =
        lease.holdsLease(nowNanos)
            && ownership.isLastWriterSite()
            && writeEvidence.isAwaitingEvidence(nowNanos);
    Set<ServerAddress> behind =
        topology.managesReplication() ? findCandidatesBehind(nowNanos) : Set.of();
    SequencedMap<LocalServerState, Drawbacks> drawbacks = new LinkedHashMap<>();
    for (LocalServerState server : candidates) {
      drawbacks.put(
          server,
          new Drawbacks(
              topology.service().rpoZero()
                  && !awaitingEvidence
                  && !hasProvenAcknowledgedWrites(server),
              server.polls.facts().isPresent()
                  && lossPolicy.findRpoViolation(server, nowNanos).isPresent(),
              !riskTracker.consistencyRisks(server).isEmpty(),
              behind.contains(server.address),
              !server.unwritableReason().isEmpty()));
    }
    boolean speedMatters =
        topology.managesReplication()
            && lease.entry().paused().isEmpty()
            && sendingServer() == null;
    List<LocalServerState> best =
        SuccessorRanking.selectServers(
            drawbacks,
            (substitute, preferred) -> speedMatters && isFasterSubstitute(substitute, preferred));
    Set<ServerAddress> inferior = new HashSet<>();
    candidates.stream()
        .filter(server -> !best.contains(server))
        .forEach(server -> inferior.add(server.address));
    return inferior;
  }

  /**
   * Returns whether the substitute would be writable clearly sooner than the preferred server, has
   * all its transactions, and has no promotion blocker that the preferred server may be free of.
   */
  public boolean isFasterSubstitute(LocalServerState substitute, LocalServerState preferred) {
    if (!preferred.backlog.current().isClearlySlowerThan(substitute.backlog.current())) {
      return false;
    }
    ServerFacts facts = substitute.polls.requireFacts();
    return hasFinalPosition(preferred)
        && facts
            .executedOrReceived()
            .contains(preferred.polls.requireFacts().significantTransactions())
        && (!topology.service().rpoZero()
            || (hasProvenAcknowledgedWrites(substitute)
                && writeEvidence.isRelayLogIntact(substitute)))
        && facts.isReadOnly()
        && facts.deadManWorking()
        && BlockingFact.findIn(facts).isEmpty()
        && !substitute.polls.isIncompleteSource()
        && substitute.persistentCause().equals(HealthCause.NONE);
  }

  /** Returns false if the server may have received more from its source since its last poll. */
  private static boolean hasFinalPosition(LocalServerState server) {
    return !server.polls.isConnectedToSource() || server.backlog.hasStoppedReceiving();
  }

  /**
   * Returns whether the server has all acknowledged commits, based on GTIDs at the last ACTIVE site
   * and on relay log continuity elsewhere. At other sites, also true if no relay log is recorded.
   */
  private boolean hasProvenAcknowledgedWrites(LocalServerState server) {
    RelayLogId inSyncRelayLog = lease.entry().relayLog();
    return ownership.isLastWriterSite()
        ? writeEvidence.missingAcknowledgedWrites(server) instanceof WriteLoss.None
        : !inSyncRelayLog.isKnown()
            || server
                .polls
                .facts()
                .filter(facts -> facts.integrity().relayLog().isContinuationOf(inSyncRelayLog))
                .isPresent();
  }

  /**
   * Returns the candidates that lack another one's transactions. It compares only polls made after
   * the ACTIVE server failed and, if that server is still sending, after its fence. It does not
   * wait for such polls.
   */
  private Set<ServerAddress> findCandidatesBehind(long nowNanos) {
    if (activeUnhealthySinceNanos == LeaseClock.NEVER) {
      return Set.of();
    }
    // While the source is sending, a server can seem behind merely by being polled first.
    LocalServerState sendingServer = sendingServer();
    long sendingEndedAtNanos =
        sendingServer == null
            ? activeUnhealthySinceNanos
            : Math.max(activeUnhealthySinceNanos, sendingServer.writability.fencedAtNanos());
    long earliestPollNanos =
        Math.max(sendingEndedAtNanos, nowNanos - 3 * topology.service().pollIntervalNanos());
    return PositionComparison.findServersBehind(
        localPool.pool().byPriority().stream()
            .filter(PoolState.Server::isCandidate)
            .map(
                poolServer ->
                    localPool
                        .localServer(poolServer)
                        .toObservation(topology.localSite(), poolServer))
            .filter(
                observation ->
                    observation.facts().isPresent()
                        && observation.receivedAtNanos() >= earliestPollNanos)
            .toList());
  }

  /**
   * Returns the server that would be promoted now according to its last poll, or null if there is
   * none. During a pause, the server that keeps the role goes first.
   */
  public @Nullable LocalServerState bestCandidate() {
    PoolState pool = localPool.pool();
    boolean onlyPinned = pool.hasPinnedServer();
    LocalServerState best = null;
    LocalServerState fallback = null;
    for (PoolState.Server poolServer : pool.byPriority()) {
      LocalServerState server = localPool.localServer(poolServer);
      boolean pinned =
          poolServer.override().pinsActive()
              && poolServer.state() == ServerState.STANDBY
              && poolServer.respondedToLastPoll();
      boolean idle =
          !server.fence.isPending()
              && server.polls.facts().isPresent()
              && !server.replicationChanges.hasPendingCommand();
      if (idle && (pinned || (!onlyPinned && poolServer.isCandidate()))) {
        if (ownership.pausedRoleHolder().equals(Optional.of(server.address))) {
          return server;
        }
        if (best == null && (pinned || !pool.behind().contains(poolServer.address()))) {
          best = server;
        }
        fallback = fallback == null ? server : fallback;
      }
    }
    return best == null ? fallback : best;
  }

  /**
   * Returns the admitted server that would end its hold-down and take over in an outage, or null. A
   * regular candidate goes first, unless only the admitted server has the relay log that a takeover
   * from another site requires.
   */
  public @Nullable LocalServerState heldDownCandidate() {
    LocalServerState first = null;
    for (PoolState.Server poolServer : localPool.pool().byPriority()) {
      LocalServerState server = localPool.localServer(poolServer);
      if (server.isAdmitted(poolServer)
          && poolServer.isLastPollHealthy()
          && poolServer.type() != ServerType.READ_ONLY
          && !localPool.pool().hasPinnedServer()) {
        if (topology.service().rpoZero()
            && !ownership.isLastWriterSite()
            && lease.entry().relayLog().belongsTo(server.address)) {
          return server;
        }
        first = first == null ? server : first;
      }
    }
    return first != null && bestCandidate() == null ? first : null;
  }

  /** Returns a local server that is already writable and becomes ACTIVE without a promotion. */
  public Optional<LocalServerState> findContinuingWriter() {
    return initialElection.findAdoptableWriter().or(discovery::discoveredWriter);
  }

  /**
   * Returns whether the server has the ACTIVE server's position from the poll before last, which it
   * has had time to receive.
   */
  public boolean hasCaughtUpWithActive(LocalServerState server) {
    LocalServerState active = localPool.activeServer();
    return active != null
        && server.polls.facts().isPresent()
        && active
            .previousActivePosition()
            .filter(server.polls.requireFacts().executed()::contains)
            .isPresent();
  }

  /**
   * Records when the ACTIVE server becomes unhealthy and then polls the candidates immediately,
   * because their positions decide the successor.
   */
  public void trackActiveHealth(StepContext step) {
    boolean activeHealthy =
        !lease.holdsLease(step.nowNanos())
            || localPool
                .pool()
                .active()
                .filter(
                    poolServer ->
                        poolServer.respondedToLastPoll()
                            && poolServer.pending() == PoolState.Pending.NONE)
                .isPresent();
    boolean justFailed = !activeHealthy && activeUnhealthySinceNanos == LeaseClock.NEVER;
    activeUnhealthySinceNanos =
        activeHealthy ? LeaseClock.NEVER : justFailed ? step.nowNanos() : activeUnhealthySinceNanos;
    if (topology.managesReplication() && justFailed && localPool.localServers().size() > 1) {
      localPool
          .promotionCandidates()
          .forEach(server -> localPool.pollWithin(server.address, 0, step));
    }
  }

  /**
   * Returns the server that stepped down while healthy and still serves its binary log, or null.
   */
  public @Nullable LocalServerState sendingServer() {
    LocalServerState server = localPool.localServerOrNull(steppedDownServer);
    return server != null
            && ownership.isLastWriterSite()
            && localPool
                .pool()
                .findServer(server.address)
                .filter(PoolState.Server::isCandidate)
                .isPresent()
        ? server
        : null;
  }

  /** Tracks the server that last stepped down. Called for every pool transition. */
  public void onStateTransition(PoolStep.Transition transition) {
    if (transition.to() == ServerState.ACTIVE) {
      steppedDownServer = null;
    } else if (transition.from() == ServerState.ACTIVE) {
      steppedDownServer = transition.server();
    }
  }
}
