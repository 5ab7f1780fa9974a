package dev.mpp.core.service.promotion;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.GtidReuseDetector;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.UnloggedWriteInspector;
import dev.mpp.core.service.consistency.UnloggedWriteRule;
import dev.mpp.core.service.continuity.FormerWriterMonitor;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.fencing.FenceListener;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.writability.Writability;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Drives the current {@link Promotion} to its end. It checks again before each stage that the
 * promotion is safe, marks the server ACTIVE on success, and fences the server on failure.
 *
 * <p>{@link PromotionQueue} starts promotions one at a time. {@link AdoptionCoordinator} handles
 * servers that are already writable, and {@link DeadManLockRenewer} renews the dead-man lock.
 * Event-loop thread only.
 */
public final class PromotionCoordinator implements FenceListener {

  /** How many times the permit's wait a promotion may spend without evidence before it fails. */
  private static final int PERMIT_WAITS_BEFORE_FAILURE = 2;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final PromotionState promotionState;
  private final PromotionFailures promotionFailures;
  private final InitialActiveElection initialElection;
  private final ConsistencyRiskTracker riskTracker;
  private final DataLossPolicy lossPolicy;
  private final StrictSemiSync strictMode;
  private final InSyncSetController inSyncController;
  private final SingleSiteContinuity singleSite;
  private final WriterDiscovery discovery;
  private final FormerWriterMonitor formerWriter;
  private final UnloggedWriteInspector unloggedWrites;
  private final GtidReuseDetector gtidReuse;
  private final GiveBackController giveBack;
  private final PromotionQueue promotionQueue;
  private final PoolDriver poolDriver;
  private final PromotionRiskRecorder riskRecorder;

  /** Until then, another instance of this site may still complete a promotion that it started. */
  private long deferredUntilNanos = LeaseClock.NEVER;

  /** The last failed promotion, until {@link #restoreInSyncSet} has handled it. */
  private @Nullable Promotion failedPromotion;

  /** Whether the last assessment found a replica that keeps the former writer writable. */
  private boolean replicaMustStop;

  public PromotionCoordinator(
      ServiceContext context,
      PromotionState promotionState,
      InitialActiveElection initialElection,
      ConsistencyRiskTracker riskTracker,
      DataLossPolicy lossPolicy,
      StrictSemiSync strictMode,
      InSyncSetController inSyncController,
      SingleSiteContinuity singleSite,
      WriterDiscovery discovery,
      FormerWriterMonitor formerWriter,
      UnloggedWriteInspector unloggedWrites,
      GtidReuseDetector gtidReuse,
      GiveBackController giveBack,
      PromotionQueue promotionQueue,
      PoolDriver poolDriver,
      PromotionRiskRecorder riskRecorder) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.promotionState = promotionState;
    this.promotionFailures = context.promotionFailures();
    this.initialElection = initialElection;
    this.riskTracker = riskTracker;
    this.lossPolicy = lossPolicy;
    this.strictMode = strictMode;
    this.inSyncController = inSyncController;
    this.singleSite = singleSite;
    this.discovery = discovery;
    this.formerWriter = formerWriter;
    this.unloggedWrites = unloggedWrites;
    this.gtidReuse = gtidReuse;
    this.giveBack = giveBack;
    this.promotionQueue = promotionQueue;
    this.poolDriver = poolDriver;
    this.riskRecorder = riskRecorder;
  }

  public void deferPromotionsUntil(long untilNanos) {
    deferredUntilNanos = untilNanos;
  }

  private void finishPromotion(StepContext step) {
    promotionState.endPromotion();
    promotionQueue.startNextPromotion(step);
  }

  /**
   * Starts or advances the current promotion, after checking again that it is safe. A failed
   * promotion's server is fenced.
   */
  public void advancePromotion(StepContext step) {
    promotionQueue.startNextPromotion(step);
    restoreInSyncSet(step);
    Promotion current = promotionState.currentPromotion();
    if (current == null || step.nowNanos() < deferredUntilNanos) {
      return;
    }
    LocalServerState server = current.server;
    if (!server.fence.isPending()
        && !server.fence.isHookRunning()
        && !discovery.isDiscovering()
        && !singleSite.blocksPromotionOf(current.address(), step.nowNanos())) {
      if (initialElection
          .firstActiveVerdict()
          .filter(verdict -> !verdict.promotable().contains(server.address))
          .isPresent()) {
        current.abort(
            "the first ACTIVE server must be known to have every transaction; see mpp ready --blockers "
                + topology.name());
      }
      // Check again: the site claimed the lease for its best server and with older polls.
      String risks = ConsistencyRisk.describe(lossPolicy.blockingRisks(server));
      if ((current.inSync || !topology.service().rpoZero())
          && !risks.isEmpty()
          && !lossAcceptance.isLossAccepted(step.nowNanos())) {
        current.abort("it " + risks);
      }
      if (ownership.isExcludedByPause(server.address)) {
        current.abortForPause();
      }
      giveBack.giveBackIfFaster(current, step);
      awaitFormerWriter(current, step);
      if (current.stage() == Promotion.Stage.FRESH && current.executed().isPresent()) {
        // Not earlier: until the replicas have left the in-sync set, one of them can take over.
        gtidReuse.beforePromotion(server, current.restart(), current.executed().get(), step);
      }
      current.advance(step);
      if (server.writability.isMakeWritableInFlight()) {
        // Whatever the command's result, the server may acknowledge commits from now on.
        server.writability.markPossiblyWritable();
        lossAcceptance.onMakingWritable(server);
        server.auditor.reset();
      }
    }
    if (current.stage() == Promotion.Stage.READ_ONLY) {
      strictMode.onPromotedReadOnly(server);
      completePromotion(current, server, step);
    } else if (current.stage() == Promotion.Stage.FAILED) {
      server.fence.request("promotion failed: " + current.failure(), step);
      server.fence.attemptIfDue(step, commandIds);
    }
  }

  /**
   * Lets the promotion record its server as the writer once the former writer can no longer accept
   * writes (R29). Fails the promotion if no end of those writes comes into sight, or if that writer
   * has unlogged writes (R37).
   */
  private void awaitFormerWriter(Promotion current, StepContext step) {
    if (current.stage() != Promotion.Stage.OTHERS) {
      return;
    }
    Writability writability = formerWriter.assess(step);
    replicaMustStop = writability.reason() == Writability.Reason.PERMIT_RENEWED;
    UnloggedWriteRule.Verdict verdict =
        unloggedWrites.assess(current.startedAtNanos, step.nowNanos());
    if (verdict == UnloggedWriteRule.Verdict.REFUSE) {
      current.abort("the former ACTIVE server accepted writes without its binary log");
      return;
    }
    switch (writability) {
      case Writability.Fenced _ -> {
        if (verdict == UnloggedWriteRule.Verdict.PROCEED) {
          current.onFormerWriterFenced();
        }
      }
      case Writability.WritableUntil _ -> {}
      case Writability.WritableIndefinitely _ -> {
        long limitNanos =
            PERMIT_WAITS_BEFORE_FAILURE * topology.config().timing().permitWaitNanos();
        if (step.nowNanos() - current.startedAtNanos > limitNanos
            && current.executed().isPresent()) {
          current.abort(formerWriter.describeUnstoppableWriter());
        }
      }
    }
  }

  /** Returns the replica whose I/O thread must stop before the promotion can continue. */
  public Optional<ServerObservation> findReplicaToStop(StepContext step) {
    Promotion current = promotionState.currentPromotion();
    return current != null && current.stage() == Promotion.Stage.OTHERS && replicaMustStop
        ? formerWriter.findReplicaToStop(step)
        : Optional.empty();
  }

  @Override
  public boolean acceptRemoteFenceResult(SiteEvent.FenceDone result) {
    Promotion current = promotionState.currentPromotion();
    if (current == null || !current.acceptRemoteFenceResult(result)) {
      return false;
    }
    formerWriter.onRemoteFenceDone(result);
    return true;
  }

  @Override
  public void onFenceEnded(LocalServerState server, String detail, StepContext step) {
    endPromotionAfterFence(server, step);
    if (localPool.hasPendingCommand(server.address, PoolState.Pending.FENCING)) {
      poolDriver.applyPoolEvent(new PoolEvent.Fenced(server.address, detail), step);
    }
  }

  /**
   * After a failed promotion has removed the last ACTIVE site from the in-sync set, lists that site
   * again instead of this one. A server there must have executed everything that the fenced local
   * server has (R20).
   */
  private void restoreInSyncSet(StepContext step) {
    Promotion current = failedPromotion;
    if (current == null
        || promotionState.currentPromotion() != null
        || !promotionFailures.mustRestoreInSyncSet(step.nowNanos())) {
      failedPromotion = null;
      return;
    }
    LocalServerState server = current.server;
    boolean polledSinceFence =
        server.writability.fencedAtNanos() != LeaseClock.NEVER
            && server.polls.wasPolledSince(server.writability.fencedAtNanos());
    if (!current.inSync
        || current.executed().isEmpty()
        || !localPool.isLastWriter(server.address)
        || (current.mayBeWritable() && !polledSinceFence)) {
      return;
    }
    GtidSet required =
        server
            .polls
            .requireFacts()
            .excludeHarmless(
                current.executed().get().union(server.polls.requireFacts().executed()));
    SiteId site = lease.entry().lastActiveSite().orElseThrow();
    if (directory
        .peerPool(site, step)
        .filter(pool -> pool.blockersFor(PromotionPurpose.GIVE_BACK).isEmpty())
        .isEmpty()) {
      return; // That site would not claim, and this site no longer could.
    }
    for (ServerObservation other : directory.observationsAt(site, step)) {
      if (other.isPotentialSuccessor()
          && other.isReachable()
          && other.requireFacts().executed().contains(required)
          && riskTracker.consistencyRisks(other).isEmpty()) {
        failedPromotion = null;
        String reason =
            server.address
                + " could not be promoted, and "
                + other.address()
                + " has all its transactions";
        journal.append(
            step,
            JournalKind.IN_SYNC,
            topology.localSite(),
            lease.entry().inSyncSites(),
            Set.of(site),
            reason);
        step.propose(
            origin ->
                new LeaseCommand.SetInSyncSites(
                    origin,
                    topology.name(),
                    current.epoch,
                    Set.of(site),
                    RelayLogId.UNKNOWN,
                    Optional.of(other.address())));
        return;
      }
    }
  }

  /**
   * Handles the result of applying the relay log, and records the data at risk once the log is
   * applied.
   */
  public void onPrepareDone(SiteEvent.PrepareDone result, StepContext step) {
    journalKilledClients(result.server(), result.killedClients(), step);
    Promotion current = promotionState.currentPromotion();
    if (current == null) {
      return;
    }
    boolean waitJournaled = !current.applierWork().isEmpty();
    if (current.onPrepareDone(result, step)) {
      current
          .executed()
          .ifPresent(executed -> formerWriter.onCandidatePrepared(executed, step.nowNanos()));
      riskRecorder.assessPreparedPromotion(current, step);

      if (!result.ok()) {
        String reason =
            "it was the last ACTIVE server and needs no transactions received since then: ";
        journal.append(
            step, JournalKind.PROMOTION, result.server(), "CONTINUING", reason + result.detail());
      }
    } else if (!waitJournaled && !current.applierWork().isEmpty()) {
      journal.append(
          step, JournalKind.PROMOTION, result.server(), "WAITING", "it " + current.applierWork());
    }
  }

  /**
   * Completes the promotion if its server became writable. A failure that is not retried, or a
   * result that is no longer wanted, fences the server.
   */
  public void onMakeWritableDone(SiteEvent.MakeWritableDone result, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(result.server());
    if (server == null) {
      return;
    }
    server.writability.endMakeWritable();
    strictMode.onWritableResult(result, step);
    journalKilledClients(result.server(), result.killedClients(), step);
    Promotion current = promotionState.currentPromotion();
    boolean retrying = current != null && current.onMakeWritableDone(result, step.nowNanos());
    if (server.fence.isPending()) {
      server.fence.restartAttempt(
          step); // The command may have overtaken the fence, so fence again.
    } else if (current != null && current.stage() == Promotion.Stage.DONE) {
      completePromotion(current, server, step);
    } else if (!retrying && !localPool.isActive(result.server())) {
      if (!result.ok() && current != null && current.server == server && current.hasTimedOut()) {
        server.health.recordPromotionTimeout(result.detail(), step.nowNanos());
      } else {
        server.health.recordPromotionFailure(
            result.ok()
                ? HealthCause.NONE
                : HealthCause.Kind.PROMOTION_FAILED.withDetail(result.detail()));
      }
      server.fence.request("making the server writable did not complete: " + result.detail(), step);
    }
  }

  private void completePromotion(Promotion current, LocalServerState server, StepContext step) {
    promotionFailures.clear();
    singleSite.resetReplicaList();
    riskRecorder.onPromoted(current, step);
    journal.append(
        step,
        JournalKind.PROMOTION,
        server.address,
        current.stage() == Promotion.Stage.READ_ONLY ? "READ-ONLY" : AppendJournal.WRITABLE,
        "%s (%.0f ms, executed %s, at risk: %s%s)"
            .formatted(
                current.reason,
                (step.nowNanos() - current.startedAtNanos) / 1e6,
                current.executed().map(GtidSet::abbreviate).orElse("unknown"),
                current
                    .risk()
                    .map(risk -> PromotionRiskRecorder.summary(current, risk))
                    .orElse("unknown"),
                current.hasPartner() ? "; the former ACTIVE server is now a replica" : ""));
    markActive(server, new PoolEvent.Promoted(server.address), step);
    finishPromotion(step);
    localPool.pollWithin(server.address, 0, step);
  }

  /**
   * Resets the state that concerned the previous ACTIVE server, and reports the promotion or
   * adoption to the pool.
   */
  void markActive(LocalServerState server, PoolEvent event, StepContext step) {
    server.markPromoted(step.nowNanos());
    inSyncController.resetForNewActiveServer();
    if (!ownership.hasEverHadActive()) {
      // Stored positions predate the release of the servers.
      persistentStates.clearActivePositions(Optional.empty(), step);
    }
    poolDriver.applyPoolEvent(event, step);
  }

  /**
   * Ends the server's promotion once it is fenced, if the promotion has failed or the pool no
   * longer wants it.
   */
  private void endPromotionAfterFence(LocalServerState server, StepContext step) {
    Promotion current = promotionState.currentPromotion();
    if (current == null || !current.address().equals(server.address)) {
      return;
    }
    if (current.stage() == Promotion.Stage.FAILED) {
      // The backoff makes this site release the lease, which a local server would still need.
      if (!current.givenBackTo().equals(Optional.of(topology.localSite()))) {
        promotionFailures.recordFailedPromotion(
            current.failure(), current.givenBackTo().isPresent(), step.nowNanos());
        failedPromotion = current;
      }
      if (current.givenBackTo().isEmpty()) {
        journal.append(step, JournalKind.PROMOTION, server.address, "FAILED", current.failure());
      }
      poolDriver.applyPoolEvent(
          new PoolEvent.PromotionFailed(server.address, current.failure()), step);
      finishPromotion(step);
    } else if (!localPool.hasPendingCommand(server.address, PoolState.Pending.PROMOTING)) {
      finishPromotion(step);
    }
  }

  /** Journals the readers or backups that were killed because their locks blocked the promotion. */
  private void journalKilledClients(ServerAddress address, String clients, StepContext step) {
    if (!clients.isEmpty()) {
      String reason = "their locks blocked the promotion: " + clients;
      journal.append(step, JournalKind.PROMOTION, address, "SESSIONS KILLED", reason);
    }
  }
}
