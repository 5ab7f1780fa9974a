package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimNodeOutages.Complication;
import dev.mpp.chaos.sim.SimNodeOutages.Outage;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests, on simulated time, that faults which need no fence cause none. */
@SuppressWarnings("NullAway.Init")
final class NeedlessFenceSimulationTest {
  private static final long MS = SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;
  private SimServer replica;
  private long promotions;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  /** The fourth poll fails sooner than two routine views of the other site arrive. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void keepsServerWhoseRemoteReplicaStillReceives(long seed) {
    deploy(2, 1, seed);
    activePoller().timeOutAfter(300 * MS);
    runUndisturbedFor(30_000);
    assertTrue(view(active).isServingUnpolled(), this::trace);
  }

  @Test
  void keepsServerThatHasNoSuccessor() {
    deploy(2, 1, 1);
    world.faults.crash(replica);
    runUntil(5_000, () -> !active.semiSync);
    world.advance(2_000 * MS);
    activePoller().timeOutAfter(700 * MS);
    runUndisturbedFor(60_000);
    assertTrue(view(active).message().endsWith("no other server could take over"), this::trace);
    assertFalse(view(active).isServingUnpolled(), "nothing shows that it is serving");
  }

  /** Only a poll can show that the commits must be released. */
  @Test
  void fencesUnpolledServerWhoseCommitsWaitForLostStandby() {
    deploy(2, 1, 1);
    activePoller().timeOutAfter(700 * MS);
    world.faults.crash(replica);
    runUndisturbedFor(12_000);
    runUntil(8_000, () -> !active.isWritable());
  }

  @Test
  void releasesLeaseOfSilentServerForForcedTakeover() {
    deploy(2, 1, 1);
    world.faults.changeLinks(() -> active.rejectsReplicas = true);
    runUntil(10_000, () -> !active.semiSync);
    world.advance(2_000 * MS);
    active.freeze();
    runUntil(25_000, () -> world.leaseStore.latestLease(service.name).holder().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(longs = {1_000, 4_000, 9_000})
  void keepsRaftLeaderWhileReturningSiteReconnects(long staggerMillis) {
    deploy(2, 1, 1);
    SimSite standby = world.sites[replica.site];
    world.faults.loseSite(standby, true);
    world.advance(20_000 * MS);
    trace.clear();
    world.faults.changeLinks(() -> world.net.cutBothDirections(active.site, standby.index, true));
    world.faults.heal();
    runUndisturbedFor(staggerMillis);
    world.faults.changeLinks(() -> world.net.cutBothDirections(active.site, standby.index, false));
    runUndisturbedFor(30_000);
    assertFalse(trace().contains("is the Raft leader"), this::trace);
  }

  @Test
  void yieldsRaftLeadershipIfReturningSiteNeverReconnects() {
    deploy(2, 1, 1);
    world.faults.loseSite(world.sites[replica.site], true);
    world.advance(20_000 * MS);
    trace.clear();
    world.faults.changeLinks(() -> world.net.cutBothDirections(active.site, replica.site, true));
    world.faults.heal();
    runUntil(20_000, () -> trace().contains("witness1 is the Raft leader"));
  }

  @ParameterizedTest
  @CsvSource({"2,2,false", "2,2,true", "3,1,false", "3,1,true", "1,3,false"})
  void replacesLostSemiSyncReplicaInStrictMode(int sites, int servers, boolean wholeSite) {
    deploy(sites, servers, 1);
    world.configureStrict(true);
    world.advance(2_000 * MS);
    if (wholeSite) {
      world.faults.loseSite(world.sites[replica.site], true);
    } else {
      world.serversAt(world.sites[replica.site]).stream()
          .filter(server -> server == replica || server.site != active.site)
          .forEach(world.faults::crash);
    }
    runUntil(
        30_000,
        () -> {
          assertTrue(active.isWritable() && active.semiSync, this::trace);
          var relayLog = world.leaseStore.latestLease(service.name).relayLog();
          return relayLog.isKnown() && !relayLog.belongsTo(replica.address);
        });
    runUndisturbedFor(15_000);
    assertTrue(world.checker.hasAcknowledgedSince(service, world.time.now() - 1_000 * MS));
  }

  @ParameterizedTest
  @CsvSource({"true,0", "true,2000", "false,0", "false,2000"})
  void resumesFailsafeModePromptlyAfterThirdServerIsAdded(boolean atActiveSite, long delayMillis) {
    deploy(2, 2, 1, Feature.FAILSAFE);
    List<SimServer> spares =
        service.servers.stream().filter(s -> s != active && s != replica).toList();
    for (SimServer spare : spares) {
      spare.stopReplication();
      world.faults.crash(spare);
      world.advance(5_000 * MS);
      reloadPool(List.of(spare.site == active.site ? active.address : replica.address), 0);
    }
    world.advance(60_000 * MS);
    assertTrue(active.failsafe.hasPermit(), this::trace);
    trace.clear();

    SimServer first = atActiveSite ? active : replica;
    SimServer added = spares.stream().filter(s -> s.site == first.site).findFirst().orElseThrow();
    world.faults.boot(added);
    reloadPool(List.of(first.address, added.address), delayMillis);
    long gapMillis = 0;
    for (int i = 0; i < 600; i++) {
      runUndisturbedFor(100);
      gapMillis += active.failsafe.hasPermit() ? 0 : 100;
    }
    assertTrue(gapMillis <= 6_000 + delayMillis, gapMillis + " ms without a permit\n" + trace());
  }

  @Test
  void actingInstanceKeepsServerWritableWithoutQuorum() {
    deploy(2, 1, 1, Feature.FAILSAFE, Feature.STANDBY_INSTANCES);
    assertTrue(world.sites[active.site].hasStandby());
    assertEquals(
        List.of(),
        new SimNodeOutages(world, active).run(Outage.OTHER_NODES_DOWN, Complication.NONE),
        this::trace);
    assertEquals(promotions, world.checker.promotions(), this::trace);
  }

  private void deploy(int sites, int serversPerSite, long seed, Feature... features) {
    world =
        new SimWorld(
            SimDeployment.faultFree(sites, serversPerSite),
            seed,
            BugSelection.NONE,
            trace,
            features);
    service = world.services.getFirst();
    world.advance(40_000 * MS);
    active = service.writer().orElseThrow();
    replica = service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElseThrow();
    promotions = world.checker.promotions();
    trace.clear();
  }

  /** Changes the pool of one site, at that site first and at the others after the delay. */
  private void reloadPool(List<ServerAddress> pool, long delayMillis) {
    SimSite owner = world.sites[world.server(pool.getFirst()).site];
    for (SimSite site : world.sitesWith(service)) {
      world.time.after(
          site == owner ? 0 : delayMillis * MS,
          () -> site.reload(service.name, s -> site.withPool(s, owner.id, pool), true, () -> {}));
    }
  }

  private SimPoller activePoller() {
    return world.sites[active.site].poller(active.address).orElseThrow();
  }

  private SiteView.ServerView view(SimServer server) {
    SimSite site = world.sites[server.site];
    return Objects.requireNonNull(site.controller())
        .view(site.now(), Map.of())
        .pool(service.name)
        .orElseThrow()
        .servers()
        .getFirst();
  }

  private void runUndisturbedFor(long millis) {
    long endNanos = world.time.now() + millis * MS;
    runUntil(
        millis,
        () -> {
          assertTrue(active.isWritable() && promotions == world.checker.promotions(), this::trace);
          return world.time.now() >= endNanos;
        });
  }

  private void runUntil(long limitMillis, BooleanSupplier condition) {
    for (long millis = 0; !condition.getAsBoolean(); millis += 10) {
      assertTrue(millis < limitMillis, this::trace);
      world.advance(10 * MS);
      service.catchUp();
    }
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
