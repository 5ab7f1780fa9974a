package dev.mpp.core.service.replication;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Brings the replication of the local servers to its desired state, with one command per server at
 * a time.
 *
 * <pre>
 * server                    desired state
 * ------------------------  ----------------------------------------------------------
 * being fenced or promoted  unchanged
 * ACTIVE                    not replicating
 * asked by holder to stop   I/O thread stopped, applier running
 * has errant transactions   not replicating, unless the ACTIVE site relies on its ACKs
 * standby                   DesiredReplication, reached through ReplicationRepairRule
 * </pre>
 *
 * <p>While the service is paused, only the holder's assignments are executed. Replicas are left
 * unchanged while no server is writable. A replica never waits for semi-sync ACKs itself.
 *
 * <p>A command is journaled when its result arrives, so that the journal reports only what
 * happened.
 *
 * <p>Event-loop thread only.
 */
public final class ReplicationReconciler {
  private static final long RETRY_NANOS = 2_000_000_000L;

  /** Long, because a server without the semi-sync plugin never changes. */
  private static final long ACK_MODE_RETRY_NANOS = 10_000_000_000L;

  private static final long START_BUDGET_NANOS = 2_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final CommandRouter commandRouter;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PromotionProgress promotionProgress;
  private final SemiSyncReplicaSelector replicaSelector;

  /** Ensures that no assignment is executed twice. */
  private @Nullable SemiSyncAssignment lastExecutedAssignment;

  /** The local replicas that are kept stopped for the holder's {@link PlannedReplacement}. */
  private final Set<ServerAddress> stoppedForReplacement = new HashSet<>();

  public ReplicationReconciler(
      ServiceContext context,
      PromotionProgress promotionProgress,
      SemiSyncReplicaSelector replicaSelector) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.commandRouter = context.commandRouter();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.promotionProgress = promotionProgress;
    this.replicaSelector = replicaSelector;
  }

  /** Issues the replication commands that are due. Called after every event. */
  public void reconcile(StepContext step) {
    // The holder may already have reloaded an mpp.yml with a third server, even if this site has
    // not.
    Optional<SemiSyncAssignment> assignment = replicaSelector.activeSiteAssignment(step);
    assignment
        .filter(request -> !request.acknowledges() && isExecutable(request, step))
        .ifPresent(request -> executeStopRequest(request, step));
    assignment
        .filter(request -> request.acknowledges() && isExecutable(request, step))
        .ifPresent(request -> executeAckAssignment(request, step));
    List<ServerAddress> toStop = replicaSelector.activeSiteStoppedReplicas(step);
    for (LocalServerState server : localPool.localServers()) {
      if (toStop.contains(server.address) && !localPool.isActive(server.address)) {
        keepStopped(server, step);
      } else if (stoppedForReplacement.contains(server.address) && isIdle(server)) {
        resumeAfterReplacement(server, step);
      }
    }
    if (ownership.isPaused()) {
      // An operator may be working on a paused service.
      return;
    }
    boolean simplePair = !topology.managesReplication() && !topology.hasMoreThanTwoServers();
    ServerObservation active = null;
    for (LocalServerState server : localPool.localServers()) {
      if (localPool.isActive(server.address)) {
        stopReplicationOnActive(server, step);
      } else if (simplePair
          && server.polls.pollFailure() == null
          && server.polls.isConnectedToSource()
          && !server.polls.isReplicationStopped()
          && !server.polls.isSemiSyncSourceEnabled()
          && !server.divergence.isErrant()) {
        // Fast path for the common case, because this runs after every event.
        server.replicationRetry.recordPoll(true, step.nowNanos());
      } else if (isIdle(server)
          // Commits would wait for the ACKs of a replica that is about to stop.
          && !server.stop.isAnnounced()
          && !toStop.contains(server.address)
          && !mayRenewFailsafePermit(server)) {
        active =
            active == null
                ? directory.findActiveOtherThan(server.address, step).orElse(null)
                : active;
        if (active != null) {
          reconcileReplica(server, active, assignment, step);
        }
      }
    }
  }

  /**
   * A node that has just started cannot tell from its outdated lease entry whether the ACTIVE
   * server depends on the replica's connection, and leaves that connection alone (R30).
   */
  private boolean mayRenewFailsafePermit(LocalServerState server) {
    return topology.service().failsafe()
        && !lease.isCaughtUp()
        && server
            .polls
            .facts()
            .filter(facts -> facts.isReplicating() && facts.semiSync().acknowledging())
            .isPresent();
  }

  /** Keeps a replica from receiving commits that it may have to acknowledge later. */
  private void keepStopped(LocalServerState server, StepContext step) {
    // The interruption must neither fail the replica nor delay its restart.
    server.health.resetReplicationGrace();
    server.replicationRetry.reset();
    if (!isIdle(server) || lease.entry().relayLog().belongsTo(server.address)) {
      return;
    }
    if (stoppedForReplacement.add(server.address)
        || (server.polls.isIoThreadStarted()
            && isRetryDue(server.replicationChanges.lastCommandAtNanos(), step))) {
      stopIoThread(server, "the semi-sync replica is being changed", step);
    }
  }

  /**
   * Undoes {@link #keepStopped}. The repair rule restarts the replica unless the service is paused.
   */
  private void resumeAfterReplacement(LocalServerState server, StepContext step) {
    stoppedForReplacement.remove(server.address);
    if (ownership.isPaused()
        && server
            .polls
            .facts()
            .flatMap(ServerFacts::replication)
            .filter(ReplicationStatus::applierRunning)
            .isPresent()
        && !server.divergence.isErrant()
        && directory.findActiveOtherThan(server.address, step).isPresent()) {
      startReplication(
          server, SemiSyncAckMode.NEVER, 0, "the change of the semi-sync replica has ended", step);
    }
  }

  /**
   * Stops an I/O thread that was started on the ACTIVE server, because MySQL would silently merge
   * another server's errant transactions. With unmanaged replication, a thread that cannot connect
   * is left alone, since stopping it blocks for the whole connection attempt.
   */
  private void stopReplicationOnActive(LocalServerState server, StepContext step) {
    if ((topology.managesReplication()
            ? server.polls.isIoThreadStarted()
            : server.polls.isConnectedToSource())
        && server.polls.wasPolledSince(server.writability.promotedAtNanos())) {
      stopReplication(server, "the ACTIVE server must not replicate", step);
    }
  }

  /**
   * Returns whether the assignment has not been executed and has not expired on this node's clock.
   */
  private boolean isExecutable(SemiSyncAssignment assignment, StepContext step) {
    boolean issuedLocally =
        replicaSelector.currentAssignment().isPresent()
            && !assignment.afterView().equals(SiteView.ViewId.NONE);
    return !assignment.equals(lastExecutedAssignment)
        && (issuedLocally
            || step.nowNanos() - SemiSyncReplicaSelector.validityNanos(assignment.budgetNanos())
                < step.viewCreatedAtNanos(assignment.afterView()));
  }

  private void executeStopRequest(SemiSyncAssignment assignment, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(assignment.server());
    if (server != null
        && !server.replicationChanges.hasPendingCommand()
        && !promotionProgress.isPromoting(server.address)) {
      lastExecutedAssignment = assignment;
      stopIoThread(
          server,
          "the ACTIVE server is unreachable and must not acknowledge further commits",
          step);
    }
  }

  /**
   * Enables ACKs on the assigned replica if it can keep its source. Commits may be waiting and no
   * relay log is discarded, so positions are not compared.
   */
  private void executeAckAssignment(SemiSyncAssignment assignment, StepContext step) {
    LocalServerState server = localPool.localServerOrNull(assignment.server());
    ServerObservation active =
        directory.findActiveOtherThan(assignment.server(), step).orElse(null);
    if (server != null
        && active != null
        && isIdle(server)
        && !server.divergence.isErrant()
        && !server.polls.isSemiSyncSourceEnabled()
        && server
            .polls
            .facts()
            .filter(
                facts ->
                    facts.isReadOnly()
                        && DesiredReplication.canResumeFrom(
                            facts,
                            active.address(),
                            stoppedForReplacement.contains(server.address)))
            .isPresent()) {
      lastExecutedAssignment = assignment;
      stoppedForReplacement.remove(server.address);
      String reason = "it is now the semi-sync replica";
      startReplication(server, SemiSyncAckMode.ONCE, assignment.budgetNanos(), reason, step);
    }
  }

  /**
   * Returns whether MPP has no fence, promotion, make-writable command or replication command in
   * progress on the server. Client activity is irrelevant.
   */
  private boolean isIdle(LocalServerState server) {
    return !server.fence.isPending()
        && !server.writability.isMakeWritableInFlight()
        && !server.replicationChanges.hasPendingCommand()
        && !promotionProgress.isPromoting(server.address);
  }

  private void reconcileReplica(
      LocalServerState server,
      ServerObservation active,
      Optional<SemiSyncAssignment> assignment,
      StepContext step) {
    ServerFacts facts = server.polls.facts().filter(ServerFacts::isReadOnly).orElse(null);
    boolean assignmentPending = assignment.isPresent() && isExecutable(assignment.get(), step);
    DesiredReplication desired =
        DesiredReplication.of(
            server, topology, lease, localPool, active, assignment, assignmentPending);
    ServerAddress source =
        desired
            .source()
            .map(preferred -> shouldBypassRelay(server, preferred) ? active.address() : preferred)
            .orElse(null);
    if (server.polls.pollFailure() != null) {
      server.replicationRetry.reset(); // The server may return with different data.
      server.divergence.recordPurgedLogError("");
      return;
    }
    // A poll taken during the last command must not trigger the next one.
    boolean stale =
        topology.hasMoreThanTwoServers()
            && !server.polls.wasPolledSince(server.replicationChanges.lastCommandAtNanos());
    if (facts == null || source == null || stale || !hasRecentPoll(server, step)) {
      return;
    }
    server.replicationRetry.setDesiredSource(source);
    server.replicationRetry.recordPoll(isReplicatingFrom(facts, source), step.nowNanos());
    if (server.divergence.isErrant()
        && server.polls.isIoThreadStarted()
        && server.divergence.divergenceError().isEmpty()) {
      if (!isInSyncStandby()) {
        stopReplication(
            server, "it has transactions that ACTIVE " + active.address() + " lacks", step);
      }
      return;
    }
    Optional<ServerFacts> sourceFacts =
        Optional.ofNullable(localPool.localServerOrNull(source))
            .filter(localSource -> hasRecentPoll(localSource, step))
            .flatMap(local -> local.polls.facts());
    boolean assigned = desired.ackMode() == SemiSyncAckMode.ONCE;
    long budgetNanos = assigned ? assignment.orElseThrow().budgetNanos() : 0;
    ReplicationRepairRule.Action action =
        ReplicationRepairRule.decide(
            new ReplicationRepairRule.Situation(
                persistentStates.withAllLocalHarmlessGtids(facts),
                active,
                source,
                sourceFacts,
                topology.managesReplication(),
                localPool.pool().findServer(server.address).orElseThrow().type()
                    == ServerType.READ_ONLY,
                desired.inSyncReplica(),
                server.replicationRetry.attempts(),
                server.replicationRetry.downtimeNanos(step.nowNanos())));
    if (server.polls.isSemiSyncSourceEnabled()
        && (startsReplication(action) || !server.polls.isReplicationStopped())
        && isRetryDue(server.replicationChanges.semiSyncCommandAtNanos(), step)) {
      disableSemiSyncSource(server, step);
    }
    perform(
        isForcedFailed(server.address)
            ? ReplicationRepairRule.restrictToStart(action, facts, active.address())
            : action,
        server,
        source,
        desired.ackMode(),
        budgetNanos,
        step);
    if (action instanceof ReplicationRepairRule.NoAction
        && (assigned || isRetryDue(server.replicationChanges.lastCommandAtNanos(), step))) {
      correctAckMode(server, facts.semiSync(), desired.ackMode(), budgetNanos, step);
    }
    if (assigned
        && server.replicationChanges.hasPendingCommand()
        && !(action instanceof ReplicationRepairRule.Stop)) {
      lastExecutedAssignment = assignment.orElseThrow();
    }
  }

  /**
   * Returns whether the server must replicate from the ACTIVE server instead of the local
   * intermediate source. A repaired intermediate source has a new binary log, so a replica behind
   * its start bypasses it until it has caught up.
   */
  private boolean shouldBypassRelay(LocalServerState server, ServerAddress relay) {
    ServerFacts facts = server.polls.facts().orElse(null);
    LocalServerState relayState =
        localPool.isActive(relay) ? null : localPool.localServerOrNull(relay);
    if (facts == null || relayState == null) {
      return false;
    }
    if (facts.hasSource(relay) && facts.replication().orElseThrow().needsPurgedBinlogs()) {
      server.replicationChanges.bypassRelayUntil(
          relayState.polls.facts().map(ServerFacts::executed));
    }
    server.replicationChanges.endRelayBypassIfReached(facts.executed());
    return server.replicationChanges.relayBypassTarget().isPresent();
  }

  /** Returns whether the server's facts are at most three poll intervals old. */
  private boolean hasRecentPoll(LocalServerState server, StepContext step) {
    return step.nowNanos() - server.polls.factsAtNanos()
        <= 3 * topology.service().pollIntervalNanos();
  }

  private static boolean isRetryDue(long lastAttemptNanos, StepContext step) {
    return step.nowNanos() >= lastAttemptNanos + RETRY_NANOS;
  }

  /**
   * Returns whether replication is running. The source is compared only if MPP manages replication.
   */
  private boolean isReplicatingFrom(ServerFacts facts, ServerAddress source) {
    return facts.isReplicating() && (!topology.managesReplication() || facts.hasSource(source));
  }

  /** Returns whether an override keeps the server failed, for example during a reseed. */
  private boolean isForcedFailed(ServerAddress address) {
    Optional<PoolState.Server> poolServer = localPool.pool().findServer(address);
    return poolServer
        .flatMap(member -> member.override().forcedState())
        .filter(ServerState::isFailed)
        .isPresent();
  }

  private static boolean startsReplication(ReplicationRepairRule.Action action) {
    return action instanceof ReplicationRepairRule.Start
        || action instanceof ReplicationRepairRule.ChangeSource;
  }

  /**
   * Executes the action, subject to backoff. An assigned semi-sync replica skips the backoff
   * because commits may be waiting.
   */
  private void perform(
      ReplicationRepairRule.Action action,
      LocalServerState server,
      ServerAddress source,
      SemiSyncAckMode ackMode,
      long budgetNanos,
      StepContext step) {
    if (startsReplication(action)
        && (!server.replicationRetry.isAttemptDue(step.nowNanos())
            || server.replicationChanges.isBackingOff(step.nowNanos()))
        && ackMode != SemiSyncAckMode.ONCE) {
      return;
    }
    server.replicationRetry.setNeedsOperator(
        action instanceof ReplicationRepairRule.Wait blocked && blocked.needsOperator());
    switch (action) {
      case ReplicationRepairRule.NoAction _ -> server.replicationRetry.setWaitReason("");
      case ReplicationRepairRule.Wait wait -> recordWaitReason(wait.reason(), server, step);
      case ReplicationRepairRule.Stop stop -> {
        if (ackMode == SemiSyncAckMode.ONCE) {
          server.replicationChanges.skipRetryDelay(step.nowNanos());
        }
        stopReplication(server, stop.reason(), step);
      }
      case ReplicationRepairRule.Start start -> {
        server.replicationRetry.recordAttempt(step.nowNanos());
        startReplication(server, ackMode, budgetNanos, start.reason() + "; started", step);
      }
      case ReplicationRepairRule.ChangeSource change ->
          changeSource(server, source, ackMode, budgetNanos, change.reason(), step);
    }
  }

  /**
   * Records and journals why replication repair is waiting, once the disconnect grace period has
   * passed and only if the reason has changed.
   */
  private void recordWaitReason(String reason, LocalServerState server, StepContext step) {
    boolean pastGrace =
        server.replicationRetry.downtimeNanos(step.nowNanos())
            >= ReplicationRepairRule.DISCONNECT_GRACE_NANOS;
    if (pastGrace && !reason.equals(server.replicationRetry.waitReason())) {
      server.replicationRetry.setWaitReason(reason);
      journal.append(step, JournalKind.REPLICATION, server.address, "WAITING", reason);
    }
  }

  /** Reconnects a running replica that sends ACKs when it should not, or the reverse. */
  private void correctAckMode(
      LocalServerState server,
      SemiSyncStatus actual,
      SemiSyncAckMode desired,
      long budgetNanos,
      StepContext step) {
    boolean wrong =
        switch (desired) {
          case UNCHANGED -> false;
          case NEVER -> actual.acknowledging();
          case ONCE -> true;
          case ALWAYS -> !actual.acknowledging();
        };
    boolean due =
        desired == SemiSyncAckMode.ONCE
            || step.nowNanos()
                >= server.replicationChanges.ackModeCorrectedAtNanos() + ACK_MODE_RETRY_NANOS;
    if (wrong && due && server.polls.isIoThreadStarted() && !server.polls.isReplicationStopped()) {
      server.replicationChanges.recordAckModeCommand(
          desired == SemiSyncAckMode.ONCE ? LeaseClock.NEVER : step.nowNanos());
      startReplication(
          server,
          desired,
          budgetNanos,
          desired == SemiSyncAckMode.NEVER
              ? "it is not the selected semi-sync replica, so it replicates asynchronously"
              : "it was selected as the semi-sync replica",
          step);
    }
  }

  /** Returns whether another site's ACTIVE server relies on this site's ACKs. */
  private boolean isInSyncStandby() {
    return topology.service().semiSync()
        && lease.entry().inSyncSites().contains(topology.config().localSite())
        && (localPool.pool().active().isEmpty() || directory.isLocalSiteDeposed());
  }

  // Replication commands

  /**
   * Starts replication from the configured source. The caller ensures that this loses nothing.
   *
   * @param budgetNanos the time budget, or 0 for the default
   */
  public void startReplication(
      LocalServerState server,
      SemiSyncAckMode ackMode,
      long budgetNanos,
      String reason,
      StepContext step) {
    AppendJournal success = describe(server, "", "", reason);
    step.emit(
        new SiteCommand.StartReplication(
            topology.name(),
            server.address,
            beginReplicationCommand(server, "start replication", success, step),
            ackMode,
            activePosition(server, step),
            budgetNanos > 0 ? budgetNanos : START_BUDGET_NANOS));
  }

  /**
   * Configures the source, which may be the current one, and starts replication.
   *
   * @param budgetNanos the time budget, or 0 for the default
   */
  public void changeSource(
      LocalServerState server,
      ServerAddress source,
      SemiSyncAckMode ackMode,
      long budgetNanos,
      String reason,
      StepContext step) {
    server.replicationRetry.setDesiredSource(source);
    server.replicationRetry.recordAttempt(step.nowNanos());
    String formerSource =
        server
            .polls
            .facts()
            .flatMap(ServerFacts::replication)
            .map(ReplicationStatus::source)
            .orElse("");
    AppendJournal success = describe(server, formerSource, source, reason);
    step.emit(
        new SiteCommand.ChangeSource(
            topology.name(),
            server.address,
            beginReplicationCommand(server, "replicate from " + source, success, step),
            source,
            ackMode,
            activePosition(server, step),
            budgetNanos > 0 ? budgetNanos : SemiSyncReplicaSelector.CHANGE_SOURCE_BUDGET_NANOS));
  }

  /**
   * Replicates from another replica while no server is ACTIVE.
   *
   * @param target the donor's position, which may include transactions with the server's own ID
   */
  public void fetchFrom(
      LocalServerState server,
      ServerAddress donor,
      GtidSet target,
      long budgetNanos,
      String reason,
      StepContext step) {
    SemiSyncAckMode ackMode = DesiredReplication.defaultAckMode(topology.service(), false);
    AppendJournal success = describe(server, "", donor, reason);
    long id = beginReplicationCommand(server, "replicate from " + donor, success, step);
    step.emit(
        topology.managesReplication()
            ? new SiteCommand.ChangeSource(
                topology.name(),
                server.address,
                id,
                donor,
                ackMode,
                Optional.of(target),
                budgetNanos)
            : new SiteCommand.StartReplication(
                topology.name(), server.address, id, ackMode, Optional.of(target), budgetNanos));
  }

  private Optional<GtidSet> activePosition(LocalServerState server, StepContext step) {
    return directory
        .findActiveOtherThan(server.address, step)
        .map(active -> active.requireFacts().executed());
  }

  /**
   * Stops both threads so that received transactions do not mix with errant ones. Does nothing if
   * another command is pending or was sent recently.
   */
  void stopReplication(LocalServerState server, String reason, StepContext step) {
    if (!server.replicationChanges.hasPendingCommand()
        && isRetryDue(server.replicationChanges.lastCommandAtNanos(), step)) {
      AppendJournal success = describe(server, "", "STOPPED", reason);
      long id = beginReplicationCommand(server, "stop replication", success, step);
      step.emit(new SiteCommand.StopReplication(topology.name(), server.address, id));
    }
  }

  /**
   * Stops receiving from the source. Under {@code rpo: zero} the applier continues, because the
   * relay log may hold acknowledged commits.
   */
  public void stopReceiving(LocalServerState server, String reason, StepContext step) {
    if (!topology.service().rpoZero()) {
      stopReplication(server, reason, step);
    } else if (!server.replicationChanges.hasPendingCommand()
        && isRetryDue(server.replicationChanges.lastCommandAtNanos(), step)) {
      stopIoThread(server, reason, step);
    }
  }

  private void stopIoThread(LocalServerState server, String reason, StepContext step) {
    AppendJournal success = describe(server, "", "STOPPED", reason);
    long id = beginReplicationCommand(server, "stop the I/O thread", success, step);
    step.emit(new SiteCommand.StopIoThread(topology.name(), server.address, id));
  }

  /**
   * Turns off waiting for ACKs that is left over from an earlier role. The replica's applier would
   * otherwise wait forever.
   */
  public void disableSemiSyncSource(LocalServerState server, StepContext step) {
    server.replicationChanges.recordSemiSyncCommand(step.nowNanos());
    step.emit(
        new SiteCommand.SetSemiSync(
            topology.name(), server.address, commandIds.next(), Action.OFF));
  }

  private AppendJournal describe(LocalServerState server, Object from, Object to, String reason) {
    return journal.journalEntry(JournalKind.REPLICATION, server.address, from, to, reason, "");
  }

  /**
   * Returns a new command ID and marks the server busy until the result arrives. The result is
   * journaled, and the server is polled unless it has left the pool.
   *
   * @param action what the command does, to complete "could not"
   * @param success the journal entry if the command succeeds
   */
  public long beginReplicationCommand(
      LocalServerState server, String action, AppendJournal success, StepContext step) {
    return server.replicationChanges.beginCommand(
        commandRouter,
        step,
        (result, later) -> {
          if (result.ok()) {
            later.emit(success);
          } else {
            String reason = "could not " + action + ": " + result.detail();
            journal.append(later, success.type(), server.address, "FAILED", reason);
          }
          if (localPool.localServerOrNull(server.address) != null) {
            localPool.pollWithin(server.address, 0, later);
          }
        });
  }
}
