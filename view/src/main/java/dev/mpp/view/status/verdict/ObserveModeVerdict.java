package dev.mpp.view.status.verdict;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Remedy;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Describes a service that MPP only observes or has released. The first matching row applies.
 *
 * <pre>
 *   Condition                                                Level
 *   the service was not released, and no primary is found    DOWN
 *   a server or a site has failed                            DEGRADED
 *   the node has had no quorum since its start               DEGRADED
 *   none of these                                            OBSERVING
 * </pre>
 */
record ObserveModeVerdict(
    ServiceEvidence evidence, ServiceProblems problems, OutageVerdict outage) {
  ServiceVerdict describe() {
    NodeSnapshot snapshot = evidence.snapshot();
    // Until the lease store is loaded, mpp.yml or an early log entry may show an outdated mode.
    boolean leaseStoreLoaded = snapshot.isLeaseStoreLoaded();
    String modeClause =
        leaseStoreLoaded
            ? "observe mode: MPP makes no changes"
            : "observe mode is unconfirmed until this node reaches quorum";
    Remedy remedy =
        leaseStoreLoaded
            ? FaultCode.NO_PRIMARY.remedy()
            : Remedy.ifPersistent(MppCommand.LIST_SITES);
    List<Fault> faults =
        evidence
            .sites()
            .flatMap(
                site ->
                    ServiceFaults.find(snapshot, evidence.service(), site, evidence.nowNanos())
                        .stream())
            .filter(Fault::appliesWhenObserved)
            .collect(Collectors.toCollection(ArrayList::new));
    // A release drops MPP's account, so failing to find a primary is expected.
    Optional<VerdictText> subject =
        snapshot
            .findRelease(evidence.service())
            .map(
                release -> describeRelease(release).withDetail(leaseStoreLoaded ? "" : modeClause));
    if (subject.isEmpty()) {
      subject = describePrimary().map(text -> text.withDetail(modeClause));
    } else if (faults.removeIf(fault -> fault.code() == FaultCode.LOGIN_REFUSED)) {
      subject =
          subject.map(
              text ->
                  text.withDetail("servers are shown as FAILED because they refuse MPP's login"));
    }
    if (subject.isEmpty()) {
      return outage.down(
          FaultCode.NO_PRIMARY, VerdictText.of("no primary found").withDetail(modeClause), remedy);
    }
    if (faults.isEmpty()) {
      return leaseStoreLoaded
          ? ServiceVerdict.healthy(Level.OBSERVING, subject.get())
          : ServiceVerdict.degraded(FaultCode.QUORUM_LOST, subject.get(), remedy);
    }
    VerdictText text =
        problems
            .toText(faults.getFirst())
            .withDetails(subject.get().clauses())
            .withDetails(problems.describeRemaining(faults.subList(1, faults.size())));
    return ServiceVerdict.degraded(faults.getFirst().code(), text, remedy);
  }

  private Optional<VerdictText> describePrimary() {
    return evidence
        .snapshot()
        .activeServer(evidence.name(), evidence.nowNanos())
        .filter(
            primary ->
                evidence.snapshot().freshView(primary.site(), evidence.nowNanos()).isPresent())
        .map(
            primary ->
                VerdictText.of(
                    "primary"
                        + LocationText.describe(primary.site(), Optional.of(primary.server()))));
  }

  private VerdictText describeRelease(ManagementState management) {
    String primaryClause =
        management
            .writableSite()
            .map(site -> "at that time the primary was" + LocationText.describe(evidence, site))
            .orElse("");
    return VerdictText.of("not managed by MPP since " + management.requestedBy() + " released it")
        .withDetail(primaryClause);
  }
}
