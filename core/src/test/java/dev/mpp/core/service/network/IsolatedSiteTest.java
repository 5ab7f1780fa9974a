package dev.mpp.core.service.network;

import static dev.mpp.core.Asserts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the behaviour of site A when it loses its uplink but still reaches site B. */
final class IsolatedSiteTest extends ControllerFixture {
  private static final String EXTERNAL = "external:simple:192.0.2.1:80";
  private static final String EDGE = "edge:simple:10.0.0.254:80";

  private long successesAtB = 100;
  private long lastProbeAtBNanos;
  private SiteView.ViewId viewSeenByB = SiteView.ViewId.NONE;
  private List<NetworkAlert> alertsOfB = List.of();
  private ServerActivity activity = ServerActivity.NONE;

  private void configure(Consumer<SiteSettings.ServiceOptions> overrides) {
    start(overrides, FIRST_SERVER);
    var tracker =
        new CheckpointTracker(
            List.of(
                new CheckpointTracker.Spec(
                    EXTERNAL, CheckpointClass.EXTERNAL, FailureThresholds.DEFAULT),
                new CheckpointTracker.Spec(EDGE, CheckpointClass.EDGE, FailureThresholds.DEFAULT)),
            true);
    controller = new SiteController(settings, tracker, Map.of(), Map.of(), nowNanos);
  }

  private void startActive(Consumer<SiteSettings.ServiceOptions> overrides) {
    configure(overrides);
    becomeActive();
    probeRounds(6, true, true);
  }

  private void startAsIsolatedStandby() {
    configure(_ -> {});
    becomeStandby(FactsBuilder.stopped());
    makeActive(nextOriginOfB());
    probeRounds(4, false, true);
  }

  /** Each round takes a second, in which both sites probe once. */
  private void probeRounds(int rounds, boolean succeedsAtA, boolean succeedsAtB) {
    repeat(
        rounds,
        () -> {
          probeAtB(succeedsAtB);
          probeAtA(succeedsAtA);
        });
  }

  private void probeAtB(boolean succeeds) {
    successesAtB = succeeds ? successesAtB + 1 : 0;
    lastProbeAtBNanos = nowNanos + 10 * MS;
  }

  private void probeAtA(boolean succeeds) {
    advanceWithRenewals(1_000);
    if (leaseEntry().isHeldBySite(B)) {
      renewAsB();
    }
    if (state() == ServerState.ACTIVE) {
      poll(FactsBuilder.writable().with(Vitals.NONE.withActivity(activity)));
    }
    dispatch(new SiteEvent.CheckpointResult(EDGE, true, "", nowNanos, 0));
    dispatch(
        new SiteEvent.CheckpointResult(EXTERNAL, succeeds, succeeds ? "" : "timeout", nowNanos, 0));
    receiveViews();
    commit();
  }

  private void receiveViews() {
    var server =
        SiteFixtures.serverView(
            REMOTE_SERVER,
            ServerState.STANDBY,
            FactsBuilder.replica("0-1-10"),
            ++viewSequence,
            SiteView.ViewId.NONE);
    var pool =
        PoolViewBuilder.builder()
            .service(SERVICE)
            .name("p")
            .status(HealthLevel.OK)
            .eligible(true)
            .progress(10)
            .servers(List.of(server))
            .phase(SwitchoverPhase.NONE)
            .reason("ready")
            .candidatePosition(Optional.of(GtidSet.parse("0-1-10")))
            .alerts(alertsOfB)
            .build();
    var checkpoint =
        new SiteView.CheckpointView(
            EXTERNAL,
            CheckpointClass.EXTERNAL,
            successesAtB > 0 ? 0 : 1,
            HealthLevel.OK,
            0,
            "",
            successesAtB,
            successesAtB > 0 ? (nowNanos - lastProbeAtBNanos) / MS + 1 : 0);
    SiteView view =
        new SiteView(
            B,
            "b1",
            viewSequence,
            false,
            "test",
            "",
            Reach.GLOBAL,
            List.of(checkpoint),
            List.of(pool),
            List.of(new SiteView.LinkView(A, true, 0, 0, viewSeenByB)),
            List.of(),
            Optional.empty(),
            "",
            false,
            TrafficView.NONE,
            List.of(),
            "");
    dispatch(new SiteEvent.PeerViewReceived(view));
    receiveViewOfWitness();
  }

  private void assertKeepsServing() {
    assertEquals(Optional.empty(), leaseEntry().switchover());
    assertEquals(ServerState.ACTIVE, state());
    assertEquals(HealthLevel.OK, view().status());
  }

  private String alertDetail() {
    return view().reachProblem().orElseThrow().problem().describe();
  }

  @Test
  void switchesOverWhenAllExternalCheckpointsHaveFailed() {
    startActive(_ -> {});
    probeRounds(3, false, true);
    assertKeepsServing();
    probeRounds(1, false, true);
    assertEquals(B, leaseEntry().switchover().orElseThrow().target());
    assertEquals(
        "a is isolated: 1 of 1 external checkpoints failed, edge router reachable",
        leaseEntry().switchover().orElseThrow().reason());
  }

  /** Otherwise any application account could keep the role at a site that clients cannot reach. */
  @ParameterizedTest
  @CsvSource({"'', ALTER TABLE in session 7", "session 7 has changed 50000 rows, ''"})
  void leavesWithoutWaitingForClientWork(String largeWrite, String runningWork) {
    startActive(_ -> {});
    activity = ServerActivity.ofSessions(largeWrite, runningWork, "");
    probeRounds(4, false, true);
    assertEquals(SwitchoverPhase.FENCE, view().phase());
  }

  @Test
  void keepsRoleWhenTargetsFailEverywhereAndPeerRecoversFirst() {
    startActive(_ -> {});
    probeRounds(10, false, false);
    assertContains(alertDetail(), "no site with working checkpoints");
    repeat(
        10,
        () -> {
          probeAtB(true);
          advanceWithRenewals(100);
          receiveViews();
        });
    assertKeepsServing();
    probeRounds(1, true, true);
    assertEquals(List.of(), view().alerts());
  }

  @Test
  void keepsRoleUntilPeerHasProbedSinceTheFailure() {
    startActive(_ -> {});
    repeat(10, () -> probeAtA(false));
    assertKeepsServing();
    probeRounds(3, false, true);
    assertTrue(leaseEntry().switchover().isPresent());
  }

  /** Reports the failure of a probe that started the default timeout ago. */
  private void timeOutAtA() {
    dispatch(new SiteEvent.CheckpointResult(EXTERNAL, false, "timeout", nowNanos - 4_000 * MS, 0));
    commit();
  }

  /**
   * A's uplink fails, and its probes start every 500 ms from then on. B's only later success starts
   * at the given time and is reported at the given time. Returns when A's checkpoint is FAIL.
   */
  private void failOverlappingProbes(long successStartMillis, long successReportMillis) {
    long outageNanos = nowNanos;
    for (long millis = 500; millis <= 5_500; millis += 500) {
      advanceWithRenewals(500);
      poll(FactsBuilder.writable());
      if (millis == successReportMillis) {
        successesAtB++;
        lastProbeAtBNanos = outageNanos + successStartMillis * MS;
      }
      receiveViews();
      if (millis >= 4_000) {
        timeOutAtA();
      }
    }
  }

  @Test
  void usesPeerSuccessFromBeforeFirstTimeout() {
    startActive(_ -> {});
    failOverlappingProbes(600, 1_000);
    assertEquals(B, leaseEntry().switchover().orElseThrow().target());
  }

  /** The targets may have failed everywhere just after they answered B. */
  @Test
  void ignoresPeerSuccessThatStartedBeforeLocalProbeWasOverdue() {
    startActive(_ -> {});
    failOverlappingProbes(400, 1_000);
    assertKeepsServing();
  }

  /** The targets may have recovered everywhere after A's latest failed probe started. */
  @Test
  void ignoresPeerSuccessUntilLaterLocalProbeHasFailed() {
    startActive(_ -> {});
    failOverlappingProbes(1_400, 1_500);
    assertKeepsServing();
    advanceWithRenewals(500);
    timeOutAtA();
    assertTrue(leaseEntry().switchover().isPresent());
  }

  /** B's view refers to a view of A from before the outage, so it may be as old as that one. */
  @Test
  void ignoresPeerSuccessInDelayedView() {
    startActive(_ -> {});
    SiteView seen = controller.view(nowNanos, Map.of());
    viewSeenByB = new SiteView.ViewId(seen.incarnation(), seen.sequence());
    failOverlappingProbes(600, 1_000);
    assertKeepsServing();
  }

  @Test
  void keepsRoleDuringPause() {
    startActive(_ -> {});
    apply(new LeaseCommand.Pause(nextOriginOfB(), SERVICE, true, "ann", "maintenance"));
    probeRounds(10, false, true);
    assertKeepsServing();
    assertContains(alertDetail(), "the service is paused");
  }

  @Test
  void keepsServingAfterRollbackAndRetriesLater() {
    startActive(_ -> {});
    probeRounds(3, false, true);
    advanceWithRenewals(1_000);
    dispatch(new SiteEvent.CheckpointResult(EXTERNAL, false, "timeout", nowNanos, 0));
    // B loses its uplink between the proposal and its commit.
    alertsOfB = List.of(new NetworkAlert(NetworkAlert.Kind.ISOLATED, "probes failed", Remedy.NONE));
    receiveViews();
    probeRounds(32, false, false);
    assertKeepsServing();

    alertsOfB = List.of();
    probeRounds(20, false, true);
    assertKeepsServing();
    assertContains(alertDetail(), "rolled back", "b is isolated");
    probeRounds(9, false, true);
    assertTrue(leaseEntry().switchover().isPresent());
  }

  @ParameterizedTest
  @EnumSource(names = {"WAN", "LAN", "NONE"})
  void ignoresExternalCheckpointsWhenLessReachIsRequired(Reach required) {
    startActive(draft -> draft.requireReachability = required);
    probeRounds(10, false, true);
    assertKeepsServing();
    assertEquals(List.of(), view().alerts());
  }

  @ParameterizedTest
  @EnumSource(names = {"CHECKPOINTS_FAILING", "ISOLATED", "ISOLATION_HOLD_DOWN"})
  void refusesSwitchoverToSiteWithInsufficientReach(NetworkAlert.Kind kind) {
    alertsOfB = List.of(new NetworkAlert(kind, "probes failed", Remedy.of("repair the uplink")));
    startActive(_ -> {});
    var request =
        OperatorSwitchoverBuilder.builder()
            .service(SERVICE)
            .id("m1")
            .target(B)
            .catchUpBudgetNanos(5_000 * MS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build();
    assertContains(
        sendOperatorCommand(request).toLine(), "ERROR", "probes failed; repair the uplink");
  }

  @Test
  void poolStaysFailUntilCheckpointsSucceedForWholeHoldDown() {
    startAsIsolatedStandby();
    assertEquals(HealthLevel.FAIL, view().status());
    probeRounds(59, true, true);
    probeRounds(1, false, true);
    probeRounds(60, true, true);
    assertEquals(HealthLevel.FAIL, view().status());
    probeRounds(1, true, true);
    assertEquals(HealthLevel.OK, view().status());
  }

  @Test
  void operatorEndsHoldDownOnlyAfterCheckpointsRecover() {
    startAsIsolatedStandby();
    var recover =
        new SiteEvent.OperatorRecover(
            SERVICE, Optional.empty(), false, DataDeclaration.NONE, "ann", "");
    assertContains(sendOperatorCommand(recover).toLine(), "cannot return to service");
    probeRounds(1, true, true);
    assertContains(sendOperatorCommand(recover).toLine(), "returns to service");
    assertEquals(HealthLevel.OK, view().status());
  }

  @Test
  void isolatedSiteClaimsVacantRoleOnlyAfterConnectedSiteHadItsTurn() {
    startAsIsolatedStandby();
    poll(FactsBuilder.stopped("0-1-10"));
    release(nextOriginOfB());
    assertFalse(takeClaim(), "B ranks first despite its lower priority");
    tick(400);
    assertTrue(takeClaim(), lastDecision());
    assertEquals(HealthLevel.OK, view().status());
  }
}
