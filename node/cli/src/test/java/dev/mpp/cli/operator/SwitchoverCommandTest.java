package dev.mpp.cli.operator;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliTestBase;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code mpp switchover}, {@code mpp site} and {@code mpp service prefer} against an operator
 * server.
 */
final class SwitchoverCommandTest extends CliTestBase {
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");

  /**
   * Returns the standard snapshot with the given lease and the switchover phase reported by site1.
   */
  private static NodeSnapshot snapshot(
      LeaseEntry entry, SwitchoverPhase phase, long acknowledgedEpoch) {
    NodeSnapshot base =
        SnapshotFixtures.withServiceChanges(
            SnapshotFixtures.standard(), service -> service.withEntry(entry));
    ServerState state = entry.isHeldBySite(SITE2) ? ServerState.ACTIVE : ServerState.STANDBY;
    var servers = List.of(SnapshotFixtures.healthyServer(SnapshotFixtures.SITE2_PRIMARY, state));
    var peers =
        base.peers().stream()
            .map(
                p ->
                    p.withView(
                        p.view()
                            .map(
                                w ->
                                    SnapshotFixtures.withPoolChanges(
                                        w, pool -> pool.withServers(servers)))))
            .map(
                p ->
                    p.withView(
                        p.view().map(w -> withPhase(w, SwitchoverPhase.NONE, acknowledgedEpoch))))
            .toList();
    return base.withTakenAtNanos(SnapshotFixtures.NOW_NANOS)
        .withLocalView(withPhase(base.localView(), phase, acknowledgedEpoch))
        .withPeers(peers);
  }

  private static SiteView withPhase(SiteView view, SwitchoverPhase phase, long acknowledgedEpoch) {
    var roles = List.of(new SiteView.RoleView(SnapshotFixtures.SERVICE, acknowledgedEpoch));
    return SnapshotFixtures.withPoolChanges(view, pool -> pool.withPhase(phase))
        .withRoles(acknowledgedEpoch == 0 ? List.of() : roles);
  }

  private static LeaseEntry entry(
      SiteId holder,
      long epoch,
      Optional<SwitchoverEntry> switchover,
      Optional<SwitchoverEntry.Outcome> lastOutcome) {
    LeaseEntry lease = SnapshotFixtures.standard().services().getFirst().entry();
    return lease.toBuilder()
        .epoch(epoch)
        .holder(holder, "run")
        .serving(true)
        .lastActiveSite(Optional.of(holder))
        .inSyncSequence(1)
        .promotingSite(Optional.empty())
        .settings(OperatorSettings.NONE.withSwitchover(switchover).withLastSwitchover(lastOutcome))
        .build();
  }

  /**
   * Returns a snapshot in which the switchover to site2 has completed.
   *
   * @param acknowledgedEpoch the epoch that the sites have acknowledged, or 0 for none yet
   */
  private static NodeSnapshot completedSnapshot(String id, long acknowledgedEpoch) {
    var done = Optional.of(new SwitchoverEntry.Outcome(id, SITE2, true, ""));
    return snapshot(
        entry(SITE2, 8, Optional.empty(), done), SwitchoverPhase.NONE, acknowledgedEpoch);
  }

  private SiteEvent.OperatorSwitchover awaitRequest() {
    Awaitility.await("the request arrives").until(() -> !control.submittedEvents.isEmpty());
    return (SiteEvent.OperatorSwitchover) control.submittedEvents.getFirst();
  }

  private static SwitchoverEntry switchoverEntry(
      SiteEvent.OperatorSwitchover request, Optional<GtidSet> position) {
    return SwitchoverEntryBuilder.builder()
        .id(request.id())
        .target(request.target())
        .catchUpBudgetNanos(request.catchUpBudgetNanos())
        .requestedBy(request.requestedBy())
        .reason(request.reason())
        .position(position)
        .build();
  }

  private void onRequestAsync(Consumer<SiteEvent.OperatorSwitchover> leaseStoreScript) {
    Thread unused = Thread.startVirtualThread(() -> leaseStoreScript.accept(awaitRequest()));
  }

  @Test
  void dryRunListsPreconditionsWithoutExecuting() {
    mpp("switchover --to site2 --dry-run")
        .assertExit(1)
        .assertOutContains(
            "ok   role      site1 is ACTIVE in epoch 7",
            "FAIL answers   [site3] is unreachable",
            "ok   ready     site2: ready to take over with 10.2.0.1:3306")
        .assertErrContains("--ignore-unreachable to proceed");
    mpp("switchover --to site2 --dry-run --ignore-unreachable")
        .assertExit(0)
        .assertOutContains("possible: ");
    assertTrue(control.submittedEvents.isEmpty());
  }

  @Test
  void checksThatFormerActiveCanReplicateFromTarget() {
    control.setServerSetting("11.4.5-MariaDB", "server_id", server -> "7");
    mpp("switchover --to site2 --ignore-unreachable --reason x")
        .assertExit(1)
        .assertErrContains(
            "it has the same server_id as the ACTIVE server (7)", "use --force to proceed anyway");
    assertTrue(control.submittedEvents.isEmpty());
    mpp("switchover --to site2 --ignore-unreachable --force --dry-run").assertExit(0);

    control.setServerVersions(site -> site.equals(SITE2) ? "11.8.2-MariaDB" : "11.4.5-MariaDB");
    CliResult upgrade = mpp("switchover --to site2 --ignore-unreachable --dry-run").assertExit(0);
    upgrade
        .unwrapped()
        .assertOutContains("an older release series may be unable to replicate from a newer one");
  }

  @Test
  void reportsPhasesUntilAllSitesAcknowledge() {
    control.nextResults = FakeNodeControl.done("moving");
    onRequestAsync(
        request -> {
          Optional<SwitchoverEntry> begun = Optional.of(switchoverEntry(request, Optional.empty()));
          Optional<SwitchoverEntry> withFinalPosition =
              Optional.of(switchoverEntry(request, Optional.of(GtidSet.parse("0-1-4711"))));
          // Send to the watchers only. If the current snapshot were already the final one, the
          // command would report no phases.
          for (NodeSnapshot next :
              List.of(
                  snapshot(entry(SITE1, 7, begun, Optional.empty()), SwitchoverPhase.FENCE, 0),
                  snapshot(
                      entry(SITE1, 7, withFinalPosition, Optional.empty()),
                      SwitchoverPhase.NONE,
                      0),
                  completedSnapshot(request.id(), 0),
                  completedSnapshot(request.id(), 8))) {
            control.watchers.forEach(w -> w.onSnapshot(next));
          }
        });
    CliResult result =
        mpp("switchover --to site2 --ignore-unreachable --timeout 7 --reason racks --user ann")
            .assertExit(0);
    SiteEvent.OperatorSwitchover request = awaitRequest();
    assertEquals(SITE2, request.target());
    assertEquals(7_000_000_000L, request.catchUpBudgetNanos());
    assertEquals("racks", request.reason());
    int fence = result.out().indexOf("FENCE          at site1");
    int takeOver = result.out().indexOf("TAKE_OVER      at site2");
    int acknowledge = result.out().indexOf("ACKNOWLEDGE    at site2");
    int done = result.out().indexOf("done: site2 is ACTIVE in epoch 8");
    assertTrue(0 < fence && fence < takeOver && takeOver < acknowledge, result.out());
    assertTrue(acknowledge < done, result.out());
  }

  @ParameterizedTest
  @CsvSource({"site1, rolled back", "site2, failed over"})
  void abortedSwitchoverReportsReasonAndHolder(SiteId holder, String result) {
    control.nextResults = FakeNodeControl.done("moving");
    onRequestAsync(
        request -> {
          var failed = new SwitchoverEntry.Outcome(request.id(), SITE2, false, "too late");
          control.publish(
              snapshot(
                  entry(holder, 7, Optional.empty(), Optional.of(failed)),
                  SwitchoverPhase.NONE,
                  0));
        });
    mpp("switchover --to site2 --ignore-unreachable --reason x")
        .assertExit(1)
        .assertErrContains(result + ": too late; " + holder + " holds the lease in epoch 7");
  }

  @Test
  void reportsNoRollbackWhileFenceHangs() {
    control.nextResults = FakeNodeControl.done("moving");
    onRequestAsync(
        request -> {
          var failed =
              Optional.of(new SwitchoverEntry.Outcome(request.id(), SITE2, false, "too late"));
          NodeSnapshot cancelled =
              snapshot(entry(SITE1, 7, Optional.empty(), failed), SwitchoverPhase.NONE, 0);
          SiteView fencing =
              SnapshotFixtures.withPoolChanges(
                  cancelled.localView(),
                  pool -> pool.withFailoverPhase(Optional.of(FailoverPhase.FENCE)));
          for (NodeSnapshot next :
              List.of(
                  cancelled.withLocalView(fencing),
                  snapshot(entry(SITE2, 8, Optional.empty(), failed), SwitchoverPhase.NONE, 0))) {
            control.watchers.forEach(w -> w.onSnapshot(next));
          }
        });
    mpp("switchover --to site2 --ignore-unreachable --reason x")
        .assertExit(1)
        .assertErrContains("failed over: too late");
  }

  @Test
  void refusesToLeaveStalledServerEvenWithForce() {
    var active = SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE);
    var stalled = new CommitProbe(CommitProbe.Outcome.STALLED, 9_000, "Commit");
    control.snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                active.withFacts(
                    active.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(stalled))))),
            true);
    mpp("switchover --to site2 --ignore-unreachable --force --reason x")
        .assertExit(1)
        .unwrapped()
        .assertErrContains("run mpp failover");
    assertTrue(control.submittedEvents.isEmpty());
  }

  /** Snapshots taken before the request can still be queued after the request has been executed. */
  @Test
  void ignoresStaleViewDuringLocalSwitchover() {
    control.snapshot = snapshotWithStates(-3, ServerState.ACTIVE, ServerState.STANDBY);
    control.nextResults = new CompletableFuture<>();
    Thread unused =
        Thread.startVirtualThread(
            () -> {
              assertDoesNotThrow(
                  () ->
                      Awaitility.await("the order")
                          .atMost(Duration.ofSeconds(30))
                          .until(() -> !control.submittedEvents.isEmpty()));
              control.publish(snapshotWithStates(-2, ServerState.ACTIVE, ServerState.STANDBY));
              control.publish(snapshotWithStates(-1, ServerState.STANDBY, ServerState.STANDBY));
              control.watchers.forEach(
                  w ->
                      w.onSnapshot(snapshotWithStates(0, ServerState.STANDBY, ServerState.ACTIVE)));
              control.nextResults.complete(List.of(OperatorResult.started("moving")));
            });
    mpp("switchover --to 10.1.0.2:3306 --reason x")
        .assertExit(0)
        .assertOutContains("done: 10.1.0.2:3306 is ACTIVE");
  }

  private static NodeSnapshot snapshotWithStates(
      long offsetNanos, ServerState first, ServerState second) {
    var servers =
        List.of(
            SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, first),
            SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_SECONDARY, second));
    return SnapshotFixtures.snapshot(servers, true)
        .withTakenAtNanos(SnapshotFixtures.NOW_NANOS + offsetNanos);
  }

  @Test
  void submitsNothingWhenInProgressOrTargetIsActive() {
    SwitchoverEntry other =
        SwitchoverEntryBuilder.builder()
            .id("other")
            .target(SITE2)
            .catchUpBudgetNanos(1)
            .requestedBy("bob")
            .reason("before")
            .build();
    control.snapshot =
        snapshot(
            entry(SITE1, 7, Optional.of(other), Optional.empty()), SwitchoverPhase.CATCH_UP, 0);
    mpp("switchover --to site2 --dry-run --ignore-unreachable")
        .assertErrContains("a switchover to site2 is in progress");
    control.snapshot =
        snapshot(entry(SITE2, 8, Optional.empty(), Optional.empty()), SwitchoverPhase.NONE, 0);
    mpp("switchover --to site2 --reason x")
        .assertExit(0)
        .assertOutContains("nothing to do: site2 is ACTIVE already");
    assertTrue(control.submittedEvents.isEmpty());
  }

  /** When two operators request the same switchover, the second gets the result of the first. */
  @Test
  void followsConcurrentSwitchoverToSameTarget() {
    control.nextResults = FakeNodeControl.done("moving");
    SwitchoverEntry other =
        SwitchoverEntryBuilder.builder()
            .id("other")
            .target(SITE2)
            .catchUpBudgetNanos(1_000_000)
            .requestedBy("bob")
            .reason("racks")
            .build();
    onRequestAsync(
        request -> {
          control.publish(
              snapshot(
                  entry(SITE1, 7, Optional.of(other), Optional.empty()),
                  SwitchoverPhase.CATCH_UP,
                  0));
          control.publish(completedSnapshot("other", 8));
        });
    mpp("switchover --to site2 --ignore-unreachable --reason x")
        .assertExit(0)
        .assertOutContains("done: site2 is ACTIVE in epoch 8");
  }

  /** The other switchover finishes before this command's watcher sees it in progress. */
  @Test
  void succeedsWhenConcurrentSwitchoverAlreadyFinished() {
    control.nextResults = FakeNodeControl.done("moving");
    onRequestAsync(request -> control.publish(completedSnapshot("other", 8)));
    mpp("switchover --to site2 --ignore-unreachable --reason x")
        .assertExit(0)
        .assertOutContains("done: site2 is ACTIVE in epoch 8");
  }

  @Test
  void reportsMissingArguments() {
    mpp("switchover --reason x").assertExit(2).assertErrContains("needs --to SITE");
    mpp("switchover --to site2").assertErrContains("needs --reason");
    mpp("switchover --to nowhere --reason x")
        .assertExit(1)
        .assertErrContains("there is no site nowhere; available sites: site1, site2, site3");
    mpp("service prefer mysql.eraser.com").assertErrContains("needs a SITE, or --none");
    mpp("site drain site1").assertErrContains("needs --reason");
  }

  @Test
  void siteCommandWaitsForLeaseStoreConfirmation() {
    control.nextResults = FakeNodeControl.started("ordering site2");
    mpp("--timeout 1 site drain site2 --reason power")
        .assertExit(1)
        .assertErrContains("the lease store did not confirm the command");
    control.snapshot =
        snapshot(entry(SITE1, 7, Optional.empty(), Optional.empty()), SwitchoverPhase.NONE, 0);
    mpp("site return site2").assertExactly(0, "OK: ordering site2\n", "");
    assertEquals(
        new SiteEvent.OperatorSiteMaintenance(
            SITE2, Optional.empty(), System.getProperty("user.name", ""), ""),
        control.submittedEvents.getLast());
  }

  @Test
  void drainWaitsForRoleToMoveOrWarns() {
    control.nextResults = FakeNodeControl.started("ordering site1");
    var drained = Map.of(SITE1, new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", ""));
    NodeSnapshot activeAtSite1 =
        snapshot(entry(SITE1, 7, Optional.empty(), Optional.empty()), SwitchoverPhase.NONE, 0);
    control.snapshot = activeAtSite1.withSiteRestrictions(drained);
    assertContains(
        mpp("--timeout 2 site drain site1 --reason x").combinedOutput(), "has not moved yet");
    control.nextResults = FakeNodeControl.done("site1 is drained already");
    control.submittedEvents.clear();
    Thread.startVirtualThread(
        () -> {
          Awaitility.await("the command watches its request")
              .until(() -> !control.submittedEvents.isEmpty() && !control.watchers.isEmpty());
          control.snapshot = completedSnapshot("m1", 8).withSiteRestrictions(drained);
          control.watchers.forEach(w -> w.onSnapshot(control.snapshot));
        });
    mpp("site drain site1 --reason x").assertExit(0).assertOutContains("has moved to site2");
  }

  @Test
  void drainReportsRolledBackSwitchover() {
    control.nextResults = FakeNodeControl.done("site1 is drained already");
    control.snapshot =
        snapshot(entry(SITE1, 7, Optional.empty(), Optional.empty()), SwitchoverPhase.NONE, 0);
    var rolledBack = new SwitchoverEntry.Outcome("m1", SITE2, false, "site2 did not catch up");
    Thread.startVirtualThread(
        () -> {
          Awaitility.await("the command watches its request")
              .until(() -> !control.submittedEvents.isEmpty() && !control.watchers.isEmpty());
          LeaseEntry lease = entry(SITE1, 7, Optional.empty(), Optional.of(rolledBack));
          control.publish(snapshot(lease, SwitchoverPhase.NONE, 0));
        });
    assertContains(
        mpp("site drain site1 --reason x").combinedOutput(),
        "to site2 was rolled back (site2 did not catch up)",
        "has not moved yet");
  }

  @Test
  void returnPredictsTheSwitchoverThatItCauses() {
    control.nextResults = FakeNodeControl.started("site2 can be promoted again");
    var drain = new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "");
    NodeSnapshot activeAtSite1 = control.snapshot;
    control.snapshot = activeAtSite1.withSiteRestrictions(Map.of(SITE2, drain));
    mpp("site return site2 --dry-run").assertExit(0).assertNeverPrints("switch over");

    control.siteFailbackDelay = Optional.of(Duration.ofSeconds(60));
    mpp("site return site2 --dry-run").assertExit(0).assertNeverPrints("switch over");
    var members =
        Map.of(
            SITE1, new SiteSettings.Member(false, 90), SITE2, new SiteSettings.Member(false, 100));
    control.snapshot = control.snapshot.withMembers(members);
    mpp("site return site2 --dry-run")
        .assertOutContains(
            "will switch over to site2, with a brief write pause, once site2 has been ready for 60 s");

    control.siteFailbackDelay = Optional.empty();
    control.snapshot = activeAtSite1.withSiteRestrictions(Map.of(SITE1, drain, SITE2, drain));
    mpp("site return site2 --dry-run").assertOutContains("will switch over to site2");
  }

  @Test
  void drainWithKeepActiveRequestsMaintenance() {
    control.nextResults = FakeNodeControl.refused("not now", "wait");
    mpp("site drain site1 --keep-active --user ann --reason x").assertErrContains("not now");
    assertEquals(
        new SiteEvent.OperatorSiteMaintenance(
            SITE1, Optional.of(SiteMaintenance.Mode.MAINTENANCE), "ann", "x"),
        control.submittedEvents.getLast());
  }

  @Test
  void hookCanVetoLocalSwitchover() {
    control.veto = Optional.of("a batch runs");
    control.nextResults = FakeNodeControl.started("the PRIMARY is being made ACTIVE");
    mpp("switchover --to-primary")
        .assertExit(1)
        .assertErrContains("a hook vetoed the switchover: a batch runs");
    assertTrue(control.submittedEvents.stream().allMatch(SiteEvent.DryRun.class::isInstance));
  }

  @ParameterizedTest
  @CsvSource({"resume", "site return site1"})
  void doesNotConfirmNoOpWithoutQuorum(String command) {
    control.nextResults = FakeNodeControl.done("it is so already");
    mpp(command + " --reason x").assertExit(0);
    control.snapshot =
        control.snapshot.withLeaseStoreFreshAtNanos(SnapshotFixtures.NOW_NANOS - 60_000_000_000L);
    mpp(command + " --reason x").assertExit(1).assertErrContains("try another node");
  }

  @Test
  void drainPredictsNoMoveToUnreachableSite() {
    control.nextResults = FakeNodeControl.started("ordering site1");
    mpp("site drain site1 --dry-run").assertOutContains("will switch over to site2");
    control.snapshot =
        control.snapshot.withPeers(
            control.snapshot.peers().stream().map(p -> p.withConnected(false)).toList());
    mpp("site drain site1 --dry-run")
        .assertOutContains("stays at site1 until another site is eligible");
  }

  @Test
  void cancelFailsAfterHandover() {
    var switchover =
        SwitchoverEntryBuilder.builder()
            .id("m1")
            .target(SITE2)
            .catchUpBudgetNanos(1)
            .requestedBy("ann")
            .reason("")
            .build();
    control.snapshot =
        snapshot(
            entry(SITE1, 7, Optional.of(switchover), Optional.empty()), SwitchoverPhase.NONE, 0);
    control.nextResults = FakeNodeControl.started("the role stays");
    Thread.startVirtualThread(
        () -> {
          Awaitility.await("the request arrives").until(() -> !control.submittedEvents.isEmpty());
          control.publish(completedSnapshot("m1", 8));
        });
    mpp("switchover --cancel --reason x")
        .assertExit(1)
        .assertNeverPrints("the role stays")
        .assertErrContains("has already moved");
  }

  @Test
  void expiredHolderIsNotReportedAsActive() {
    mpp("switchover --to site1 --reason x").assertExit(0).assertOutContains("ACTIVE already");
    control.snapshot =
        control.snapshot.withTakenAtNanos(SnapshotFixtures.NOW_NANOS + 60_000_000_000L);
    mpp("switchover --to site1 --reason x").assertExit(1);
  }

  @Test
  void dryRunNeverExecutesCommand() {
    control.nextResults = FakeNodeControl.started("request accepted");
    for (String command :
        List.of(
            "switchover --cancel",
            "pause",
            "resume",
            "site drain site1",
            "site return site1",
            "service prefer mysql.eraser.com --none",
            "recover --pool mysql.eraser.com",
            "switchover --to-primary",
            "node handover",
            "takeover mysql.eraser.com --force")) {
      CliResult result = mpp(command + " --dry-run");
      assertEquals(0, result.exitCode(), () -> command + ": " + result.err());
      result.assertOutContains("Dry run. This would happen:\n  ");
      assertInstanceOf(SiteEvent.DryRun.class, control.submittedEvents.getLast(), command);
    }
    assertTrue(control.submittedEvents.stream().allMatch(SiteEvent.DryRun.class::isInstance));
    control.nextResults = FakeNodeControl.refused("not now", "wait");
    mpp("pause --dry-run").assertExactly(1, "", "mpp: refused: not now\n  -> wait\n");
    mpp("config test-notify --dry-run")
        .assertExactly(
            2, "", "mpp config test-notify: --dry-run is not supported; nothing was done\n");
  }
}
