package dev.mpp.core.event;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ServiceName;

/**
 * Holds and persists a Galera service's {@link ClusterHistory}, whether this process acts for the
 * site or mirrors the other instance. Event-loop thread only.
 */
public final class ClusterHistoryStore {
  private static final long POSITION_SAVE_INTERVAL_NANOS = 1_000_000_000L;

  private final ServiceName service;
  private ClusterHistory current = ClusterHistory.EMPTY;
  private ClusterHistory persisted = ClusterHistory.EMPTY;
  private long nextSaveAtNanos = LeaseClock.NEVER;

  public ClusterHistoryStore(ServiceName service) {
    this.service = service;
  }

  public ClusterHistory get() {
    return current;
  }

  /** Loads the history from disk. */
  public void restore(ClusterHistory stored) {
    current = stored;
    persisted = stored;
  }

  /** Replaces the history in memory. */
  public void set(ClusterHistory history) {
    current = history;
  }

  /** Persists changed standings at once, and changed positions at most once a second. */
  public void persistIfDue(StepContext step) {
    if (!current.equals(persisted)
        && (step.nowNanos() >= nextSaveAtNanos || !current.hasSameStandings(persisted))) {
      persisted = current;
      nextSaveAtNanos = step.nowNanos() + POSITION_SAVE_INTERVAL_NANOS;
      step.emit(new SiteCommand.PersistClusterHistory(service, current));
    }
  }
}
