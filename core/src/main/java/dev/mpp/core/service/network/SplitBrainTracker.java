package dev.mpp.core.service.network;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.PersistentServerStates;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports a split brain at the site that lost the role, until its data is reconciled (P11).
 *
 * <p>The record belongs to the server that was ACTIVE here, and survives a restart of MPP. It ends
 * when that server replicates without errant transactions, or is ACTIVE again. Event-loop thread
 * only.
 */
public final class SplitBrainTracker {
  /** Long enough for notifications and metric scrapes, even if no transaction diverged. */
  private static final long MIN_REPORT_NANOS = 60_000_000_000L;

  private final PersistentServerStates persistentStates;
  private @Nullable ServerAddress lastActive;
  private long reportUntilNanos = LeaseClock.NEVER;

  public SplitBrainTracker(PersistentServerStates persistentStates) {
    this.persistentStates = persistentStates;
  }

  /**
   * Records a split brain for the former ACTIVE server, or for all servers if that is unknown.
   *
   * @param period when both sites may have been writable, for display
   */
  public void record(String period, PoolState pool, StepContext step) {
    reportUntilNanos = step.nowNanos() + MIN_REPORT_NANOS;
    for (PoolState.Server server : pool.servers()) {
      if (lastActive == null || server.address().equals(lastActive)) {
        persistentStates.setSplitBrain(server.address(), Optional.of(period), step);
      }
    }
  }

  /**
   * Notes the ACTIVE server, and clears the records of reconciled servers.
   *
   * @param isReconciled whether a server is known to have no transaction that the service lacks
   */
  public void update(PoolState pool, Predicate<PoolState.Server> isReconciled, StepContext step) {
    for (PoolState.Server server : pool.servers()) {
      if (server.state() == ServerState.ACTIVE) {
        lastActive = server.address();
      }
      if (persistentStates.get(server.address()).splitBrain().isPresent()
          && step.nowNanos() >= reportUntilNanos
          && isReconciled.test(server)) {
        persistentStates.setSplitBrain(server.address(), Optional.empty(), step);
      }
    }
  }

  /** Returns the alert for the first server that is not reconciled yet. */
  public Optional<NetworkAlert> alert(SiteId site, PoolState pool) {
    for (PoolState.Server server : pool.servers()) {
      Optional<String> period = persistentStates.get(server.address()).splitBrain();
      if (period.isPresent()) {
        return Optional.of(alertFor(site, server.address(), period.get()));
      }
    }
    return Optional.empty();
  }

  /** Returns the alert for a server that was writable beside its successor during the period. */
  public static NetworkAlert alertFor(SiteId site, ServerAddress server, String period) {
    return new NetworkAlert(
        NetworkAlert.Kind.SPLIT_BRAIN,
        "both sites held the ACTIVE role " + period,
        FaultCode.SPLIT_BRAIN.remedyFor(site, server),
        "commits that %s acknowledged may be missing on the ACTIVE server".formatted(server));
  }
}
