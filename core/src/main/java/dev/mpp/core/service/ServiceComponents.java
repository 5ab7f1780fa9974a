package dev.mpp.core.service;

import dev.mpp.core.event.RouterDirectory;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ActivePositionHistory;
import dev.mpp.core.service.consistency.ActivePositionTracker;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.GtidReuseDetector;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.consistency.OlderCopyDetector;
import dev.mpp.core.service.consistency.UnknownAckDetector;
import dev.mpp.core.service.consistency.UnloggedWriteInspector;
import dev.mpp.core.service.consistency.UnsentWriteDetector;
import dev.mpp.core.service.consistency.WritablePeriodTracker;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.failsafe.FailsafeController;
import dev.mpp.core.service.failsafe.FailsafeMonitor;
import dev.mpp.core.service.failsafe.FailsafeWriterSearch;
import dev.mpp.core.service.failsafe.HeartbeatRepair;
import dev.mpp.core.service.failsafe.PermitExpiryTracker;
import dev.mpp.core.service.failsafe.WriterOverlapDetector;
import dev.mpp.core.service.fencing.FencingCoordinator;
import dev.mpp.core.service.fencing.FormerWriterFencer;
import dev.mpp.core.service.health.CrashDetector;
import dev.mpp.core.service.health.HoldDownController;
import dev.mpp.core.service.health.PollResultHandler;
import dev.mpp.core.service.health.StallFailoverController;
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
import dev.mpp.core.service.operator.WriterObserver;
import dev.mpp.core.service.promotion.AdoptionCoordinator;
import dev.mpp.core.service.promotion.DeadManLockRenewer;
import dev.mpp.core.service.promotion.GiveBackController;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.promotion.PromotionCoordinator;
import dev.mpp.core.service.promotion.PromotionFactory;
import dev.mpp.core.service.promotion.PromotionQueue;
import dev.mpp.core.service.promotion.PromotionRiskRecorder;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.promotion.TruncatedTailRecovery;
import dev.mpp.core.service.promotion.WritePermissionController;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.role.RoleDecider;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.singlesite.SingleSiteWriterSearch;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.switchover.LocalSwitchoverController;
import dev.mpp.core.service.switchover.PlannedStopController;
import dev.mpp.core.service.switchover.SwitchoverController;
import dev.mpp.core.service.switchover.TrafficDrain;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Creates the components of one service in dependency order. Each component receives only the
 * {@link ServiceContext} and components that were created before it.
 *
 * <p>Only {@link ServiceController} holds this object; it is never passed to a component. See
 * docs/architecture.md.
 */
final class ServiceComponents {
  final PromotionState promotionState;
  final SiteIsolation isolation;
  final SplitBrainTracker splitBrain;
  final PairPeerTracker pairPeer;
  final InSyncSetState inSyncSet;
  final UnknownAckDetector unknownAcks;
  final ConsistencyRiskTracker riskTracker;
  final ActivePositionTracker positionTracker;
  final AcknowledgedWriteEvidence writeEvidence;
  final LossReporter lossReporter;
  final StrictSemiSync strictMode;
  final InSyncSetController inSyncController;
  final ReplicationReconciler replication;
  final FailsafeMonitor failsafe;
  final FailsafeController failsafeController;
  final PermitExpiryTracker permitExpiry;
  final WriterOverlapDetector writerOverlap;
  final HeartbeatRepair heartbeatRepair;
  final SingleSiteContinuity singleSite;
  final WriterDiscovery discovery;
  final PromotionCandidates candidates;
  final EligibilityRule eligibility;
  final PromotionGate promotionGate;
  final GiveBackController giveBack;
  final PromotionQueue promotionQueue;
  final PoolDriver poolDriver;
  final PromotionCoordinator promotionCoordinator;
  final DeadManLockRenewer deadManLocks;
  final AdoptionCoordinator adoptionCoordinator;
  final WritePermissionController writePermission;
  final FencingCoordinator fencing;
  final FormerWriterFencer formerWriterFencer;
  final UnloggedWriteInspector unloggedWrites;
  final GtidReuseDetector gtidReuse;
  final HoldDownController holdDown;
  final PollResultHandler pollHandler;
  final CrashDetector crashDetector;
  final StallFailoverController stallFailover;
  final RoleDecider roleDecider;
  final TrafficDrain trafficDrain;
  final LocalSwitchoverController localSwitchover;
  final SwitchoverController switchoverController;
  final PlannedStopController plannedStops;
  final ServiceViewBuilder viewBuilder;
  final WriterObserver writerObserver;
  final ForcedTakeoverHandler forcedTakeover;
  final ServiceRequestHandler operatorCommands;
  final UnmanageController unmanageController;
  final ProcessHandover processHandover;
  final PoolReloadValidator reloadValidator;

  ServiceComponents(
      ServiceContext context,
      PoolState restored,
      LongFunction<List<PromotionBlocker>> siteBlockers,
      RouterDirectory routers,
      SiteConditions site) {
    promotionState = new PromotionState();

    isolation = new SiteIsolation(context.topology().localSite(), context.lease(), site);
    splitBrain = new SplitBrainTracker(context.persistentStates());
    pairPeer = new PairPeerTracker(context, splitBrain);

    inSyncSet = new InSyncSetState(context.lease());
    unknownAcks = new UnknownAckDetector(context, inSyncSet);
    var initialElection = new InitialActiveElection(context);
    var positionHistory = new ActivePositionHistory();
    var writablePeriod = new WritablePeriodTracker(context.lease());
    var olderCopies = new OlderCopyDetector(context.persistentStates(), positionHistory);
    riskTracker = new ConsistencyRiskTracker(context, inSyncSet, olderCopies);
    var unsentWrites = new UnsentWriteDetector(context, positionHistory, riskTracker);
    positionTracker =
        new ActivePositionTracker(
            context, positionHistory, writablePeriod, olderCopies, unsentWrites);
    writeEvidence = new AcknowledgedWriteEvidence(context, pairPeer, inSyncSet, riskTracker);
    var lossEstimator =
        new DataAtRiskEstimator(
            context, pairPeer, initialElection, positionHistory, writablePeriod, olderCopies);
    var lossPolicy = new DataLossPolicy(context, riskTracker, writeEvidence, lossEstimator);
    lossReporter = new LossReporter(context);

    var replicaSelector = new SemiSyncReplicaSelector(context, riskTracker);
    strictMode = new StrictSemiSync(context, olderCopies);
    inSyncController =
        new InSyncSetController(
            context,
            promotionState,
            inSyncSet,
            riskTracker,
            writeEvidence,
            replicaSelector,
            strictMode);
    replication = new ReplicationReconciler(context, promotionState, replicaSelector);

    failsafe = new FailsafeMonitor(context, inSyncSet, site);
    failsafeController = new FailsafeController(context, inSyncSet, inSyncController, strictMode);
    permitExpiry = new PermitExpiryTracker(context);
    writerOverlap = new WriterOverlapDetector(context, splitBrain);
    heartbeatRepair = new HeartbeatRepair(context);
    singleSite =
        new SingleSiteContinuity(context, promotionState, replicaSelector, strictMode, replication);
    // A reload cannot change the number of sites.
    boolean isSingleSite = context.topology().isSingleSite();
    WriterContinuity continuity = isSingleSite ? singleSite : failsafe;
    discovery =
        new WriterDiscovery(
            context,
            isSingleSite
                ? new SingleSiteWriterSearch(context, restored.stickyActive())
                : new FailsafeWriterSearch(context, failsafe));
    candidates =
        new PromotionCandidates(
            context, initialElection, riskTracker, writeEvidence, lossPolicy, discovery);
    eligibility =
        new EligibilityRule(
            context,
            pairPeer,
            initialElection,
            writeEvidence,
            lossPolicy,
            candidates,
            siteBlockers);
    promotionGate = new PromotionGate(context, candidates, eligibility);

    var promotionFactory =
        new PromotionFactory(context, replicaSelector, strictMode, inSyncController);
    var tailRecovery = new TruncatedTailRecovery(context, riskTracker, replication);
    promotionQueue =
        new PromotionQueue(
            context,
            promotionState,
            initialElection,
            riskTracker,
            writeEvidence,
            replication,
            candidates,
            permitExpiry,
            promotionFactory,
            tailRecovery,
            unknownAcks);
    poolDriver = new PoolDriver(context, initialElection, strictMode, candidates, promotionQueue);
    var riskRecorder =
        new PromotionRiskRecorder(context, unsentWrites, lossEstimator, lossReporter);
    unloggedWrites = new UnloggedWriteInspector(context, unsentWrites);
    gtidReuse = new GtidReuseDetector(context, riskTracker);
    giveBack = new GiveBackController(context, promotionState, riskTracker, poolDriver);
    promotionCoordinator =
        new PromotionCoordinator(
            context,
            promotionState,
            initialElection,
            riskTracker,
            lossPolicy,
            strictMode,
            inSyncController,
            singleSite,
            discovery,
            permitExpiry,
            unloggedWrites,
            gtidReuse,
            giveBack,
            promotionQueue,
            poolDriver,
            riskRecorder);
    deadManLocks = new DeadManLockRenewer(context, promotionState, strictMode);
    adoptionCoordinator =
        new AdoptionCoordinator(
            context,
            promotionState,
            initialElection,
            strictMode,
            replication,
            singleSite,
            discovery,
            promotionFactory,
            poolDriver,
            promotionCoordinator,
            deadManLocks);

    writePermission =
        new WritePermissionController(
            context, promotionState, eligibility, promotionGate, promotionQueue, poolDriver);
    fencing =
        new FencingCoordinator(
            context, promotionState, strictMode, continuity, unknownAcks, promotionCoordinator);
    formerWriterFencer = new FormerWriterFencer(context, permitExpiry);
    holdDown = new HoldDownController(context, writeEvidence, lossEstimator, giveBack, poolDriver);
    stallFailover = new StallFailoverController(context, inSyncController, candidates, poolDriver);
    pollHandler =
        new PollResultHandler(
            context,
            pairPeer,
            riskTracker,
            replicaSelector,
            strictMode,
            discovery,
            candidates,
            poolDriver,
            fencing,
            stallFailover);
    crashDetector = new CrashDetector(context, inSyncController);
    roleDecider =
        new RoleDecider(
            context,
            promotionState,
            isolation,
            pairPeer,
            inSyncSet,
            unknownAcks,
            initialElection,
            lossReporter,
            discovery,
            failsafe,
            candidates,
            eligibility,
            promotionGate,
            fencing);
    trafficDrain = new TrafficDrain(context, routers, strictMode);
    localSwitchover = new LocalSwitchoverController(context, candidates, poolDriver, trafficDrain);
    switchoverController =
        new SwitchoverController(
            context,
            promotionState,
            isolation,
            replicaSelector,
            replication,
            candidates,
            promotionGate,
            fencing,
            trafficDrain);
    plannedStops =
        new PlannedStopController(context, poolDriver, localSwitchover, switchoverController);
    var phaseReporter = new FailoverPhaseReporter(context, promotionState, trafficDrain);
    viewBuilder =
        new ServiceViewBuilder(
            context,
            phaseReporter,
            isolation,
            splitBrain,
            pairPeer,
            lossEstimator,
            lossReporter,
            replicaSelector,
            strictMode,
            singleSite,
            failsafe,
            formerWriterFencer,
            candidates,
            eligibility,
            switchoverController);
    writerObserver =
        new WriterObserver(
            context,
            pairPeer,
            strictMode,
            inSyncController,
            continuity,
            switchoverController,
            localSwitchover);
    forcedTakeover =
        new ForcedTakeoverHandler(
            context,
            pairPeer,
            continuity,
            permitExpiry,
            writeEvidence,
            lossEstimator,
            candidates,
            eligibility,
            poolDriver);
    operatorCommands =
        new ServiceRequestHandler(
            context,
            lossReporter,
            localSwitchover,
            plannedStops,
            isolation,
            riskTracker,
            lossPolicy,
            strictMode,
            singleSite,
            poolDriver,
            holdDown,
            stallFailover,
            forcedTakeover);

    unmanageController = new UnmanageController(context, promotionState);
    processHandover =
        new ProcessHandover(
            context,
            promotionState,
            pairPeer,
            writeEvidence,
            inSyncController,
            continuity,
            discovery,
            promotionGate,
            promotionQueue,
            promotionCoordinator,
            deadManLocks,
            fencing,
            operatorCommands);
    reloadValidator = new PoolReloadValidator(context, promotionState, singleSite, discovery);
  }
}
