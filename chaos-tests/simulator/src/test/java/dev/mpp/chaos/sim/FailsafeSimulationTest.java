package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimNodeOutages.Complication;
import dev.mpp.chaos.sim.SimNodeOutages.Outage;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerOverride;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests, on simulated time, what clients experience when nodes fail in failsafe mode. */
@SuppressWarnings("NullAway.Init")
final class FailsafeSimulationTest {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @EnumSource(Outage.class)
  void keepsWritingDuringNodeOutage(Outage outage) {
    deploy(2, 2, Feature.FAILSAFE);
    assertEquals(
        List.of(), new SimNodeOutages(world, active).run(outage, Complication.NONE), this::trace);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void recoversFromFurtherFaultDuringOutage(Complication complication) {
    deploy(2, 1, Feature.FAILSAFE);
    assertEquals(
        List.of(),
        new SimNodeOutages(world, active).run(Outage.ACTIVE_NODE_KILLED, complication),
        this::trace);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repeatsUnacknowledgedHeartbeatWithoutOperator(boolean strict) {
    deploy(2, 1, Feature.FAILSAFE);
    world.configureStrict(strict);
    active.pauseClients(600 * SECOND_NANOS);
    world.advance(5 * SECOND_NANOS);
    world.sites[active.site].kill(false);
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    world.advance(20 * SECOND_NANOS);
    world.sites[active.site].boot(false, false);
    world.faults.changeLinks(() -> world.net.isolate(active.site, false));
    runUntil(() -> active.isConnectedToSource() && service.writer().isPresent());
    assertTrue(trace().contains("repeated the heartbeat"), this::trace);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void standbyWithoutQuorumDoesNotJournalThatTheLeaseHasLapsed(boolean restarts) {
    deploy(2, 1, Feature.FAILSAFE);
    int standby = 1 - active.site;
    if (restarts) {
      world.sites[standby].kill(false);
    }
    Stream.of(world.sites).filter(s -> s.index != standby).forEach(s -> s.kill(false));
    if (restarts) {
      world.sites[standby].boot(false, false);
    }
    world.advance(15 * SECOND_NANOS);
    assertFalse(trace().contains("its lease is not being renewed"), this::trace);
    assertEquals(!restarts, trace().contains("cannot see its lease"), this::trace);
  }

  /** The checker reports a DNS answer that rests on the old heartbeats. */
  @Test
  void doesNotRouteToFencedServerWhenItsBacklogArrives() {
    deploy(2, 1, Feature.FAILSAFE);
    SimServer replica =
        service.servers.stream().filter(server -> server != active).findFirst().orElseThrow();
    Stream.of(world.sites).filter(s -> s.index != replica.site).forEach(s -> s.kill(false));
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    world.advance(15 * SECOND_NANOS);
    assertFalse(active.isWritable(), this::trace);

    world.faults.changeLinks(() -> world.net.isolate(active.site, false));
    runUntil(replica::isConnectedToSource);
    world.advance(10 * SECOND_NANOS);
  }

  @Test
  void doesNotRouteToFencedServerWhenItsBacklogArrivesAfterNodeStart() {
    deploy(2, 1, Feature.FAILSAFE);
    SimServer replica =
        service.servers.stream().filter(server -> server != active).findFirst().orElseThrow();
    world.sites[active.site].kill(false);
    world.sites[replica.site].kill(false);
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    world.advance(20 * SECOND_NANOS);
    assertFalse(active.isWritable(), this::trace);

    world.faults.changeLinks(() -> world.net.isolate(active.site, false));
    world.net.degrade(active.site, 3_000, 0);
    runUntil(replica::isConnectedToSource);
    world.advance(SECOND_NANOS);
    world.sites[replica.site].boot(false, false);
    world.advance(15 * SECOND_NANOS);
  }

  @Test
  void postponesLocalFailbackUntilQuorumReturns() {
    deploy(2, 2, Feature.FAILSAFE);
    SimServer primary = active;
    world.faults.crash(primary);
    runUntil(() -> service.writer().filter(writer -> writer.failsafe.hasPermit()).isPresent());
    SimServer secondary = service.writer().orElseThrow();
    assertEquals(primary.site, secondary.site, this::trace);
    List<SimSite> others = Stream.of(world.sites).filter(s -> s.index != primary.site).toList();
    others.forEach(site -> site.kill(false));
    world.advance(10 * SECOND_NANOS);
    world.faults.boot(primary);
    world.advance(60 * SECOND_NANOS);
    assertTrue(secondary.isWritable(), this::trace);
    others.forEach(site -> site.boot(false, false));
    runUntil(primary::isWritable);
  }

  @Test
  void fencesWithoutQuorumWhenSiteIsIsolated() {
    deploy(2, 1, Feature.FAILSAFE);
    world.uplinks.enableDetailedModel();
    Stream.of(world.sites).filter(s -> s.index != active.site).forEach(s -> s.kill(false));
    world.advance(20 * SECOND_NANOS);
    assertTrue(active.isWritable(), this::trace);
    world.faults.setUplinkDown(world.sites[active.site], true);
    runUntil(() -> active.readOnly);
  }

  @Test
  void keepsWriterIfStrictModeWouldLeaveSuccessorReadOnly() {
    deploy(2, 1, Feature.FAILSAFE);
    world.configureStrict(true);
    world.advance(5 * SECOND_NANOS);
    assertEquals(
        List.of(),
        new SimNodeOutages(world, active).run(Outage.ACTIVE_NODE_LOST, Complication.NONE),
        this::trace);
    assertTrue(active.isWritable(), this::trace);
  }

  @Test
  void forcedTakeoverEndsPostponement() {
    deploy(2, 1, Feature.FAILSAFE);
    world.sites[active.site].kill(false);
    world.advance(15 * SECOND_NANOS);
    assertTrue(world.sites[1 - active.site].requestTakeover(service.name, "now"), this::trace);
    world.advance(2 * SECOND_NANOS);
    assertFalse(active.isWritable(), this::trace);
    assertTrue(service.writer().isPresent(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,false", "1,true", "2,false", "2,true"})
  void takeoverFromDeadNodeLeavesNoErrantTransaction(int serversPerSite, boolean forced) {
    deploy(2, serversPerSite, Feature.FAILSAFE);
    SimSite standby = world.sites[1 - active.site];
    world.sites[active.site].kill(false);
    world.advance(15 * SECOND_NANOS);
    // Commits are now in flight at every instant.
    world.faults.changeLinks(() -> world.net.degrade(active.site, 200, 0));
    assertTrue(!forced || standby.requestTakeover(service.name, "now"), this::trace);
    runUntil(() -> service.writer().filter(writer -> writer.site == standby.index).isPresent());
    assertTrue(service.writer().orElseThrow().log.positionOf(active.log) >= 0, this::trace);

    world.sites[active.site].boot(false, false);
    runUntil(active::isConnectedToSource);
  }

  @Test
  void takesOverAfterFiveSecondsIfRunningWriterCannotBeFenced() {
    deploy(2, 1, Feature.FAILSAFE);
    world.sites[active.site].kill(false);
    world.faults.dropMpp(active);
    world.advance(15 * SECOND_NANOS);
    assertTrue(world.sites[1 - active.site].requestTakeover(service.name, "now"), this::trace);
    world.advance(4 * SECOND_NANOS);
    assertTrue(active.failsafe.hasPermit(), this::trace);
    world.advance(9 * SECOND_NANOS);
    assertTrue(service.writer().filter(writer -> writer != active).isPresent(), this::trace);
    assertTrue(trace().contains("it was not fenced in time"), this::trace);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void keepsWritingUntilLaggingStandbyHasCaughtUp(int serversPerSite) {
    deploy(2, serversPerSite, Feature.FAILSAFE);
    startLargeTransactionAtStandby(150 * SECOND_NANOS);
    world.sites[active.site].kill(false);
    world.advance(145 * SECOND_NANOS);
    assertTrue(active.isWritable(), this::trace);
    runUntil(() -> service.writer().filter(writer -> writer.site != active.site).isPresent());
  }

  @Test
  void forcedTakeoverDoesNotWaitForLaggingStandby() {
    deploy(2, 1, Feature.FAILSAFE);
    startLargeTransactionAtStandby(150 * SECOND_NANOS);
    world.sites[active.site].kill(false);
    world.advance(120 * SECOND_NANOS);
    assertTrue(world.sites[1 - active.site].requestTakeover(service.name, "now"), this::trace);
    world.advance(10 * SECOND_NANOS);
    assertFalse(active.isWritable(), this::trace);
  }

  @ParameterizedTest
  @ValueSource(ints = {5_000, 6_200})
  void switchoverDoesNotFenceAfterQuorumLoss(int catchUpMillis) {
    deploy(4, 1, Feature.FAILSAFE);
    LeaseEntry lease = world.leaseStore.latestLease(service.name);
    SimSite source = world.sites[active.site];
    SimSite target =
        Stream.of(world.sites)
            .filter(site -> site != source && lease.inSyncSites().contains(site.id))
            .findFirst()
            .orElseThrow();
    startLargeTransactionAtStandby(catchUpMillis * SimWorld.MS);
    world.advance(SECOND_NANOS);
    source.dispatch(
        OperatorSwitchoverBuilder.builder()
            .service(service.name)
            .id("move")
            .target(target.id)
            .catchUpBudgetNanos(30 * SECOND_NANOS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build());
    world.advance(SECOND_NANOS / 2);
    Stream.of(world.sites).filter(s -> s != source && s != target).forEach(s -> s.kill(false));
    world.advance(40 * SECOND_NANOS);
    assertTrue(active.isWritable(), this::trace);
  }

  /** The checker also fails this test if the journal calls the server read-only. */
  @Test
  void reportsServerWithPermitAsNotFencedUntilItsReplicaDisconnects() {
    deploy(2, 1, Feature.FAILSAFE);
    SimSite site = world.sites[active.site];
    site.dispatch(new SiteEvent.OperatorPause(service.name, true, "ann", "maintenance"));
    world.advance(2 * SECOND_NANOS);
    world.faults.dropMpp(active);
    world.advance(5 * SECOND_NANOS);
    site.dispatch(
        new SiteEvent.OperatorOverride(
            service.name,
            active.address,
            ServerOverride.parse("state", "FAILED_OFFLINE"),
            0,
            0,
            "ann",
            "it does not answer",
            Optional.empty()));
    world.advance(60 * SECOND_NANOS);
    assertTrue(active.isWritable(), this::trace);
    assertEquals(List.of(), world.checker.violations());
    assertTrue(trace().contains("may still be writable in failsafe mode"), this::trace);
    assertFalse(trace().contains("has already made it read-only"), this::trace);

    service.servers.stream().filter(server -> server != active).forEach(SimServer::stopIoThread);
    runUntil(() -> trace().contains("has already made it read-only"));
    assertFalse(active.isWritable(), this::trace);
  }

  @Test
  void takeoverPromptDoesNotClaimThatWritesHaveEnded() {
    deploy(2, 1, Feature.FAILSAFE);
    world.sites[active.site].kill(false);
    world.advance(20 * SECOND_NANOS);
    trace.clear();
    assertTrue(world.sites[1 - active.site].requestTakeover(service.name, "test"), this::trace);
    assertTrue(active.isWritable());
    assertTrue(trace().contains("any later commits are unknown"), this::trace);
    assertFalse(trace().contains("could no longer accept writes"), this::trace);
  }

  private void startLargeTransactionAtStandby(long durationNanos) {
    service.servers.stream()
        .filter(server -> server.site != active.site)
        .forEach(server -> server.startLargeTransaction(durationNanos));
  }

  @ParameterizedTest
  @CsvSource({"1,false", "1,true", "2,false", "2,true"})
  void failoverIsAtMostOneSecondSlower(int serversPerSite, boolean siteLost) {
    long usualNanos = measureFailoverNanos(serversPerSite, siteLost);
    long failsafeNanos = measureFailoverNanos(serversPerSite, siteLost, Feature.FAILSAFE);
    assertTrue(failsafeNanos <= usualNanos + SECOND_NANOS, this::trace);
  }

  private long measureFailoverNanos(int serversPerSite, boolean siteLost, Feature... features) {
    deploy(2, serversPerSite, features);
    long startNanos = world.time.now();
    if (siteLost) {
      world.faults.changeLinks(() -> world.net.isolate(active.site, true));
      world.faults.loseSite(world.sites[active.site], true);
    } else {
      world.faults.crash(active);
    }
    runUntil(() -> service.writer().isPresent());
    return world.time.now() - startNanos;
  }

  private void deploy(int sites, int serversPerSite, Feature... features) {
    world =
        new SimWorld(
            SimDeployment.faultFree(sites, serversPerSite), 1, BugSelection.NONE, trace, features);
    service = world.services.getFirst();
    world.advance(30 * SECOND_NANOS);
    active = service.writer().orElseThrow();
    assertEquals(world.scenario.has(Feature.FAILSAFE), active.failsafe.hasPermit(), this::trace);
    trace.clear();
  }

  private void runUntil(BooleanSupplier condition) {
    long deadlineNanos = world.time.now() + 60 * SECOND_NANOS;
    while (!condition.getAsBoolean()) {
      assertTrue(world.time.now() < deadlineNanos, this::trace);
      world.advance(10 * SimWorld.MS);
    }
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
