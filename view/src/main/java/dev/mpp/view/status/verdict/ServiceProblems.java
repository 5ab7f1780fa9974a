package dev.mpp.view.status.verdict;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.failover.SuccessorEvaluator;
import dev.mpp.view.status.history.OutageHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The current faults and failed readiness checks of one service, worded for an operator at the
 * queried node. Not thread-safe.
 */
final class ServiceProblems {
  private final ServiceEvidence evidence;
  private final OutageHistory history;
  private final Readiness readiness;
  private final List<Fault> networkFaults;
  private final List<Fault> faults;
  private final Map<SiteId, FailoverStatus> successors = new HashMap<>();

  ServiceProblems(ServiceEvidence evidence, OutageHistory history, Readiness readiness) {
    this.evidence = evidence;
    this.history = history;
    this.readiness = readiness;
    this.networkFaults =
        evidence
            .sites()
            .flatMap(
                site ->
                    evidence.pool(site).stream()
                        .flatMap(pool -> SiteDiagnosis.ofNetwork(site, pool).stream()))
            .toList();
    this.faults =
        withoutHeadlines(
            ServiceFaults.find(evidence.snapshot(), evidence.service(), evidence.nowNanos()));
  }

  Readiness readiness() {
    return readiness;
  }

  /** Returns whether the service would survive the failure of this site's ACTIVE server. */
  FailoverStatus assessSuccessors(SiteId active) {
    return successors.computeIfAbsent(
        active, _ -> new SuccessorEvaluator(evidence, readiness, active).evaluate());
  }

  /** Returns the faults for the network alerts of all sites. */
  List<Fault> networkFaults() {
    return networkFaults;
  }

  /** Returns the faults that no split brain or isolation explains, the most severe first. */
  List<Fault> faults() {
    return faults;
  }

  /** Like {@link #faults}, for one site. */
  List<Fault> faultsAt(SiteId site) {
    return withoutHeadlines(
        ServiceFaults.find(evidence.snapshot(), evidence.service(), site, evidence.nowNanos()));
  }

  private List<Fault> withoutHeadlines(List<Fault> found) {
    return found.stream().filter(fault -> !isCoveredByHeadline(fault)).toList();
  }

  /** Whether a headline already states this fault, or its cause. */
  private boolean isCoveredByHeadline(Fault fault) {
    Stream<SiteId> isolated =
        networkFaults.stream().filter(f -> f.code() == FaultCode.SITE_ISOLATED).map(Fault::site);
    return switch (fault.code()) {
      case INDEPENDENT_PATH_DOWN -> isolated.findAny().isPresent();
      case RECOVERING -> fault.server().isEmpty() && isolated.anyMatch(fault.site()::equals);
      case SITE_UNREACHABLE ->
          evidence.service().findAddress(fault.site()).isEmpty()
              && isolated.anyMatch(evidence.localSite()::equals);
      default -> fault.isHeadline();
    };
  }

  OptionalLong durationMillis(Fault fault) {
    return history.faultDurationMillis(evidence.name(), fault, evidence.nowNanos());
  }

  Remedy remedyFor(Fault fault) {
    return WorkInProgress.deferManualRepair(
        evidence.snapshot(), evidence.service(), fault, durationMillis(fault));
  }

  /** Returns the remedy of the fault, if there is one, followed by an alternative. */
  Remedy remedyOr(Optional<Fault> fault, Remedy alternative) {
    return fault.map(this::remedyFor).orElse(Remedy.NONE).or(alternative);
  }

  VerdictText toText(Fault fault) {
    return VerdictText.of(fault, durationMillis(fault));
  }

  /** Uses the first fault as the headline and the others as details. */
  VerdictText toText(List<Fault> several) {
    return toText(several.getFirst())
        .withDetails(
            several.stream().skip(1).flatMap(fault -> toText(fault).clauses().stream()).toList());
  }

  /** Describes the most severe fault, if there is one. */
  List<String> describeWorstFault() {
    return faults.isEmpty() ? List.of() : toText(faults.getFirst()).clauses();
  }

  /** Describes a single remaining fault, or counts the remaining faults if there are several. */
  List<String> describeRemaining(List<Fault> remaining) {
    return switch (remaining.size()) {
      case 0 -> List.of();
      case 1 -> toText(remaining.getFirst()).clauses();
      default -> List.of(remaining.size() + " more faults (see mpp status --all)");
    };
  }

  /** Describes the first failed readiness check and counts the others; empty if none failed. */
  List<String> describeFailedChecks() {
    List<Readiness.Blocker> blockers = readiness.blockers();
    String more = blockers.size() > 1 ? " (and " + (blockers.size() - 1) + " more: mpp ready)" : "";
    return blockers.isEmpty() ? List.of() : List.of(blockers.getFirst().problem() + more);
  }

  /**
   * Adds the faults and failed readiness checks that a verdict about another problem would hide.
   *
   * @param isUnmentioned selects the faults that the verdict does not describe
   */
  ServiceVerdict addOthers(ServiceVerdict base, Predicate<Fault> isUnmentioned) {
    List<Fault> others =
        faults.stream()
            .filter(fault -> !fault.affectsOnlyReadiness())
            .filter(fault -> evidence.service().findAddress(fault.site()).isPresent())
            .filter(isUnmentioned)
            .toList();
    return base.withDetails(describeRemaining(others)).withDetails(describeFailedChecks());
  }
}
