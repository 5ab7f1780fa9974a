package dev.mpp.core.service.switchover;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PlannedStop;
import dev.mpp.core.service.server.PlannedStop.Phase;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Prepares a local server for its stop, as in a reboot. An ACTIVE server gets one switchover.
 * Afterwards, or if none is possible, the server is withdrawn: it is fenced and counts as failed
 * until a poll has found it down. Nothing here makes a server writable. Event-loop thread only.
 *
 * <p>The state is kept in memory, because a stored override would outlive the reboot and conflict
 * with an operator's override.
 */
public final class PlannedStopController {
  private static final long HANDOVER_TIMEOUT_NANOS = 20_000_000_000L;

  /** How long a local replica is preferred, and how long a switchover's target may be unready. */
  private static final long READINESS_GRACE_NANOS = 2_000_000_000L;

  /** How long a withdrawn server stays up for a successor, which may still be receiving from it. */
  private static final long SUCCESSOR_WAIT_NANOS = 4_000_000_000L;

  /** A server that still answers after this time is not being stopped after all. */
  private static final long EXPIRY_NANOS = 120_000_000_000L;

  /** Short enough that a poll falls between the server's stop and its next start. */
  private static final long QUICK_POLL_NANOS = 100_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PoolDriver poolDriver;
  private final LocalSwitchoverController localSwitchover;
  private final SwitchoverController switchover;

  private long lastSuccessorSeenNanos = LeaseClock.NEVER;

  public PlannedStopController(
      ServiceContext context,
      PoolDriver poolDriver,
      LocalSwitchoverController localSwitchover,
      SwitchoverController switchover) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.poolDriver = poolDriver;
    this.localSwitchover = localSwitchover;
    this.switchover = switchover;
  }

  /**
   * Announces the server's stop. The reply is {@code Done} once the server may stop, and {@code
   * Started} until then. A dry run changes nothing, and reports the progress of an earlier request.
   */
  public OperatorResult request(ServerAddress address, boolean dryRun, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(address);
    if (server == null) {
      return OperatorResult.refused(address + " is not a server of " + topology.localSite());
    }
    if (!dryRun && !server.stop.isAnnounced()) {
      lastSuccessorSeenNanos = LeaseClock.NEVER;
      if (localPool.isActive(address)
          || (ownership.switchoverPhase().requiresFence() && localPool.isLastWriter(address))) {
        server.stop.enter(Phase.HANDING_OVER, step.nowNanos());
      } else {
        withdraw(server, "it is not ACTIVE", step);
      }
    }
    if (server.stop.phase() == Phase.HANDING_OVER || localPool.isActive(address)) {
      return OperatorResult.started(
          address + " hands the ACTIVE role over if a successor is ready, and is fenced");
    }
    if (server.fence.isPending()) {
      return OperatorResult.started(address + " is being fenced");
    }
    Optional<ServerAddress> active = lease.entry().writer().filter(_ -> lease.entry().serving());
    if (active.isPresent() && !active.get().equals(address)) {
      return OperatorResult.done("%s may stop; %s is ACTIVE".formatted(address, active.get()));
    }
    return server.stop.isWithdrawn()
            && step.nowNanos() - server.stop.phaseStartedAtNanos() < SUCCESSOR_WAIT_NANOS
            && isSuccessorExpected(server, step)
        ? OperatorResult.started(address + " is fenced, and another server is taking over")
        : OperatorResult.done(address + " may stop; no other server is ACTIVE");
  }

  /** Advances the announced stops. Call after the switchovers and before fencing. */
  public void advance(StepContext step) {
    for (LocalServerState server : localPool.localServers()) {
      PlannedStop stop = server.stop;
      if (!stop.isAnnounced()) {
        continue;
      }
      if (server.polls.lastSeenDownAtNanos() > stop.requestedAtNanos()) {
        stop.enter(Phase.NONE, step.nowNanos());
      } else if (step.nowNanos() - stop.requestedAtNanos() >= EXPIRY_NANOS) {
        stop.enter(Phase.NONE, step.nowNanos());
        journal.append(
            step,
            JournalKind.SWITCHOVER,
            server.address,
            "STOP EXPIRED",
            "the server was not seen to stop, so its health checks apply again");
      } else if (stop.isWithdrawn()) {
        localPool.pollWithin(server.address, QUICK_POLL_NANOS, step);
      } else {
        advanceHandover(server, step).ifPresent(reason -> withdraw(server, reason, step));
      }
    }
  }

  /** Starts or follows the switchover. Returns why the attempt is over, or empty until then. */
  private Optional<String> advanceHandover(LocalServerState server, StepContext step) {
    long nowNanos = step.nowNanos();
    if (ownership.switchoverPhase().requiresFence() || isMovingWithinSite(server)) {
      // The server is fenced, and the switchover has its own time limits.
      server.stop.markSwitchoverSeen();
      return Optional.empty();
    }
    boolean waiting = lease.entry().switchover().isPresent() || localSwitchover.isDraining();
    if (!localPool.isActive(server.address)) {
      return Optional.of("it is no longer ACTIVE");
    } else if (server.stop.hasSeenSwitchover() && !waiting) {
      return Optional.of("the switchover was rolled back");
    } else if (ownership.isPaused()) {
      return Optional.of("the service is paused");
    } else if (!lease.canActAsHolder(nowNanos)) {
      return Optional.of("this site has no valid lease");
    } else if (nowNanos - server.stop.requestedAtNanos() >= HANDOVER_TIMEOUT_NANOS) {
      return Optional.of("no switchover began within 20 s");
    }
    List<LocalServerState> replicas = findLocalSuccessors(server);
    Optional<SiteId> site = switchover.findTargetForStop(step);
    if (!replicas.isEmpty() || site.isPresent()) {
      lastSuccessorSeenNanos = nowNanos;
    } else if (lastSuccessorSeenNanos == LeaseClock.NEVER
        || nowNanos - lastSuccessorSeenNanos >= READINESS_GRACE_NANOS) {
      return Optional.of("no successor is ready");
    }
    if (waiting) {
      server.stop.markSwitchoverSeen();
      return Optional.empty();
    }
    for (LocalServerState replica : replicas) {
      if (localSwitchover.startForStop(replica.address, step)) {
        server.stop.markSwitchoverSeen();
        return Optional.empty();
      }
    }
    if (site.isPresent()
        && (replicas.isEmpty()
            || nowNanos - server.stop.requestedAtNanos() >= READINESS_GRACE_NANOS)) {
      switchover.proposeForStop(site.get(), server.address + " is being stopped", step);
    }
    return Optional.empty();
  }

  /** Returns whether the pool has reserved the role for another server, or is promoting one. */
  private boolean isMovingWithinSite(LocalServerState server) {
    return localPool.pool().servers().stream()
        .filter(other -> !other.address().equals(server.address))
        .anyMatch(
            other ->
                other.pending() == PoolState.Pending.PROMOTING || other.hasReservedPromotion());
  }

  private List<LocalServerState> findLocalSuccessors(LocalServerState server) {
    return localPool.promotionCandidates().stream().filter(other -> other != server).toList();
  }

  private boolean isSuccessorExpected(LocalServerState server, StepContext step) {
    return !ownership.isPaused()
        && (!findLocalSuccessors(server).isEmpty()
            || ownership.isHeldByOtherSite()
            || topology
                .otherSites()
                .flatMap(site -> directory.peerPool(site, step).stream())
                .anyMatch(pool -> pool.blockersFor(PromotionPurpose.OUTAGE).isEmpty()));
  }

  /** Makes the server ineligible at once. Its later polls keep failing, and it is fenced. */
  private void withdraw(LocalServerState server, String reason, StepContext step) {
    server.stop.enter(Phase.WITHDRAWN, step.nowNanos());
    journal.append(
        step,
        JournalKind.SWITCHOVER,
        server.address,
        "STOPPING",
        "the server is not promoted before it has stopped: " + reason);
    server.health.recordHealth(false, step.nowNanos());
    poolDriver.applyPoolEvent(
        new PoolEvent.Polled(
            Map.of(server.address, new PollResult.ConnectFailure(PlannedStop.MESSAGE))),
        step);
    step.emit(new SiteCommand.PublishSnapshot());
  }
}
