package dev.mpp.cli;

import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.Snapshots;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What an operator sees of twins and says to them, against a real server on loopback. */
final class TwinCommandsTest extends AtBench {

  @BeforeEach
  void start() throws Exception {
    control.snapshot = Snapshots.twin(true, true);
  }

  @Test
  void statusSaysWhichInstanceThisIsAndWhoActs() {
    Result passive = mpp("status", "--all");
    assertTrue(passive.out().contains("\nMPP 0.1.0 at site1 instance b, "), passive.out());
    assertTrue(passive.out().contains("\nTWIN " + Snapshots.TWIN + "\n"), passive.out());
    assertTrue(
        passive.out().contains("\n     a: acts, version 0.1.0, heard 0.2 s ago\n"), passive.out());
    assertFalse(passive.out().contains("nobody of this site takes over"), passive.out());
    control.snapshot = Snapshots.twin(false, false);
    String alone = mpp("status", "--all").out();
    assertTrue(
        alone.contains("the other instance is not there: nobody of this site takes over"), alone);
  }

  @Test
  void statusAsJsonHasBoth() throws Exception {
    JsonNode status = new ObjectMapper().readTree(mpp("status", "--json").out());
    assertEquals("b", status.at("/local/instance").asText());
    assertTrue(status.at("/local/passive").asBoolean(false));
    assertTrue(status.at("/twin/up").asBoolean(false));
    assertEquals(210, status.at("/twin/heard_age_millis").asLong());
    assertFalse(status.at("/twin/view/passive").asBoolean(true));
    control.snapshot = Snapshots.standard();
    assertTrue(
        new ObjectMapper().readTree(mpp("status", "--json").out()).path("twin").isMissingNode());
  }

  @Test
  void aHandoverGoesThroughAsWritten() {
    Result wrong = mpp("twin", "handover", "b");
    assertEquals(2, wrong.exit(), wrong.out());
    assertEquals(List.of(), control.orders);

    control.answer = FakeControl.done("b takes over from a");
    Result done = mpp("twin", "handover", "--user", "ann", "--reason", "kernel\nof lvs1");
    assertEquals(new Result(0, "OK: b takes over from a\n", ""), done);
    assertEquals(
        List.<SiteEvent>of(new SiteEvent.OperatorTwin("ann", "kernel of lvs1")), control.orders);

    control.answer = FakeControl.refused("b is passive: ask a, which acts", "");
    Result refused = mpp("twin", "handover", "--user", "ann", "--reason", "x");
    assertEquals(1, refused.exit(), refused.out());
    assertTrue((refused.out() + refused.err()).contains("ask a, which acts"), refused.toString());
  }

  @Test
  void theCommandsAreExplained() {
    assertTrue(mpp("twin", "--help").out().contains("handover"));
    assertTrue(mpp("twin", "handover", "--help").out().contains("3 unreachable"));
  }

  @Test
  void aSiteWithOneInstanceSaysNothingOfTwins() {
    control.snapshot = Snapshots.standard();
    assertFalse(mpp("status", "--all").out().contains("TWIN"));
  }
}
