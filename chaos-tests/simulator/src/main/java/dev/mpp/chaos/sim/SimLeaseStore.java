package dev.mpp.chaos.sim;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Optional;

/** The simulated lease store beneath the site controllers: either Raft or the pair protocol. */
sealed interface SimLeaseStore permits SimRaftLeaseStore, SimPairLeaseStore {

  void propose(SimSite from, LeaseCommand command);

  /** Returns the state of the site's lease store replica. */
  LeaseStoreState replicaState(SimSite site);

  /** Returns the newest lease entry that any member holds. */
  LeaseEntry latestLease(ServiceName service);

  /**
   * Called when a process starts, before its controller exists.
   *
   * @param emptyDisk whether the process has lost its lease store data
   */
  void onProcessStarting(SimSite site, boolean emptyDisk);

  default void onControllerStarted(SimSite site) {}

  /** Called just before the process is suspended. */
  default void onSuspending(SimSite site) {}

  /** Called after the process resumes, before it handles the events that queued up. */
  default void onResumed(SimSite site) {}

  /** Called when links or members have changed. */
  default void onTopologyChanged() {}

  default void requestLeadership(SimSite site) {}

  default void transferLeadership(SimSite from, SiteId to) {}

  /** Returns the leader as known to the member, or empty if there is none. */
  default Optional<SiteId> leaderSeenBy(SimSite member) {
    return Optional.empty();
  }
}
