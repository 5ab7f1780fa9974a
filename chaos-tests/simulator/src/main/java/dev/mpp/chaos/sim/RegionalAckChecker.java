package dev.mpp.chaos.sim;

import dev.mpp.core.lease.LeaseEntry;
import java.util.Optional;

/**
 * Checks that semi-sync ACKs come from the ACTIVE site's region soon after a replica at another
 * site of that region has caught up (R19). Reads only the servers' true state and the committed
 * lease. Applies while no fault is active. Simulation thread only.
 */
final class RegionalAckChecker {
  private static final long ACK_LIMIT_NANOS = 10_000 * SimWorld.MS;

  /** After a handover between regions, R19 keeps a new replica out of the set for up to 12 s. */
  private static final long IN_SYNC_LIMIT_NANOS = 15_000 * SimWorld.MS;

  private static final long SAMPLE_NANOS = 250 * SimWorld.MS;

  /** A replica under load always lacks the transactions that are in flight. */
  private static final long CAUGHT_UP_TRANSACTIONS = 50;

  private final SimWorld world;
  private final SimService service;

  RegionalAckChecker(SimWorld world, SimService service) {
    this.world = world;
    this.service = service;
  }

  /** Advances the time, and records a violation if a limit is exceeded. */
  void observe(long durationNanos) {
    long withoutAcksNanos = 0;
    long notInSyncNanos = 0;
    for (long elapsedNanos = 0; elapsedNanos < durationNanos; elapsedNanos += SAMPLE_NANOS) {
      world.advance(SAMPLE_NANOS);
      boolean due = areRegionalAcksDue();
      withoutAcksNanos =
          due && findRegionalSender().isEmpty() ? withoutAcksNanos + SAMPLE_NANOS : 0;
      notInSyncNanos = due && !hasRegionalAcks() ? notInSyncNanos + SAMPLE_NANOS : 0;
      if (withoutAcksNanos > ACK_LIMIT_NANOS) {
        report("takes no ACKs from its region, 10 s");
        return;
      }
      if (notInSyncNanos > IN_SYNC_LIMIT_NANOS) {
        report("has no in-sync replica in its region, 15 s");
        return;
      }
    }
  }

  private void report(String finding) {
    world.checker.recordClientViolation(
        "%s %s after a replica there caught up (at %.3f s)"
            .formatted(service.name, finding, world.time.now() / 1e9));
  }

  /** Returns whether a replica at another site of the region sends the ACKs and is in sync. */
  boolean hasRegionalAcks() {
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    return findRegionalSender()
        .filter(replica -> lease.inSyncSites().contains(world.sites[replica.site].id))
        .isPresent();
  }

  private Optional<SimServer> findRegionalSender() {
    return service
        .writer()
        .flatMap(
            active ->
                service.servers.stream()
                    .filter(replica -> isInRegionOf(active, replica) && replica.sendsAcksTo(active))
                    .findFirst());
  }

  private boolean areRegionalAcksDue() {
    SimServer active = service.writer().orElse(null);
    return active != null
        && world.leaseStore.latestLease(service.name).switchover().isEmpty()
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
