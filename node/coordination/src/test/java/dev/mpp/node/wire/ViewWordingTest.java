package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.proto.v1.BinlogProblemKind;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.ReplicationErrorKind;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerView;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that a peer may word its view differently without changing what this node concludes. */
final class ViewWordingTest {
  private final PoolView.Builder pool = PoolView.newBuilder().setService("db.example.com");
  private final ServerView.Builder server =
      pool.addServersBuilder()
          .setHost("db1")
          .setPort(3306)
          .setState(ServerState.SERVER_STATE_STANDBY);

  private SiteView.ServerView received() {
    return ViewCodec.decode(pool.build()).servers().getFirst();
  }

  private ServerFacts receivedFacts() {
    return received().facts().orElseThrow();
  }

  @Test
  void binlogProblemAndItsRemedyFollowFromTheKind() {
    var problem = server.getFactsBuilder().getIntegrityBuilder().getBinlogProblemBuilder();
    problem
        .setKind(BinlogProblemKind.BINLOG_PROBLEM_KIND_FILTERED)
        .setSettings(BinlogProblem.of(BinlogProblem.Kind.GTID_MODE_OFF).describe());
    assertFalse(receivedFacts().integrity().isBinlogOff());

    problem.setKind(BinlogProblemKind.BINLOG_PROBLEM_KIND_GTID_MODE_OFF).setSettings("other words");
    assertTrue(receivedFacts().integrity().isBinlogOff());
    assertEquals(
        "on db1:3306: set gtid_mode=ON",
        ServerDiagnosis.findFault(new SiteId("a"), received()).orElseThrow().remedy().toString());
  }

  @Test
  void remedyKeepsItsCommandsAndIsReadableByOlderNodes() {
    var blocker =
        new PromotionBlocker(
            PromotionBlocker.Kind.RPO_BOUND,
            "too far behind",
            Remedy.of("wait").then("or run", MppCommand.takeover("db.example.com", "b")));
    PoolView.Builder sent =
        ViewCodec.encode(ViewCodec.decode(pool.build()).withBlockers(List.of(blocker))).toBuilder();
    assertEquals(List.of(blocker), ViewCodec.decode(sent.build()).blockers());

    sent.getBlockersBuilder(0).clearParts();
    assertEquals(
        Remedy.of("wait; or run mpp takeover db.example.com --force --at b"),
        ViewCodec.decode(sent.build()).blockers().getFirst().remedy());
  }

  @Test
  void unknownBinlogProblemStillCounts() {
    server.getFactsBuilder().getIntegrityBuilder().getBinlogProblemBuilder().setKindValue(999);
    assertTrue(receivedFacts().integrity().isIncompleteSource());
  }

  @Test
  void offlineModeFollowsFromTheFlag() {
    var vitals = server.getFactsBuilder().getVitalsBuilder();
    vitals.setWriteBlocker(PollFailure.OFFLINE_MODE.description());
    assertFalse(receivedFacts().vitals().offlineMode());

    vitals.setOfflineMode(true).setWriteBlocker("other words");
    assertTrue(receivedFacts().vitals().offlineMode());
  }

  @Test
  void divergenceFollowsFromTheErrorKind() {
    var replication = server.getFactsBuilder().getReplicationBuilder();
    replication.setError("diverged from its source: error 1236");
    assertFalse(receivedFacts().replication().orElseThrow().hasDiverged());

    replication
        .setErrorKind(ReplicationErrorKind.REPLICATION_ERROR_KIND_DIVERGED)
        .setError("other words");
    assertTrue(receivedFacts().replication().orElseThrow().hasDiverged());
  }
}
