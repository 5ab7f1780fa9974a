package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.site.SiteController;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Simulates planned restarts of a node. An operator requests the restart, the controller decides
 * when the process may exit, and the next process reads the inherited leases from disk. Simulation
 * thread only.
 */
final class SimRestart {
  private static final long MS = SimWorld.MS;

  /** How long a supervised process waits for the controller before it exits anyway. */
  private static final long SHUTDOWN_TIMEOUT_NANOS = 4_000 * MS;

  private final SimWorld world;
  private final SimRandom random;
  private final SimSite site;
  private Map<ServiceName, InheritedLease> inheritedLeases = Map.of();
  private long graceNanos;
  private long downtimeNanos;
  private boolean requested;

  SimRestart(SimWorld world, SimSite site) {
    this.world = world;
    this.random = world.randomStream("restarts");
    this.site = site;
  }

  /**
   * Requests a restart, unless the node is down or already restarting.
   *
   * @param outageNanos the time between this process's exit and the next one's start
   * @param forceExit whether the process exits even without the controller's consent
   */
  void request(long graceNanos, long outageNanos, boolean forceExit) {
    if (!site.isAlive() || site.votingOnly || requested) {
      return;
    }
    requested = true;
    this.graceNanos = graceNanos;
    downtimeNanos = outageNanos;
    if (site.hasStandby()) {
      requestWithoutGrace(forceExit);
      return;
    }
    site.after(
        SHUTDOWN_TIMEOUT_NANOS,
        forceExit ? () -> site.whenAwake(this::exitAndScheduleStart) : this::cancel);
    site.dispatch(new SiteEvent.OperatorRestart(graceNanos, forceExit, "ann", ""));
  }

  /** A site with two instances has no restart grace period, and SIGTERM starts a handover. */
  private void requestWithoutGrace(boolean sigterm) {
    graceNanos = 1;
    site.after(
        sigterm ? random.nanosBetweenMillis(0, 4_000) : SHUTDOWN_TIMEOUT_NANOS,
        () -> site.whenAwake(this::exitAndScheduleStart));
    site.dispatch(
        sigterm
            ? new SiteEvent.ShutdownRequested("SIGTERM")
            : new SiteEvent.OperatorRestart(graceNanos, true, "ann", ""));
  }

  void cancel() {
    requested = false;
  }

  /** Writes the retained leases to disk and exits. Called when the controller permits the exit. */
  void persistLeasesAndExit(List<LeaseCommand.HeldLease> retainedLeases) {
    SiteController controller = site.controller();
    Map<ServiceName, InheritedLease> roles = new HashMap<>();
    if (controller != null) {
      for (LeaseCommand.HeldLease h : retainedLeases) {
        PoolState p = controller.pool(h.service());
        roles.put(h.service(), InheritedLease.of(h.epoch(), graceNanos, p.config(), p.servers()));
      }
    }
    Runnable written =
        () -> {
          if (site.running) {
            inheritedLeases = roles;
            exitAndScheduleStart();
          }
        };
    site.after(random.nanosBetweenMillis(0, 300), () -> site.whenAwake(written));
  }

  private void exitAndScheduleStart() {
    if (!site.running) {
      return;
    }
    world.log(site.name() + " exits for a restart and hands over " + inheritedLeases.keySet());
    site.kill(false);
    world.time.after(downtimeNanos, () -> world.faults.restart(site));
  }

  /**
   * Returns and clears the leases that the node saved before its restart.
   *
   * @param emptyDisk whether the disk was lost, in which case no leases are returned
   */
  Map<ServiceName, InheritedLease> takeInheritedLeases(boolean emptyDisk) {
    Map<ServiceName, InheritedLease> roles = emptyDisk ? Map.of() : inheritedLeases;
    inheritedLeases = Map.of();
    requested = false;
    return roles;
  }
}
