package dev.mpp.view.status.verdict;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.history.OutageHistory;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Describes a service that is DOWN for a reason that a failover would not remove, or whose state
 * the queried node cannot know. Also supplies the parts that all DOWN verdicts share.
 */
record OutageVerdict(
    ServiceEvidence evidence, ServiceProblems problems, OutageHistory history, WriteStatus writes) {
  /** An outage that lasts longer is no longer expected to end without an operator. */
  private static final long EXPECTED_RECOVERY_MILLIS = 20_000;

  ServiceVerdict describeStalledNode() {
    long ageSeconds = (evidence.nowNanos() - evidence.snapshot().takenAtNanos()) / 1_000_000_000L;
    return down(
        FaultCode.NODE_STALLED,
        VerdictText.of(
            "status unknown: the event loop of %s has been stalled for %d s"
                .formatted(evidence.localSite(), ageSeconds)),
        FaultCode.NODE_STALLED.remedyFor(evidence.localSite()));
  }

  ServiceVerdict describeStartingNode(SiteId holder) {
    return down(
        FaultCode.NODE_STARTING,
        VerdictText.of("status unknown: " + evidence.localSite() + " has just started")
            .withDetail("the last ACTIVE site was " + holder),
        FaultCode.NODE_STARTING.remedy());
  }

  ServiceVerdict describeUnprovenPeerFailure() {
    FaultCode code = FaultCode.PEER_NOT_PROVEN_DOWN;
    VerdictText text =
        VerdictText.of("the other site is unreachable but not proven down")
            .withDetail(
                describeLocalKnowledge()
                    + ", but the other site may have accepted writes and may still be writable");
    return down(code, text, code.remedyFor(evidence.localSite()))
        .withDataRisks(describeWritableLocalServer());
  }

  ServiceVerdict describeLostQuorum() {
    List<String> unreachable = evidence.unreachableSiteNames();
    VerdictText text =
        VerdictText.of(evidence.localSite() + " has lost quorum")
            .withDetail(
                unreachable.isEmpty() ? "" : "cannot reach " + String.join(" and ", unreachable))
            .withDetail(describeLocalKnowledge());
    Remedy remedy =
        unreachable.isEmpty() && evidence.hasReachablePeer()
            ? remedyForSilentLeaseStore()
            : FaultCode.QUORUM_LOST.remedy();
    return down(FaultCode.QUORUM_LOST, text, remedy).withDataRisks(describeWritableLocalServer());
  }

  /** Returns the remedy for a node that reaches all sites, but not their lease stores. */
  private Remedy remedyForSilentLeaseStore() {
    Remedy repair =
        evidence
            .findBlocker(evidence.localSite(), PromotionBlocker.Kind.NO_QUORUM)
            .map(PromotionBlocker::remedy)
            .orElse(Remedy.of(PromotionBlocker.LEASE_STORE_PORT_REMEDY));
    return Remedy.of("run mpp status at another site").then(repair.withPrefix("if this persists,"));
  }

  private String describeLocalKnowledge() {
    return "no site is ACTIVE as far as " + evidence.localSite() + " knows";
  }

  /** MPP fences no server before it has loaded the lease store, so one may still be writable. */
  private List<String> describeWritableLocalServer() {
    return evidence
        .servers(evidence.localSite())
        .filter(server -> server.pollFailure().isEmpty())
        .filter(server -> server.facts().filter(f -> f.access() == WriteAccess.ALL).isPresent())
        .map(server -> server.address() + " is not read-only yet")
        .limit(1)
        .toList();
  }

  ServiceVerdict describeFailedFence(SiteId site, PromotionBlocker blocker) {
    VerdictText text =
        VerdictText.of(headlinePrefix() + site + " cannot fence a server")
            .withDetail(
                "failover is blocked (see mpp ready --blockers %s %s)"
                    .formatted(evidence.name(), site));
    return problems.addOthers(
        down(FaultCode.FENCE_FAILED, text, blocker.remedy()), fault -> !fault.site().equals(site));
  }

  ServiceVerdict describeTakeover(SiteId site) {
    return describePromotion(
        site,
        promotionCode(),
        VerdictText.of(headlinePrefix() + site + " is taking over")
            .withDetails(problems.describeWorstFault()));
  }

  /** At a single site, a promotion can wait without end for a server that may still be writable. */
  ServiceVerdict describePromotion(SiteId site, FaultCode code, VerdictText text) {
    return evidence
        .findBlocker(site, PromotionBlocker.Kind.NOT_FENCED)
        .filter(_ -> evidence.isSingleSite())
        .map(blocker -> down(code, text.withDetail(blocker.description()), blocker.remedy()))
        .orElseGet(() -> down(code, text, Remedy.NONE));
  }

  ServiceVerdict describeSuspendedWrites(PromotionBlocker strict) {
    VerdictText text =
        VerdictText.of(headlinePrefix() + "waiting for a semi-sync replica")
            .withDetails(strict.problem().clauses())
            .withDetails(problems.describeWorstFault());
    Remedy remedy = problems.remedyOr(problems.faults().stream().findFirst(), strict.remedy());
    List<String> losses =
        evidence.snapshot().possibleLosses(evidence.service()).stream()
            .map(LossReport::describe)
            .toList();
    List<Fault> others = problems.faults().stream().skip(1).toList();
    return problems.addOthers(
        down(FaultCode.WRITES_SUSPENDED, text, remedy).withDataRisks(losses), others::contains);
  }

  /**
   * Creates a DOWN verdict with the duration of the outage.
   *
   * @param remedy empty if MPP is expected to end the outage by itself
   */
  ServiceVerdict down(FaultCode code, VerdictText text, Remedy remedy) {
    OptionalLong durationMillis =
        history.outageDurationMillis(evidence.name(), evidence.nowNanos());
    boolean overdue = remedy.isEmpty() && durationMillis.orElse(0) >= EXPECTED_RECOVERY_MILLIS;
    return ServiceVerdict.down(
            code,
            text,
            durationMillis,
            overdue ? Remedy.ifPersistent(MppCommand.blockers(evidence.name())) : remedy)
        .withRecoversAutomatically(remedy.isEmpty());
  }

  /** Returns the code of a promotion in progress, which depends on whether it was requested. */
  FaultCode promotionCode() {
    return evidence.entry().switchover().isPresent()
            || evidence.snapshot().localView().traffic().findHold(evidence.name()).isPresent()
            || history.hasWriterSteppedDown(evidence)
        ? FaultCode.SWITCHOVER_IN_PROGRESS
        : FaultCode.FAILOVER_IN_PROGRESS;
  }

  /**
   * Returns the start of a DOWN headline, with the outage duration if known, or a warning that a
   * server may still be writable.
   */
  String headlinePrefix() {
    Optional<ServerView> unfenced = evidence.findUnfencedServer();
    if (unfenced.isPresent()) {
      return unfenced.get().address() + " may still be writable: ";
    }
    if (writes.state() == WriteStatus.State.WRITABLE) {
      return writes.servers().getFirst() + " is still writable: ";
    }
    OptionalLong since = history.outageDurationMillis(evidence.name(), evidence.nowNanos());
    boolean unknown = writes.state() == WriteStatus.State.UNKNOWN;
    return since.isPresent() && since.getAsLong() >= 1_000
        ? (unknown ? "no writes seen for " : "no writes for ")
            + ElapsedTime.formatWholeUnits(since.getAsLong())
            + ": "
        : unknown ? "writes are unconfirmed: " : "not writable: ";
  }
}
