package dev.mpp.core.service.promotion;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;

/**
 * Makes an already writable server ACTIVE without interrupting its writes: a server that predates
 * MPP, or one that stayed writable while MPP was down. Event-loop thread only.
 */
public final class AdoptionCoordinator {

  private static final long READ_ONLY_RETRY_NANOS = 2_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionState promotionState;
  private final PromotionFailures promotionFailures;
  private final InitialActiveElection initialElection;
  private final StrictSemiSync strictMode;
  private final ReplicationReconciler replication;
  private final SingleSiteContinuity singleSite;
  private final WriterDiscovery discovery;
  private final PromotionFactory promotionFactory;
  private final PoolDriver poolDriver;
  private final PromotionCoordinator promotionCoordinator;
  private final DeadManLockRenewer deadManLocks;

  public AdoptionCoordinator(
      ServiceContext context,
      PromotionState promotionState,
      InitialActiveElection initialElection,
      StrictSemiSync strictMode,
      ReplicationReconciler replication,
      SingleSiteContinuity singleSite,
      WriterDiscovery discovery,
      PromotionFactory promotionFactory,
      PoolDriver poolDriver,
      PromotionCoordinator promotionCoordinator,
      DeadManLockRenewer deadManLocks) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.promotionState = promotionState;
    this.promotionFailures = context.promotionFailures();
    this.initialElection = initialElection;
    this.strictMode = strictMode;
    this.replication = replication;
    this.singleSite = singleSite;
    this.discovery = discovery;
    this.promotionFactory = promotionFactory;
    this.poolDriver = poolDriver;
    this.promotionCoordinator = promotionCoordinator;
    this.deadManLocks = deadManLocks;
  }

  /** Starts, advances or cancels the adoption of a writable server as the first ACTIVE server. */
  public void advanceAdoption(StepContext step) {
    if (promotionState.adoption() == null && initialElection.firstActiveVerdict().isEmpty()) {
      return; // The service has already had an ACTIVE server.
    }
    makeReplicasReadOnly(step);
    Promotion current = promotionState.adoption();
    Optional<LocalServerState> adoptable = initialElection.findAdoptableWriter();
    boolean allowed =
        lease.canActAsHolder(step.nowNanos())
            && localPool.poolHealth().ok()
            && !ownership.isReleasing();
    boolean stillValid =
        current != null
            && current.epoch == lease.entry().epoch()
            && (current.mayBeWritable()
                || adoptable
                    .filter(server -> promotionState.isAdopting(server.address))
                    .isPresent());
    if (current != null && !(allowed && stillValid)) {
      promotionState.endAdoption();
      if (current.mayBeWritable()) {
        step.emit(new SiteCommand.ReleaseDeadManLock(topology.name(), current.address()));
      }
      return;
    }
    if (current == null
        && allowed
        && !promotionFailures.isBackingOff(step.nowNanos())
        && !ownership.isPaused()) {
      adoptable
          // A poll can show the first server writable before its promotion gets the result.
          .filter(
              server ->
                  !promotionState.isPromoting(server.address)
                      && ensureStandby(server.address, step))
          .ifPresent(server -> startAdoption(server, step));
    }
    if (promotionState.adoption() != null) {
      promotionState.adoption().advance(step);
    }
  }

  private void startAdoption(LocalServerState server, StepContext step) {
    Promotion adoption = promotionFactory.createAdoption(server, step.nowNanos());
    adoption.startAdoption((result, later) -> onAdoptionResult(server, result, later));
    promotionState.startAdoption(adoption);
  }

  /**
   * Completes or fails the adoption. A repeated conflict over the dead-man lock pauses the service.
   */
  private void onAdoptionResult(
      LocalServerState server, SiteEvent.ChangeDone result, StepContext step) {
    promotionState.endAdoption();
    if (result.ok()) {
      String reason =
          "adopted as ACTIVE because it was already writable; from now on it fences"
              + " itself if it loses contact with MPP";
      journal.append(step, JournalKind.ADOPTION, result.server(), AppendJournal.WRITABLE, reason);
      server.writability.markPossiblyWritable();
      strictMode.onAdopted(step.nowNanos());
      promotionCoordinator.markActive(server, new PoolEvent.Adopted(result.server()), step);
    } else {
      journal.append(step, JournalKind.ADOPTION, result.server(), "FAILED", result.detail());
      // The first time, an abandoned session of this process may hold the lock.
      boolean previousLockConflict = promotionFailures.wasLockConflict();
      promotionFailures.recordFailedAdoption(result, step.nowNanos());
      step.emit(new SiteCommand.ReleaseDeadManLock(topology.name(), result.server()));
      if (previousLockConflict && promotionFailures.wasLockConflict()) {
        // Without the pause, this node would take the server at the other MPP's next restart or
        // switchover.
        String reason =
            "another MPP deployment manages "
                + result.server()
                + ": check whether this mpp.yml was copied from that deployment";
        step.propose(
            origin -> new LeaseCommand.Pause(origin, topology.name(), true, "MPP", reason));
      }
    }
    localPool.pollWithin(result.server(), 0, step);
  }

  /**
   * Makes writable replicas read-only before the first ACTIVE server is chosen, without
   * disconnecting their readers.
   */
  private void makeReplicasReadOnly(StepContext step) {
    for (LocalServerState server : initialElection.writableReplicas()) {
      // A MySQL promotion clears its two flags one after the other.
      boolean promotedOrActive =
          promotionState.isPromoting(server.address)
              || server.writability.isMakeWritableInFlight()
              || localPool.isActive(server.address);
      if (!promotedOrActive
          && !server.replicationChanges.hasPendingCommand()
          && step.nowNanos()
              >= server.replicationChanges.lastCommandAtNanos() + READ_ONLY_RETRY_NANOS) {
        String reason = "made a writable replica read-only";
        AppendJournal success =
            journal.journalEntry(JournalKind.SAFETY_CHECK, server.address, "", "", reason, "");
        long id =
            replication.beginReplicationCommand(
                server, "make a writable replica read-only", success, step);
        step.emit(new SiteCommand.SetReadOnly(topology.name(), server.address, id));
      }
    }
  }

  /**
   * Makes the server that stayed writable ACTIVE once this process holds the lease.
   *
   * @return whether it became ACTIVE in this call
   */
  public boolean resumeDiscoveredWriter(StepContext step) {
    LocalServerState server = discovery.discoveredWriter().orElse(null);
    if (server == null
        || !lease.canActAsHolder(step.nowNanos())
        || !localPool.poolHealth().ok()
        || !ensureStandby(server.address, step)) {
      return false;
    }
    poolDriver.applyPoolEvent(new PoolEvent.Adopted(server.address), step);
    if (!localPool.isActive(server.address)) {
      return false;
    }
    discovery.end();
    singleSite.onWriterResumed(server);
    deadManLocks.takeOverDeadManLock(server.address, step);
    localPool.pollWithin(server.address, 0, step);
    return true;
  }

  /**
   * Returns whether the writable server is a responding STANDBY. If it is marked failed, for
   * example because it rejected MPP while serving, its recovery is started.
   */
  private boolean ensureStandby(ServerAddress address, StepContext step) {
    PoolState.Server poolServer = localPool.pool().findServer(address).orElseThrow();
    if (poolServer.state().isFailed() && poolServer.respondedToLastPoll()) {
      String proof = "it is writable, and no other server is ACTIVE";
      poolDriver.applyPoolEvent(new PoolEvent.ProvenClean(address, proof), step);
      localPool.pollWithin(address, 0, step);
    }
    return poolServer.state() == ServerState.STANDBY && poolServer.respondedToLastPoll();
  }
}
