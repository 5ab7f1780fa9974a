package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.lease.LeaseEntry;
import java.util.List;
import java.util.Optional;

/** Faults whose outcome is guaranteed only when they strike an otherwise healthy deployment. */
final class SimDurabilityFaults {
  private static final long MS = SimWorld.MS;
  private static final long SAMPLE_NANOS = 250 * MS;
  private static final long PROTECTION_LIMIT_NANOS = 5_000 * MS;

  private final SimWorld world;
  private final SimRandom random;

  SimDurabilityFaults(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("durability faults");
  }

  /** Takes one server or one site down for a while, and checks the effect of its return. */
  void loseAndRestoreServers(SimServer active) {
    world.exercised.add(Feature.RETURNING_SERVERS);
    SimServer victim = random.pick(active.service.servers);
    if (world.deployment.dataSites() == 1 || random.oneIn(3)) {
      world.faults.logFault("crash", victim.address);
      world.faults.crash(victim);
    } else {
      world.faults.loseSite(world.sites[victim.site], true);
    }
    world.advance(30_000 * MS);
    restoreAndExpectNoFence(active.service);
  }

  /**
   * Restores all nodes and servers. Records a violation if the writable server is then fenced,
   * unless a failback may have been the reason.
   */
  void restoreAndExpectNoFence(SimService service) {
    Optional<SimServer> writer = service.writer().filter(this::isExemptFromFailback);
    long healedAtNanos = world.time.now();
    world.faults.heal();
    world.advance(30_000 * MS + world.deployment.holdDownNanos());
    writer
        .filter(active -> !active.isWritable() || active.promotedAtNanos() > healedAtNanos)
        .ifPresent(
            active ->
                world.checker.recordClientViolation(
                    "the healthy ACTIVE server "
                        + active.address
                        + " was fenced after a server or site returned"));
  }

  /**
   * Advances the time, and records a violation if the ACTIVE server's commits stay unprotected
   * although all replicas have caught up.
   */
  void expectPromptProtection(SimService service, long durationNanos) {
    long unprotectedNanos = 0;
    for (long elapsedNanos = 0; elapsedNanos < durationNanos; elapsedNanos += SAMPLE_NANOS) {
      world.advance(SAMPLE_NANOS);
      unprotectedNanos = isNeedlesslyUnprotected(service) ? unprotectedNanos + SAMPLE_NANOS : 0;
      if (unprotectedNanos == PROTECTION_LIMIT_NANOS + SAMPLE_NANOS) {
        world.checker.recordClientViolation(
            service.name + " has had no in-sync replica for 5 s, although its replicas caught up");
      }
    }
  }

  private boolean isNeedlesslyUnprotected(SimService service) {
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    SimServer active = findHealthyActive(service).orElse(null);
    return world.deployment.rpoZero()
        && active != null
        && lease.inSyncSites().size() < 2
        && !lease.relayLog().isKnown()
        && service.servers.stream()
            .allMatch(
                s ->
                    s == active
                        || (s.sqlThreadRunning
                            && !s.lacksRows()
                            && !s.isApplyingLargeTransaction()));
  }

  boolean isExemptFromFailback(SimServer active) {
    return !world.deployment.siteFailback()
        && world.sites[active.site].pool(active.service.name).getFirst().equals(active.address);
  }

  /** Rejects MPP's connections to the ACTIVE server for 40 s, while its clients pause at first. */
  void rejectMpp(SimServer active) {
    world.faults.logFault("a firewall rejects MPP at", active.address);
    world.exercised.add(Feature.FIREWALL);
    active.pauseClients(random.nanosBetweenMillis(2_000, 3_000));
    active.rejectsMpp = true;
    active.breakLockSessions();
    world.advance(40_000 * MS);
    active.rejectsMpp = false;
    world.advance(40_000 * MS);
  }

  /**
   * Crashes all servers of the service and restarts them within two seconds of each other.
   *
   * @return one finding for each replica that does not replicate afterwards
   */
  List<String> crashAllServers(SimService service) {
    world.exercised.add(Feature.ALL_SERVERS_CRASH);
    world.faults.logFault("crash all servers of", service.name);
    service.servers.forEach(
        s -> world.faults.crashFor(s, () -> random.nanosBetweenMillis(2_000, 4_000)));
    world.advance(60_000 * MS);
    return service.servers.stream()
        .filter(s -> world.sites[s.site].pool(service.name).contains(s.address))
        .filter(s -> !s.isWritable() && !s.isConnectedToSource())
        .map(s -> s.address + " does not replicate after all servers crashed")
        .toList();
  }

  /**
   * Crashes all servers while a replica has applied a commit that still waits for its ACK, and
   * keeps the replicas down until the ACTIVE server has been promoted again without that commit. A
   * final crash of that server exposes a replica that diverged unnoticed.
   */
  void restartActiveBeforeReplicas(SimServer active) {
    SimService service = active.service;
    for (int millis = 0;
        millis < 60_000
            && service.servers.stream().noneMatch(s -> s != active && s.applied > active.acked);
        millis += 5) {
      world.advance(5 * MS);
      service.catchUp();
    }
    world.exercised.add(Feature.ACTIVE_RESTARTS_FIRST);
    world.faults.logFault("crash all servers, and first restart", active.address);
    service.servers.forEach(
        s -> world.faults.crashFor(s, () -> (s == active ? 2_000 : 30_000) * MS));
    world.advance(60_000 * MS + world.deployment.holdDownNanos());
    world.faults.crashFor(active, () -> 20_000 * MS);
    world.advance(30_000 * MS);
  }

  /**
   * Returns the ACTIVE server if the service is not paused, all replicas are connected, and at
   * least one replicates from that server.
   */
  Optional<SimServer> findHealthyActive(SimService service) {
    return service
        .writer()
        .filter(_ -> world.leaseStore.latestLease(service.name).paused().isEmpty())
        .filter(active -> service.servers.stream().anyMatch(s -> s.source == active))
        .filter(
            active ->
                service.servers.stream().allMatch(s -> s == active || s.isConnectedToSource()));
  }
}
