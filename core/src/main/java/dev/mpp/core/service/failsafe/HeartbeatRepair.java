package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Repeats on the ACTIVE server the heartbeats that only other servers have. A former ACTIVE server
 * whose last heartbeat was never acknowledged then has no errant transaction, and replicates again
 * without an operator. Event-loop thread only.
 */
public final class HeartbeatRepair {
  private static final long RETRY_NANOS = 2_000_000_000L;

  /** Leaves time for the poll that shows the result of a repair. */
  private static final long NEXT_BATCH_NANOS = 500_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  private final CommandTracker command = new CommandTracker();
  private final Map<ServerAddress, ErrantTransactionDetector> detectors = new HashMap<>();

  public HeartbeatRepair(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
  }

  /** Sends a repair if one is due. It also runs without failsafe mode. */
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
      List<String> gtids = findMissingHeartbeats(other, active, step);
      if (!gtids.isEmpty()) {
        command.scheduleAt(step.nowNanos() + RETRY_NANOS);
        String description =
            "the heartbeat %s%s, which only %s had"
                .formatted(
                    gtids.getFirst(), gtids.size() > 1 ? " and later ones" : "", other.address());
        long commandId =
            commandRouter.begin(
                command, step, (result, later) -> onResult(description, result, later));
        step.emit(
            new SiteCommand.RepeatHeartbeats(topology.name(), active.address, commandId, gtids));
        return;
      }
    }
  }

  private List<String> findMissingHeartbeats(
      ServerObservation other, LocalServerState active, StepContext step) {
    if (!other.isReachable()
        || other.address().equals(active.address)
        || !other.requireFacts().isReadOnly()) {
      detectors.remove(other.address());
      return List.of();
    }
    ServerFacts facts = other.requireFacts();
    ServerFacts activeFacts = active.polls.requireFacts();
    if (!facts.isConnectedToSource()) {
      detectors.remove(other.address());
      return active.polls.wasPolledSince(other.receivedAtNanos())
          ? HeartbeatGtids.findIfOnlyMissing(
              facts.significantTransactions(), activeFacts.executed())
          : List.of();
    }
    // A connected replica usually only appears to be ahead, because it was polled later. However,
    // MySQL accepts a replica that has errant heartbeats.
    ErrantTransactionDetector detector =
        detectors.computeIfAbsent(
            other.address(), _ -> new ErrantTransactionDetector(topology::settleTimeNanos));
    var _ =
        detector.compare(
            facts,
            ServerObservation.ofActive(topology.localSite(), active.address, activeFacts),
            step.nowNanos());
    return detector.errantHeartbeats();
  }

  private void onResult(String description, SiteEvent.ChangeDone result, StepContext step) {
    String message =
        result.ok()
            ? "repeated " + description
            : "could not repeat " + description + ": " + result.detail();
    if (command.recordOutcome(message)) {
      journal.append(step, JournalKind.REPAIR, result.server(), "", message);
    }
    if (result.ok()) {
      command.scheduleAt(step.nowNanos() + NEXT_BATCH_NANOS);
    }
    localPool.pollWithin(result.server(), 0, step);
  }
}
