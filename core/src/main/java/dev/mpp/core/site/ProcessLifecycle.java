package dev.mpp.core.site;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.RestartProgress;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.ServiceController;
import dev.mpp.core.service.lifecycle.ProcessHandover;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Controls whether this process acts for its site, and how it exits. It takes over from or yields
 * to the other instance as {@link InstanceElection} decides; a single instance always acts. Before
 * a requested exit, each lease is either kept for the next process or released. Event-loop thread
 * only.
 */
final class ProcessLifecycle {
  /** How long an exiting process waits for another member to become the Raft leader. */
  private static final long YIELD_TIMEOUT_NANOS = 1_500_000_000L;

  private static final long YIELD_RETRY_NANOS = 500_000_000L;

  private final ServiceRegistry services;
  private final LeaseStoreClient leaseStore;
  private final @Nullable InstanceElection election;

  private Optional<PoolHealth> shutdownReason = Optional.empty();

  /** If present, the site releases every lease that it is not keeping for a successor. */
  Optional<PoolHealth> stepDownReason = Optional.empty();

  private SiteEvent.@Nullable OperatorRestart pendingRestart;

  private long readyToExitSinceNanos = LeaseClock.NEVER;

  private long nextYieldAtNanos = LeaseClock.NEVER;

  /** Whether this process may exit at any moment and therefore ignores all events. */
  boolean exiting;

  ProcessLifecycle(ServiceRegistry services, LeaseStoreClient leaseStore) {
    this.services = services;
    this.leaseStore = leaseStore;
    this.election = services.election;
  }

  private SiteId localSite() {
    return services.config.localSite();
  }

  // The site's other instance

  void onInstanceHeartbeat(InstanceHeartbeat heartbeat, StepContext step) {
    if (election != null
        && election.recordHeartbeat(heartbeat, step.nowNanos())
        && election.isPassive()) {
      services.passivePools.values().forEach(pool -> pool.mirror(heartbeat, step));
    }
  }

  /**
   * Starts or stops acting for the site according to the lease store, and proposes a takeover when
   * one is due.
   *
   * @return whether this instance has just started acting
   */
  boolean updateActingRole(StepContext step) {
    InstanceElection instances = election;
    if (instances == null) {
      return false;
    }
    long nowNanos = step.nowNanos();
    if (instances.isSuperseded()) {
      retire(instances, instances.otherInstance() + " has taken over", step);
    } else if (isLeaseStoreStale(nowNanos) && canRetireSafely(instances, nowNanos)) {
      retire(
          instances,
          "the lease store is unreachable, so "
              + instances.otherInstance()
              + " may have taken over",
          step);
    }
    if (instances.expireHandover(nowNanos)) {
      journal(instances, instances.otherInstance() + " did not take over within 1.5 s", step);
      stepDownReason = shutdownReason;
    }
    if (instances.mayStartActing(leaseStore.freshSinceNanos, nowNanos)) {
      Optional<InstanceElection.Inheritance> inheritance = instances.startActing();
      stepDownReason = shutdownReason;
      services.takeOverFromOtherInstance(inheritance, step);
      journal(instances, "became the acting instance in term " + instances.term(), step);
      return true;
    }
    for (String reason :
        instances.pollTakeoverReason(leaseStore.freshSinceNanos, nowNanos).stream().toList()) {
      journal(instances, "adopts: " + reason, step);
      step.propose(origin -> new LeaseCommand.TakeOverInstance(origin, instances.term()));
    }
    return false;
  }

  /**
   * Returns whether this instance can become passive without leaving an unguarded writable server.
   * After a suspension, its servers have fenced themselves or are in use by the other instance.
   */
  private boolean canRetireSafely(InstanceElection instances, long nowNanos) {
    var controllers = services.managed.values().stream();
    return instances.isResumingFromSuspension(nowNanos)
        ? instances.isLinkUp()
            && controllers.allMatch(
                controller -> controller.processHandover().areAllServersSelfFencing())
        : instances.isInControl(nowNanos)
            && controllers.allMatch(
                controller -> controller.processHandover().hasSteppedDown(nowNanos));
  }

  /**
   * Returns whether the local copy has not been confirmed current for so long that no lease can be
   * acted on.
   */
  private boolean isLeaseStoreStale(long nowNanos) {
    LeaseTiming timing = services.config.timing();
    return leaseStore.freshSinceNanos != LeaseClock.NEVER
        && nowNanos - leaseStore.freshSinceNanos
            >= timing.durationNanos() - timing.fenceBudgetNanos();
  }

  /**
   * Turns this process into the standby instance and starts mirroring the acting instance's state.
   */
  private void retire(InstanceElection instances, String reason, StepContext step) {
    services.becomePassive(step);
    instances.becomePassive();
    instances
        .actingHeartbeat()
        .ifPresent(
            heartbeat ->
                services.passivePools.values().forEach(pool -> pool.mirror(heartbeat, step)));
    journal(instances, "passive: " + reason, step);
  }

  private void journal(InstanceElection instances, String message, StepContext step) {
    String instance = localSite() + "." + instances.instance();
    step.emit(
        AppendJournalBuilder.builder()
            .service("")
            .type(JournalKind.INSTANCE)
            .subject(instance)
            .epoch(instances.term())
            .message(message)
            .to(instances.role().externalName())
            .build());
  }

  /** Returns why the site cannot be handed to the other instance now, or empty if it can. */
  private Optional<String> findHandoverObstacle(long nowNanos) {
    if (election == null) {
      return Optional.of(localSite() + " has no standby instance");
    }
    if (election.role() != InstanceElection.Role.ACTING) {
      return Optional.of(election.describe());
    }
    if (!election.isOtherInstanceReady(nowNanos)) {
      return Optional.of(election.otherInstance() + " is unreachable or not ready");
    }
    for (ServiceController controller : services.managed.values()) {
      ServiceName name = controller.service().name();
      if (controller.lease().entry().switchover().isPresent()) {
        return Optional.of("a switchover of " + name + " is in progress");
      } else if (controller.lease().holdsLease(nowNanos)
          && !controller.lease().isRecentlyRenewed(nowNanos)) {
        return Optional.of(name + ": its lease was not renewed recently");
      } else if (!controller.processHandover().canHandOver(nowNanos)) {
        return Optional.of(name + ": a state change is in progress");
      }
    }
    return Optional.empty();
  }

  /** Returns the reply that a handover request would get now, without changing anything. */
  OperatorResult previewHandover(long nowNanos) {
    return findHandoverObstacle(nowNanos)
        .map(OperatorResult::refused)
        .orElse(OperatorResult.started("handing over; mpp status --all shows the acting instance"));
  }

  void handOver(SiteEvent.OperatorInstanceHandover request, StepContext step) {
    OperatorResult result = previewHandover(step.nowNanos());
    if (result.isAccepted() && election != null) {
      election.beginHandover(step.nowNanos());
    }
    LeaseStoreRequestHandler.replyForSite(request, localSite(), "node handover", result, step);
  }

  /** Hands over to the site's other instance if it is ready, and otherwise steps down. */
  void beginShutdown(String reason, StepContext step) {
    InstanceElection instances = election;
    shutdownReason = Optional.of(new PoolHealth(false, reason));
    if (instances == null) {
      stepDownReason = shutdownReason;
    } else if (instances.role() == InstanceElection.Role.ACTING) {
      Optional<String> obstacle = findHandoverObstacle(step.nowNanos());
      if (obstacle.isEmpty()) {
        journal(instances, "handing over to " + instances.otherInstance() + ": " + reason, step);
        instances.beginHandover(step.nowNanos());
      } else {
        journal(instances, "cannot hand over: " + obstacle.get(), step);
        stepDownReason = shutdownReason;
      }
    }
  }

  /** Returns whether a request to stop or restart this process would fence the service's writer. */
  boolean wouldFence(SiteEvent request, ServiceController controller, long nowNanos) {
    ProcessHandover handover = controller.processHandover();
    if (!controller.needsLeaseAcrossRestart(nowNanos) || handover.isKeepingLease()) {
      return false;
    }
    return request instanceof SiteEvent.OperatorRestart restart
        ? restart.forceExit() && handover.restartObstacle(nowNanos).isPresent()
        : findHandoverObstacle(nowNanos).isPresent();
  }

  /** Describes this instance's role; empty if the site has a single instance. */
  Optional<String> describeInstance(long nowNanos) {
    String reason = findTakeoverObstacle().map(text -> ": " + text).orElse("");
    return Optional.ofNullable(election)
        .map(instances -> instances.describe(isReadyToTakeOver(instances, nowNanos)) + reason);
  }

  private boolean isReadyToTakeOver(InstanceElection instances, long nowNanos) {
    return instances.isReadyToTakeOver(leaseStore.freshSinceNanos, nowNanos)
        && findTakeoverObstacle().isEmpty();
  }

  /**
   * Returns why this standby instance cannot take over immediately. Empty if it can, or if this
   * process is not a standby instance.
   */
  private Optional<String> findTakeoverObstacle() {
    var pools = services.passivePools.values();
    boolean hasActive = pools.stream().anyMatch(pool -> pool.pool().active().isPresent());
    return election == null || !election.isPassive()
        ? Optional.empty()
        : pools.stream()
            .flatMap(pool -> pool.findTakeoverObstacle(!hasActive).stream())
            .findFirst();
  }

  /** Builds the state to send to the other instance; empty if there is none. */
  Optional<InstanceHeartbeat> buildHeartbeat(SiteView view, long nowNanos, long wallMillis) {
    InstanceElection instances = election;
    if (instances == null) {
      return Optional.empty();
    }
    List<InstanceHeartbeat.ServerDetail> details = new ArrayList<>();
    Set<ServiceName> busy = new HashSet<>();
    Set<ServerAddress> unfenced = new HashSet<>();
    for (ServiceController service : services.managed.values()) {
      ServiceName name = service.service().name();
      service.pool().servers().stream()
          .map(server -> server.address())
          .filter(server -> service.persistentStates().get(server).fencePending())
          .forEach(unfenced::add);
      service.pool().servers().stream()
          .filter(
              server -> server.floor() != HealthLevel.OK || !server.statusMessage().isPlainText())
          .forEach(
              server ->
                  details.add(
                      new InstanceHeartbeat.ServerDetail(
                          name, server.address(), server.floor(), server.statusMessage())));
      if (!service.processHandover().canHandOver(nowNanos)) {
        busy.add(name);
      }
    }
    boolean ready = isReadyToTakeOver(instances, nowNanos);
    boolean handingOver = instances.role() == InstanceElection.Role.HANDING_OVER;
    return Optional.of(
        new InstanceHeartbeat(
            view,
            instances.term(),
            !instances.isPassive(),
            ready,
            handingOver,
            leaseStore.lastProposalSequence,
            wallMillis,
            busy,
            details,
            unfenced));
  }

  // Planned restart

  boolean isRestartPending() {
    return pendingRestart != null;
  }

  /**
   * Returns the services that lose their ACTIVE server unless the lease is kept for the next
   * process.
   */
  private List<ServiceController> servicesToKeep(long nowNanos) {
    return services.managed.values().stream()
        .filter(controller -> controller.needsLeaseAcrossRestart(nowNanos))
        .toList();
  }

  /**
   * Describes what prevents MPP from keeping its leases across a restart, or returns an empty
   * string if nothing does.
   */
  private String describeRestartObstacles(long nowNanos) {
    List<String> obstacles = new ArrayList<>();
    if (election != null && services.isActing()) {
      obstacles.add("the standby instance takes over when this instance exits (mpp node handover)");
    }
    for (ServiceController controller : servicesToKeep(nowNanos)) {
      controller
          .processHandover()
          .restartObstacle(nowNanos)
          .ifPresent(obstacle -> obstacles.add(controller.service().name() + ": " + obstacle));
    }
    services
        .inheritedLeases
        .keySet()
        .forEach(service -> obstacles.add(service + ": the previous restart has not finished"));
    return String.join("; ", obstacles);
  }

  /** Returns the reply that a restart request would get now, without changing anything. */
  OperatorResult previewRestart(SiteEvent.OperatorRestart request, long nowNanos) {
    String obstacles = describeRestartObstacles(nowNanos);
    return obstacles.isEmpty()
        ? OperatorResult.started("restarting the node; its ACTIVE servers remain writable")
        : request.forceExit()
            ? OperatorResult.started("restarting the node and releasing its leases: " + obstacles)
            : OperatorResult.refused(obstacles);
  }

  /**
   * Answers a restart request and starts keeping the leases. With a forced exit, those that cannot
   * be kept are released.
   */
  void handleRestart(SiteEvent.OperatorRestart request, StepContext step) {
    long nowNanos = step.nowNanos();
    String obstacles = describeRestartObstacles(nowNanos);
    boolean refused = !obstacles.isEmpty() && !request.forceExit();
    OperatorResult result =
        refused ? OperatorResult.refused(obstacles) : OperatorResult.started("the node is exiting");
    String message =
        obstacles.isEmpty() ? "OK" : refused ? result.toLine() : "releasing " + obstacles;
    step.emit(
        SiteCommand.AppendJournal.ofCommand(
            "",
            localSite().name(),
            0,
            new JournalDetail.Command("restart", request.reason(), refused),
            message,
            request.requestedBy()));
    step.emit(new SiteCommand.ReplyToOperator(result));
    if (refused) {
      return;
    }
    pendingRestart = request;
    readyToExitSinceNanos = LeaseClock.NEVER;
    services.running.values().forEach(service -> service.beginRestart(request, step));
    if (request.forceExit()) {
      stepDownReason = Optional.of(new PoolHealth(false, "this node is shutting down"));
    }
  }

  /**
   * Tells the daemon to exit once every lease is kept or released, or cancels an unforced restart
   * that has failed.
   */
  void advanceExit(StepContext step) {
    SiteEvent.OperatorRestart request = pendingRestart;
    if (request == null) {
      exitIfWritableUnattended(step);
      return;
    }
    List<LeaseCommand.HeldLease> kept = new ArrayList<>();
    List<RunningService> unattended = new ArrayList<>();
    boolean done = true;
    for (RunningService service : services.running.values()) {
      LeaseEntry entry = services.lease(service.service().name()).entry();
      switch (service.restartProgress(step.nowNanos())) {
        case RestartProgress.NoLease _ -> {}
        case RestartProgress.WritableUnattended _ -> unattended.add(service);
        case RestartProgress.LeaseKept _ ->
            kept.add(new LeaseCommand.HeldLease(entry.service(), entry.epoch()));
        case RestartProgress.Pending _ -> done = false;
        case RestartProgress.Failed(String reason) -> {
          if (!request.forceExit()) {
            services.running.values().forEach(RunningService::cancelRestart);
            pendingRestart = null;
            step.emit(new SiteCommand.CancelRestart(entry.service() + ": " + reason));
            return;
          }
          done = false; // A forced restart waits until the lease is released.
        }
      }
    }
    if (done && !yieldLeadershipBeforeExit(step)) {
      emitExit(unattended, kept, step);
    }
  }

  /**
   * During shutdown of a single-site deployment, exits without fencing if all held services can
   * stay writable without MPP. This is safe because no other site can become ACTIVE (R14).
   */
  private void exitIfWritableUnattended(StepContext step) {
    if (stepDownReason.isEmpty()) {
      return; // Fast path for the common case, because this runs after every event.
    }
    List<ServiceController> held =
        services.managed.values().stream().filter(ServiceController::isRecordedHolder).toList();
    if (!held.isEmpty()
        && held.stream()
            .allMatch(
                controller ->
                    controller.processHandover().staysWritableUnattended(step.nowNanos()))) {
      emitExit(held, List.of(), step);
    }
  }

  private void emitExit(
      List<? extends RunningService> unattended,
      List<LeaseCommand.HeldLease> kept,
      StepContext step) {
    exiting = true;
    for (RunningService controller : unattended) {
      String service = controller.service().name().name();
      String server =
          controller.pool().active().map(active -> active.address().toString()).orElse("");
      String reason = "this node is shutting down; its server remains writable";
      step.emit(
          AppendJournalBuilder.builder()
              .service(service)
              .type(JournalKind.UNATTENDED_WRITES)
              .subject(server)
              .epoch(services.lease(controller.service().name()).entry().epoch())
              .message(reason)
              .to("ENDS")
              .build());
    }
    step.emit(new SiteCommand.ExitProcess(kept, List.copyOf(services.inheritedLeases.keySet())));
  }

  /**
   * Transfers Raft leadership before the exit, because an election would delay the other sites'
   * renewals.
   *
   * @return whether the exit must still wait
   */
  private boolean yieldLeadershipBeforeExit(StepContext step) {
    readyToExitSinceNanos = LeaseClock.trackTrueSince(true, readyToExitSinceNanos, step.nowNanos());
    Optional<SiteId> next = leaseStore.leaderPlacement.anyConnectedMember();
    if (!leaseStore.leaderPlacement.isLeader
        || next.isEmpty()
        || step.nowNanos() - readyToExitSinceNanos > YIELD_TIMEOUT_NANOS) {
      return false;
    }
    if (step.nowNanos() >= nextYieldAtNanos) {
      nextYieldAtNanos = step.nowNanos() + YIELD_RETRY_NANOS;
      step.emit(new SiteCommand.YieldLeadership(next.get()));
    }
    return true;
  }
}
