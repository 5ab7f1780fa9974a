package dev.mpp.view.status;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlanner;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.WriterEvidence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
  static FailoverPlan ofLosingActiveSite(
      NodeSnapshot snapshot, FailoverPlan.PlanSettings settings, long nowNanos) {
    FailoverPlan.KnownState known = knownState(snapshot, settings.service(), nowNanos);
    return FailoverPlanner.plan(settings, known, known.activeSite().map(Set::of).orElse(Set.of()));
  }

  /** Returns whether one of the candidates could take over if the given site were lost now. */
  static boolean canAnyReplaceLostSite(
      List<SiteId> candidates,
      SiteId lostSite,
      NodeSnapshot snapshot,
      Service service,
      long nowNanos) {
    return service.failoverSettings().stream()
        .allMatch(
            settings ->
                FailoverPlanner.canAnyTakeOver(
                    candidates,
                    settings,
                    knownState(snapshot, service.name(), nowNanos),
                    lostSite));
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
