package dev.mpp.core.service.operator;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.continuity.FormerWriterMonitor;
import dev.mpp.core.service.continuity.TakeoverHazard;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code mpp takeover --force}. It refuses a takeover that is unnecessary or impossible,
 * and withdraws the operator's acceptance of data loss when the situation changes. Event-loop
 * thread only.
 */
public final class ForcedTakeoverHandler {

  /** How long a forced takeover stays in effect, which must cover the claim. */
  private static final long LOSS_ACCEPTANCE_NANOS = 60_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final PairPeerTracker pairPeer;
  private final WriterContinuity continuity;
  private final FormerWriterMonitor formerWriter;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final DataAtRiskEstimator lossEstimator;
  private final PromotionCandidates candidates;
  private final EligibilityRule eligibilityRule;
  private final PoolDriver poolDriver;

  /**
   * The sites that were unreachable when the takeover was forced. The operator gave up only their
   * data.
   */
  private Set<SiteId> abandonedSites = Set.of();

  public ForcedTakeoverHandler(
      ServiceContext context,
      PairPeerTracker pairPeer,
      WriterContinuity continuity,
      FormerWriterMonitor formerWriter,
      AcknowledgedWriteEvidence writeEvidence,
      DataAtRiskEstimator lossEstimator,
      PromotionCandidates candidates,
      EligibilityRule eligibilityRule,
      PoolDriver poolDriver) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.pairPeer = pairPeer;
    this.continuity = continuity;
    this.formerWriter = formerWriter;
    this.writeEvidence = writeEvidence;
    this.lossEstimator = lossEstimator;
    this.candidates = candidates;
    this.eligibilityRule = eligibilityRule;
    this.poolDriver = poolDriver;
  }

  /**
   * Accepts data loss for one minute so that this site can claim the lease, or refuses the command.
   * A dry run only returns the reply.
   */
  List<OperatorResult> handleForcedTakeover(
      SiteEvent.OperatorTakeover command, boolean dryRun, StepContext step) {
    long previousDeadlineNanos = lossAcceptance.lossAcceptedUntilNanos();
    Set<SiteId> previousAbandoned = abandonedSites;
    OperatorResult claim = tryAcceptLoss(step);
    List<OperatorResult> results =
        formerWriter
            .findTakeoverHazard(step)
            .filter(_ -> claim.isAccepted())
            .map(hazard -> weighHazard(hazard, claim, command.refusesAssumptions(), step))
            .orElse(List.of(claim));
    OperatorResult result = results.getFirst();
    if (dryRun || !result.isAccepted()) {
      lossAcceptance.acceptUntil(previousDeadlineNanos);
      abandonedSites = previousAbandoned;
    }
    List<OperatorResult> unused =
        journal.journalCommand(
            LossAcceptance.FORCE_COMMAND,
            topology.name(),
            command.requestedBy(),
            command.reason(),
            results,
            dryRun,
            step);
    if (dryRun) {
      poolDriver.evaluateFirstActive(step);
    } else if (result.isAccepted()) {
      lossAcceptance.onMakingWritable(candidates.findContinuingWriter().orElse(null));
      formerWriter.onTakeoverForced(step);
      if (pairPeer.isUnreachable()) {
        step.emit(
            new SiteCommand.ForceTakeover(
                topology.name(), command.requestedBy(), command.reason()));
      }
    }
    return results;
  }

  /** Explains what the takeover does about a writer that no node can stop, or refuses it. */
  private List<OperatorResult> weighHazard(
      TakeoverHazard hazard, OperatorResult claim, boolean refusesAssumptions, StepContext step) {
    return switch (hazard.activity()) {
      case FENCEABLE ->
          List.of(
              claim,
              OperatorResult.started(
                  "%s is still running, so MPP promotes a server only after it has fenced %1$s"
                      .formatted(hazard.writer())));
      case UNSTOPPABLE ->
          List.of(
              OperatorResult.refused(
                  ("%s is still writing in failsafe mode. MPP can neither log in to fence it nor"
                          + " stop the ACKs of %s, so a takeover would cause split brain")
                      .formatted(hazard.writer(), hazard.replica()),
                  "power off one of the two servers, or restore its MPP node, and repeat this"
                      + " command"));
      case SILENT ->
          refusesAssumptions
              ? List.of(
                  OperatorResult.refused(
                      "%s and its replica %s are now both unreachable, and may still be writing"
                          .formatted(hazard.writer(), hazard.replica()),
                      "repeat this command to see what you must confirm"))
              : describeSilentWriter(hazard, claim, step);
    };
  }

  private List<OperatorResult> describeSilentWriter(
      TakeoverHazard hazard, OperatorResult claim, StepContext step) {
    List<OperatorResult> results = new ArrayList<>(List.of(claim));
    LocalServerState candidate = candidates.bestCandidate();
    if (candidate != null) {
      DataAtRisk risk = lossEstimator.dataAtRisk(candidate, step.nowNanos());
      results.add(
          OperatorResult.started(
              "this loss is a minimum: %s whatever %s has committed since it was last seen"
                  .formatted(
                      risk.missing().isEmpty()
                          ? "the takeover loses"
                          : "the takeover loses at least "
                              + risk.missing().describeCount()
                              + ", and",
                      hazard.writer())));
    }
    results.add(
        OperatorResult.started(
            ("silence proves nothing: behind a partition, %s keeps accepting writes in failsafe"
                    + " mode for as long as %s acknowledges them")
                .formatted(hazard.writer(), hazard.replica())));
    results.add(
        new OperatorResult.Assumption(
            "%s or %s is powered off and stays off".formatted(hazard.writer(), hazard.replica())));
    return results;
  }

  /**
   * Ends the loss acceptance when the takeover has completed or its premise has changed. The
   * operator gave up a lost site's data, not data that has returned or that another site
   * acknowledges later.
   */
  public void expireForcedTakeover(StepContext step) {
    if (!lossAcceptance.isLossAccepted(step.nowNanos())) {
      return;
    }
    if (lease.holdsLease(step.nowNanos())) {
      if (lease.entry().serving()) {
        lossAcceptance.revoke();
      }
      return;
    }
    SiteId changedSite =
        topology
            .otherSites()
            .filter(site -> hasReachabilityChanged(site, step))
            .findFirst()
            .orElse(null);
    if (changedSite != null) {
      String message =
          ("%s is %s, and %s does not hold the role. If the data that only its servers"
                  + " had is permanently lost, repeat the command")
              .formatted(
                  changedSite,
                  isUnreachable(changedSite, step) ? "now unreachable" : "reachable again",
                  topology.localSite());
      lossAcceptance.endLossAcceptance(message, step);
    } else if (ownership.isHeldByOtherSite()
        && !pairPeer.isUnreachable()
        && !lease.isClaimable(step.nowNanos())) {
      lossAcceptance.revoke();
    }
  }

  /**
   * Starts the loss acceptance and returns whether the site can then take over. The caller undoes
   * the acceptance after a refusal or dry run.
   */
  private OperatorResult tryAcceptLoss(StepContext step) {
    lossAcceptance.revoke(); // An earlier forced takeover must not influence the checks.
    OperatorResult earlyResult = findTakeoverRefusal(step);
    if (earlyResult != null) {
      return earlyResult;
    }
    abandonedSites =
        topology.otherSites().filter(site -> isUnreachable(site, step)).collect(Collectors.toSet());
    lossAcceptance.acceptUntil(step.nowNanos() + LOSS_ACCEPTANCE_NANOS);
    poolDriver.evaluateFirstActive(step);
    Eligibility eligibility = eligibilityRule.evaluateForClaim(step.nowNanos());
    if (!eligibility.eligible()) {
      boolean anyFailed =
          lease.entry().paused().isEmpty()
              && localPool.pool().servers().stream().anyMatch(server -> server.state().isFailed());
      return OperatorResult.refused(
          "%s cannot become ACTIVE: %s".formatted(topology.localSite(), eligibility.reason()),
          anyFailed
              ? Remedy.of(
                  "to continue with the data of a failed server, run mpp recover for it, then repeat this command")
              : Remedy.of(
                  "for the next steps, run",
                  MppCommand.blockers(topology.name(), topology.localSite())));
    }
    LocalServerState candidate = candidates.bestCandidate();
    String risk =
        candidate == null
            ? "unknown"
            : describeRisk(lossEstimator.dataAtRisk(candidate, step.nowNanos()));
    String missingWrites =
        candidate == null
            ? ""
            : DataLossPolicy.describeMissingWrites(
                writeEvidence.missingAcknowledgedWrites(candidate));
    if (!missingWrites.isEmpty()
        && !lease.entry().lastActiveSite().equals(Optional.of(topology.localSite()))) {
      risk += "; compared with a server promoted here since then, it " + missingWrites;
    }
    String missingRows =
        candidate == null ? "" : candidate.polls.requireFacts().integrity().missingRowCauses();
    if (!missingRows.isEmpty()) {
      risk = "rows that GTID positions do not show (" + missingRows + "); transactions: " + risk;
    }
    // The unreachable peer cannot agree to a resume, so the takeover ends the pause.
    Optional<String> pause =
        lease
            .entry()
            .paused()
            .map(
                paused ->
                    ", and cancels the pause set by "
                        + paused.requestedBy()
                        + " ("
                        + paused.reason()
                        + ")");
    String qualifier = pairPeer.isUnreachable() ? " without the other site" + pause.orElse("") : "";
    return OperatorResult.started(
        "%s claims %s%s; at risk: %s"
            .formatted(topology.localSite(), topology.name(), qualifier, risk));
  }

  /** A takeover is forced because commits may be missing, so "none known" would mislead. */
  private static String describeRisk(DataAtRisk risk) {
    return risk.writeLoss() instanceof WriteLoss.Unknown(String reason)
        ? "unknown: " + reason
        : risk.describe();
  }

  /** Returns why forcing a takeover would have no effect, or null if it may. */
  private @Nullable OperatorResult findTakeoverRefusal(StepContext step) {
    LeaseEntry entry = lease.entry();
    if (lease.holdsLease(step.nowNanos())) {
      return OperatorResult.refused(topology.localSite() + " already holds the role", "");
    }
    if (entry.settings().hasMode(ManagementState.Mode.RELEASING)
        && !entry.lastActiveSite().equals(Optional.of(topology.localSite()))) {
      return OperatorResult.refused(
          entry.service() + " is being released and cannot be taken over",
          ServiceViewBuilder.stuckReleaseRemedy(entry, pairPeer.isUnreachable()));
    }
    if (!pairPeer.isUnreachable()) {
      return findRefusalWithReachablePeers(step);
    }
    return pairPeer.pair().filter(pair -> !pair.everSynced()).isPresent()
        ? OperatorResult.refused(
            "this site's lease store is new and has never synchronized with the other"
                + " site, so the last epoch is unknown",
            "bring the other site back; if it is permanently lost, remove it from"
                + " mpp.yml and bootstrap a new lease store (docs/runbooks/permanent-quorum-loss.md)")
        : null;
  }

  /**
   * Returns why forcing a takeover is unnecessary or impossible when no pair peer is unreachable,
   * or null if it may help.
   */
  private @Nullable OperatorResult findRefusalWithReachablePeers(StepContext step) {
    long nowNanos = step.nowNanos();
    if (pairPeer.claimBlocker().isPresent()) {
      return OperatorResult.refused(pairPeer.claimBlocker().get());
    }
    if (pairPeer.pair().filter(pair -> !pair.peerAcknowledging()).isPresent()) {
      return OperatorResult.refused(
          "the other site is running but does not answer lease requests: it may hold the role",
          "restore connectivity to its lease store port (mpp list site); to abandon"
              + " that site permanently, stop its MPP node");
    }
    if (!lease.isClaimable(nowNanos)) {
      SiteId localSite = topology.localSite();
      SiteId holder = lease.entry().holder().orElse(null);
      if (holder == null) {
        return OperatorResult.refused(
            localSite + " has not caught up with the lease store since it started",
            "retry in a few seconds");
      }
      if (ownership.isPaused()) {
        return OperatorResult.refused(
            holder + " holds the lease and keeps it while the service is paused",
            FaultCode.SERVICE_PAUSED.remedyFor(topology.name()));
      }
      return OperatorResult.refused(
          holder + " holds the lease",
          holder.equals(localSite) || isUnreachable(holder, step)
              ? Remedy.of("retry in a few seconds, when its lease has expired")
              : Remedy.of(
                  "to move the role:", mpp("switchover", topology.name(), "--to", localSite)));
    }
    if (!ownership.hasEverHadActive()) {
      return null;
    }
    if (continuity.postponesClaim(nowNanos)
        && eligibilityRule.evaluateForClaim(nowNanos).eligible()) {
      return null; // The command only ends the wait.
    }
    if (eligibilityRule.evaluateForClaim(nowNanos).eligible()) {
      return OperatorResult.refused(
          topology.localSite() + " will take over automatically: there is nothing to force",
          "follow the progress with mpp watch");
    }
    RelayLogId inSyncRelayLog = lease.entry().relayLog();
    Predicate<ServerObservation> hasAllWrites =
        server ->
            !server.site().equals(topology.localSite())
                && server.isReachable()
                && server.isPotentialSuccessor()
                && server.requireFacts().integrity().relayLog().isContinuationOf(inSyncRelayLog)
                && server.requireFacts().integrity().risks().isEmpty();
    ServerObservation completeServer =
        topology.service().rpoZero()
            ? directory.findObservation(hasAllWrites, step).orElse(null)
            : null;
    if (completeServer != null) {
      return OperatorResult.refused(
          completeServer
              + " is reachable and has every acknowledged commit, so no data needs to be lost",
          Remedy.of(MppCommand.blockers(topology.name(), completeServer.site()))
              .then("if the problem cannot be fixed, stop that server and repeat this command"));
    }
    return topology.service().rpoZero() || topology.service().rpoBound().isPresent()
        ? null
        : OperatorResult.refused(
            "with rpo: availability, data loss never blocks a failover: there is nothing to force",
            Remedy.of("to see what blocks this site:", MppCommand.blockers(topology.name())));
  }

  /**
   * Returns whether an abandoned site is back, or a pair's previously reachable peer has stopped
   * acknowledging and may continue alone.
   */
  private boolean hasReachabilityChanged(SiteId site, StepContext step) {
    return abandonedSites.contains(site)
        ? !isUnreachable(site, step)
        : pairPeer.pair().filter(pair -> !pair.peerAcknowledging()).isPresent();
  }

  private boolean isUnreachable(SiteId site, StepContext step) {
    return pairPeer.pair().isPresent()
        ? pairPeer.isUnreachable()
        : step.reachablePeer(site).isEmpty();
  }
}
