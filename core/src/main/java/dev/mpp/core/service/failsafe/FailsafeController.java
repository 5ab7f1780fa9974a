package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;

/**
 * Turns failsafe mode on and off for the local ACTIVE server. The order of the steps ensures that
 * the lease store has a record whenever the server can obtain a permit (R28):
 *
 * <pre>
 * record in the lease store   next step
 * --------------------------  ---------------------------------------------------------
 * none, and one is wanted     propose the record
 * as wanted                   if a poll shows the mode off: note the server's connections,
 *                             see the replica connected afterwards, and enable the mode
 * no longer wanted            disable it on the server, and then propose the removal
 * </pre>
 *
 * <p>A promotion removes the record itself, after the wait of R29. Event-loop thread only.
 */
public final class FailsafeController {
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** Longer than the command's own timeout, so that two commands never overlap. */
  private static final long LOST_COMMAND_NANOS = 10_000_000_000L;

  private enum Action {
    PREPARE,
    ENABLE,
    DISABLE
  }

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetState inSyncSet;
  private final InSyncSetController inSyncController;
  private final StrictSemiSync strictMode;

  private final CommandTracker command = new CommandTracker();

  /** Whether the last command noted the server's connections, and may be followed by enabling. */
  private boolean prepared;

  private long nextProposalAtNanos = LeaseClock.NEVER;

  /** The epoch in which this process has verified that the server is disabled, or -1. */
  private long revokedInEpoch = -1;

  /** The latest proposal to remove the record, and its epoch. It may still be committed. */
  private long removalSequence;

  private long removalEpoch = -1;

  public FailsafeController(
      ServiceContext context,
      InSyncSetState inSyncSet,
      InSyncSetController inSyncController,
      StrictSemiSync strictMode) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.inSyncSet = inSyncSet;
    this.inSyncController = inSyncController;
    this.strictMode = strictMode;
  }

  /** Takes the next step; called after the in-sync set has been checked in the same evaluation. */
  public void update(StepContext step) {
    LeaseEntry entry = lease.entry();
    LocalServerState active = localPool.activeServer();
    if ((!topology.service().failsafe() && entry.failsafe().isEmpty())
        || active == null
        || active.fence.isPending()
        || strictMode.isSuspended(active.address)
        || !entry.serving()
        || !lease.canActAsHolder(step.nowNanos())
        || (command.isPending() && !command.isDue(step.nowNanos()))) {
      return;
    }
    FailsafeGrant recorded = entry.failsafe().orElse(null);
    boolean removalMayCommit =
        removalEpoch == entry.epoch() && entry.inSyncSequence() < removalSequence;
    if (recorded == null) {
      prepared = false;
      findAcknowledgingReplica(active, step)
          .ifPresent(
              replica ->
                  propose(Optional.of(new FailsafeGrant(active.address, replica.address())), step));
    } else if (removalMayCommit || (revokedInEpoch == entry.epoch() && !isWanted(recorded))) {
      propose(Optional.empty(), step);
    } else if (!isWanted(recorded)) {
      send(active, Action.DISABLE, step);
    } else if (active.polls.wasPolledSince(command.answeredAtNanos())
        && !active.polls.requireFacts().failsafe().enabled()) {
      findAcknowledgingReplica(active, step)
          .filter(replica -> replica.address().equals(recorded.replica()))
          // The replica's connection is then one of those that were noted.
          .filter(replica -> !prepared || replica.polledAfterNanos() >= command.answeredAtNanos())
          .ifPresent(_ -> send(active, prepared ? Action.ENABLE : Action.PREPARE, step));
    }
  }

  /** Returns whether the configuration and the in-sync set allow failsafe mode. */
  private boolean isApplicable() {
    return topology.service().failsafe()
        && topology.service().rpoZero()
        && topology.config().members().size() >= 3
        && lease.entry().inSyncSites().size() > 1
        && !inSyncSet.isInvalid();
  }

  private boolean isWanted(FailsafeGrant grant) {
    return isApplicable() && localPool.isActive(grant.server()) && isInSync(grant.replica());
  }

  private boolean isInSync(ServerAddress replica) {
    RelayLogId relayLog = lease.entry().relayLog();
    // With two servers, the lease entry names only the site.
    return relayLog.server().isEmpty()
        ? !topology.hasMoreThanTwoServers()
        : relayLog.belongsTo(replica);
  }

  /** Returns the remote in-sync replica if it has the server's only semi-sync connection. */
  private Optional<ServerObservation> findAcknowledgingReplica(
      LocalServerState active, StepContext step) {
    if (!isApplicable()
        || !inSyncController.hasInSyncReplica(active, step.nowNanos())
        || active.unknownReplicas.isSuspected()) {
      return Optional.empty();
    }
    return directory.findObservation(
        server ->
            !server.site().equals(topology.localSite())
                && lease.entry().inSyncSites().contains(server.site())
                && isInSync(server.address())
                && server.isReachable()
                && server.requireFacts().isConnectedToSource()
                && server.requireFacts().semiSync().acknowledging()
                && topology.isDirectSourceOf(active.address, server),
        step);
  }

  private void propose(Optional<FailsafeGrant> grant, StepContext step) {
    if (step.nowNanos() < nextProposalAtNanos) {
      return;
    }
    nextProposalAtNanos = step.nowNanos() + RETRY_NANOS;
    long epoch = lease.entry().epoch();
    long sequence =
        step.propose(origin -> new LeaseCommand.SetFailsafe(origin, topology.name(), epoch, grant));
    if (grant.isEmpty()) {
      removalSequence = sequence;
      removalEpoch = epoch;
    }
  }

  private void send(LocalServerState active, Action action, StepContext step) {
    if (!command.isDue(step.nowNanos())) {
      return;
    }
    assert lease.holdsLease(step.nowNanos()) : "R30: change of failsafe mode without the lease";
    assert action != Action.ENABLE || lease.entry().failsafe().isPresent()
        : "R28: failsafe mode that the lease store has not recorded";
    revokedInEpoch = -1;
    prepared = false;
    command.scheduleAt(step.nowNanos() + LOST_COMMAND_NANOS);
    long id =
        commandRouter.begin(command, step, (result, later) -> onResult(action, result, later));
    step.emit(
        action == Action.PREPARE
            ? new SiteCommand.PrepareFailsafe(topology.name(), active.address, id)
            : new SiteCommand.SetFailsafe(
                topology.name(), active.address, id, action == Action.ENABLE));
  }

  private void onResult(Action action, SiteEvent.ChangeDone result, StepContext step) {
    prepared = result.ok() && action == Action.PREPARE;
    command.scheduleAt(step.nowNanos() + (prepared ? 0 : RETRY_NANOS));
    if (!result.ok()) {
      if (command.recordOutcome(result.detail())) {
        journal(result, "FAILED", "could not change failsafe mode: " + result.detail(), step);
      }
    } else if (action == Action.ENABLE) {
      command.recordOutcome("");
      String reason = "failsafe mode is ready: the server stays writable if MPP fails";
      journal(result, "ALLOWED", reason, step);
    } else if (action == Action.DISABLE) {
      revokedInEpoch = lease.entry().epoch();
      String reason =
          topology.service().failsafe()
              ? "its replica has left the in-sync set"
              : "it is turned off in mpp.yml";
      journal(result, "REVOKED", "failsafe mode has ended: " + reason, step);
    }
  }

  private void journal(
      SiteEvent.ChangeDone result, String outcome, String reason, StepContext step) {
    journal.append(step, JournalKind.UNATTENDED_WRITES, result.server(), outcome, reason);
  }
}
