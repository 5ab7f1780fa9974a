package dev.mpp.core.plan;

import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.event.SiteSettings.Member;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Three sites with servers and two witnesses. By priority B acknowledges, and not C. */
final class WhoIsCalledTest extends HandPlay {
  private static final SiteId C = new SiteId("c");
  private static final SiteId X = new SiteId("x");

  WhoIsCalledTest() {
    Member witness = new Member(true, 0);
    var members =
        Map.of(
            A,
            new Member(false, 100),
            B,
            new Member(false, 50),
            C,
            new Member(false, 10),
            W,
            witness,
            X,
            witness);
    var pools = Map.of(A, List.of(NODE), B, List.of(OTHER), C, List.of(THIRD));
    PoolConfig pool = PoolConfig.failover("p", Sites.members(List.of(NODE)));
    var service =
        SiteSettings.Service.of(
            S,
            pool,
            pools,
            draft -> {
              draft.rpoZero = true;
              draft.semiSync = true;
              draft.managed = true;
              draft.pollInterval = 1000 * MS;
            });
    controller = Sites.controller(settings("", members, List.of(service)), now);
    becomeActive();
  }

  private NodeAddress called(List<Guard> ofB, SiteId... heardByB) {
    for (int i = 0; i < 30 && view().call().isEmpty(); i++) {
      renewed(300);
      shows(B, OTHER, ofB, heardByB);
      shows(C, THIRD, List.of(), A, W, X);
      poll(writable());
      carryOut(SiteCommand.SemiSync.class);
    }
    return view().call().orElseThrow().server();
  }

  private void shows(SiteId site, NodeAddress server, List<Guard> guards, SiteId... hears) {
    var none = SiteView.Name.NONE;
    var nodes = List.of(Sites.node(server, State.STANDBY, replica().from(NODE), ++views, none));
    PoolView pool =
        new PoolView(
            S,
            "p",
            Status.OK,
            false,
            "",
            Optional.empty(),
            -1,
            nodes,
            "",
            guards,
            Optional.empty());
    var links = Stream.of(hears).map(m -> new LinkView(m, true, 1000, 100, Optional.empty(), none));
    event(new SiteEvent.PeerLink(site, true, 1000));
    event(new SiteEvent.PeerHeard(Sites.view(site, views, List.of(pool), links.toList())));
  }

  @Test
  void whoHasAMajorityWithoutThisSite() {
    assertEquals(OTHER, called(List.of(), A, W, X));
  }

  @Test
  void notWhoHearsThisSiteAlone() {
    assertEquals(THIRD, called(List.of(), A));
  }

  @Test
  void notWhomTheLedgerDoesNotReach() {
    assertEquals(THIRD, called(List.of(new Guard(Guard.Kind.CUT_OFF, "", "")), A, W, X));
  }

  /** B has left its call unanswered: a switchover would wait for it in vain. */
  @Test
  void noRoleIsMovedToASiteThatWouldNotBeCalled() {
    var readyIfCalled = List.of(new Guard(Guard.Kind.NOT_CALLED, "", ""));
    assertEquals(OTHER, called(readyIfCalled, A, W, X));
    renewed(5_000);
    shows(B, OTHER, readyIfCalled, A, W, X);
    poll(writable());
    var drain = new SiteOrder(SiteOrder.Mode.DRAIN, "ann", "power");
    apply(new LedgerCommand.OrderSite(b(), A, Optional.of(drain), "ann", "power"));
    assertFalse(proposes(LedgerCommand.StartSwitchover.class));
  }
}
