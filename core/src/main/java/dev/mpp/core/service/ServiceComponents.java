package dev.mpp.core.service;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.RouterDirectory;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.GtidTracker;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.health.CrashDetector;
import dev.mpp.core.service.health.HoldDownController;
import dev.mpp.core.service.health.PollResultHandler;
import dev.mpp.core.service.lifecycle.PoolReloadValidator;
import dev.mpp.core.service.lifecycle.ProcessHandover;
import dev.mpp.core.service.lifecycle.UnmanageController;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.operator.FailoverPhaseReporter;
import dev.mpp.core.service.operator.ForcedTakeoverHandler;
import dev.mpp.core.service.operator.ServiceRequestHandler;
import dev.mpp.core.service.operator.ServiceViewBuilder;
import dev.mpp.core.service.promotion.AdoptionCoordinator;
import dev.mpp.core.service.promotion.DeadManLockRenewer;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.promotion.PromotionCoordinator;
import dev.mpp.core.service.promotion.PromotionFactory;
import dev.mpp.core.service.promotion.PromotionQueue;
import dev.mpp.core.service.promotion.PromotionRiskRecorder;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.promotion.TruncatedTailRecovery;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.role.RoleDecider;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.switchover.LocalSwitchoverController;
import dev.mpp.core.service.switchover.SwitchoverController;
import dev.mpp.core.service.switchover.TrafficDrain;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Creates the components of one service in dependency order. Each component receives only
 * components that were created before it.
 *
 * <p>Only {@link ServiceController} holds this object; it is never passed to a component. See ADR
 * 45.
 */
final class ServiceComponents {
  final ServiceTopology topology;
  final LeaseClock lease;
  final PersistentServerStates persistentStates;
  final ServiceOwnership ownership;
  final ServiceJournal journal;
  final LocalPoolState localPool;
  final ServerDirectory directory;
  final PromotionState promotionState;
  final SiteIsolation isolation;
  final SplitBrainTracker splitBrain;
  final PairPeerTracker pairPeer;
  final InSyncSetState inSyncSet;
  final GtidTracker gtidTracker;
  final LossReporter lossReporter;
  final StrictSemiSync strictMode;
  final InSyncSetController inSyncController;
  final ReplicationReconciler replication;
  final SingleSiteContinuity continuity;
  final PromotionCandidates candidates;
  final EligibilityRule eligibility;
  final PromotionGate promotionGate;
  final PromotionQueue promotionQueue;
  final PoolDriver poolDriver;
  final PromotionCoordinator promotionCoordinator;
  final DeadManLockRenewer deadManLocks;
  final AdoptionCoordinator adoptionCoordinator;
  final FencingCoordinator fencing;
  final HoldDownController holdDown;
  final PollResultHandler pollHandler;
  final CrashDetector crashDetector;
  final RoleDecider roleDecider;
  final TrafficDrain trafficDrain;
  final LocalSwitchoverController localSwitchover;
  final SwitchoverController switchoverController;
  final ServiceViewBuilder viewBuilder;
  final ForcedTakeoverHandler forcedTakeover;
  final ServiceRequestHandler operatorCommands;
  final UnmanageController unmanageController;
  final ProcessHandover processHandover;
  final PoolReloadValidator reloadValidator;

  ServiceComponents(
      SiteSettings config,
      SiteSettings.Service service,
      PoolState restored,
      LeaseClock lease,
      CommandIds commandIds,
      SiteMaintenanceRegistry siteMaintenance,
      PersistentServerStates persistentStates,
      LongFunction<List<PromotionBlocker>> siteBlockers,
      RouterDirectory routers) {
    this.lease = lease;
    this.persistentStates = persistentStates;
    topology = new ServiceTopology(config, service);
    ownership = new ServiceOwnership(topology, lease, siteMaintenance);
    journal = new ServiceJournal(topology, lease);
    localPool = new LocalPoolState(topology, lease, persistentStates.overrides, restored);
    directory = new ServerDirectory(topology, localPool);
    var lossAcceptance = new LossAcceptance(topology, ownership, journal);
    promotionState = new PromotionState();
    var promotionFailures = new PromotionFailures(topology, lease);

    isolation = new SiteIsolation(config.localSite(), lease);
    splitBrain = new SplitBrainTracker(persistentStates);
    pairPeer = new PairPeerTracker(topology, lease, journal, localPool, splitBrain);

    inSyncSet = new InSyncSetState(lease);
    var initialElection =
        new InitialActiveElection(topology, lease, ownership, localPool, directory, lossAcceptance);
    gtidTracker =
        new GtidTracker(
            topology,
            lease,
            persistentStates,
            ownership,
            journal,
            localPool,
            directory,
            pairPeer,
            inSyncSet,
            initialElection);
    var lossPolicy = new DataLossPolicy(topology, lease, gtidTracker);
    lossReporter = new LossReporter(topology, lease, ownership, journal, localPool, directory);

    var replicaSelector =
        new SemiSyncReplicaSelector(
            topology, lease, commandIds, siteMaintenance, ownership, directory, gtidTracker);
    strictMode =
        new StrictSemiSync(
            topology, lease, commandIds, ownership, journal, localPool, directory, gtidTracker);
    inSyncController =
        new InSyncSetController(
            topology,
            lease,
            commandIds,
            ownership,
            journal,
            localPool,
            directory,
            promotionState,
            inSyncSet,
            gtidTracker,
            replicaSelector,
            strictMode);
    replication =
        new ReplicationReconciler(
            topology,
            lease,
            commandIds,
            persistentStates,
            ownership,
            journal,
            localPool,
            promotionState,
            gtidTracker,
            replicaSelector);

    continuity =
        new SingleSiteContinuity(
            topology,
            lease,
            commandIds,
            ownership,
            journal,
            localPool,
            promotionState,
            replicaSelector,
            strictMode,
            replication,
            restored.stickyActive());
    candidates =
        new PromotionCandidates(
            topology, lease, localPool, initialElection, gtidTracker, lossPolicy, continuity);
    eligibility =
        new EligibilityRule(
            topology,
            lease,
            ownership,
            localPool,
            lossAcceptance,
            promotionFailures,
            pairPeer,
            initialElection,
            gtidTracker,
            lossPolicy,
            candidates,
            siteBlockers);
    promotionGate = new PromotionGate(topology, localPool, candidates, eligibility);

    var promotionFactory =
        new PromotionFactory(
            topology, lease, commandIds, localPool, replicaSelector, strictMode, inSyncController);
    var tailRecovery =
        new TruncatedTailRecovery(
            topology,
            lease,
            ownership,
            journal,
            localPool,
            directory,
            lossAcceptance,
            gtidTracker,
            replication);
    promotionQueue =
        new PromotionQueue(
            topology,
            lease,
            journal,
            localPool,
            lossAcceptance,
            promotionState,
            promotionFailures,
            initialElection,
            gtidTracker,
            replication,
            candidates,
            promotionFactory,
            tailRecovery);
    poolDriver =
        new PoolDriver(journal, localPool, initialElection, strictMode, candidates, promotionQueue);
    var riskRecorder =
        new PromotionRiskRecorder(
            topology, lease, journal, lossAcceptance, gtidTracker, lossReporter);
    promotionCoordinator =
        new PromotionCoordinator(
            topology,
            lease,
            commandIds,
            persistentStates,
            ownership,
            journal,
            localPool,
            directory,
            lossAcceptance,
            promotionState,
            promotionFailures,
            initialElection,
            gtidTracker,
            lossPolicy,
            strictMode,
            inSyncController,
            continuity,
            promotionQueue,
            poolDriver,
            riskRecorder);
    deadManLocks =
        new DeadManLockRenewer(topology, lease, ownership, localPool, promotionState, strictMode);
    adoptionCoordinator =
        new AdoptionCoordinator(
            topology,
            lease,
            ownership,
            journal,
            localPool,
            promotionState,
            promotionFailures,
            initialElection,
            strictMode,
            replication,
            continuity,
            promotionFactory,
            poolDriver,
            promotionCoordinator,
            deadManLocks);

    fencing =
        new FencingCoordinator(
            topology,
            lease,
            commandIds,
            persistentStates,
            ownership,
            journal,
            localPool,
            directory,
            promotionState,
            strictMode,
            eligibility,
            promotionGate,
            promotionQueue,
            poolDriver,
            promotionCoordinator);
    holdDown = new HoldDownController(topology, lease, journal, localPool, gtidTracker, poolDriver);
    pollHandler =
        new PollResultHandler(
            topology,
            lease,
            persistentStates,
            ownership,
            journal,
            localPool,
            directory,
            pairPeer,
            gtidTracker,
            replicaSelector,
            strictMode,
            continuity,
            candidates,
            poolDriver,
            fencing);
    crashDetector =
        new CrashDetector(topology, lease, journal, localPool, directory, inSyncController);
    roleDecider =
        new RoleDecider(
            topology,
            lease,
            ownership,
            journal,
            localPool,
            directory,
            promotionState,
            promotionFailures,
            isolation,
            pairPeer,
            inSyncSet,
            initialElection,
            lossReporter,
            continuity,
            candidates,
            eligibility,
            promotionGate,
            fencing);
    trafficDrain =
        new TrafficDrain(
            topology, lease, commandIds, routers, ownership, journal, localPool, strictMode);
    localSwitchover =
        new LocalSwitchoverController(
            topology, lease, ownership, journal, localPool, candidates, poolDriver, trafficDrain);
    switchoverController =
        new SwitchoverController(
            topology,
            lease,
            siteMaintenance,
            ownership,
            journal,
            localPool,
            directory,
            promotionState,
            isolation,
            replicaSelector,
            replication,
            candidates,
            promotionGate,
            fencing,
            trafficDrain);
    viewBuilder =
        new ServiceViewBuilder(
            new FailoverPhaseReporter(lease, ownership, localPool, promotionState, trafficDrain),
            topology,
            lease,
            persistentStates.overrides,
            ownership,
            localPool,
            isolation,
            splitBrain,
            pairPeer,
            gtidTracker,
            lossReporter,
            replicaSelector,
            strictMode,
            continuity,
            candidates,
            eligibility,
            switchoverController);
    forcedTakeover =
        new ForcedTakeoverHandler(
            topology,
            lease,
            ownership,
            journal,
            localPool,
            directory,
            lossAcceptance,
            pairPeer,
            gtidTracker,
            candidates,
            eligibility,
            poolDriver);
    operatorCommands =
        new ServiceRequestHandler(
            topology,
            persistentStates,
            persistentStates.overrides,
            localSwitchover,
            journal,
            localPool,
            isolation,
            gtidTracker,
            lossPolicy,
            strictMode,
            continuity,
            poolDriver,
            holdDown,
            forcedTakeover);

    unmanageController =
        new UnmanageController(
            topology, lease, commandIds, ownership, journal, localPool, promotionState);
    processHandover =
        new ProcessHandover(
            topology,
            lease,
            commandIds,
            persistentStates,
            ownership,
            journal,
            localPool,
            promotionState,
            pairPeer,
            gtidTracker,
            inSyncController,
            continuity,
            promotionGate,
            promotionQueue,
            promotionCoordinator,
            deadManLocks,
            fencing,
            operatorCommands);
    reloadValidator =
        new PoolReloadValidator(topology, lease, ownership, localPool, promotionState, continuity);
  }
}
