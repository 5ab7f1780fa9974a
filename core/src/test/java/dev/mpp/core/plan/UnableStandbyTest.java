package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.explain.Fault;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** A standby that could not take writes: it says so before, and goes last. */
final class UnableStandbyTest {
  private static final String FULL = "the disk is full (Errcode: 28)";

  private static ServerFacts unable(ServerFacts f) {
    return f.with(f.vitals().unable(FULL));
  }

  private static final class Play extends HandPlay {
    Play(NodeAddress... servers) {
      super(servers);
    }

    private boolean claims() {
      return take(SiteCommand.Propose.class).stream()
          .anyMatch(p -> p.command() instanceof LedgerCommand.Claim);
    }

    private PoolView view() {
      return controller.view(now, Map.of()).pool(S).orElseThrow();
    }
  }

  @Test
  void leavesAFreeRoleToOthersFirstAndTakesItAllTheSame() {
    Play play = new Play(HandPlay.NODE);
    play.standby(unable(HandPlay.facts(true, true, false)));
    play.at(4000);
    play.at(9500);
    assertFalse(play.claims(), "another site may have a disk");
    PoolView view = play.view();
    assertFalse(view.eligible());
    List<Guard> named = view.guards().stream().filter(g -> g.what().contains(FULL)).toList();
    assertEquals(1, named.size(), () -> view.guards().toString());
    assertEquals(Guard.Kind.NODE, named.getFirst().kind());
    assertTrue(view.nodes().getFirst().message().contains(FULL), view.nodes().toString());
    play.at(10_500);
    play.at(11_000);
    assertTrue(play.claims(), () -> play.controller.sentence(HandPlay.S, play.now));
  }

  /** It claimed the role only to give it up again: the service stayed down for good. */
  @Test
  void opensTheServerThatItClaimedTheRoleFor() {
    Play play = new Play(HandPlay.NODE);
    ServerFacts full = unable(HandPlay.facts(true, true, false));
    play.standby(full);
    int releases = 0;
    while (play.now < 20_000 * HandPlay.MS) {
      play.now += 100 * HandPlay.MS;
      play.fenced(true);
      play.poll(full);
      play.event(new SiteEvent.Tick());
      releases += play.proposals(LedgerCommand.Release.class);
      play.prepared();
      play.commit();
      if (!play.take(SiteCommand.MakeWritable.class).isEmpty()) {
        assertEquals(0, releases, "the role is not given up in between");
        return;
      }
    }
    throw new AssertionError(play.controller.sentence(HandPlay.S, play.now));
  }

  @Test
  void oneThatDoesNotReplicateIsNotSaidToCatchUp() {
    for (boolean runs : List.of(true, false)) {
      Play play = new Play(HandPlay.NODE);
      play.standby(HandPlay.facts(true, true, runs));
      PoolView v = play.view();
      List<Guard> behind = List.of(new Guard(Guard.Kind.NOT_IN_SYNC, "may be missing", ""));
      PoolView unlisted =
          new PoolView(
              v.service(),
              v.name(),
              v.status(),
              false,
              "",
              v.best(),
              0,
              v.nodes(),
              "",
              behind,
              v.call());
      Fault fault = Fault.of(HandPlay.B, unlisted, false).getLast();
      assertEquals(runs, fault.text(OptionalLong.empty()).contains("catching up"), fault::toString);
      assertTrue(fault.remedy().contains("mpp why-not " + HandPlay.S), fault::toString);
    }
  }

  /** To recover it is refused until then. */
  @Test
  void oneThatAnOverrideHoldsInAFailedStateIsSaidToBeLiftedFirst() {
    Play play = new Play(HandPlay.NODE);
    play.standby(HandPlay.facts(true, true, false));
    play.event(
        new SiteEvent.OperatorOverride(
            HandPlay.S,
            HandPlay.NODE,
            NodeOverride.parse("state", "FAILED_ONLINE"),
            0,
            0,
            "ann",
            "its disk is slow"));
    assertEquals(
        List.of("mpp server unset " + HandPlay.NODE),
        play.view().guards().stream()
            .filter(g -> g.kind() == Guard.Kind.NODE)
            .map(Guard::remedy)
            .toList());
  }

  @Test
  void anotherServerOfTheSiteIsPromotedBeforeIt() {
    NodeAddress second = NodeAddress.parse("10.0.0.2:3306");
    NodeAddress third = NodeAddress.parse("10.0.0.3:3306");
    Play play = new Play(HandPlay.NODE, second, third);
    play.becomeActive();
    for (int i = 0; i < 3; i++) {
      play.poll(HandPlay.facts(false, true, false));
      play.poll(second, unable(HandPlay.facts(true, true, true)));
      play.poll(third, HandPlay.facts(true, true, true));
    }
    play.commands.clear();
    for (int i = 0; i < 5; i++) {
      play.event(
          new SiteEvent.NodeUnreachable(HandPlay.S, HandPlay.NODE, "connection refused", false, 0));
      play.now += HandPlay.MS;
    }
    play.fenced(true);
    play.event(new SiteEvent.Tick());
    assertEquals(
        List.of(third),
        play.take(SiteCommand.Prepare.class).stream().map(SiteCommand.Prepare::node).toList());
    assertTrue(
        play.take(SiteCommand.Journal.class).stream()
            .anyMatch(j -> j.reason().contains(second + ", which could not take writes")));
  }
}
