package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.model.ServerAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Sets up a deployment in which MPP takes over servers that are already in production. Each service
 * has one writable server that MPP did not promote. Replicas may be stopped or not read-only, a
 * node may start late, and some servers initially deny MPP access.
 */
final class SimOnboarding {

  private final SimWorld world;
  private final SimRandom random;

  SimOnboarding(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("onboarding");
  }

  /**
   * Acts as the operator for services that have never had an ACTIVE server. Makes writable servers
   * without clients read-only, as MPP requests when it cannot decide, and chooses the server with
   * the most data.
   */
  static void resolveFirstActiveAsOperator(SimWorld world) {
    for (SimService service : world.services) {
      if (world.leaseStore.latestLease(service.name).lastActiveSite().isEmpty()) {
        for (SimServer server : service.servers) {
          if (server.isWritable() && !server.hasClients()) {
            world.log("ONBOARDING an operator makes " + server.address + " read-only");
            server.fence();
          }
        }
        chooseMostAdvancedServer(world, service);
        listMissingSources(world, service);
      }
    }
  }

  /**
   * Follows MPP's advice when a replica's source was removed from its pool before the first
   * promotion.
   */
  private static void listMissingSources(SimWorld world, SimService service) {
    for (SimServer source : service.servers) {
      SimSite owner = world.sites[source.site];
      List<ServerAddress> pool = new ArrayList<>(owner.pool(service.name));
      if (!pool.contains(source.address)
          && service.servers.stream().anyMatch(server -> server.source == source)) {
        world.log("ONBOARDING an operator adds " + source.address + " back to the pool");
        pool.add(source.address);
        for (SimSite site : world.sitesWith(service)) {
          site.reload(
              service.name, server -> site.withPool(server, owner.id, pool), true, () -> {});
        }
      }
    }
  }

  /** Chooses among the servers that are still in a pool, unless a server is already writable. */
  private static void chooseMostAdvancedServer(SimWorld world, SimService service) {
    List<SimServer> poolServers =
        service.servers.stream()
            .filter(server -> world.sites[server.site].poller(server.address).isPresent())
            .toList();
    SimServer mostAdvanced = poolServers.getFirst();
    for (SimServer server : poolServers) {
      long lead = server.executed().progress() - mostAdvanced.executed().progress();
      mostAdvanced =
          lead > 0 || (lead == 0 && mostAdvanced.lacksRows() && !server.lacksRows())
              ? server
              : mostAdvanced;
    }
    if (service.writer().isPresent()) {
      return;
    }
    // A reporting replica is never promoted, so the other servers copy its data.
    if (world.isReportingReplica(mostAdvanced.address)) {
      SimServer source = mostAdvanced;
      poolServers.stream()
          .filter(server -> !source.equals(server))
          .forEach(server -> server.reseedFrom(source));
    } else {
      mostAdvanced.requestTakeover();
    }
  }

  void setUp() {
    for (SimService service : world.services) {
      SimServer any = random.pick(service.servers);
      SimServer primary = world.isReportingReplica(any.address) ? service.servers.getFirst() : any;
      world.log("ONBOARDING " + primary.address + " is the primary of " + service.name);
      primary.startUnmanagedWrites();
      for (SimServer server : service.servers) {
        if (server != primary) {
          setUpReplica(server, primary);
        }
        if (random.oneIn(4)) {
          denyAccessTemporarily(server);
        }
      }
      if (random.oneIn(4)) {
        world.time.after(random.nanosBetweenMillis(0, 20_000), () -> restart(primary));
      }
    }
    List<SimSite> members = List.of(world.sites);
    if (random.oneIn(2)) {
      delayNodeStart(random.pick(members));
    }
  }

  private void setUpReplica(SimServer server, SimServer primary) {
    server.replicateFrom(primary);
    if (random.oneIn(4)) {
      world.log("ONBOARDING replica " + server.address + " is stopped");
      world.time.after(random.nanosBetweenMillis(0, 5_000), server::stopReplication);
    }
    if (random.oneIn(3)) {
      world.log("ONBOARDING replica " + server.address + " is not read-only");
      server.disableReadOnly();
    }
  }

  /**
   * Restarts the primary, which starts read-only as configured for MPP, and later crashes it again.
   */
  private void restart(SimServer primary) {
    world.log("ONBOARDING " + primary.address + " is restarted");
    world.faults.crashFor(primary, () -> random.nanosBetweenMillis(200, 5_000));
    world.time.after(random.nanosBetweenMillis(6_000, 20_000), () -> world.faults.crash(primary));
    world.time.after(random.nanosBetweenMillis(21_000, 80_000), () -> world.faults.boot(primary));
  }

  /** Simulates a wrong password or a missing MPP account for a random period. */
  private void denyAccessTemporarily(SimServer server) {
    world.log("ONBOARDING " + server.address + " denies access");
    server.setAccessDenied(true);
    world.time.after(
        random.nanosBetweenMillis(500, 40_000),
        () -> {
          world.log("ONBOARDING " + server.address + " grants MPP access");
          server.setAccessDenied(false);
        });
  }

  private void delayNodeStart(SimSite site) {
    world.log("ONBOARDING " + site.id + " starts later");
    site.kill(false);
    world.time.after(
        random.nanosBetweenMillis(1_000, 60_000),
        () -> {
          if (!site.running && !site.keptDown) {
            world.log("ONBOARDING " + site.id + " starts");
            site.boot(true, false);
          }
        });
  }
}
