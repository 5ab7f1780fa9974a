package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Applies one lasting network fault to a healthy deployment. {@link SimOutsideClient} checks where
 * the role goes, and {@link SimChecker} checks for split brain and lost commits as always.
 */
final class SimNetworkScenarios {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  private final SimWorld world;
  private final SimOperator operator;
  private final SimRandom random;
  private final SimService service;

  SimNetworkScenarios(SimWorld world, SimOperator operator) {
    this.world = world;
    this.random = world.randomStream("network scenario");
    this.operator = operator;
    this.service = random.pick(world.services);
  }

  /** Lets the roles settle, and returns false if earlier faults left a server broken. */
  private boolean settle() {
    // With automatic failback, the role now stays where it is, and returns there when it can.
    for (SimService each : world.services) {
      each.writer()
          .map(server -> world.sites[server.site])
          .ifPresent(site -> operator.prefer(site, each, Optional.of(site.id)));
    }
    // A PRIMARY server that had failed becomes ACTIVE again after its hold-down.
    world.advance(world.deployment.holdDownNanos() + 15 * SECOND_NANOS);
    return world.services.stream().allMatch(this::isHealthy);
  }

  /** Runs a random fault of the load balancers (R26). Returns the violations. */
  List<String> runWithLoadBalancers() {
    if (!settle()) {
      return List.of();
    }
    world.exercised.add(Feature.LOAD_BALANCERS);
    SimSite active = world.sites[service.writer().orElseThrow().site];
    var balancers = new SimLoadBalancers(world, service);
    var client = new SimOutsideClient(world, service, balancers::forwardsWrites);
    client.observe(5 * SECOND_NANOS);
    random
        .pick(
            List.<Runnable>of(
                () -> flapLoadBalancer(active, balancers, client),
                () -> loseAllLoadBalancers(active, balancers, client),
                () -> restartLoadBalancerAndBlockObserver(active, balancers, client),
                () -> loseLoadBalancerDuringPause(active, balancers, client)))
        .run();
    balancers.remove();
    return client.violations();
  }

  private void flapLoadBalancer(
      SimSite active, SimLoadBalancers balancers, SimOutsideClient client) {
    balancers.setDown(active, true);
    client.expectCommit(60, "after the ACTIVE site's load balancer died");
    client.observe(2 * world.deployment.holdDownNanos() + 20 * SECOND_NANOS);
    balancers.setDown(active, false);
    // Failback takes the address's hold-down and then its own.
    client.observe(2 * world.deployment.holdDownNanos() - 4 * SECOND_NANOS);
    balancers.setDown(active, true);
    client.observe(20 * SECOND_NANOS);
    client.expectMovesAtMost(1, "while a load balancer was dead or flapping");
  }

  /** The standby sites are probed much less often, so their last results stay successful. */
  private void loseAllLoadBalancers(
      SimSite active, SimLoadBalancers balancers, SimOutsideClient client) {
    world.sitesWith(service).stream()
        .filter(site -> site != active)
        .forEach(site -> balancers.setProbeInterval(site, 20 * SECOND_NANOS));
    client.observe(random.nanosBetweenMillis(1_000, 20_000));
    world.sitesWith(service).forEach(site -> balancers.setDown(site, true));
    client.observe(60 * SECOND_NANOS);
    client.expectNoInterruption("although every load balancer was dead");
  }

  private void restartLoadBalancerAndBlockObserver(
      SimSite active, SimLoadBalancers balancers, SimOutsideClient client) {
    balancers.setDown(active, true);
    client.observe(random.nanosBetweenMillis(100, 4_500));
    balancers.setDown(active, false);
    client.observe(5 * SECOND_NANOS);
    balancers.blockObserver(random.pick(world.sitesWith(service)));
    client.observe(30 * SECOND_NANOS);
    client.expectNoInterruption("by a load balancer's restart or by one blocked node");
  }

  private void loseLoadBalancerDuringPause(
      SimSite active, SimLoadBalancers balancers, SimOutsideClient client) {
    operator.pause(active, service, true);
    client.observe(2 * SECOND_NANOS);
    balancers.setDown(active, true);
    client.observe(30 * SECOND_NANOS);
    client.expectMovesAtMost(0, "during a pause");
    world.sitesWith(service).forEach(site -> operator.pause(site, service, false));
    client.expectCommit(60, "after a service with a dead load balancer was resumed");
  }

  /** Runs a random fault of the uplinks or the private link. Returns the violations. */
  List<String> run() {
    if (!settle()) {
      return List.of();
    }
    List<BiConsumer<SimSite, SimOutsideClient>> scenarios = new ArrayList<>();
    scenarios.add(this::loseUplink);
    scenarios.add(this::flapUplink);
    scenarios.add(this::loseUplinkBriefly);
    scenarios.add(this::loseUplinkDuringPause);
    scenarios.add(this::loseExternalTargets);
    scenarios.add(this::cutPrivateLink);
    if (world.pair != null && world.uplinks.hasIndependentPath()) {
      scenarios.add(this::breakIndependentPathThenLink);
      scenarios.add(this::loseUplinkAndLink);
    }
    world.exercised.add(Feature.NETWORK_SCENARIO);
    SimOutsideClient client = new SimOutsideClient(world, service, world.uplinks::isUplinkUp);
    random.pick(scenarios).accept(world.sites[service.writer().orElseThrow().site], client);
    return client.violations();
  }

  /**
   * Returns whether the service is unpaused and writable at its preferred site, with all other
   * servers replicating.
   */
  private boolean isHealthy(SimService candidate) {
    var entry = world.leaseStore.latestLease(candidate.name);
    return candidate.writer().isPresent()
        && entry.paused().isEmpty()
        && entry.holder().equals(entry.settings().preferredSite())
        && candidate.servers.stream()
            .allMatch(s -> s.isWritable() || (s.isConnectedToSource() && s.sqlThreadRunning));
  }

  private void loseUplink(SimSite active, SimOutsideClient client) {
    world.faults.setUplinkDown(active, true);
    client.expectCommit(60, "after the ACTIVE site lost its uplink");
    client.observe(5 * SECOND_NANOS);
    service.writer().ifPresent(s -> operator.switchover(world.sites[s.site], service, active));
    client.observe(15 * SECOND_NANOS);
    client.expectMovesAtMost(1, "although the former ACTIVE site stayed isolated");
    world.faults.setUplinkDown(active, false);
  }

  /** Each outage is shorter than the timeout, so a retry succeeds before a failure counts. */
  private void loseUplinkBriefly(SimSite active, SimOutsideClient client) {
    for (int i = 0; i < 5; i++) {
      world.faults.setUplinkDown(active, true);
      client.observe(world.deployment.probeTimeoutNanos() * 3 / 4);
      world.faults.setUplinkDown(active, false);
      client.observe(random.nanosBetweenMillis(3_000, 8_000));
    }
    client.expectMovesAtMost(0, "although the uplink failed only briefly");
  }

  private void flapUplink(SimSite active, SimOutsideClient client) {
    // Failback takes the pool's hold-down and then its own; a failure shows with the next probe.
    long longestUpMillis =
        (2 * world.deployment.holdDownNanos() - world.uplinks.checkpointTiming().successGapNanos())
            / SimWorld.MS;
    world.faults.setUplinkDown(active, true);
    client.expectCommit(60, "after the ACTIVE site lost its uplink");
    for (int i = 0; i < 4; i++) {
      client.observe(
          world.uplinks.checkpointTiming().detectionNanos()
              + random.nanosBetweenMillis(3_000, 8_000));
      world.faults.setUplinkDown(active, false);
      client.observe(random.nanosBetweenMillis(500, longestUpMillis));
      world.faults.setUplinkDown(active, true);
    }
    client.expectMovesAtMost(1, "while an uplink was flapping");
    world.faults.setUplinkDown(active, false);
  }

  private void loseUplinkDuringPause(SimSite active, SimOutsideClient client) {
    operator.pause(active, service, true);
    client.observe(2 * SECOND_NANOS);
    world.faults.setUplinkDown(active, true);
    client.observe(20 * SECOND_NANOS);
    client.expectMovesAtMost(0, "during a pause");
    world.sitesWith(service).forEach(site -> operator.pause(site, service, false));
    client.expectCommit(60, "after an isolated service was resumed");
    world.faults.setUplinkDown(active, false);
  }

  /** One site probes much less often, so it notices both the failure and the recovery late. */
  private void loseExternalTargets(SimSite active, SimOutsideClient client) {
    SimSite slow = random.pick(world.sitesWith(service));
    world.faults.logFault("all external targets fail while ACTIVE is", active.id);
    long detectionMillis = world.uplinks.checkpointTiming().detectionNanos() / SimWorld.MS;
    world.uplinks.setExtraProbeDelay(slow.index, random.nanosBetweenMillis(0, 3 * detectionMillis));
    client.observe(random.nanosBetweenMillis(1_000, 5_000));
    world.uplinks.setTargetsDown(true);
    client.observe(random.nanosBetweenMillis(5_000, 60_000));
    world.uplinks.setTargetsDown(false);
    world.uplinks.setExtraProbeDelay(slow.index, 0);
    client.observe(20 * SECOND_NANOS);
    client.expectNoInterruption("although the external targets failed for every site");
  }

  private void cutPrivateLink(SimSite active, SimOutsideClient client) {
    world.faults.setPrivateLinkDown(active, true);
    client.observe(40 * SECOND_NANOS);
    boolean lostQuorum =
        world.pair == null && 1 + world.deployment.witnesses() <= world.sites.length / 2;
    // The next Raft leader may commit the old holder's last proposal, which shrinks the in-sync
    // set.
    boolean noSiteInSync =
        world.deployment.rpoZero()
            && world.leaseStore.latestLease(service.name).inSyncSites().equals(Set.of(active.id));
    if (lostQuorum
        && (world.deployment.rpoBound().isPresent() || noSiteInSync)
        && service.writer().isEmpty()) {
      acceptLossBeyondBound(active);
    }
    // In quorum mode, two services may need the Raft leader on different sides of the cut.
    if (world.pair != null || world.services.size() == 1) {
      client.expectCommit(60, "after the private link was cut");
    }
    if (world.pair != null) {
      client.expectMovesAtMost(0, "although a pair lost only its private link");
    }
    world.faults.setPrivateLinkDown(active, false);
  }

  /** A failover that may lose more than the {@code rpo} allows needs an operator. */
  private void acceptLossBeyondBound(SimSite formerActive) {
    operator.recoverAll();
    world.advance(3 * SECOND_NANOS);
    for (SimSite site : world.sitesWith(service)) {
      if (site.index != formerActive.index
          && site.requestTakeover(service.name, "the private link is down")) {
        world.checker.recordLossAccepted(service.index, site.index);
        return;
      }
    }
  }

  private void breakIndependentPathThenLink(SimSite active, SimOutsideClient client) {
    world.faults.logFault("a firewall drops the independent path to", active.id);
    world.uplinks.setIndependentPathDown(true);
    client.observe(45 * SECOND_NANOS);
    cutPrivateLink(active, client);
    world.uplinks.setIndependentPathDown(false);
  }

  private void loseUplinkAndLink(SimSite active, SimOutsideClient client) {
    world.faults.setUplinkDown(active, true);
    world.faults.setPrivateLinkDown(active, true);
    client.expectCommit(60, "after a pair with an independent path lost its ACTIVE site");
    world.faults.setUplinkDown(active, false);
    world.faults.setPrivateLinkDown(active, false);
  }
}
