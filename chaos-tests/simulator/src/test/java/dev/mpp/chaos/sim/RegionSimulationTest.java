package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.readiness.ReadinessEvaluator;
import dev.mpp.view.status.verdict.RegionEvaluator;
import dev.mpp.view.status.verdict.RegionStatus;
import dev.mpp.view.status.verdict.RegionStatus.Role;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Simulates two regions of two sites and a witness, with the default hold-down. See rule R19. */
@SuppressWarnings("NullAway.Init")
final class RegionSimulationTest {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;
  private SimServer nearby;
  private List<SimServer> distant;
  private String region;
  private SimRegionScenarios scenarios;
  private RegionalAckChecker ackChecker;

  @BeforeEach
  void deploy() {
    var deployment = SimDeployment.faultFree(4, 1, 60 * SECOND_NANOS);
    world = new SimWorld(deployment, 1, BugSelection.NONE, trace, Feature.REGIONS);
    service = world.services.getFirst();
    scenarios = new SimRegionScenarios(world, service);
    ackChecker = new RegionalAckChecker(world, service);
    ackChecker.observe(25 * SECOND_NANOS);
    active = service.writer().orElseThrow();
    nearby = service.servers.get(active.site ^ 1);
    distant = service.servers.stream().filter(s -> s != active && s != nearby).toList();
    region = regions().getFirst().name();
    new SimOperator(world)
        .prefer(world.sites[active.site], service, Optional.of(world.sites[active.site].id));
    assertTrue(nearby.sendsAcksTo(active), this::traceText);
  }

  @AfterEach
  void assertNoViolations() {
    assertEquals(List.of(), world.checker.violations(), this::traceText);
  }

  private String traceText() {
    return String.join("\n", trace);
  }

  /** Returns what the witness knows. */
  private NodeSnapshot snapshot() {
    return world.sites[4].answers().orElseThrow().snapshot();
  }

  private List<RegionStatus> regions() {
    NodeSnapshot snapshot = snapshot();
    return RegionEvaluator.evaluate(
        snapshot, snapshot.service(service.name), snapshot.takenAtNanos());
  }

  private ServiceVerdict verdict() {
    NodeSnapshot snapshot = snapshot();
    return VerdictEvaluator.evaluate(
        snapshot,
        snapshot.service(service.name),
        new OutageHistory(_ -> {}),
        snapshot.takenAtNanos());
  }

  private String readinessSummary() {
    NodeSnapshot snapshot = snapshot();
    return String.join(
        "; ",
        ReadinessEvaluator.evaluate(
                snapshot,
                snapshot.service(service.name),
                Readiness.UNKNOWN,
                verdict(),
                snapshot.takenAtNanos())
            .summary());
  }

  private static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }

  @Test
  void asynchronousRegionDoesNotDegradeStatus() {
    assertEquals(Level.OK, verdict().level(), verdict().toSingleLine());
    assertEquals(List.of(), verdict().text().details());
    assertEquals(
        List.of(Role.ACTIVE, Role.ON_COMMAND), regions().stream().map(RegionStatus::role).toList());
    assertTrue(regions().getFirst().sendsAcks());
    assertFalse(regions().getLast().lag().orElseThrow().beyondLimit());
    assertContains("if region " + region + " were lost, writes would stop", readinessSummary());
  }

  @Test
  void failoverLeavesRegionWhileDistantReplicaSendsAcks() {
    world.faults.crash(nearby);
    world.advance(20 * SECOND_NANOS);
    assertEquals(Role.AUTOMATIC, regions().getLast().role());
    assertTrue(regions().getLast().sendsAcks());
    assertContains("outside region " + region, verdict().toSingleLine());
    assertFalse(readinessSummary().contains("writes would stop"), readinessSummary());

    world.faults.crash(active);
    ackChecker.observe(35 * SECOND_NANOS);

    assertTrue(distant.contains(service.writer().orElseThrow()));
    assertTrue(ackChecker.hasRegionalAcks(), this::traceText);
    assertContains("has left its preferred region " + region, verdict().toSingleLine());
  }

  @Test
  void lostRegionIsReportedWithTheTakeoverCommand() {
    List.of(active, nearby)
        .forEach(server -> world.faults.loseSite(world.sites[server.site], true));
    world.advance(20 * SECOND_NANOS);

    assertEquals(Level.DOWN, verdict().level());
    assertContains("all of region " + region + " is unreachable", verdict().toSingleLine());
    assertContains("mpp takeover " + service.name + " --force", verdict().remedy());
  }

  @Test
  void replicaThatMissedOneAssignmentTakesAcksBackSoon() {
    nearby.ackSessionFails = true;
    nearby.stopIoThread();
    world.advance(15 * SECOND_NANOS);
    assertFalse(ackChecker.hasRegionalAcks(), this::traceText);

    nearby.ackSessionFails = false;
    world.advance(50 * SECOND_NANOS);

    assertTrue(ackChecker.hasRegionalAcks(), this::traceText);
  }

  @Test
  void returningReplicaTakesAcksBackInItsHoldDown() {
    scenarios.loseSemiSyncReplica(active);
    assertTrue(nearby.sendsAcksTo(active), this::traceText);
  }

  @Test
  void failoverStaysInRegion() {
    scenarios.crashActiveServer(active);
    assertTrue(active.sendsAcksTo(nearby), this::traceText);
  }

  @Test
  void acksFollowSwitchoverToOtherRegion() {
    scenarios.switchOverToOtherRegion(active);
    assertTrue(ackChecker.hasRegionalAcks(), this::traceText);
  }

  @Test
  void partitionBetweenRegionsPromotesNothing() {
    scenarios.cutLongLink(active);
    assertTrue(nearby.sendsAcksTo(active), this::traceText);
  }

  @Test
  void isolatedRegionHandsOver() {
    scenarios.isolateActiveRegion(active);
    assertTrue(ackChecker.hasRegionalAcks(), this::traceText);
  }

  @Test
  void forcedTakeoverTakesAcksFromItsOwnRegion() {
    scenarios.loseActiveRegion(active);
    assertTrue(ackChecker.hasRegionalAcks(), this::traceText);
  }
}
