package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.RpoBound;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.ForceTakeover;
import dev.mpp.core.event.SiteCommand.Journal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.State;
import dev.mpp.core.pair.PairSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pair mode as the controller sees it: what the ledger of the pair says of the peer. */
final class PairSeatTest extends HandPlay {
  private static final String WHY = "b is silent, and nothing proves that it is gone";
  private static final Guard.Kind NO_PROOF = Guard.Kind.PEER_NOT_PROVEN_DOWN;

  private void peer(boolean heard, Map<ServiceName, String> held) {
    event(new SiteEvent.PairChanged(new PairSnapshot(heard, heard, !heard, held)));
  }

  @Test
  void aSilentPeerWithoutAProofKeepsTheRoleFromBeingClaimed() {
    standby(stopped());
    peer(false, Map.of(S, WHY));
    at(4000);
    at(60_000);
    assertFalse(claims(), "claimed without a proof");
    Guard guard = guard(NO_PROOF);
    assertEquals(
        WHY + "; a takeover would put at risk: none: it was ACTIVE last itself", guard.what());
    assertContains(guard.remedy(), "at a: mpp takeover " + S + " --force");
    assertTrue(journal("pair").stream().anyMatch(j -> j.reason().contains(WHY)));

    peer(false, Map.of());
    pollAfter(1, stopped());
    tick(1);
    assertTrue(claims(), "there is a proof now");
    assertGuarded(NO_PROOF, false);
  }

  @Test
  void whoHearsTheOtherSiteButNotItsLedgerIsNotReady() {
    standby(stopped());
    assertTrue(view().eligible());
    event(new SiteEvent.PeerLink(B, true, 1000));
    event(new SiteEvent.PeerLink(W, true, 1000));
    event(new SiteEvent.PairChanged(new PairSnapshot(true, false, false, Map.of())));
    pollAfter(7000, stopped());
    assertFalse(view().eligible());
    assertStartsWith(view().reason(), "the other site has agreed to nothing");
    assertEquals(Guard.LEDGER_PORT, guard(Guard.Kind.CUT_OFF).remedy());
    assertTrue(view().ranks(), "with the most data it comes first when the ledger is back");
  }

  @Test
  void norIsWhoGaveTheRoleUpThoughItCommitsAlone() {
    granted();
    apply(new LedgerCommand.Release(new Origin(A, entry().incarnation(), 99), S, entry().epoch()));
    event(new SiteEvent.PairChanged(new PairSnapshot(true, false, false, Map.of())));
    assertGuarded(Guard.Kind.CUT_OFF, true);
  }

  @Test
  void aReleaseOfWhichTheOtherSiteWouldNotLearnHasToBeForced() {
    becomeActive();
    peer(false, Map.of());
    event(new SiteEvent.OperatorManage(S, false, false, false, "ann", ""));
    assertEquals(0, proposed(LedgerCommand.Manage.class).size());
    event(new SiteEvent.OperatorManage(S, false, true, false, "ann", ""));
    assertEquals(1, proposed(LedgerCommand.Manage.class).size());
  }

  @Test
  void takeoverIsRefusedWhereNothingIsToBeForced() {
    standby(stopped());
    assertStartsWith(takeover(), "ERROR: a takes over by itself");
    assertNo(ForceTakeover.class);
  }

  @Test
  void takeoverIsRefusedWhereThePeerIsHeardAndNothingIsToBeForced() {
    standby(stopped());
    peer(true, Map.of());
    assertStartsWith(takeover(), "ERROR: a takes over by itself");
    assertNo(ForceTakeover.class);
  }

  @Test
  void takeoverIsRefusedWhenThisSiteCannotServe() {
    standby(stopped().noDeadMan());
    peer(false, Map.of(S, WHY));
    String refused = takeover();
    assertStartsWith(refused, "ERROR: a cannot serve");
    assertContains(refused, "dead-man");
    assertNo(ForceTakeover.class);
  }

  @Test
  void takeoverOfASilentPeersRoleIsOrderedAndKept() {
    standby(stopped());
    peer(false, Map.of(S, WHY));
    take(Journal.class);
    assertStartsWith(takeover(), "OK: a claims");
    assertEquals(new ForceTakeover(S, "ann", "b burnt down"), first(ForceTakeover.class));
    Journal kept = first(Journal.class);
    assertEquals("ann", kept.by());
    assertStartsWith(kept.reason(), "b burnt down — OK");
  }

  @Test
  void whatThePeerMayHaveConfirmedAloneIsAtRiskThoughThisSiteIsListed() {
    standby(stopped());
    var behind = new PairSnapshot(false, false, true, Map.of(S, WHY), true, Set.of(S), false);
    event(new SiteEvent.PairChanged(behind));
    peer(false, Map.of(S, WHY)); // as after its claim
    assertContains(takeover(), "not known: b may have confirmed writes alone");
  }

  @Test
  void aBoundCountsAllTheTimeInWhichThePeerMayHaveBeenAlone() {
    start(
        draft -> {
          draft.rpoZero = false;
          draft.bound =
              Optional.of(new RpoBound(OptionalLong.of(60_000 * MS), OptionalLong.empty()));
        },
        NODE);
    standby(Facts.replica("0-1-10"));
    serves(b());
    viewOfB(false, State.ACTIVE, Facts.writable("0-1-10"));
    event(
        new SiteEvent.PairChanged(
            new PairSnapshot(false, false, true, Map.of(), true, Set.of(S), false)));
    pollAfter(50_000, Facts.replica("0-1-10"));
    pollAfter(4_000, Facts.replica("0-1-10"));
    assertTrue(claims(), this::sentence);
    pollAfter(10_000, Facts.replica("0-1-10"));
    assertContains(guard(Guard.Kind.RPO_BOUND).what(), "beyond the bound");
  }

  @Test
  void takeoverByTheHolderIsRefused() {
    becomeActive();
    peer(false, Map.of());
    assertStartsWith(takeover(), "ERROR: a holds the role already");
  }

  @Test
  void theyMeetAgainAndTheWindowIsInTheJournal() {
    standby(stopped());
    event(new SiteEvent.PairOverlap(S, 4, 7, "12:00:00 to 12:00:09", "alice: b burnt down"));
    Journal entry = journal("overlap").getFirst();
    assertEquals("4", entry.from());
    assertEquals("7", entry.to());
    assertContains(entry.reason(), "forced by alice: b burnt down", "12:00:00 to 12:00:09");
  }

  /**
   * A server that was down for a lease's time may have been the other site's proof: it is not
   * opened again in the epoch of that time.
   */
  @Test
  void aServerThatWasAwayForLongWhileAloneIsNotOpenedInTheSameEpoch() {
    becomeActive();
    poll(writable());
    long epoch = entry().epoch();
    peer(false, Map.of());
    boolean released = false;
    for (int i = 0; i < 300 && !released; i++) {
      now += 100 * MS;
      if (i % 10 == 0) {
        refused(NODE, 1);
      } else {
        tick();
      }
      fenced(true);
      released = commits(LedgerCommand.Release.class);
    }
    assertTrue(released, this::sentence);

    peer(false, Map.of(S, WHY));
    for (int i = 0; i < 300; i++) {
      pollAfter(100, stopped());
      fenced(true);
      assertFalse(commits(LedgerCommand.Claim.class), "claimed without a proof");
      assertNo(SiteCommand.MakeWritable.class, "opened again");
    }
    assertEquals(epoch, entry().epoch());
  }

  /** The peer may have fenced it in order to take over: nothing opens before it was heard. */
  @Test
  void aServerStrippedWhileThePeerIsSilentGivesTheRoleUpUntilItIsHeard() {
    becomeActive();
    peer(false, Map.of());
    repeat(3, () -> pollAfter(1, stopped()));
    boolean released = false;
    for (int i = 0; i < 20; i++) {
      pollAfter(50, stopped());
      fenced(true);
      released |= commits(LedgerCommand.Release.class);
    }
    assertTrue(released, this::sentence);
    assertEquals(State.STANDBY, state());

    peer(false, Map.of(S, WHY));
    repeat(100, () -> pollAfter(100, stopped()));
    assertFalse(claims(), "it claims although the other site may have taken the role");
    assertGuarded(NO_PROOF, true);

    peer(true, Map.of());
    for (int i = 0; i < 400 && !proposes(LedgerCommand.Claim.class); i++) {
      pollAfter(100, stopped());
    }
    assertTrue(claims(), "the other site was heard and holds nothing");
    assertEquals(Optional.empty(), entry().holder());
  }

  @Test
  void reportsSplitBrainUntilServerHasNoErrantTransactions() {
    standby(stopped());
    serves(b());
    event(new SiteEvent.PairOverlap(S, 4, 7, "from 12:00:00 to 12:00:09", ""));
    assertTrue(last(SiteCommand.Remember.class).what().splitBrain().isPresent(), "persisted");
    pollWhilePeerIsActive(70, stopped("0-1-12"));
    assertTrue(view().hasAlert(NetworkAlert.Kind.SPLIT_BRAIN));

    recover(NODE, true);
    pollWhilePeerIsActive(20, Facts.replica("0-1-10"));
    assertEquals(List.of(), view().alerts());
  }

  private void pollWhilePeerIsActive(int seconds, Facts facts) {
    repeat(
        seconds,
        () -> {
          renewed(1_000);
          bRenews();
          viewOfB(false, State.ACTIVE, Facts.writable());
          poll(facts);
          fenced(true);
        });
  }
}
