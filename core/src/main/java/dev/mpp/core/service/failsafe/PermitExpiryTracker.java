package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.continuity.FormerWriterMonitor;
import dev.mpp.core.service.continuity.TakeoverHazard;
import dev.mpp.core.service.continuity.TakeoverHazard.Activity;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.writability.Writability;
import dev.mpp.core.service.writability.WritabilityEvidence;
import dev.mpp.core.service.writability.WritabilityEvidence.Fence;
import dev.mpp.core.service.writability.WritabilityEvidence.Permit;
import dev.mpp.core.service.writability.WritabilityRule;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Collects the evidence for {@link WritabilityRule}: when the failsafe replica last received a
 * transaction, whether it has stopped, and whether the former writer is fenced. Event-loop thread
 * only.
 *
 * <p>A permit is bound to one connection of the replica, and only a holder with the dead-man lock
 * can bind it again. A replica that is seen stopped during a promotion therefore renews no permit,
 * even if it reconnects.
 */
public final class PermitExpiryTracker implements FormerWriterMonitor {
  /** A transaction from before a crash is reported within a poll and a view. */
  private static final long CRASH_REPORT_DELAY_NANOS = 2_500_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final WriterActivityProbe activity;

  /** The replica's received position at its latest observation; null before the first. */
  private @Nullable GtidSet received;

  private @Nullable ServerFacts lastFacts;

  /**
   * Whether the replica's latest connection ended by itself. A connection that MPP stopped, for
   * example in an earlier promotion, says nothing about the writer.
   */
  private boolean connectionLost;

  /** An upper bound for the arrival of the last transaction in {@link #received}. */
  private long lastReceiptAtNanos = LeaseClock.NEVER;

  /** Since when the replica of a local writer has been seen without a connection. */
  private long disconnectedSinceNanos = LeaseClock.NEVER;

  private Optional<FailsafeGrant> grant = Optional.empty();

  /**
   * Whether the operator of the last forced takeover was told to make sure that the writer or its
   * replica is down. A forced takeover without that warning does not vouch for it (R29).
   */
  private boolean hazardConfirmed;

  /** The epoch in which this site fenced the writer before its promotion (R34); 0 if none. */
  private long fencedInEpoch;

  // The current promotion.
  private long promotionStartedAtNanos = LeaseClock.NEVER;
  private @Nullable ServerAddress candidate;
  private boolean connectionLostAtStart;
  private boolean writerFenced;
  private boolean writerRefused;

  /** An upper bound for the stopped replica's last receipt; {@link LeaseClock#NEVER} until then. */
  private long finalReceiptAtNanos = LeaseClock.NEVER;

  public PermitExpiryTracker(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.activity = new WriterActivityProbe(context);
  }

  /** Records the replica's latest position; called in every evaluation. */
  public void update(StepContext step) {
    if (!grant.equals(lease.entry().failsafe())) {
      grant = lease.entry().failsafe();
      received = null;
      lastFacts = null;
      connectionLost = false;
      fencedInEpoch = 0;
      disconnectedSinceNanos = LeaseClock.NEVER;
    }
    findReplica(step).ifPresent(replica -> observe(replica.requireFacts(), step.nowNanos()));
    informLocalServers(step);
    activity.update(findUnstoppableGrant(step).map(FailsafeGrant::server).orElse(null), step);
    if (activity.isRunning(step.nowNanos())) {
      hazardConfirmed = false; // The operator was wrong, so only a verified fence counts.
    }
  }

  /** Handles the result of a check of the writer, if this class requested the check. */
  public void onServerChecked(SiteEvent.RemoteServerChecked result, StepContext step) {
    activity.onServerChecked(result, step.nowNanos());
  }

  /**
   * Gives a local writer the evidence about its permit, for the reports on an unverified fence. A
   * replica that has lost its connection renews no permit, even if it reconnects.
   */
  private void informLocalServers(StepContext step) {
    LocalServerState writer = localWriter();
    ServerObservation replica = writer == null ? null : findReplica(step).orElse(null);
    boolean disconnected = replica != null && !replica.requireFacts().isConnectedToSource();
    disconnectedSinceNanos =
        LeaseClock.trackTrueSince(disconnected, disconnectedSinceNanos, step.nowNanos());
    Permit permit =
        disconnected
            ? new Permit.ReplicaStopped(disconnectedSinceNanos)
            : replica == null ? new Permit.ReplicaUnreachable() : new Permit.ReplicaReceiving();
    for (LocalServerState server : localPool.localServers()) {
      server.deadMan.recordPermit(server == writer ? Optional.of(permit) : Optional.empty());
    }
  }

  private void observe(ServerFacts replica, long nowNanos) {
    if (replica.equals(lastFacts)) {
      return;
    }
    RelayLogId previous = lastFacts == null ? RelayLogId.UNKNOWN : lastFacts.integrity().relayLog();
    RelayLogId relayLog = replica.integrity().relayLog();
    lastFacts = replica;
    if (!relayLog.equals(previous) && !relayLog.isContinuationOf(previous)) {
      lastReceiptAtNanos = nowNanos; // The discarded relay log may have had later receipts.
    }
    recordPosition(replica.executedOrReceived(), nowNanos);
    // MySQL's I/O thread stops with an error when it loses an acknowledging connection.
    boolean wantsConnection =
        replica.isIoThreadStarted()
            || replica.replication().filter(status -> !status.error().isEmpty()).isPresent();
    connectionLost = !replica.isConnectedToSource() && (connectionLost || wantsConnection);
  }

  /** A position that goes back also counts, because a reset binary log reuses its GTIDs. */
  private void recordPosition(GtidSet position, long nowNanos) {
    GtidSet known = received;
    if (known == null || !known.contains(position) || !position.contains(known)) {
      received = position;
      lastReceiptAtNanos = nowNanos;
    }
  }

  @Override
  public Optional<ServerAddress> findRunningWriter(StepContext step) {
    update(step);
    boolean receiving =
        lastReceiptAtNanos > step.nowNanos() - topology.config().timing().heartbeatTimeoutNanos()
            && findReplica(step)
                .filter(replica -> replica.requireFacts().isConnectedToSource())
                .isPresent();
    boolean seenByOtherReplica =
        lossAcceptance.isLossAccepted(step.nowNanos()) && activity.isRunning(step.nowNanos());
    return grant
        .map(FailsafeGrant::server)
        .filter(_ -> (receiving || seenByOtherReplica) && localWriter() == null);
  }

  @Override
  public void onRunningWriterFenced() {
    fencedInEpoch = lease.entry().epoch();
  }

  @Override
  public void onPromotionStarted(LocalServerState server, long nowNanos) {
    promotionStartedAtNanos = nowNanos;
    candidate = server.address;
    connectionLostAtStart = connectionLost;
    writerFenced = false;
    writerRefused = false;
    finalReceiptAtNanos = LeaseClock.NEVER;
  }

  @Override
  public void onRemoteFenceDone(SiteEvent.FenceDone result) {
    // With two servers, the sites may know the writer under different addresses.
    if (!topology.hasMoreThanTwoServers() || isWriter(result.server())) {
      writerFenced |= result.outcome() == FenceOutcome.FENCED;
      writerRefused |= result.outcome() == FenceOutcome.DOWN;
    }
  }

  @Override
  public void onCandidatePrepared(GtidSet executed, long nowNanos) {
    if (isCandidateTheReplica()) {
      recordStop(executed, nowNanos);
    }
  }

  /** A forced takeover does not require an intact relay log, so receipts may have gone unseen. */
  private void recordStop(GtidSet finalPosition, long nowNanos) {
    if (finalReceiptAtNanos == LeaseClock.NEVER) {
      recordPosition(finalPosition, nowNanos);
      finalReceiptAtNanos = lossAcceptance.isLossAccepted(nowNanos) ? nowNanos : lastReceiptAtNanos;
    }
  }

  @Override
  public Writability assess(StepContext step) {
    update(step);
    if (grant.isEmpty()) {
      return assess(Fence.UNVERIFIED, Optional.empty(), step);
    }
    long nowNanos = step.nowNanos();
    ServerObservation replica = findReplica(step).orElse(null);
    boolean seenStopped = replica != null && !replica.isIoThreadStarted();
    if (replica != null
        && seenStopped
        && !isCandidateTheReplica()
        && (isFromThisPromotion(replica, step) || hasWriterCrashed())) {
      recordStop(replica.requireFacts().executedOrReceived(), nowNanos);
    }
    writerFenced |= fencedInEpoch == lease.entry().epoch() || isWriterSeenFenced(step);
    Fence fence =
        writerFenced ? Fence.VERIFIED : hasWriterCrashed() ? Fence.REFUSED : Fence.UNVERIFIED;
    return assess(fence, Optional.of(classifyReplica(replica != null, nowNanos)), step);
  }

  private Writability assess(Fence fence, Optional<Permit> permit, StepContext step) {
    return WritabilityRule.assess(
        WritabilityEvidence.ofFormerWriter(fence, permit),
        topology.config().timing(),
        step.nowNanos());
  }

  private Permit classifyReplica(boolean reachable, long nowNanos) {
    if (finalReceiptAtNanos != LeaseClock.NEVER) {
      return new Permit.ReplicaStopped(finalReceiptAtNanos);
    }
    boolean confirmedDown =
        !reachable && hazardConfirmed && lossAcceptance.isLossAccepted(nowNanos);
    if (isReplicaReplaced() || confirmedDown) {
      return new Permit.ReplicaExcluded(promotionStartedAtNanos);
    }
    return reachable ? new Permit.ReplicaReceiving() : new Permit.ReplicaUnreachable();
  }

  @Override
  public String describeUnstoppableWriter() {
    FailsafeGrant current = grant.orElseThrow();
    return "%s may still be writable in failsafe mode: it could not be fenced, and its replica %s could not be stopped"
        .formatted(current.server(), current.replica());
  }

  @Override
  public Optional<TakeoverHazard> findTakeoverHazard(StepContext step) {
    Activity seen =
        !activity.isRunning(step.nowNanos())
            ? Activity.SILENT
            : activity.canLogIn() ? Activity.FENCEABLE : Activity.UNSTOPPABLE;
    return findUnstoppableGrant(step)
        .map(current -> new TakeoverHazard(current.server(), current.replica(), seen));
  }

  private Optional<FailsafeGrant> findUnstoppableGrant(StepContext step) {
    return lease
        .entry()
        .failsafe()
        .filter(_ -> localPool.activeServer() == null)
        .filter(current -> !canStopEitherServer(current, step));
  }

  /** Returns whether the replica is reachable or the writer is seen to be read-only. */
  private boolean canStopEitherServer(FailsafeGrant current, StepContext step) {
    return directory
        .findObservation(
            server ->
                server.isReachable()
                    && (server.address().equals(current.replica())
                        || (server.address().equals(current.server())
                            && server.requireFacts().isReadOnly())),
            step)
        .isPresent();
  }

  @Override
  public void onTakeoverForced(StepContext step) {
    hazardConfirmed =
        findTakeoverHazard(step).filter(hazard -> hazard.activity() == Activity.SILENT).isPresent();
  }

  @Override
  public Optional<ServerObservation> findReplicaToStop(StepContext step) {
    return isCandidateTheReplica() ? Optional.empty() : findReplica(step);
  }

  private Optional<ServerObservation> findReplica(StepContext step) {
    return grant.flatMap(
        current ->
            directory.findObservation(
                server -> server.address().equals(current.replica()) && server.isReachable(),
                step));
  }

  private boolean isCandidateTheReplica() {
    return grant.filter(current -> current.replica().equals(candidate)).isPresent();
  }

  private boolean isWriter(ServerAddress server) {
    return grant.filter(current -> current.server().equals(server)).isPresent();
  }

  private @Nullable LocalServerState localWriter() {
    return grant.map(current -> localPool.localServerOrNull(current.server())).orElse(null);
  }

  private boolean isReplicaReplaced() {
    RelayLogId inSync = lease.entry().relayLog();
    return !inSync.server().isEmpty() && !inSync.belongsTo(grant.orElseThrow().replica());
  }

  private boolean isWriterSeenFenced(StepContext step) {
    LocalServerState writer = localWriter();
    if (writer != null) {
      return writer.writability.fencedAtNanos() != LeaseClock.NEVER
          && (!writer.writability.isFencedOnlyByRefusal()
              || (writer.polls.wasPolledSince(writer.writability.fencedAtNanos())
                  && writer.polls.requireFacts().isReadOnly()));
    }
    return directory
        .findObservation(
            server ->
                isWriter(server.address())
                    && server.isReachable()
                    && server.requireFacts().isReadOnly()
                    && isFromThisPromotion(server, step),
            step)
        .isPresent();
  }

  /** A writer that refuses MPP's connections but still reaches the replica is behind a firewall. */
  private boolean hasWriterCrashed() {
    LocalServerState writer = localWriter();
    if (writer == null) {
      return writerRefused && isCandidateTheReplica() && connectionLostAtStart;
    }
    long refusedAtNanos = writer.writability.fencedAtNanos();
    return refusedAtNanos != LeaseClock.NEVER
        && writer.polls.pollFailure() == PollFailure.REFUSED
        && lastReceiptAtNanos <= refusedAtNanos + CRASH_REPORT_DELAY_NANOS;
  }

  /** Returns whether the server's site reported the observation after the promotion began (R17). */
  private boolean isFromThisPromotion(ServerObservation server, StepContext step) {
    return server.polledAfterNanos() >= promotionStartedAtNanos
        || step.reachablePeer(server.site()).flatMap(PeerState::view).stream()
            .flatMap(view -> view.links().stream())
            .filter(link -> link.peer().equals(topology.localSite()))
            .anyMatch(link -> step.viewCreatedAtNanos(link.afterView()) >= promotionStartedAtNanos);
  }
}
