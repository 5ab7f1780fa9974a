package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolCommand;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.UnknownAckDetector;
import dev.mpp.core.service.continuity.FormerWriterMonitor;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Starts the promotions that the pool rules request, one at a time. A candidate that may lack
 * acknowledged commits waits briefly and fetches them if it can; otherwise its promotion is
 * refused. Event-loop thread only.
 */
public final class PromotionQueue {

  private static final long QUICK_POLL_NANOS = 50_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServiceOwnership ownership;
  private final LossAcceptance lossAcceptance;
  private final PromotionState promotionState;
  private final PromotionFailures promotionFailures;
  private final InitialActiveElection initialElection;
  private final ConsistencyRiskTracker riskTracker;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final ReplicationReconciler replication;
  private final PromotionCandidates candidates;
  private final FormerWriterMonitor formerWriter;
  private final PromotionFactory promotionFactory;
  private final TruncatedTailRecovery tailRecovery;
  private final UnknownAckDetector unknownAcks;

  private final Deque<PoolCommand.Promote> queue = new ArrayDeque<>();

  /**
   * Since when the next promotion has been delayed because its server may lack acknowledged
   * commits.
   */
  private long delayedSinceNanos = LeaseClock.NEVER;

  /** Whether the next server was pointed at another source to fetch those commits. */
  private boolean fetchingMissingWrites;

  /** Whether the next promotion was last postponed for the {@link UnknownAckDetector}. */
  private boolean awaitingAckCheck;

  public PromotionQueue(
      ServiceContext context,
      PromotionState promotionState,
      InitialActiveElection initialElection,
      ConsistencyRiskTracker riskTracker,
      AcknowledgedWriteEvidence writeEvidence,
      ReplicationReconciler replication,
      PromotionCandidates candidates,
      FormerWriterMonitor formerWriter,
      PromotionFactory promotionFactory,
      TruncatedTailRecovery tailRecovery,
      UnknownAckDetector unknownAcks) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.ownership = context.ownership();
    this.lossAcceptance = context.lossAcceptance();
    this.promotionState = promotionState;
    this.promotionFailures = context.promotionFailures();
    this.initialElection = initialElection;
    this.riskTracker = riskTracker;
    this.writeEvidence = writeEvidence;
    this.replication = replication;
    this.candidates = candidates;
    this.formerWriter = formerWriter;
    this.promotionFactory = promotionFactory;
    this.tailRecovery = tailRecovery;
    this.unknownAcks = unknownAcks;
  }

  /** Queues a promotion that the pool has requested. It starts when no other one is in progress. */
  void enqueue(PoolCommand.Promote request, PoolState poolBefore, StepContext step) {
    queue.add(request);
    // Journal why higher-priority candidates were skipped.
    for (PoolState.Server poolServer : poolBefore.byPriority()) {
      if (poolServer.address().equals(request.server())) {
        return;
      }
      if (poolServer.isCandidate() && poolBefore.behind().contains(poolServer.address())) {
        String reason =
            !localPool.localServer(poolServer).unwritableReason().isEmpty()
                ? "promoted instead of %s, which would be unable to accept writes"
                : candidates.isFasterSubstitute(
                        localPool.localServer(request.server()), localPool.localServer(poolServer))
                    ? "promoted instead of %s, which would take longer to apply its relay log"
                    : "promoted instead of %s, which is missing transactions";
        journal.append(
            step,
            JournalKind.POSITION,
            request.server(),
            "",
            reason.formatted(poolServer.address()));
      }
    }
  }

  /**
   * Starts the first queued promotion that the pool still wants, unless a promotion is in progress
   * or the candidate must first fetch transactions.
   */
  void startNextPromotion(StepContext step) {
    while (promotionState.currentPromotion() == null && !queue.isEmpty()) {
      PoolCommand.Promote request = queue.poll();
      if (!localPool.hasPendingCommand(request.server(), PoolState.Pending.PROMOTING)) {
        continueWaitingForCommits("", step);
        tailRecovery.reset();
        fetchingMissingWrites = false;
        awaitingAckCheck = false;
        continue;
      }
      LocalServerState server = localPool.localServer(request.server());
      lossAcceptance.onPromotionStarting(server, step);
      String missingReason = findMissingWritesReason(server, step.nowNanos());
      if (continueWaitingForCommits(missingReason, step)
          || (missingReason.isEmpty()
              && fetchingMissingWrites
              && server.replicationChanges.hasPendingCommand())) {
        fetchMissingWrites(server, step);
        queue.addFirst(request);
        return;
      }
      awaitingAckCheck = unknownAcks.isChecking();
      if (awaitingAckCheck) {
        queue.addFirst(request);
        return;
      }
      if (missingReason.isEmpty() && tailRecovery.delayPromotion(server, step)) {
        localPool.pollAll(QUICK_POLL_NANOS, step);
        queue.addFirst(request);
        return;
      }
      tailRecovery.reset();
      fetchingMissingWrites = false;
      boolean hasAllWrites = writeEvidence.hasAllAcknowledgedWrites(server);
      boolean wasLastWriter =
          hasAllWrites && ownership.isLastWriterSite() && localPool.isLastWriter(server.address);
      Promotion.Coverage coverage =
          wasLastWriter
              ? Promotion.Coverage.LAST_WRITER
              : hasAllWrites ? Promotion.Coverage.IN_SYNC : Promotion.Coverage.UNPROVEN;
      Promotion.Kind kind =
          promotionFailures.lastPromotionFailed()
              ? Promotion.Kind.RETRY
              : Promotion.Kind.FIRST_ATTEMPT;
      Promotion started =
          promotionFactory.create(server, request.reason(), kind, coverage, step.nowNanos());
      promotionState.startPromotion(started);
      formerWriter.onPromotionStarted(server, step.nowNanos());
      if (!missingReason.isEmpty()) {
        started.abort("it " + missingReason);
      } else {
        started.start(
            lossAcceptance.isLossAccepted(step.nowNanos())
                ? Optional.empty()
                : writeEvidence.requiredPosition(server),
            step);
      }
    }
  }

  /**
   * Returns why promoting the server could lose acknowledged commits, or an empty string if it
   * would not.
   */
  private String findMissingWritesReason(LocalServerState server, long nowNanos) {
    boolean firstActive = initialElection.firstActiveVerdict().isPresent();
    if (localPool.localServers().size() == 1 || firstActive) {
      return "";
    }
    if (lossAcceptance.isLossAccepted(
        nowNanos)) { // A forced takeover gives up lost data, not data that can still be fetched.
      for (LocalServerState other : localPool.localServers()) {
        if (other != server
            && other.polls.pollFailure() == null
            && other.polls.facts().isPresent()
            && server.polls.facts().isPresent()) {
          GtidSet applied =
              other
                  .polls
                  .requireFacts()
                  .executed()
                  .union(server.polls.requireFacts().executedOrReceived());
          String unapplied =
              other.polls.requireFacts().executedOrReceived().formatMissingFrom(applied);
          if (!unapplied.isEmpty()) {
            return ("is missing %s, which %s has received but not applied: repair that server"
                    + " (mpp status), or stop it to accept the loss")
                .formatted(unapplied, other.address);
          }
        }
      }
      LocalServerState writer =
          lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
      boolean awaitingEvidence =
          writer != null
              && writer.polls.pollFailure() == null
              && writeEvidence.isAwaitingEvidence(nowNanos);
      Optional<ServerAddress> donor = server.polls.facts().flatMap(writeEvidence::findDonor);
      String missingReason =
          DataLossPolicy.describeMissingWrites(writeEvidence.missingAcknowledgedWrites(server));
      return missingReason.isEmpty()
              || !topology.managesReplication()
              || !(awaitingEvidence || donor.isPresent())
          ? ""
          : missingReason
              + donor
                  .map(
                      address ->
                          ", which " + address + " has; to accept the loss, stop that server")
                  .orElse("");
    }
    String unreceived = describeUnreceivedWrites(server);
    if (!unreceived.isEmpty()
        || !topology.service().rpoZero()
        || lease.entry().inSyncSites().isEmpty()) {
      return unreceived;
    }
    WriteLoss loss = writeEvidence.missingAcknowledgedWrites(server);
    if (!(loss instanceof WriteLoss.None)) {
      return DataLossPolicy.describeMissingWrites(loss);
    }
    if (writeEvidence.needsSemiSyncReplicaStopped(server)) {
      return "may lack acknowledged commits: the semi-sync replica has not stopped its I/O thread";
    }
    return writeEvidence.isRelayLogIntact(server)
        ? ConsistencyRisk.describe(riskTracker.consistencyRisks(server))
        : "may be missing acknowledged commits: another server was the semi-sync replica";
  }

  /**
   * Returns a reason if the candidate has not received everything from a healthy former ACTIVE
   * server. Those writes are never given up, whatever the RPO.
   */
  private String describeUnreceivedWrites(LocalServerState candidate) {
    LocalServerState server = candidates.sendingServer();
    if (server == null || server == candidate) {
      return "";
    }
    if (!server.stop.isAnnounced()
        && server
            .polls
            .facts()
            .filter(facts -> !facts.vitals().activity().preparedXa().isEmpty())
            .isPresent()) {
      return "may miss the prepared XA transactions that %s can still commit"
          .formatted(server.address);
    }
    boolean receivedAll =
        server.writability.fencedAtNanos() != LeaseClock.NEVER
            && server.polls.wasPolledSince(server.writability.fencedAtNanos())
            && candidate
                .polls
                .facts()
                .filter(facts -> facts.hasReached(server.polls.requireFacts().executed()))
                .isPresent();
    return receivedAll ? "" : "has not received all transactions of " + server.address;
  }

  /**
   * Returns whether to keep waiting for missing commits, and polls all servers quickly meanwhile.
   * The wait ends after {@link AcknowledgedWriteEvidence#EVIDENCE_WAIT_NANOS}.
   *
   * @param missingReason empty if nothing is missing, which resets the wait
   */
  private boolean continueWaitingForCommits(String missingReason, StepContext step) {
    delayedSinceNanos =
        LeaseClock.trackTrueSince(!missingReason.isEmpty(), delayedSinceNanos, step.nowNanos());
    if (missingReason.isEmpty()
        || step.nowNanos() - delayedSinceNanos >= AcknowledgedWriteEvidence.EVIDENCE_WAIT_NANOS) {
      delayedSinceNanos = LeaseClock.NEVER;
      return false;
    }
    localPool.pollAll(QUICK_POLL_NANOS, step);
    return true;
  }

  /** Returns whether a queued promotion is waiting for or fetching transactions. */
  public boolean isWaitingForTransactions() {
    return delayedSinceNanos != LeaseClock.NEVER
        || fetchingMissingWrites
        || tailRecovery.isRunning()
        || awaitingAckCheck;
  }

  /** Points the server at a donor that has its missing acknowledged commits. */
  private void fetchMissingWrites(LocalServerState server, StepContext step) {
    ServerFacts facts = server.polls.facts().orElse(null);
    if (facts == null
        || fetchingMissingWrites
        || server.replicationChanges.hasPendingCommand()
        || !topology.managesReplication()
        || !(writeEvidence.missingAcknowledgedWrites(server) instanceof WriteLoss.Known loss)) {
      return;
    }
    ServerAddress donor = writeEvidence.findDonor(facts).orElse(null);
    if (donor != null && !(facts.hasSource(donor) && facts.isReplicating())) {
      fetchingMissingWrites = true;
      if (server.polls.isSemiSyncSourceEnabled()) {
        replication.disableSemiSyncSource(server, step);
      }
      String reason = "fetching " + loss.missing() + " before promotion";
      replication.changeSource(server, donor, SemiSyncAckMode.NEVER, 0, reason, step);
    }
  }

  /** Whether the next promotion waits for the semi-sync replica to stop its I/O thread. */
  public boolean awaitsSemiSyncReplicaStop() {
    LocalServerState candidate =
        queue.isEmpty() ? null : localPool.localServerOrNull(queue.getFirst().server());
    return candidate != null
        && (writeEvidence.needsSemiSyncReplicaStopped(candidate)
            || (topology.service().fastCrashDetection()
                && writeEvidence.willNeedSemiSyncReplicaStopped(candidate)));
  }
}
