package dev.mpp.core.service.switchover;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficView;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests every way in which the drain phase of a switchover between sites ends at the coordinator.
 */
final class TrafficDrainTest extends ControllerFixture {
  private static List<RouterReport> routers(String holdId, String... pending) {
    return List.of(new RouterReport(SERVICE, 1, holdId, List.of(pending)));
  }

  private void requestSwitchover() {
    becomeActive();
    apply(
        new LeaseCommand.SetInSyncSites(
            new CommandOrigin(A, "a1", leaseEntry().inSyncSequence() + 1),
            SERVICE,
            1,
            Set.of(A, B)));
    receiveViewOfB("0-1-10");
    receiveViewOfWitness();
    poll(writable());
    dispatch(new SiteEvent.RoutersChanged(routers("", "haproxy")));
    sendOperatorCommand(
        OperatorSwitchoverBuilder.builder()
            .service(SERVICE)
            .id("m1")
            .target(B)
            .catchUpBudgetNanos(5_000 * MS)
            .ignoreUnreachable(false)
            .requestedBy("ann")
            .reason("")
            .build());
    commit();
  }

  private void startDrain() {
    requestSwitchover();
    assertDraining();
  }

  private void acknowledge() {
    dispatch(new SiteEvent.RoutersChanged(routers(trafficHold().orElseThrow().id())));
  }

  private void advanceWithHealthyTarget(int millis) {
    repeat(
        millis / 100,
        () -> {
          advanceWithRenewals(100);
          receiveViewOfB("0-1-10");
        });
  }

  private void assertDraining() {
    assertEquals(SwitchoverPhase.DRAIN_TRAFFIC, view().phase());
    assertTrue(trafficHold().orElseThrow().draining());
    assertNo(SiteCommand.FenceServer.class);
  }

  private void assertFencing() {
    assertEquals(SwitchoverPhase.FENCE, view().phase());
    assertFalse(trafficHold().orElseThrow().draining());
  }

  private void assertCancelledWithoutFence(String reason) {
    assertEquals(Optional.empty(), trafficHold());
    commit();
    assertContains(leaseEntry().settings().lastSwitchover().orElseThrow().reason(), reason);
    assertNo(SiteCommand.FenceServer.class);
  }

  @Test
  void holdsTrafficUntilTargetIsConfirmedAndReportsItsServer() {
    startDrain();
    acknowledge();
    assertFencing();
    completePendingFences(true);
    pollAfter(1, stopped());
    commit();
    assertTrue(leaseEntry().settings().isHandedOver());
    assertTrue(trafficHold().isPresent());
    makeActive(nextOriginOfB());
    assertTrue(trafficHold().isPresent());
    receiveViewOfB(true, ServerState.ACTIVE, writable());
    assertEquals(Optional.empty(), trafficHold());
    assertEquals(
        List.of("DRAINED", "RELEASED"),
        journal("traffic").stream().map(SiteCommand.AppendJournal::to).toList());
  }

  @Test
  void onlyWarnsRoutersWhenPhaseIsDisabled() {
    start(options -> options.switchoverDrainNanos = 0, FIRST_SERVER);
    requestSwitchover();
    assertEquals(SwitchoverPhase.CATCH_UP, view().phase());
    assertNo(SiteCommand.FenceServer.class);
    advanceWithHealthyTarget(200);
    assertEquals(SwitchoverPhase.FENCE, view().phase());
    assertEquals(Optional.empty(), trafficHold());
  }

  @Test
  void waitsForRoutersAtOtherSitesAndIgnoresOldAcknowledgements() {
    trafficOfB = new TrafficView(List.of(), routers("earlier-hold"));
    startDrain();
    acknowledge();
    assertDraining();
    trafficOfB = new TrafficView(List.of(), routers(trafficHold().orElseThrow().id()));
    receiveViewOfB("0-1-10");
    assertFencing();
  }

  @Test
  void stopsWaitingForRoutersOfDisconnectedWitness() {
    startDrain();
    SiteView witness = SiteFixtures.view(W, ++viewSequence, List.of(), List.of());
    dispatch(new SiteEvent.PeerLinkChanged(W, true, 1000));
    dispatch(
        new SiteEvent.PeerViewReceived(
            SiteFixtures.withTraffic(witness, new TrafficView(List.of(), routers("", "shop")))));
    acknowledge();
    assertDraining();
    dispatch(new SiteEvent.PeerLinkChanged(W, false, -1));
    assertFencing();
  }

  @Test
  void fencesWhenLastRouterLeaves() {
    startDrain();
    dispatch(new SiteEvent.RoutersChanged(List.of()));
    assertFencing();
  }

  @Test
  void fencesAtDeadlineAndNamesUnresponsiveRouter() {
    startDrain();
    advanceWithHealthyTarget(2_900);
    assertDraining();
    advanceWithHealthyTarget(100);
    assertFencing();
    assertContains(
        journalReasons(), "no acknowledgement within switchover-drain from haproxy at a");
  }

  @Test
  void releasesWhenOperatorCancels() {
    startDrain();
    apply(new LeaseCommand.CancelSwitchover(nextOriginOfB(), SERVICE, "m1", "wrong site"));
    assertCancelledWithoutFence("wrong site");
  }

  @Test
  void releasesWhenOperatorPauses() {
    startDrain();
    apply(new LeaseCommand.Pause(nextOriginOfB(), SERVICE, true, "ann", ""));
    assertCancelledWithoutFence("paused by ann");
  }

  @Test
  void cancelsWhenTargetBecameIneligibleDuringDrain() {
    startDrain();
    receiveViewOfB(false, ServerState.STANDBY, replica("0-1-10").acknowledging());
    acknowledge();
    advanceWithRenewals(2_000);
    assertCancelledWithoutFence("its disk is full");
  }

  @Test
  void waitsForTargetThatFellBehindDuringDrain() {
    startDrain();
    receiveViewOfB(true, ServerState.STANDBY, replica("0-1-10").received("0-1-90").acknowledging());
    acknowledge();
    assertDraining();
    receiveViewOfB("0-1-90");
    assertFencing();
  }

  @Test
  void holdsThroughRollbackUntilSourceIsWritableAgain() {
    startDrain();
    acknowledge();
    completePendingFences(true);
    apply(new LeaseCommand.CancelSwitchover(nextOriginOfB(), SERVICE, "m1", "wrong site"));
    pollAfter(1, stopped());
    SiteCommand.MakeWritable promotion = preparePromotion();
    assertTrue(trafficHold().isPresent());
    complete(promotion);
    assertEquals(Optional.empty(), trafficHold());
  }

  @Test
  void failsOverWithoutWaitingWhenActiveServerCrashes() {
    startDrain();
    refusePolls(FIRST_SERVER, 1);
    assertEquals(Optional.empty(), trafficHold());
    refusePolls(FIRST_SERVER, 4);
    complete(takeFirst(SiteCommand.FenceServer.class));
    tick();
    assertTrue(takeRelease(), this::lastDecision);
  }

  @Test
  void fencesOnTimeWhenLeaseIsNotRenewed() {
    start(options -> options.switchoverDrainNanos = 30_000 * MS, FIRST_SERVER);
    startDrain();
    tick(4_500);
    assertEquals(FIRST_SERVER, takeFirst(SiteCommand.FenceServer.class).server());
    assertEquals(Optional.empty(), trafficHold());
  }
}
