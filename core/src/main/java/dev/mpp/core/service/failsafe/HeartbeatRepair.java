package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;

/**
 * Repeats on the ACTIVE server the failsafe heartbeats that only other servers have. A former
 * ACTIVE server whose last heartbeat was never acknowledged then has no errant transaction, and
 * replicates again without an operator. Event-loop thread only.
 */
public final class HeartbeatRepair {
  private static final long RETRY_NANOS = 2_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  private final CommandTracker command = new CommandTracker();

  public HeartbeatRepair(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
  }

  /** Sends a repair if one is due. It also runs after failsafe mode has been turned off. */
  public void update(StepContext step) {
    LocalServerState active = localPool.activeServer();
    if (active == null
        || active.fence.isPending()
        || active.writability.isMakeWritableInFlight()
        || !active.polls.wasPolledSince(active.writability.promotedAtNanos())
        || !lease.canActAsHolder(step.nowNanos())
        || !command.isDue(step.nowNanos())) {
      return;
    }
    for (ServerObservation other : directory.allObservations(step)) {
      List<String> gtids = findMissingHeartbeats(other, active);
      if (!gtids.isEmpty()) {
        command.scheduleAt(step.nowNanos() + RETRY_NANOS);
        String description =
            "the failsafe heartbeat %s, which only %s had"
                .formatted(String.join(",", gtids), other.address());
        long commandId =
            commandRouter.begin(
                command, step, (result, later) -> onResult(description, result, later));
        step.emit(
            new SiteCommand.RepeatHeartbeats(topology.name(), active.address, commandId, gtids));
        return;
      }
    }
  }

  /** A replica of the ACTIVE server only appears to be ahead, because it was polled later. */
  private static List<String> findMissingHeartbeats(
      ServerObservation other, LocalServerState active) {
    if (!other.isReachable() || other.address().equals(active.address)) {
      return List.of();
    }
    ServerFacts facts = other.requireFacts();
    return !facts.isReadOnly()
            || facts.isConnectedToSource()
            || !active.polls.wasPolledSince(other.receivedAtNanos())
        ? List.of()
        : HeartbeatGtids.findIfOnlyMissing(
            facts.significantTransactions(), active.polls.requireFacts().executed());
  }

  private void onResult(String description, SiteEvent.ChangeDone result, StepContext step) {
    String message =
        result.ok()
            ? "repeated " + description
            : "could not repeat " + description + ": " + result.detail();
    if (command.recordOutcome(message)) {
      journal.append(step, JournalKind.REPAIR, result.server(), "", message);
    }
    localPool.pollWithin(result.server(), 0, step);
  }
}
