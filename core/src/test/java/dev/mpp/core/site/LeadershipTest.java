package dev.mpp.core.site;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests when a site requests or yields the Raft leadership. */
final class LeadershipTest extends ControllerFixture {
  private static final Optional<SiteCommand> NOTHING = Optional.empty();
  private static final Optional<SiteCommand> REQUESTS_LEADERSHIP =
      Optional.of(new SiteCommand.PreferLeadership());

  /** Gives B the lease and makes it unreachable from here, but not from the witness. */
  private void loseContactWithHolder() {
    becomeStandby(replica());
    claim(nextOriginOfB());
    receiveViewOfB(false, ServerState.STANDBY, replica().acknowledging());
    nowNanos += 1_300 * MS;
    receiveViewOfWitness(linkTo(B));
  }

  private Optional<SiteCommand> commandWhenLedBy(SiteId leader) {
    return controller.adjustLeadership(Optional.of(leader), nowNanos);
  }

  @Test
  void yieldsToMemberThatReachesHolder() {
    loseContactWithHolder();
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), commandWhenLedBy(A));
    nowNanos += MS;
    assertEquals(NOTHING, commandWhenLedBy(A), "once in 5 s");
  }

  /** Otherwise the standby could not claim the lease if this site's server failed. */
  @Test
  void holderYieldsWhenStandbyHasNeverReachedIt() {
    becomeActive();
    advanceWithRenewals(6_000);
    receiveViewOfWitness(linkTo(B));
    assertEquals(NOTHING, commandWhenLedBy(W));
    assertEquals(NOTHING, commandWhenLedBy(A), "the messages may only be late");
    advanceWithRenewals(3_000);
    receiveViewOfWitness(linkTo(B));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), commandWhenLedBy(A));
  }

  @Test
  void requestsLeadershipOnlyAfterCommitsHaveBeenFast() {
    becomeActive();
    dispatch(new SiteEvent.PeerLinkChanged(W, true, 1000));
    assertEquals(NOTHING, commandWhenLedBy(W));
    tick(500);
    tick(600);
    commit();
    advanceWithRenewals(14_000);
    assertEquals(NOTHING, commandWhenLedBy(W));
    advanceWithRenewals(2_000);
    assertEquals(REQUESTS_LEADERSHIP, commandWhenLedBy(W));
  }

  /** With two links cut, leadership would oscillate and the third site could lose its lease. */
  @Test
  void doesNotYieldForStandbyWhenThirdSiteWouldBeIsolated() {
    SiteId third = addReachableThirdSite();
    receiveViewOfWitness(linkTo(B));
    assertEquals(NOTHING, commandWhenLedBy(A));
    assertEquals(NOTHING, commandAfterThreeSeconds(third, linkTo(B)));
    assertEquals(NOTHING, commandAfterThreeSeconds(third, linkTo(B), linkTo(third)));
    assertEquals(
        Optional.of(new SiteCommand.YieldLeadership(W)),
        commandAfterThreeSeconds(third, linkTo(B), linkTo(third)));
  }

  private Optional<SiteCommand> commandAfterThreeSeconds(
      SiteId third, SiteView.LinkView... witnessLinks) {
    nowNanos += 3_000 * MS;
    SiteView view = SiteFixtures.view(third, nowNanos / MS, List.of(), List.of());
    dispatch(new SiteEvent.PeerViewReceived(view));
    receiveViewOfWitness(witnessLinks);
    return commandWhenLedBy(A);
  }

  @Test
  void yieldsWhenOnlyUnreachableStandbyCanTakeVacantLease() {
    SiteId third = addReachableThirdSite();
    completeStartup();
    CommandOrigin holder = new CommandOrigin(third, "c1", 1);
    makeActive(holder, third, B);
    receiveViewOfWitness(linkTo(B));
    assertEquals(NOTHING, commandWhenLedBy(A));
    release(holder);
    assertEquals(NOTHING, commandWhenLedBy(A), "the third one gets its chance");
    nowNanos += 10_000 * MS;
    dispatch(new SiteEvent.PeerViewReceived(SiteFixtures.view(third, 2, List.of(), List.of())));
    receiveViewOfWitness(linkTo(B));
    apply(new LeaseCommand.Claim(holder, OBSERVED, 0, 0));
    assertEquals(NOTHING, commandWhenLedBy(A), "it would lose another role");
    apply(new LeaseCommand.Release(holder, OBSERVED, 1));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), commandWhenLedBy(A));
  }

  /** Otherwise the holders would lose their leases in turn for as long as the links are cut. */
  @Test
  void doesNotIsolateOneHolderToReachAnother() {
    SiteId third = addReachableThirdSite();
    completeStartup();
    claim(nextOriginOfB());
    apply(new LeaseCommand.Claim(new CommandOrigin(third, "c1", 1), OBSERVED, 0, 0));
    receiveViewOfWitness(linkTo(B));
    assertEquals(NOTHING, commandWhenLedBy(A));
    receiveViewOfWitness(linkTo(B), linkTo(third));
    assertEquals(Optional.of(new SiteCommand.YieldLeadership(W)), commandWhenLedBy(A));
  }

  private SiteId addReachableThirdSite() {
    SiteId third = new SiteId("c");
    var members = new HashMap<>(settings.members());
    members.put(third, new SiteSettings.Member(false, 10));
    controller = SiteFixtures.controller(settings("", members, settings.services()), nowNanos);
    nowNanos += 6_000 * MS;
    dispatch(new SiteEvent.PeerViewReceived(SiteFixtures.view(third, 1, List.of(), List.of())));
    return third;
  }

  private static SiteView.LinkView linkTo(SiteId site) {
    return new SiteView.LinkView(site, true, 1000, 100, SiteView.ViewId.NONE);
  }

  /** Only the lease store's port is blocked. */
  @Test
  void yieldsOnceWhenReachableSiteHasStaleLeaseStore() {
    becomeActive();
    List<SiteCommand> requests = new ArrayList<>();
    for (int second = 1; second < 60; second++) {
      advanceWithRenewals(1_000);
      for (SiteId site : List.of(B, W)) {
        var replica = new SiteView.LeaseStoreReplicaView("", 1, site.equals(B) ? 9_000 : 100, "");
        SiteView view = SiteFixtures.view(site, 1_000 + second, List.of(), List.of());
        dispatch(new SiteEvent.PeerLinkChanged(site, true, 1000));
        dispatch(
            new SiteEvent.PeerViewReceived(
                view.withPoolsAndNodeState(List.of(), Optional.of(replica), List.of())));
      }
      commandWhenLedBy(second < 20 || second > 40 ? A : W).ifPresent(requests::add);
    }
    assertEquals(List.of(new SiteCommand.YieldLeadership(W)), requests);
  }

  @Test
  void followerNeverYields() {
    loseContactWithHolder();
    assertEquals(NOTHING, commandWhenLedBy(W));
    assertEquals(NOTHING, controller.adjustLeadership(Optional.empty(), nowNanos));
  }

  /** Otherwise two holders would keep taking the leadership from each other. */
  @Test
  void doesNotRequestLeadershipFromAnotherHolder() {
    becomeActive();
    apply(new LeaseCommand.Claim(nextOriginOfB(), OBSERVED, 0, 0));
    advanceWithRenewals(6_000);
    dispatch(new SiteEvent.PeerLinkChanged(W, true, 1000));
    assertEquals(NOTHING, commandWhenLedBy(B));
    assertEquals(REQUESTS_LEADERSHIP, commandWhenLedBy(W));
  }

  @Test
  void requestsLeadershipAfterBeingActiveForAWhile() {
    becomeActive();
    dispatch(new SiteEvent.PeerLinkChanged(B, true, 1000));
    assertEquals(NOTHING, commandWhenLedBy(B));
    advanceWithRenewals(6_000);
    dispatch(new SiteEvent.PeerLinkChanged(B, false, -1));
    assertEquals(NOTHING, commandWhenLedBy(B), "it hears no majority");
    dispatch(new SiteEvent.PeerLinkChanged(B, true, 1000));
    assertEquals(REQUESTS_LEADERSHIP, commandWhenLedBy(B));
    nowNanos += 6_000 * MS;
    assertEquals(NOTHING, commandWhenLedBy(A), "it leads");
  }
}
