package dev.mpp.view.status.history;

import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Estimates which acknowledged commits one service lost in an outage, at the moment that the outage
 * ends. {@link OutageLog} corrects the estimate later. Not thread-safe.
 */
final class WriteLossEstimator {
  /** The in-sync set at the time the service was last writable. */
  private Set<SiteId> inSyncSites = Set.of();

  private RelayLogId inSyncRelayLog = RelayLogId.UNKNOWN;

  /** {@link ClusterHistory#acceptedLosses} when the service was last writable. */
  private long acceptedClusterLosses;

  /** Commits missing from the most recently promoted server. Only its own site assesses this. */
  private Optional<WriteLoss> promotionLoss = Optional.empty();

  /**
   * What the old ACTIVE server showed during the current outage. In strict mode it returns before
   * writes resume.
   */
  private Optional<WriteLoss> earlyEvidence = Optional.empty();

  /** Remembers which sites had every acknowledged commit while the service was writable. */
  void onWritable(ServiceEvidence evidence) {
    inSyncSites = evidence.entry().inSyncSites();
    inSyncRelayLog = evidence.entry().relayLog();
    acceptedClusterLosses = countAcceptedClusterLosses(evidence);
    earlyEvidence = Optional.empty();
  }

  /** Discards the in-sync set, which may have changed while this site had no quorum. */
  void forgetInSyncSites() {
    inSyncSites = Set.of();
  }

  void onLocalPromotion(WriteLoss loss) {
    promotionLoss = Optional.of(loss);
  }

  /** Records what the former ACTIVE server shows while the outage lasts. */
  void collectEarlyEvidence(ServiceEvidence evidence, ActiveLocation old) {
    Predicate<ServerAddress> isOld = server -> old.server().map(server::equals).orElse(true);
    if (earlyEvidence.isEmpty()
        && evidence
            .servers(old.site())
            .anyMatch(
                serverView ->
                    isOld.test(serverView.address())
                        && serverView.cause().kind() == HealthCause.Kind.ERRANT_TRANSACTIONS)) {
      earlyEvidence = Optional.of(new WriteLoss.Unverified(WriteLoss.OldServer.ERRANT));
    }
    for (LossReport report : evidence.snapshot().lossReports(evidence.service())) {
      if (isOld.test(report.server()) && (old.server().isPresent() || report.isPossibleLoss())) {
        earlyEvidence = Optional.of(report.writeLoss());
      }
    }
  }

  /**
   * Returns the loss of the outage that has just ended, or empty if this site cannot know it. Call
   * it once for each outage.
   */
  Optional<WriteLoss> conclude(
      ServiceEvidence evidence,
      ActiveLocation from,
      ActiveLocation to,
      OutageCauseTracker.Kind cause) {
    Optional<WriteLoss> estimate =
        switch (evidence.snapshot().kindOf(evidence.service())) {
          // If another site took over, a local assessment belongs to a failed promotion.
          case FAILOVER ->
              promotionLoss
                  .filter(_ -> to.site().equals(evidence.localSite()))
                  .or(() -> inferFromInSyncSet(from, to, cause));
          case CLUSTER ->
              Optional.of(
                  countAcceptedClusterLosses(evidence) > acceptedClusterLosses
                      ? new WriteLoss.Unknown(
                          "an operator accepted an outdated Galera member (mpp journal)")
                      : new WriteLoss.ProtectedByCluster());
        };
    Optional<WriteLoss> loss =
        earlyEvidence
            .filter(_ -> !from.server().equals(to.server()))
            .filter(
                early ->
                    early instanceof WriteLoss.Known
                        || estimate.stream().allMatch(WriteLoss.Unverified.class::isInstance))
            .or(() -> estimate);
    earlyEvidence = Optional.empty();
    promotionLoss = Optional.empty();
    return loss;
  }

  private Optional<WriteLoss> inferFromInSyncSet(
      ActiveLocation from, ActiveLocation to, OutageCauseTracker.Kind cause) {
    if (cause == OutageCauseTracker.Kind.SWITCHOVER) {
      return Optional.of(new WriteLoss.None());
    }
    // For any other server, only its own site knows which transactions it had.
    boolean sameDataAsInSyncReplica =
        from.server().equals(to.server())
            || to.server().filter(inSyncRelayLog::belongsTo).isPresent()
            || (inSyncRelayLog.server().isEmpty() && !from.site().equals(to.site()));
    if (!sameDataAsInSyncReplica || !inSyncSites.contains(to.site())) {
      return Optional.empty();
    }
    boolean sameServer = to.server().isPresent() && from.server().equals(to.server());
    return Optional.of(
        sameServer || cause == OutageCauseTracker.Kind.STEP_DOWN
            ? new WriteLoss.None()
            : new WriteLoss.Unverified(WriteLoss.OldServer.UNCHECKED));
  }

  private static long countAcceptedClusterLosses(ServiceEvidence evidence) {
    return GaleraClusters.findHistory(evidence.snapshot(), evidence.service()).acceptedLosses();
  }
}
