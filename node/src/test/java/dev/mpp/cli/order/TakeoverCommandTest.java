package dev.mpp.cli.order;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.OperatorBench;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code mpp takeover --force} against a real server: nothing is ordered that was not typed. */
final class TakeoverCommandTest {
  private static final String SERVICE = Snapshots.SERVICE.name();

  private OperatorBench bench;

  @BeforeEach
  void start() throws Exception {
    bench = new OperatorBench();
    bench.control.answer = FakeControl.done("site1 claims it");
  }

  @AfterEach
  void stop() {
    bench.close();
  }

  private OperatorBench.Result takeover(String typed) {
    return bench.typing(
        typed, "takeover", SERVICE, "--force", "--reason", "site2 burnt down", "--user", "alice");
  }

  @Test
  void whatIsKnownIsShownAndTheNameIsTyped() {
    OperatorBench.Result r = takeover(SERVICE + "\n");
    assertEquals(0, r.exit(), r.err());
    assertTrue(r.out().contains("site1 would take " + SERVICE + " over"), r.out());
    assertTrue(r.out().contains("site2 was heard"), r.out());
    assertTrue(r.out().contains("acknowledged write"), r.out());
    assertTrue(r.out().contains("Type the service's name to go on:"), r.out());
    SiteEvent.OperatorTakeover order = (SiteEvent.OperatorTakeover) bench.control.orders.getLast();
    assertEquals(
        new SiteEvent.OperatorTakeover(Snapshots.SERVICE, "alice", "site2 burnt down"), order);
  }

  @Test
  void anythingElseThatIsTypedOrdersNothing() {
    for (String typed : List.of("", "\n", "yes\n", "y\n", SERVICE + "x\n", "mysql\n")) {
      OperatorBench.Result r = takeover(typed);
      assertEquals(1, r.exit(), typed);
      assertTrue(r.err().contains("not confirmed; nothing was done"), r.err());
    }
    assertTrue(bench.control.orders.stream().allMatch(SiteEvent.DryRun.class::isInstance));
  }

  @Test
  void withoutForceOrReasonItIsWrongUsage() {
    OperatorBench.Result r = bench.typing(SERVICE + "\n", "takeover", SERVICE, "--reason", "x");
    assertEquals(2, r.exit());
    assertTrue(r.err().contains("--force"), r.err());
    r = bench.typing(SERVICE + "\n", "takeover", SERVICE, "--force");
    assertEquals(2, r.exit());
    assertTrue(r.err().contains("--reason"), r.err());
    assertEquals(List.of(), bench.control.orders);
  }

  @Test
  void anUnknownServiceIsRefusedBeforeAnythingIsAsked() {
    OperatorBench.Result r =
        bench.typing("x\n", "takeover", "mysql.eraser.org", "--force", "--reason", "gone");
    assertEquals(1, r.exit());
    assertTrue(r.err().contains("mysql.eraser.org"), r.err());
    assertTrue(!r.out().contains("Type the"), r.out());
    assertEquals(List.of(), bench.control.orders);
  }

  @Test
  void theSitesRefusalIsTheAnswer() {
    bench.control.answer = FakeControl.refused("the other site is heard, so it is asked", "");
    OperatorBench.Result r = takeover(SERVICE + "\n");
    assertEquals(1, r.exit());
    assertTrue((r.out() + r.err()).contains("the other site is heard"), r.out() + r.err());
    assertTrue(!r.out().contains("Type the"), r.out());
  }

  /** Most of the others burnt down: nobody can agree to anything. */
  @Test
  void withoutAMajorityTheOrderIsRefusedWithAWayOut() {
    NodeSnapshot s = bench.control.snapshot;
    bench.control.snapshot =
        new NodeSnapshot(
            s.takenAt(),
            s.local(),
            s.peers(),
            s.services(),
            s.ledger(),
            Long.MIN_VALUE,
            s.insecure(),
            s.lastEventSequence());
    OperatorBench.Result r = takeover(SERVICE + "\n");
    assertEquals(1, r.exit());
    String said = (r.out() + r.err()).replaceAll("\\s+", " ");
    assertTrue(said.contains("hears no majority of the sites and witnesses"), said);
    assertTrue(said.contains("A ledger founded anew"), said);
    assertEquals(List.of(), bench.control.orders);
  }
}
