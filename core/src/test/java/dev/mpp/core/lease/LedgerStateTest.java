package dev.mpp.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LedgerCommand.CancelSwitchover;
import dev.mpp.core.lease.LedgerCommand.Claim;
import dev.mpp.core.lease.LedgerCommand.ConfirmActive;
import dev.mpp.core.lease.LedgerCommand.Handover;
import dev.mpp.core.lease.LedgerCommand.Held;
import dev.mpp.core.lease.LedgerCommand.NoOp;
import dev.mpp.core.lease.LedgerCommand.OrderSite;
import dev.mpp.core.lease.LedgerCommand.Pause;
import dev.mpp.core.lease.LedgerCommand.Prefer;
import dev.mpp.core.lease.LedgerCommand.Release;
import dev.mpp.core.lease.LedgerCommand.Renew;
import dev.mpp.core.lease.LedgerCommand.SetInSyncSites;
import dev.mpp.core.lease.LedgerCommand.StartSwitchover;
import dev.mpp.core.lease.LedgerCommand.TakeOverInstance;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LedgerStateTest {
  private static final SiteId A = new SiteId("a");
  private static final SiteId B = new SiteId("b");
  private static final ServiceName S = new ServiceName("mysql.eraser.com");
  private static final ServiceName T = new ServiceName("other.eraser.com");
  private static final Origin FROM_A = new Origin(A, "a1", 1);
  private static final Origin FROM_A_RESTARTED = new Origin(A, "a2", 1);
  private static final Origin FROM_B = new Origin(B, "b1", 1);

  private LedgerState state = LedgerState.EMPTY;

  /** Unless a test empties the ledger, A has claimed the role. */
  LedgerStateTest() {
    accepted(new Claim(FROM_A, S, 0, 0), S);
  }

  @Test
  void theFirstClaimOpensEpochOne() {
    LeaseEntry g = state.entry(S);
    assertEquals(LeaseEntry.none(S).change().epoch(1).holder(A, "a1").renewal(1).build(), g);
    assertTrue(g.heldBy(A, "a1"));
  }

  @Test
  void aClaimAppliedTwiceChangesNothingTheSecondTime() {
    refused(new Claim(FROM_A, S, 0, 0), "changed meanwhile");
  }

  @Test
  void ofTwoClaimsThatSawTheSameTheFirstWins() {
    refused(new Claim(FROM_B, S, 0, 0), "changed meanwhile");
    assertTrue(state.entry(S).heldBy(A, "a1"));
  }

  @Test
  void aRestartKeepsTheRoleForTheNextProcessAlone() {
    Restart kept = new Restart(15_000_000_000L, 5, "ann", "upgrade");
    refused(new LedgerCommand.Follow(FROM_A_RESTARTED, S, 1), "not kept");
    accepted(new LedgerCommand.Extend(new Origin(A, "a1", 5), S, 1, Optional.of(kept)), S);
    assertEquals(15_000_000_000L, state.entry(S).grace());
    accepted(new Renew(new Origin(A, "a1", 6), List.of(new Held(S, 1))), S);
    assertEquals(15_000_000_000L, state.entry(S).grace(), "a renewal ends no restart");
    refused(
        new LedgerCommand.Extend(new Origin(A, "a1", 4), S, 1, Optional.empty()), "later restart");
    refused(new LedgerCommand.Follow(FROM_B, S, 1), "not kept");
    accepted(new LedgerCommand.Follow(FROM_A_RESTARTED, S, 1), S);
    assertTrue(state.entry(S).heldBy(A, "a2"));
    assertEquals(2, state.entry(S).epoch());
    refused(new LedgerCommand.Follow(new Origin(A, "a3", 1), S, 1), "not kept");
    accepted(new LedgerCommand.Extend(new Origin(A, "a2", 2), S, 2, Optional.empty()), S);
    assertEquals(0, state.entry(S).grace());
  }

  @Test
  void aRenewalMakesAClaimLate() {
    accepted(new LedgerCommand.SetInSyncSites(FROM_A, S, 1, Set.of(A, B)), S);
    accepted(new Renew(FROM_A, List.of(new Held(S, 1))), S);
    refused(new Claim(FROM_B, S, 1, 2), "renewal 3");
    accepted(new Claim(FROM_B, S, 1, 3), S);
    LeaseEntry g = state.entry(S);
    assertEquals(2, g.epoch());
    assertEquals(4, g.renewal());
    assertEquals(Set.of(A, B), g.inSync(), "a claim says nothing of who has what");
  }

  @Test
  void aClaimOfAnEpochThatNeverWasIsRefused() {
    state = LedgerState.EMPTY;
    refused(new Claim(FROM_A, S, 7, 0), "changed meanwhile");
    refused(new Claim(FROM_A, S, 0, 7), "changed meanwhile");
  }

  @Test
  void onlyTheHoldersIncarnationRenewsItsEpoch() {
    refused(new Renew(FROM_B, List.of(new Held(S, 1))), "b holds none");
    refused(new Renew(FROM_A_RESTARTED, List.of(new Held(S, 1))), "a holds none");
    refused(new Renew(FROM_A, List.of(new Held(S, 0))), "a holds none");
    refused(new Renew(FROM_A, List.of(new Held(S, 2))), "a holds none");
    refused(new Renew(FROM_A, List.of()), "a holds none");
    accepted(new Renew(FROM_A, List.of(new Held(S, 1))), S);
    assertEquals(2, state.entry(S).renewal());
    assertEquals(1, state.entry(S).epoch());
  }

  @Test
  void aRenewalOfSeveralRenewsWhatIsHeldAndNamesIt() {
    accepted(new Claim(FROM_B, T, 0, 0), T);
    LeaseEntry others = state.entry(T);
    accepted(new Renew(FROM_A, List.of(new Held(T, 1), new Held(S, 1))), S);
    assertEquals(2, state.entry(S).renewal());
    assertEquals(others, state.entry(T));
  }

  @Test
  void aLateRenewalDoesNotReviveALostLease() {
    accepted(new Claim(FROM_B, S, 1, 1), S);
    refused(new Renew(FROM_A, List.of(new Held(S, 1))), "a holds none");
    refused(new Renew(FROM_A, List.of(new Held(S, 2))), "a holds none");
  }

  private static LedgerCommand manage(Origin by, Management.Mode mode) {
    return new LedgerCommand.Manage(by, S, new Management(mode, "ann", "why"));
  }

  @Test
  void anObservedServiceIsNobodysUntilItIsManaged() {
    state = LedgerState.EMPTY;
    accepted(manage(FROM_B, Management.Mode.OBSERVED), S);
    refused(new Claim(FROM_A, S, 0, 0), "observed by ann: why");
    refused(manage(FROM_A, Management.Mode.OBSERVED), "already");
    refused(manage(FROM_A, Management.Mode.RELEASING), "no ACTIVE");
    Management atA = new Management(Management.Mode.OBSERVED, "ann", "why").at(Optional.of(A));
    accepted(new LedgerCommand.Manage(FROM_A, S, atA), S);
    accepted(manage(FROM_B, Management.Mode.MANAGED), S);
    accepted(new Claim(FROM_A, S, 2, 2), S);
  }

  @Test
  void aManagedServiceIsReleasedByWhoServedItAndStartsAnew() {
    refused(manage(FROM_B, Management.Mode.RELEASING), "changing hands");
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(new SetInSyncSites(FROM_A, S, 1, Set.of(A, B)), S);
    refused(manage(FROM_B, Management.Mode.OBSERVED), "mpp release");
    refused(new LedgerCommand.LetGo(FROM_A, S, 1, false), "not being released");
    accepted(manage(FROM_B, Management.Mode.RELEASING), S);
    refused(manage(FROM_B, Management.Mode.MANAGED), "being released");
    refused(new LedgerCommand.LetGo(FROM_B, S, 1, false), "b did not serve");
    refused(new Claim(FROM_B, S, 1, state.entry(S).renewal()), "being released");
    accepted(new LedgerCommand.LetGo(FROM_A, S, 1, false), S);
    LeaseEntry g = state.entry(S);
    assertEquals(2, g.epoch());
    assertEquals(Optional.empty(), g.holder().or(g::servedBy).or(g::openedBy));
    assertEquals(Set.of(), g.inSync());
    assertEquals(Optional.of(A), g.settings().management().orElseThrow().primary());
    refused(new Claim(FROM_A, S, 2, g.renewal()), "observed");
  }

  @Test
  void whoDiedWhileItReleasedTakesTheRoleBackAndGoesOn() {
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(manage(FROM_B, Management.Mode.RELEASING), S);
    accepted(new Claim(FROM_A_RESTARTED, S, 1, 1), S);
    refused(new LedgerCommand.LetGo(FROM_A, S, 1, false), "epoch 1");
    accepted(new LedgerCommand.LetGo(FROM_A_RESTARTED, S, 2, false), S);
  }

  @Test
  void anOperatorMayGiveUpOnTheSiteThatHasToRelease() {
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(manage(FROM_B, Management.Mode.RELEASING), S);
    accepted(new LedgerCommand.LetGo(FROM_B, S, 1, true), S);
    refused(new Renew(FROM_A, List.of(new Held(S, 1))), "a holds none");
  }

  @Test
  void aReleaseVacatesAtOnceAndTheNextClaimNeedsNoWaiting() {
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(new SetInSyncSites(FROM_A, S, 1, Set.of(A, B)), S);
    accepted(new Release(FROM_A, S, 1), S);
    LeaseEntry vacant = state.entry(S);
    assertEquals(
        LeaseEntry.none(S)
            .change()
            .epoch(1)
            .renewal(2)
            .servedBy(Optional.of(A))
            .inSync(Set.of(A, B))
            .stated(1)
            .build(),
        vacant);
    refused(new Release(FROM_A, S, 1), "does not hold");
    refused(new Renew(FROM_A, List.of(new Held(S, 1))), "a holds none");
    accepted(new Claim(FROM_B, S, vacant.epoch(), vacant.renewal()), S);
    assertEquals(2, state.entry(S).epoch());
    assertEquals(Optional.of(A), state.entry(S).servedBy());
  }

  /** From the statement on B may be writable and A acknowledge, though only A ever confirmed. */
  @Test
  void whoConfirmedLastMayBeOvertakenBeforeTheNextOneConfirms() {
    accepted(new SetInSyncSites(FROM_A, S, 1, Set.of(A)), S);
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(new SetInSyncSites(new Origin(A, "a1", 2), S, 1, Set.of(A, B)), S);
    assertEquals(Optional.of(A), state.entry(S).written(), "A itself says so");
    accepted(new Release(FROM_A, S, 1), S);
    LeaseEntry vacant = state.entry(S);
    accepted(new Claim(FROM_B, S, vacant.epoch(), vacant.renewal()), S);
    assertEquals(Optional.of(A), state.entry(S).written(), "nothing was opened yet");
    accepted(new SetInSyncSites(FROM_B, S, 2, Set.of(A, B)), S);
    assertEquals(Optional.of(B), state.entry(S).written());
    accepted(new Release(FROM_B, S, 2), S);
    assertEquals(Optional.of(B), state.entry(S).written(), "nobody confirmed since");
    assertEquals(Optional.of(A), state.entry(S).servedBy());
    accepted(new Claim(FROM_A, S, 2, state.entry(S).renewal()), S);
    accepted(new SetInSyncSites(FROM_A, S, 3, Set.of(A)), S);
    assertEquals(Optional.of(A), state.entry(S).written(), "A says that it alone has all");
  }

  @Test
  void onlyTheHoldersIncarnationReleasesItsEpoch() {
    refused(new Release(FROM_B, S, 1), "does not hold");
    refused(new Release(FROM_A_RESTARTED, S, 1), "does not hold");
    refused(new Release(FROM_A, S, 0), "does not hold");
    refused(new Release(FROM_A, T, 1), "does not hold");
    accepted(new Claim(FROM_B, S, 1, 1), S);
    refused(new Release(FROM_A, S, 1), "holder b");
  }

  @Test
  void servingIsConfirmedPerEpoch() {
    refused(new ConfirmActive(FROM_B, S, 1), "does not hold");
    refused(new ConfirmActive(FROM_A_RESTARTED, S, 1), "does not hold");
    refused(new ConfirmActive(FROM_A, S, 2), "does not hold");
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    assertTrue(state.entry(S).serving());
    accepted(new Claim(FROM_B, S, 1, 1), S);
    assertEquals(false, state.entry(S).serving());
    assertEquals(Optional.of(A), state.entry(S).servedBy());
    refused(new ConfirmActive(FROM_A, S, 1), "does not hold");
  }

  @Test
  void theListGoesBackOnlyToTheSiteThatServedLastAndOnlyBeforeTheHolderServes() {
    Optional<NodeAddress> writer = Optional.of(new NodeAddress("a", 3306));
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    accepted(new Claim(FROM_B, S, 1, 1), S);
    refused(new SetInSyncSites(FROM_B, S, 2, Set.of(A)), "must contain the holder");
    accepted(new SetInSyncSites(FROM_B, S, 2, Set.of(A), RelayLog.UNKNOWN, writer), S);
    assertTrue(state.entry(S).wroteLast(A) && !state.entry(S).wroteLast(B));
    accepted(new ConfirmActive(FROM_B, S, 2), S);
    refused(
        new SetInSyncSites(FROM_B, S, 2, Set.of(A), RelayLog.UNKNOWN, writer),
        "must contain the holder");
  }

  @Test
  void theInSyncSitesContainTheHolder() {
    refused(new SetInSyncSites(FROM_A, S, 1, Set.of(B)), "must contain the holder");
    refused(new SetInSyncSites(FROM_A, S, 1, Set.of()), "must contain the holder");
    refused(new SetInSyncSites(FROM_B, S, 1, Set.of(A, B)), "does not hold");
    refused(new SetInSyncSites(FROM_A_RESTARTED, S, 1, Set.of(A, B)), "does not hold");
    refused(new SetInSyncSites(FROM_A, S, 2, Set.of(A, B)), "does not hold");
    accepted(new SetInSyncSites(FROM_A, S, 1, Set.of(A, B)), S);
    assertEquals(Set.of(A, B), state.entry(S).inSync());
    accepted(new SetInSyncSites(new Origin(A, "a1", 3), S, 1, Set.of(A)), S);
    assertEquals(Set.of(A), state.entry(S).inSync());
    refused(new SetInSyncSites(new Origin(A, "a1", 2), S, 1, Set.of(A, B)), "a later statement");
  }

  private static SwitchoverEntry move(String id, SiteId target) {
    return new SwitchoverEntry(id, target, 1, "ann", "drill", Optional.empty());
  }

  private static final GtidSet POSITION = GtidSet.parse("0-1-100");

  @Test
  void aMoveEndsWithTheTargetsFirstConfirmation() {
    accepted(new StartSwitchover(FROM_B, S, 1, move("m1", B)), S);
    refused(new Handover(FROM_A, S, 1, "m2", POSITION), "no such switchover");
    refused(new Handover(FROM_B, S, 1, "m1", POSITION), "does not hold");
    accepted(new Handover(FROM_A, S, 1, "m1", POSITION), S);
    LeaseEntry vacant = state.entry(S);
    assertEquals(Optional.empty(), vacant.holder());
    assertEquals(Optional.of(POSITION), vacant.switchover().orElseThrow().position());
    refused(new CancelSwitchover(FROM_A, S, "m1", "late"), "handed over");
    accepted(new Claim(FROM_B, S, 1, vacant.renewal()), S);
    assertEquals(Optional.of(POSITION), state.entry(S).switchover().orElseThrow().position());
    accepted(new ConfirmActive(FROM_B, S, 2), S);
    assertEquals(Optional.empty(), state.entry(S).switchover());
    assertEquals(
        Optional.of(new SwitchoverEntry.Outcome("m1", B, true, "")),
        state.entry(S).settings().lastSwitchover());
  }

  @Test
  void aHandoverFromBeforeTheHolderOpenedItsServerAgainIsTooLate() {
    Origin early = new Origin(A, "a1", 5);
    accepted(new StartSwitchover(FROM_B, S, 1, move("m1", B)), S);
    accepted(new CancelSwitchover(FROM_B, S, "m1", "the target is silent"), S);
    assertEquals(
        Optional.of(new SwitchoverEntry.Outcome("m1", B, false, "the target is silent")),
        state.entry(S).settings().lastSwitchover());
    accepted(new SetInSyncSites(new Origin(A, "a1", 6), S, 1, Set.of(A)), S);
    accepted(new StartSwitchover(FROM_B, S, 1, move("m1", B)), S);
    refused(new Handover(early, S, 1, "m1", POSITION), "writable again");
    accepted(new Handover(new Origin(A, "a1", 7), S, 1, "m1", POSITION), S);
  }

  @Test
  void aPreferenceMovesNothing() {
    accepted(new Prefer(FROM_B, S, Optional.of(B), "ann", "new racks"), S);
    refused(new Prefer(FROM_B, S, Optional.of(B), "ann", ""), "already");
    assertTrue(state.entry(S).heldBy(A, "a1"));
    accepted(new Prefer(FROM_B, S, Optional.empty(), "ann", ""), S);
    refused(new Prefer(FROM_B, S, Optional.empty(), "ann", ""), "no preferred site");
  }

  @Test
  void aMoveThatAnotherClaimOvertakesIsOver() {
    accepted(new StartSwitchover(FROM_A, S, 1, move("m1", B)), S);
    accepted(new Handover(FROM_A, S, 1, "m1", POSITION), S);
    accepted(new Claim(FROM_A, S, 1, state.entry(S).renewal()), S);
    assertEquals(Optional.empty(), state.entry(S).switchover());
    accepted(new StartSwitchover(FROM_A, S, 2, move("m2", B)), S);
    accepted(new Claim(FROM_B, S, 2, state.entry(S).renewal()), S);
    assertEquals(Optional.empty(), state.entry(S).switchover(), "a failover, not the move");
  }

  @Test
  void aMoveIsRefusedWithItsReason() {
    state = LedgerState.EMPTY;
    refused(new StartSwitchover(FROM_A, S, 0, move("m1", B)), "nobody holds");
    accepted(new Claim(FROM_A, S, 0, 0), S);
    refused(new StartSwitchover(FROM_A, S, 1, move("m1", A)), "a holds mysql.eraser.com already");
    refused(new StartSwitchover(FROM_A, S, 0, move("m1", B)), "in epoch 1 now");
    accepted(new StartSwitchover(FROM_A, S, 1, move("m1", B)), S);
    refused(new StartSwitchover(FROM_A, S, 1, move("m2", B)), "is moving to b already");
    refused(new CancelSwitchover(FROM_B, S, "m2", ""), "no such switchover");
    accepted(new CancelSwitchover(FROM_B, S, "m1", "changed my mind"), S);
    accepted(new OrderSite(FROM_A, B, Optional.of(MAINTENANCE), "ann", "racks"));
    refused(new StartSwitchover(FROM_A, S, 1, move("m3", B)), "b is in maintenance, by ann: racks");
    accepted(new OrderSite(FROM_B, B, Optional.empty(), "ann", ""));
    accepted(new Pause(FROM_A, S, true, "bob", "firmware"), S);
    refused(new StartSwitchover(FROM_A, S, 1, move("m4", B)), "paused by bob");
  }

  @Test
  void aPauseEndsAMoveThatIsNotHandedOver() {
    accepted(new StartSwitchover(FROM_A, S, 1, move("m1", B)), S);
    accepted(new Pause(FROM_A, S, true, "bob", "firmware"), S);
    assertEquals(Optional.empty(), state.entry(S).switchover());
  }

  private static final SiteOrder MAINTENANCE =
      new SiteOrder(SiteOrder.Mode.MAINTENANCE, "ann", "racks");

  @Test
  void aSiteWithAnOrderClaimsNothing() {
    state = LedgerState.EMPTY;
    accepted(new OrderSite(FROM_B, A, Optional.of(MAINTENANCE), "ann", "racks"));
    refused(new Claim(FROM_A, S, 0, 0), "a is in maintenance, by ann: racks");
    refused(new OrderSite(FROM_B, A, Optional.of(MAINTENANCE), "bob", ""), "a is in maintenance");
    accepted(new Claim(FROM_B, S, 0, 0), S);
    accepted(new OrderSite(FROM_B, A, Optional.empty(), "ann", "done"));
    refused(new OrderSite(FROM_B, A, Optional.empty(), "ann", "done"), "a has no order");
    accepted(new Claim(FROM_A, S, 1, 1), S);
  }

  @Test
  void aTwinAdoptsWithinItsSiteOnly() {
    accepted(new ConfirmActive(FROM_A, S, 1), S);
    refused(new TakeOverInstance(FROM_A_RESTARTED, 1), "expected term 1");
    accepted(new TakeOverInstance(FROM_B, 0));
    assertEquals(A, state.entry(S).holder().orElseThrow());
    accepted(new TakeOverInstance(FROM_A_RESTARTED, 0), S);
    assertEquals(new Acting("a2", 1), state.acting(A));
    LeaseEntry g = state.entry(S);
    assertTrue(g.heldBy(A, "a2") && g.epoch() == 2 && g.serving());
    refused(new Renew(FROM_A, List.of(new Held(S, 1))), "a holds none");
    refused(new Renew(FROM_A, List.of(new Held(S, 2))), "a holds none");
    refused(new Release(FROM_A, S, 2), "does not hold");
    refused(new SetInSyncSites(FROM_A, S, 2, Set.of(A)), "does not hold");
    refused(new Claim(FROM_A, T, 0, 0), "another instance of a acts");
    refused(new TakeOverInstance(FROM_A_RESTARTED, 1), "acts in term 1");
    refused(new TakeOverInstance(FROM_A, 0), "expected term 0");
    accepted(new Renew(FROM_A_RESTARTED, List.of(new Held(S, 2))), S);
    accepted(new Claim(FROM_A_RESTARTED, T, 0, 0), T);
    accepted(new TakeOverInstance(FROM_A, 1), S, T);
    assertTrue(state.entry(T).heldBy(A, "a1") && state.entry(S).epoch() == 3);
  }

  @Test
  void aBeatChangesNothing() {
    LedgerState before = state;
    accepted(new NoOp(FROM_B));
    assertSame(before, state);
  }

  private void accepted(LedgerCommand command, ServiceName... services) {
    LedgerState.Applied applied = state.apply(command);
    assertEquals(new LedgerOutcome.Accepted(List.of(services)), applied.outcome());
    state = applied.state();
  }

  private void refused(LedgerCommand command, String reason) {
    LedgerState.Applied applied = state.apply(command);
    String actual = assertInstanceOf(LedgerOutcome.Refused.class, applied.outcome()).reason();
    assertTrue(actual.contains(reason), actual);
    assertSame(state, applied.state());
  }

  /** It was confirmed before its neighbour was opened, and that comes to the ledger afterwards. */
  @Test
  void aLateConfirmationNamesNoFormerWriter() {
    NodeAddress first = NodeAddress.parse("10.0.0.1:3306");
    NodeAddress second = NodeAddress.parse("10.0.0.2:3306");
    accepted(
        new SetInSyncSites(
            new Origin(A, "a1", 9), S, 1, Set.of(A), RelayLog.UNKNOWN, Optional.of(second)),
        S);
    accepted(new LedgerCommand.ConfirmActive(new Origin(A, "a1", 5), S, 1, Optional.of(first)), S);
    assertEquals(Optional.of(second), state.entry(S).writer());
  }
}
