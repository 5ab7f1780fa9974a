package dev.mpp.core.site;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceNode;
import dev.mpp.core.event.SiteCommand.HoldDeadMan;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.Prepare;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.LedgerRestored;
import dev.mpp.core.event.SiteEvent.StandDown;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerCommand.Claim;
import dev.mpp.core.lease.LedgerCommand.Heard;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.Guard.Kind;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.State;
import dev.mpp.core.plan.HandPlay;
import dev.mpp.core.plan.Sites;
import dev.mpp.core.pool.PoolConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** One site's controller, event by event. */
final class SiteControllerTest extends HandPlay {
  @Test
  void startsByFencingAndClaimsNothingBeforeItKnowsThePresent() {
    event(new LedgerRestored(ledger));
    poll(writable());
    at(60_000);
    assertNo(FenceNode.class, "it may have been released since");
    List<LedgerCommand> beats = proposed(LedgerCommand.class);
    assertTrue(
        beats.stream().allMatch(LedgerCommand.NoOp.class::isInstance),
        "only beats until one of them is applied");
    apply(beats.getLast());
    assertEquals(1, take(SiteCommand.DropDeadMan.class).size());
    assertEquals(1, take(FenceNode.class).size());
  }

  @Test
  void theWholeWayToActiveAndTheOrderOfItsSteps() {
    standby(stopped());
    at(4000);
    at(4001);
    assertTrue(commits(Claim.class));
    assertNo(Prepare.class, "first it looks at the server again");
    pollAfter(1, stopped());
    assertNo(MakeWritable.class, "nothing is opened by a claim");
    done(first(Prepare.class));
    assertNo(MakeWritable.class, "first the ledger knows");
    commit();
    tick();
    assertInSync(A);
    MakeWritable w = first(MakeWritable.class);
    assertEquals(1, w.epoch());
    assertFalse(entry().serving(), "nothing is published before it is verified");
    done(w);
    commit();
    assertTrue(entry().serving());
  }

  @Test
  void renewalsThatNameItsViewsSaveAStandbyItsOwnProposalsButForOneInALease() {
    standby(stopped());
    claim(b());
    commit();
    int own = 0;
    for (int i = 0; i < 24; i++) {
      long made = now;
      long view = controller.view(now, Map.of()).sequence();
      now += 500 * MS;
      bRenews(new Heard(A, "a1", view));
      assertEquals(made, controller.ledgerFreshAt(), "as old as the view that is named");
      assertEquals(made + TIMING.duration(), controller.lease(S).leaseEnd());
      tick();
      List<LedgerCommand> proposed = proposed(LedgerCommand.class);
      own += proposed.size();
      proposed.forEach(this::apply);
    }
    assertEquals(2, own, "in two leases");

    long fresh = controller.ledgerFreshAt();
    long last = controller.view(now + 100 * MS, Map.of()).sequence();
    now += 1300 * MS;
    bRenews(new Heard(A, "a0", last));
    bRenews(new Heard(B, "a1", last));
    bRenews(new Heard(A, "a1", last + 1));
    assertEquals(fresh, controller.ledgerFreshAt(), "of another process, another site, never made");
    tick();
    assertEquals(1, take(SiteCommand.Propose.class).size(), "nobody names it any more");
  }

  @Test
  void aRenewalNamesTheNewestViewsOfTheSitesThatAreHeard() {
    becomeActive();
    views = 5;
    repeat(2, () -> viewOfB("0-1-10"));
    viewOfWitness();
    tick(500);
    assertEquals(
        List.of(new Heard(B, "b1", 7), new Heard(W, "w1", 8)),
        only(proposed(LedgerCommand.Renew.class)).heard());
  }

  @Test
  void aNodeWithoutALivingDeadManIsNeverPromoted() {
    standby(stopped().noDeadMan());
    at(4000);
    at(10_000);
    assertFalse(claims());
    assertContains(sentence(), "no working dead-man");
    assertGuarded(Kind.NO_DEAD_MAN, true);
  }

  @Test
  void aStandbyFoundWritableIsFenced() {
    standby(stopped());
    commands.clear();
    poll(writable());
    assertEquals(1, take(FenceNode.class).size());
  }

  /** Of so many only ticks look for who is due. */
  @Test
  void amongHundredsOfServicesTheFirstTickThatIsDueFences() {
    List<SiteSettings.Service> all = new ArrayList<>(settings.services());
    for (int i = 0; i < 200; i++) {
      List<NodeAddress> own = List.of(NodeAddress.parse("10.9.0." + (i + 1) + ":3306"));
      PoolConfig pool = PoolConfig.failover("p" + i, Sites.members(own));
      all.add(
          SiteSettings.Service.of(
              new ServiceName("s" + i + ".test"), pool, Map.of(A, own), _ -> {}));
    }
    var board = new CheckpointBoard(List.of(), true);
    controller =
        new SiteController(settings("", settings.members(), all), board, Map.of(), Map.of(), now);
    becomeActive();
    long due = controller.lease(S).validUntil() - TIMING.fenceBudget();
    now = due - 10 * MS;
    tick();
    assertTrue(take(FenceNode.class).stream().noneMatch(f -> f.service().equals(S)));
    assertTrue(controller.dueAt() <= due, "the loop is told when to tick");
    tick(10);
    assertTrue(take(FenceNode.class).stream().anyMatch(f -> f.service().equals(S)));
  }

  @Test
  void withoutRenewalsItFencesBeforeTheEndAndPromisesTheDeadManNothing() {
    becomeActive();
    long until = controller.lease(S).validUntil();
    at(until / MS - 1500);
    assertEquals(1, take(FenceNode.class).size());
    assertEquals(1, take(SiteCommand.DropDeadMan.class).size());
    assertTrue(take(HoldDeadMan.class).stream().allMatch(h -> h.until() <= until - 4000 * MS));
    assertEquals(State.ACTIVE, state(), "shown until the fence is verified");
  }

  /** For so long every fence fails, and the role is kept. */
  private void assertNotReleasedFor(long millis) {
    for (long passed = 100; passed <= millis; passed += 100) {
      fenced(false);
      tick(100);
      assertFalse(
          commits(LedgerCommand.Release.class),
          "released while it may write, after " + passed + " ms");
    }
  }

  @Test
  void theRoleIsReleasedOnlyWhenTheDeadServerIsVerifiedOrItsDeadManMustHaveActed() {
    becomeActive();
    silent(NODE, 4);
    assertEquals(State.FAILED_OFFLINE, state());
    assertNotReleasedFor(3500);
    tick(700);
    tick();
    assertTrue(releases());
  }

  /** A dead-man that was switched off does not fence, however often it was seen before. */
  @Test
  void aServerWhoseDeadManWasSwitchedOffIsNotTakenForFencedByIt() {
    becomeActive();
    for (int i = 0; i < 3; i++) {
      pollAfter(1000, writable().noDeadMan());
      commit();
    }
    silent(NODE, 4);
    assertNotReleasedFor(20_000);
  }

  /** The second instance was taken away: the ledger still knows one that acted. */
  @Test
  void aSiteThatOnceHadTwoInstancesClaimsAgainWithOne() {
    standby(stopped());
    apply(new LedgerCommand.TakeOverInstance(new Origin(A, "twin", 1), 0));
    claim(new Origin(A, "twin", 2));
    long adopted = 0;
    boolean served = false;
    for (int i = 0; i < 400 && !served; i++) {
      pollAfter(100, stopped());
      fenced(true);
      for (LedgerCommand c : proposed(LedgerCommand.class)) {
        if (c instanceof LedgerCommand.TakeOverInstance) {
          adopted = adopted == 0 ? now : adopted;
        } else if (!(c instanceof LedgerCommand.NoOp || c instanceof LedgerCommand.Renew)) {
          boolean over = adopted != 0 && now - adopted > TIMING.duration();
          assertTrue(over, c + " while the other's lease may run");
        }
        apply(c);
      }
      carryOut(Prepare.class);
      carryOut(MakeWritable.class);
      served = entry().heldBy(A, "a1") && entry().serving() && state() == State.ACTIVE;
    }
    assertTrue(served, entry() + " " + sentence());
    assertEquals("a1", ledger.acting(A).incarnation());
  }

  /**
   * B opened after a hand-over with A in sync and was lost before it confirmed: what A received
   * since is gone if its server restarted, though A is the one that confirmed last.
   */
  @Test
  void whoConfirmedLastClaimsWithoutItsReceiverOnlyIfNobodyOpenedSince() {
    standby(stopped());
    serves(FORMER_A);
    apply(new LedgerCommand.SetInSyncSites(FORMER_A, S, 1, Set.of(A, B)));
    release(FORMER_A);
    pollAfter(1, stopped());
    assertGuarded(Kind.RECEIVER, false);

    claim(b());
    bLists(A, B);
    take(SiteCommand.Propose.class);
    for (int i = 0; i < 300; i++) {
      pollAfter(100, stopped());
      assertFalse(commits(Claim.class), "it may lack what B wrote");
    }
    assertGuarded(Kind.RECEIVER, true);
    poll(replica());
    assertGuarded(Kind.RECEIVER, false);
  }

  @Test
  void aVerifiedFenceReleasesAtOnce() {
    becomeActive();
    refused(NODE, 4);
    fenced(true);
    assertTrue(releases());
  }

  /** It has given the role up once since this was last asked. */
  private String whyReleased() {
    String why = only(journal("release")).reason();
    take(SiteCommand.Journal.class);
    return why;
  }

  @Test
  void aRoleIsNotGivenUpForThePromotionThatFailedBefore() {
    granted();
    done(first(Prepare.class), false, "disk full");
    fenced(true);
    commit();
    assertEquals("could not apply everything received: disk full", whyReleased());

    at(9000);
    poll(stopped());
    at(9100);
    commit(); // the next claim
    refused(NODE, 1);
    assertContains(whyReleased(), "Could not connect to mysql host");
  }

  @Test
  void aPromotionWaitsForAnApplierThatIsAtWork() {
    granted();
    long epoch = entry().epoch();
    String works = "applies a large transaction of app.t since 40 s (no primary key)";
    for (int i = 0; i < 5; i++) {
      long id = first(Prepare.class).commandId();
      event(new SiteEvent.PrepareDone(S, NODE, id, false, Optional.empty(), "not yet", "", works));
    }
    assertContains(sentence(), "promotes " + NODE + " which " + works);
    var waits = take(SiteCommand.Journal.class).stream().filter(j -> j.to().equals("WAITS"));
    assertEquals("it " + works, only(waits.toList()).reason());

    done(first(Prepare.class));
    commit();
    tick();
    assertEquals(1, take(MakeWritable.class).size());
    assertEquals(epoch, entry().epoch());
  }

  @Test
  void itDoesNotWaitOnceAnotherSiteHasAppliedAllOfThat() {
    granted();
    long id = first(Prepare.class).commandId();
    String works = "applies what it received";
    event(new SiteEvent.PrepareDone(S, NODE, id, false, Optional.empty(), "not yet", "", works));
    poll(stopped("0-1-5").received("0-1-9"));
    viewOfB(true, State.STANDBY, stopped("0-1-8"));
    viewOfB(false, State.STANDBY, stopped("0-1-9"));
    assertNo(SiteCommand.FenceNode.class);

    viewOfB(true, State.STANDBY, stopped("0-1-9"));
    fenced(true);
    assertContains(whyReleased(), works + ", which " + OTHER);
  }

  @Test
  void aRoleThatNoServerCanTakeIsGivenUpForWhatKeepsItFromThat() {
    standby(stopped());
    at(4000);
    at(4001);
    commit();
    repeat(3, () -> pollAfter(1000, stopped().noDeadMan()));
    assertContains(whyReleased(), "no working dead-man");
  }

  @Test
  void aLateUnfencingIsUndone() {
    granted();
    MakeWritable late = opening();
    at(controller.lease(S).validUntil() / MS - 1000);
    fenced(true);
    now += 200 * MS;
    done(late);
    assertEquals(1, take(FenceNode.class).size(), "fenced again after the late answer");
    assertFalse(state() == State.ACTIVE);
  }

  @Test
  void aFenceCountsForNothingWhileAnUnfencingIsOnItsWay() {
    granted();
    MakeWritable late = opening();
    event(new StandDown("ending"));
    fenced(true);
    tick();
    assertFalse(releases(), "the server may be opened after that fence");
    assertTrue(node(NODE).mayWrite(), "so no other node may be promoted");

    done(late);
    assertFalse(releases(), "it was");
    tick(200);
    fenced(true);
    tick();
    assertEquals(1, proposed(LedgerCommand.Release.class).size());
  }

  @Test
  void aSiteThatMayLackAcknowledgedWritesDoesNotClaim() {
    standby(replica());
    serves(b(), B);
    commands.clear();
    repeat(20, () -> pollAfter(1000, replica()));
    assertFalse(claims());
    assertGuarded(Kind.NOT_IN_SYNC, true);

    bLists(A, B);
    pollAfter(7000, replica());
    pollAfter(1000, replica());
    tick();
    assertTrue(claims(), this::sentence);
  }

  @Test
  void aRestartedReceiverMayHaveLostItsRelayLog() {
    standby(stopped());
    serves(b(), A, B);
    commands.clear();
    pollAfter(20_000, stopped());
    assertFalse(claims());
    assertContains(sentence(), "started anew");
    assertGuarded(Kind.RECEIVER, true);
  }

  @Test
  void aLapsedLeaseIsClaimedAtOnceWhenTheHolderIsSilent() {
    standby(replica());
    at(10_000);
    serves(b(), A, B);
    commands.clear();
    pollAfter(6005, replica());
    assertFalse(claims(), "not before the whole waiting time");
    pollAfter(2, replica());
    assertEquals(1, proposed(Claim.class).size(), this::sentence);
  }

  @Test
  void everyGuardIsNamedNotOnlyTheFirst() {
    event(new LedgerRestored(ledger));
    assertEquals(List.of(Kind.LEDGER_NOT_CAUGHT_UP, Kind.NO_CANDIDATE, Kind.NODE), guards());

    commit();
    fenced(true);
    repeat(2, () -> poll(stopped().noDeadMan()));
    serves(b(), B);
    apply(new LedgerCommand.Pause(b(), S, true, "ann", "firmware"));
    assertEquals(
        List.of(Kind.LEASE_HELD, Kind.PAUSED, Kind.NO_DEAD_MAN, Kind.NOT_IN_SYNC), guards());
    assertStartsWith(guard(Kind.LEASE_HELD).what(), "b holds the lease of epoch 1");
    assertEndsWith(guard(Kind.PAUSED).what(), "by ann: firmware");
    assertStartsWith(guard(Kind.PAUSED).remedy(), "mpp resume");

    refused(NODE, 6);
    fenced(true);
    assertEquals(
        List.of(Kind.LEASE_HELD, Kind.PAUSED, Kind.NO_CANDIDATE, Kind.NOT_IN_SYNC, Kind.NODE),
        guards().stream().filter(k -> k != Kind.CUT_OFF).toList());
    assertStartsWith(guard(Kind.NODE).what(), "10.0.0.1:3306 is FAILED_OFFLINE, FAIL: ");
    event(new StandDown("this process is ending"));
    assertEquals(Kind.STOPPING, guards().getFirst());
  }

  @Test
  void anOrderAboutTheSiteIsAGuardUntilItIsLifted() {
    standby(replica());
    SiteOrder order = new SiteOrder(SiteOrder.Mode.MAINTENANCE, "ann", "new rack");
    apply(new LedgerCommand.OrderSite(b(), A, Optional.of(order), "ann", "new rack"));
    assertStartsWith(guard(Kind.SITE_ORDER).what(), "a is in maintenance by ann: new rack");
    apply(new LedgerCommand.OrderSite(b(), A, Optional.empty(), "ann", ""));
    assertGuarded(Kind.SITE_ORDER, false);
  }

  @Test
  void nothingKeepsTheActiveSiteAndOneWithoutAMajoritySaysSo() {
    becomeActive();
    assertEquals(List.of(), guards());
    tick(6100);
    fenced(true);
    tick();
    assertContains(guard(Kind.CUT_OFF).what(), "6000 ms");
  }

  @Test
  void standingDownFencesAndReleases() {
    becomeActive();
    event(new StandDown("ending"));
    fenced(true);
    assertTrue(releases());
  }

  // ---- thinking in time, though only about what an event concerns ----------------------------

  /** Ticks as the loop's until that holds, which has to be between these instants. */
  private void assertComes(long earliest, long latest, BooleanSupplier what) {
    while (!what.getAsBoolean() && now <= latest) {
      tick(10);
    }
    assertTrue(now >= earliest && now <= latest, (now - earliest) / MS + " ms late");
  }

  @Test
  void theFenceBeforeTheEndOfTheLeaseWaitsForNoIdleThought() {
    becomeActive();
    long end = controller.lease(S).validUntil() - TIMING.fenceBudget();
    // A thought shortly before the end must not put the next one off beyond it.
    at(end / MS - 37);
    assertComes(end, end + 10 * MS, () -> !take(FenceNode.class).isEmpty());
  }

  @Test
  void aRenewalKeepsTheDeadManFromActingInTheSameTurn() {
    becomeActive();
    tick(600);
    take(HoldDeadMan.class);
    commit();
    long until = now + TIMING.duration() - TIMING.deadMan();
    assertTrue(take(HoldDeadMan.class).stream().anyMatch(h -> h.until() == until));
  }

  @Test
  void aFenceThatFailedIsTriedAgainWithoutAnyOtherEvent() {
    event(new LedgerRestored(ledger));
    commit();
    fenced(false);
    assertComes(0, 200 * MS, () -> !take(FenceNode.class).isEmpty());
  }

  @Test
  void aLapsedLeaseIsClaimedWithinATickOfItsEnd() {
    standby(replica());
    now = 4000 * MS;
    claim(b());
    long lapsedAt = now + TIMING.claimAfter();
    now = lapsedAt - 37 * MS;
    tick();
    assertComes(lapsedAt, lapsedAt + 10 * MS, this::claims);
  }
}
