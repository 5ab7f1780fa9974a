package dev.mpp.view.status.evidence;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.WriterEvidence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/** Collects the current faults of a service from the views of its sites. */
public final class ServiceFaults {
  private ServiceFaults() {}

  /**
   * Returns all current faults of a service, including minor ones, the most severe first. The list
   * is empty in observe mode.
   */
  public static List<Fault> find(NodeSnapshot snapshot, Service service, long nowNanos) {
    List<Fault> found = new ArrayList<>();
    if (!snapshot.isObserveOnly(service)) {
      service.addresses().forEach(a -> found.addAll(find(snapshot, service, a.site(), nowNanos)));
      found.sort(Comparator.comparing(Fault::code));
      snapshot.peers().stream()
          .filter(p -> p.witness() && !p.isFresh(nowNanos))
          .forEach(p -> found.add(ofSilentSite(snapshot, p.site(), true, nowNanos)));
    }
    return found;
  }

  /** Returns the fault of a site without a recent view, with any known reason for its silence. */
  public static Fault ofSilentSite(
      NodeSnapshot snapshot, SiteId site, boolean witness, long nowNanos) {
    Fault fault = SiteDiagnosis.ofUnreachableSite(site, witness, snapshot.localView());
    if (snapshot.isConnectingTo(site, nowNanos)) {
      return fault
          .withCondition(FaultCode.Condition.is("not connected yet"))
          .withDetails(List.of(snapshot.localView().site() + " has just started"))
          .withRemedy(FaultCode.NODE_STARTING.remedy());
    }
    if (!fault.details().isEmpty()) {
      return fault; // The peer answers, and its handshake fails.
    }
    if (snapshot.siteRestrictions().containsKey(site)) {
      Fault maintenance = SiteDiagnosis.ofMaintenance(site, snapshot.siteRestrictions().get(site));
      return fault
          .withDetails(List.of(maintenance.withDisplayName("it").describe(OptionalLong.empty())))
          .withRemedy(
              Remedy.of("when the work is finished, start MPP at " + site)
                  .then(maintenance.remedy().withPrefix("then")));
    }
    return snapshot
        .peer(site)
        .flatMap(NodeSnapshot.Peer::view)
        .filter(ServiceFaults::reportsFullDisk)
        .map(
            _ ->
                fault
                    .withDetails(
                        List.of(
                            "its last report showed a full or failing disk, which can stop its node"))
                    .withRemedy(
                        Remedy.of(
                            "free disk space at %s, then start MPP there if it has stopped"
                                .formatted(site))))
        .orElse(fault);
  }

  private static boolean reportsFullDisk(SiteView view) {
    return view.problems().stream().anyMatch(problem -> problem.code() == FaultCode.DISK_FAILING)
        || view.pools().stream()
            .flatMap(pool -> pool.servers().stream())
            .flatMap(server -> server.facts().stream())
            .anyMatch(facts -> facts.commitProbe().diskFull());
  }

  /** Returns the current faults of a service at one site. */
  public static List<Fault> find(
      NodeSnapshot snapshot, Service service, SiteId site, long nowNanos) {
    if (snapshot.freshView(site, nowNanos).isEmpty()) {
      return List.of(ofSilentSite(snapshot, site, false, nowNanos));
    }
    boolean isActiveSite =
        WriterEvidence.findWriterSite(snapshot, service, nowNanos).filter(site::equals).isPresent();
    List<Fault> found = new ArrayList<>();
    snapshot
        .freshPool(site, service.name(), nowNanos)
        .ifPresent(p -> found.addAll(SiteDiagnosis.ofPool(site, p, isActiveSite)));
    List<Fault> networkFaults =
        snapshot
            .freshPool(site, service.name(), nowNanos)
            .map(p -> SiteDiagnosis.ofNetwork(site, p))
            .orElse(List.of());
    if (networkFaults.stream().anyMatch(fault -> fault.code() == FaultCode.RECOVERING)) {
      // The network alert describes the pool's hold-down more precisely than its blocker does.
      found.removeIf(fault -> fault.code() == FaultCode.RECOVERING && fault.server().isEmpty());
    }
    found.addAll(networkFaults);
    found.replaceAll(fault -> WorkInProgress.withRejoinRemedy(snapshot, service, fault));
    if (snapshot.siteRestrictions().containsKey(site)) {
      found.removeIf(fault -> fault.code() == FaultCode.SITE_NOT_ELIGIBLE);
      found.add(SiteDiagnosis.ofMaintenance(site, snapshot.siteRestrictions().get(site)));
    }
    return found;
  }
}
