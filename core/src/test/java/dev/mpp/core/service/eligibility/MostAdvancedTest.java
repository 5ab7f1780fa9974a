package dev.mpp.core.service.eligibility;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a site promotes its most advanced server under {@code replication: managed}. */
final class MostAdvancedTest extends ControllerFixture {
  /** Starts three healthy servers, of which the first is ACTIVE. */
  MostAdvancedTest() {
    start(ControllerFixture::asynchronous, FIRST_SERVER, SECOND_SERVER, THIRD_SERVER);
    becomeActive();
    for (int i = 0; i < 3; i++) {
      poll(writable("0-1-20").noSource());
      poll(SECOND_SERVER, replicaAt("0-1-20"));
      poll(THIRD_SERVER, replicaAt("0-1-20"));
    }
    assertEquals(ServerState.STANDBY, poolServer(SECOND_SERVER).state());
    assertEquals(ServerState.STANDBY, poolServer(THIRD_SERVER).state());
    commands.clear();
  }

  private static FactsBuilder replicaAt(String executed) {
    return replica(executed).from(FIRST_SERVER);
  }

  private void timeOutActivePoll() {
    timeOutPolls(FIRST_SERVER, 1);
    nowNanos += MS;
  }

  /**
   * Fails the ACTIVE server, delivers these poll results and returns the server chosen for
   * promotion.
   */
  private ServerAddress successor(FactsBuilder second, FactsBuilder third) {
    timeOutActivePoll();
    List<ServerAddress> asked = takeImmediatePolls();
    assertTrue(asked.containsAll(List.of(SECOND_SERVER, THIRD_SERVER)), "asked at once: " + asked);
    poll(SECOND_SERVER, second);
    poll(THIRD_SERVER, third);
    return failOverAndGetCandidate();
  }

  private ServerAddress failOverAndGetCandidate() {
    repeat(4, this::timeOutActivePoll);
    completePendingFences(true);
    tick();
    return takeLast(SiteCommand.PreparePromotion.class).server();
  }

  @Test
  void promotesMostAdvancedServerRegardlessOfPoolOrder() {
    assertEquals(THIRD_SERVER, successor(replicaAt("0-1-18"), replicaAt("0-1-20")));
    SiteCommand.AppendJournal entry = journal("position").getFirst();
    assertEquals(THIRD_SERVER.toString(), entry.subject());
    assertContains(entry.reason(), SECOND_SERVER.toString());
  }

  @Test
  void countsReceivedButUnappliedTransactions() {
    assertEquals(
        THIRD_SERVER, successor(replicaAt("0-1-19"), replicaAt("0-1-10").received("0-1-20")));
  }

  /** Lets the second server apply one transaction per poll, up to number 24. */
  private FactsBuilder slowSecondServer(String received) {
    for (int executed = 21; executed <= 24; executed++) {
      advanceWithRenewals(1_000);
      poll(writable(received).noSource());
      poll(SECOND_SERVER, replicaAt("0-1-" + executed).received(received));
    }
    return replicaAt("0-1-24").received(received);
  }

  @Test
  void prefersClearlyFasterServerWithSameTransactions() {
    assertEquals(THIRD_SERVER, successor(slowSecondServer("0-1-90"), replicaAt("0-1-90")));
    assertContains(journal("position").getFirst().reason(), "longer to apply its relay log");
  }

  @Test
  void ignoresSmallDifferenceInCatchUpTime() {
    assertEquals(SECOND_SERVER, successor(slowSecondServer("0-1-26"), replicaAt("0-1-26")));
  }

  @Test
  void keepsSlowServerThatHasMoreTransactions() {
    assertEquals(SECOND_SERVER, successor(slowSecondServer("0-1-90"), replicaAt("0-1-89")));
  }

  @Test
  void keepsSlowServerThatIsStillReceiving() {
    FactsBuilder receiving = slowSecondServer("0-1-89").received("0-1-90");
    poll(SECOND_SERVER, receiving);
    assertEquals(SECOND_SERVER, successor(receiving, replicaAt("0-1-90")));
  }

  @Test
  void keepsSlowServerWhenFasterServerHasOnlyAnOldPosition() {
    slowSecondServer("0-1-90");
    timeOutActivePoll();
    assertEquals(SECOND_SERVER, failOverAndGetCandidate());
  }

  @Test
  void keepsSlowServerWhenFasterServerHasNoDeadManSwitch() {
    assertEquals(
        SECOND_SERVER, successor(slowSecondServer("0-1-90"), replicaAt("0-1-90").noDeadMan()));
  }

  @Test
  void poolOrderBreaksTie() {
    assertEquals(SECOND_SERVER, successor(replicaAt("0-1-20"), replicaAt("0-1-20")));
  }

  /** Each server has transactions that the other lacks, so either choice loses data. */
  @Test
  void poolOrderDecidesBetweenDivergedServers() {
    poll(SECOND_SERVER, replicaAt("0-1-20,0-2-1"));
    poll(THIRD_SERVER, replicaAt("0-1-21"));
    assertEquals(SECOND_SERVER, successor(replicaAt("0-1-20,0-2-1"), replicaAt("0-1-21")));
  }

  /** The second server was polled while its source was still sending. */
  @Test
  void ignoresPositionsPolledBeforeActiveWasLost() {
    poll(SECOND_SERVER, replicaAt("0-1-18"));
    nowNanos += MS;
    timeOutActivePoll();
    poll(THIRD_SERVER, replicaAt("0-1-20"));
    assertEquals(SECOND_SERVER, failOverAndGetCandidate());
  }

  /** The replica appears to be ahead only because it was polled later. */
  @Test
  void neverRanksReplicaAheadOfItsSource() {
    assertEquals(
        SECOND_SERVER, successor(replicaAt("0-1-18"), replicaAt("0-1-20").from(SECOND_SERVER)));
  }
}
