package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.THIRD_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.state.ServiceContextFixture;
import org.junit.jupiter.api.Test;

final class UnsentWriteDetectorTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);
  private final InSyncSetState inSyncSet = new InSyncSetState(context.lease());
  private final ConsistencyRiskTracker riskTracker =
      new ConsistencyRiskTracker(context, inSyncSet, olderCopies);
  private final UnsentWriteDetector detector =
      new UnsentWriteDetector(context, history, riskTracker);

  UnsentWriteDetectorTest() {
    history.append(observation(FIRST_SERVER, writable("0-1-100")), nowNanos, false);
  }

  private boolean marksReplicas(ServerAddress active, FactsBuilder facts) {
    detector.detectUnsentWrites(observation(active, facts), step());
    return storedRisks(THIRD_SERVER).contains(ConsistencyRisk.GTID_REUSE);
  }

  @Test
  void halvedPositionOfSameServerIsBinlogReset() {
    assertFalse(marksReplicas(FIRST_SERVER, writable("0-1-51")));
    assertFalse(marksReplicas(SECOND_SERVER, writable("0-1-50")));
    assertTrue(marksReplicas(FIRST_SERVER, writable("0-1-50")));
  }

  @Test
  void detectsBinlogFilter() {
    assertTrue(marksReplicas(FIRST_SERVER, writable("0-1-100").withBinlogFilter("binlog_do_db")));
  }

  /** The promotion voids the server's record, so no later poll shows it. */
  @Test
  void detectsUnloggedWritesOfPromotedServer() {
    context.persistentStates().addRisk(FIRST_SERVER, ConsistencyRisk.UNLOGGED_WRITES, "12:00");
    detector.onPromotionPrepared(FIRST_SERVER, GtidSet.parse("0-1-100"));
    assertTrue(marksReplicas(FIRST_SERVER, writable("0-1-101")));
  }

  @Test
  void detectsOutOfOrderWritesOfPromotedServer() {
    detector.onPromotionPrepared(SECOND_SERVER, GtidSet.parse("0-1-100,0-2-101"));
    assertFalse(marksReplicas(SECOND_SERVER, writable("0-1-100,0-2-101")));
    detector.onPromotionPrepared(SECOND_SERVER, GtidSet.parse("0-1-100,0-2-60"));
    assertTrue(marksReplicas(SECOND_SERVER, writable("0-1-100,0-2-101")));
  }
}
