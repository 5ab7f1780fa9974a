package dev.mpp.core.event;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.AddressHealth;
import dev.mpp.core.reachability.ReachAssessment;
import java.util.Optional;

/**
 * The site-wide state that a {@link ServiceHandler} reads. Times are monotonic nanoseconds.
 * Event-loop thread only.
 */
public interface SiteConditions {
  /**
   * Returns the failed pool health with which this process gives up its roles; empty unless it is
   * stopping.
   */
  Optional<PoolHealth> stepDownReason();

  /**
   * Returns whether the site has had no quorum for longer than a lease or, in pair mode, has lost
   * its peer.
   */
  boolean isDisconnected(long nowNanos);

  /**
   * Returns whether this process may keep acting for the site while it holds no lease (R30). One of
   * two instances may not if it could miss its replacement and has further services, because it
   * would fence the servers that the other instance promotes for them.
   */
  boolean mayActWithoutLease();

  /** Returns whether any proposal of this process has been committed. */
  boolean hasHadQuorum();

  /** Returns whether the deployment consists of two sites without a witness. */
  boolean isPairMode();

  /** Returns whether steady services should defer their evaluations. */
  boolean isEvaluationSelective();

  /** Returns whether the checkpoints show the reachability that the service requires. */
  ReachAssessment reach(ServiceHandler handler);

  /**
   * Returns what this node and the reachable peers observe of the service's addresses at any site.
   * That site's own node need not be running.
   */
  AddressHealth addressHealth(ServiceName service, SiteId site, long nowNanos);

  /**
   * Returns the pool's health according to the checkpoints.
   *
   * @param disconnected whether to assume that the site has lost contact with the other sites
   */
  PoolHealth poolHealth(ServiceHandler handler, boolean disconnected);

  /**
   * Returns a blocker if another site could promote the service's servers under a different lease.
   */
  Optional<PromotionBlocker> configurationConflict(ServiceHandler handler, long nowNanos);

  /** Explains in one sentence why this process does not act for a service. */
  String describePassiveRole(long nowNanos);
}
