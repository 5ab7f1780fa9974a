package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.HandPlay.A;
import static dev.mpp.core.plan.HandPlay.NODE;
import static dev.mpp.core.plan.HandPlay.S;
import static dev.mpp.core.plan.HandPlay.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.Kept;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.plan.TwinLab.Instance;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two instances of one site: who acts, what it costs, and what must never happen. */
final class TwinTest {
  private static final int TIMES = Integer.getInteger("mpp.seeds.times", 1);
  private TwinLab lab;
  private Instance a;
  private Instance b;

  TwinTest() {
    start(1);
  }

  /** The service runs, {@code a} acts and {@code b} is ready. */
  private void start(long seed) {
    lab = new TwinLab(seed, 2);
    a = lab.a;
    b = lab.b;
    lab.run(8000);
    holds(a.acts() && !b.acts());
    holds(lab.server(NODE).writable());
    lab.unwritable = 0;
  }

  private void holds(boolean condition) {
    assertTrue(condition, () -> "unwritable for " + lab.unwritable + " ms\n" + lab.story());
  }

  /** After so long it acts alone, holds the role and has an ACTIVE server. */
  private void actsAfter(long millis, Instance i) {
    lab.run(millis);
    holds(i.acts());
    holds(!(i == a ? b : a).acts());
    holds(lab.ledger.entry(S).heldBy(A, i.incarnation));
    assertEquals(State.ACTIVE, i.controller.pool(S).active().orElseThrow().state());
    lab.assertSafe(i.name + " acts");
  }

  private void noOutage() {
    assertEquals(0, lab.unwritable, lab::story);
  }

  private void aIsToldToOpenTheSecond() {
    a.event(
        new SiteEvent.OperatorOverride(
            S, SECOND, NodeOverride.parse("state", "ACTIVE"), 0, 0, "ann", ""));
  }

  /** It has nothing to keep, and does not stay half ended until it has to act. */
  @Test
  void thePassiveOneEndsAtOnceWhenItIsRestarted() {
    b.event(new SiteEvent.OperatorRestart(1, true, "ann", "upgrade"));
    actsAfter(5000, a);
    holds(b.ended);
  }

  @Test
  void thePassiveOneShowsWhatTheOtherDecidedAndTouchesNothing() {
    assertEquals(NODE, b.controller.pool(S).active().orElseThrow().address());
    assertContains(b.sentence(), "ready to take over");
    actsAfter(20_000, a);
    noOutage();
    holds(!lab.story().contains(" b fence"));
  }

  @Test
  void anOrderlyStopHasNoOutage() {
    long epoch = lab.ledger.entry(S).epoch();
    a.event(new SiteEvent.StandDown("upgrade"));
    actsAfter(500, b);
    a.kill();
    lab.run(20_000);
    noOutage();
    assertEquals(epoch + 1, lab.ledger.entry(S).epoch());

    a.restart();
    actsAfter(10_000, b);
    b.event(new SiteEvent.OperatorTwin("ann", "back"));
    actsAfter(500, a);
    noOutage();
  }

  @Test
  void whatItOpenedMayFollowTheServerThatTheOtherHasOpenedSince() {
    a.event(new SiteEvent.OperatorTwin("ann", "away"));
    actsAfter(5000, b);
    var active = NodeOverride.parse("state", "ACTIVE");
    b.event(new SiteEvent.OperatorOverride(S, SECOND, active, 0, 0, "ann", ""));
    actsAfter(10_000, b);
    b.event(new SiteEvent.OperatorTwin("ann", "back"));
    actsAfter(500, a);
    assertEquals(Set.of(lab.server(SECOND)), a.permits.keySet());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theFenceOfASilentFormerActiveIsHandedOverAndHoldsNothingUp(boolean ordered) {
    lab.server(NODE).up = false;
    actsAfter(20_000, a);
    lab.unwritable = 0;
    if (ordered) {
      a.event(new SiteEvent.OperatorTwin("ann", "upgrade"));
    } else {
      a.kill();
    }
    actsAfter(20_000, b);
    holds(lab.unwritable < (ordered ? 1 : 2000));
    lab.story.clear();
    lab.server(NODE).boot();
    lab.run(5000);
    assertContains(lab.story(), "it was silent when the process before this one fenced it");
  }

  @Test
  void butNotWhenThePassiveOneHasSeenItClosedSince() {
    lab.server(NODE).up = false;
    actsAfter(20_000, a);
    lab.lan = false;
    lab.run(3000);
    b.event(new SiteEvent.NodeAnswered(S, NODE, Facts.stopped().build(), lab.now, 0));
    a.kill();
    actsAfter(20_000, b);
    lab.server(NODE).boot();
    lab.run(5000);
    holds(!lab.story().contains("it was silent when"));
  }

  @Test
  void whatAStandbyLeftOutIsKnownToWhoeverActsNext() {
    aKnowsOfRowsLeftOut();
    a.kill();
    actsAfter(5000, b);
    bKnowsOfThem();
  }

  @Test
  void alsoWhenTheStandbyHasBootedWritableAndIsNotClosedYet() {
    aKnowsOfRowsLeftOut();
    a.event(new SiteEvent.NodeAnswered(S, SECOND, Facts.writable().build(), lab.now, 0));
    var shown = a.controller.twinState(a.controller.view(lab.now, Map.of()), lab.now, 0);
    b.event(new SiteEvent.TwinHeard(shown.orElseThrow()));
    a.kill();
    lab.run(5000);
    holds(b.acts());
    bKnowsOfThem();
  }

  @Test
  void andWhenOnlyThePassiveOnesOwnPollHasShownIt() {
    lab.lan = false;
    lab.run(3000);
    var facts = Facts.stopped().build();
    var left =
        facts.copying().with(Map.of(Doubt.LEFT_ROWS_OUT, "replicate_do_db=a"), "", List.of());
    b.event(new SiteEvent.NodeAnswered(S, SECOND, facts.with(left), lab.now, 0));
    a.kill();
    actsAfter(10_000, b);
    bKnowsOfThem();
  }

  /** Its name server and its checks go by that. */
  @Test
  void outOfTheOthersHearingThePassiveOneNamesTheServerThatWrites() {
    lab.lan = false;
    aIsToldToOpenTheSecond();
    lab.run(8000);
    holds(lab.server(SECOND).writable() && !b.acts());
    assertEquals(SECOND, b.controller.pool(S).active().orElseThrow().address());
  }

  @Test
  void oneThatKnowsNothingDoesNotKeepAServerThatNobodyOpened() {
    b.kill();
    lab.lan = false;
    lab.server(NODE).readOnly = true;
    a.kill();
    b.restart();
    for (int i = 0; i < 500 && !b.acts(); i++) {
      lab.server(SECOND).readOnly = false;
      b.event(new SiteEvent.NodeAnswered(S, SECOND, Facts.writable().build(), lab.now, 0));
      lab.run(10);
    }
    holds(b.acts() && b.controller.pool(S).active().isEmpty());
  }

  @Test
  void oneThatWakesAndHearsNobodyTouchesNothingEither() {
    a.frozen = true;
    lab.lan = false;
    a.ledger(false);
    lab.run(20_000);
    lab.unwritable = 0;
    a.thaw();
    actsAfter(10_000, b);
    noOutage();
  }

  @Test
  void theSiteHasNoVoteWhileTheOneThatVotesHasNoLedger() {
    holds(!b.controller.twin().orElseThrow().lacksVote());
    var own = a.controller.view(lab.now, Map.of());
    var empty = Optional.of(new SiteView.Replica("", -1, -1, ""));
    var told = a.controller.twinState(own.with(own.pools(), empty, Optional.empty()), lab.now, 0);
    b.event(new SiteEvent.TwinHeard(told.orElseThrow()));
    holds(b.controller.twin().orElseThrow().lacksVote());
  }

  private void aKnowsOfRowsLeftOut() {
    Kept leftOut = Kept.NOTHING.with(Map.of(Doubt.LEFT_ROWS_OUT, "replicate_do_db=a"), "");
    List.of(NODE, SECOND).forEach(n -> a.event(new SiteEvent.Remembered(S, n, leftOut)));
    lab.run(3000);
  }

  private void bKnowsOfThem() {
    assertTrue(
        b.controller.view(lab.now, Map.of()).pool(S).orElseThrow().nodes().stream()
            .flatMap(n -> n.facts().stream())
            .anyMatch(f -> f.copying().by(Doubt.LEFT_ROWS_OUT).equals("replicate_do_db=a")));
  }

  @Test
  void anOverrideHoldsWhoeverActsNext() {
    NodeOverride held = NodeOverride.parse("state", "FAILED_ONLINE");
    a.event(new SiteEvent.OperatorOverride(S, SECOND, held, 0, 0, "ann", "a restore"));
    lab.run(2000);
    a.kill();
    actsAfter(5000, b);
    b.ledger(false);
    lab.run(15_000);
    assertContains(b.sentence(), "nobody acts");
    b.ledger(true);
    actsAfter(20_000, b);
    var kept = b.controller.view(lab.now, Map.of()).pool(S).orElseThrow().nodes().getLast();
    assertEquals(held, b.controller.pool(S).node(SECOND).orElseThrow().override());

    b.kill();
    a.restart();
    a.event(new SiteEvent.OverrideRestored(S, SECOND, kept.override().orElseThrow(), 0));
    actsAfter(30_000, a);
    assertEquals(held, a.controller.pool(S).node(SECOND).orElseThrow().override());
  }

  /** Only the one that acted has read of the server that is ACTIVE. */
  @Test
  void aServerThatTheTwinDoesNotKnowHasTheTimeToCloseItself() {
    for (long seed = 1; seed <= 5L * TIMES; seed++) {
      start(seed);
      b.reload(NODE);
      lab.run(1000);
      aOpensTheSecondAndDies();
      actsAfter(30_000, b);
      holds(lab.server(NODE).writable());
    }
  }

  private void aOpensTheSecondAndDies() {
    aIsToldToOpenTheSecond();
    lab.run(5000);
    holds(lab.server(SECOND).writable());
    a.kill();
  }

  /** Likewise, and no acknowledged write may be lost. */
  @Test
  void anotherServerIsNotOpenedForOneThatTheTwinDoesNotKnow() {
    lab.rpoZero = true;
    a.reload(NODE, SECOND);
    b.reload(NODE);
    aOpensTheSecondAndDies();
    lab.run(30_000);
    holds(!lab.server(NODE).writable());
    assertContains(b.sentence(), "mpp.yml lacks");
    b.reload(NODE, SECOND);
    actsAfter(30_000, b);

    b.event(
        new SiteEvent.OperatorOverride(
            S, NODE, NodeOverride.parse("state", "ACTIVE"), 0, 0, "ann", ""));
    lab.run(5000);
    b.reload(NODE);
    lab.run(1000);
    assertTrue(!b.sentence().contains("mpp.yml lacks"), b::sentence);
  }

  @Test
  void nothingIsHandedToATwinThatLacksAServer() {
    lab.rpoZero = true;
    a.reload(NODE, SECOND);
    b.reload(NODE);
    lab.run(2000);
    assertContains(b.sentence(), "not ready to take over at once: its mpp.yml lacks");
    a.event(new SiteEvent.OperatorTwin("ann", "upgrade"));
    actsAfter(3000, a);
    b.reload(NODE, SECOND);
    lab.run(2000);
    a.event(new SiteEvent.OperatorTwin("ann", "upgrade"));
    actsAfter(500, b);
  }

  @Test
  void killedTheTwinActsWithinTwoSeconds() {
    for (long seed = 1; seed <= 5L * TIMES; seed++) {
      start(seed);
      lab.run(lab.random.nextInt(700));
      a.kill();
      lab.run(1500);
      holds(b.acts());
      actsAfter(3000, b);
      holds(lab.unwritable < 2000);
    }
  }

  /** The server never answers the instance that acts next. */
  @Test
  void whenTheHostOfTheOneThatActsAndOfTheActiveIsLostAnotherSiteTakesOver() {
    lab = new TwinLab(1, 1);
    lab.run(8000);
    lab.otherClaims = true;
    lab.server(NODE).up = false;
    lab.a.kill();
    for (int i = 0; i < 150 && !lab.ledger.entry(S).heldAt(HandPlay.B); i++) {
      lab.run(100);
    }
    holds(lab.ledger.entry(S).heldAt(HandPlay.B));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void unlessThatServerHadNoDeadMan(boolean twinsHearEachOther) {
    lab = new TwinLab(1, 1);
    lab.run(8000);
    lab.lan = twinsHearEachOther;
    lab.server(NODE).deadMan = false;
    lab.run(4000);
    lab.server(NODE).up = false;
    lab.a.kill();
    lab.run(30_000);
    holds(lab.ledger.entry(S).heldBy(A, lab.b.incarnation));
    var guards = lab.b.controller.view(lab.now, Map.of()).pool(S).orElseThrow().guards();
    assertContains(guards.toString(), "--state FAILED_OFFLINE");
  }

  @Test
  void oneThatCannotPollAServerIsNotHandedTheSite() {
    for (int i = 0; i < 2; i++) {
      b.event(new SiteEvent.NodeUnreachable(S, NODE, "access denied", false, 0));
    }
    assertContains(b.sentence(), "not ready to take over at once: it gets no session at " + NODE);
    var told = b.controller.twinState(b.controller.view(lab.now, Map.of()), lab.now, 0);
    a.event(new SiteEvent.TwinHeard(told.orElseThrow()));
    a.event(new SiteEvent.OperatorTwin("ann", "test"));
    assertContains(Answer.lines(lab.answered), "ERROR: b is not there or not ready");
  }

  @Test
  void norWhereTheSiteHasNoActiveServer() {
    NodeOverride out = NodeOverride.parse("state", "FAILED_OFFLINE");
    for (var n : List.of(SECOND, NODE)) {
      a.event(new SiteEvent.OperatorOverride(S, n, out, 0, 0, "ann", ""));
    }
    lab.run(10_000);
    holds(a.controller.pool(S).active().isEmpty());
    oneThatCannotPollAServerIsNotHandedTheSite();
  }

  /** It may have begun while the service was observed, and would never try a new session. */
  @Test
  void thePassiveOneAsksItsServersAsManagedOnes() {
    var told = b.controller.on(new SiteEvent.NodeUnreachable(S, NODE, "", false, 0), lab.now);
    holds(told.contains(new SiteCommand.Manage(S, NODE, true)));
  }

  @Test
  void theLeadershipGoesOnlyToAMemberThatWouldKeepIt() {
    for (String instance : List.of("a", "")) {
      a.event(new SiteEvent.PeerLink(HandPlay.B, true, 1000));
      a.event(
          new SiteEvent.PeerHeard(
              Sites.view(
                  HandPlay.B, instance.isEmpty() ? 2 : 1, 1, List.of(), List.of(), instance)));
      assertEquals(instance.isEmpty(), a.controller.leader(Optional.of(A), lab.now).isPresent());
    }
    lab.run(5000);
    a.event(new SiteEvent.PeerLink(HandPlay.W, true, 1000));
    a.event(new SiteEvent.PeerHeard(Sites.view(HandPlay.W, 1, List.of(), List.of())));
    a.event(new SiteEvent.PeerHeard(Sites.view(HandPlay.B, 3, 1, List.of(), List.of(), "a")));
    assertEquals(Optional.empty(), a.controller.leader(Optional.of(A), lab.now), "W misses B");
  }

  @Test
  void frozenTheTwinActsWithinTwoSecondsAndTheOneThatWakesTouchesNothing() {
    for (long seed = 1; seed <= 5L * TIMES; seed++) {
      start(seed);
      lab.run(lab.random.nextInt(700));
      a.frozen = true;
      lab.run(2000);
      holds(b.acts());
      lab.run(2000L + lab.random.nextInt(20_000));
      a.thaw();
      actsAfter(10_000, b);
      noOutage();
    }
  }

  @Test
  void withTheLanSplitNothingHappensWhileTheOtherRenews() {
    lab.lan = false;
    actsAfter(60_000, a);
    noOutage();
    a.kill();
    lab.run(2000);
    holds(b.acts());
    actsAfter(4000, b);
  }

  @Test
  void anActingOneThatTheLedgerDoesNotHearIsReplacedBeforeItFences() {
    a.ledger(false);
    lab.run(10_000);
    holds(b.acts() && !a.acts());
    noOutage();
    a.ledger(true);
    actsAfter(10_000, b);
  }

  @Test
  void cutOffFromEverythingButItsServersItFencesOnceAndLeavesThemAlone() {
    lab.lan = false;
    a.ledger(false);
    actsAfter(60_000, b);
    holds(lab.unwritable < 2000);
    holds(lab.server(NODE).writable());
  }

  @Test
  void aTwinThatKnowsNothingWaitsForTheEndOfWhatTheOtherMayDo() {
    b.kill();
    b.restart();
    lab.lan = false;
    lab.run(300);
    a.kill();
    actsAfter(15_000, b);
  }

  /**
   * Out of its twin's hearing it gave the role to the second server by an operator's order, has the
   * statement of that promotion committed, is cut off, and makes the server writable a second
   * later, while its twin would promote the first one.
   */
  @Test
  void aPromotionThatTheOtherMayStillFinishIsWaitedFor() {
    lab.semiSyncMillis = 1750;
    lab.lan = false;
    lab.run(3000);
    aIsToldToOpenTheSecond();
    for (int i = 0; i < 1000 && !a.sentence().contains("(SEMISYNC)"); i++) {
      lab.run(10);
    }
    assertContains(a.sentence(), "(SEMISYNC)");
    a.ledger(false);
    actsAfter(20_000, b);
    holds(!lab.story().contains("b release"));
    holds(lab.writable() > 0);
  }

  @Test
  void bothStoppedAndStartedOneActsAgain() {
    a.kill();
    b.kill();
    lab.run(1000);
    b.restart();
    a.restart();
    actsAfter(20_000, a);
  }

  @Test
  void handingOverIsRefusedWithoutAReadyTwin() {
    b.kill();
    lab.run(3000);
    a.event(new SiteEvent.OperatorTwin("ann", "test"));
    assertContains(Answer.lines(lab.answered), "ERROR: b is not there or not ready");
    actsAfter(5000, a);
    noOutage();
  }

  @Test
  void whateverHappensAtMostOneServerIsWritable() {
    for (long seed = 1; seed <= 15L * TIMES; seed++) {
      lab = new TwinLab(seed, 1 + (int) (seed % 3));
      lab.run(6000);
      lab.rough = true;
      lab.otherClaims = seed % 2 == 0;
      for (int i = 0; i < 60; i++) {
        lab.run(lab.random.nextInt(2500));
        lab.disturb();
        lab.assertSafe("seed " + seed);
      }
      lab.heal();
      lab.run(60_000);
      boolean recovered = lab.writable() > 0 && lab.a.acts() != lab.b.acts();
      assertTrue(recovered, "not recovered, seed " + seed + "\n" + lab.story());
    }
  }
}
