package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.proto.v1.ServerStateRecord;
import dev.mpp.proto.v1.SiteView;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class RiskPrefixesTest {
  private static final Map<ConsistencyRisk, String> RISKS =
      new TreeMap<>(
          Map.of(
              ConsistencyRisk.GTID_REUSE,
              "revert-mismatch: a",
              ConsistencyRisk.UNVERIFIED_REVERT,
              "b",
              ConsistencyRisk.REVERT_MISMATCH,
              "c"));
  private static final List<String> FORM_OF_0_2 =
      List.of("3 revert-mismatch: a", "0 unverified-revert: b", "0 revert-mismatch: c");

  @Test
  void sendsPrefixesWhileOlderNodesMayRun() {
    assertSent(FORM_OF_0_2, FeatureLevel.V0_2);
  }

  @Test
  void sendsKindsOnceTheFeatureGateIsOpen() {
    assertSent(List.of("3 revert-mismatch: a", "11 b", "12 c"), FeatureLevel.V0_3);
  }

  @Test
  void storesAndReadsPrefixes() throws Exception {
    byte[] stored = PersistentStateCodec.encode(PersistentServerState.EMPTY.withRisks(RISKS, ""));
    assertEquals(FORM_OF_0_2, describe(ServerStateRecord.parseFrom(stored).getRisksList()));
    assertEquals(RISKS, PersistentStateCodec.decodeServerState(stored).risks());
  }

  private static void assertSent(List<String> expected, FeatureLevel level) {
    SiteView.Builder view = SiteView.newBuilder();
    var pool = view.addPoolsBuilder();
    pool.addServersBuilder().setHost("without-facts");
    pool.addServersBuilder()
        .getFactsBuilder()
        .getIntegrityBuilder()
        .addAllConsistencyRisks(ViewCodec.encodeRisks(RISKS));

    var sent = RiskPrefixes.addIfNeeded(view.build(), level::number).getPools(0);

    var risks = sent.getServers(1).getFacts().getIntegrity().getConsistencyRisksList();
    assertEquals(expected, describe(risks));
    assertEquals(RISKS, ViewCodec.decodeRisks(risks));
    assertEquals(pool.getServers(0), sent.getServers(0));
  }

  private static List<String> describe(List<dev.mpp.proto.v1.ConsistencyRisk> risks) {
    return risks.stream().map(risk -> risk.getKindValue() + " " + risk.getCause()).toList();
  }
}
