package dev.mpp.core.service;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.LeaseStoreRestored;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.PoolState;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests startup after a power failure. A server that has not yet responded is not FAILED and needs
 * no hold-down.
 */
final class ColdStartTest extends ControllerFixture {
  private void advanceWithPollTimeouts(int polls) {
    for (int i = 0; i < polls; i++) {
      nowNanos += 250 * MS;
      dispatch(
          new SiteEvent.PollFailed(
              SERVICE, FIRST_SERVER, PollFailure.NO_ANSWER, PollFailure.NO_ANSWER.describe(""), 0));
    }
  }

  private String describeServers() {
    return controller.pool(SERVICE).servers().toString();
  }

  @Test
  void staysUnknownWhenPollsTimeOutBeforeFirstResponse() {
    dispatch(new LeaseStoreRestored(leaseState));
    advanceWithPollTimeouts(160); // InnoDB recovery takes 40 s.
    assertEquals(ServerState.UNKNOWN, state());
    assertEquals(
        HealthLevel.FAIL, poolServer(FIRST_SERVER).status(), "and yet it is shown as what it is");
    assertContains(poolServer(FIRST_SERVER).message(), "query timed out");
    completePendingFences(true);
    poll(stopped());
    assertEquals(ServerState.STANDBY, state(), "its first answer counts");
  }

  @Test
  void lastActiveServerSkipsHoldDownWhileRoleIsVacant() {
    becomeActive();
    recordStandbyInSync();
    advanceWithPollTimeouts(4);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    for (int i = 0; i < 50 && leaseEntry().holder().isPresent(); i++) {
      nowNanos += 100 * MS;
      completePendingFences(true);
      tick();
      commit();
    }
    assertTrue(leaseEntry().holder().isEmpty(), "given up");

    nowNanos += 1000 * MS;
    completePendingFences(true);
    poll(stopped());
    assertEquals(ServerState.UNKNOWN, state(), "re-evaluated immediately");
    poll(stopped());
    assertEquals(ServerState.STANDBY, state());
  }

  @Test
  void possiblyIncompleteServerWaitsForHoldDown() {
    becomeStandby(replica());
    makeActive(nextOriginOfB());
    advanceWithPollTimeouts(4);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    tick(7000); // The other site is now unreachable.
    commit();
    poll(stopped());
    repeat(3, () -> pollAfter(1000, stopped()));
    assertTrue(state().isFailed(), this::describeServers);
    assertEquals(
        HealthCause.Kind.HOLD_DOWN.withDetail("its hold-down ends in 57 s"),
        view().servers().getFirst().cause());
    assertEquals(
        "wait, or skip the wait: mpp recover " + FIRST_SERVER,
        ServerDiagnosis.findFault(A, view().servers().getFirst())
            .orElseThrow()
            .remedy()
            .toString());
    repeat(58, () -> pollAfter(1000, stopped()));
    assertFalse(state().isFailed(), this::describeServers);
  }

  /** MPP fences no server before the adoption, and recovers only a read-only one. */
  @Test
  void doesNotAdviseWaitingForWritableServerBeforeAdoption() {
    dispatch(new LeaseStoreRestored(leaseState));
    poll(writable());
    advanceWithPollTimeouts(4);
    repeat(65, () -> pollAfter(1000, writable()));
    assertTrue(state().isFailed(), this::describeServers);
    assertEquals(
        "mpp recover " + FIRST_SERVER,
        ServerDiagnosis.findFault(A, view().servers().getFirst())
            .orElseThrow()
            .remedy()
            .toString());
  }

  /** On a busy machine the preferred site may be ready some seconds later than the other one. */
  @Test
  void delaysFirstClaimForPreferredSite() {
    long best = firstClaimNanos(A);
    long other = firstClaimNanos(B);
    assertTrue(other - best >= 3000 * MS && other - best < 4000 * MS, best + ", " + other);
  }

  /** MySQL clears {@code super_read_only} and {@code read_only} one after the other. */
  @Test
  void pollDuringFirstPromotionDoesNotFence() {
    firstClaimNanos(A);
    commit();
    pollAfter(1, stopped());
    var makeWritable = preparePromotion();
    poll(writable().writableByAdministratorsOnly());
    complete(makeWritable);
    tick();
    commit();
    assertNo(SiteCommand.SetReadOnly.class);
    assertEquals(ServerState.ACTIVE, state());
    assertTrue(leaseEntry().serving());
  }

  /** Returns the time at which A claims the first epoch while B is reachable but not ready. */
  private long firstClaimNanos(SiteId preferred) {
    start(FIRST_SERVER);
    leaseState = LeaseStoreState.EMPTY;
    dispatch(new LeaseStoreRestored(leaseState));
    commit();
    apply(
        new LeaseCommand.SetPreferredSite(
            nextOriginOfB(), SERVICE, Optional.of(preferred), "test", "test"));
    completePendingFences(true);
    while (!hasProposal(LeaseCommand.Claim.class)) {
      nowNanos += 200 * MS;
      assertTrue(nowNanos < 20_000 * MS, this::lastDecision);
      receiveViewOfWitness();
      receiveViewOfB(false, ServerState.STANDBY, replica().acknowledging());
      poll(stopped());
      tick();
    }
    return nowNanos;
  }

  private void startPrimaryAfterSecondaryIsActive() {
    start(
        ControllerFixture::asynchronous,
        pool(FIRST_SERVER, SECOND_SERVER).withFailback(Failback.AUTO));
    dispatch(new LeaseStoreRestored(leaseState));
    commit();
    advanceWithPollTimeouts(4);
    completePendingFences(true);
    repeat(2, () -> poll(SECOND_SERVER, stopped()));
    commit();
    for (int i = 0; i < 60 && controller.pool(SERVICE).active().isEmpty(); i++) {
      advanceWithRenewals(100);
      poll(SECOND_SERVER, stopped());
      completeAll(SiteCommand.PreparePromotion.class);
      completeAll(SiteCommand.MakeWritable.class);
    }
    assertEquals(
        ServerState.ACTIVE, poolServer(SECOND_SERVER).state(), "the other one is not waited for");

    for (int i = 11; i < 17; i++) {
      pollBoth("0-1-" + i, replica()); // The PRIMARY receives nothing yet.
    }
    assertEquals(ServerState.ACTIVE, poolServer(SECOND_SERVER).state());
    assertFalse(state().isFailed(), this::describeServers);
  }

  @Test
  void failsBackToLatePrimaryAfterCatchUp() {
    startPrimaryAfterSecondaryIsActive();
    for (int i = 17; i < 23; i++) {
      pollBoth("0-1-" + i, replica("0-1-" + i));
    }
    assertTrue(
        take(FenceServer.class).stream().anyMatch(f -> f.server().equals(SECOND_SERVER)),
        "now it hands the role back: " + describeServers());
  }

  @Test
  void doesNotFailBackToFilteredPrimary() {
    startPrimaryAfterSecondaryIsActive();
    repeat(20, () -> pollBoth("0-1-17", replica("0-1-17").withReplicationFilter("a filter")));
    assertNo(FenceServer.class);
  }

  @Test
  void doesNotFailBackDuringLargeWrite() {
    startPrimaryAfterSecondaryIsActive();
    FactsBuilder busy =
        writable("0-1-17")
            .with(Vitals.NONE.withActivity(ServerActivity.ofSessions("session 7", "", "")));
    for (int i = 0; i < 20; i++) {
      advanceWithRenewals(400);
      poll(SECOND_SERVER, busy);
      poll(replica("0-1-17"));
    }
    var command = new SiteEvent.OperatorActivate(SERVICE, Optional.empty(), "ann", "");
    assertContains(sendOperatorCommand(command).toLine(), "session 7");
    assertEquals(PoolState.Pending.NONE, poolServer(SECOND_SERVER).pending());
    assertEquals(ServerState.ACTIVE, poolServer(SECOND_SERVER).state());
  }

  /** The ACTIVE server accepted writes until its fence and is still sending them. */
  @Test
  void continuesFailbackDespitePollFromBeforeFence() {
    startPrimaryAfterSecondaryIsActive();
    for (int i = 0; i < 6 && poolServer(SECOND_SERVER).pending() == PoolState.Pending.NONE; i++) {
      commands.clear();
      pollBoth("0-1-17", replica("0-1-17"));
    }
    assertTrue(takeImmediatePolls().contains(FIRST_SERVER));
    poll(SECOND_SERVER, writable("0-1-18").noSource());
    nowNanos += MS;
    completePendingFences(true);
    poll(SECOND_SERVER, stopped("0-1-18").noSource());
    poll(replica("0-1-18"));
    assertEquals(FIRST_SERVER, takeFirst(SiteCommand.PreparePromotion.class).server());
  }

  /**
   * Sets up a service that never had an ACTIVE server, in which a process announced this server's
   * promotion and stopped.
   */
  private void recordUnconfirmedFirstPromotion(CommandOrigin origin, ServerAddress server) {
    leaseState = LeaseStoreState.EMPTY;
    claim(origin);
    var writer = Optional.of(server);
    apply(
        new LeaseCommand.SetInSyncSites(
            origin, SERVICE, 1, Set.of(origin.site()), RelayLogId.UNKNOWN, writer));
    release(origin);
    completeStartup();
  }

  /** Runs the polls for 10 s with all members reachable, and returns whether the site claimed. */
  private boolean claimsWith(Runnable polls) {
    for (int i = 0; i < 50; i++) {
      tick(200);
      receiveViewOfWitness();
      receiveViewOfB(false, ServerState.STANDBY, stopped());
      polls.run();
    }
    return takeClaim();
  }

  /** B's view may predate its server's writes. */
  @Test
  void doesNotClaimAfterPeersUnconfirmedFirstPromotion() {
    recordUnconfirmedFirstPromotion(nextOriginOfB(), REMOTE_SERVER);
    assertFalse(claimsWith(() -> poll(stopped())));
    assertBlocked(PromotionBlocker.Kind.NOT_IN_SYNC, true);
  }

  @Test
  void distrustsPositionPolledBeforeFirstPromotion() {
    start(FIRST_SERVER, SECOND_SERVER);
    recordUnconfirmedFirstPromotion(FORMER_A, FIRST_SERVER);
    poll(stopped());
    refusePolls(FIRST_SERVER, 4);
    assertFalse(claimsWith(() -> poll(SECOND_SERVER, stopped())));
    assertContains(
        blocker(PromotionBlocker.Kind.FIRST_ACTIVE).description(), "its GTID position is unknown");
  }

  @Test
  void takeoverPrefersPossiblyPromotedServerWhenDiverged() {
    start(FIRST_SERVER, SECOND_SERVER);
    recordUnconfirmedFirstPromotion(FORMER_A, SECOND_SERVER);
    Runnable polls =
        () -> {
          poll(stopped("0-1-11"));
          poll(SECOND_SERVER, stopped("0-1-10,0-2-12"));
        };
    assertFalse(claimsWith(polls));
    forceTakeover();
    commit();
    nowNanos += MS;
    polls.run();
    assertEquals(SECOND_SERVER, takeFirst(SiteCommand.PreparePromotion.class).server());
  }

  /** Polls the writable SECONDARY and the PRIMARY, and completes only the PRIMARY's fences. */
  private void pollBoth(String active, FactsBuilder primary) {
    tick(400);
    commit();
    poll(SECOND_SERVER, writable(active));
    for (FenceServer f : take(FenceServer.class)) {
      if (f.server().equals(FIRST_SERVER)) {
        complete(f);
      } else {
        commands.add(f);
      }
    }
    poll(primary);
  }
}
