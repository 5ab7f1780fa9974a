package dev.mpp.core.plan;

import static dev.mpp.core.plan.Facts.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a site asks for the leadership of the ledger, and when it gives it away. */
final class LeadershipTest extends HandPlay {
  private static final Optional<SiteCommand> NOTHING = Optional.empty();
  private static final Optional<SiteCommand> ASKS = Optional.of(new SiteCommand.PreferLeadership());

  /** B holds the role and is silent from then on; the witness still hears it. */
  private void holderOutOfSight() {
    standby(replica());
    claim(b());
    viewOfB(false, State.STANDBY, replica().acknowledging());
    now += 1_300 * MS;
    viewOfWitness(hears(B));
  }

  private Optional<SiteCommand> ledBy(SiteId leader) {
    return controller.leader(Optional.of(leader), now);
  }

  @Test
  void aLeaderThatDoesNotHearTheHolderGivesWayToWhoDoes() {
    holderOutOfSight();
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
    now += MS;
    assertEquals(NOTHING, ledBy(A), "once in 5 s");
  }

  /** If this site's server died, the other one could claim nothing. */
  @Test
  void norDoesAHolderLeadThatAStandbyDoesNotReachEvenIfItNeverDid() {
    becomeActive();
    renewed(6_000);
    viewOfWitness(hears(B));
    assertEquals(NOTHING, ledBy(W));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
  }

  /** With two links cut it would go back and forth, and the third site could lose its lease. */
  @Test
  void forAStandbyItDoesNotGoToWhoMissesAThirdSite() {
    SiteId third = hearsAThirdSite();
    viewOfWitness(hears(B));
    assertEquals(NOTHING, ledBy(A));
    viewOfWitness(hears(B), hears(third));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
  }

  @Test
  void unlessOnlyThatStandbyMayTakeAFreeRole() {
    SiteId third = hearsAThirdSite();
    caughtUp();
    Origin holder = new Origin(third, "c1", 1);
    serves(holder, third, B);
    viewOfWitness(hears(B));
    assertEquals(NOTHING, ledBy(A));
    release(holder);
    assertEquals(NOTHING, ledBy(A), "the third one gets its chance");
    now += 10_000 * MS;
    event(new SiteEvent.PeerHeard(Sites.view(third, 2, List.of(), List.of())));
    viewOfWitness(hears(B));
    apply(new LedgerCommand.Claim(holder, OBSERVED, 0, 0));
    assertEquals(NOTHING, ledBy(A), "it would lose another role");
    apply(new LedgerCommand.Release(holder, OBSERVED, 1));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
  }

  /** Each would lose its lease in turn, for as long as the links are cut. */
  @Test
  void oneHolderIsNotGivenUpForAnother() {
    SiteId third = hearsAThirdSite();
    caughtUp();
    claim(b());
    apply(new LedgerCommand.Claim(new Origin(third, "c1", 1), OBSERVED, 0, 0));
    viewOfWitness(hears(B));
    assertEquals(NOTHING, ledBy(A));
    viewOfWitness(hears(B), hears(third));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), ledBy(A));
  }

  private SiteId hearsAThirdSite() {
    SiteId third = new SiteId("c");
    var members = new HashMap<>(settings.members());
    members.put(third, new SiteSettings.Member(false, 10));
    controller = Sites.controller(settings("", members, settings.services()), now);
    now += 6_000 * MS;
    event(new SiteEvent.PeerHeard(Sites.view(third, 1, List.of(), List.of())));
    return third;
  }

  private static SiteView.LinkView hears(SiteId site) {
    return new SiteView.LinkView(site, true, 1000, 100, Optional.empty(), SiteView.Name.NONE);
  }

  /** Only the ledger's port is blocked. */
  @Test
  void whenASiteIsHeardAndDoesNotFollowAnotherLeaderIsTriedOnce() {
    becomeActive();
    List<SiteCommand> wishes = new ArrayList<>();
    for (int second = 1; second < 60; second++) {
      renewed(1_000);
      for (SiteId site : List.of(B, W)) {
        var replica = new SiteView.Replica("", 1, site.equals(B) ? 9_000 : 100, "");
        SiteView view = Sites.view(site, 1_000 + second, List.of(), List.of());
        event(new SiteEvent.PeerLink(site, true, 1000));
        event(new SiteEvent.PeerHeard(view.with(List.of(), Optional.of(replica), view.journal())));
      }
      ledBy(second < 20 || second > 40 ? A : W).ifPresent(wishes::add);
    }
    assertEquals(List.of(new SiteCommand.YieldLeadership(W)), wishes);
  }

  @Test
  void whoeverDoesNotLeadGivesNothingAway() {
    holderOutOfSight();
    assertEquals(NOTHING, ledBy(W));
    assertEquals(NOTHING, controller.leader(Optional.empty(), now));
  }

  /** Otherwise two holders would take it from each other for ever. */
  @Test
  void aHolderLeavesItToAnotherHolder() {
    becomeActive();
    apply(new LedgerCommand.Claim(b(), OBSERVED, 0, 0));
    renewed(6_000);
    event(new SiteEvent.PeerLink(W, true, 1000));
    assertEquals(NOTHING, ledBy(B));
    assertEquals(ASKS, ledBy(W));
  }

  @Test
  void aHolderAsksForItOnceItHasServedForAWhile() {
    becomeActive();
    event(new SiteEvent.PeerLink(B, true, 1000));
    assertEquals(NOTHING, ledBy(B));
    renewed(6_000);
    event(new SiteEvent.PeerLink(B, false, -1));
    assertEquals(NOTHING, ledBy(B), "it hears no majority");
    event(new SiteEvent.PeerLink(B, true, 1000));
    assertEquals(ASKS, ledBy(B));
    now += 6_000 * MS;
    assertEquals(NOTHING, ledBy(A), "it leads");
  }
}
