package dev.mpp.core.service.promotion;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ServerState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the ACTIVE role stays at a site whose replacement server is only temporarily busy. */
final class InSiteFailoverTest extends ControllerFixture {
  InSiteFailoverTest() {
    // No replica is in sync, so rpo: zero would permit no failover.
    start(ControllerFixture::asynchronous, FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    advanceWithRenewals(3_000);
  }

  @Test
  void fencesActiveServerThatRejectsApplicationWrites() {
    repeat(2, () -> poll(writable()));
    poll(writable().writableByAdministratorsOnly());
    assertEquals(
        "the ACTIVE server was found read-only", takeLast(SiteCommand.FenceServer.class).reason());
  }

  /** The promotion's result overtook the poll results on the way to a busy event loop. */
  @Test
  void ignoresReadOnlyPollsFromBeforePromotion() {
    long before = nowNanos - 3_001 * MS;
    repeat(
        2,
        () ->
            dispatch(
                new SiteEvent.PollSucceeded(SERVICE, FIRST_SERVER, stopped().build(), before, 0)));
    assertNo(SiteCommand.FenceServer.class);
    pollAfter(1, stopped());
    assertEquals(
        "the ACTIVE server was found read-only", takeLast(SiteCommand.FenceServer.class).reason());
  }

  @Test
  void ignoresWritablePollFromBeforeFence() {
    timeOutPolls(FIRST_SERVER, 4);
    long before = nowNanos;
    nowNanos += MS;
    completePendingFences(true);
    dispatch(new SiteEvent.PollSucceeded(SERVICE, FIRST_SERVER, writable().build(), before, 0));
    assertEquals(List.of(), journal("safety-check"));
  }

  /**
   * Makes the ACTIVE server read-only and unreachable, and returns the second server's pending
   * replication command.
   */
  private StartReplication loseActiveWhileReplicaIsBusy() {
    poll(writable());
    repeat(2, () -> poll(SECOND_SERVER, stopped().from(FIRST_SERVER)));
    assertEquals(ServerState.STANDBY, poolServer(SECOND_SERVER).state());
    StartReplication start = takeLast(StartReplication.class);
    assertEquals(SECOND_SERVER, start.server());
    poll(stopped());
    timeOutPolls(FIRST_SERVER, 1);
    completePendingFences(true);
    assertTrue(controller.pool(SERVICE).active().isEmpty());
    return start;
  }

  @Test
  void keepsLeaseWhileReplicaStartsReplication() {
    StartReplication start = loseActiveWhileReplicaIsBusy();
    advanceWithRenewals(1_000);
    assertTrue(leaseEntry().isHeldBy(A, "a1"), "it stays: " + lastDecision());

    complete(start);
    nowNanos += MS;
    poll(SECOND_SERVER, replica());
    tick();
    assertEquals(SECOND_SERVER, takeLast(SiteCommand.PreparePromotion.class).server());
    assertTrue(leaseEntry().isHeldBy(A, "a1"));
  }

  @Test
  void reportsFormerActiveBackOnlyAfterNewPoll() {
    complete(loseActiveWhileReplicaIsBusy());
    nowNanos += MS;
    poll(SECOND_SERVER, replica());
    complete(preparePromotion());
    commit();
    poll(SECOND_SERVER, writable());
    assertFalse(journalReasons().contains("is back"), this::journalReasons);
    poll(stopped());
    assertTrue(journalReasons().contains("is back"), this::journalReasons);
  }

  @Test
  void releasesLeaseWhenBusyReplicaNeverResponds() {
    loseActiveWhileReplicaIsBusy();
    advanceWithRenewals(4_500);
    assertTrue(leaseEntry().holder().isEmpty(), "given up: " + lastDecision());
  }

  private void pollBothAndAdvance(FactsBuilder active, FactsBuilder second) {
    poll(active);
    poll(SECOND_SERVER, second);
    advanceWithRenewals(500);
  }

  /** The source has not rejected the replica: both threads run, but no transactions arrive. */
  @Test
  void keepsReplicaStoppedWhileItHasErrantTransactions() {
    String errant = "0-1-10,0-7-3";
    repeat(40, () -> pollBothAndAdvance(writable(), replica(errant).from(FIRST_SERVER)));
    assertEquals(ServerState.FAILED_ONLINE, poolServer(SECOND_SERVER).state());
    SiteCommand.StopReplication stop = takeFirst(SiteCommand.StopReplication.class);
    assertEquals(SECOND_SERVER, stop.server());
    complete(stop);
    take(StartReplication.class);

    repeat(20, () -> pollBothAndAdvance(writable("0-1-99"), stopped(errant).from(FIRST_SERVER)));
    assertReplicationNotStarted("nothing is merged");
    pollBothAndAdvance(writable("0-1-99,0-7-3"), stopped(errant).from(FIRST_SERVER));
    assertEquals(SECOND_SERVER, takeFirst(StartReplication.class).server());
  }
}
