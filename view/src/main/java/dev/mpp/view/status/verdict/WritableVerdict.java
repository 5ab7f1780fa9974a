package dev.mpp.view.status.verdict;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Describes a service that accepts writes. The first matching row is the headline, and the other
 * problems follow it as details.
 *
 * <pre>
 *   Condition                                                        Level
 *   a pause, a pinned server or a switchover is in effect            DEGRADED
 *   another site is unreachable or ineligible, or a server failed    DEGRADED
 *   there is no failover target                                      DEGRADED
 *   a readiness check fails (mpp ready)                              DEGRADED
 *   the ACTIVE site's checkpoints are failing                        DEGRADED
 *   the last poll shows that clients cannot write                    DOWN
 *   none of these                                                    OK
 * </pre>
 */
record WritableVerdict(
    ServiceEvidence evidence,
    ServiceProblems problems,
    WriteStatus writes,
    FailoverStatus failover) {
  /** Describes a writable server that MPP is about to adopt. */
  ServiceVerdict describePendingAdoption(ServerAddress writer) {
    FaultCode code = FaultCode.ADOPTION_PENDING;
    VerdictText text =
        VerdictText.of(writer + " is writable but not adopted yet")
            .withDetail("automatic failover starts once MPP has adopted the server");
    return problems.readiness().blockers(s -> s.server().address().equals(writer)).stream()
        .map(Readiness.Blocker::finding)
        .filter(finding -> finding.check().equals(CheckId.READ_ONLY_BYPASS))
        .findFirst()
        .map(
            finding ->
                ServiceVerdict.degraded(
                    code, text.withDetail(finding.description()), finding.remedy()))
        .orElseGet(() -> ServiceVerdict.degraded(code, text, code.remedy()))
        .withDataRisks(describeDataRisks());
  }

  ServiceVerdict describe(SiteId active) {
    return describeWorstProblem(active).withDataRisks(describeDataRisks());
  }

  private ServiceVerdict describeWorstProblem(SiteId active) {

    FailoverStatus outlook = problems.assessSuccessors(active);
    String writable = describeWrites() + LocationText.describe(evidence, active);
    String standby = outlook.isPossible() && !failover.isPossible() ? "" : outlook.summary();
    boolean hasRegularTarget = hasTargetOutsideHoldDown(active);
    List<Fault> faults =
        withDisconnectedReplicas(problems.faults())
            .filter(fault -> !hasRegularTarget || !isServerRecovery(fault))
            .toList();
    List<String> failedChecks = problems.describeFailedChecks();
    // Confirming an isolation takes over 20 s, during which clients may already be cut off.
    Optional<NetworkAlert> failingCheckpoints =
        evidence
            .pool(active)
            .flatMap(pool -> pool.findAlert(NetworkAlert.Kind.CHECKPOINTS_FAILING));
    String possibleIsolation =
        failingCheckpoints
            .map(alert -> active + " may be isolated (" + alert.problem().describe() + ")")
            .orElse("");

    Optional<Problem> hold = OperatorHold.find(evidence);
    if (hold.isPresent()) {
      VerdictText text =
          VerdictText.of(hold.get())
              .withDetail(writable)
              .withDetails(problems.describeRemaining(faults))
              .withDetails(failedChecks)
              .withDetail(possibleIsolation);
      return ServiceVerdict.degraded(hold.get().code(), text, hold.get().remedy());
    }
    if (!faults.isEmpty()) {
      Fault worst = faults.getFirst();
      VerdictText text =
          problems
              .toText(worst)
              .withDetail(writable)
              .withDetail(isProtectedDuringHoldDown(worst) ? "commits are protected again" : "")
              .withDetail(standby)
              .withDetails(problems.describeRemaining(faults.subList(1, faults.size())))
              .withDetails(failedChecks)
              .withDetail(possibleIsolation);
      return ServiceVerdict.degraded(worst.code(), text, problems.remedyFor(worst))
          .withDurationMillis(problems.durationMillis(worst));
    }
    if (outlook.isUnprotected() && outlook.kind() != FailoverStatus.Kind.DAMAGED_TARGET) {
      VerdictText text =
          VerdictText.of(outlook.description())
              .withDetail(writable)
              .withDetails(failedChecks)
              .withDetail(possibleIsolation);
      Remedy remedy =
          outlook.remedy().isEmpty()
              ? FaultCode.NO_FAILOVER_TARGET.remedyFor(evidence.name())
              : outlook.remedy();
      return ServiceVerdict.degraded(FaultCode.NO_FAILOVER_TARGET, text, remedy);
    }
    if (!failedChecks.isEmpty()) {
      VerdictText text =
          VerdictText.of("a readiness check failed")
              .withDetails(failedChecks)
              .withDetail(writable)
              .withDetail(standby)
              .withDetail(possibleIsolation);
      Remedy remedy = problems.readiness().blockers().getFirst().finding().remedy();
      return ServiceVerdict.degraded(FaultCode.READINESS_CHECK_FAILED, text, remedy);
    }
    if (failingCheckpoints.isPresent()) {
      NetworkAlert alert = failingCheckpoints.get();
      VerdictText text =
          VerdictText.of(active + " may be isolated")
              .withDetails(alert.problem().clauses())
              .withDetail(writable)
              .withDetail(standby);
      return ServiceVerdict.degraded(FaultCode.SITE_ISOLATED, text, alert.problem().remedy());
    }
    if (writes.state() == WriteStatus.State.NOT_WRITABLE) {
      return ServiceVerdict.down(
          FaultCode.COMMITS_FAILING,
          VerdictText.of(writable).withDetail("writes go to " + writes.description()),
          OptionalLong.empty(),
          Remedy.ifPersistent(mpp("journal").at(active)));
    }
    return ServiceVerdict.healthy(
        Level.OK, standby.isEmpty() ? VerdictText.of(writable) : VerdictText.of(writable, standby));
  }

  /** Adds the replicas that have lost a working source, at the sites without another fault. */
  private Stream<Fault> withDisconnectedReplicas(List<Fault> faults) {
    List<SiteId> faultySites =
        Stream.concat(faults.stream(), problems.networkFaults().stream()).map(Fault::site).toList();
    Stream<Fault> disconnected =
        evidence
            .sites()
            .filter(
                site -> writes.state() == WriteStatus.State.WRITABLE && !faultySites.contains(site))
            .flatMap(
                site ->
                    evidence.pool(site).stream()
                        .flatMap(
                            pool -> SiteDiagnosis.ofDisconnectedReplicas(site, pool).stream()));
    return Stream.concat(faults.stream(), disconnected);
  }

  private String describeWrites() {
    return switch (writes.state()) {
      case WRITABLE -> "writable";
      case UNKNOWN -> "last seen writable";
      case NOT_WRITABLE -> "not writable";
    };
  }

  /** Returns whether a failover target exists that a switchover could use as well. */
  private boolean hasTargetOutsideHoldDown(SiteId active) {
    return evidence.isSingleSite()
        ? evidence
            .servers(active)
            .anyMatch(server -> server.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty())
        : evidence
            .sites()
            .filter(site -> !site.equals(active))
            .flatMap(site -> evidence.pool(site).stream())
            .anyMatch(PoolView::eligible);
  }

  private boolean isProtectedDuringHoldDown(Fault worst) {
    LeaseEntry lease = evidence.entry();
    return isServerRecovery(worst)
        && failover.kind() == FailoverStatus.Kind.READY
        && (lease.inSyncSites().size() > 1 || lease.relayLog().isKnown());
  }

  /** Returns whether a server or pool is in its hold-down, as opposed to the site's network. */
  private boolean isServerRecovery(Fault fault) {
    return fault.code() == FaultCode.RECOVERING && !problems.networkFaults().contains(fault);
  }

  /** Describes the current risk to acknowledged commits, and the reported losses. */
  private List<String> describeDataRisks() {
    List<String> risks = new ArrayList<>();
    if (evidence.service().hasSingleInSyncSite()) {
      risks.addAll(describeSingleCopyRisk());
    }
    evidence
        .snapshot()
        .possibleLosses(evidence.service())
        .forEach(loss -> risks.add(loss.describe()));
    return risks;
  }

  /**
   * Describes what the next failure could lose while only one site has every acknowledged commit.
   */
  private List<String> describeSingleCopyRisk() {
    LeaseEntry lease = evidence.entry();
    Optional<ServerAddress> single = lease.writer().filter(w -> !lease.relayLog().isKnown());
    return List.of(
        "only " + lease.inSyncSites().iterator().next() + " has the latest commits",
        "some may be lost if " + single.map(ServerAddress::host).orElse("that site") + " fails");
  }
}
