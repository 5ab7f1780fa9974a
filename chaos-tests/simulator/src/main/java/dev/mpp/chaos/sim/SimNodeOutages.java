package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Stops MPP nodes of a healthy deployment in failsafe mode, and checks that clients do not notice.
 * An instance runs one outage. Simulation thread only.
 */
final class SimNodeOutages {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  /** The nodes that fail in an outage. */
  enum Outage {
    ACTIVE_NODE_KILLED,
    ACTIVE_NODE_FROZEN,
    /** The ACTIVE site's node is the only one left for two minutes. */
    OTHER_NODES_DOWN,
    /** The semi-sync replica's node is the only one left for two minutes. */
    ONLY_STANDBY_NODE_LEFT,
    ALL_NODES_DOWN,
    /** The ACTIVE site's node stays dead until the standby has taken over. */
    ACTIVE_NODE_LOST
  }

  /** A further fault during the outage, after which only safety and recovery are checked. */
  enum Complication {
    NONE,
    PARTITION,
    ACTIVE_SERVER_CRASH,
    REPLICA_CRASH,
    /** A partition while the clients are idle, so that only a heartbeat is unacknowledged. */
    IDLE_PARTITION,
    /** A crash while the clients are idle and the replica's ACK of a heartbeat is under way. */
    IDLE_CRASH,
    /** The ACTIVE server loses its binary log while only its own node is down (R37). */
    BINLOG_FAILURE
  }

  private final SimWorld world;
  private final SimRandom random;
  private final SimService service;
  private final SimServer active;
  private final SimSite activeSite;
  private final SimServer replica;
  private final long promotedAtNanos;
  private final List<String> failures = new ArrayList<>();

  SimNodeOutages(SimWorld world, SimServer active) {
    this.world = world;
    this.random = world.randomStream("node outages");
    this.service = active.service;
    this.active = active;
    this.activeSite = world.sites[active.site];
    this.replica =
        service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElse(active);
    this.promotedAtNanos = active.promotedAtNanos();
  }

  /** Runs an outage if failsafe mode is ready and no failback is due. Returns the failures. */
  List<String> runRandomOutage() {
    if (!active.failsafe.hasPermit()
        || !world.sites[replica.site].isReadyToTakeOver(service)
        || !new SimDurabilityFaults(world).isExemptFromFailback(active)) {
      return List.of();
    }
    world.exercised.add(Feature.NODE_OUTAGES);
    Outage outage = random.pick(List.of(Outage.values()));
    // An outage of the given length must not outlast a shortened takeover delay.
    return run(
        world.scenario.has(Feature.SHORT_TIMERS) && outage != Outage.OTHER_NODES_DOWN
            ? Outage.ACTIVE_NODE_LOST
            : outage,
        random.oneIn(2) ? Complication.NONE : random.pick(List.of(Complication.values())));
  }

  /** Runs the outage, restores all nodes, and returns the failures. */
  List<String> run(Outage outage, Complication complication) {
    String situation = "(%s, complication %s)".formatted(outage, complication);
    world.log("FAULT node outage " + situation);
    List<SimSite> stopped = stopNodes(outage);
    long durationNanos = duration(outage);
    if (complication != Complication.NONE) {
      long delayNanos = (long) (random.nextDouble() * durationNanos);
      world.advance(delayNanos);
      Runnable repair =
          complication == Complication.BINLOG_FAILURE ? failBinlog(stopped) : inject(complication);
      world.advance(Math.max(durationNanos - delayNanos, 30 * SECOND_NANOS));
      repair.run();
      restore(stopped);
      expectRecovery(situation);
    } else if (outage == Outage.ACTIVE_NODE_LOST && !wouldTakeoverSuspendWrites()) {
      expectWrites(world.failsafeTakeoverDelayNanos(), situation);
      world.advance(durationNanos - world.failsafeTakeoverDelayNanos());
      // In strict mode, the new ACTIVE server may be waiting for a replica.
      LeaseEntry lease = world.leaseStore.latestLease(service.name);
      if (!lease.serving() || lease.isHeldBySite(activeSite.id) || active.isWritable()) {
        failures.add("no other site took over after the delay " + situation);
      } else if (service.servers.stream()
          .noneMatch(
              server -> server.site != active.site && server.log.positionOf(active.log) >= 0)) {
        world.checker.recordErrantTakeover(active, world.time.now());
      }
      restore(stopped);
      expectRecovery(situation);
    } else if (activeSite.hasStandby() && outage != Outage.OTHER_NODES_DOWN) {
      // An instance that takes over without the other one's state fences the server first (R32).
      world.advance(durationNanos);
      restore(stopped);
      expectRecovery(situation);
    } else {
      expectWrites(durationNanos / 2, situation);
      if (outage == Outage.OTHER_NODES_DOWN) {
        requestLocalSwitchovers();
      }
      expectWrites(durationNanos / 2, situation);
      restore(stopped);
      expectWrites(120 * SECOND_NANOS, situation);
      if (!activeSite.holdsLease(service.name) || !active.failsafe.hasPermit()) {
        failures.add("the ACTIVE site did not return to normal operation " + situation);
      }
    }
    return List.copyOf(failures);
  }

  private boolean wouldTakeoverSuspendWrites() {
    return activeSite.serviceSettings(service.name).semiSyncStrict()
        && service.servers.stream().filter(server -> server.site != active.site).count() == 1;
  }

  private List<SimSite> stopNodes(Outage outage) {
    List<SimSite> stopped =
        world.nodes.stream()
            .filter(
                site ->
                    switch (outage) {
                      case ACTIVE_NODE_KILLED, ACTIVE_NODE_FROZEN, ACTIVE_NODE_LOST ->
                          site.index == active.site;
                      case OTHER_NODES_DOWN -> site.index != active.site;
                      case ONLY_STANDBY_NODE_LEFT -> site.index != replica.site;
                      case ALL_NODES_DOWN -> true;
                    })
            .toList();
    for (SimSite site : stopped) {
      if (outage == Outage.ACTIVE_NODE_FROZEN) {
        site.freeze();
      } else {
        site.kill(random.oneIn(2));
      }
    }
    return stopped;
  }

  private long duration(Outage outage) {
    return switch (outage) {
      case ACTIVE_NODE_KILLED, ACTIVE_NODE_FROZEN -> 30 * SECOND_NANOS;
      case OTHER_NODES_DOWN, ONLY_STANDBY_NODE_LEFT, ALL_NODES_DOWN -> 120 * SECOND_NANOS;
      case ACTIVE_NODE_LOST ->
          world.failsafeTakeoverDelayNanos()
              + world.deployment.timing().claimWaitNanos()
              + 20 * SECOND_NANOS;
    };
  }

  /** Starts the nodes within 30 s of one another. */
  private void restore(List<SimSite> stopped) {
    for (SimSite site : stopped) {
      world.time.after(
          stopped.getFirst().index == stopped.getLast().index && stopped.size() <= 2
              ? 0
              : random.nanosBetweenMillis(0, 30_000),
          () -> {
            world.faults.logFault("restore node", site.name());
            site.thaw();
            if (!site.running) {
              site.boot(false, false);
            }
          });
    }
  }

  /** Without a quorum, the site could fence its server but not promote another. */
  private void requestLocalSwitchovers() {
    for (SimServer server : service.servers) {
      if (server != active && server.site == active.site) {
        activeSite.dispatch(
            new SiteEvent.OperatorActivate(service.name, Optional.of(server.address), "ann", ""));
      }
    }
  }

  /**
   * Disables the binary log, and returns the operator's way out that keeps the unlogged writes: a
   * restart of the server, and a reseed of all others once it is ACTIVE.
   */
  private Runnable failBinlog(List<SimSite> stopped) {
    if (!active.isWritable() || !stopped.equals(world.nodesAt(activeSite))) {
      return () -> {};
    }
    world.log("FAULT " + Complication.BINLOG_FAILURE);
    active.loseBinlogUnattended();
    return () -> {
      world.faults.crash(active);
      world.advance(10 * SECOND_NANOS);
      world.faults.boot(active);
      SimServerFaults operator = new SimServerFaults(world);
      for (int seconds = 20; seconds <= 80; seconds += 20) {
        world.time.after(seconds * SECOND_NANOS, () -> operator.repair(service));
      }
    };
  }

  /** Injects the fault and returns the action that ends it. */
  private Runnable inject(Complication complication) {
    world.log("FAULT " + complication);
    if (complication == Complication.IDLE_PARTITION || complication == Complication.IDLE_CRASH) {
      active.pauseClients(25 * SECOND_NANOS);
      world.advance(2 * SECOND_NANOS);
    }
    if (complication == Complication.IDLE_CRASH) {
      active.failsafe.ackDelayNanos = 1_500 * SimWorld.MS;
      world.advance(1_200 * SimWorld.MS);
      active.failsafe.ackDelayNanos = 0;
    }
    if (complication == Complication.PARTITION || complication == Complication.IDLE_PARTITION) {
      world.faults.changeLinks(() -> world.net.isolate(active.site, true));
      return () -> world.faults.changeLinks(() -> world.net.isolate(active.site, false));
    }
    SimServer victim = complication == Complication.REPLICA_CRASH ? replica : active;
    world.faults.crash(victim);
    return () -> world.faults.boot(victim);
  }

  /** Requires that the ACTIVE server is never fenced, and keeps acknowledging commits. */
  private void expectWrites(long durationNanos, String situation) {
    long endNanos = world.time.now() + durationNanos;
    while (world.time.now() < endNanos && failures.isEmpty()) {
      long startNanos = world.time.now();
      for (int i = 0; i < 4; i++) {
        world.advance(SECOND_NANOS / 2);
        service.catchUp();
      }
      // A replica that was adopted because it was writable has no clients.
      if (!active.isWritable()
          || active.promotedAtNanos() != promotedAtNanos
          || (active.hasClients() && !world.checker.hasAcknowledgedSince(service, startNanos))) {
        failures.add("writes stopped at %.0f s %s".formatted(world.time.now() / 1e9, situation));
      } else {
        world.answerObserver.askDuringNodeOutage(active);
      }
    }
  }

  /**
   * Requires that writes resume, and that no server is left behind because of a heartbeat. A
   * client's unacknowledged commit may need an operator, and so suspend writes in strict mode.
   */
  private void expectRecovery(String situation) {
    world.advance(90 * SECOND_NANOS + 2 * world.deployment.holdDownNanos());
    SimServer writer = service.writer().orElse(null);
    if (writer == null) {
      if (!world.scenario.has(Feature.STRICT_MODE)) {
        failures.add("writes did not resume " + situation);
      }
      return;
    }
    for (SimServer server : service.servers) {
      if (server != writer
          && world.sites[server.site].pool(service.name).contains(server.address)
          && writer.log.positionOf(server.log) >= 0
          && !server.isConnectedToSource()) {
        failures.add(server.address + " has no errant data but does not replicate " + situation);
      }
    }
  }
}
