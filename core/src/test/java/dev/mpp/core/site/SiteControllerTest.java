package dev.mpp.core.site;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteCommand.HoldDeadManLock;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.LeaseStoreRestored;
import dev.mpp.core.event.SiteEvent.ShutdownRequested;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommand.Claim;
import dev.mpp.core.lease.LeaseCommand.SeenView;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Tests one site's controller event by event: startup, promotion, fencing and lease handling. */
final class SiteControllerTest extends ControllerFixture {
  @Test
  void neitherFencesNorClaimsBeforeCatchingUp() {
    dispatch(new LeaseStoreRestored(leaseState));
    poll(writable());
    tickAt(60_000);
    assertNo(FenceServer.class, "it may have been released since");
    List<LeaseCommand> noOps = takeProposals(LeaseCommand.class);
    assertTrue(
        noOps.stream().allMatch(LeaseCommand.NoOp.class::isInstance),
        "only beats until one of them is applied");
    apply(noOps.getLast());
    assertEquals(1, take(SiteCommand.ReleaseDeadManLock.class).size());
    assertEquals(1, take(FenceServer.class).size());
  }

  @Test
  void runsPromotionStepsInOrder() {
    becomeStandby(stopped());
    tickAt(4000);
    tickAt(4001);
    assertTrue(commitAndCheckFor(Claim.class));
    assertNo(PreparePromotion.class, "first it looks at the server again");
    pollAfter(1, stopped());
    assertNo(MakeWritable.class, "a claim does not promote a server");
    complete(takeFirst(PreparePromotion.class));
    assertNo(MakeWritable.class, "the lease store is updated first");
    commit();
    tick();
    assertInSync(A);
    MakeWritable w = takeFirst(MakeWritable.class);
    assertEquals(1, w.epoch());
    assertFalse(leaseEntry().serving(), "nothing is published before it is verified");
    complete(w);
    commit();
    assertTrue(leaseEntry().serving());
  }

  @Test
  void standbyProposesOncePerLeaseWhenRenewalsCiteItsViews() {
    becomeStandby(stopped());
    claim(nextOriginOfB());
    commit();
    int ownProposals = 0;
    for (int i = 0; i < 24; i++) {
      long createdNanos = nowNanos;
      long view = controller.view(nowNanos, Map.of()).sequence();
      nowNanos += 500 * MS;
      renewAsB(new SeenView(A, "a1", view));
      assertEquals(
          createdNanos, controller.leaseStoreFreshSinceNanos(), "as old as the view that is named");
      assertEquals(
          createdNanos + TIMING.durationNanos(), controller.lease(SERVICE).earliestLeaseEndNanos());
      tick();
      List<LeaseCommand> proposed = takeProposals(LeaseCommand.class);
      ownProposals += proposed.size();
      proposed.forEach(this::apply);
    }
    assertEquals(2, ownProposals, "in two leases");

    long fresh = controller.leaseStoreFreshSinceNanos();
    long last = controller.view(nowNanos + 100 * MS, Map.of()).sequence();
    nowNanos += 1300 * MS;
    renewAsB(new SeenView(A, "a0", last));
    renewAsB(new SeenView(B, "a1", last));
    renewAsB(new SeenView(A, "a1", last + 1));
    assertEquals(
        fresh,
        controller.leaseStoreFreshSinceNanos(),
        "of another process, another site, never made");
    tick();
    assertEquals(1, take(SiteCommand.Propose.class).size(), "it is no longer referenced");
  }

  @Test
  void renewalCitesLatestPeerViews() {
    becomeActive();
    viewSequence = 5;
    repeat(2, () -> receiveViewOfB("0-1-10"));
    receiveViewOfWitness();
    tick(500);
    assertEquals(
        List.of(new SeenView(B, "b1", 7), new SeenView(W, "w1", 8)),
        only(takeProposals(LeaseCommand.Renew.class)).seenViews());
  }

  @Test
  void neverPromotesWithoutDeadManSwitch() {
    becomeStandby(stopped().noDeadMan());
    tickAt(4000);
    tickAt(10_000);
    assertFalse(takeClaim());
    assertContains(lastDecision(), "no working dead-man");
    assertBlocked(Kind.NO_DEAD_MAN, true);
  }

  @Test
  void fencesWritableStandby() {
    becomeStandby(stopped());
    commands.clear();
    poll(writable());
    assertEquals(1, take(FenceServer.class).size());
  }

  /** With this many services, only ticks scan for due timers. */
  @Test
  void fencesOnFirstDueTickWithHundredsOfServices() {
    List<SiteSettings.Service> all = new ArrayList<>(settings.services());
    for (int i = 0; i < 200; i++) {
      List<ServerAddress> servers = List.of(ServerAddress.parse("10.9.0." + (i + 1) + ":3306"));
      PoolConfig pool = PoolConfig.failover("p" + i, SiteFixtures.members(servers));
      all.add(
          SiteSettings.Service.of(
              new ServiceName("s" + i + ".test"), pool, Map.of(A, servers), 3, _ -> {}));
    }
    var tracker = new CheckpointTracker(List.of(), true);
    controller =
        new SiteController(
            settings("", settings.members(), all), tracker, Map.of(), Map.of(), nowNanos);
    becomeActive();
    long due = controller.lease(SERVICE).validUntilNanos() - TIMING.fenceBudgetNanos();
    nowNanos = due - 10 * MS;
    tick();
    assertTrue(take(FenceServer.class).stream().noneMatch(f -> f.service().equals(SERVICE)));
    assertTrue(controller.nextDeadlineNanos() <= due, "the loop is told when to tick");
    tick(10);
    assertTrue(take(FenceServer.class).stream().anyMatch(f -> f.service().equals(SERVICE)));
  }

  @Test
  void fencesAndDropsLockBeforeLeaseExpires() {
    becomeActive();
    long until = controller.lease(SERVICE).validUntilNanos();
    tickAt(until / MS - 1500);
    assertEquals(1, take(FenceServer.class).size());
    assertEquals(1, take(SiteCommand.ReleaseDeadManLock.class).size());
    assertTrue(
        take(HoldDeadManLock.class).stream().allMatch(h -> h.untilNanos() <= until - 4000 * MS));
    assertEquals(ServerState.ACTIVE, state(), "shown until the fence is verified");
  }

  /** Fails every fence for the given time and asserts that the lease is not released. */
  private void assertNotReleasedFor(long millis) {
    for (long passed = 100; passed <= millis; passed += 100) {
      completePendingFences(false);
      tick(100);
      assertFalse(
          commitAndCheckFor(LeaseCommand.Release.class),
          "released while it may write, after " + passed + " ms");
    }
  }

  @Test
  void releasesAfterFailedFenceOnlyOnceDeadManSwitchHasFired() {
    becomeActive();
    recordStandbyInSync();
    timeOutPolls(FIRST_SERVER, 4);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    assertNotReleasedFor(3500);
    tick(700);
    tick();
    assertTrue(takeRelease());
  }

  /** A disabled dead-man switch does not fence, even if it worked earlier. */
  @Test
  void doesNotRelyOnDisabledDeadManSwitch() {
    becomeActive();
    for (int i = 0; i < 3; i++) {
      pollAfter(1000, writable().noDeadMan());
      commit();
    }
    recordStandbyInSync();
    timeOutPolls(FIRST_SERVER, 4);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    assertNotReleasedFor(20_000);
  }

  /** The lease store still records the removed instance as acting. */
  @Test
  void claimsAfterSecondInstanceWasRemoved() {
    becomeStandby(stopped());
    apply(new LeaseCommand.TakeOverInstance(new CommandOrigin(A, "instance", 1), 0));
    claim(new CommandOrigin(A, "instance", 2));
    long adopted = 0;
    boolean served = false;
    for (int i = 0; i < 400 && !served; i++) {
      pollAfter(100, stopped());
      completePendingFences(true);
      for (LeaseCommand c : takeProposals(LeaseCommand.class)) {
        if (c instanceof LeaseCommand.TakeOverInstance) {
          adopted = adopted == 0 ? nowNanos : adopted;
        } else if (!(c instanceof LeaseCommand.NoOp || c instanceof LeaseCommand.Renew)) {
          boolean over = adopted != 0 && nowNanos - adopted > TIMING.durationNanos();
          assertTrue(over, c + " while the other's lease may run");
        }
        apply(c);
      }
      completeAll(PreparePromotion.class);
      completeAll(MakeWritable.class);
      served =
          leaseEntry().isHeldBy(A, "a1") && leaseEntry().serving() && state() == ServerState.ACTIVE;
    }
    assertTrue(served, leaseEntry() + " " + lastDecision());
    assertEquals("a1", leaseState.actingInstance(A).incarnation());
  }

  /**
   * B promoted its server with A in sync and was lost before confirming. A confirmed last, but a
   * restart of A's server would have lost what it received from B.
   */
  @Test
  void lastActiveSiteNeedsRelayLogIfPeerMayHavePromoted() {
    becomeStandby(stopped());
    makeActive(FORMER_A);
    apply(new LeaseCommand.SetInSyncSites(FORMER_A, SERVICE, 1, Set.of(A, B)));
    release(FORMER_A);
    pollAfter(1, stopped());
    assertBlocked(Kind.RELAY_LOG_AT_RISK, false);

    claim(nextOriginOfB());
    setInSyncSitesAsB(A, B);
    take(SiteCommand.Propose.class);
    for (int i = 0; i < 300; i++) {
      pollAfter(100, stopped());
      assertFalse(commitAndCheckFor(Claim.class), "it may lack what B wrote");
    }
    assertBlocked(Kind.RELAY_LOG_AT_RISK, true);
    poll(replica());
    assertBlocked(Kind.RELAY_LOG_AT_RISK, false);
  }

  @Test
  void releasesImmediatelyAfterVerifiedFence() {
    becomeActive();
    refusePolls(FIRST_SERVER, 4);
    completePendingFences(true);
    assertTrue(takeRelease());
  }

  /** Returns the reason for the single release in the journal and clears the pending entries. */
  private String takeReleaseReason() {
    String reason = only(journal("release")).reason();
    take(SiteCommand.AppendJournal.class);
    return reason;
  }

  @Test
  void releaseReasonIgnoresEarlierPromotionFailure() {
    acquireLease();
    complete(takeFirst(PreparePromotion.class), false, "disk full");
    completePendingFences(true);
    commit();
    assertEquals("could not apply the whole relay log: disk full", takeReleaseReason());

    tickAt(9000);
    poll(stopped());
    tickAt(9100);
    commit(); // Commits the next claim.
    refusePolls(FIRST_SERVER, 1);
    assertContains(takeReleaseReason(), "the last poll of " + FIRST_SERVER + " failed: refused");
  }

  @Test
  void promotionWaitsForBusySqlThread() {
    acquireLease();
    long epoch = leaseEntry().epoch();
    String activity = "applies a large transaction of app.t since 40 s (no primary key)";
    for (int i = 0; i < 5; i++) {
      long id = takeFirst(PreparePromotion.class).commandId();
      dispatch(
          new SiteEvent.PrepareDone(
              SERVICE,
              FIRST_SERVER,
              id,
              false,
              Optional.empty(),
              "not yet",
              "",
              activity,
              Optional.empty()));
      assertNo(PreparePromotion.class, "an attempt that failed at once is not repeated at once");
      advanceWithRenewals(200);
    }
    assertContains(lastDecision(), "is promoting " + FIRST_SERVER + " which " + activity);
    var waits =
        take(SiteCommand.AppendJournal.class).stream().filter(j -> j.to().equals("WAITING"));
    assertEquals("it " + activity, only(waits.toList()).reason());

    complete(takeFirst(PreparePromotion.class));
    commit();
    tick();
    assertEquals(1, take(MakeWritable.class).size());
    assertEquals(epoch, leaseEntry().epoch());
  }

  @Test
  void stopsWaitingWhenEligiblePeerHasAppliedEverything() {
    acquireLease();
    long id = takeFirst(PreparePromotion.class).commandId();
    String activity = "applies what it received";
    dispatch(
        new SiteEvent.PrepareDone(
            SERVICE,
            FIRST_SERVER,
            id,
            false,
            Optional.empty(),
            "not yet",
            "",
            activity,
            Optional.empty()));
    poll(stopped("0-1-5").received("0-1-9"));
    receiveViewOfB(true, ServerState.STANDBY, stopped("0-1-8"));
    receiveViewOfB(false, ServerState.STANDBY, stopped("0-1-9"));
    assertNo(SiteCommand.FenceServer.class);

    receiveViewOfB(true, ServerState.STANDBY, stopped("0-1-9"));
    completePendingFences(true);
    assertContains(takeReleaseReason(), activity + ", which " + REMOTE_SERVER);
  }

  @Test
  void releasesWithBlockerAsReasonWhenNoServerIsEligible() {
    becomeStandby(stopped());
    tickAt(4000);
    tickAt(4001);
    commit();
    repeat(3, () -> pollAfter(1000, stopped().noDeadMan()));
    assertContains(takeReleaseReason(), "no working dead-man");
  }

  @Test
  void fencesAgainAfterLatePromotion() {
    acquireLease();
    MakeWritable late = preparePromotion();
    tickAt(controller.lease(SERVICE).validUntilNanos() / MS - 1000);
    completePendingFences(true);
    nowNanos += 200 * MS;
    complete(late);
    assertEquals(1, take(FenceServer.class).size(), "fenced again after the late answer");
    assertFalse(state() == ServerState.ACTIVE);
  }

  @Test
  void distrustsFenceWhilePromotionIsInFlight() {
    acquireLease();
    MakeWritable late = preparePromotion();
    dispatch(new ShutdownRequested("ending"));
    completePendingFences(true);
    tick();
    assertFalse(takeRelease(), "the server may be promoted after that fence");
    assertTrue(poolServer(FIRST_SERVER).mayBeWritable(), "so no other node may be promoted");

    complete(late);
    assertFalse(takeRelease(), "it was");
    tick(200);
    completePendingFences(true);
    tick();
    assertEquals(1, takeProposals(LeaseCommand.Release.class).size());
  }

  @Test
  void doesNotClaimWhenOutOfSync() {
    becomeStandby(replica());
    makeActive(nextOriginOfB(), B);
    commands.clear();
    repeat(20, () -> pollAfter(1000, replica()));
    assertFalse(takeClaim());
    assertBlocked(Kind.NOT_IN_SYNC, true);

    setInSyncSitesAsB(A, B);
    pollAfter(7000, replica());
    pollAfter(1000, replica());
    tick();
    assertTrue(takeClaim(), this::lastDecision);
  }

  @Test
  void doesNotClaimWhenRelayLogMayBeLost() {
    becomeStandby(stopped());
    makeActive(nextOriginOfB(), A, B);
    commands.clear();
    pollAfter(20_000, stopped());
    assertFalse(takeClaim());
    assertContains(lastDecision(), "was restarted or stopped");
    assertBlocked(Kind.RELAY_LOG_AT_RISK, true);
  }

  @Test
  void claimsExpiredLeaseOfUnreachableHolderImmediately() {
    becomeStandby(replica());
    tickAt(10_000);
    makeActive(nextOriginOfB(), A, B);
    commands.clear();
    pollAfter(6005, replica());
    assertFalse(takeClaim(), "not before the whole waiting time");
    pollAfter(2, replica());
    assertEquals(1, takeProposals(Claim.class).size(), this::lastDecision);
  }

  @Test
  void listsAllPromotionBlockers() {
    dispatch(new LeaseStoreRestored(leaseState));
    assertEquals(
        List.of(Kind.LEASE_STORE_NOT_CAUGHT_UP, Kind.NO_CANDIDATE, Kind.SERVER_INELIGIBLE),
        blockerKinds());

    commit();
    completePendingFences(true);
    repeat(2, () -> poll(stopped().noDeadMan()));
    makeActive(nextOriginOfB(), B);
    apply(new LeaseCommand.Pause(nextOriginOfB(), SERVICE, true, "ann", "firmware"));
    assertEquals(
        List.of(Kind.LEASE_HELD, Kind.PAUSED, Kind.NO_DEAD_MAN, Kind.NOT_IN_SYNC), blockerKinds());
    assertStartsWith(blocker(Kind.LEASE_HELD).description(), "b holds the lease of epoch 1");
    assertEndsWith(blocker(Kind.PAUSED).description(), "by ann: firmware");
    assertContains(blocker(Kind.PAUSED).remedy().toString(), "mpp resume");

    refusePolls(FIRST_SERVER, 6);
    completePendingFences(true);
    assertEquals(
        List.of(
            Kind.LEASE_HELD,
            Kind.PAUSED,
            Kind.NO_CANDIDATE,
            Kind.NOT_IN_SYNC,
            Kind.SERVER_INELIGIBLE),
        blockerKinds().stream().filter(k -> k != Kind.NO_QUORUM).toList());
    assertStartsWith(blocker(Kind.SERVER_INELIGIBLE).description(), "10.0.0.1:3306 is down");
    dispatch(new ShutdownRequested("this node is shutting down"));
    assertEquals(Kind.STOPPING, blockerKinds().getFirst());
  }

  @Test
  void siteMaintenanceBlocksPromotionUntilCleared() {
    becomeStandby(replica());
    SiteMaintenance maintenance =
        new SiteMaintenance(SiteMaintenance.Mode.MAINTENANCE, "ann", "new rack");
    apply(
        new LeaseCommand.SetSiteMaintenance(
            nextOriginOfB(), A, Optional.of(maintenance), "ann", "new rack"));
    assertStartsWith(
        blocker(Kind.SITE_MAINTENANCE).description(), "a is in maintenance by ann: new rack");
    apply(new LeaseCommand.SetSiteMaintenance(nextOriginOfB(), A, Optional.empty(), "ann", ""));
    assertBlocked(Kind.SITE_MAINTENANCE, false);
  }

  @Test
  void activeSiteHasNoBlockersUntilQuorumIsLost() {
    becomeActive();
    assertEquals(List.of(), blockerKinds());
    tick(6100);
    completePendingFences(true);
    tick();
    assertContains(blocker(Kind.NO_QUORUM).description(), "no quorum");
  }

  @Test
  void shutdownFencesAndReleases() {
    becomeActive();
    dispatch(new ShutdownRequested("ending"));
    completePendingFences(true);
    assertTrue(takeRelease());
  }

  // Timers fire on time although an event evaluates only the affected services

  /**
   * Ticks every 10 ms until the condition holds, and asserts that this happens within the interval.
   */
  private void assertHappensBetween(
      long earliestNanos, long latestNanos, BooleanSupplier condition) {
    while (!condition.getAsBoolean() && nowNanos <= latestNanos) {
      tick(10);
    }
    assertTrue(
        nowNanos >= earliestNanos && nowNanos <= latestNanos,
        (nowNanos - earliestNanos) / MS + " ms late");
  }

  @Test
  void fencesOnTimeDespiteRecentIdleEvaluation() {
    becomeActive();
    long end = controller.lease(SERVICE).validUntilNanos() - TIMING.fenceBudgetNanos();
    // An evaluation just before the deadline must not postpone the next one past it.
    tickAt(end / MS - 37);
    assertHappensBetween(end, end + 10 * MS, () -> !take(FenceServer.class).isEmpty());
  }

  @Test
  void renewalExtendsDeadManLockInSameStep() {
    becomeActive();
    tick(600);
    take(HoldDeadManLock.class);
    commit();
    long until = nowNanos + TIMING.durationNanos() - TIMING.deadManWorstCaseNanos();
    assertTrue(take(HoldDeadManLock.class).stream().anyMatch(h -> h.untilNanos() == until));
  }

  @Test
  void retriesFailedFenceOnTimer() {
    dispatch(new LeaseStoreRestored(leaseState));
    commit();
    completePendingFences(false);
    assertHappensBetween(0, 200 * MS, () -> !take(FenceServer.class).isEmpty());
  }

  @Test
  void claimsWithinOneTickOfLeaseExpiry() {
    becomeStandby(replica());
    nowNanos = 4000 * MS;
    claim(nextOriginOfB());
    long lapsedAt = nowNanos + TIMING.claimWaitNanos();
    nowNanos = lapsedAt - 37 * MS;
    tick();
    assertHappensBetween(lapsedAt, lapsedAt + 10 * MS, this::takeClaim);
  }
}
