package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.THIRD_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AcknowledgedWriteEvidenceTest extends ServiceContextFixture {
  private static final RelayLogId RELAY_LOG =
      new RelayLogId(100, "7", "8").withServer(SECOND_SERVER);

  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);
  private final InSyncSetState inSyncSet = new InSyncSetState(context.lease());
  private final ConsistencyRiskTracker riskTracker =
      new ConsistencyRiskTracker(context, inSyncSet, olderCopies);
  private final AcknowledgedWriteEvidence evidence =
      new AcknowledgedWriteEvidence(
          context,
          new PairPeerTracker(context, new SplitBrainTracker(context.persistentStates())),
          inSyncSet,
          riskTracker);
  private final LocalServerState candidate = server(THIRD_SERVER);

  /** The first server is the writer, and the second server is its semi-sync replica. */
  AcknowledgedWriteEvidenceTest() {
    confirmActive(FIRST_SERVER);
    changeLease(entry -> entry.relayLog(RELAY_LOG));
    poll(THIRD_SERVER, replica("0-1-10"));
    pollSemiSyncReplica(replica("0-1-10"));
  }

  private void pollSemiSyncReplica(FactsBuilder facts) {
    poll(SECOND_SERVER, facts.with(RELAY_LOG));
    evidence.update(step());
  }

  private void fenceWriter(boolean byRefusal) {
    nowNanos += SECOND;
    LocalServerState writer = server(FIRST_SERVER);
    writer.writability.markFenced(byRefusal, nowNanos);
    evidence.update(step());
  }

  @Test
  void onlyPollAfterFenceIsEvidence() {
    assertInstanceOf(WriteLoss.Unknown.class, evidence.missingAcknowledgedWrites(candidate));
    fenceWriter(false);
    assertInstanceOf(WriteLoss.Unknown.class, evidence.missingAcknowledgedWrites(candidate));
    pollSemiSyncReplica(replica("0-1-10"));
    assertTrue(evidence.hasAllAcknowledgedWrites(candidate));
  }

  @Test
  void namesMissingCommitsAndTheirDonor() {
    fenceWriter(false);
    pollSemiSyncReplica(replica("0-1-11").received("0-1-13"));
    assertEquals(
        3,
        assertInstanceOf(WriteLoss.Known.class, evidence.missingAcknowledgedWrites(candidate))
            .missing()
            .count());
    assertEquals(Optional.of(SECOND_SERVER), evidence.findDonor(replica("0-1-10").build()));
  }

  @Test
  void positionIsFinalOnlyAfterReplicaStopsIfWriterMerelyRefusesConnections() {
    fenceWriter(true);
    pollSemiSyncReplica(replica("0-1-10"));
    assertTrue(evidence.needsSemiSyncReplicaStopped(candidate));
    assertEquals(Optional.empty(), evidence.requiredPosition(candidate));
    pollSemiSyncReplica(stopped("0-1-10"));
    assertFalse(evidence.needsSemiSyncReplicaStopped(candidate));
    assertEquals(Optional.of(GtidSet.parse("0-1-10")), evidence.requiredPosition(candidate));
  }

  @Test
  void semiSyncReplicaIsCompleteUntilInSyncSetIsInvalidated() {
    assertTrue(evidence.hasAllAcknowledgedWrites(server(SECOND_SERVER)));
    inSyncSet.invalidate("test");
    assertFalse(evidence.hasAllAcknowledgedWrites(server(SECOND_SERVER)));
  }

  @Test
  void takeoverFromAnotherSiteNeedsUnbrokenRelayLogAndNoRisk() {
    confirmActive(REMOTE_SERVER);
    assertTrue(evidence.hasAllAcknowledgedWrites(server(SECOND_SERVER)));
    assertFalse(
        evidence.hasAllAcknowledgedWrites(
            poll(SECOND_SERVER, replica().with(new RelayLogId(100, "9", "10")))));
    pollSemiSyncReplica(replica().withReplicationFilter("replicate_do_db"));
    assertFalse(evidence.hasAllAcknowledgedWrites(server(SECOND_SERVER)));
  }

  @Test
  void waitForEvidenceStartsAtFence() {
    assertTrue(evidence.isAwaitingEvidence(60 * SECOND));
    fenceWriter(false);
    long deadlineNanos = nowNanos + AcknowledgedWriteEvidence.EVIDENCE_WAIT_NANOS;
    assertTrue(evidence.isAwaitingEvidence(deadlineNanos - 1));
    assertFalse(evidence.isAwaitingEvidence(deadlineNanos));
  }
}
