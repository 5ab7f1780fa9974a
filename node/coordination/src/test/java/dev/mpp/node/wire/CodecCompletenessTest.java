package dev.mpp.node.wire;

import static dev.mpp.Records.with;
import static dev.mpp.node.wire.CodecAssertions.assertComplete;
import static dev.mpp.node.wire.RandomRecords.withoutGaps;

import dev.mpp.core.check.Finding;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.readiness.ServerProfile;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Fails when a codec omits a component of a view or of the controller's persistent state. The
 * simulator passes these records without encoding them, and would not notice.
 */
final class CodecCompletenessTest {
  /** Every command has words, and every step has a text or a command. */
  private static RandomRecords randomProblems() {
    return new RandomRecords()
        .constrain(
            MppCommand.class,
            command ->
                command.words().isEmpty() ? with(command, "words", List.of("status")) : command)
        .constrain(
            Remedy.Step.class,
            step ->
                step.text().isEmpty() && step.command().isEmpty()
                    ? with(step, "text", "wait")
                    : step);
  }

  private static RandomRecords randomViews() {
    return randomProblems()
        // The code follows from the kind.
        .constrain(
            PromotionBlocker.class,
            blocker ->
                with(blocker, "problem", with(blocker.problem(), "code", blocker.kind().code())))
        .constrain(
            NetworkAlert.class,
            alert -> with(alert, "problem", with(alert.problem(), "code", alert.kind().code())))
        // A failed handshake has one description and one step.
        .constrain(
            SiteView.LinkView.class,
            link ->
                link.withHandshakeFailure(
                    link.handshakeFailure()
                        .map(
                            failure ->
                                new Problem(
                                    FaultCode.SITE_UNREACHABLE,
                                    failure.describe(),
                                    Remedy.of(failure.remedy().toString())))))

        // A replica with semi-sync enabled always counts as acknowledging.
        .constrain(
            SemiSyncStatus.class,
            status ->
                with(status, "acknowledging", status.acknowledging() || status.replicaEnabled()))
        // Only executed positions have gaps.
        .constrain(
            ReplicationStatus.class,
            status -> with(status, "received", withoutGaps(status.received())))
        // The budget is sent in milliseconds.
        .constrain(
            SemiSyncAssignment.class,
            assignment ->
                with(assignment, "budgetNanos", assignment.budgetNanos() % 20_000 * 1_000_000));
  }

  @Test
  void siteViewIsComplete() throws Exception {
    assertComplete(
        SiteView.class,
        randomViews(),
        view ->
            ViewCodec.decode(
                dev.mpp.proto.v1.SiteView.parseFrom(ViewCodec.encode(view).toByteArray())));
  }

  @Test
  void instanceHeartbeatIsComplete() throws Exception {
    assertComplete(
        InstanceHeartbeat.class,
        randomViews(),
        heartbeat -> {
          byte[] bytes =
              InstanceHeartbeatCodec.encode("shop", heartbeat, FeatureLevel.CURRENT::number);
          return InstanceHeartbeatCodec.decode("shop", bytes, 0, bytes.length);
        });
  }

  /** Only commands that check a server themselves use the fix of a finding. */
  @Test
  void serverProfileIsComplete() throws Exception {
    assertComplete(
        ServerProfile.class,
        randomProblems().constrain(Finding.class, finding -> finding.withFix(Finding.Fix.OTHER)),
        profile -> ViewCodec.decode(ViewCodec.encode(profile)),
        "Finding.fix");
  }

  @Test
  void storedServerStateIsComplete() throws Exception {
    assertComplete(
        PersistentServerState.class,
        new RandomRecords()
            .constrain(LossEvidence.class, losses -> losses.withXaCompletions(List.of())),
        state -> PersistentStateCodec.decodeServerState(PersistentStateCodec.encode(state)),
        "LossEvidence.xaCompletions");
  }

  @Test
  void storedClusterHistoryIsComplete() throws Exception {
    assertComplete(
        ClusterHistory.class,
        new RandomRecords(),
        history -> PersistentStateCodec.decodeClusterHistory(PersistentStateCodec.encode(history)));
  }
}
