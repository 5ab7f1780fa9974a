package dev.mpp.cli.order;

import static dev.mpp.Records.with;
import static dev.mpp.Texts.flat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.AtBench;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.cli.Shell;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.Snapshots;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code mpp takeover --force} against a real server: nothing is ordered that was not typed. */
final class TakeoverCommandTest extends AtBench {

  private static final SiteEvent ORDER =
      new SiteEvent.OperatorTakeover(Snapshots.SERVICE, "alice", "site2 burnt down");

  /** Before anybody types, the site is asked once whether it would refuse. */
  private static final SiteEvent TRIED = new SiteEvent.DryRun(ORDER);

  @BeforeEach
  void start() {

    control.answer = FakeControl.done("site1 claims it");
  }

  private Shell typing(String typed) {
    return bench.shell().typing(typed);
  }

  private Result takeover(String typed) {
    return typing(typed)
        .run("takeover %s --force --reason %s --user alice", SERVICE, "site2 burnt down");
  }

  @Test
  void whatIsKnownIsShownAndTheNameIsTyped() {
    Result r = takeover(SERVICE + "\n");
    assertEquals(0, r.exit(), r.err());
    assertTrue(r.out().contains("site1 would take " + SERVICE + " over"), r.out());
    assertTrue(r.out().contains("site2 was heard"), r.out());
    assertTrue(r.out().contains("acknowledged write"), r.out());
    assertTrue(r.out().contains("Type the service's name to go on:"), r.out());
    assertEquals(List.of(TRIED, ORDER), control.orders);
  }

  @Test
  void anythingElseThatIsTypedOrdersNothing() {
    for (String typed : List.of("", "\n", "yes\n", "y\n", SERVICE + "x\n", "mysql\n")) {
      Result r = takeover(typed);
      assertEquals(1, r.exit(), typed);
      r.complains("not confirmed; nothing was done");
      assertEquals(List.of(TRIED), control.orders, typed);
      control.orders.clear();
    }
  }

  @Test
  void withoutForceOrReasonItIsWrongUsage() {
    Result r = typing(SERVICE + "\n").run("takeover", SERVICE, "--reason", "x");
    assertEquals(2, r.exit());
    assertTrue(r.err().contains("--force"), r.err());
    r = typing(SERVICE + "\n").run("takeover", SERVICE, "--force");
    assertEquals(2, r.exit());
    assertTrue(r.err().contains("--reason"), r.err());
    assertEquals(List.of(), control.orders);
  }

  @Test
  void anUnknownServiceIsRefusedBeforeAnythingIsAsked() {
    Result r = typing("x\n").run("takeover", "mysql.eraser.org", "--force", "--reason", "gone");
    assertEquals(1, r.exit());
    assertTrue(r.err().contains("mysql.eraser.org"), r.err());
    assertTrue(!r.out().contains("Type the"), r.out());
    assertEquals(List.of(), control.orders);
  }

  @Test
  void theSitesRefusalIsTheAnswer() {
    control.answer = FakeControl.refused("the other site is heard, so it is asked", "");
    Result r = takeover(SERVICE + "\n");
    assertEquals(1, r.exit());
    assertTrue((r.out() + r.err()).contains("the other site is heard"), r.out() + r.err());
    r.saysNot("Type the");
    assertEquals(List.of(TRIED), control.orders);
  }

  /** Most of the others burnt down: nobody can agree to anything. */
  @Test
  void withoutAMajorityTheOrderIsRefusedWithAWayOut() {

    control.snapshot = with(control.snapshot, "ledgerFreshAt", Long.MIN_VALUE);
    Result r = takeover(SERVICE + "\n");
    assertEquals(1, r.exit());
    String said = flat(r.all());
    assertTrue(said.contains("hears no majority of the sites and witnesses"), said);
    assertTrue(said.contains("A ledger founded anew"), said);
    assertEquals(List.of(), control.orders);
  }
}
