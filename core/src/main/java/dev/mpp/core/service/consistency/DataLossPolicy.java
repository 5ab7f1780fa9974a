package dev.mpp.core.service.consistency;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Map;
import java.util.Optional;

/**
 * Applies the service's {@code rpo} setting to a promotion candidate: which consistency risks block
 * it, and whether its possible loss exceeds the configured bound. Event-loop thread only.
 */
public final class DataLossPolicy {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ConsistencyRiskTracker riskTracker;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final DataAtRiskEstimator lossEstimator;

  public DataLossPolicy(
      ServiceContext context,
      ConsistencyRiskTracker riskTracker,
      AcknowledgedWriteEvidence writeEvidence,
      DataAtRiskEstimator lossEstimator) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.riskTracker = riskTracker;
    this.writeEvidence = writeEvidence;
    this.lossEstimator = lossEstimator;
  }

  /** Returns a clause that follows a server's name, or an empty string if nothing is missing. */
  public static String describeMissingWrites(WriteLoss loss) {
    return switch (loss) {
      case WriteLoss.None _, WriteLoss.ProtectedByCluster _, WriteLoss.Unverified _ -> "";
      case WriteLoss.Known known -> "is missing acknowledged commits: " + known.missing();
      case WriteLoss.Unknown unknown -> "may be missing acknowledged commits: " + unknown.reason();
    };
  }

  /**
   * Returns the risks that prevent promotion under the service's RPO. With a bounded RPO, an older
   * copy of the data counts against the bound instead.
   */
  public Map<ConsistencyRisk, String> blockingRisks(LocalServerState server) {
    Map<ConsistencyRisk, String> risks = riskTracker.consistencyRisks(server);
    boolean hasRpoBound = topology.service().rpoBound().isPresent();
    risks
        .keySet()
        .removeIf(
            risk ->
                !risk.followsRevert()
                    && (hasRpoBound
                        ? risk == ConsistencyRisk.OLDER_COPY
                        : !topology.service().rpoZero()));
    return risks;
  }

  /** Returns why promoting the server may lose more than the RPO bound, or empty if it cannot. */
  public Optional<String> findRpoViolation(LocalServerState server, long nowNanos) {
    return isSubjectToRpoBound(server)
        ? lossEstimator
            .dataAtRisk(server, nowNanos)
            .findBoundViolation(
                topology.service().rpoBound().orElseThrow(),
                DataAtRiskEstimator.staleAfterNanos(topology.config().timing()))
        : Optional.empty();
  }

  /**
   * Returns whether the service has a bounded RPO and promoting the server is not already known to
   * be lossless.
   */
  public boolean isSubjectToRpoBound(LocalServerState server) {
    return topology.service().rpoBound().isPresent()
        && lease
            .entry()
            .switchover()
            .filter(switchover -> switchover.position().isPresent())
            .isEmpty()
        && !writeEvidence.hasAllAcknowledgedWrites(server);
  }
}
