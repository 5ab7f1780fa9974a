package dev.mpp.core.service.switchover;

import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.LocalPoolFixture;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.RoleRule;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the preparation of a server whose supervisor is about to stop it. */
final class PlannedStopTest extends ControllerFixture {
  private static final SiteEvent STOP =
      new SiteEvent.OperatorPrepareStop(SERVICE, FIRST_SERVER, "systemd", "reboot");

  private void startWithSuccessor(FactsBuilder active) {
    becomeActive();
    var origin = new CommandOrigin(A, "a1", leaseEntry().inSyncSequence() + 1);
    apply(new LeaseCommand.SetInSyncSites(origin, SERVICE, 1, Set.of(A, B)));
    receiveViewOfB("0-1-10");
    receiveViewOfWitness();
    pollAfter(1, active);
  }

  private void requestStop() {
    assertInstanceOf(OperatorResult.Started.class, sendOperatorCommand(STOP));
    tick(1);
  }

  private boolean mayStop() {
    return sendOperatorCommand(new SiteEvent.DryRun(STOP)) instanceof OperatorResult.Done;
  }

  private static FactsBuilder with(FactsBuilder facts, ServerActivity activity) {
    return facts.with(Vitals.NONE.withActivity(activity));
  }

  private void pollWithoutPromotion(int seconds) {
    for (int i = 0; i < 2 * seconds; i++) {
      advanceWithRenewals(500);
      pollAfter(1, stopped("0-1-12"));
      commit();
      assertNo(SiteCommand.PreparePromotion.class, "the server has not stopped yet");
    }
  }

  @Test
  void handsOverDespiteRunningDdlAndPreparedXa() {
    startWithSuccessor(with(writable(), ServerActivity.ofSessions("", "ALTER TABLE", "")));
    requestStop();
    commit();
    assertEquals(SwitchoverPhase.FENCE, view().phase());
    completePendingFences(true);
    pollAfter(1, with(stopped("0-1-12"), ServerActivity.NONE.withXa("'x'", false)));
    assertFalse(mayStop(), "the target may still need the binary log");
    receiveViewOfB("0-1-12");
    apply(takeProposals(LeaseCommand.Handover.class).getFirst());
    assertReplicationNotStarted("its ACKs would soon be missing");
    assertFalse(mayStop());
    claim(nextOriginOfB());
    apply(
        new LeaseCommand.ConfirmActive(
            nextOriginOfB(), SERVICE, leaseEntry().epoch(), Optional.of(REMOTE_SERVER)));
    assertTrue(mayStop());
  }

  @Test
  void withoutSuccessorFencesAndPromotesAgainOnlyAfterRestart() {
    becomeActive();
    requestStop();
    assertFalse(mayStop(), "the fence is not verified");
    completePendingFences(true);
    assertTrue(mayStop());
    pollWithoutPromotion(10);

    refusePolls(FIRST_SERVER, 1);
    for (int i = 0; i < 10 && take(SiteCommand.PreparePromotion.class).isEmpty(); i++) {
      assertTrue(i < 9, this::journalReasons);
      pollAfter(500, stopped("0-1-12"));
      commit();
    }
  }

  @Test
  void endsWithRestartThatFailsNoPoll() {
    becomeActive();
    requestStop();
    completePendingFences(true);
    pollAfter(1, stopped("0-1-12").bootedAt(100));

    for (int i = 0; i < 10 && take(SiteCommand.PreparePromotion.class).isEmpty(); i++) {
      assertTrue(i < 9, this::journalReasons);
      pollAfter(500, stopped("0-1-12").bootedAt(200));
      commit();
    }
  }

  @Test
  void duringPauseOnlyFences() {
    startWithSuccessor(writable());
    sendOperatorCommand(new SiteEvent.OperatorPause(SERVICE, true, "ann", "work"));
    commit();
    requestStop();
    assertFalse(hasProposal(LeaseCommand.StartSwitchover.class));
    completePendingFences(true);
    assertTrue(mayStop());
    pollWithoutPromotion(5);
  }

  @Test
  void doesNotPromoteAgainAfterRollback() {
    startWithSuccessor(writable());
    requestStop();
    commit();
    completePendingFences(true);
    pollWithoutPromotion(8);
    assertFalse(leaseEntry().settings().lastSwitchover().orElseThrow().succeeded());
    assertTrue(mayStop());
  }

  @Test
  void fencesAfterTwentySecondsWithoutSwitchover() {
    FactsBuilder busy = with(writable(), ServerActivity.ofSessions("session 7", "", ""));
    startWithSuccessor(busy);
    requestStop();
    for (int second = 1; second <= 20; second++) {
      assertEquals(ServerState.ACTIVE, state());
      assertFalse(mayStop());
      advanceWithRenewals(1_000);
      receiveViewOfB("0-1-10");
      pollAfter(1, busy);
    }
    completePendingFences(true);
    assertTrue(state() != ServerState.ACTIVE, this::journalReasons);
  }

  @Test
  void prefersLocalReplicaAndDoesNotFailBackBeforeTheStop() {
    var pool = new LocalPoolFixture(7, 2, new RoleRule.Failover(Failback.AUTO));
    pool.unreliable = false;
    pool.peerClaims = false;
    pool.run(12_000);
    assertTrue(pool.server(FIRST_SERVER).isWritable(), pool::trace);
    pool.dispatch(STOP);
    pool.run(5_000);
    for (int second = 0; second < 30; second++) {
      assertTrue(pool.server(SECOND_SERVER).isWritable(), pool::trace);
      pool.run(1_000);
    }
    pool.assertSafe("a planned stop");
  }
}
