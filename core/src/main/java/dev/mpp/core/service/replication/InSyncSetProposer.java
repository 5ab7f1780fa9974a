package dev.mpp.core.service.replication;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Journals and proposes changes of the in-sync set at a limited rate. Event-loop thread only. */
final class InSyncSetProposer {
  private static final long RETRY_NANOS = 1_000_000_000L;

  /** How often the relay log is proposed for a site that is already in the in-sync set. */
  private static final long RELAY_LOG_UPDATE_INTERVAL_NANOS = 30_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final InSyncSetState inSyncSet;
  private final SiteId localSite;

  private long additionProposedAtNanos = LeaseClock.NEVER;
  private long nextRemovalAtNanos = LeaseClock.NEVER;
  private String lastJournaledReason = "";

  InSyncSetProposer(ServiceContext context, InSyncSetState inSyncSet) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.inSyncSet = inSyncSet;
    this.localSite = topology.localSite();
  }

  boolean isAdditionDue(long nowNanos) {
    long intervalNanos =
        lease.entry().inSyncSites().size() > 1 ? RELAY_LOG_UPDATE_INTERVAL_NANOS : RETRY_NANOS;
    return nowNanos >= additionProposedAtNanos + intervalNanos;
  }

  /** Proposes the replica with its relay log. For a local replica, the set has only this site. */
  void proposeReplicaAddition(ServerObservation replica, RelayLogId relayLog, StepContext step) {
    additionProposedAtNanos = step.nowNanos();
    Object replicaName = relayLog.server().isEmpty() ? replica.site() : replica.address();
    Set<SiteId> sites = new TreeSet<>(List.of(localSite, replica.site()));
    inSyncSet.recordProposedAddition(
        proposeInSyncSet(sites, relayLog, replicaName + " acknowledges every commit", step));
  }

  /** Proposes an in-sync set that contains only this site, at most once per retry interval. */
  void proposeReplicaRemoval(String reason, StepContext step) {
    if (step.nowNanos() >= nextRemovalAtNanos) {
      nextRemovalAtNanos = step.nowNanos() + RETRY_NANOS;
      long unused = proposeInSyncSet(Set.of(localSite), RelayLogId.UNKNOWN, reason, step);
    }
  }

  /** Proposes the removal of a replica that is known to be invalid. */
  void proposeInvalidReplicaRemoval(StepContext step) {
    proposeReplicaRemoval(inSyncSet.invalidationReasonOr(lastJournaledReason), step);
  }

  /** Has the next proposal journaled even if it repeats the last reason. */
  void forgetJournaledReason() {
    lastJournaledReason = "";
  }

  /** Journals and proposes an in-sync set, and returns the proposal's sequence. */
  private long proposeInSyncSet(
      Set<SiteId> sites, RelayLogId replicaRelayLog, String reason, StepContext step) {
    if (!reason.equals(lastJournaledReason)) {
      lastJournaledReason = reason;
      journal.append(
          step, JournalKind.IN_SYNC, localSite, lease.entry().inSyncSites(), sites, reason);
    }
    long epoch = lease.entry().epoch();
    return step.propose(
        origin ->
            new LeaseCommand.SetInSyncSites(
                origin, topology.name(), epoch, sites, replicaRelayLog));
  }
}
