package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.UnknownFieldSet;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.proto.v1.ClusterHistory;
import dev.mpp.proto.v1.ConsistencyRiskKind;
import dev.mpp.proto.v1.ServerStateRecord;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that unknown or damaged stored state is never read as a state without problems. */
final class PersistentStateCodecTest {
  private static final UnknownFieldSet UNKNOWN_FIELD =
      UnknownFieldSet.newBuilder()
          .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final ServerStateRecord.Builder stored = ServerStateRecord.newBuilder();

  private PersistentServerState decode() {
    return PersistentStateCodec.decodeServerState(stored.build().toByteArray());
  }

  @Test
  void unknownRisksRemainRisks() {
    stored.addRisksBuilder().setKindValue(998).setCause("seven");
    stored.addRisksBuilder().setKindValue(999).setCause("eight");
    assertEquals(Map.of(ConsistencyRisk.OTHER, "seven; eight"), decode().risks());
  }

  @Test
  void unknownFieldAtAnyDepthBecomesRisk() {
    stored.setUnknownFields(UNKNOWN_FIELD);
    assertEquals(Set.of(ConsistencyRisk.OTHER), decode().risks().keySet());

    stored
        .clear()
        .getLossesBuilder()
        .addAuditsBuilder()
        .setServer("db1:3306")
        .setUnknownFields(UNKNOWN_FIELD);
    assertEquals(Set.of(ConsistencyRisk.OTHER), decode().risks().keySet());
    assertEquals(1, decode().losses().audits().size());
  }

  @Test
  void unknownLossEvidenceProvesNothing() {
    stored
        .getLossesBuilder()
        .addAuditsBuilder()
        .setServer("db1:3306")
        .setLastIntervalValue(999)
        .setFinalPosition("0-1-9")
        .setConclusionValue(999);
    stored
        .getLossesBuilder()
        .addReplacementsBuilder()
        .setFormer("db2:3306")
        .setSuccessor("db1:3306")
        .setBasisValue(999);
    LossEvidence losses = decode().losses();
    CommitAudit audit = losses.audits().getFirst();
    assertEquals(CommitAudit.Protection.BROKEN, audit.lastInterval());
    assertEquals(CommitAudit.Protection.BROKEN, audit.conclusion().orElseThrow().protection());
    assertEquals(LossEvidence.Basis.NOT_IN_SYNC, losses.replacements().getFirst().basis());
  }

  @Test
  void rejectsMalformedServerState() {
    stored
        .addRisksBuilder()
        .setKind(ConsistencyRiskKind.CONSISTENCY_RISK_KIND_GTID_REUSE)
        .setCause("reset");
    byte[] bytes = stored.build().toByteArray();
    assertThrows(
        IllegalArgumentException.class,
        () -> PersistentStateCodec.decodeServerState(Arrays.copyOf(bytes, bytes.length - 1)));

    stored.setLastActiveGtids("0-1");
    assertThrows(IllegalArgumentException.class, this::decode);
  }

  @Test
  void rejectsClusterHistoryWithUnknownPart() {
    ClusterHistory.Builder unknownStanding = ClusterHistory.newBuilder();
    unknownStanding.addMembersBuilder().setAddress("db1:3306").setStanding("new");
    for (ClusterHistory.Builder history :
        List.of(unknownStanding, ClusterHistory.newBuilder().setUnknownFields(UNKNOWN_FIELD))) {
      assertThrows(
          IllegalArgumentException.class,
          () -> PersistentStateCodec.decodeClusterHistory(history.build().toByteArray()));
    }
  }
}
