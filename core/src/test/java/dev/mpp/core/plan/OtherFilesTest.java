package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** By its mpp.yml the other site opens its server under another lease than this one. */
final class OtherFilesTest extends HandPlay {
  @Test
  void aSiteThatWasTakenOutClaimsNothingUntilItIsLetInAgain() {
    standby(stopped());
    event(new SiteEvent.PeerDisowns(B, false));
    at(20_000);
    at(30_000);
    assertFalse(claims());
    assertContains(sentence(), "runs with an mpp.yml that lacks this site");
    claimsOnceTheFilesAgree();
  }

  @Test
  void oneThatServesStopsOnlyWhenTheOtherOneTakesWrites() {
    becomeActive();
    renewed(3000);
    event(new SiteEvent.PeerDisowns(B, false));
    assertTrue(take(SiteCommand.FenceNode.class).isEmpty(), this::sentence);
    event(new SiteEvent.PeerDisowns(B, true));
    assertFalse(take(SiteCommand.FenceNode.class).isEmpty(), this::sentence);
  }

  @Test
  void aServiceThatHasAnotherNameThereIsNotClaimed() {
    standby(stopped());
    var nodes = List.of(Sites.node(OTHER, State.ACTIVE, writable(), 1, SiteView.Name.NONE));
    var name = new ServiceName("renamed.example.com");
    var pool =
        new PoolView(
            name, "p", Status.OK, true, "", Optional.empty(), 0, nodes, "", List.of(), callOfB);
    event(new SiteEvent.PeerLink(B, true, 1000));
    for (int second = 1; second <= 20; second++) {
      event(new SiteEvent.PeerHeard(Sites.view(B, 1, second, List.of(pool), List.of())));
      at(second * 1000L);
      assertFalse(claims());
    }
    assertContains(sentence(), "under the name " + name);
    claimsOnceTheFilesAgree();
  }

  private void claimsOnceTheFilesAgree() {
    runOfB++;
    for (int second = 0; !claims(); second++) {
      assertTrue(second < 15, this::sentence);
      viewOfB(false, State.STANDBY, replica());
      pollAfter(1000, stopped());
      tick();
    }
  }
}
