package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a local server provably has every acknowledged commit, and from which server
 * it can fetch missing commits (R15 and R20 in docs/safety.md). Event-loop thread only.
 *
 * <p>Another site takes over only with the recorded semi-sync replica and its unbroken relay log.
 * Within the last writer's site, the proof is a poll that began after the writer was fenced or that
 * shows its semi-sync replica stopped. A server counts as fenced when its fence is verified or its
 * port is closed, because it boots read-only.
 */
public final class AcknowledgedWriteEvidence {
  /**
   * How long a due local promotion may take to learn what is missing and fetch it. After that the
   * role goes to another site.
   */
  public static final long EVIDENCE_WAIT_NANOS = 1_500_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PairPeerTracker pairPeer;
  private final InSyncSetState inSyncSet;
  private final ConsistencyRiskTracker riskTracker;

  /**
   * Observations that each contain every acknowledged commit, because they were taken after the
   * local writer was fenced or could no longer get ACKs.
   */
  private List<ServerObservation> completeServers = List.of();

  /** Explains why {@link #completeServers} is empty. */
  private Supplier<String> noEvidenceReason =
      () -> "the last writable server at this site is unknown";

  public AcknowledgedWriteEvidence(
      ServiceContext context,
      PairPeerTracker pairPeer,
      InSyncSetState inSyncSet,
      ConsistencyRiskTracker riskTracker) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.pairPeer = pairPeer;
    this.inSyncSet = inSyncSet;
    this.riskTracker = riskTracker;
  }

  /** Finds the observations that contain every acknowledged commit. Called in every evaluation. */
  public void update(StepContext step) {
    completeServers = List.of();
    ServerAddress writer = lease.entry().writer().orElse(null);
    List<PoolConfig.Member> localMembers = topology.service().pool().servers();
    if (writer == null
        || !topology.service().rpoZero()
        || !ownership.isLastWriterSite()
        || (localMembers.size() == 1 && localMembers.getFirst().address().equals(writer))) {
      return;
    }
    if (localMembers.stream().noneMatch(member -> member.address().equals(writer))) {
      String addressHint =
          " (if only the server's address changed, mpp takeover --force loses no data)";
      String removedText = ", the last writable server, is no longer in mpp.yml";
      boolean elsewhere =
          topology.service().pools().values().stream().anyMatch(pool -> pool.contains(writer));
      noEvidenceReason =
          elsewhere
              ? () -> writer + " at another site was being promoted and may have accepted writes"
              : () -> writer + removedText + (localMembers.size() == 1 ? addressHint : "");
      return;
    }
    long fencedAtNanos = fencedAtNanos(writer);
    long unansweredSinceNanos = writerFenceUnansweredSinceNanos();
    if (fencedAtNanos == LeaseClock.NEVER && unansweredSinceNanos == LeaseClock.NEVER) {
      noEvidenceReason = () -> writer + " may still be writable";
      return;
    }
    RelayLogId inSyncRelayLog = inSyncRelayLog();
    Optional<GtidSet> formerPosition = persistentStates.get(writer).lastActivePosition();
    List<ServerObservation> complete = new ArrayList<>();
    boolean relayLogRestarted = false;
    for (ServerObservation observation : directory.allObservations(step)) {
      boolean isInSyncReplica = isIntactSemiSyncReplica(observation.facts());
      relayLogRestarted |=
          !isInSyncReplica
              && observation.isReachable()
              && inSyncRelayLog.belongsTo(observation.address());
      boolean isComplete =
          fencedAtNanos == LeaseClock.NEVER
              // No other replica was assigned, and this one does not resume by itself.
              ? isInSyncReplica
                  && observation.polledAfterNanos() >= unansweredSinceNanos
                  && !observation.isIoThreadStarted()
                  && !observation.requireFacts().semiSync().replicaEnabled()
              : observation.polledAfterNanos() >= fencedAtNanos
                  && (observation.address().equals(writer)
                      ? observation.isReachable()
                          && observation.requireFacts().isReadOnly()
                          && stillHasPosition(observation, formerPosition)
                      : isInSyncReplica);
      if (isComplete) {
        complete.add(observation);
      }
    }
    completeServers = complete;
    String problem = relayLogRestarted ? "has started a new relay log" : "has not responded";
    noEvidenceReason =
        () ->
            inSyncRelayLog.isKnown()
                ? "the last semi-sync replica, "
                    + inSyncRelayLog.server()
                    + ", "
                    + problem
                    + " since its last ACK"
                : "only " + writer + " is known to have the latest writes";
  }

  /**
   * Returns the acknowledged commits that a local server lacks when another local server was the
   * last writer under {@code rpo: zero}. In all other cases it reports no loss.
   *
   * <p>A position read while the writer could still commit proves nothing. A position read
   * afterwards, from the writer or its semi-sync replica, is complete (R20).
   */
  public WriteLoss missingAcknowledgedWrites(LocalServerState server) {
    Optional<ServerFacts> facts = server.polls.facts();
    if (!topology.service().rpoZero()
        || !ownership.isLastWriterSite()
        || localPool.isLastWriter(server.address)) {
      return new WriteLoss.None();
    }
    if (isIntactSemiSyncReplica(facts)) {
      return new WriteLoss.None();
    }
    if (completeServers.isEmpty()) {
      return new WriteLoss.Unknown(noEvidenceReason.get());
    }
    GtidSet available =
        facts.map(ServerFacts::executedOrReceived).orElseGet(() -> GtidSet.parse(""));
    if (completeServers.stream()
        .anyMatch(
            observation ->
                available.contains(observation.requireFacts().significantTransactions()))) {
      return new WriteLoss.None();
    }
    return new WriteLoss.Known(
        completeServers
            .getFirst()
            .requireFacts()
            .significantTransactions()
            .transactionsMissingFrom(available));
  }

  /**
   * Returns whether membership in the in-sync set proves that a site has every acknowledged commit.
   * In pair mode without {@code rpo: zero}, a lone holder may have continued without the peer
   * knowing.
   */
  public static boolean isInSyncSetReliable(
      SiteSettings.Service service, boolean pairMode, int serversAtSite) {
    return service.rpoZero() || (service.semiSync() && !pairMode && serversAtSite == 1);
  }

  /** Returns whether the local server provably has every acknowledged commit. */
  public boolean hasAllAcknowledgedWrites(LocalServerState server) {
    return isInSyncSetReliable(
            topology.service(), pairPeer.pair().isPresent(), localPool.localServers().size())
        && lease.entry().inSyncSites().contains(topology.localSite())
        && !pairPeer.mayHaveServedAlone()
        && riskTracker.consistencyRisks(server).isEmpty()
        && missingAcknowledgedWrites(server) instanceof WriteLoss.None
        && isRelayLogIntact(server);
  }

  /**
   * Returns whether everything that the server acknowledged is in its data or in the relay log with
   * which it joined the in-sync set (R15). Running threads do not prove this, because starting them
   * may have discarded that relay log.
   */
  public boolean isRelayLogIntact(LocalServerState server) {
    ServerFacts serverFacts = server.polls.facts().orElse(null);
    if (serverFacts == null || ownership.isLastWriterSite()) {
      return serverFacts != null;
    }
    RelayLogId inSyncRelayLog = lease.entry().relayLog();
    return inSyncRelayLog.isKnown()
        ? serverFacts.integrity().relayLog().isContinuationOf(inSyncRelayLog)
        : serverFacts.isIoThreadStarted()
            || serverFacts.replication().filter(r -> r.applierRunning()).isPresent();
  }

  /**
   * Returns a final position that contains every acknowledged commit and that the server has
   * executed or received. Empty if there is none or the server was the last writer.
   */
  public Optional<GtidSet> requiredPosition(LocalServerState server) {
    GtidSet available =
        server
            .polls
            .facts()
            .filter(serverFacts -> !localPool.isLastWriter(server.address))
            .map(ServerFacts::executedOrReceived)
            .orElse(null);
    return completeServers.stream()
        .filter(this::isFinalPosition)
        .map(observation -> observation.requireFacts().significantTransactions())
        .filter(position -> available != null && available.contains(position))
        .findFirst();
  }

  /**
   * Returns whether the semi-sync replica's I/O thread must stop before the candidate is promoted.
   * If the old ACTIVE server merely refuses connections, that replica's position may still grow
   * (R20), so matching it is enough to claim the lease but not to promote. A candidate that is
   * itself the semi-sync replica needs no separate stop, because promotion stops its I/O thread.
   */
  public boolean needsSemiSyncReplicaStopped(LocalServerState candidate) {
    return !localPool.isLastWriter(candidate.address)
        && !isIntactSemiSyncReplica(candidate.polls.facts())
        && !completeServers.stream().allMatch(this::isFinalPosition)
        && requiredPosition(candidate).isEmpty();
  }

  /**
   * Returns whether the writer has apparently crashed and the semi-sync replica has not reported
   * its position yet. Only a position read after the replica's I/O thread has stopped will allow
   * the promotion, so requesting the stop now saves a round trip.
   */
  public boolean willNeedSemiSyncReplicaStopped(LocalServerState candidate) {
    LocalServerState writer = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return writer != null
        && writer.writability.fencedAtNanos() != LeaseClock.NEVER
        && writer.writability.isFencedOnlyByRefusal()
        && writer.polls.pollFailure() == PollFailure.REFUSED
        && inSyncRelayLog().isKnown()
        && missingAcknowledgedWrites(candidate) instanceof WriteLoss.Unknown;
  }

  /**
   * Returns whether the server can receive no more transactions from the last ACTIVE server. False
   * only if that local source is presumed fenced merely because it refuses connections, and this
   * replica's I/O thread is still started.
   */
  private boolean isFinalPosition(ServerObservation server) {
    LocalServerState writer = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return writer == null
        || !writer.writability.isFencedOnlyByRefusal()
        || server.address().equals(writer.address)
        || !server.isIoThreadStarted();
  }

  /**
   * Returns a server from which the {@linkplain #missingAcknowledgedWrites missing commits} can be
   * fetched, preferring the current source.
   */
  public Optional<ServerAddress> findDonor(ServerFacts lacking) {
    GtidSet available = persistentStates.withAllLocalHarmlessGtids(lacking).significantExecuted();
    return completeServers.stream()
        .filter(
            observation ->
                observation.isReachable()
                    && observation.requireFacts().executed().contains(available))
        .filter(
            observation ->
                riskTracker.consistencyRisks(observation).isEmpty()
                    && !observation.requireFacts().integrity().isIncompleteSource())
        .map(ServerObservation::address)
        .min(Comparator.comparing(donor -> !lacking.hasSource(donor)));
  }

  /**
   * Returns whether the fence of the last local writer has failed, so that it may still be
   * writable. Applies only under {@code rpo: zero} with several local servers.
   */
  public boolean isWriterFenceUnanswered() {
    return writerFenceUnansweredSinceNanos() != LeaseClock.NEVER;
  }

  /**
   * Returns when the still failing fence of the last ACTIVE server began. Returns {@code
   * LeaseClock.NEVER} unless there is such a fence in a local pool of several servers under {@code
   * rpo: zero}.
   */
  private long writerFenceUnansweredSinceNanos() {
    LocalServerState server = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return server != null
            && topology.service().rpoZero()
            && localPool.localServers().size() > 1
            && ownership.isLastWriterSite()
            && server.writability.fencedAtNanos() == LeaseClock.NEVER
            && server.fence.isPending()
            && !server.fence.lastFailure().isEmpty()
        ? server.fence.startedAtNanos()
        : LeaseClock.NEVER;
  }

  /**
   * Returns whether evidence of the acknowledged commits may still arrive, because the local writer
   * is not fenced yet or was fenced less than {@link #EVIDENCE_WAIT_NANOS} ago. A local successor
   * is preferred and is waited for that long.
   */
  public boolean isAwaitingEvidence(long nowNanos) {
    long fencedAtNanos = fencedAtNanos(lease.entry().writer().orElse(null));
    return fencedAtNanos == LeaseClock.NEVER || nowNanos - fencedAtNanos < EVIDENCE_WAIT_NANOS;
  }

  /**
   * Returns since when a local server is known to be fenced, or {@link LeaseClock#NEVER} if it may
   * still commit.
   */
  private long fencedAtNanos(@Nullable ServerAddress address) {
    LocalServerState server = localPool.localServerOrNull(address);
    return server == null ? LeaseClock.NEVER : server.writability.fencedAtNanos();
  }

  /**
   * Returns the semi-sync replica's relay log, or unknown if this site knows that the recorded
   * in-sync set is wrong.
   */
  private RelayLogId inSyncRelayLog() {
    return inSyncSet.isInvalid() ? RelayLogId.UNKNOWN : lease.entry().relayLog();
  }

  /**
   * Returns whether the server still has the relay log that was recorded for the in-sync replica,
   * without a reset since then.
   */
  private boolean isIntactSemiSyncReplica(Optional<ServerFacts> facts) {
    return facts
        .filter(
            serverFacts -> serverFacts.integrity().relayLog().isContinuationOf(inSyncRelayLog()))
        .isPresent();
  }

  /**
   * Returns whether the server still has its stored position, which a restore or binary log reset
   * would have removed.
   */
  private static boolean stillHasPosition(ServerObservation observation, Optional<GtidSet> target) {
    return target
        .filter(w -> !observation.requireFacts().executedOrReceived().contains(w))
        .isEmpty();
  }
}
