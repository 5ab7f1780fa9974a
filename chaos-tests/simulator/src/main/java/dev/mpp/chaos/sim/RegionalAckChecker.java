package dev.mpp.chaos.sim;

import dev.mpp.core.lease.LeaseEntry;

/**
 * Checks that semi-sync ACKs come from the ACTIVE site's region soon after a replica at another
 * site of that region has caught up (R19). Reads only the servers' true state and the committed
 * lease. Applies while no fault is active. Simulation thread only.
 */
final class RegionalAckChecker {
  private static final long LIMIT_NANOS = 10_000 * SimWorld.MS;

  private static final long SAMPLE_NANOS = 250 * SimWorld.MS;

  /** A replica under load always lacks the transactions that are in flight. */
  private static final long CAUGHT_UP_TRANSACTIONS = 50;

  private final SimWorld world;
  private final SimService service;

  RegionalAckChecker(SimWorld world, SimService service) {
    this.world = world;
    this.service = service;
  }

  /** Advances the time, and records a violation if the ACKs are overdue for more than 10 s. */
  void observe(long durationNanos) {
    long overdueNanos = 0;
    for (long elapsedNanos = 0; elapsedNanos < durationNanos; elapsedNanos += SAMPLE_NANOS) {
      world.advance(SAMPLE_NANOS);
      overdueNanos = isOverdue() ? overdueNanos + SAMPLE_NANOS : 0;
      if (overdueNanos > LIMIT_NANOS) {
        world.checker.recordClientViolation(
            "%s has no in-sync replica in its region at %.3f s, %d s after one caught up"
                .formatted(service.name, world.time.now() / 1e9, LIMIT_NANOS / 1_000_000_000));
        return;
      }
    }
  }

  /** Returns whether a replica at another site of the region sends the ACKs and is in sync. */
  boolean hasRegionalAcks() {
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    SimServer active = service.writer().orElse(null);
    return active != null
        && service.servers.stream()
            .anyMatch(
                replica ->
                    isInRegionOf(active, replica)
                        && replica.sendsAcksTo(active)
                        && lease.inSyncSites().contains(world.sites[replica.site].id));
  }

  private boolean isOverdue() {
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    SimServer active = service.writer().orElse(null);
    return active != null
        && lease.switchover().isEmpty()
        && !hasRegionalAcks()
        && service.servers.stream().anyMatch(replica -> hasCaughtUpInRegion(active, replica));
  }

  /** MPP stops the successor's I/O thread for a replacement, so that thread is not examined. */
  private boolean hasCaughtUpInRegion(SimServer active, SimServer replica) {
    SimSite site = world.sites[replica.site];
    return isInRegionOf(active, replica)
        && site.isAlive()
        && site.pool(service.name).contains(replica.address)
        && !world.isReportingReplica(replica.address)
        && replica.isResponsive()
        && replica.source == active
        && replica.sqlThreadRunning
        && !replica.lacksRows()
        && active.log.positionOf(replica.log) >= 0
        && active.applied - replica.applied <= CAUGHT_UP_TRANSACTIONS;
  }

  private boolean isInRegionOf(SimServer active, SimServer replica) {
    return replica.site != active.site && world.areInSameRegion(replica.site, active.site);
  }
}
