package dev.mpp.core.service.switchover;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolCommand;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolStep;
import dev.mpp.core.service.eligibility.PromotionCandidates;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.server.DeadManEvidence;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks the preconditions of a switchover within this site, and postpones the switchover while
 * routers drain. The pool rules then fence and promote. Event-loop thread only.
 */
public final class LocalSwitchoverController {
  /**
   * The delay before automatic failback after a cancelled switchover. The delay is long because
   * every attempt holds client traffic.
   */
  private static final long FAILBACK_RETRY_NANOS = 60_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionCandidates candidates;
  private final PoolDriver poolDriver;
  private final TrafficDrain drain;

  /** The server that becomes ACTIVE after the drain, or null. */
  private @Nullable ServerAddress target;

  /** Whether that switchover may interrupt DDL, bulk loads and backups. */
  private boolean targetInterruptsWork;

  private long nextFailbackAtNanos = LeaseClock.NEVER;

  public LocalSwitchoverController(
      ServiceContext context,
      PromotionCandidates candidates,
      PoolDriver poolDriver,
      TrafficDrain drain) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.candidates = candidates;
    this.poolDriver = poolDriver;
    this.drain = drain;
  }

  /**
   * Refuses a request or starts its drain phase.
   *
   * @param server empty for the pool's PRIMARY
   * @param interruptsWork whether to proceed although DDL, a bulk load or a backup is running
   * @return the reply, or empty if the caller is to pass the request to the pool rules now
   */
  public Optional<OperatorResult> refuseOrDefer(
      Optional<ServerAddress> server, boolean interruptsWork, boolean dryRun, StepContext step) {
    ServerAddress address = server.orElse(localPool.pool().byPriority().getFirst().address());
    if (target != null) {
      String running = "a switchover to " + target + " is already in progress";
      return Optional.of(
          target.equals(address)
              ? OperatorResult.started(running)
              : OperatorResult.refused(
                  running,
                  Remedy.of("wait for it, or run", mpp("switchover --cancel", topology.name()))));
    }
    Optional<OperatorResult> refusal =
        findBlocker(address, interruptsWork, step.nowNanos()).map(OperatorResult::refused);
    if (refusal.isPresent()
        || !drain.isRequired(step.nowNanos())
        || findPoolObstacle(address, step).isPresent()) {
      return refusal;
    }
    if (lease.entry().switchover().isPresent()) {
      return Optional.of(
          OperatorResult.refused(
              "a switchover to another site is in progress",
              Remedy.of("wait for it, or run", mpp("switchover --cancel", topology.name()))));
    }
    if (dryRun) {
      return Optional.empty();
    }
    beginDrain(address, interruptsWork, step);
    return Optional.of(
        OperatorResult.started(address + " becomes ACTIVE once traffic has drained"));
  }

  /**
   * Starts a switchover away from a server that is about to stop, without waiting for running work.
   *
   * @return false if the server at this address cannot take over now
   */
  boolean startForStop(ServerAddress address, StepContext step) {
    if (findObstacle(address, true, step).isPresent()) {
      return false;
    }
    if (drain.isRequired(step.nowNanos())) {
      beginDrain(address, true, step);
    } else {
      poolDriver.applyPoolEvent(new PoolEvent.Activate(Optional.of(address)), step);
    }
    return true;
  }

  /**
   * Takes over automatic failback from the pool rules while there are routers, because a failback
   * is a planned switchover and must drain traffic too.
   */
  private void drainForFailbackIfDue(StepContext step) {
    boolean secondaryIsActive =
        localPool
            .pool()
            .active()
            .filter(active -> active.type() == ServerType.SECONDARY)
            .isPresent();
    boolean deferred = secondaryIsActive && drain.isRequired(step.nowNanos());
    candidates.deferFailback(deferred);
    if (deferred
        && step.nowNanos() >= nextFailbackAtNanos
        && lease.entry().switchover().isEmpty()) {
      localPool
          .pool()
          .findFailbackTarget()
          .filter(primary -> candidates.isReadyForFailback(localPool.localServer(primary)))
          .filter(primary -> findObstacle(primary, false, step).isEmpty())
          .ifPresent(primary -> beginDrain(primary, false, step));
    }
  }

  private void beginDrain(ServerAddress address, boolean interruptsWork, StepContext step) {
    targetInterruptsWork = interruptsWork;
    target = address;
    journal.append(
        step,
        JournalKind.SWITCHOVER,
        address,
        SwitchoverPhase.DRAIN_TRAFFIC.name(),
        drain.begin(step));
  }

  /** Returns whether a switchover within this site is waiting for routers. */
  public boolean isDraining() {
    return target != null;
  }

  /**
   * Starts the postponed switchover once traffic has drained, if its preconditions are still met.
   */
  public void advance(StepContext step) {
    rollBackIfXaIsPrepared(step);
    ServerAddress address = target;
    if (address == null) {
      drainForFailbackIfDue(step);
      return;
    }
    Optional<String> interruption = findInterruption(step.nowNanos());
    if (interruption.isPresent()) {
      cancel(interruption.get(), step);
    } else if (drain.awaitRouters(step)) {
      Optional<String> obstacle = findObstacle(address, targetInterruptsWork, step);
      if (obstacle.isEmpty()) {
        target = null;
        drain.onFenceStarted();
        poolDriver.applyPoolEvent(new PoolEvent.Activate(Optional.of(address)), step);
      } else if (drain.isRecheckOverdue(step.nowNanos())) {
        cancel(obstacle.get(), step);
      }
    }
  }

  /**
   * Returns the role to a fenced MySQL server that could still commit XA transactions. The
   * promotion queue holds its successor back meanwhile.
   */
  private void rollBackIfXaIsPrepared(StepContext step) {
    LocalServerState source = candidates.sendingServer();
    if (source == null
        || source.polls.facts().isEmpty()
        || source.fence.isPending()
        || source.stop.isAnnounced()) {
      return;
    }
    String preparedXa = source.polls.requireFacts().vitals().activity().preparedXa();
    if (preparedXa.isEmpty()
        || !source.polls.wasPolledSince(
            source.writability.fencedAtNanos() + SwitchoverController.XA_WAIT_NANOS)) {
      return;
    }
    localPool
        .pool()
        .findFirst(
            server ->
                server.pending() == PoolState.Pending.PROMOTING
                    && !server.address().equals(source.address))
        .ifPresent(
            successor -> {
              String reason = SwitchoverPrecondition.describePreparedXa(source.address, preparedXa);
              journal.append(
                  step, JournalKind.SWITCHOVER, successor.address(), "ROLL BACK", reason);
              poolDriver.applyPoolEvent(new PoolEvent.Activate(Optional.of(source.address)), step);
            });
  }

  /**
   * Cancels a switchover that is still draining, and releases the traffic. Otherwise does nothing.
   */
  public void cancel(String reason, StepContext step) {
    if (target != null) {
      journal.append(
          step, JournalKind.SWITCHOVER, target, SwitchoverPhase.DRAIN_TRAFFIC, "ROLL BACK", reason);
      target = null;
      nextFailbackAtNanos = step.nowNanos() + FAILBACK_RETRY_NANOS;
      drain.cancel(step);
    }
  }

  private Optional<String> findObstacle(
      ServerAddress address, boolean interruptsWork, StepContext step) {
    return findBlocker(address, interruptsWork, step.nowNanos())
        .or(() -> findPoolObstacle(address, step));
  }

  private Optional<String> findInterruption(long nowNanos) {
    if (lease.entry().switchover().isPresent()) {
      return Optional.of("a switchover to another site has started");
    }
    return ownership.isPaused()
        ? Optional.of("the service was paused")
        : drain.findInterruption(nowNanos);
  }

  /**
   * Returns the reply of the pool rules if they would not fence the ACTIVE server for this request.
   */
  private Optional<String> findPoolObstacle(ServerAddress address, StepContext step) {
    PoolStep preview =
        poolDriver
            .previewPoolEvent(new PoolEvent.Activate(Optional.of(address)), step.nowNanos())
            .getFirst();
    return preview.commands().stream().anyMatch(PoolCommand.Fence.class::isInstance)
        ? Optional.empty()
        : Optional.of(OperatorResult.toLines(preview.operatorResults()));
  }

  /** Returns a problem that the pool rules would notice only after the fence. */
  private Optional<String> findBlocker(
      ServerAddress address, boolean interruptsWork, long nowNanos) {
    if (candidates.isActiveWithoutLease(nowNanos) && !localPool.isActive(address)) {
      return Optional.of(
          "%s cannot be made ACTIVE: %s runs in failsafe mode, without a lease; restore the quorum first"
              .formatted(address, topology.name()));
    }
    if (ownership.isExcludedByPause(address)) {
      return Optional.of(
          "%s cannot be made ACTIVE: %s is paused; run mpp resume %2$s first"
              .formatted(address, topology.name()));
    }
    LocalServerState server = localPool.localServerOrNull(address);
    if (server == null
        || server.polls.facts().isEmpty()
        || localPool.pool().active().isEmpty()
        || localPool.isActive(address)) {
      return Optional.empty();
    }
    return Optional.of(findActivationBlocker(server, interruptsWork))
        .filter(reason -> !reason.isEmpty())
        .map(reason -> "%s cannot be made ACTIVE: %s".formatted(address, reason));
  }

  /**
   * Returns why an operator cannot make this server ACTIVE, or an empty string if nothing prevents
   * it.
   */
  private String findActivationBlocker(LocalServerState server, boolean interruptsWork) {
    String risks = ConsistencyRisk.describe(server.polls.requireFacts().integrity().risks());
    if (!server.deadMan.isWorking()) {
      return DeadManEvidence.NO_DEAD_MAN;
    } else if (!server.unwritableReason().isEmpty()) {
      return "it would be unable to accept writes: " + server.unwritableReason();
    } else if (!risks.isEmpty()) {
      return "it " + risks;
    } else if (!localPool.describeFenceObstacle(interruptsWork).isEmpty()) {
      return localPool.describeFenceObstacle(interruptsWork);
    }
    return server.health.isCaughtUp()
        ? ""
        : "it has not caught up with the ACTIVE server; try again shortly";
  }
}
