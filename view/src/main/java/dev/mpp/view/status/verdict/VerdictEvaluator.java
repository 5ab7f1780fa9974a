package dev.mpp.view.status.verdict;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.history.RecentOutage;
import dev.mpp.view.status.verdict.ServiceCondition.ActiveSiteUnreachable;
import dev.mpp.view.status.verdict.ServiceCondition.AdoptionPending;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeLeaseUnconfirmed;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeRunning;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeUnknown;
import dev.mpp.view.status.verdict.ServiceCondition.FenceFailed;
import dev.mpp.view.status.verdict.ServiceCondition.GaleraCluster;
import dev.mpp.view.status.verdict.ServiceCondition.NoActiveSite;
import dev.mpp.view.status.verdict.ServiceCondition.NoWritableServer;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStalled;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStarting;
import dev.mpp.view.status.verdict.ServiceCondition.ObserveMode;
import dev.mpp.view.status.verdict.ServiceCondition.PeerNotProvenDown;
import dev.mpp.view.status.verdict.ServiceCondition.QuorumLost;
import dev.mpp.view.status.verdict.ServiceCondition.TakingOver;
import dev.mpp.view.status.verdict.ServiceCondition.Writable;
import dev.mpp.view.status.verdict.ServiceCondition.WritesSuspended;

/**
 * Computes the {@link ServiceVerdict} of a service in three steps: {@link ConditionClassifier}
 * chooses the condition, the class for that condition describes it, and {@link VerdictCaveats} adds
 * the problems that can accompany any condition. {@link WriteStatusEvaluator} and {@link
 * FailoverStatusEvaluator} supply the typed fields.
 */
public final class VerdictEvaluator {
  private VerdictEvaluator() {}

  /** The verdict from polls alone, for messages about an outage or a failed server. */
  public static ServiceVerdict evaluate(
      NodeSnapshot snapshot,
      NodeSnapshot.Service service,
      OutageHistory outageHistory,
      long nowNanos) {
    return evaluate(snapshot, service, outageHistory, Readiness.UNKNOWN, nowNanos);
  }

  /** The verdict that status, {@code /health} and metrics report. */
  public static ServiceVerdict evaluate(
      NodeSnapshot snapshot,
      NodeSnapshot.Service service,
      OutageHistory outageHistory,
      Readiness readiness,
      long nowNanos) {
    ServiceEvidence evidence = new ServiceEvidence(snapshot, service, nowNanos);
    ServiceProblems problems = new ServiceProblems(evidence, outageHistory, readiness);
    ServiceCondition condition = ConditionClassifier.classify(evidence);
    WriteStatus writes = new WriteStatusEvaluator(evidence).evaluate(condition);
    FailoverStatus failover =
        new FailoverStatusEvaluator(evidence, problems).evaluate(condition, writes);
    ServiceVerdict verdict =
        StartupVerdict.reword(
                describe(condition, evidence, problems, outageHistory, writes, failover),
                condition,
                evidence)
            .withWrites(writes)
            .withFailover(failover);
    if (followsFailovers(condition)) {
      verdict =
          verdict
              .withRecentOutages(
                  RecentOutage.select(outageHistory.outages(service.name()), nowNanos))
              .withDetails(FailoverPrediction.describeCatchUp(snapshot, service, nowNanos));
    }
    verdict = new VerdictCaveats(evidence, problems).addTo(verdict);
    return verdict
        .withAction(readiness.reseed().complete(verdict.action().forService(service.name())))
        .withContext(snapshot.commandContext());
  }

  /** Returns the failover status from polls alone, for warnings about a planned operation. */
  public static FailoverStatus assessFailover(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return evaluate(snapshot, service, new OutageHistory(_ -> {}), nowNanos).failover();
  }

  private static ServiceVerdict describe(
      ServiceCondition condition,
      ServiceEvidence evidence,
      ServiceProblems problems,
      OutageHistory history,
      WriteStatus writes,
      FailoverStatus failoverStatus) {
    OutageVerdict outage = new OutageVerdict(evidence, problems, history, writes);
    FailoverVerdict failover = new FailoverVerdict(evidence, problems, history, outage);
    RegionEvaluator regions = new RegionEvaluator(evidence);
    WritableVerdict writable = new WritableVerdict(evidence, problems, writes, failoverStatus);
    return switch (condition) {
      case NodeStalled _ -> outage.describeStalledNode();
      case GaleraCluster _ ->
          new ClusterVerdict(
                  evidence.snapshot(),
                  evidence.service(),
                  history,
                  failoverStatus,
                  evidence.nowNanos())
              .evaluate();
      case ObserveMode _ -> new ObserveModeVerdict(evidence, problems, outage).describe();
      case AdoptionPending(ServerAddress writer) -> writable.describePendingAdoption(writer);
      case FailsafeRunning(FailsafeWriter writer) ->
          new FailsafeVerdict(evidence, problems, writer).describeRunning();
      case FailsafeLeaseUnconfirmed(FailsafeWriter writer) ->
          new FailsafeVerdict(evidence, problems, writer).describeUnconfirmedLease();
      case FailsafeUnknown(FailsafeWriter writer) ->
          regions.addRegionLoss(new FailsafeVerdict(evidence, problems, writer).describeUnknown());
      case PeerNotProvenDown _ -> outage.describeUnprovenPeerFailure();
      case QuorumLost _ -> outage.describeLostQuorum();
      case NodeStarting(SiteId holder) -> outage.describeStartingNode(holder);
      case NoActiveSite _ -> regions.addRegionLoss(failover.describeMissingActiveSite());
      case FenceFailed(SiteId site, PromotionBlocker blocker) ->
          outage.describeFailedFence(site, blocker);
      case TakingOver(SiteId site) -> outage.describeTakeover(site);
      case ActiveSiteUnreachable(SiteId site) -> failover.describeUnreachableSite(site);
      case WritesSuspended(PromotionBlocker blocker) -> outage.describeSuspendedWrites(blocker);
      case NoWritableServer(SiteId site) -> failover.describeUnwritableSite(site);
      case Writable(SiteId site) ->
          writable.describe(site).withDetails(regions.describeDeviations(site));
    };
  }

  /** Returns whether the verdict shows recent outages and the progress of a takeover. */
  private static boolean followsFailovers(ServiceCondition condition) {
    return !(condition instanceof NodeStalled
        || condition instanceof GaleraCluster
        || condition instanceof ObserveMode);
  }
}
