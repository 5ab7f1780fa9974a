package dev.mpp.view.status.evidence;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlanner;
import dev.mpp.core.diagnosis.SuccessorForecast;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.WriterEvidence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Applies {@link FailoverPlanner} to what a node's snapshot knows. */
public final class FailoverForecast {
  private FailoverForecast() {}

  /**
   * Predicts what would happen if the given sites were lost now.
   *
   * @throws IllegalArgumentException if a lost site is not part of the deployment
   */
  public static FailoverPlan ofLosing(
      Set<SiteId> lostSites,
      NodeSnapshot snapshot,
      FailoverPlan.PlanSettings settings,
      long nowNanos) {
    FailoverPlan plan =
        FailoverPlanner.plan(
            settings, knownState(snapshot, settings.service(), nowNanos), lostSites);
    if (!snapshot.isObserveOnly(snapshot.service(settings.service()))) {
      return plan;
    }
    List<String> notes = new ArrayList<>(plan.notes());
    notes.add("The service is in observe mode. This plan applies only once MPP manages it.");
    return plan.withNotes(notes);
  }

  /** Predicts what would happen if the ACTIVE site, if there is one, were lost now. */
  public static FailoverPlan ofLosingActiveSite(ServiceEvidence evidence) {
    FailoverPlan.KnownState known =
        knownState(evidence.snapshot(), evidence.name(), evidence.nowNanos());
    return FailoverPlanner.plan(
        settingsOf(evidence), known, known.activeSite().map(Set::of).orElse(Set.of()));
  }

  /** Predicts which sites would take over if the given site, if any, were lost now. */
  static SuccessorForecast ofSuccessors(ServiceEvidence evidence, Optional<SiteId> lostSite) {
    return SuccessorForecast.of(
        settingsOf(evidence),
        knownState(evidence.snapshot(), evidence.name(), evidence.nowNanos()),
        lostSite.map(Set::of).orElse(Set.of()));
  }

  /** Falls back to the snapshot's topology while a reload is removing the service. */
  public static FailoverPlan.PlanSettings settingsOf(ServiceEvidence evidence) {
    return evidence.service().failoverSettings().orElseGet(() -> inferSettings(evidence));
  }

  private static FailoverPlan.PlanSettings inferSettings(ServiceEvidence evidence) {
    NodeSnapshot snapshot = evidence.snapshot();
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
    Stream.concat(snapshot.sites().stream(), evidence.sites())
        .forEach(
            site ->
                members.put(
                    site,
                    snapshot.members().getOrDefault(site, new SiteSettings.Member(false, 0))));
    return new FailoverPlan.PlanSettings(
        evidence.name(),
        members,
        evidence.sites().collect(Collectors.toSet()),
        false,
        LeaseProfile.DEFAULT.timing(),
        0,
        OptionalLong.empty(),
        Optional.empty(),
        snapshot.runsWithoutRaft() ? OptionalLong.of(0) : OptionalLong.empty(),
        Set.of(),
        OptionalLong.empty());
  }

  private static FailoverPlan.KnownState knownState(
      NodeSnapshot snapshot, ServiceName name, long nowNanos) {
    Service service = snapshot.service(name);
    Map<SiteId, SiteView> views = new HashMap<>();
    snapshot.freshViews(nowNanos).forEach(v -> views.put(v.site(), v));
    // For an observed service, the site of the writable server counts as ACTIVE.
    Optional<SiteId> primary =
        views.keySet().stream()
            .filter(
                siteId ->
                    snapshot
                        .freshServers(siteId, name, nowNanos)
                        .anyMatch(n -> n.state() == ServerState.ACTIVE))
            .findFirst();
    long freshAtNanos = snapshot.leaseStoreFreshAtNanos();
    String leader = snapshot.leaseStoreHealth().leader();
    return new FailoverPlan.KnownState(
        snapshot.localView().site(),
        views,
        service.entry(),
        snapshot.isObserveOnly(service)
            ? primary
            : WriterEvidence.findWriterSite(snapshot, service, nowNanos),
        leader.isEmpty() ? Optional.empty() : Optional.of(new SiteId(leader)),
        freshAtNanos == LeaseClock.NEVER ? Long.MAX_VALUE : nowNanos - freshAtNanos);
  }
}
