package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.FollowSource;
import dev.mpp.core.event.SiteCommand.Prepare;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Acknowledge;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server beside a lost ACTIVE is opened only with everything that clients were told is saved. */
final class SiblingTest extends HandPlay {
  private static final RelayLog LISTED = RelayLog.parse("1700000000/5/6").of(OTHER);

  /** The second server had 0-1-10 by then, and clients were told that 0-1-12 is saved. */
  SiblingTest() {
    begin(false);
  }

  private void begin(boolean managed) {
    start(
        draft -> {
          draft.rpoZero = true;
          draft.managed = managed;
        },
        NODE,
        SECOND);
    becomeActive();
    repeat(2, () -> poll(SECOND, replica().from(NODE)));
    poll(writable("0-1-12"));
  }

  private void dies() {
    for (int i = 0; i < 5; i++) {
      silent(NODE, 1);
      now += MS;
    }
    fenced(true);
  }

  private List<NodeAddress> opened(String executed) {
    now += 10 * MS;
    poll(SECOND, stopped(executed));
    tick();
    return take(Prepare.class).stream().map(Prepare::node).toList();
  }

  private void acknowledgerHas(String received) {
    acknowledgerIs(stopped(received));
  }

  /** The server of B that acknowledges, polled after B had heard the newest view of A. */
  private void acknowledgerIs(Facts facts) {
    SiteView newest = controller.view(now, Map.of());
    SiteView.Name after = new SiteView.Name(newest.incarnation(), newest.sequence());
    viewOfB(true, State.STANDBY, facts.with(LISTED), OTHER, after);
  }

  @Test
  void nobodyElseKnowsWhatClientsWereTold() {
    dies();
    assertContains(whyNobodyIsOpened(), "only " + NODE + " has the last writes for certain");
    assertTrue(releases(), "another site may have more");
  }

  private String whyNobodyIsOpened() {
    for (int i = 0; i <= 300; i++) {
      assertEquals(List.of(), opened("0-1-10"));
      fenced(true);
    }
    return view().guards().toString();
  }

  /** The ledger lists the server of B, and commits wait for it. */
  private void listed() {
    acknowledgerHas("0-1-12");
    poll(writable("0-1-12").waitingFor(1));
    Origin a = new Origin(A, "a1", 100_000);
    apply(new LedgerCommand.SetInSyncSites(a, S, entry().epoch(), Set.of(A, B), LISTED));
  }

  @Test
  void whoAcknowledgedKnowsIt() {
    listed();
    dies();
    assertEquals(List.of(), opened("0-1-12"), "it may have received more since that poll");
    acknowledgerHas("0-1-13");
    assertEquals(List.of(), opened("0-1-12"));
    assertEquals(List.of(SECOND), opened("0-1-13"));
  }

  @Test
  void whatItLacksIsFetchedOnlyFromABinaryLogThatHasEveryRow() {
    ledger = Sites.servedLastBy(S, A);
    begin(true);
    listed();
    dies();
    acknowledgerIs(stopped("0-1-13").unlogged("binlog_do_db=a"));
    assertEquals(List.of(), opened("0-1-12"));
    assertNo(FollowSource.class);
    acknowledgerHas("0-1-13");
    assertEquals(List.of(), opened("0-1-12"));
    assertEquals(OTHER, first(FollowSource.class).source());
  }

  /** MySQL numbers it, and neither of the two has the other one's. */
  @Test
  void aFlushIsNoConfirmedWriteAndKeepsNobodyFromFetching() {
    String written = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-";
    String here = "8a94f357-aab4-11df-86ab-c80aa9429562:1";
    String there = "9b94f357-aab4-11df-86ab-c80aa9429562:1";
    ledger = Sites.servedLastBy(S, A);
    begin(true);
    listed();
    poll(writable(written + 12).waitingFor(1));
    dies();
    acknowledgerIs(stopped(written + "13," + there).harmless(there));
    poll(SECOND, stopped(written + "12," + here).harmless(here));
    assertEquals(List.of(), opened(written + "12," + here));
    assertEquals(OTHER, first(FollowSource.class).source());
  }

  @Test
  void whoAcknowledgedAndWasRestartedDoesNot() {
    listed();
    dies();
    assertContains(whyNobodyIsOpened(), "the last writes, has not answered since");
    Facts restarted = stopped("0-1-12").with(RelayLog.parse("1700000009/5/6").of(OTHER));
    viewOfB(true, State.STANDBY, restarted, OTHER, SiteView.Name.NONE);
    assertEquals(List.of(), opened("0-1-12"));
    assertContains(view().guards().toString(), "the last writes, has begun a new relay log since");
  }

  /** Commits were confirmed without it, and the proposal that says so was lost. */
  @Test
  void whoIsListedWronglyDoesNot() {
    listed();
    poll(writable("0-1-20"));
    commands.clear();
    dies();
    acknowledgerHas("0-1-12");
    assertInSync(A, B);
    assertEquals(List.of(), opened("0-1-12"));
  }

  @Test
  void anOperatorDoesNotGiveUpWhatWaitsInANeighboursRelayLog() {
    start(draft -> draft.rpoZero = true, NODE, SECOND);
    serves(b(), B);
    release(b());
    caughtUp();
    Facts stuck = stopped("0-1-10").received("0-1-12").error("Can't find record");
    for (int i = 0; i < 150; i++) {
      at(20_000L + 100 * i);
      fenced(true);
      commit();
      poll(NODE, stopped("0-1-10"));
      poll(SECOND, stuck.leavingOut("error 1032"));
      if (i == 50) {
        takeover();
      }
    }
    assertFalse(take(Prepare.class).stream().anyMatch(p -> p.node().equals(NODE)));
    assertContains(told(), "which " + SECOND + " has received and not applied");
  }

  /** Its site has one server less after a restart of MPP, and nobody who knows the last writes. */
  @Test
  void whoWroteLastWasTakenOutOfTheConfiguration() {
    assertEquals(Optional.of(NODE), entry().writer());
    start(SECOND);
    event(new SiteEvent.LedgerRestored(ledger));
    for (int second = 1; second < 60; second++) {
      at(second * 1000L);
      fenced(true);
      commit();
      poll(SECOND, stopped());
      assertNo(Prepare.class);
    }
    assertContains(
        view().guards().toString(), NODE + ", which took the last writes, is not in mpp.yml");

    takeover();
    for (int i = 0; i < 5; i++) {
      at(61_000L + 100 * i);
      commit();
      poll(SECOND, stopped());
    }
    assertEquals(1, take(Prepare.class).size());
  }

  /** For so many tenths of a second the servers show this, and are fenced when MPP says so. */
  private void show(int tenths, Facts first, Facts second) {
    for (int i = 0; i < tenths; i++) {
      renewed(100);
      fenced(true);
      poll(first);
      poll(SECOND, second);
    }
  }

  /** With B listed, too, this site does not claim by itself. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatOnlyAServerHasThatMustNotBeOpenedIsFetched(boolean forced) {
    LeaseEntry.Change last = entry().change().vacant().inSync(forced ? Set.of(A, B) : Set.of(A));
    ledger = LedgerState.EMPTY.with(List.of(last.build()));
    start(draft -> draft.rpoZero = draft.managed = true, NODE, SECOND);
    caughtUp();
    hold(NODE, State.FAILED_ONLINE);
    show(40, stopped("0-1-12"), stopped());
    if (forced) {
      assertContains(takeover(), "a claims");
      show(10, stopped("0-1-12"), stopped());
    }
    assertNo(Prepare.class);
    assertEquals(NODE, first(FollowSource.class).source());
  }

  /** The first server takes writes and dies before the ledger knows that it was opened. */
  @Test
  void anOperatorDoesNotGiveUpWhatWasConfirmedAfterTheOrder() {
    start(draft -> draft.rpoZero = true, NODE, SECOND);
    serves(b(), B);
    release(b());
    caughtUp();
    show(40, stopped(), stopped());
    takeover();
    show(10, stopped(), stopped());
    done(opening());
    proposed(LedgerCommand.ConfirmActive.class); // it is lost
    carryOut(StartReplication.class);
    dies();
    assertEquals(List.of(), opened("0-1-10"));
    assertContains(told(), "the order is over: " + NODE + " may have taken writes since");
  }

  private void bCallsTheSecond(SiteView.Name after, Facts second) {
    callOfB = Optional.of(new SiteView.Call(SECOND, true, after, 0));
    viewOfB(false, State.ACTIVE, writable("0-1-12"));
    poll(SECOND, second);
  }

  /** Its fence hangs on its disk: with an acknowledger it would confirm writes beside B's. */
  @Test
  void aCallOfTheNewActiveIsNotObeyedTowardsTheFormerOne() {
    ledger = Sites.servedLastBy(S, A);
    begin(true);
    commands.clear();
    serves(b(), B);
    SiteView newest = controller.view(now, Map.of());
    var after = new SiteView.Name(newest.incarnation(), newest.sequence());
    bCallsTheSecond(after, replica().from(NODE));
    assertEquals(State.ACTIVE, state());
    assertNo(StartReplication.class);
  }

  /** It was restarted with the variable on in its file, and the call is too old to be obeyed. */
  @Test
  void whoWasCalledBeforeDoesNotBeginToAcknowledgeOnEveryConnection() {
    start(draft -> draft.rpoZero = true, NODE, SECOND);
    serves(b(), B);
    caughtUp();
    bCallsTheSecond(SiteView.Name.NONE, stopped().acknowledging());
    assertEquals(Acknowledge.NEVER, first(StartReplication.class).acknowledges());
  }
}
