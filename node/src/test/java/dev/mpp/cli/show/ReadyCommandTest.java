package dev.mpp.cli.show;

import static dev.mpp.Records.with;
import static dev.mpp.Texts.flat;
import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.AtBench;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.cli.OperatorQuestionsTest;
import dev.mpp.core.model.State;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.ledger.Agreement;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code mpp ready}, and what other commands say of it. */
final class ReadyCommandTest extends AtBench {

  @BeforeEach
  void allAreHeardAndAlike() {
    control.snapshot =
        OperatorQuestionsTest.whole(
            Snapshots.snapshot(List.of(Snapshots.healthy(Snapshots.P1, State.ACTIVE)), true));
    standbyHasMode("STRICT_TRANS_TABLES");
  }

  private void standbyHasMode(String mode) {
    control.serversHave(
        "11.4.5-MariaDB-log",
        "sql_mode",
        server -> server.equals(Snapshots.P1) ? "STRICT_TRANS_TABLES" : mode);
  }

  @Test
  void aStandbyLikeTheActiveServerIsReady() {
    Result r = mpp("ready");
    assertTrue(r.out().contains(": READY\n"), r.out() + r.err());
    assertTrue(r.out().contains("10.2.0.1:3306 STANDBY: like the ACTIVE server"), r.out());
    assertEquals(0, r.exit());
    assertFalse(mpp("status").out().contains("differs"), "status says nothing");
  }

  @Test
  void aDifferenceIsSaidEverywhereAndKeepsNobodyFromAFailover() {
    standbyHasMode("ANSI");
    Result r = mpp("ready", SERVICE);
    assertEquals(4, r.exit(), r.out() + r.err());
    assertTrue(flat(r.out()).contains("BREAKS SQL_MODE sql_mode is ANSI, and"), r.out());
    assertTrue(mpp("ready", "--json").out().contains("\"name\" : \"SQL_MODE\""));
    assertTrue(
        flat(mpp("status").out())
            .contains("! 10.2.0.1:3306 differs from the ACTIVE server: sql_mode is"));
    assertTrue(
        flat(mpp("why-not", SERVICE, "site2").out())
            .contains("After a takeover: 10.2.0.1:3306 differs"));
  }

  @Test
  void aServerThatWasNotComparedIsNotSaidToBeReady() {
    control.traits = (site, service, server) -> Optional.empty();
    Result r = mpp("ready");
    assertEquals(4, r.exit(), r.out());
    assertTrue(r.out().contains("not compared with the ACTIVE server yet"), r.out());
  }

  @Test
  void aPairHasNoMajorityAndFailsOverAllTheSame() {
    NodeSnapshot s = Snapshots.standard();
    var pair = new Agreement.Health("", "pair: site2 up", 0, 1);
    control.snapshot = with(s, "peers", s.peers().subList(0, 1), "ledger", pair);
    Result r = mpp("ready");
    assertTrue(flat(r.out()).contains("site2 takes over when there is proof"), r.out());
    assertTrue(r.out().contains("site2     would take over"), r.out());
    assertEquals(4, r.exit(), "a server of site1 is down");

    Result plan = mpp("plan", "failover", "--site-lost", "site1");
    assertEquals(0, plan.exit(), plan.out());
    String text = flat(plan.out());
    assertTrue(text.contains("site2 takes over when there is proof that site1 is gone"), text);
    assertTrue(text.contains("proof 9.0 s nothing of site1 answers"), text);
    assertTrue(!text.contains("election"), text);
  }

  @Test
  void withoutAMajorityAFailoverWouldNotWork() {
    control.snapshot = Snapshots.standard();
    Result r = mpp("ready");
    assertEquals(1, r.exit(), r.out() + r.err());
    assertTrue(flat(r.out()).contains("NOT READY a failover would NOT work now"), r.out());
    assertEquals(1, mpp("ready", "no.such.service").exit());
  }
}
