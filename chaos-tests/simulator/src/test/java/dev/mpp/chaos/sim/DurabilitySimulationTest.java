package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.PollFailure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scenarios that threaten acknowledged commits or the replicas, on simulated time. */
@SuppressWarnings("NullAway.Init")
final class DurabilitySimulationTest {
  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;

  private void deploy(int sites, int serversPerSite) {
    world =
        new SimWorld(SimDeployment.faultFree(sites, serversPerSite), 1, BugSelection.NONE, trace);
    awaitActive();
  }

  private void awaitActive() {
    service = world.services.getFirst();
    advanceSeconds(40);
    active = service.writer().orElseThrow();
  }

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1"})
  void failsOverWithoutSplitBrainWhenFirewallRejectsMpp(int sites, int servers) {
    deploy(sites, servers);
    long promotions = world.checker.promotions();
    new SimDurabilityFaults(world).rejectMpp(active);
    assertTrue(trace().contains(PollFailure.FIREWALLED.description()), this::trace);
    assertNotEquals(promotions, world.checker.promotions(), this::trace);
    assertTrue(service.writer().isPresent(), this::trace);
  }

  @Test
  void stopsOnlyIoThreadOfSemiSyncReplicaBeforePromotingLocalReplica() {
    deploy(2, 2);
    SimServer semiSyncReplica = semiSyncReplica();
    world.faults.crash(active);
    runUntil(3, () -> service.writer().isPresent());
    assertEquals(active.site, service.writer().orElseThrow().site, this::trace);
    assertFalse(semiSyncReplica.ioThreadStarted, this::trace);
    assertTrue(semiSyncReplica.sqlThreadRunning, this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,2", "3,1"})
  void keepsReplicasWhenRestartTruncatesTransactionsTheyApplied(int sites, int servers) {
    deploy(sites, servers);
    SimServer replica = semiSyncReplica();
    runUntil(60, () -> replica.applied > active.acked);
    assertEquals(List.of(), new SimDurabilityFaults(world).crashAllServers(service), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1", "3,2", "5,1"})
  void promotesNoReplicaThatLacksWritesUnderReusedGtids(int sites, int servers) {
    deploy(sites, servers);
    new BugScript(world, active).writeAfterRestartDuringPause();
    assertTrue(trace().contains("after its restart, and its crash recovery"), this::trace);
    runUntil(120, () -> service.writer().isPresent());
  }

  @ParameterizedTest
  @CsvSource({"3,1", "2,2"})
  void provesThatPartitionLeftOnlyUnacknowledgedTransactions(int sites, int servers) {
    deploy(sites, servers);
    assertEquals(
        Collections.nCopies(servers, Verdict.UNACKNOWLEDGED),
        verdictsAfterPartition(() -> {}),
        this::trace);
  }

  @Test
  void reportsLossWhenServerReleasedWaitingCommits() {
    deploy(3, 1);

    assertEquals(
        List.of(Verdict.UNPROTECTED),
        verdictsAfterPartition(active::releaseWaitingCommits),
        this::trace);
    assertCheckerFoundLoss();
  }

  @Test
  void claimsNoProofWhenShutdownReleasedWaitingCommits() {
    deploy(3, 1);

    Runnable shutdown =
        () -> {
          active.releaseWaitingCommits();
          world.faults.crash(active);
        };
    assertEquals(List.of(Verdict.UNCHECKED), verdictsAfterPartition(shutdown), this::trace);
    assertCheckerFoundLoss();
  }

  @Test
  void claimsNoProofWhenMppMissedTheFence() {
    deploy(3, 1);
    assertEquals(
        List.of(Verdict.UNCHECKED),
        verdictsAfterPartition(() -> world.sites[active.site].kill(false)),
        this::trace);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keepsEvidenceWhenMppRestartsAtBothSites(boolean commitsReleased) {
    deploy(3, 1);
    Runnable restart =
        () -> {
          if (commitsReleased) {
            active.releaseWaitingCommits();
          }
          advanceSeconds(15);
          for (int site : List.of(active.site, service.writer().orElseThrow().site)) {
            world.sites[site].kill(false);
            world.sites[site].boot(false, false);
          }
        };
    assertEquals(
        List.of(commitsReleased ? Verdict.UNPROTECTED : Verdict.UNACKNOWLEDGED),
        verdictsAfterPartition(restart),
        this::trace);
    if (commitsReleased) {
      assertCheckerFoundLoss();
    }
  }

  @Test
  void checkerDetectsFalseReportWhenServerHidesReleasedCommits() {
    deploy(3, 1);

    verdictsAfterPartition(
        () -> {
          long count = active.releasedCommits;
          active.releaseWaitingCommits();
          active.releasedCommits = count;
        });
    assertTrue(
        world.checker.violations().removeIf(v -> v.contains("reported as unacknowledged")),
        this::trace);
    assertCheckerFoundLoss();
  }

  /** The server freezes before a poll can show the unknown replica, and resumes for its fence. */
  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1"})
  void keepsCommitsThatUnknownReplicaAcknowledgedBeforeFence(int sites, int servers) {
    deploy(sites, servers);
    SimServer replica = semiSyncReplica();
    active.setUnknownReplica(true);
    active.rejectsReplicas = true;
    freezeActiveUntilItHasFailed();
    world.faults.thaw(active);
    runUntil(1, () -> !active.isWritable());
    assertTrue(replica.log.positionOf(active.log) < 0, "only the old server has every commit");

    runUntil(20, () -> service.writer().isPresent());

    assertTrue(service.writer().orElseThrow().log.positionOf(active.log) >= 0, this::trace);
    active.rejectsReplicas = false;
    awaitAcknowledgedWrite();
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1"})
  void replacesFrozenServerPromptlyAfterItHasAnsweredItsFence(int sites, int servers) {
    deploy(sites, servers);
    freezeActiveUntilItHasFailed();
    world.faults.thaw(active);

    runUntil(1, () -> service.writer().filter(writer -> writer != active).isPresent());

    assertFalse(trace().contains("an unexpected replica"), this::trace);
  }

  private void freezeActiveUntilItHasFailed() {
    active.freeze();
    runUntil(10, () -> trace().contains(active.address + " ACTIVE FAILED_OFFLINE"));
    world.advance(300 * SimWorld.MS);
  }

  @Test
  void removesReplicaFromInSyncSetUntilItHasReleasedCommits() {
    deploy(2, 1);
    semiSyncReplica().hangDisk(3_000 * SimWorld.MS);
    advanceSeconds(1);
    active.releaseWaitingCommits();
    runUntil(2, () -> world.leaseStore.latestLease(service.name).inSyncSites().size() == 1);
    runUntil(
        10,
        () -> {
          assertTrue(active.semiSync, this::trace);
          return world.leaseStore.latestLease(service.name).inSyncSites().size() == 2;
        });
  }

  /**
   * Isolates the ACTIVE site, injects a second fault before its fence, and heals both after the
   * failover.
   */
  private List<Verdict> verdictsAfterPartition(Runnable fault) {
    // A proposal that has reached a Raft leader may still be committed, and prevent the failover.
    world.leaseStore.requestLeadership(world.sites[world.sites.length - 1]);
    advanceSeconds(1);
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    advanceSeconds(2);
    fault.run();
    advanceSeconds(20);
    world.faults.changeLinks(() -> world.net.isolate(active.site, false));
    world.faults.heal();
    advanceSeconds(30);
    SimSite site = world.sites[service.writer().orElseThrow().site];
    return Objects.requireNonNull(site.controller())
        .view(site.now(), Map.of())
        .pools()
        .getFirst()
        .losses()
        .reports()
        .stream()
        .map(LossReport::verdict)
        .toList();
  }

  private void deployStrict(int sites, int serversPerSite) {
    world =
        new SimWorld(SimDeployment.faultFree(sites, serversPerSite), 1, BugSelection.NONE, trace);
    world.configureStrict(true);
    awaitActive();
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1"})
  void strictModeSuspendsWritesUntilReplicaReturns(int sites, int servers) {
    deployStrict(sites, servers);
    SimServer replica = semiSyncReplica();
    service.servers.stream().filter(s -> s != active).forEach(world.faults::crash);
    advanceSeconds(30);
    assertTrue(service.writer().isEmpty(), this::trace);
    world.faults.boot(replica);
    awaitAcknowledgedWrite();
  }

  @Test
  void strictModeTakesNoWritesAfterFailoverUntilBothServersRun() {
    deployStrict(2, 1);
    world.faults.crash(active);
    advanceSeconds(30);
    assertTrue(service.writer().isEmpty(), this::trace);
    world.faults.boot(active);
    awaitAcknowledgedWrite();
    assertFalse(active.isWritable(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,3,true", "2,2,true", "3,1,true", "1,3,false", "2,2,false", "3,1,false"})
  void strictModeContinuesWithRemainingServers(int sites, int servers, boolean activeCrashes) {
    deployStrict(sites, servers);
    world.faults.crash(activeCrashes ? active : semiSyncReplica());
    awaitAcknowledgedWrite();
  }

  @ParameterizedTest
  @CsvSource({"2,1,true", "2,1,false", "1,2,true", "1,2,false"})
  void strictModeStaysSuspendedAcrossRestartOfMpp(int sites, int servers, boolean planned) {
    deployStrict(sites, servers);
    SimServer replica = semiSyncReplica();
    world.faults.crash(replica);
    advanceSeconds(15);
    SimSite site = world.sites[active.site];
    long run = site.processGeneration;
    if (planned) {
      site.restart.request(10_000 * SimWorld.MS, 1_000 * SimWorld.MS, true);
    } else {
      site.kill(false);
      site.boot(false, false);
    }
    advanceSeconds(40);
    assertNotEquals(run, site.processGeneration, this::trace);
    assertTrue(service.writer().isEmpty(), this::trace);
    world.faults.boot(replica);
    awaitAcknowledgedWrite();
  }

  @ParameterizedTest
  @CsvSource({"2,1,0", "2,1,30", "1,2,30", "1,3,30", "2,2,30", "3,1,30"})
  void strictModeSuspendsWritesThatOnlyUnknownReplicaAcknowledges(
      int sites, int servers, int secondsUntilCrash) {
    deployStrict(sites, servers);
    long promotions = world.checker.promotions();
    active.setUnknownReplica(true);
    advanceSeconds(secondsUntilCrash);
    assertTrue(active.isWritable(), "the configured replica still receives the commits");
    assertEquals(promotions, world.checker.promotions(), this::trace);
    service.servers.stream().filter(s -> s != active).forEach(world.faults::crash);
    runUntil(13, () -> !active.isWritable());
    advanceSeconds(30);
    assertTrue(service.writer().isEmpty(), this::trace);
    world.faults.heal();
    awaitAcknowledgedWrite();
  }

  @ParameterizedTest
  @CsvSource({"2,1", "3,1"})
  void strictModeSuspendsWritesWhenUnknownReplicaHidesHungReplica(int sites, int servers) {
    deployStrict(sites, servers);
    active.setUnknownReplica(true);
    service.servers.stream()
        .filter(s -> s != active)
        .forEach(s -> s.hangDisk(60_000 * SimWorld.MS));
    advanceSeconds(9);
    assertTrue(active.isWritable(), "the second connection could still be a stale one");
    advanceSeconds(20); // The checker enforces the deadline.
  }

  @Test
  void overrideOfStrictModeAlsoAcceptsUnknownReplica() {
    deployStrict(2, 1);
    active.setUnknownReplica(true);
    world.faults.crash(semiSyncReplica());
    advanceSeconds(20);
    world.sites[active.site].dispatch(
        new SiteEvent.OperatorAllowAsync(service.name, "ann", "test"));
    awaitAcknowledgedWrite();
    long promotions = world.checker.promotions();
    advanceSeconds(30);
    assertTrue(active.isWritable(), this::trace);
    assertEquals(promotions, world.checker.promotions(), this::trace);
    // The checker does not know of the override.
    assertTrue(world.checker.violations().removeIf(v -> v.contains("in strict mode")), this::trace);
  }

  @Test
  void strictModeAllowsSwitchover() {
    deployStrict(2, 1);
    SimServer target = semiSyncReplica();
    world.sites[active.site].dispatch(
        OperatorSwitchoverBuilder.builder()
            .service(service.name)
            .id("move")
            .target(world.sites[target.site].id)
            .catchUpBudgetNanos(30_000 * SimWorld.MS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build());
    runUntil(15, target::isWritable);
    awaitAcknowledgedWrite();
  }

  @Test
  void overrideOfStrictModeEndsWhenReplicaIsInSync() {
    deployStrict(2, 1);
    SimServer replica = semiSyncReplica();
    world.faults.crash(replica);
    advanceSeconds(15);
    world.sites[active.site].dispatch(
        new SiteEvent.OperatorAllowAsync(service.name, "ann", "test"));
    awaitAcknowledgedWrite();
    world.faults.boot(replica);
    advanceSeconds(30);
    // The checker does not know of the override, so this also shows that it detects asynchronous
    // commits.
    assertTrue(world.checker.violations().removeIf(v -> v.contains("in strict mode")), this::trace);
    world.faults.crash(replica);
    advanceSeconds(15);
    assertTrue(service.writer().isEmpty(), this::trace);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void losesNothingWhenSwitchoverTargetRestartsBetweenPolls(boolean strict) {
    if (strict) {
      deployStrict(2, 1);
    } else {
      deploy(2, 1);
    }
    SimServer target = semiSyncReplica();
    SimSite targetSite = world.sites[target.site];
    targetSite.applyLagNanos = 400 * SimWorld.MS;
    new SimOperator(world).switchover(world.sites[active.site], service, targetSite);
    runUntil(
        10,
        () ->
            world
                .leaseStore
                .latestLease(service.name)
                .writer()
                .equals(Optional.of(target.address)));
    assertEquals(2, world.leaseStore.latestLease(service.name).inSyncSites().size(), this::trace);
    target.crash();
    target.boot();
    target.rejectsReplicas = true;
    for (int millis = 0; millis < 5_000 && !target.isWritable(); millis++) {
      world.advance(SimWorld.MS);
    }
    targetSite.kill(true);
    advanceSeconds(1);
    target.crash();
    advanceSeconds(30); // The checker fails if the former site takes over without these commits.
  }

  /** No replica is connected, so no unknown replica can be acknowledging the commits. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void strictModeWaitsUntilPartitionedPairShrinksInSyncSet(boolean heals) {
    Scenario pair = new Scenario(1, 2, Set.of());
    world = new SimWorld(SimDeployment.of(pair, BugSelection.NONE), 1, BugSelection.NONE, trace);
    world.configureStrict(true);
    awaitActive();
    long promotions = world.checker.promotions();
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    advanceSeconds(16);
    assertTrue(active.isWritable(), this::trace);
    if (heals) {
      world.faults.changeLinks(() -> world.net.isolate(active.site, false));
      advanceSeconds(20);
      awaitAcknowledgedWrite();
      assertEquals(promotions, world.checker.promotions(), this::trace);
    } else {
      runUntil(12, () -> !active.isWritable());
    }
  }

  /** The pair cannot shrink its in-sync set, and the count of connections returns to one. */
  @Test
  void strictModeSuspendsWritesWhenUnknownReplicaJoinsPartitionedPair() {
    Scenario pair = new Scenario(1, 2, Set.of());
    world = new SimWorld(SimDeployment.of(pair, BugSelection.NONE), 1, BugSelection.NONE, trace);
    world.configureStrict(true);
    awaitActive();
    world.faults.changeLinks(() -> world.net.isolate(active.site, true));
    advanceSeconds(2);
    active.setUnknownReplica(true);
    runUntil(13, () -> !active.isWritable());
  }

  @Test
  void strictModeContinuesWhileNodeOfReplicaIsDown() {
    deployStrict(2, 1);
    world.sites[semiSyncReplica().site].kill(false);
    advanceSeconds(30);
    assertTrue(active.isWritable(), this::trace);
  }

  @ParameterizedTest
  @ValueSource(strings = {"skip", "replication restart", "server restart"})
  void abortsPromotionWhenCandidateLosesPartOfItsRelayLog(String cause) {
    deploy(2, 1);
    SimServer replica = semiSyncReplica();
    replica.startLargeTransaction(20_000 * SimWorld.MS);
    advanceSeconds(2);
    world.faults.crash(active);
    advanceSeconds(5);
    assertTrue(trace().contains("is applying its relay log"), this::trace);
    // The promotion can finish before the next poll shows a restart.
    world.sites[replica.site].poller(replica.address).orElseThrow().pollWithin(0);
    world.advance(20 * SimWorld.MS);
    switch (cause) {
      case "skip" -> replica.skipNextTransaction();
      case "replication restart" -> {
        replica.stopReplication();
        replica.startReplication();
      }
      default -> {
        replica.crash();
        replica.boot();
      }
    }
    advanceSeconds(30);
    assertFalse(replica.isWritable(), this::trace);
    world.faults.boot(active);
    awaitAcknowledgedWrite();
  }

  private void awaitAcknowledgedWrite() {
    long sinceNanos = world.time.now();
    runUntil(20, () -> world.checker.hasAcknowledgedSince(service, sinceNanos));
  }

  private SimServer semiSyncReplica() {
    return service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElseThrow();
  }

  private void runUntil(int seconds, BooleanSupplier condition) {
    for (int millis = 0; ; millis += 5) {
      service.catchUp();
      if (condition.getAsBoolean()) {
        return;
      }
      assertTrue(millis < seconds * 1_000, this::trace);
      world.advance(5 * SimWorld.MS);
    }
  }

  /** Releasing commits violates assumption A8, so the promotion does lose acknowledged writes. */
  private void assertCheckerFoundLoss() {
    assertTrue(
        world.checker.violations().removeIf(v -> v.contains("acknowledged writes of promotion")),
        this::trace);
  }

  private void advanceSeconds(int seconds) {
    world.advance(seconds * 1_000 * SimWorld.MS);
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
