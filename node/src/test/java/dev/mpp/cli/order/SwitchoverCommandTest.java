package dev.mpp.cli.order;

import static dev.mpp.Records.with;
import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.AtBench;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** {@code mpp switchover}, {@code mpp site} and {@code mpp prefer} against a real server. */
final class SwitchoverCommandTest extends AtBench {
  private static final SiteId ONE = new SiteId("site1");
  private static final SiteId TWO = new SiteId("site2");

  /** The snapshot with another grant, and with the phase that site1 shows. */
  private static NodeSnapshot snapshot(LeaseEntry entry, String phase, long acknowledged) {
    NodeSnapshot s = Snapshots.inServices(Snapshots.standard(), "entry", entry);
    var peers =
        s.peers().stream()
            .map(p -> with(p, "view", p.view().map(w -> view(w, "", acknowledged))))
            .toList();
    return with(
        s, "takenAt", Snapshots.NOW, "local", view(s.local(), phase, acknowledged), "peers", peers);
  }

  private static SiteView view(SiteView v, String phase, long acknowledged) {
    var roles = List.of(new SiteView.RoleView(Snapshots.SERVICE, acknowledged));
    return with(
        Snapshots.inPools(v, "phase", phase), "roles", acknowledged == 0 ? List.of() : roles);
  }

  private static LeaseEntry entry(
      SiteId holder,
      long epoch,
      Optional<SwitchoverEntry> move,
      Optional<SwitchoverEntry.Outcome> last) {
    LeaseEntry g = Snapshots.standard().services().getFirst().entry();
    return g.change()
        .epoch(epoch)
        .holder(holder, "run")
        .serving(true)
        .servedBy(Optional.of(holder))
        .stated(1)
        .openedBy(Optional.empty())
        .settings(with(OperatorSettings.NONE, "switchover", move, "lastSwitchover", last))
        .build();
  }

  /** The switchover with that id is over, and the sites follow that epoch; 0: not yet. */
  private void moved(String id, long acknowledged) {
    var done = Optional.of(new SwitchoverEntry.Outcome(id, TWO, true, ""));
    control.publish(snapshot(entry(TWO, 8, Optional.empty(), done), "", acknowledged));
  }

  private SiteEvent.OperatorSwitchover ordered() {
    while (control.orders.isEmpty()) {
      Thread.onSpinWait();
    }
    return (SiteEvent.OperatorSwitchover) control.orders.getFirst();
  }

  private static SwitchoverEntry move(SiteEvent.OperatorSwitchover o, Optional<GtidSet> position) {
    return new SwitchoverEntry(o.id(), o.target(), o.budget(), o.by(), o.reason(), position);
  }

  private void play(Consumer<SiteEvent.OperatorSwitchover> ledger) {
    Thread unused = Thread.startVirtualThread(() -> ledger.accept(ordered()));
  }

  @Test
  void aDryRunNamesEveryConditionAndOrdersNothing() {
    Result refused = mpp("switchover", "--to", "site2", "--dry-run");
    assertEquals(1, refused.exit());
    assertTrue(refused.out().contains("ok   role      site1 is ACTIVE in epoch 7"), refused.out());
    assertTrue(refused.out().contains("NO   answers   [site3] is not heard"), refused.out());
    assertTrue(
        refused.out().contains("ok   ready     site2: ready to take over with 10.2.0.1:3306"),
        refused.out());
    assertTrue(refused.err().contains("--ignore-silent leaves it out"), refused.err());
    Result possible = mpp("switchover", "--to", "site2", "--dry-run", "--ignore-silent");
    assertEquals(0, possible.exit());
    assertTrue(possible.out().contains("possible: "), possible.out());
    assertTrue(control.orders.isEmpty());
  }

  @Test
  void afterAPlannedMoveTheFormerActiveCanFollow() {
    control.serversHave("11.4.5-MariaDB", "server_id", server -> "7");
    Result refused = mpp("switchover", "--to", "site2", "--ignore-silent", "--reason", "x");
    assertEquals(1, refused.exit());
    assertTrue(refused.err().contains("it has the server_id of the ACTIVE (7)"), refused.err());
    assertTrue(refused.err().contains("--force goes on without it"), refused.err());
    assertTrue(control.orders.isEmpty());
    Result forced = mpp("switchover", "--to", "site2", "--ignore-silent", "--force", "--dry-run");
    assertEquals(0, forced.exit(), forced.err());
  }

  @Test
  void thePhasesAreToldUntilEverySiteFollows() {
    control.answer = FakeControl.done("moving");
    play(
        o -> {
          Optional<SwitchoverEntry> begun = Optional.of(move(o, Optional.empty()));
          control.publish(snapshot(entry(ONE, 7, begun, Optional.empty()), "FENCE", 0));
          Optional<SwitchoverEntry> given =
              Optional.of(move(o, Optional.of(GtidSet.parse("0-1-4711"))));
          control.publish(snapshot(entry(ONE, 7, given, Optional.empty()), "", 0));
          moved(o.id(), 0);
          moved(o.id(), 8);
        });
    Result r =
        mpp(
            "switchover",
            "--to",
            "site2",
            "--ignore-silent",
            "--timeout",
            "7",
            "--reason",
            "racks",
            "--user",
            "ann");
    assertEquals(0, r.exit(), r.err());
    SiteEvent.OperatorSwitchover o = ordered();
    assertEquals(TWO, o.target());
    assertEquals(7_000_000_000L, o.budget());
    assertEquals("racks", o.reason());
    int fence = r.out().indexOf("FENCE        at site1");
    int takeOver = r.out().indexOf("TAKE_OVER    at site2");
    int acknowledge = r.out().indexOf("ACKNOWLEDGE  at site2");
    int done = r.out().indexOf("done: site2 is ACTIVE in epoch 8");
    assertTrue(0 < fence && fence < takeOver && takeOver < acknowledge, r.out());
    assertTrue(acknowledge < done, r.out());
  }

  @Test
  void aRollBackSaysWhyAndWhoHasTheRole() {
    control.answer = FakeControl.done("moving");
    play(
        o -> {
          var failed = new SwitchoverEntry.Outcome(o.id(), TWO, false, "site2 is not heard");
          control.publish(snapshot(entry(ONE, 7, Optional.empty(), Optional.of(failed)), "", 0));
        });
    Result r = mpp("switchover", "--to", "site2", "--ignore-silent", "--reason", "x");
    assertEquals(1, r.exit());
    assertTrue(
        r.err().contains("rolled back: site2 is not heard; site1 has the role, epoch 7"), r.err());
  }

  @Test
  void theSameOrderJoinsWhatIsUnderWayAndNothingHappensAtTheTarget() {
    SwitchoverEntry other = new SwitchoverEntry("other", TWO, 1, "bob", "before", Optional.empty());
    control.snapshot = snapshot(entry(ONE, 7, Optional.of(other), Optional.empty()), "CATCH_UP", 0);
    Result refused = mpp("switchover", "--to", "site2", "--dry-run", "--ignore-silent");
    assertTrue(refused.err().contains("a switchover to site2 is under way"), refused.err());
    control.snapshot = snapshot(entry(TWO, 8, Optional.empty(), Optional.empty()), "", 0);
    Result nothing = mpp("switchover", "--to", "site2", "--reason", "x");
    assertEquals(0, nothing.exit());
    assertTrue(nothing.out().contains("nothing to do: site2 is ACTIVE already"), nothing.out());
    assertTrue(control.orders.isEmpty());
  }

  /** Two people order the same: the second one hears the end of the first one's move. */
  @Test
  void anEarlierOrderForTheSameTargetIsFollowedToItsEnd() {
    control.answer = FakeControl.done("moving");
    SwitchoverEntry other =
        new SwitchoverEntry("other", TWO, 1_000_000, "bob", "racks", Optional.empty());
    play(
        o -> {
          control.publish(
              snapshot(entry(ONE, 7, Optional.of(other), Optional.empty()), "CATCH_UP", 0));
          moved("other", 8);
        });
    Result r = mpp("switchover", "--to", "site2", "--ignore-silent", "--reason", "x");
    assertEquals(0, r.exit(), r.err());
    assertTrue(r.out().contains("done: site2 is ACTIVE in epoch 8"), r.out());
  }

  /** The other one was over before this one's watcher saw it. */
  @Test
  void anEarlierOrderThatIsOverAlreadyIsTheEndToo() {
    control.answer = FakeControl.done("moving");
    play(o -> moved("other", 8));
    Result r = mpp("switchover", "--to", "site2", "--ignore-silent", "--reason", "x");
    assertEquals(0, r.exit(), r.err());
    assertTrue(r.out().contains("done: site2 is ACTIVE in epoch 8"), r.out());
  }

  @Test
  void whatIsMissingOnTheCommandLineIsNamed() {
    assertEquals(2, mpp("switchover", "--reason", "x").exit());
    assertTrue(mpp("switchover", "--reason", "x").err().contains("needs --to SITE"));
    assertTrue(mpp("switchover", "--to", "site2").err().contains("needs --reason"));
    Result unknown = mpp("switchover", "--to", "nowhere", "--reason", "x");
    assertEquals(1, unknown.exit());
    assertTrue(
        unknown.err().contains("there is no site nowhere; there is site1, site2, site3"),
        unknown.err());
    assertTrue(mpp("prefer", "mysql.eraser.com").err().contains("needs a SITE, or --none"));
    assertTrue(mpp("site", "drain", "site1").err().contains("needs --reason"));
  }

  @Test
  void anOrderAboutASiteIsInForceWhenTheLedgerSaysSo() {
    control.answer = FakeControl.begun("ordering site2");
    Result late = mpp("--timeout", "1", "site", "drain", "site2", "--reason", "power");
    assertEquals(1, late.exit());
    assertTrue(late.err().contains("the ledger did not confirm it"), late.err());
    control.snapshot = snapshot(entry(ONE, 7, Optional.empty(), Optional.empty()), "", 0);
    Result none = mpp("site", "return", "site2");
    assertEquals(new Result(0, "OK: ordering site2\n", ""), none);
    assertEquals(
        new SiteEvent.OperatorSite(TWO, Optional.empty(), System.getProperty("user.name", ""), ""),
        control.orders.getLast());
  }

  @Test
  void aDryRunOrdersNothingWhateverTheCommand() {
    control.answer = FakeControl.begun("as judged");
    for (String command :
        List.of(
            "switchover --cancel",
            "pause",
            "resume",
            "site drain site1",
            "site return site1",
            "prefer mysql.eraser.com --none",
            "recover --pool mysql.eraser.com",
            "activate-primary",
            "twin handover",
            "takeover mysql.eraser.com --force")) {
      Result r = mpp(command + " --dry-run");
      assertEquals(0, r.exit(), () -> command + ": " + r.err());
      assertTrue(r.out().contains("Dry run. This would happen:\n  "), r.out());
      assertInstanceOf(SiteEvent.DryRun.class, control.orders.getLast(), command);
    }
    assertTrue(control.orders.stream().allMatch(SiteEvent.DryRun.class::isInstance));
    control.answer = FakeControl.refused("not now", "wait");
    Result refused = mpp("pause", "--dry-run");
    assertEquals(new Result(1, "", "mpp: refused: not now\n  -> wait\n"), refused);
    Result none = mpp("notify", "test", "--dry-run");
    assertEquals(new Result(2, "", "mpp notify test: it has no dry run; nothing was done\n"), none);
  }
}
