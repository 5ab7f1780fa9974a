package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.CommandIds;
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
import org.jspecify.annotations.Nullable;

/**
 * Turns failsafe mode on and off for the local ACTIVE server. The order of the steps ensures that
 * the lease store has a record whenever the server can obtain a permit (R28):
 *
 * <pre>
 * record in the lease store   next step
 * --------------------------  ---------------------------------------------------------
 * none, and one is wanted     propose the record
 * as wanted                   enable failsafe mode on the server, if a poll shows it off
 * no longer wanted            disable it on the server, and then propose the removal
 * </pre>
 *
 * <p>A promotion removes the record itself, after {@link PermitExpiryRule}. Event-loop thread only.
 */
public final class FailsafeController {
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** Longer than the command's own timeout, so that two commands never overlap. */
  private static final long LOST_COMMAND_NANOS = 10_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetState inSyncSet;
  private final InSyncSetController inSyncController;
  private final StrictSemiSync strictMode;

  /** The unanswered command, or null. */
  private SiteCommand.@Nullable SetFailsafe pendingCommand;

  private long nextCommandAtNanos = LeaseClock.NEVER;
  private long commandDoneAtNanos = LeaseClock.NEVER;
  private long nextProposalAtNanos = LeaseClock.NEVER;
  private String lastJournaledFailure = "";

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
    this.commandIds = context.commandIds();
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
        || (pendingCommand != null && step.nowNanos() < nextCommandAtNanos)) {
      return;
    }
    FailsafeGrant recorded = entry.failsafe().orElse(null);
    boolean removalMayCommit =
        removalEpoch == entry.epoch() && entry.inSyncSequence() < removalSequence;
    if (recorded == null) {
      findAcknowledgingReplica(active, step)
          .ifPresent(
              replica ->
                  propose(Optional.of(new FailsafeGrant(active.address, replica.address())), step));
    } else if (removalMayCommit || (revokedInEpoch == entry.epoch() && !isWanted(recorded))) {
      propose(Optional.empty(), step);
    } else if (!isWanted(recorded)) {
      send(active, false, step);
    } else if (active.polls.wasPolledSince(commandDoneAtNanos)
        && findAcknowledgingReplica(active, step)
            .filter(replica -> replica.address().equals(recorded.replica()))
            .isPresent()
        && !active.polls.requireFacts().failsafe().enabled()) {
      send(active, true, step);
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

  private void send(LocalServerState active, boolean enabled, StepContext step) {
    if (step.nowNanos() < nextCommandAtNanos) {
      return;
    }
    revokedInEpoch = -1;
    nextCommandAtNanos = step.nowNanos() + LOST_COMMAND_NANOS;

    pendingCommand =
        new SiteCommand.SetFailsafe(topology.name(), active.address, commandIds.next(), enabled);
    step.emit(pendingCommand);
  }

  /** Handles the result of enabling or disabling failsafe mode. Other results are ignored. */
  public void onChangeDone(SiteEvent.ChangeDone result, StepContext step) {
    SiteCommand.SetFailsafe command = pendingCommand;
    if (command == null || command.commandId() != result.commandId()) {
      return;
    }
    pendingCommand = null;
    commandDoneAtNanos = step.nowNanos();
    nextCommandAtNanos = step.nowNanos() + RETRY_NANOS;
    if (!result.ok()) {
      if (!result.detail().equals(lastJournaledFailure)) {
        lastJournaledFailure = result.detail();
        journal(command, "FAILED", "could not change failsafe mode: " + result.detail(), step);
      }
    } else if (command.enabled()) {
      lastJournaledFailure = "";
      String reason = "failsafe mode is ready: the server stays writable if MPP fails";
      journal(command, "ALLOWED", reason, step);
    } else {
      revokedInEpoch = lease.entry().epoch();
      String reason =
          topology.service().failsafe()
              ? "its replica has left the in-sync set"
              : "it is turned off in mpp.yml";
      journal(command, "REVOKED", "failsafe mode has ended: " + reason, step);
    }
  }

  private void journal(
      SiteCommand.SetFailsafe command, String outcome, String reason, StepContext step) {
    journal.append(step, JournalKind.UNATTENDED_WRITES, command.server(), outcome, reason);
  }
}
