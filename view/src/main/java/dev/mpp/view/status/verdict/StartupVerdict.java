package dev.mpp.view.status.verdict;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.verdict.ServiceCondition.ActiveSiteUnreachable;
import dev.mpp.view.status.verdict.ServiceCondition.PeerNotProvenDown;
import dev.mpp.view.status.verdict.ServiceCondition.QuorumLost;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Keeps a node that has just started from blaming its peers for what it has not heard yet. */
final class StartupVerdict {
  private StartupVerdict() {}

  /** Returns the verdict, reworded if the start explains its fault. Never changes the level. */
  static ServiceVerdict reword(
      ServiceVerdict verdict, ServiceCondition condition, ServiceEvidence evidence) {
    NodeSnapshot snapshot = evidence.snapshot();
    long nowNanos = evidence.nowNanos();
    if (!snapshot.isStarting(nowNanos)) {
      return verdict;
    }
    List<String> connecting =
        snapshot.sites().stream()
            .filter(site -> snapshot.isConnectingTo(site, nowNanos))
            .map(SiteId::name)
            .toList();
    if (!connecting.equals(evidence.unreachableSiteNames())) {
      return verdict; // A peer has failed since the start, or rejects this node's handshake.
    }
    boolean unknown =
        condition instanceof ActiveSiteUnreachable
            || condition instanceof PeerNotProvenDown
            || (condition instanceof QuorumLost
                && snapshot.leaseStoreFreshAtNanos() == Long.MIN_VALUE);
    if (!unknown && !verdict.code().equals(Optional.of(FaultCode.SITE_UNREACHABLE))) {
      return verdict;
    }
    VerdictText text =
        VerdictText.of("status unknown: " + evidence.localSite() + " has just started")
            .withDetail(
                connecting.isEmpty()
                    ? "its lease store is catching up"
                    : "it is connecting to " + String.join(" and ", connecting));
    return verdict
        .with()
        .code(Optional.of(FaultCode.NODE_STARTING))
        .text(unknown ? text : verdict.text())
        .durationMillis(OptionalLong.empty())
        .action(FaultCode.NODE_STARTING.remedy())
        .recoversAutomatically(false)
        .build();
  }
}
