package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Looks for signs that a writer in failsafe mode is running, while neither its own site nor the
 * site of its failsafe replica reports on it (R29). Another replica may still receive its
 * transactions. This site then also tests whether it can log in to the writer, as a fence must.
 * Event-loop thread only.
 */
final class WriterActivityProbe {

  private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServerDirectory directory;
  private final CommandIds commandIds;
  private final CommandTracker check = new CommandTracker();

  /** The latest position of each replica of the writer. */
  private final Map<ServerAddress, GtidSet> positions = new HashMap<>();

  private @Nullable ServerAddress watched;
  private long lastReceiptAtNanos = LeaseClock.NEVER;
  private boolean canLogIn;

  WriterActivityProbe(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.directory = context.directory();
    this.commandIds = context.commandIds();
  }

  /**
   * Takes the latest observations into account, and sends a check if one is due.
   *
   * @param writer the writer that no reachable node can stop, or null if there is none
   */
  void update(@Nullable ServerAddress writer, StepContext step) {
    if (writer == null || !writer.equals(watched)) {
      watched = writer;
      positions.clear();
      lastReceiptAtNanos = LeaseClock.NEVER;
      canLogIn = false;
      check.reset();
    }
    if (writer == null) {
      return;
    }
    long nowNanos = step.nowNanos();
    for (ServerObservation replica : directory.allObservations(step)) {
      if (!replica.isReachable() || !replica.requireFacts().hasSource(writer)) {
        positions.remove(replica.address());
        continue;
      }
      GtidSet position = replica.requireFacts().executedOrReceived();
      GtidSet previous = positions.put(replica.address(), position);
      if (previous != null
          && !previous.contains(position)
          && replica.requireFacts().isConnectedToSource()) {
        lastReceiptAtNanos = nowNanos;
      }
    }
    if (isRunning(nowNanos)
        && lease.isClaimable(nowNanos)
        && !check.isPending()
        && check.isDue(nowNanos)) {
      step.emit(
          new SiteCommand.CheckRemoteServer(
              topology.name(),
              writer,
              check.begin(commandIds, nowNanos),
              topology.config().timing().fenceBudgetNanos()));
    }
  }

  void onServerChecked(SiteEvent.RemoteServerChecked result, long nowNanos) {
    if (check.complete(result.commandId(), nowNanos)) {
      canLogIn = result.writable() || result.finalPosition().isPresent();
      check.scheduleAt(nowNanos + CHECK_INTERVAL_NANOS);
    }
  }

  /** Returns whether a replica has just received a transaction from the writer. */
  boolean isRunning(long nowNanos) {
    long timeoutNanos =
        topology.config().timing().heartbeatTimeoutNanos() + topology.service().pollIntervalNanos();
    return lastReceiptAtNanos > nowNanos - timeoutNanos;
  }

  /** Returns whether the writer answered this site's latest check. */
  boolean canLogIn() {
    return canLogIn;
  }
}
