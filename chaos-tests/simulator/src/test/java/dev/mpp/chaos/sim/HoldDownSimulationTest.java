package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates what a returning server may and may not do during the default hold-down of 60 s. */
@SuppressWarnings("NullAway.Init")
final class HoldDownSimulationTest {
  private static final long MS = SimWorld.MS;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;
  private List<SimServer> replicas;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"2,1,0", "1,2,0", "1,3,1", "3,1,0", "3,1,1", "2,2,0", "2,2,1", "2,2,2"})
  void returningReplicaProtectsCommitsAndTakesOver(int sites, int servers, int index) {
    deploy(sites, servers);
    SimServer replica = replicas.get(index);
    crashAllReplicas();
    boot(replica);
    runUntil(5_000, () -> isInSync(replica));
    advance(2_000);
    assertTrue(view(replica).state().isFailed(), this::trace);
    if (sites == 1 || replica.site != active.site) {
      String status = status().toSingleLine();
      assertEquals(ServiceVerdict.Level.DEGRADED, status().level());
      assertTrue(status.contains(" ready to take over"), status);
      assertFalse(status.contains("may be lost"), status);
    }
    world.faults.crash(active);
    runUntil(5_000, replica::isWritable);
  }

  @Test
  void formerActiveServerProtectsCommitsAfterEachFailover() {
    deploy(2, 1);
    SimServer standby = replicas.getFirst();
    for (int round = 0; round < 5; round++) {
      SimServer crashed = active;
      crashed.pauseClients(2_000 * MS); // It returns without errant transactions.
      advance(1_000);
      world.faults.crash(crashed);
      runUntil(5_000, standby::isWritable);
      active = standby;
      standby = crashed;
      advance(3_000);
      boot(crashed);
      runUntil(5_000, () -> isInSync(crashed));
      advance(2_000);
      assertEquals(
          List.of(
              "commits are protected again", world.sites[crashed.site].id + " ready to take over"),
          status().text().details().stream().skip(2).toList());
    }
  }

  @ParameterizedTest
  @CsvSource({"2,1", "3,1"})
  void protectionReturnsPromptlyWithLostSites(int sites, int servers) {
    deploy(sites, servers);
    replicas.forEach(world.faults::crash);
    advance(5_000);
    world.faults.loseSite(world.sites[replicas.getFirst().site], true);
    advance(10_000);
    world.faults.heal();
    new SimDurabilityFaults(world).expectPromptProtection(service, 20_000 * MS);
    assertTrue(replicas.stream().anyMatch(this::isInSync), this::trace);
  }

  @Test
  void admittedReplicaSupportsFailsafeMode() {
    deploy(2, 1);
    world.configureFailsafe(true);
    crashAllReplicas();
    assertTrue(lease().failsafe().isEmpty(), this::trace);
    boot(replicas.getFirst());
    runUntil(5_000, () -> lease().failsafe().isPresent());
    advance(5_000);
    world.faults.loseSite(world.sites[active.site], false);
    advance(8_000);
    assertTrue(world.checker.hasAcknowledgedSince(service, world.time.now() - 1_000 * MS));
    assertEquals(Optional.of(active), service.writer(), this::trace);
  }

  @Test
  void admittedReplicaTakesOverFromLostSite() {
    SimServer replica = returnOnlyStandby();
    world.faults.loseSite(world.sites[active.site], true);
    runUntil(20_000, replica::isWritable);
  }

  @Test
  void admittedReplicaTakesOverFromHungDisk() {
    SimServer replica = returnOnlyStandby();
    active.hangDisk(45_000 * MS, SimServer.Stall.HUNG);
    runUntil(20_000, replica::isWritable);
  }

  @Test
  void admittedReplicaTakesOverWithoutSemiSync() {
    deploy(
        SimDeployment.of(new Scenario(1, 3, Set.of(Feature.RPO_AVAILABILITY)), BugSelection.NONE));
    SimServer replica = replicas.getFirst();
    crashAllReplicas();
    boot(replica);
    advance(5_000);
    world.faults.crash(active);
    runUntil(5_000, replica::isWritable);
  }

  @Test
  void holdDownStillAppliesToReadsAndSwitchovers() {
    SimServer replica = returnOnlyStandby();
    switchOverTo(replica);
    for (int second = 0; second < 45; second++) {
      advance(1_000);
      assertEquals(Optional.of(active), service.writer(), this::trace);
      assertEquals(LoadBalancerCheck.Answer.DOWN, checkReads(replica));
    }
    runUntil(20_000, () -> checkReads(replica) == LoadBalancerCheck.Answer.UP);
    assertEquals(1, trace.stream().filter(line -> line.contains("ADMITTED")).count(), this::trace);
    advance(1_000);
    switchOverTo(replica);
    runUntil(5_000, replica::isWritable);
  }

  @Test
  void crashingReplicaIsAdmittedLaterEachTime() {
    SimServer replica = returnOnlyStandby();
    for (long delayMillis : List.of(5_000L, 10_000L, 20_000L, 40_000L)) {
      crashAllReplicas();
      world.faults.boot(replica);
      advance(delayMillis - 1_000);
      assertFalse(view(replica).admitted() || active.semiSync, this::trace);
      assertTrue(view(replica).cause().detail().contains("failed repeatedly"), this::trace);
      runUntil(10_000, () -> isInSync(replica));
    }
    runUntil(60_000, () -> !view(replica).state().isFailed());
    advance(60_000);
    crashAllReplicas();
    boot(replica);
    runUntil(5_000, () -> isInSync(replica));
  }

  @Test
  void doesNotDisplaceRemoteReplicaThatCannotTakeOver() {
    deploy(3, 1);
    SimServer returning = replicas.stream().filter(this::isInSync).findFirst().orElseThrow();
    SimServer other = replicas.stream().filter(s -> s != returning).findFirst().orElseThrow();
    world.faults.crash(returning);
    runUntil(10_000, () -> isInSync(other));
    SimSite site = world.sites[other.site];
    site.dispatch(
        new SiteEvent.OperatorSiteMaintenance(
            site.id, Optional.of(SiteMaintenance.Mode.DRAIN), "ann", ""));
    advance(5_000);
    boot(returning);
    advance(45_000);
    assertTrue(view(returning).admitted() && isInSync(other), this::trace);
    runUntil(30_000, () -> isInSync(returning));
  }

  @Test
  void displacesLocalReplica() {
    deploy(2, 2);
    List<SimServer> remote = replicas.stream().filter(s -> s.site != active.site).toList();
    remote.forEach(world.faults::crash);
    advance(10_000);
    assertTrue(replicas.stream().anyMatch(s -> s.site == active.site && isInSync(s)), this::trace);
    boot(remote.getLast());
    runUntil(10_000, () -> isInSync(remote.getLast()));
  }

  @Test
  void keepsSendingAcksWhenItsNeighborBecomesStandbyFirst() {
    deploy(2, 2);
    List<SimServer> remote = replicas.stream().filter(s -> s.site != active.site).toList();
    SimServer replica = remote.getLast();
    crashAllReplicas();
    boot(replica);
    runUntil(5_000, () -> isInSync(replica));
    boot(remote.getFirst());
    world.sites[replica.site].dispatch(
        new SiteEvent.OperatorRecover(
            service.name,
            Optional.of(remote.getFirst().address),
            false,
            DataDeclaration.NONE,
            "ann",
            ""));
    advance(15_000);
    assertTrue(isInSync(replica) && replica.source == active, this::trace);
    world.faults.crash(active);
    runUntil(5_000, () -> remote.stream().anyMatch(SimServer::isWritable));
  }

  private void deploy(int sites, int servers) {
    deploy(SimDeployment.faultFree(sites, servers, 60_000 * MS));
  }

  private void deploy(SimDeployment deployment) {
    world = new SimWorld(deployment, 1, BugSelection.NONE, trace);
    service = world.services.getFirst();
    advance(15_000);
    active = service.writer().orElseThrow();
    replicas = service.servers.stream().filter(server -> server != active).toList();
    trace.clear();
  }

  /** Restarts the standby of two sites, and waits until it is in sync. */
  private SimServer returnOnlyStandby() {
    deploy(2, 1);
    SimServer replica = replicas.getFirst();
    crashAllReplicas();
    boot(replica);
    runUntil(5_000, () -> isInSync(replica));
    return replica;
  }

  private void crashAllReplicas() {
    replicas.forEach(world.faults::crash);
    advance(8_000);
    assertTrue(replicas.stream().noneMatch(this::isInSync), this::trace);
  }

  private void boot(SimServer replica) {
    world.faults.boot(replica);
    runUntil(10_000, replica::isConnectedToSource);
  }

  private void switchOverTo(SimServer target) {
    world.sites[active.site].dispatch(
        OperatorSwitchoverBuilder.builder()
            .service(service.name)
            .id("move-" + world.time.now())
            .target(world.sites[target.site].id)
            .catchUpBudgetNanos(10_000 * MS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build());
  }

  private LeaseEntry lease() {
    return world.leaseStore.latestLease(service.name);
  }

  private boolean isInSync(SimServer replica) {
    return lease().relayLog().server().isEmpty()
        ? replica.site != active.site && lease().inSyncSites().size() == 2
        : lease().relayLog().belongsTo(replica.address);
  }

  private NodeAnswers answersAt(SimServer server) {
    return world.sites[server.site].answers().orElseThrow();
  }

  private ServerView view(SimServer server) {
    return answersAt(server)
        .snapshot()
        .localView()
        .pool(service.name)
        .orElseThrow()
        .servers()
        .stream()
        .filter(view -> view.address().equals(server.address))
        .findFirst()
        .orElseThrow();
  }

  private LoadBalancerCheck.Answer checkReads(SimServer server) {
    return answersAt(server)
        .check(LoadBalancerCheck.Kind.RO, server.address, world.sites[server.site].now())
        .answer();
  }

  private ServiceVerdict status() {
    NodeSnapshot snapshot = answersAt(active).snapshot();
    return VerdictEvaluator.evaluate(
        snapshot,
        snapshot.service(service.name),
        new OutageHistory(_ -> {}),
        world.sites[active.site].now());
  }

  private void runUntil(long timeoutMillis, BooleanSupplier condition) {
    for (long waitedMillis = 0; !condition.getAsBoolean(); waitedMillis += 10) {
      assertTrue(waitedMillis < timeoutMillis, this::trace);
      advance(10);
    }
  }

  private void advance(long millis) {
    world.advance(millis * MS);
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
