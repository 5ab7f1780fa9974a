package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines from the local servers whether the recorded writer runs on failsafe heartbeats, and
 * what follows for this site: the writer's site keeps the server without a lease (R30), and the
 * other sites postpone their claims (R31).
 *
 * <p>None of this is needed for safety, which rests on the server's permit and on {@link
 * PermitExpiryTracker}. Event-loop thread only.
 */
public final class FailsafeMonitor implements WriterContinuity {
  /**
   * The latest heartbeat that a local replica has received from the writer.
   *
   * @param receivedAfterNanos a lower bound for its arrival; {@link LeaseClock#NEVER} if unknown
   * @param seenAtNanos when a poll first showed the heartbeat
   * @param polledAtNanos when the latest poll began
   */
  private record Heartbeat(
      long number, long receivedAfterNanos, long seenAtNanos, long polledAtNanos) {}

  /** The GTIDs that the failsafe replica had executed or received at a poll. */
  private record Receipt(GtidSet gtids, long polledAtNanos) {}

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final LossAcceptance lossAcceptance;
  private final InSyncSetState inSyncSet;
  private final SiteConditions site;

  private final Map<ServerAddress, Heartbeat> heartbeats = new HashMap<>();

  /**
   * The replicas whose heartbeats were interrupted or not watched. Their next ones may be the
   * backlog of a server that has been fenced since, so only later ones are fresh.
   */
  private final Set<ServerAddress> interrupted = new HashSet<>();

  private FailsafeState state = FailsafeState.NONE;
  private boolean isRunningJournaled;

  /** How long the lease has been claimable while this site had a quorum. */
  private long postponedNanos;

  private long postponedAtNanos = LeaseClock.NEVER;

  /** The receipt that the failsafe replica is applying; null before its first poll. */
  private @Nullable Receipt awaitedReceipt;

  /** The failsafe replica has applied everything that it had received at this instant. */
  private long appliedUpToNanos = LeaseClock.NEVER;

  public FailsafeMonitor(ServiceContext context, InSyncSetState inSyncSet, SiteConditions site) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.lossAcceptance = context.lossAcceptance();
    this.inSyncSet = inSyncSet;
    this.site = site;
  }

  /** Takes the latest polls into account; called at the start of every evaluation. */
  public void update(StepContext step) {
    long nowNanos = step.nowNanos();
    FailsafeGrant grant = servingGrant().orElse(null);
    if (grant == null) {
      heartbeats.clear();
      interrupted.clear();
    } else {
      localPool.localServers().forEach(server -> trackHeartbeats(server, grant, nowNanos));
    }
    localReplica().ifPresent(this::trackApplier);
    countPostponement(grant != null, nowNanos);
    state = grant == null ? FailsafeState.NONE : deriveState(grant, nowNanos);
    if (grant == null || state != FailsafeState.RUNNING) {
      isRunningJournaled = false;
    } else if (!isRunningJournaled) {
      journalRunning(grant, step);
    }
  }

  /** Without a quorum, only the holder knows whether the lease is being renewed. */
  private void journalRunning(FailsafeGrant grant, StepContext step) {
    boolean isBlind = ownership.isHeldByOtherSite() && site.isDisconnected(step.nowNanos());
    if (isBlind && !site.hasHadQuorum()) {
      return; // This node is still joining the others.
    }
    isRunningJournaled = true;
    String reason =
        "%s; it stays writable while %s acknowledges its heartbeats"
            .formatted(
                isBlind
                    ? "this node has no quorum and cannot see its lease"
                    : "its lease is not being renewed",
                grant.replica());
    journal.append(step, JournalKind.UNATTENDED_WRITES, grant.server(), "FAILSAFE", reason);
  }

  /** Returns the state as of the last {@link #update}. */
  public FailsafeState state() {
    return state;
  }

  /** Returns the grant of a holder that has neither released the role nor lost it to a claim. */
  private Optional<FailsafeGrant> servingGrant() {
    return lease.entry().serving() ? lease.entry().failsafe() : Optional.empty();
  }

  // The writer's site

  /** Returns the local server that may continue without a lease if its permit is valid. */
  Optional<LocalServerState> grantedServer() {
    return servingGrant()
        .filter(_ -> lease.entry().isHeldBySite(topology.localSite()) && site.mayActWithoutLease())
        .map(grant -> localPool.localServerOrNull(grant.server()));
  }

  /**
   * Returns whether this site leaves the server writable without a lease. The last successful poll
   * decides, however old: a node that was suspended must not fence before it has polled again.
   */
  @Override
  public boolean keepsWritable(@Nullable LocalServerState server) {
    return server != null
        && grantedServer().orElse(null) == server
        && hasValidPermit(server)
        && !inSyncSet.isInvalid()
        && !ownership.isReleasing()
        && ownership.blockingMaintenance().isEmpty();
  }

  /** Returns the server that this site leaves writable although it cannot act as the holder. */
  public Optional<LocalServerState> writerWithoutLease(long nowNanos) {
    return lease.canActAsHolder(nowNanos)
        ? Optional.empty()
        : grantedServer().filter(this::keepsWritable);
  }

  /** Returns true only without a lease. A holder passes its lease on instead (R13). */
  @Override
  public boolean staysWritableUnattended(long nowNanos) {
    return writerWithoutLease(nowNanos).isPresent();
  }

  private static boolean hasValidPermit(LocalServerState server) {
    return !server.fence.isPending()
        && server
            .polls
            .facts()
            .filter(facts -> facts.access() == ServerFacts.WriteAccess.ALL)
            .filter(facts -> facts.failsafe().permitValid())
            .isPresent();
  }

  // The other sites

  /**
   * Returns whether this site postpones its claim of an expired lease. Until a poll shows that the
   * heartbeats have stopped, they count as arriving.
   */
  @Override
  public boolean postponesClaim(long nowNanos) {
    LeaseEntry entry = lease.entry();
    long timeoutNanos = topology.config().timing().heartbeatTimeoutNanos();
    return servingGrant().isPresent()
        && ownership.isHeldByOtherSite()
        && entry.switchover().isEmpty()
        && !lossAcceptance.isLossAccepted(nowNanos)
        && heartbeats.values().stream()
            .anyMatch(last -> last.polledAtNanos() - last.seenAtNanos() < timeoutNanos)
        && !site.addressHealth(topology.name(), entry.holder().orElseThrow(), nowNanos).isFailing()
        && (wouldTakeoverSuspendWrites()
            || remainingDelayNanos() > 0
            || findLaggingReplica().isPresent());
  }

  /**
   * Returns whether strict mode would keep the successor read-only. No server at the holder's site
   * can become its semi-sync replica while the node there is down.
   */
  public boolean wouldTakeoverSuspendWrites() {
    return topology.service().semiSyncStrict()
        && localPool.localServers().size() == 1
        && topology.otherSites().allMatch(lease.entry()::isHeldBySite);
  }

  /** Returns what is left of the takeover delay, or 0. */
  public long remainingDelayNanos() {
    return Math.max(0, topology.service().failsafeTakeoverDelayNanos() - postponedNanos);
  }

  /**
   * Returns the local failsafe replica if it has not applied what it received some seconds ago. A
   * takeover would fence the writer, and writes would stop until the replica has caught up.
   */
  public Optional<ServerAddress> findLaggingReplica() {
    long limitNanos =
        topology.config().timing().heartbeatTimeoutNanos()
            + 2 * topology.service().pollIntervalNanos();
    return localReplica()
        .filter(replica -> appliedUpToNanos < replica.polls.pollStartedAtNanos() - limitNanos)
        .map(replica -> replica.address);
  }

  private Optional<LocalServerState> localReplica() {
    return servingGrant()
        .map(grant -> localPool.localServerOrNull(grant.replica()))
        .filter(replica -> replica.polls.facts().isPresent());
  }

  /**
   * Compares GTIDs, because the heartbeats can overtake a long transaction in a parallel applier,
   * and the replica then reports no lag.
   */
  private void trackApplier(LocalServerState replica) {
    ServerFacts facts = replica.polls.requireFacts();
    Receipt awaited = awaitedReceipt;
    if (awaited != null && facts.executed().contains(awaited.gtids())) {
      appliedUpToNanos = awaited.polledAtNanos();
    } else if (awaited != null && facts.executedOrReceived().contains(awaited.gtids())) {
      return;
    }
    awaitedReceipt = new Receipt(facts.executedOrReceived(), replica.polls.pollStartedAtNanos());
  }

  private void countPostponement(boolean granted, long nowNanos) {
    boolean claimable = granted && lease.isClaimable(nowNanos);
    boolean counting = claimable && !site.isDisconnected(nowNanos);
    if (!claimable) {
      postponedNanos = 0;
    } else if (counting && postponedAtNanos != LeaseClock.NEVER) {
      postponedNanos += nowNanos - postponedAtNanos;
    }
    postponedAtNanos = counting ? nowNanos : LeaseClock.NEVER;
  }

  /**
   * Tracks the heartbeats that a replica receives directly from the writer. An intermediate source
   * could be passing on an old relay log.
   */
  private void trackHeartbeats(LocalServerState replica, FailsafeGrant grant, long nowNanos) {
    ServerFacts facts = replica.polls.facts().orElse(null);
    if (facts == null
        || !facts.isConnectedToSource()
        || (topology.hasMoreThanTwoServers() && !facts.hasSource(grant.server()))) {
      heartbeats.remove(replica.address);
      return;
    }
    long number = facts.failsafe().sourceHeartbeat();
    long polledAtNanos = replica.polls.pollStartedAtNanos();
    Heartbeat last = heartbeats.get(replica.address);
    Heartbeat next;
    if (last == null) {
      interrupted.add(replica.address);
      next = new Heartbeat(number, LeaseClock.NEVER, nowNanos, polledAtNanos);
    } else if (number > last.number()) {
      long receivedAfterNanos =
          interrupted.remove(replica.address) ? LeaseClock.NEVER : last.polledAtNanos();
      next = new Heartbeat(number, receivedAfterNanos, nowNanos, polledAtNanos);
    } else {
      if (polledAtNanos - last.seenAtNanos()
          >= topology.config().timing().heartbeatTimeoutNanos()) {
        interrupted.add(replica.address);
      }
      next = new Heartbeat(number, last.receivedAfterNanos(), last.seenAtNanos(), polledAtNanos);
    }
    heartbeats.put(replica.address, next);
  }

  private FailsafeState deriveState(FailsafeGrant grant, long nowNanos) {
    long freshFromNanos =
        nowNanos
            - topology.config().timing().heartbeatTimeoutNanos()
            - topology.service().pollIntervalNanos();
    boolean fresh;
    boolean leaseLapsed;
    if (ownership.isHeldByOtherSite()) {
      long earliestNanos = freshFromNanos - topology.service().pollIntervalNanos();
      fresh =
          heartbeats.values().stream().anyMatch(last -> last.receivedAfterNanos() > earliestNanos);
      leaseLapsed = lease.isClaimable(nowNanos) || site.isDisconnected(nowNanos);
    } else {
      LocalServerState writer = localPool.localServerOrNull(grant.server());
      fresh =
          writer != null && hasValidPermit(writer) && writer.polls.wasPolledSince(freshFromNanos);
      leaseLapsed = !lease.canActAsHolder(nowNanos);
    }
    return !fresh ? FailsafeState.NONE : leaseLapsed ? FailsafeState.RUNNING : FailsafeState.READY;
  }
}
