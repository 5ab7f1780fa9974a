package dev.mpp.node.wire;

import dev.mpp.proto.v1.ConsistencyRisk;
import dev.mpp.proto.v1.ConsistencyRiskKind;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.SiteView;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * Version 0.2 and format 5 of {@code mpp.db} have no {@link ConsistencyRiskKind} for the risks that
 * follow a revert. They name these risks in a prefix of the cause. Stateless.
 */
public final class RiskPrefixes {
  private static final Map<ConsistencyRiskKind, String> PREFIXES =
      Map.of(
          ConsistencyRiskKind.CONSISTENCY_RISK_KIND_UNVERIFIED_REVERT, "unverified-revert: ",
          ConsistencyRiskKind.CONSISTENCY_RISK_KIND_REVERT_MISMATCH, "revert-mismatch: ");

  private RiskPrefixes() {}

  /**
   * Returns the view in a form that all nodes read.
   *
   * @param activeLevel asks the feature gate; not called for a view without risks
   */
  public static SiteView addIfNeeded(SiteView view, IntSupplier activeLevel) {
    if (view.getPoolsList().stream()
            .flatMap(pool -> pool.getServersList().stream())
            .allMatch(server -> risksOf(server).isEmpty())
        || activeLevel.getAsInt() >= FeatureLevel.V0_3.number()) {
      return view;
    }
    SiteView.Builder older = view.toBuilder();
    for (var pool : older.getPoolsBuilderList()) {
      for (var server : pool.getServersBuilderList()) {
        List<ConsistencyRisk> risks = add(risksOf(server.build()));
        if (!risks.isEmpty()) {
          server
              .getFactsBuilder()
              .getIntegrityBuilder()
              .clearConsistencyRisks()
              .addAllConsistencyRisks(risks);
        }
      }
    }
    return older.build();
  }

  private static List<ConsistencyRisk> risksOf(ServerView server) {
    return server.getFacts().getIntegrity().getConsistencyRisksList();
  }

  static List<ConsistencyRisk> add(List<ConsistencyRisk> risks) {
    return risks.stream()
        .map(
            risk ->
                PREFIXES.containsKey(risk.getKind())
                    ? ConsistencyRisk.newBuilder()
                        .setCause(PREFIXES.get(risk.getKind()) + risk.getCause())
                        .build()
                    : risk)
        .toList();
  }

  /** Replaces the prefix of a risk that has no kind with the kind. */
  static ConsistencyRisk remove(ConsistencyRisk risk) {
    for (var prefix : PREFIXES.entrySet()) {
      if (risk.getKindValue() == 0 && risk.getCause().startsWith(prefix.getValue())) {
        String cause = risk.getCause().substring(prefix.getValue().length());
        return ConsistencyRisk.newBuilder().setKind(prefix.getKey()).setCause(cause).build();
      }
    }
    return risk;
  }
}
