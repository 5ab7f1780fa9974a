package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.THIRD_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ConsistencyRiskTrackerTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);
  private final InSyncSetState inSyncSet = new InSyncSetState(context.lease());
  private final ConsistencyRiskTracker riskTracker =
      new ConsistencyRiskTracker(context, inSyncSet, olderCopies);

  ConsistencyRiskTrackerTest() {
    activateFirstServer(writable());
  }

  private Set<ConsistencyRisk> risksAfterView(int incarnation, FactsBuilder facts) {
    receiveViewOfB(incarnation, ServerState.STANDBY, facts);
    riskTracker.exchangeRiskNotifications(step());
    return riskTracker.consistencyRisks(observation(REMOTE_SERVER, facts)).keySet();
  }

  @Test
  void unsentWritesAffectReplicasAndInvalidateInSyncSet() {
    riskTracker.markReplicasInconsistent(observation(FIRST_SERVER, writable()), "reset", step());
    assertEquals(Set.of(), storedRisks(FIRST_SERVER));
    assertEquals(Set.of(ConsistencyRisk.GTID_REUSE), storedRisks(SECOND_SERVER));
    assertTrue(inSyncSet.isInvalid());
  }

  @Test
  void notifiesRemoteSiteUntilItReportsRisk() {
    riskTracker.markReplicasInconsistent(observation(FIRST_SERVER, writable()), "reset", step());
    assertEquals(Set.of(ConsistencyRisk.GTID_REUSE), risksAfterView(1, replica()));
    assertEquals(
        List.of(REMOTE_SERVER), context.persistentStates().get(FIRST_SERVER).unnotifiedServers());
    risksAfterView(1, replica().withRisk(ConsistencyRisk.GTID_REUSE));
    assertEquals(List.of(), context.persistentStates().get(FIRST_SERVER).unnotifiedServers());
  }

  private Set<ConsistencyRisk> risksAfterThirdServerJoins() {
    riskTracker.onPoolChanged(List.of(FIRST_SERVER, SECOND_SERVER));
    riskTracker.exchangeRiskNotifications(step());
    return storedRisks(THIRD_SERVER);
  }

  @Test
  void newMemberSharesRiskOfUnsentWritesUntilItIsRepaired() {
    context.persistentStates().addRisk(SECOND_SERVER, ConsistencyRisk.GTID_REUSE, "reset");
    assertEquals(Set.of(ConsistencyRisk.GTID_REUSE), risksAfterThirdServerJoins());
    assertEquals(Set.of(), storedRisks(FIRST_SERVER));

    context.persistentStates().clearRisks(THIRD_SERVER);
    riskTracker.exchangeRiskNotifications(step());
    assertEquals(Set.of(), storedRisks(THIRD_SERVER));
  }

  @Test
  void newMemberSharesRiskOfUnsentWritesAtOtherSite() {
    risksAfterView(1, replica().withRisk(ConsistencyRisk.GTID_REUSE));
    assertEquals(Set.of(ConsistencyRisk.GTID_REUSE), risksAfterThirdServerJoins());
  }

  @Test
  void newMemberDoesNotShareRiskOfOneReplica() {
    context.persistentStates().addRisk(SECOND_SERVER, ConsistencyRisk.SKIPPED_CHANGES, "skipped");
    assertEquals(Set.of(), risksAfterThirdServerJoins());
  }

  @Test
  void acceptsRepairFromProcessThatReportedRisk() {
    risksAfterView(1, replica().withRisk(ConsistencyRisk.GTID_REUSE));
    assertEquals(Set.of(), risksAfterView(1, replica()));
  }

  @Test
  void restoresRiskThatDisappearedWithRestart() {
    risksAfterView(1, replica().withRisk(ConsistencyRisk.GTID_REUSE));
    assertEquals(Set.of(ConsistencyRisk.GTID_REUSE), risksAfterView(2, replica()));
  }

  @Test
  void replicationFilterDoesNotAffectLastWriter() {
    FactsBuilder filtered = stopped().withReplicationFilter("replicate_do_db");
    assertEquals(Map.of(), riskTracker.consistencyRisks(poll(FIRST_SERVER, filtered)));
    assertFalse(riskTracker.consistencyRisks(poll(SECOND_SERVER, filtered)).isEmpty());
  }
}
