package dev.mpp.core.service;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceNode;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.LedgerRestored;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.plan.Facts;
import dev.mpp.core.plan.HandPlay;
import dev.mpp.core.pool.PoolState;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** After a power loss: what never answered has not failed, and nobody waits for a hold-down. */
final class ColdStartTest extends HandPlay {
  private void timesOut(int polls) {
    for (int i = 0; i < polls; i++) {
      now += 250 * MS;
      event(
          new SiteEvent.NodeUnreachable(
              S, NODE, PollTrouble.NO_ANSWER, PollTrouble.NO_ANSWER.text(""), 0));
    }
  }

  private String nodes() {
    return controller.pool(S).nodes().toString();
  }

  @Test
  void pollsThatTimeOutBeforeTheFirstAnswerFailNothing() {
    event(new LedgerRestored(ledger));
    timesOut(160); // 40 s: InnoDB recovers
    assertEquals(State.UNKNOWN, state());
    assertEquals(Status.FAIL, node(NODE).status(), "and yet it is shown as what it is");
    assertContains(node(NODE).message(), "no answer in time");
    fenced(true);
    poll(stopped());
    assertEquals(State.STANDBY, state(), "its first answer counts");
  }

  @Test
  void theServerThatWasActiveLastNeedsNoHoldDownWhileNobodyIs() {
    becomeActive();
    timesOut(4);
    assertEquals(State.FAILED_OFFLINE, state());
    for (int i = 0; i < 50 && entry().holder().isPresent(); i++) {
      now += 100 * MS;
      fenced(true);
      tick();
      commit();
    }
    assertTrue(entry().holder().isEmpty(), "given up");

    now += 1000 * MS;
    fenced(true);
    poll(stopped());
    assertEquals(State.UNKNOWN, state(), "judged anew at once");
    poll(stopped());
    assertEquals(State.STANDBY, state());
  }

  @Test
  void oneThatMayLackSomethingWaits() {
    standby(replica());
    serves(b());
    timesOut(4);
    assertEquals(State.FAILED_OFFLINE, state());
    tick(7000); // the other site is not heard of any more
    commit();
    poll(stopped());
    repeat(3, () -> pollAfter(1000, stopped()));
    assertTrue(state().failed(), this::nodes);
    pollAfter(3000, stopped());
    assertFalse(state().failed(), this::nodes);
  }

  /** On a busy machine the preferred site may be ready some seconds later than the other one. */
  @Test
  void theFirstActiveSiteOfAllIsThePreferredOneThoughItStartsLater() {
    long best = firstClaim(A);
    long other = firstClaim(B);
    assertTrue(other - best >= 3000 * MS && other - best < 4000 * MS, best + ", " + other);
  }

  /** MySQL's two flags go one after the other. */
  @Test
  void aPollInTheMiddleOfTheFirstOpeningClosesNothing() {
    firstClaim(A);
    commit();
    pollAfter(1, stopped());
    var open = opening();
    poll(writable().forAdministrators());
    done(open);
    tick();
    commit();
    assertNo(SiteCommand.SetReadOnly.class);
    assertEquals(State.ACTIVE, state());
    assertTrue(entry().serving());
  }

  /** When A asks for the first epoch of all; B is heard and not ready. */
  private long firstClaim(SiteId preferred) {
    start(NODE);
    ledger = LedgerState.EMPTY;
    event(new LedgerRestored(ledger));
    commit();
    apply(new LedgerCommand.Prefer(b(), S, Optional.of(preferred), "test", "test"));
    fenced(true);
    while (!proposes(LedgerCommand.Claim.class)) {
      now += 200 * MS;
      assertTrue(now < 20_000 * MS, this::sentence);
      viewOfWitness();
      viewOfB(false, State.STANDBY, replica().acknowledging());
      poll(stopped());
      tick();
    }
    return now;
  }

  private void thePrimaryComesBackLate() {
    start(HandPlay::managed, NODE, SECOND);
    event(new LedgerRestored(ledger));
    commit();
    timesOut(4);
    fenced(true);
    repeat(2, () -> poll(SECOND, stopped()));
    commit();
    for (int i = 0; i < 60 && controller.pool(S).active().isEmpty(); i++) {
      renewed(100);
      poll(SECOND, stopped());
      carryOut(SiteCommand.Prepare.class);
      carryOut(SiteCommand.MakeWritable.class);
    }
    assertEquals(State.ACTIVE, node(SECOND).state(), "the other one is not waited for");

    for (int i = 11; i < 17; i++) {
      bothHave("0-1-" + i, replica()); // it receives nothing yet
    }
    assertEquals(State.ACTIVE, node(SECOND).state());
    assertFalse(state().failed(), this::nodes);
  }

  @Test
  void aServerThatComesBackLateGetsTheRoleAfterItHasFollowed() {
    thePrimaryComesBackLate();
    for (int i = 17; i < 23; i++) {
      bothHave("0-1-" + i, replica("0-1-" + i));
    }
    assertTrue(
        take(FenceNode.class).stream().anyMatch(f -> f.node().equals(SECOND)),
        "now it hands the role back: " + nodes());
  }

  @Test
  void butNotWhenItLeftRowsOut() {
    thePrimaryComesBackLate();
    repeat(20, () -> bothHave("0-1-17", replica("0-1-17").leavingOut("a filter")));
    assertNo(FenceNode.class);
  }

  @Test
  void norDuringALargeWrite() {
    thePrimaryComesBackLate();
    Facts busy = writable("0-1-17").with(ServerFacts.Vitals.NONE.largeWrite("session 7"));
    for (int i = 0; i < 20; i++) {
      renewed(400);
      poll(SECOND, busy);
      poll(replica("0-1-17"));
    }
    var order = new SiteEvent.OperatorActivate(S, Optional.empty(), "ann", "");
    assertContains(order(order).line(), "session 7");
    assertEquals(PoolState.Pending.NONE, node(SECOND).pending());
    assertEquals(State.ACTIVE, node(SECOND).state());
  }

  /** The ACTIVE server wrote until it was closed, and still sends. */
  @Test
  void theWayBackIsNotGivenUpForAPollFromBeforeTheFence() {
    thePrimaryComesBackLate();
    for (int i = 0; i < 6 && node(SECOND).pending() == PoolState.Pending.NONE; i++) {
      commands.clear();
      bothHave("0-1-17", replica("0-1-17"));
    }
    assertTrue(polledAtOnce().contains(NODE));
    poll(SECOND, writable("0-1-18").noSource());
    now += MS;
    fenced(true);
    poll(SECOND, stopped("0-1-18").noSource());
    poll(replica("0-1-18"));
    assertEquals(NODE, first(SiteCommand.Prepare.class).node());
  }

  /** Nobody was ever ACTIVE; a process stated that it opens this server, and got no further. */
  private void mayHaveOpened(Origin by, NodeAddress server) {
    ledger = LedgerState.EMPTY;
    claim(by);
    var writer = Optional.of(server);
    apply(new LedgerCommand.SetInSyncSites(by, S, 1, Set.of(by.site()), RelayLog.UNKNOWN, writer));
    release(by);
    caughtUp();
  }

  /** For 10 s everybody is heard, and the servers here show this; whether it claims. */
  private boolean claimsWith(Runnable polls) {
    for (int i = 0; i < 50; i++) {
      tick(200);
      viewOfWitness();
      viewOfB(false, State.STANDBY, stopped());
      polls.run();
    }
    return claims();
  }

  /** What B shows may be older than the writes. */
  @Test
  void theFirstServersWritesCountBeforeItIsConfirmed() {
    mayHaveOpened(b(), OTHER);
    assertFalse(claimsWith(() -> poll(stopped())));
    assertGuarded(Guard.Kind.NOT_IN_SYNC, true);
  }

  @Test
  void whatTheFirstServerShowedBeforeItWasOpenedSaysNothing() {
    start(NODE, SECOND);
    mayHaveOpened(FORMER_A, NODE);
    poll(stopped());
    refused(NODE, 4);
    assertFalse(claimsWith(() -> poll(SECOND, stopped())));
    assertContains(guard(Guard.Kind.FIRST_ACTIVE).what(), "which transactions it has is not known");
  }

  @Test
  void ofTwoThatDifferAnOperatorMeansTheOneThatMayHaveBeenOpened() {
    start(NODE, SECOND);
    mayHaveOpened(FORMER_A, SECOND);
    Runnable polls =
        () -> {
          poll(stopped("0-1-11"));
          poll(SECOND, stopped("0-1-10,0-2-12"));
        };
    assertFalse(claimsWith(polls));
    takeover();
    commit();
    now += MS;
    polls.run();
    assertEquals(SECOND, first(SiteCommand.Prepare.class).node());
  }

  /** A poll of each: the ACTIVE goes on writing, and only fences of the PRIMARY are answered. */
  private void bothHave(String active, Facts primary) {
    tick(400);
    commit();
    poll(SECOND, writable(active));
    for (FenceNode f : take(FenceNode.class)) {
      if (f.node().equals(NODE)) {
        done(f);
      } else {
        commands.add(f);
      }
    }
    poll(primary);
  }
}
