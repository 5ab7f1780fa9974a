package dev.mpp.core.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.plan.Former;
import dev.mpp.core.plan.HandPlay;
import dev.mpp.core.pool.PoolState;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** After a power loss: what never answered has not failed, and nobody waits for a hold-down. */
final class ColdStartTest extends HandPlay {
  private static final NodeAddress SECOND = NodeAddress.parse("10.0.0.2:3306");

  ColdStartTest() {
    super(false, NODE);
  }

  private void silent(HandPlay play, NodeAddress node, int polls) {
    for (int i = 0; i < polls; i++) {
      play.now += 250 * MS;
      play.event(
          new SiteEvent.NodeUnreachable(
              S, node, PollTrouble.NO_ANSWER, PollTrouble.NO_ANSWER.text(""), 0));
    }
  }

  private static PoolState.Node node(HandPlay play, NodeAddress address) {
    return play.controller.pool(S).node(address).orElseThrow();
  }

  @Test
  void pollsThatTimeOutBeforeTheFirstAnswerFailNothing() {
    event(new SiteEvent.LedgerRestored(Former.active(S, A)));
    silent(this, NODE, 160); // 40 s: InnoDB recovers
    PoolState.Node waits = node(this, NODE);
    assertEquals(State.UNKNOWN, waits.state());
    assertEquals(Status.FAIL, waits.status(), "and yet it is shown as what it is");
    assertTrue(waits.message().contains("no answer in time"), waits.message());
    fenced(true);
    poll(facts(true, true, false));
    assertEquals(State.STANDBY, node(this, NODE).state(), "its first answer counts");
  }

  @Test
  void theServerThatWasActiveLastNeedsNoHoldDownWhileNobodyIs() {
    becomeActive();
    failAndRelease();
    now += 1000 * MS;
    fenced(true);
    poll(facts(true, true, false));
    assertEquals(State.UNKNOWN, node(this, NODE).state(), "judged anew at once");
    poll(facts(true, true, false));
    assertEquals(State.STANDBY, node(this, NODE).state());
  }

  @Test
  void oneThatMayLackSomethingWaits() {
    standby(facts(true, true, true));
    apply(new LedgerCommand.Claim(new Origin(B, "b1", 1), S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(new Origin(B, "b1", 2), S, 1));
    silent(this, NODE, 4);
    assertEquals(State.FAILED_OFFLINE, node(this, NODE).state());
    now += 7000 * MS; // the other site is not heard of any more
    event(new SiteEvent.Tick());
    commit();
    for (int i = 0; i < 4; i++) {
      poll(facts(true, true, false));
      now += 1000 * MS;
    }
    assertTrue(node(this, NODE).state().failed(), controller.pool(S).nodes().toString());
    now += 2000 * MS;
    poll(facts(true, true, false));
    assertFalse(node(this, NODE).state().failed(), controller.pool(S).nodes().toString());
  }

  /** On a busy machine the preferred site may be ready some seconds later than the other one. */
  @Test
  void theFirstActiveSiteOfAllIsThePreferredOneThoughItStartsLater() {
    long best = firstClaim(A);
    long other = firstClaim(B);
    assertTrue(other - best >= 3000 * MS && other - best < 4000 * MS, best + ", " + other);
  }

  /** When A asks for the first epoch of all; B is heard and not ready. */
  private static long firstClaim(SiteId preferred) {
    HandPlay play = new HandPlay(NODE) {};
    play.ledger = LedgerState.EMPTY;
    play.event(new SiteEvent.LedgerRestored(play.ledger));
    play.commit();
    Origin operator = new Origin(B, "b1", 1);
    play.apply(new LedgerCommand.Prefer(operator, S, Optional.of(preferred), "test", "test"));
    play.fenced(true);
    while (play.proposals(LedgerCommand.Claim.class) == 0) {
      play.now += 200 * MS;
      assertTrue(play.now < 20_000 * MS, () -> play.controller.sentence(S, play.now));
      play.viewOfWitness(play.now);
      play.viewOfB(play.now, false, "0-1-10");
      play.poll(facts(true, true, false));
      play.event(new SiteEvent.Tick());
    }
    return play.now;
  }

  private void failAndRelease() {
    silent(this, NODE, 4);
    assertEquals(State.FAILED_OFFLINE, node(this, NODE).state());
    for (int i = 0; i < 50 && ledger.entry(S).holder().isPresent(); i++) {
      now += 100 * MS;
      fenced(true);
      event(new SiteEvent.Tick());
      commit();
    }
    assertTrue(ledger.entry(S).holder().isEmpty(), "given up");
  }

  @Test
  void aServerThatComesBackLateGetsTheRoleAfterItHasFollowed() {
    HandPlay two = new HandPlay(true, NODE, SECOND) {};
    two.event(new SiteEvent.LedgerRestored(Former.active(S, A)));
    two.commit();
    silent(two, NODE, 4);
    two.fenced(true);
    two.poll(SECOND, facts(true, true, false));
    two.poll(SECOND, facts(true, true, false));
    two.commit();
    for (int i = 0; i < 60 && two.controller.pool(S).active().isEmpty(); i++) {
      two.now += 100 * MS;
      two.event(new SiteEvent.Tick());
      two.commit();
      two.poll(SECOND, facts(true, true, false));
      for (SiteCommand.Prepare p : two.take(SiteCommand.Prepare.class)) {
        two.event(
            new SiteEvent.PrepareDone(S, p.node(), p.commandId(), true, Optional.empty(), ""));
      }
      for (SiteCommand.MakeWritable w : two.take(SiteCommand.MakeWritable.class)) {
        two.event(new SiteEvent.WritableDone(S, w.node(), w.commandId(), true, ""));
      }
    }
    assertEquals(State.ACTIVE, node(two, SECOND).state(), "the other one is not waited for");
    for (int i = 11; i < 17; i++) {
      step(two, i, "0-1-10"); // it receives nothing yet
    }
    assertEquals(State.ACTIVE, node(two, SECOND).state());
    assertFalse(node(two, NODE).state().failed(), sentence(two));
    for (int i = 17; i < 23; i++) {
      step(two, i, "0-1-" + i);
    }
    assertTrue(
        two.take(SiteCommand.FenceNode.class).stream().anyMatch(f -> f.node().equals(SECOND)),
        "now it hands the role back: " + sentence(two));
  }

  private static String sentence(HandPlay play) {
    return play.controller.pool(S).nodes().toString();
  }

  /** A poll of each: the ACTIVE goes on writing. */
  private static void step(HandPlay play, int sequence, String primary) {
    play.now += 400 * MS;
    play.event(new SiteEvent.Tick());
    play.commit();
    play.poll(SECOND, facts("0-1-" + sequence, false, true, false));
    for (SiteCommand.FenceNode f : play.take(SiteCommand.FenceNode.class)) {
      if (f.node().equals(NODE)) {
        play.event(new SiteEvent.FenceDone(S, NODE, f.commandId(), true, "FENCED", 1000, "test"));
      } else {
        play.commands.add(f);
      }
    }
    play.poll(NODE, facts(primary, true, true, true));
  }
}
