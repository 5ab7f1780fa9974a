package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.AddressProbeResult;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * One load balancer at each site of a service, and the nodes' probes of them. A load balancer
 * forwards writes to its site's writable server after a delay, and reads to any replicating or
 * writable server there. Probes end when their node restarts.
 */
final class SimLoadBalancers {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  private final SimWorld world;
  private final SimService service;
  private final SimRandom random;
  private final long followDelayNanos;
  private final boolean dropsPackets;
  private final boolean[] down;
  private final boolean[] blockedObservers;
  private final long[] probeIntervalNanos;
  private int writerSite;
  private long followsAtNanos;
  private boolean removed;

  /** Starts the probes. The service must have a writable server. */
  SimLoadBalancers(SimWorld world, SimService service) {
    this.world = world;
    this.service = service;
    random = world.randomStream("load balancers");
    followDelayNanos = random.nanosBetweenMillis(0, 12_000);
    dropsPackets = random.oneIn(2);
    down = new boolean[world.sites.length];
    blockedObservers = new boolean[world.sites.length];
    probeIntervalNanos = new long[world.sites.length];
    Arrays.fill(probeIntervalNanos, SECOND_NANOS);
    writerSite = service.writer().orElseThrow().site;
    followsAtNanos = world.time.now();
    service.loadBalancers = this;
    Map<SiteId, List<String>> hosts = new TreeMap<>();
    world.sitesWith(service).forEach(site -> hosts.put(site.id, List.of(hostOf(site))));
    for (SimSite observer : world.sites) {
      observer.dispatch(new SiteEvent.AddressProbesConfigured(service.name, hosts));
      for (SimSite site : world.sitesWith(service)) {
        observer.after(random.nanosBetweenMillis(0, 1_000), () -> probe(observer, site));
      }
    }
  }

  void setDown(SimSite site, boolean isDown) {
    world.faults.logFault(
        isDown ? "stop the load balancer of" : "start the load balancer of", site.id);
    down[site.index] = isDown;
  }

  /** Returns the indexes of the sites whose load balancer is down. */
  List<Integer> listStoppedSites() {
    return IntStream.range(0, down.length).filter(site -> down[site]).boxed().toList();
  }

  /** Makes a firewall block the node's probes of the writer's load balancer. */
  void blockObserver(SimSite observer) {
    world.faults.logFault("block the address probes of", observer.id);
    blockedObservers[observer.index] = true;
  }

  void setProbeInterval(SimSite target, long nanos) {
    probeIntervalNanos[target.index] = nanos;
  }

  /** Returns whether a client reaches the writable server through that site's load balancer. */
  boolean forwardsWrites(int site) {
    int current = service.writer().map(server -> server.site).orElse(-1);
    if (current != writerSite) {
      writerSite = current;
      followsAtNanos = world.time.now() + followDelayNanos;
    }
    return !down[site] && site == writerSite && world.time.now() >= followsAtNanos;
  }

  /** Returns the service to direct connections. */
  void remove() {
    removed = true;
    service.loadBalancers = null;
    for (SimSite observer : world.sites) {
      observer.dispatch(new SiteEvent.AddressProbesConfigured(service.name, Map.of()));
    }
  }

  private void probe(SimSite observer, SimSite site) {
    if (removed) {
      return;
    }
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    boolean writes = lease.publishedSite().equals(Optional.of(site.id));
    List<ServerAddress> servers =
        service.servers.stream()
            .filter(server -> server.site == site.index)
            .filter(server -> writes ? server.isWritable() : server.isConnectedToSource())
            .map(server -> server.address)
            .toList();
    boolean reachable = !(writes && blockedObservers[observer.index]);
    var result =
        new AddressProbeResult(
            site.id,
            hostOf(site),
            new AddressProbeResult.ExpectedRoute(lease.epoch(), writes, servers),
            (forwardsWrites(site.index) && reachable)
                || world.bugs.isEnabled(InjectedBug.ADDRESS_IGNORED),
            reachable && !down[site.index] && !servers.isEmpty(),
            "no answer",
            observer.now());
    long durationNanos =
        !result.isSuccess() && dropsPackets ? 2 * SECOND_NANOS : random.nanosBetweenMillis(1, 60);
    observer.after(
        durationNanos, () -> observer.dispatch(new SiteEvent.AddressProbed(service.name, result)));
    if (world.bugs.isEnabled(InjectedBug.STALE_ADDRESS_PROBES) && result.isSuccess()) {
      observer.after(probeIntervalNanos[site.index] / 2, () -> repeatAsNew(observer, result));
    }
    observer.after(
        Math.max(durationNanos + 1, probeIntervalNanos[site.index]), () -> probe(observer, site));
  }

  private static String hostOf(SimSite site) {
    return "192.0.2." + (100 + site.index);
  }

  private void repeatAsNew(SimSite observer, AddressProbeResult old) {
    observer.dispatch(
        new SiteEvent.AddressProbed(
            service.name,
            new AddressProbeResult(
                old.site(),
                old.host(),
                old.route(),
                old.writePortAnswered(),
                old.readPortAnswered(),
                old.error(),
                observer.now())));
  }
}
