package dev.mpp.node.wire;

import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.proto.v1.LossEvidenceRecord;
import dev.mpp.proto.v1.ServerStateRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Converts the state that the controller persists to and from protobuf. Decoding never drops a part
 * that it cannot interpret: that part counts against the server, or the record is rejected.
 * Stateless. See docs/architecture.md.
 */
public final class PersistentStateCodec {
  private static final String UNKNOWN_FIELDS_CAUSE =
      "its stored state has fields that this version of MPP does not know";

  private PersistentStateCodec() {}

  /** Returns the bytes of a {@link ServerStateRecord}. */
  public static byte[] encode(PersistentServerState state) {
    ServerStateRecord.Builder stored =
        ServerStateRecord.newBuilder()
            .addAllRisks(RiskPrefixes.add(ViewCodec.encodeRisks(state.risks())))
            .setHarmlessGtids(state.harmlessGtids())
            .setPositionDurable(state.positionDurable())
            .setPositionWallMillis(state.positionWallMillis())
            .setFencePending(state.fencePending())
            .setLosses(encode(state.losses()));
    state.unnotifiedServers().forEach(server -> stored.addUnnotifiedServers(server.toString()));
    state
        .lastActivePosition()
        .ifPresent(
            position ->
                stored
                    .setLastActiveGtids(position.toString())
                    .addAllLastActiveGtidGaps(ViewCodec.encodeGaps(position)));
    state.splitBrain().ifPresent(stored::setSplitBrain);
    return stored.build().toByteArray();
  }

  /**
   * Decodes a server's state. An unknown risk or field becomes {@link ConsistencyRisk#OTHER}, and
   * an unknown value in the loss evidence becomes the value that proves the least.
   *
   * @throws IllegalArgumentException if the bytes, an address or a GTID set are malformed
   */
  public static PersistentServerState decodeServerState(byte[] bytes) {
    ServerStateRecord stored = ProtoMessages.parse(ServerStateRecord.parser(), bytes);
    Map<ConsistencyRisk, String> risks = ViewCodec.decodeRisks(stored.getRisksList());
    if (!ProtoMessages.hasOnlyKnownFields(stored)) {
      risks.putIfAbsent(ConsistencyRisk.OTHER, UNKNOWN_FIELDS_CAUSE);
    }
    return new PersistentServerState(
        risks,
        stored.getHarmlessGtids(),
        stored.getUnnotifiedServersList().stream().map(ServerAddress::parse).toList(),
        stored.hasLastActiveGtids()
            ? Optional.of(
                ViewCodec.decodeGtids(
                    stored.getLastActiveGtids(), stored.getLastActiveGtidGapsList()))
            : Optional.empty(),
        stored.getPositionDurable(),
        stored.getPositionWallMillis(),
        stored.getFencePending(),
        stored.hasSplitBrain() ? Optional.of(stored.getSplitBrain()) : Optional.empty(),
        decode(stored.getLosses()));
  }

  /** Returns the bytes of a {@link dev.mpp.proto.v1.ClusterHistory}. */
  public static byte[] encode(ClusterHistory history) {
    return ClusterCodec.encodeHistory(history).toByteArray();
  }

  /**
   * Decodes the history of a Galera cluster.
   *
   * @throws IllegalArgumentException if the record is malformed, or has an unknown field or
   *     standing
   */
  public static ClusterHistory decodeClusterHistory(byte[] bytes) {
    return ClusterCodec.decodeHistory(
        ProtoMessages.parseKnownFields(dev.mpp.proto.v1.ClusterHistory.parser(), bytes));
  }

  private static LossEvidenceRecord encode(LossEvidence losses) {
    return LossEvidenceRecord.newBuilder()
        .addAllAudits(losses.audits().stream().map(ViewCodec::encode).toList())
        .addAllReplacements(losses.replacements().stream().map(ViewCodec::encode).toList())
        .addAllReports(losses.reports().stream().map(ViewCodec::encode).toList())
        .addAllInspections(losses.inspections().stream().map(ViewCodec::encode).toList())
        .addAllReverts(losses.reverts().stream().map(ViewCodec::encode).toList())
        .build();
  }

  private static LossEvidence decode(LossEvidenceRecord losses) {
    return new LossEvidence(
        losses.getAuditsList().stream().map(ViewCodec::decode).toList(),
        losses.getReplacementsList().stream().map(ViewCodec::decode).toList(),
        losses.getReportsList().stream().map(ViewCodec::decode).toList(),
        losses.getInspectionsList().stream().map(ViewCodec::decode).toList(),
        losses.getRevertsList().stream().map(ViewCodec::decode).toList(),
        List.of());
  }
}
