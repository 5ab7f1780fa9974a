package dev.mpp.core.service.health;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.health.StallFailoverRule.Decision;
import dev.mpp.core.service.health.StallFailoverRule.Situation;
import dev.mpp.core.service.health.StallFailoverRule.Successor;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Map;

/**
 * Fails an ACTIVE server that cannot commit when {@link StallFailoverRule} allows it, automatically
 * or for {@code mpp failover}. The usual fence and promotion follow. Event-loop thread only.
 */
public final class StallFailoverController {
  private final ServiceTopology topology;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetController inSyncController;
  private final PromotionCandidates candidates;
  private final PoolDriver poolDriver;

  /** The servers of all sites that were failed and stalled at the last update. */
  private List<ServerAddress> failedStalledServers = List.of();

  private long lastFailoverAtNanos = LeaseClock.NEVER;

  public StallFailoverController(
      ServiceContext context,
      InSyncSetController inSyncController,
      PromotionCandidates candidates,
      PoolDriver poolDriver) {
    this.topology = context.topology();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.inSyncController = inSyncController;
    this.candidates = candidates;
    this.poolDriver = poolDriver;
  }

  /** Fails the ACTIVE server if its disk hangs, or records why a stalled server keeps its role. */
  public void update(StepContext step) {
    trackHoldDown(step);
    LocalServerState active = localPool.activeServer();
    if (active == null || active.fence.isPending() || !currentProbe(active).isStalledOrFailed()) {
      return;
    }
    Decision decision = StallFailoverRule.decideAutomatically(assess(active, step));
    if (decision == Decision.FAIL_OVER) {
      failServer(active, step);
    } else if (!active.unknownReplicas.isSuspected()) {
      active.health.recordDiagnosis(HealthCause.Kind.COMMITS_STALLED.withDetail(decision.reason()));
    }
  }

  /** Handles {@code mpp failover}; a dry run changes nothing. */
  public OperatorResult requestFailover(boolean dryRun, StepContext step) {
    String takeover =
        "if data loss is acceptable, stop the server and, unless MPP then fails over, run mpp takeover %s --force at a standby site"
            .formatted(topology.name());
    String whyNot = "see mpp ready --blockers " + topology.name() + "; " + takeover;
    LocalServerState active = localPool.activeServer();
    if (active == null && ownership.isHeldByOtherSite()) {
      return OperatorResult.refused(
          topology.localSite() + " is not the ACTIVE site",
          "run this command at the ACTIVE site; if that site is down, " + whyNot);
    }
    if (active == null || active.fence.isPending()) {
      return OperatorResult.refused(
          "no server is serving, and MPP promotes a successor by itself as soon as that is safe",
          whyNot);
    }
    Situation situation = assess(active, step);
    Decision decision = StallFailoverRule.decideOnRequest(situation);
    if (decision != Decision.FAIL_OVER) {
      String remedy =
          switch (decision) {
            case NOT_STALLED -> "to move the role from a working server, use mpp switchover";
            case ACK_WAIT -> "repair the semi-sync replica (mpp status), then use mpp switchover";
            case PAUSED -> "mpp resume " + topology.name();
            case PINNED -> "mpp server unset " + active.address;
            case NOT_RPO_ZERO -> takeover;
            default -> whyNot;
          };
      return OperatorResult.refused(active.address + " stays ACTIVE: " + decision.reason(), remedy);
    }
    if (!dryRun) {
      failServer(active, step);
    }
    return OperatorResult.started(
        active.address
            + " is marked as failed, and a server with every acknowledged commit takes over"
            + (situation.successor() == Successor.READ_ONLY
                ? "; semi-sync-strict keeps that server read-only until it has a replica or you run mpp service allow-async"
                : ""));
  }

  /** Returns whether a local replica or another site is ready to replace the ACTIVE server. */
  boolean hasSuccessor(LocalServerState active, StepContext step) {
    LocalServerState best = candidates.bestCandidate();
    LocalServerState candidate = best != null ? best : candidates.heldDownCandidate();
    return (candidate != null
            && candidate != active
            && candidate.unwritableReason().isEmpty()
            && candidate.deadMan.isWorking()
            && BlockingFact.findIn(candidate.polls.requireFacts()).isEmpty())
        || topology
            .otherSites()
            .flatMap(site -> directory.peerPool(site, step).stream())
            .anyMatch(pool -> pool.blockersFor(PromotionPurpose.OUTAGE).isEmpty());
  }

  private void failServer(LocalServerState active, StepContext step) {
    String reason = "the server cannot commit: " + probeOrPollFailure(active).detail();
    active.health.recordDiagnosis(HealthCause.NONE);
    active.health.recordHealth(false, step.nowNanos());
    active.health.markFailedForStall();
    lastFailoverAtNanos = step.nowNanos();
    // The stall has already been observed over many polls, so it counts up to the failure limit.
    var failedPoll =
        new PoolEvent.Polled(Map.of(active.address, new PollResult.ConnectFailure(reason)));
    for (int i = 0; i < topology.service().pool().failureLimit(); i++) {
      poolDriver.applyPoolEvent(failedPoll, step);
    }
    step.emit(new SiteCommand.PublishSnapshot());
  }

  /** Starts the hold-down when any site fails a stalled server, so that it follows the role. */
  private void trackHoldDown(StepContext step) {
    if (directory.findObservation(StallFailoverController::isFailedAndStalled, step).isEmpty()) {
      failedStalledServers = List.of();
      return;
    }
    List<ServerAddress> current =
        directory.allObservations(step).stream()
            .filter(StallFailoverController::isFailedAndStalled)
            .map(ServerObservation::address)
            .toList();
    if (!failedStalledServers.containsAll(current)) {
      lastFailoverAtNanos = step.nowNanos();
    }
    failedStalledServers = current;
  }

  private static boolean isFailedAndStalled(ServerObservation server) {
    return server.state().isFailed()
        && server.isReachable()
        && server.requireFacts().commitProbe().isStalledOrFailed();
  }

  /**
   * Returns the heartbeat result of the last poll, unless that poll failed or predates the
   * promotion.
   */
  private static CommitProbe currentProbe(LocalServerState active) {
    return active.polls.pollFailure() == null
            && active.polls.wasPolledSince(active.writability.promotedAtNanos())
        ? active.polls.requireFacts().commitProbe()
        : CommitProbe.NONE;
  }

  /** Like {@link #currentProbe}, but a server that is down or frozen counts as failing commits. */
  private static CommitProbe probeOrPollFailure(LocalServerState active) {
    PollFailure failure = active.polls.pollFailure();
    return failure == null
            || active.health.diagnosis().kind() == HealthCause.Kind.UNREACHABLE_BUT_SERVING
        ? currentProbe(active)
        : new CommitProbe(CommitProbe.Outcome.FAILED, 0, failure.summary());
  }

  private Situation assess(LocalServerState active, StepContext step) {
    return new Situation(
        probeOrPollFailure(active),
        topology.service().stallPolicy(),
        topology.service().rpoZero(),
        ownership.isPaused(),
        localPool.pool().hasPinnedServer(),
        inSyncController.hasInSyncReplica(active, step.nowNanos())
            && active.polls.requireFacts().semiSync().isInForce(),
        assessSuccessor(active, step),
        lastFailoverAtNanos != LeaseClock.NEVER
            && step.nowNanos() - lastFailoverAtNanos < topology.service().holdDownNanos());
  }

  private Successor assessSuccessor(LocalServerState active, StepContext step) {
    if (!hasSuccessor(active, step)) {
      return Successor.NONE;
    }
    long standbys =
        directory.allObservations(step).stream()
            .filter(
                server ->
                    server.state() == ServerState.STANDBY
                        && server.isReachable()
                        && server.isPotentialSuccessor())
            .filter(server -> server.requireFacts().integrity().risks().isEmpty())
            .count();
    return topology.service().semiSyncStrict() && standbys < 2
        ? Successor.READ_ONLY
        : Successor.WRITABLE;
  }
}
