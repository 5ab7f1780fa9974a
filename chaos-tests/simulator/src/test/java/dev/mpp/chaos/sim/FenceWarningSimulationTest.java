package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimNodeOutages.Complication;
import dev.mpp.chaos.sim.SimNodeOutages.Outage;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.WriterState;
import dev.mpp.view.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests, on simulated time, that routers are warned before a fence and left alone otherwise. */
@SuppressWarnings("NullAway.Init")
final class FenceWarningSimulationTest {
  private static final long MS = SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;
  private SimServer replica;
  private SimSite activeSite;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,true", "2,true", "3,true", "1,false", "2,false", "3,false"})
  void warnsBeforeFenceInPartition(long seed, boolean failsafe) {
    deploy(2, 1, seed, failsafe ? new Feature[] {Feature.FAILSAFE} : new Feature[0]);
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    assertFencedAfterWarningOf(500);
    world.advance(30_000 * MS);
    assertEquals(WriterState.FENCED, stateAt(activeSite), this::trace);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void warnsBeforeSwitchoverFromIsolatedSite(long seed) {
    deploy(2, 1, seed, Feature.UPLINK_FAULTS);
    world.uplinks.enableDetailedModel();
    world.advance(10_000 * MS);
    world.faults.setUplinkDown(activeSite, true);
    assertFencedAfterWarningOf(250);
  }

  @Test
  void staysSilentWhenCheckpointTargetsFailForAllSites() {
    deploy(2, 1, 1, Feature.UPLINK_FAULTS);
    world.uplinks.enableDetailedModel();
    world.advance(10_000 * MS);
    world.uplinks.setTargetsDown(true);
    assertNoWarningFor(30_000);
    world.uplinks.setTargetsDown(false);
    assertNoWarningFor(10_000);
  }

  @ParameterizedTest
  @CsvSource({"1,true", "2,true", "1,false", "2,false"})
  void warnsBeforeStrictModeFences(long seed, boolean wholeSite) {
    deploy(2, 1, seed);
    world.configureStrict(true);
    world.advance(2_000 * MS);
    if (wholeSite) {
      world.faults.loseSite(world.sites[replica.site], true);
    } else {
      world.faults.crash(replica);
    }
    assertFencedAfterWarningOf(1);
    world.advance(30_000 * MS);
    Routing suspended = routingAt(activeSite);
    assertEquals(WriterState.FENCED, suspended.advice().state(), this::trace);
    assertEquals(List.of(active.address), suspended.advice().readers());

    world.faults.heal();
    runUntil(60_000, () -> stateAt(activeSite) == WriterState.SERVING);
    assertTrue(active.isWritable());
  }

  @Test
  void allNodesWarnOfFrozenServer() {
    deploy(2, 1, 1, Feature.FAILSAFE);
    active.freeze();
    for (SimSite node : world.sitesWith(service)) {
      runUntil(4_000, () -> stateAt(node).isWarning());
    }
    assertFencedAfterWarningOf(1_000);
  }

  @Test
  void neverSaysServingOfCrashedServerThatRestartsReadOnly() {
    deploy(2, 1, 1);
    new SimOperator(world).pause(activeSite, service, true);
    world.advance(2_000 * MS);
    world.faults.crash(active);
    runUntil(2_000, () -> stateAt(activeSite).isWarning());
    world.faults.boot(active);
    runUntil(
        60_000,
        () -> {
          assertTrue(active.isWritable() || stateAt(activeSite).isWarning(), this::trace);
          return stateAt(activeSite) == WriterState.SERVING;
        });
  }

  @Test
  void warnsOfAnnouncedOverride() {
    deploy(2, 1, 1, Feature.ROUTERS);
    announceAndSend(failOverride(active));
    assertFencedAfterWarningOf(150);
  }

  @Test
  void warnsOfAnnouncedNodeStop() {
    deploy(2, 1, 1, Feature.ROUTERS);
    announceAndSend(new SiteEvent.ShutdownRequested("SIGTERM"));
    assertFencedAfterWarningOf(150);
  }

  @Test
  void staysSilentForCommandsThatFenceNoWriter() {
    deploy(2, 2, 1, Feature.ROUTERS);
    SimServer standby =
        world.serversAt(activeSite).stream().filter(s -> s != active).findFirst().orElseThrow();
    activeSite.dispatch(new SiteEvent.Announce(failOverride(standby)));
    activeSite.dispatch(
        new SiteEvent.Announce(new SiteEvent.OperatorRestart(30_000 * MS, true, "ann", "")));
    activeSite.dispatch(
        new SiteEvent.Announce(
            new SiteEvent.OperatorActivate(service.name, Optional.of(standby.address), "ann", "")));
    assertNoWarningFor(1_000);
  }

  @Test
  void ignoresAnnouncementWithoutRouters() {
    deploy(2, 1, 1);
    announceAndSend(failOverride(active));
    assertFencedAfterWarningOf(0);
    assertFalse(trace().contains(": command"), this::trace);
  }

  @Test
  void doubtEndsIfAnnouncedCommandNeverArrives() {
    deploy(2, 1, 1, Feature.ROUTERS);
    activeSite.dispatch(new SiteEvent.Announce(failOverride(active)));
    world.advance(3_000 * MS);
    assertEquals(
        List.of("command"), world.warnings.outcomes().stream().map(FenceWarning::cause).toList());
    assertEquals(WriterState.SERVING, stateAt(activeSite));
  }

  @Test
  void successorReportsFenceOfServerWhoseNodeIsDown() {
    deploy(2, 1, 1, Feature.FAILSAFE);
    world.faults.loseSite(activeSite, false);
    assertFencedAfterWarningOf(0);
  }

  @Test
  void doubtEndsAtAllNodesWhenAcksResume() {
    deploy(2, 1, 1);
    replica.hangDisk(4_000 * MS, SimServer.Stall.HUNG);
    world.advance(6_000 * MS);
    for (SimSite node : world.sitesWith(service)) {
      assertEquals(WriterState.SERVING, stateAt(node), this::trace);
    }
    assertEquals(
        List.of("ack wait"),
        world.warnings.outcomes().stream().map(FenceWarning::cause).toList(),
        this::trace);
    assertEquals(
        routingAt(activeSite).advice().stateSequence(),
        routingAt(world.sites[replica.site]).advice().stateSequence());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void staysSilentWithoutQuorumWhilePermitCoversServer(long seed) {
    deploy(2, 1, seed, Feature.FAILSAFE);
    assertEquals(
        List.of(),
        new SimNodeOutages(world, active).run(Outage.OTHER_NODES_DOWN, Complication.NONE),
        this::trace);
    assertNoWarningFor(1_000);
  }

  @ParameterizedTest
  @CsvSource({"2,1", "1,2"})
  void staysSilentDuringPlannedRestart(int sites, int servers) {
    deploy(sites, servers, 1);
    activeSite.restart.request(30_000 * MS, 8_000 * MS, false);
    assertNoWarningFor(40_000);
  }

  @Test
  void switchoverWithHoldHasNoDoubt() {
    deploy(2, 1, 1, Feature.ROUTERS);
    new SimOperator(world).switchover(activeSite, service, world.sites[replica.site]);
    runUntil(30_000, replica::isWritable);
    assertTrue(trace().contains("DRAIN_TRAFFIC"), this::trace);
    assertEquals(
        List.of(new FenceWarning.Fence("a switchover is in progress", 0)),
        world.warnings.outcomes(),
        this::trace);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void pairStaysSilentWhenOtherNodeDies(long seed) {
    deployPair(seed);
    world.faults.loseSite(world.sites[replica.site], false);
    assertNoWarningFor(40_000);
  }

  @Test
  void pairWarnsBeforeIsolatedSiteFences() {
    deployPair(1);
    world.faults.setUplinkDown(activeSite, true);
    world.faults.setPrivateLinkDown(activeSite, true);
    assertFencedAfterWarningOf(500);
  }

  /** Deploys two sites without a witness, with the default settings. */
  private void deployPair(long seed) {
    deploy(SimDeployment.of(new Scenario(seed, 2, Set.of()), BugSelection.NONE), seed);
  }

  private void deploy(int sites, int serversPerSite, long seed, Feature... features) {
    deploy(SimDeployment.faultFree(sites, serversPerSite), seed, features);
  }

  private void deploy(SimDeployment deployment, long seed, Feature... features) {
    world = new SimWorld(deployment, seed, BugSelection.NONE, trace, features);
    if (world.scenario.has(Feature.ROUTERS)) {
      world.routers = new SimRouters(world, new SimOperator(world));
    }
    service = world.services.getFirst();
    world.advance(40_000 * MS);
    active = service.writer().orElseThrow();
    replica = service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElseThrow();
    activeSite = world.sites[active.site];
    assertEquals(List.of(), world.warnings.outcomes(), this::trace);
    trace.clear();
  }

  private SiteEvent failOverride(SimServer server) {
    return OperatorOverrideBuilder.builder()
        .service(service.name)
        .server(server.address)
        .override(ServerOverride.parse("state", "FAILED_ONLINE"))
        .requestedBy("ann")
        .reason("")
        .build();
  }

  private void announceAndSend(SiteEvent request) {
    activeSite.dispatch(new SiteEvent.Announce(request));
    world.advance(SiteEvent.Announce.LEAD.toNanos());
    activeSite.dispatch(request);
  }

  private void assertFencedAfterWarningOf(long leadMillis) {
    runUntil(90_000, () -> !world.warnings.outcomes().isEmpty());
    assertTrue(
        world.warnings.outcomes().getFirst() instanceof FenceWarning.Fence fence
            && fence.leadNanos() >= leadMillis * MS,
        () -> world.warnings.outcomes() + "\n" + trace());
  }

  private void assertNoWarningFor(long millis) {
    world.advance(millis * MS);
    assertFalse(trace().contains("WARNING at"), this::trace);
    assertTrue(active.isWritable(), this::trace);
  }

  private WriterState stateAt(SimSite node) {
    return routingAt(node).advice().state();
  }

  private Routing routingAt(SimSite node) {
    NodeAnswers answers = node.answers().orElseThrow();
    return answers
        .newRoutingResolver()
        .resolve(answers.snapshot(), answers.snapshot().service(service.name), node.now());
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
