package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Single faults in a healthy deployment with two regions under {@code rpo: zero}, each with the
 * outcome that the manual promises. Findings go to the world's checker. Simulation thread only.
 */
final class SimRegionScenarios {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  /** Covers the longest penalty that earlier faults may have given a replica. */
  private static final long SETTLING_LIMIT_NANOS = 330 * SECOND_NANOS;

  private final SimWorld world;
  private final SimRandom random;
  private final SimOperator operator;
  private final SimService service;
  private final SimRegionFaults regionFaults;
  private final RegionalAckChecker ackChecker;

  SimRegionScenarios(SimWorld world, SimService service) {
    this.world = world;
    this.random = world.randomStream("region scenario");
    this.operator = new SimOperator(world);
    this.service = service;
    this.regionFaults = new SimRegionFaults(world);
    this.ackChecker = new RegionalAckChecker(world, service);
  }

  /** Runs one scenario, unless earlier faults left a server broken. */
  void runRandomScenario() {
    List<Consumer<SimServer>> scenarios =
        List.of(
            this::loseSemiSyncReplica,
            this::crashActiveServer,
            this::switchOverToOtherRegion,
            this::cutLongLink,
            this::isolateActiveRegion,
            this::loseActiveRegion);
    Consumer<SimServer> scenario = random.pick(scenarios);
    if (settle()) {
      service.writer().ifPresent(scenario);
    }
  }

  /** Keeps the roles where they are, and waits for hold-downs and penalties to end. */
  private boolean settle() {
    for (SimService each : world.services) {
      each.writer()
          .map(server -> world.sites[server.site])
          .ifPresent(site -> operator.prefer(site, each, Optional.of(site.id)));
    }
    world.advance(world.deployment.holdDownNanos() + 15 * SECOND_NANOS);
    if (!isHealthy()) {
      return false;
    }
    for (long waitedNanos = 0; !ackChecker.hasRegionalAcks(); waitedNanos += SECOND_NANOS) {
      if (waitedNanos > SETTLING_LIMIT_NANOS) {
        world.checker.recordClientViolation(
            service.name + " takes no ACKs from its region, although all servers are healthy");
        return false;
      }
      world.advance(SECOND_NANOS);
    }
    world.advance(5 * SECOND_NANOS);
    return true;
  }

  private boolean isHealthy() {
    return service.writer().isPresent()
        && world.leaseStore.latestLease(service.name).paused().isEmpty()
        && service.servers.stream()
            .allMatch(
                s ->
                    !s.lacksRows()
                        && (s.isWritable() || (s.isConnectedToSource() && s.sqlThreadRunning)));
  }

  /** Another region sends the ACKs while the servers of the semi-sync replica's site are down. */
  void loseSemiSyncReplica(SimServer active) {
    SimSite other =
        regionFaults.sitesNear(active.site).stream()
            .filter(site -> site.index != active.site)
            .findFirst()
            .orElseThrow();
    if (random.oneIn(2)) {
      world.faults.loseSite(other, true);
    } else {
      world.faults.logFault("crash the servers of", other.id);
      world.serversAt(other).forEach(world.faults::crash);
    }
    world.advance(random.nanosBetweenMillis(25_000, 40_000));
    expect(
        service.servers.stream()
            .anyMatch(s -> s.sendsAcksTo(active) && !world.areInSameRegion(s.site, active.site)),
        "no other region sends ACKs while " + other.id + " is down");
    healAndObserveAcks();
  }

  void crashActiveServer(SimServer active) {
    world.faults.logFault("crash", active.address);
    world.faults.crash(active);
    world.advance(40 * SECOND_NANOS);
    expect(isWriterInRegionOf(active), "the failover did not stay in the region");
    healAndObserveAcks();
  }

  void switchOverToOtherRegion(SimServer active) {
    SimSite target = random.pick(otherRegion(active));
    // The operator's catch-up budget is random, and may be too short.
    for (int i = 0; i < 5 && isWriterInRegionOf(active); i++) {
      operator.prefer(world.sites[active.site], service, Optional.of(target.id));
      operator.switchover(world.sites[active.site], service, target);
      ackChecker.observe(30 * SECOND_NANOS);
    }
    expectWriterOutsideRegionOf(active, "after five switchovers to " + target.id);
  }

  void cutLongLink(SimServer active) {
    SimOutsideClient client = new SimOutsideClient(world, service, _ -> true);
    long promotedAtNanos = active.promotedAtNanos();
    regionFaults.setLongLinkDown(active.site, true);
    client.observe(43 * SECOND_NANOS);
    client.expectCommit(2, "while the link between the regions was down");
    regionFaults.setLongLinkDown(active.site, false);
    ackChecker.observe(30 * SECOND_NANOS);
    // Two services in different regions need the Raft leader on different sides of the cut.
    if (world.services.size() == 1) {
      client.violations().forEach(world.checker::recordClientViolation);
      expect(
          active.isWritable() && active.promotedAtNanos() == promotedAtNanos,
          "the loss of the link between the regions interrupted writes");
    }
  }

  void isolateActiveRegion(SimServer active) {
    regionFaults.setUplinksDown(active.site, true);
    world.advance(60 * SECOND_NANOS);
    expectWriterOutsideRegionOf(active, "60 s after its region was isolated");
    regionFaults.setUplinksDown(active.site, false);
    healAndObserveAcks();
  }

  /** The other region waits for the operator, and then takes its ACKs from its own second site. */
  void loseActiveRegion(SimServer active) {
    regionFaults.sitesNear(active.site).forEach(site -> world.faults.loseSite(site, true));
    world.advance(40 * SECOND_NANOS);
    expect(service.writer().isEmpty(), "an asynchronous region took over without a command");
    for (SimService each : world.services) {
      SimServer mostAdvanced =
          each.servers.stream()
              .filter(s -> s.up && !world.isReportingReplica(s.address))
              .reduce((best, s) -> s.log.total() > best.log.total() ? s : best)
              .orElseThrow();
      SimSite site = world.sites[mostAdvanced.site];
      if (each.writer().isEmpty() && site.requestTakeover(each.name, "the region has no power")) {
        world.checker.recordLossAccepted(each.index, site.index);
      }
    }
    ackChecker.observe(45 * SECOND_NANOS);
    expectWriterOutsideRegionOf(active, "after a forced takeover");
    healAndObserveAcks();
  }

  private void healAndObserveAcks() {
    world.faults.heal();
    ackChecker.observe(40 * SECOND_NANOS);
  }

  private List<SimSite> otherRegion(SimServer server) {
    return world.sitesWith(service).stream()
        .filter(site -> !world.areInSameRegion(site.index, server.site))
        .toList();
  }

  private boolean isWriterInRegionOf(SimServer server) {
    return service.writer().filter(s -> world.areInSameRegion(s.site, server.site)).isPresent();
  }

  private void expectWriterOutsideRegionOf(SimServer former, String situation) {
    expect(
        service.writer().isPresent() && !isWriterInRegionOf(former),
        "the other region is not writable " + situation);
  }

  private void expect(boolean condition, String finding) {
    if (!condition) {
      world.checker.recordClientViolation(
          "%s at %.3f s: %s".formatted(service.name, world.time.now() / 1e9, finding));
    }
  }
}
