package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.settings.RpoBound;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates individual scenarios of semi-sync replica selection and promotion with several servers.
 * See rule R19.
 */
@SuppressWarnings("NullAway.Init")
final class MultiServerSimulationTest {
  private static final long MS = SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;
  private SimServer initialReplica;

  private void deploy(SimDeployment shape, long seed) {
    world = new SimWorld(shape, seed, BugSelection.NONE, trace);
    service = world.services.getFirst();
    runUntil(30_000, () -> writableServer().isPresent());
    advanceMillis(10_000);
    active = writableServer().orElseThrow();
  }

  private void deploy(int sites, int servers, long seed) {
    world = new SimWorld(SimDeployment.faultFree(sites, servers), seed, BugSelection.NONE, trace);
    service = world.services.getFirst();
    runUntil(30_000, () -> inSyncReplica().isPresent());
    advanceMillis(10_000);
    active = writableServer().orElseThrow();
    initialReplica = inSyncReplica().orElseThrow();
    assertEquals(sites == 1, active.site == initialReplica.site, this::traceText);
    assertEquals(List.of(initialReplica), ackingReplicas());
  }

  /** Deploys three sites, and returns the replica that does not send ACKs. */
  private SimServer deployWithOtherReplica(boolean samePriority) {
    for (long seed = 1; ; seed++) {
      deploy(3, 1, seed);
      SimServer other =
          service.servers.stream()
              .filter(server -> server != active && server != initialReplica)
              .findFirst()
              .orElseThrow();
      if ((priorityOf(other) == priorityOf(initialReplica)) == samePriority) {
        return other;
      }
    }
  }

  private int priorityOf(SimServer server) {
    return Objects.requireNonNull(world.members.get(world.sites[server.site].id)).priority();
  }

  private void reportRoundTrip(SimServer replica, long millis) {
    world.sites[active.site].dispatch(
        new SiteEvent.PeerLinkChanged(world.sites[replica.site].id, true, millis * 1_000));
  }

  @ParameterizedTest
  @CsvSource({
    "true, 40, 3, true",
    "true, 40, 30, false",
    "true, 5, 1, false",
    "false, 40, 3, false"
  })
  void replacesWorkingReplicaOnlyForMuchNearerOneOfSamePriority(
      boolean samePriority, long currentMillis, long otherMillis, boolean replaced) {
    SimServer other = deployWithOtherReplica(samePriority);
    reportRoundTrip(initialReplica, currentMillis);
    reportRoundTrip(other, otherMillis);
    advanceMillis(55_000);
    assertEquals(List.of(initialReplica), ackingReplicas(), this::traceText);
    advanceMillis(15_000);
    assertEquals(Optional.of(replaced ? other : initialReplica), inSyncReplica(), this::traceText);
  }

  @AfterEach
  void assertNoViolations() {
    assertEquals(List.of(), world.checker.violations(), this::traceText);
  }

  @ParameterizedTest
  @CsvSource({"2,2,1", "2,2,2", "2,3,3", "3,1,4", "3,2,5"})
  void replacesCrashedSemiSyncReplicaWithRemoteReplica(int sites, int servers, long seed) {
    deploy(sites, servers, seed);
    world.faults.crash(initialReplica);
    awaitSemiSyncReplicaReplacement(3_000);
    assertNotEquals(active.site, inSyncReplica().orElseThrow().site, this::traceText);
    assertEquals(1, trace.stream().filter(l -> l.contains("DROPPED")).count(), this::traceText);

    SimServer next = inSyncReplica().orElseThrow();
    world.faults.boot(initialReplica);
    advanceMillis(20_000);
    assertEquals(List.of(next), ackingReplicas(), "it stays it while it works");
    assertTrue(initialReplica.isConnectedToSource(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void selectsFlappingReplicaWhenNoOtherIsAvailable(long seed) {
    deploy(3, 1, seed);
    for (int i = 0; i < 8; i++) {
      initialReplica = inSyncReplica().orElseThrow();
      world.faults.crash(initialReplica);
      awaitSemiSyncReplicaReplacement(3_000);
      world.faults.boot(initialReplica);
      advanceMillis(10_000);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void replacedReplicaSendsNoAcksAfterReconnecting(long seed) {
    deploy(3, 1, seed);
    initialReplica.freeze();
    awaitSemiSyncReplicaReplacement(9_000);
    world.sites[initialReplica.site].kill(false); // No MPP node is left to reconfigure the replica.
    initialReplica.thaw();
    advanceMillis(2_000);
    assertTrue(initialReplica.isConnectedToSource());
    assertEquals(List.of(inSyncReplica().orElseThrow()), ackingReplicas());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void usesLocalSemiSyncReplicaWhileOtherSiteIsDown(long seed) {
    deploy(2, 2, seed);
    world.sites[initialReplica.site].kill(true);
    serversAt(initialReplica.site).forEach(world.faults::crash);
    awaitSemiSyncReplicaReplacement(4_000);
    assertEquals(active.site, inSyncReplica().orElseThrow().site);

    world.faults.heal();
    runUntil(
        30_000,
        () ->
            active.semiSync
                && inSyncReplica().filter(s -> s.site == initialReplica.site).isPresent());
    assertEquals(List.of(inSyncReplica().orElseThrow()), ackingReplicas());
  }

  /**
   * Leaves a strict deployment writable, with a local semi-sync replica and the other site down.
   */
  private void loseStandbySiteInStrictMode(long seed) {
    // Busy clients, so that commits wait during even the shortest change.
    deploy(twoByTwoShape(Optional.empty(), 2 * MS), seed);
    world.configureStrict(true);
    world.faults.loseSite(world.sites[1 - active.site], true);
    advanceMillis(20_000);
    assertTrue(active.isWritable(), this::traceText);
    initialReplica = inSyncReplica().orElseThrow();
    trace.clear();
  }

  /**
   * Runs until the condition holds, without a fence, asynchronous commits or a second ACK sender.
   */
  private void runUndisturbedUntil(BooleanSupplier condition) {
    runUntil(
        120_000,
        () -> {
          assertTrue(active.isWritable() && active.semiSync, this::traceText);
          assertTrue(ackingReplicas().size() <= 1, this::traceText);
          return condition.getAsBoolean();
        });
  }

  private boolean hasRemoteInSyncReplica() {
    return inSyncReplica().filter(s -> s.site != active.site).isPresent();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void returningSiteDoesNotFenceActiveServerInStrictMode(long seed) {
    loseStandbySiteInStrictMode(seed);
    new SimDurabilityFaults(world).restoreAndExpectNoFence(service);
    assertTrue(hasRemoteInSyncReplica(), this::traceText);
    assertTrue(initialReplica.isConnectedToSource(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void returnsToFormerReplicaWhenSuccessorCannotSendAcks(long seed) {
    loseStandbySiteInStrictMode(seed);
    serversAt(1 - active.site).forEach(s -> s.ackSessionFails = true);
    world.faults.heal();
    runUndisturbedUntil(() -> inSyncReplica().isEmpty());
    runUndisturbedUntil(() -> inSyncReplica().isPresent());
    assertEquals(Optional.of(initialReplica), inSyncReplica(), this::traceText);
    service.servers.forEach(s -> s.ackSessionFails = false);
    runUndisturbedUntil(this::hasRemoteInSyncReplica);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PREPARING", "DROPPED", "ASSIGNED"})
  void staysWritableWhenReturningSiteIsLostDuringReplacement(String stage) {
    loseStandbySiteInStrictMode(1);
    world.faults.heal();
    runUndisturbedUntil(() -> traceText().contains(stage));
    world.faults.loseSite(world.sites[1 - active.site], true);
    long endNanos = world.time.now() + 20_000 * MS;
    runUndisturbedUntil(() -> world.time.now() >= endNanos);
    assertEquals(Optional.of(initialReplica), inSyncReplica(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(strings = {"PREPARING", "DROPPED"})
  void pauseDuringReplacementLeavesNoReplicaStopped(String stage) {
    loseStandbySiteInStrictMode(1);
    world.faults.heal();
    runUndisturbedUntil(() -> traceText().contains(stage));
    world.sites[active.site].dispatch(
        new SiteEvent.OperatorPause(service.name, true, "ann", "work"));
    runUndisturbedUntil(this::hasRemoteInSyncReplica);
    runUndisturbedUntil(initialReplica::isConnectedToSource);
  }

  @Test
  void returnsToFormerReplicaEarlyWhenSuccessorCrashes() {
    loseStandbySiteInStrictMode(1);
    world.faults.heal();
    runUndisturbedUntil(() -> traceText().contains("ASSIGNED"));
    serversAt(1 - active.site).forEach(world.faults::crash);
    runUntil(3_000, () -> ackingReplicas().contains(initialReplica));
  }

  @Test
  void losesNothingWhenActiveCrashesDuringPlannedReplacement() {
    for (long delayMillis = 0; delayMillis <= 1_200; delayMillis += 200) {
      loseStandbySiteInStrictMode(delayMillis);
      world.faults.heal();
      runUndisturbedUntil(() -> traceText().contains("PREPARING"));
      advanceMillis(delayMillis);
      world.faults.crashFor(active, () -> 10_000 * MS);
      runUntil(40_000, () -> writableServer().isPresent());
      assertNoViolations();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void fallsBackToAsyncWhenAllReplicasFreeze(long seed) {
    deploy(2, 2, seed);
    service.servers.stream().filter(s -> s != active).forEach(SimServer::freeze);
    runUntil(30_000, () -> inSyncReplica().isEmpty());
    runUntil(3_500, () -> !active.semiSync);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void replacesFrozenServerLocallyAfterStoppingSemiSyncReplica(long seed) {
    deploy(2, 2, seed);
    active.freeze();
    runUntil(12_000, () -> writableServer().isPresent());
    assertEquals(active.site, writableServer().orElseThrow().site, this::traceText);
    assertFalse(initialReplica.ioThreadStarted);
    active.thaw();
    runUntil(10_000, () -> inSyncReplica().isPresent() && active.readOnly);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void localReplicaFetchesMissingTransactionsBeforePromotion(long seed) {
    deploy(2, 2, seed);
    SimServer localReplica =
        serversAt(active.site).stream().filter(s -> s != active).findFirst().orElseThrow();
    for (int i = 0; i < 250; i++) {
      localReplica.stopIoThread(); // Keeps the I/O thread stopped even if it is restarted.
      advanceMillis(1);
    }
    world.faults.crash(active);
    runUntil(3_000, () -> writableServer().isPresent());
    assertEquals(Optional.of(localReplica), writableServer(), this::traceText);
    assertTrue(traceText().contains(" before promotion"), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void doesNotPromoteReplicaOfServerThatSkippedTransaction(long seed) {
    deploy(2, 2, seed);
    SimServer downstreamReplica =
        serversAt(initialReplica.site).stream()
            .filter(s -> s != initialReplica)
            .findFirst()
            .orElseThrow();
    initialReplica.skipNextTransaction();
    runUntil(10_000, () -> inSyncReplica().filter(s -> s != initialReplica).isPresent());
    advanceMillis(10_000);
    assertTrue(downstreamReplica.lacksRows());
    assertEquals(active.site, inSyncReplica().orElseThrow().site, this::traceText);
    world.sites[active.site].kill(true);
    serversAt(active.site).forEach(world.faults::crash);
    advanceMillis(30_000);
    assertEquals(Optional.empty(), writableServer(), this::traceText);
  }

  @ParameterizedTest
  @CsvSource({"maintenance,1", "maintenance,2", "override,3", "no MPP,4"})
  void replacesSemiSyncReplicaThatIsIneligibleForFailover(String reason, long seed) {
    deploy(3, 1, seed);
    SimSite site = world.sites[initialReplica.site];
    switch (reason) {
      case "maintenance" ->
          site.dispatch(
              new SiteEvent.OperatorSiteMaintenance(
                  site.id, Optional.of(SiteMaintenance.Mode.MAINTENANCE), "ann", ""));
      case "override" -> excludeFromPromotion(initialReplica);
      default -> site.kill(false);
    }
    awaitSemiSyncReplicaReplacement(12_000);
    SimServer next = inSyncReplica().orElseThrow();
    advanceMillis(20_000);
    assertEquals(1, trace.stream().filter(l -> l.contains("DROPPED")).count(), this::traceText);
    world.faults.crash(active);
    runUntil(3_000, () -> writableServer().isPresent());
    assertEquals(Optional.of(next), writableServer(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void replacesIneligibleSemiSyncReplicaWithinItsSite(long seed) {
    deploy(2, 2, seed);
    excludeFromPromotion(initialReplica);
    awaitSemiSyncReplicaReplacement(8_000);
    assertEquals(initialReplica.site, inSyncReplica().orElseThrow().site, this::traceText);
  }

  @Test
  void refusesTakeoverWhileAnotherSiteHasMissingWrites() {
    deploy(3, 1, 1);
    SimSite third = world.sites[3 - active.site - initialReplica.site];
    world.sites[active.site].kill(true);
    world.faults.crash(active);
    excludeFromPromotion(initialReplica);
    advanceMillis(15_000);
    assertEquals(Optional.empty(), writableServer(), this::traceText);
    third.dispatch(new SiteEvent.OperatorTakeover(service.name, "ann", "site1 burnt down"));
    assertFalse(third.lastCommandAccepted, this::traceText);
    world.faults.crash(initialReplica);
    advanceMillis(3_000);
    third.dispatch(new SiteEvent.OperatorTakeover(service.name, "ann", "site1 burnt down"));
    assertTrue(third.lastCommandAccepted, this::traceText);
  }

  /** The sites' configurations differ, as they do between the reloads of two sites. */
  @Test
  void standbyThatListsOnlyTwoServersSendsNoAcksWhileAnotherReplicaIsInSync() {
    deploy(2, 2, 1);
    SimSite standby = world.sites[initialReplica.site];
    SimServer remaining =
        service.servers.stream()
            .filter(s -> s.site == standby.index && s != initialReplica)
            .findFirst()
            .orElseThrow();
    remaining.setFilterEnabled(true); // The ACTIVE site will not assign it.
    advanceMillis(3_000);
    world.faults.crash(initialReplica);
    runUntil(30_000, () -> inSyncReplica().filter(s -> s.site == active.site).isPresent());
    SimServer localReplica = inSyncReplica().orElseThrow();
    advanceMillis(100); // The standby site must have learned of that replica.

    standby.reload(
        service.name,
        s ->
            standby.withPool(
                standby.withPool(s, standby.id, List.of(remaining.address)),
                world.sites[active.site].id,
                List.of(active.address)),
        false,
        () -> {});
    assertTrue(standby.lastCommandAccepted, this::traceText);

    for (int i = 0; i < 50; i++) {
      advanceMillis(100);
      assertEquals(List.of(localReplica), ackingReplicas(), this::traceText);
    }
  }

  @Test
  void refusesServerRemovalWhileLeaseStoreIsStale() {
    deploy(2, 2, 1);
    SimSite site = world.sites[active.site];
    Stream.of(world.sites).filter(s -> s != site).forEach(s -> s.kill(true));
    advanceMillis(10_000);
    site.reload(
        service.name, s -> site.withPool(s, site.id, List.of(active.address)), false, () -> {});
    assertFalse(site.lastCommandAccepted, this::traceText);
    assertTrue(traceText().contains("this node's lease store is not up to date"), this::traceText);
  }

  @ParameterizedTest
  @CsvSource({"2,1", "3,2", "4,3"})
  void singleSiteFailsOverTwiceWithoutLoss(int servers, long seed) {
    deploy(1, servers, seed);
    for (int i = 0; i < 2; i++) {
      SimServer lost = writableServer().orElseThrow();
      world.faults.crash(lost);
      runUntil(2_000, () -> writableServer().isPresent());
      world.faults.boot(lost);
      runUntil(20_000, () -> inSyncReplica().isPresent());
    }
  }

  @ParameterizedTest
  @CsvSource({"2,1", "2,2", "3,3", "3,4", "4,5"})
  void singleSiteFailsOverWhenActiveServerStaysUnreachable(int servers, long seed) {
    deploy(1, servers, seed);
    active.freeze();
    runUntil(25_000, () -> writableServer().isPresent());
    advanceMillis(10_000);
    assertEquals(servers > 2, inSyncReplica().isPresent(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void singleSiteKeepsCommittingWithoutMpp(long seed) {
    deploy(1, 3, seed);
    world.faults.crash(initialReplica);
    awaitSemiSyncReplicaReplacement(3_000);
    world.faults.boot(initialReplica);
    advanceMillis(20_000);
    long promotions = world.checker.promotions();
    world.sites[0].kill(false);
    advanceMillis(30_000);
    assertEquals(List.of(inSyncReplica().orElseThrow()), ackingReplicas(), this::traceText);
    world.faults.heal();
    advanceMillis(20_000);
    assertEquals(Optional.of(active), writableServer(), this::traceText);
    assertEquals(promotions, world.checker.promotions(), this::traceText);
    assertEquals(1, trace.stream().filter(l -> l.contains("DROPPED")).count(), this::traceText);
  }

  /**
   * At every point of the reassignment, either another server has all acknowledged commits or MPP
   * waits for the crashed server.
   */
  @ParameterizedTest
  @CsvSource({"1,3", "2,2", "3,1"})
  void losesNothingWhenActiveCrashesDuringSemiSyncReassignment(int sites, int servers) {
    for (long delayMillis = 0; delayMillis <= 2_400; delayMillis += 200) {
      trace.clear();
      deploy(sites, servers, delayMillis);
      world.faults.crash(initialReplica);
      advanceMillis(delayMillis);
      world.faults.crash(active);
      advanceMillis(10_000);
      world.faults.boot(active);
      runUntil(20_000, () -> writableServer().isPresent());
      assertNoViolations();
    }
  }

  /**
   * A site still configured with {@code rpo: zero} would otherwise take over, assuming that it has
   * all acknowledged commits.
   */
  @ParameterizedTest
  @CsvSource({"1,3", "3,1"})
  void keepsSemiSyncWhileReplicaIsInSyncAfterRpoChange(int sites, int servers) {
    deploy(sites, servers, 1);
    world.faults.crash(initialReplica);
    runUntil(5_000, () -> traceText().contains("DROPPED"));
    trace.clear();
    world.sites[active.site].applyLagNanos = 3_000 * MS;
    runUntil(10_000, () -> traceText().contains("acknowledges every commit"));
    switchToRpoAvailability();
    for (int ms = 0; ms < 12_000; ms++) {
      advanceMillis(1);
      assertTrue(active.semiSync || inSyncReplica().isEmpty(), this::traceText);
    }
    assertFalse(active.semiSync, this::traceText);
  }

  @Test
  void fallsBackToAsyncAfterMppCrashesDuringRpoChange() {
    deploy(1, 3, 1);
    world.sites[0].applyLagNanos = 500 * MS;
    switchToRpoAvailability();
    runUntil(1_000, () -> inSyncReplica().isEmpty());
    world.sites[0].kill(false);
    advanceMillis(500);
    world.faults.heal();
    advanceMillis(10_000);
    world.faults.crash(initialReplica);
    runUntil(10_000, () -> inSyncReplica().isEmpty() && active.isWritable() && !active.semiSync);
  }

  private void switchToRpoAvailability() {
    SimSite site = world.sites[active.site];
    site.reload(
        service.name,
        s -> world.serviceSettings(s.name(), s.pools(), site.id, false),
        false,
        () -> {});
    assertTrue(site.lastCommandAccepted, this::traceText);
  }

  private void excludeFromPromotion(SimServer server) {
    ServerOverride zeroWeight = ServerOverride.parse("weight", "0");
    world.sites[server.site].dispatch(
        OperatorOverrideBuilder.builder()
            .service(service.name)
            .server(server.address)
            .override(zeroWeight)
            .requestedBy("ann")
            .reason("")
            .build());
  }

  @ParameterizedTest
  @CsvSource({"1,1", "1,2", "2,3"})
  void switchesOverToAsynchronousSite(int servers, long seed) {
    deploy(3, servers, seed);
    SimSite third = world.sites[3 - active.site - initialReplica.site];
    switchOverTo(third);
    runUntil(10_000, () -> writableServer().filter(s -> s.site == third.index).isPresent());
    runUntil(10_000, () -> inSyncReplica().isPresent());
  }

  /** The promotion fails for a reason that no earlier check revealed. */
  @ParameterizedTest
  @CsvSource({"2,1,1", "2,1,2", "2,2,3", "3,1,4"})
  void rollsBackSwitchoverWhenPromotionFails(int sites, int servers, long seed) {
    deploy(SimDeployment.faultFree(sites, servers), seed);
    SimSite target = world.sites[(active.site + 1) % sites];
    serversAt(target.index).forEach(s -> s.promotionFailsEarly = true);
    switchOverTo(target);
    runUntil(10_000, () -> writableServer().isEmpty());
    runUntil(4_000, () -> writableServer().isPresent());
    assertEquals(Optional.of(active), writableServer(), this::traceText);
  }

  /**
   * Even a drained site becomes ACTIVE again after a failed switchover, and it does not retry
   * automatically.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void drainRetriesFailedTargetOnlyAfterRecover(boolean drainedFirst) {
    deploy(SimDeployment.faultFree(), 1);
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionFailsEarly = true;
    if (drainedFirst) {
      drainActiveSite();
    } else {
      switchOverTo(world.sites[target.site]);
    }
    runUntil(10_000, () -> writableServer().isEmpty());
    runUntil(4_000, () -> writableServer().isPresent());
    // Together with the next 30 s, this covers the one-minute retry interval of a drain.
    advanceMillis(30_000);
    target.promotionFailsEarly = false;
    drainActiveSite();
    advanceMillis(30_000);
    assertEquals(Optional.of(active), writableServer(), this::traceText);
    world.sites[target.site].dispatch(
        new SiteEvent.OperatorRecover(
            service.name, Optional.of(target.address), false, DataDeclaration.COMPLETE, "ann", ""));
    runUntil(15_000, target::isWritable);
  }

  @Test
  void drainRetriesTargetWhosePromotionTimedOut() {
    deploy(SimDeployment.faultFree(), 1);
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionTimesOut = true;
    drainActiveSite();
    runUntil(10_000, () -> writableServer().isEmpty());
    runUntil(10_000, active::isWritable);
    target.promotionTimesOut = false;
    runUntil(70_000, target::isWritable);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void blocksRollbackWithoutWritesOfBrieflyWritableTarget(long seed) {
    deploy(SimDeployment.faultFree(), seed);
    serversAt(1 - active.site).getFirst().promotionFailsLate = true;
    switchOverTo(world.sites[1 - active.site]);
    for (int i = 0; i < 10_000; i++) {
      active.stopIoThread(); // Keeps the I/O thread stopped even if it is restarted.
      advanceMillis(1);
    }
    assertTrue(traceText().contains("promotion 10.0.%d.1:3306  FAILED".formatted(2 - active.site)));
    assertFalse(active.isWritable(), this::traceText);
  }

  /** With semi-sync enabled, the SQL thread would wait forever for an ACK. */
  @Test
  void disablesSemiSyncWhileFormerActiveCatchesUp() {
    deploy(1, 2, 1);
    initialReplica.promotionFailsLate = true;
    world.sites[0].dispatch(
        new SiteEvent.OperatorActivate(
            service.name, Optional.of(initialReplica.address), "ann", ""));
    runUntil(10_000, () -> traceText().contains(" before promotion"));
    runUntil(10_000, active::isConnectedToSource);
    assertFalse(active.semiSync, this::traceText);
    runUntil(10_000, active::isWritable);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rollsBackSwitchoverWhenTargetCrashesOrFreezesDuringPromotion(boolean dies) {
    deploy(SimDeployment.faultFree(), 1);
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionFailsLate = true;
    switchOverTo(world.sites[target.site]);
    for (int i = 0; !target.isWritable(); i++) {
      assertTrue(i < 100_000, this::traceText);
      world.time.runUntil(world.time.now() + MS / 10);
    }
    if (dies) {
      world.faults.crash(target);
    } else {
      target.freeze();
    }
    runUntil(15_000, active::isWritable);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void promotesRestartedServerAfterFailedFailover(long seed) {
    deploy(SimDeployment.faultFree(), seed);
    serversAt(1 - active.site).getFirst().promotionFailsEarly = true;
    world.faults.crash(active);
    advanceMillis(20_000);
    world.faults.boot(active);
    runUntil(30_000, active::isWritable);
  }

  /** Both the other site and the first server of the ACTIVE site lack the latest transactions. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void boundedRpoPromotesMostCompleteServerAfterPowerLoss(long seed) {
    deploy(shapeWithRpoBound(), seed);
    initialReplica = active;
    world.faults.crash(initialReplica);
    runUntil(5_000, () -> writableServer().isPresent());
    active = writableServer().orElseThrow();
    assertEquals(initialReplica.site, active.site, this::traceText);
    service.servers.stream().filter(s -> s != active).forEach(world.faults::crash);
    advanceMillis(2_000);
    world.faults.crash(active);
    Stream.of(world.sites).forEach(site -> site.kill(true));
    advanceMillis(5_000);
    world.faults.heal();
    runUntil(40_000, () -> writableServer().isPresent());
    assertEquals(Optional.of(active), writableServer(), this::traceText);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void boundedRpoDoesNotFallBackToFilteredReplica(long seed) {
    deploy(shapeWithRpoBound(), seed);
    List<SimServer> standbys = serversAt(1 - active.site);
    standbys.getLast().setFilterEnabled(true);
    advanceMillis(20_000);
    standbys.getLast().setFilterEnabled(false);
    advanceMillis(5_000);
    standbys.getFirst().promotionFailsEarly = true;
    world.faults.loseSite(world.sites[active.site], true);
    advanceMillis(30_000);
    assertEquals(Optional.empty(), writableServer(), this::traceText);
    standbys.getFirst().promotionFailsEarly = false;
    runUntil(60_000, standbys.getFirst()::isWritable);
  }

  @Test
  void refusesActiveOverrideForFilteredReplica() {
    deploy(shapeWithRpoBound(), 1);
    SimServer localReplica = serversAt(active.site).getLast();
    localReplica.setFilterEnabled(true);
    advanceMillis(3_000);
    var pin = ServerOverride.parse("state", "ACTIVE");
    SimSite site = world.sites[active.site];
    site.dispatch(
        OperatorOverrideBuilder.builder()
            .service(service.name)
            .server(localReplica.address)
            .override(pin)
            .requestedBy("ann")
            .reason("")
            .build());
    advanceMillis(10_000);
    assertFalse(site.lastCommandAccepted, this::traceText);
    assertEquals(Optional.of(active), writableServer());
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void takeoverDelayedByLargeTransactionYieldsToReturningSite(int sites) {
    deploy(SimDeployment.faultFree(sites, 1), 1);
    service.servers.stream()
        .filter(s -> s != active)
        .forEach(s -> s.startLargeTransaction(90_000 * MS));
    advanceMillis(500);
    world.sites[active.site].kill(false);
    advanceMillis(15_000);
    assertFalse(active.isWritable(), this::traceText);
    world.faults.heal();
    runUntil(60_000, active::isWritable);
    assertTrue(traceText().contains("is applying its relay log, which"), this::traceText);
  }

  /** The target site's first server briefly accepts writes even though its promotion fails. */
  @Test
  void doesNotClaimZeroLossAfterPartialPromotion() {
    deploy(asynchronousShapeWith(Feature.LOCAL_REPLICAS), 1);
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionFailsLate = true;
    switchOverTo(world.sites[target.site]);
    runUntil(10_000, () -> target.hasClients());
    advanceMillis(20_000);
    assertTrue(traceText().contains("was being promoted"), this::traceText);
  }

  /**
   * The source is promoted again after a failed handover, commits, and crashes before its next
   * poll.
   */
  @Test
  void reportsPossibleLossAfterUnobservedPromotion() {
    deploy(asynchronousShapeWith(Feature.SHORT_TIMERS), 1);
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionFailsEarly = true;
    switchOverTo(world.sites[target.site]);
    runUntil(10_000, () -> !active.isWritable());
    for (int i = 0; !active.isWritable(); i++) {
      assertTrue(i < 200_000, this::traceText);
      world.advance(MS / 10);
    }
    active.rejectsMpp = true;
    active.rejectsReplicas = true;
    advanceMillis(200);
    world.faults.crash(active);
    target.promotionFailsEarly = false;
    runUntil(90_000, target::isWritable); // The checker compares the journal with the actual loss.
  }

  @Test
  void isolatedSiteSwitchesOverToSiteWhoseLastPromotionFailed() {
    deploy(SimDeployment.faultFree(), 1);
    world.uplinks.enableDetailedModel();
    SimServer target = serversAt(1 - active.site).getFirst();
    target.promotionFailsEarly = true;
    switchOverTo(world.sites[target.site]);
    runUntil(10_000, () -> !active.isWritable());
    runUntil(4_000, active::isWritable);
    target.promotionFailsEarly = false;
    advanceMillis(60_000);
    world.uplinks.setUplinkDown(active.site, true);
    runUntil(60_000, target::isWritable);
  }

  private static SimDeployment asynchronousShapeWith(Feature feature) {
    return SimDeployment.of(
        new Scenario(1, 3, Set.of(Feature.RPO_AVAILABILITY, Feature.OBSERVING_WITNESSES, feature)),
        BugSelection.NONE);
  }

  private static SimDeployment shapeWithRpoBound() {
    Optional<RpoBound> bound =
        Optional.of(new RpoBound(OptionalLong.of(10_000 * MS), OptionalLong.empty()));
    return twoByTwoShape(bound, 100 * MS);
  }

  /** Returns two sites with two servers each, under {@code rpo: zero} unless there is a bound. */
  private static SimDeployment twoByTwoShape(Optional<RpoBound> bound, long writeIntervalNanos) {
    SimDeployment defaults = SimDeployment.faultFree(2, 2);
    return new SimDeployment(
        2,
        1,
        1,
        2,
        true,
        bound.isEmpty(),
        true,
        bound,
        defaults.timing(),
        defaults.drift(),
        defaults.pollIntervalNanos(),
        defaults.holdDownNanos(),
        writeIntervalNanos,
        0,
        0,
        false,
        false,
        1,
        defaults.probeIntervalNanos(),
        defaults.probeTimeoutNanos());
  }

  /**
   * Waits until another server replaces {@code initialReplica}. Asserts that semi-sync stays
   * enabled, so that no acknowledged commit exists only on the ACTIVE server.
   */
  private void awaitSemiSyncReplicaReplacement(long timeoutMillis) {
    runUntil(
        timeoutMillis,
        () -> {
          assertTrue(active.semiSync, this::traceText);
          return inSyncReplica().filter(s -> s != initialReplica).isPresent();
        });
    assertEquals(List.of(inSyncReplica().orElseThrow()), ackingReplicas());
  }

  private void drainActiveSite() {
    SimSite site = world.sites[active.site];
    site.dispatch(
        new SiteEvent.OperatorSiteMaintenance(
            site.id, Optional.of(SiteMaintenance.Mode.DRAIN), "ann", ""));
  }

  private void switchOverTo(SimSite target) {
    world.sites[active.site].dispatch(
        OperatorSwitchoverBuilder.builder()
            .service(service.name)
            .id("move")
            .target(target.id)
            .catchUpBudgetNanos(30_000 * MS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build());
  }

  private List<SimServer> serversAt(int site) {
    return service.servers.stream().filter(s -> s.site == site).toList();
  }

  private Optional<SimServer> writableServer() {
    return service.servers.stream().filter(SimServer::isWritable).findFirst();
  }

  /** Returns the replica whose relay log the lease store records as in sync. */
  private Optional<SimServer> inSyncReplica() {
    return service.servers.stream()
        .filter(s -> world.leaseStore.latestLease(service.name).relayLog().belongsTo(s.address))
        .findFirst();
  }

  private List<SimServer> ackingReplicas() {
    service.catchUp();
    return service.servers.stream().filter(s -> s.isSemiSyncClientOf(active)).toList();
  }

  private void runUntil(long timeoutMillis, BooleanSupplier condition) {
    for (long waitedMillis = 0; !condition.getAsBoolean(); waitedMillis += 10) {
      assertTrue(waitedMillis < timeoutMillis, this::traceText);
      advanceMillis(10);
    }
  }

  private void advanceMillis(long millis) {
    world.time.runUntil(world.time.now() + millis * MS);
  }

  private String traceText() {
    return String.join("\n", trace);
  }
}
