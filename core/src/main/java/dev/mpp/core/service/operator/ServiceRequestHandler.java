package dev.mpp.core.service.operator;

import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.pool.PoolCommand;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolStep;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.health.HoldDownController;
import dev.mpp.core.service.health.StallFailoverController;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.DeadManEvidence;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.switchover.LocalSwitchoverController;
import dev.mpp.core.service.switchover.PlannedStopController;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Executes, answers and journals the operator commands for one service and its local servers. A dry
 * run follows the same rules and changes nothing. Event-loop thread only.
 */
public final class ServiceRequestHandler {

  private final ServiceTopology topology;
  private final PersistentServerStates persistentStates;
  private final OverrideRegistry overrides;
  private final LocalSwitchoverController localSwitchover;
  private final PlannedStopController plannedStops;
  private final ServiceJournal journal;
  private final ServiceOwnership ownership;
  private final LossReporter lossReporter;
  private final LocalPoolState localPool;
  private final SiteIsolation isolation;
  private final ConsistencyRiskTracker riskTracker;
  private final DataLossPolicy lossPolicy;
  private final StrictSemiSync strictMode;
  private final SingleSiteContinuity singleSite;
  private final PoolDriver poolDriver;
  private final HoldDownController holdDown;
  private final StallFailoverController stallFailover;
  private final ForcedTakeoverHandler forcedTakeover;

  /** Whether a preview since the start of {@link #wouldFence} has fenced the ACTIVE server. */
  private boolean previewFencedActive;

  public ServiceRequestHandler(
      ServiceContext context,
      LossReporter lossReporter,
      LocalSwitchoverController localSwitchover,
      PlannedStopController plannedStops,
      SiteIsolation isolation,
      ConsistencyRiskTracker riskTracker,
      DataLossPolicy lossPolicy,
      StrictSemiSync strictMode,
      SingleSiteContinuity singleSite,
      PoolDriver poolDriver,
      HoldDownController holdDown,
      StallFailoverController stallFailover,
      ForcedTakeoverHandler forcedTakeover) {
    this.topology = context.topology();
    this.persistentStates = context.persistentStates();
    this.overrides = context.persistentStates().overrides;
    this.localSwitchover = localSwitchover;
    this.plannedStops = plannedStops;
    this.journal = context.journal();
    this.ownership = context.ownership();
    this.lossReporter = lossReporter;
    this.localPool = context.localPool();
    this.isolation = isolation;
    this.riskTracker = riskTracker;
    this.lossPolicy = lossPolicy;
    this.strictMode = strictMode;
    this.singleSite = singleSite;
    this.poolDriver = poolDriver;
    this.holdDown = holdDown;
    this.stallFailover = stallFailover;
    this.forcedTakeover = forcedTakeover;
  }

  /**
   * Executes or refuses an operator command and returns the replies.
   *
   * @param dryRun only reports the outcome; the caller must discard the commands collected in
   *     {@code step}
   */
  public List<OperatorResult> handle(
      SiteEvent.ServiceRequest request, boolean dryRun, StepContext step) {
    return switch (request) {
      case SiteEvent.OperatorOverride command -> {
        ServerOverride merged = overrides.mergeWithCurrent(command.server(), command.override());
        PoolEvent event =
            new PoolEvent.SetOverride(
                command.server(),
                command.override().pinsActive()
                    ? merged
                    : deferPinDuringPause(command.server(), merged));
        boolean staysFailed =
            command.durationNanos() == 0
                && merged.state().filter(ServerState::isFailed).isPresent();
        Optional<OperatorResult> refusal =
            refuseDuringCopy(command.server())
                .filter(_ -> !staysFailed)
                .or(() -> checkPin(command));
        List<OperatorResult> results = applyToPool(event, refusal, dryRun, step);
        if (!dryRun && !OperatorResult.noneAccepted(results)) {
          if (command.override().pinsActive()) {
            ownership.recordPin(command.server());
          }
          OverrideView view =
              new OverrideView(
                  merged,
                  command.untilWallMillis(),
                  command.requestedBy(),
                  command.reason(),
                  command.holdPurpose().or(() -> findCopyHold(command.server())));
          overrides.put(command.server(), view, command.durationNanos(), step.nowNanos());
          step.emit(
              new SiteCommand.PersistOverride(
                  topology.name(), command.server(), Optional.of(view)));
        }
        yield journal.journalCommand(
            "set " + command.override(),
            command.server(),
            command.requestedBy(),
            command.reason(),
            results,
            dryRun,
            step);
      }
      case SiteEvent.OperatorClearOverride command ->
          journal.journalCommand(
              "unset",
              command.server(),
              command.requestedBy(),
              command.reason(),
              refuseDuringCopy(command.server())
                  .map(List::of)
                  .orElseGet(() -> clearOverride(command.server(), dryRun, step)),
              dryRun,
              step);
      case SiteEvent.OperatorForget command ->
          singleSite
              .forgetRemovedWriter(command.server(), dryRun)
              .map(
                  result ->
                      journal.journalCommand(
                          "forget",
                          command.server(),
                          command.requestedBy(),
                          command.reason(),
                          List.of(result),
                          dryRun,
                          step))
              .orElse(List.of());
      case SiteEvent.OperatorActivate command -> {
        List<OperatorResult> results =
            applyToPool(
                new PoolEvent.Activate(command.server()),
                localSwitchover.refuseOrDefer(
                    command.server(), command.interruptsWork(), dryRun, step),
                dryRun,
                step);
        yield command.server().isPresent()
            ? journal.journalCommand(
                "switchover",
                command.server().get(),
                command.requestedBy(),
                command.reason(),
                results,
                dryRun,
                step)
            : journal.journalCommand(
                "activate-primary",
                poolName(),
                command.requestedBy(),
                command.reason(),
                results,
                dryRun,
                step);
      }
      case SiteEvent.OperatorTakeover command ->
          forcedTakeover.handleForcedTakeover(command, dryRun, step);
      case SiteEvent.OperatorFailover command ->
          journal.journalCommand(
              "failover",
              topology.name(),
              command.requestedBy(),
              command.reason(),
              List.of(stallFailover.requestFailover(dryRun, step)),
              dryRun,
              step);
      case SiteEvent.OperatorPrepareStop command ->
          journal.journalCommand(
              "prepare-stop",
              command.server(),
              command.requestedBy(),
              command.reason(),
              List.of(plannedStops.request(command.server(), dryRun, step)),
              dryRun,
              step);
      case SiteEvent.OperatorAllowAsync command ->
          journal.journalCommand(
              "allow-async",
              topology.name(),
              command.requestedBy(),
              command.reason(),
              List.of(strictMode.allowAsync(dryRun)),
              dryRun,
              step);
      case SiteEvent.RecordRevert command ->
          List.of(lossReporter.recordRevert(command.revert(), dryRun, step));
      case SiteEvent.RecordInspection command ->
          List.of(lossReporter.recordInspection(command.inspection(), dryRun));
      case SiteEvent.RecordXaCompletions command ->
          List.of(lossReporter.recordXaCompletions(command.completions(), dryRun));
      case SiteEvent.OperatorRecover command -> recover(command, dryRun, step);
    };
  }

  /**
   * Returns whether the command would lead to a fence of the ACTIVE server. Changes nothing.
   *
   * @param scratchStep the caller must discard its commands
   */
  public boolean wouldFence(SiteEvent.ServiceRequest request, StepContext scratchStep) {
    if (request instanceof SiteEvent.OperatorPrepareStop stop) {
      return localPool.isActive(stop.server()) && !localPool.isHandingOverForStop();
    }
    previewFencedActive = false;
    var _ = handle(request, true, scratchStep);
    return previewFencedActive;
  }

  /** Returns the purpose of the server's hold if its data may be an incomplete copy. */
  private Optional<HoldPurpose> findCopyHold(ServerAddress server) {
    return overrides.find(server).flatMap(OverrideView::holdPurpose).filter(HoldPurpose::isCopying);
  }

  /** Only {@code mpp recover --reseeded} ends the hold of a copy. */
  private Optional<OperatorResult> refuseDuringCopy(ServerAddress server) {
    return findCopyHold(server)
        .map(
            purpose ->
                OperatorResult.refused(
                    server
                        + " must stay out of service, because its data may be an incomplete copy",
                    purpose.toReason(
                        "if you have restored the data yourself, run mpp recover "
                            + server
                            + " --reseeded")));
  }

  private String poolName() {
    return topology.service().pool().name();
  }

  /**
   * Applies or previews a pool event and returns its replies.
   *
   * @param earlyResult if present, it is returned instead; used for problems that would otherwise
   *     appear only after the ACTIVE server is fenced
   */
  private List<OperatorResult> applyToPool(
      PoolEvent event, Optional<OperatorResult> earlyResult, boolean dryRun, StepContext step) {
    return earlyResult.isPresent()
        ? List.of(earlyResult.get())
        : dryRun
            ? preview(event, step.nowNanos())
            : poolDriver.applyPoolEvent(event, step).operatorResults();
  }

  /**
   * Ends both the pool's hold-down and the isolation hold-down. Returns the reply, or empty if
   * neither is in force.
   */
  private Optional<OperatorResult> recoverPool(boolean dryRun) {
    Optional<OperatorResult> fromIsolation =
        isolation.recover(topology.service().pool().name(), dryRun);
    return holdDown.requestPoolRecovery(dryRun).or(() -> fromIsolation);
  }

  /**
   * Handles {@code mpp recover} for one server or the whole pool, and returns the replies. An
   * ACTIVE server is left unchanged unless the request is forced.
   *
   * @param dryRun whether to compute the replies without changing state
   */
  private List<OperatorResult> recover(
      SiteEvent.OperatorRecover command, boolean dryRun, StepContext step) {
    Optional<ServerAddress> address = command.server();
    Optional<OperatorResult> poolResult =
        address.isEmpty() ? recoverPool(dryRun) : Optional.empty();
    // Recovering the ACTIVE server would fence it and might move the role needlessly.
    Optional<OperatorResult> earlyResult =
        address
            .filter(target -> !command.force() && localPool.isActive(target))
            .map(
                target ->
                    OperatorResult.done(
                        "there is nothing to recover: %s is ACTIVE (--force fences it, and the role may move)"
                            .formatted(target)));
    if (earlyResult.isEmpty()) {
      earlyResult =
          address
              .map(localPool::localServerOrNull)
              .flatMap(server -> persistentStates.checkDeclaration(server, command));
    }
    if (address.flatMap(this::findCopyHold).isPresent()) {
      if (command.declaration() != DataDeclaration.RESEEDED) {
        earlyResult = refuseDuringCopy(address.get());
      } else if (dryRun) {
        earlyResult =
            Optional.of(
                OperatorResult.started("the overrides of " + address.get() + " are removed"));
      } else {
        var _ = clearOverride(address.get(), false, step);
      }
    }
    PoolEvent event =
        address.<PoolEvent>map(PoolEvent.Recover::new).orElseGet(PoolEvent.RecoverPool::new);
    boolean anyFailed =
        localPool.pool().servers().stream().anyMatch(target -> target.state().isFailed());
    List<OperatorResult> results = new ArrayList<>(applyToPool(event, earlyResult, dryRun, step));
    boolean accepted = !OperatorResult.noneAccepted(results);
    if (!dryRun && accepted && (address.isPresent() ? earlyResult.isEmpty() : anyFailed)) {
      String polls = "MPP checks " + (address.isPresent() ? "the server" : "each failed server");
      results.add(
          OperatorResult.started(
              polls + " again and returns it to service if it is healthy (mpp status)"));
    }
    address
        .filter(_ -> accepted)
        .flatMap(target -> describeDataConsequence(target, command.declaration()))
        .map(OperatorResult::started)
        .ifPresent(results::add);
    Object subject = address.isPresent() ? address.get() : "pool";
    List<OperatorResult> unused =
        journal.journalCommand(
            "recover", subject, command.requestedBy(), command.reason(), results, dryRun, step);
    for (LocalServerState server : localPool.localServers()) {
      if (!dryRun && (address.isEmpty() || (accepted && address.get().equals(server.address)))) {
        server.replicationRetry.reset();
        server.health.clearPromotionFailure();
        if (address.isPresent()) {
          // Risks are cleared only for a named server, never for a whole pool.
          persistentStates.onOperatorRecover(server, command.declaration(), step);
        }
        riskTracker.persistAndJournalRisks(server.address, step);
      }
    }
    return Stream.concat(poolResult.stream(), results.stream()).toList();
  }

  /** Says that the server's consistency risks remain, or that MPP now relies on the operator. */
  private Optional<String> describeDataConsequence(
      ServerAddress server, DataDeclaration declaration) {
    boolean atRisk = persistentStates.hasClearableRisk(server);
    return switch (declaration) {
      case NONE -> Optional.of(ConsistencyRisk.remainingRiskNotice(server)).filter(_ -> atRisk);
      case COMPLETE -> Optional.of(ConsistencyRisk.recoverWarning(server)).filter(_ -> atRisk);
      case RESEEDED -> Optional.of(ConsistencyRisk.recoverWarning(server));
    };
  }

  /** Refuses to pin a server that could not replace the ACTIVE server. */
  private Optional<OperatorResult> checkPin(SiteEvent.OperatorOverride command) {
    LocalServerState server =
        command.override().pinsActive() ? localPool.localServerOrNull(command.server()) : null;
    if (server == null || server.polls.facts().isEmpty() || localPool.isActive(command.server())) {
      return Optional.empty();
    }
    String risks = ConsistencyRisk.describe(lossPolicy.blockingRisks(server));
    boolean blockedByRisk = !risks.isEmpty() && localPool.pool().active().isPresent();
    return refuseActivation(
        command.server(),
        !server.deadMan.isWorking()
            ? DeadManEvidence.NO_DEAD_MAN
            : blockedByRisk ? "it " + risks : "");
  }

  /** Returns a refusal with the given reason, or empty if {@code message} is empty. */
  private static Optional<OperatorResult> refuseActivation(ServerAddress address, String message) {
    return message.isEmpty()
        ? Optional.empty()
        : Optional.of(
            OperatorResult.refused("%s cannot be made ACTIVE: %s".formatted(address, message)));
  }

  /**
   * Removes the server's override from the pool and from disk, and returns the replies.
   *
   * @param dryRun whether to compute the replies without changing state
   */
  private List<OperatorResult> clearOverride(
      ServerAddress address, boolean dryRun, StepContext step) {
    Optional<OperatorResult> noOverride =
        overrides.find(address).isEmpty() && localPool.pool().findServer(address).isPresent()
            ? Optional.of(OperatorResult.done(address + " has no override"))
            : Optional.empty();
    PoolEvent event = new PoolEvent.SetOverride(address, ServerOverride.NONE);
    List<OperatorResult> results = applyToPool(event, noOverride, dryRun, step);
    if (!dryRun && overrides.remove(address).isPresent()) {
      step.emit(new SiteCommand.PersistOverride(topology.name(), address, Optional.empty()));
      localPool.pollWithin(address, 0, step);
    }
    return results;
  }

  /**
   * Brings the pool in line with the pause and the overrides. Both a resume and an override can
   * start a promotion, so a pause is applied before the overrides, and a resume after them.
   */
  public void syncPauseAndOverrides(StepContext step) {
    PoolState pool = localPool.pool();
    ownership.expirePin(pool);
    Optional<ServerAddress> holder = ownership.pausedRoleHolder();
    if (ownership.isPaused()
        && (!pool.paused()
            || holder.filter(server -> !pool.stickyActive().equals(Set.of(server))).isPresent())) {
      poolDriver.applyPoolEvent(new PoolEvent.Paused(true, holder), step);
    }
    syncOverrides(step);
    if (!ownership.isPaused() && pool.paused()) {
      poolDriver.applyPoolEvent(new PoolEvent.Paused(false), step);
    }
  }

  /** Omits an earlier pin, which would move the role whenever its server returns during a pause. */
  private ServerOverride deferPinDuringPause(ServerAddress server, ServerOverride override) {
    return override.pinsActive() && ownership.isExcludedByPause(server)
        ? new ServerOverride(
            Optional.empty(), override.status(), override.type(), override.weight())
        : override;
  }

  /**
   * Removes expired overrides and applies restored ones to the pool. Forced states apply before the
   * first poll, and a pin once the server responds.
   */
  private void syncOverrides(StepContext step) {
    if (!overrides.hasAny()) {
      return;
    }
    for (ServerAddress address : overrides.expiredServers(step.nowNanos())) {
      OverrideView expired = overrides.find(address).orElseThrow();
      String lifted = OperatorResult.toLines(clearOverride(address, false, step));
      String message =
          "the override expired; it was set by %s: %s — %s"
              .formatted(expired.requestedBy(), expired.reason(), lifted);
      journal.append(step, JournalKind.OVERRIDE, address, expired.settings(), "", message);
    }
    for (PoolState.Server target : localPool.pool().servers()) {
      Optional<ServerOverride> wanted =
          overrides
              .find(target.address())
              .map(view -> deferPinDuringPause(target.address(), view.settings()));
      if (wanted.isPresent() && !wanted.get().equals(target.override())) {
        poolDriver.applyPoolEvent(new PoolEvent.SetOverride(target.address(), wanted.get()), step);
      }
    }
  }

  /**
   * Describes the refusals, transitions and commands that the event would cause, including the
   * setting of an override. Returns the pool's own replies if nothing would happen.
   */
  private List<OperatorResult> preview(PoolEvent event, long nowNanos) {
    List<PoolStep> steps = poolDriver.previewPoolEvent(event, nowNanos);
    List<OperatorResult> results = steps.getFirst().operatorResults();
    boolean isOverride = event instanceof PoolEvent.SetOverride;
    boolean allRefused = OperatorResult.noneAccepted(results);
    List<OperatorResult> lines = new ArrayList<>();
    for (OperatorResult result : results) {
      if (isOverride || !result.isAccepted()) {
        lines.add(
            isOverride && !allRefused && result instanceof OperatorResult.Done done
                ? OperatorResult.started(done.message())
                : result);
      }
    }
    if (allRefused) {
      return lines;
    }
    boolean fences = false;
    boolean promotes = false;
    for (PoolStep poolStep : steps) {
      for (PoolStep.Transition transition : poolStep.transitions()) {
        lines.add(
            OperatorResult.started(
                transition.to() == ServerState.UNKNOWN
                    ? "%s, now %s, is checked again and returns to service if it is healthy"
                        .formatted(transition.server(), transition.from())
                    : "%s, now %s, becomes %s"
                        .formatted(transition.server(), transition.from(), transition.to())));
      }
      for (PoolCommand command : poolStep.commands()) {
        boolean fence = command instanceof PoolCommand.Fence;
        fences |= fence;
        previewFencedActive |= fence && localPool.isActive(command.server());
        promotes |= !fence;
        lines.add(
            OperatorResult.started(
                command.server()
                    + (fence ? " is fenced and no longer accepts writes" : " is made ACTIVE")));
      }
    }
    if (fences && !promotes) {
      lines.add(OperatorResult.started("writes stop until another server can be made ACTIVE"));
    }
    return lines.isEmpty() ? results : lines;
  }
}
