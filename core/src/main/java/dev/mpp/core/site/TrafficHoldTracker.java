package dev.mpp.core.site;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.service.ServiceController;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which holds are in force at this node. Every node decides for itself, so a hold ends even
 * if its coordinator dies.
 *
 * <pre>
 * Situation                        The hold lasts
 * -------------------------------  --------------------------------------------------------
 * the coordinator has the lease    while the coordinator is reachable and requests the hold
 * the lease has been handed over   until this node knows the next epoch's writable server
 * always                           at most until its expiry on this node's clock
 * </pre>
 *
 * <p>A hold that has ended never starts again. Event-loop thread only.
 */
final class TrafficHoldTracker {
  /** Exceeds the longest hold that the configuration allows. */
  private static final long MAX_HOLD_NANOS = 60_000_000_000L;

  private record ReceivedHold(TrafficHold hold, long atNanos) {}

  private final ServiceRegistry services;
  private final Map<ServiceName, ReceivedHold> inForce = new LinkedHashMap<>();
  private final Map<ServiceName, String> lastHoldIds = new HashMap<>();

  TrafficHoldTracker(ServiceRegistry services) {
    this.services = services;
  }

  /**
   * Starts and ends holds, and returns those in force.
   *
   * @param localPools the pools of the view that will contain the result, so that readers see the
   *     end of a hold together with the new ACTIVE server
   */
  List<TrafficHold> update(List<PoolView> localPools, long nowNanos) {
    Map<SiteId, SiteView> views = services.routers.actingViews(nowNanos);
    Map<String, TrafficHold> requests = collectRequests(views, nowNanos);
    requests.values().forEach(request -> startIfNew(request, nowNanos));
    inForce.keySet().retainAll(services.leases.keySet());

    List<TrafficHold> holds = new ArrayList<>();
    for (ReceivedHold received : List.copyOf(inForce.values())) {
      TrafficHold request = requests.get(received.hold().id());
      TrafficHold hold =
          received
              .hold()
              .after(nowNanos - received.atNanos(), request != null && request.draining());
      boolean needed =
          hasLeaseMoved(hold, views)
              ? !isSuccessorWritable(hold, views, localPools)
              : request != null;
      if (needed && hold.remainingNanos() > 0) {
        holds.add(hold);
      } else {
        inForce.remove(hold.service());
      }
    }
    return holds;
  }

  /** Returns the holds that their coordinators currently request, by ID. */
  private Map<String, TrafficHold> collectRequests(Map<SiteId, SiteView> views, long nowNanos) {
    Map<String, TrafficHold> requests = new LinkedHashMap<>();
    for (ServiceController controller : services.managed.values()) {
      controller.requestedHold(nowNanos).ifPresent(hold -> requests.put(hold.id(), hold));
    }
    for (SiteView view : views.values()) {
      for (TrafficHold hold : view.traffic().holds()) {
        if (hold.coordinator().equals(view.site())) {
          requests.put(hold.id(), hold);
        }
      }
    }
    return requests;
  }

  /**
   * Starts a hold unless it is already known or does not come from the current epoch's ACTIVE site.
   */
  private void startIfNew(TrafficHold request, long nowNanos) {
    LeaseClock lease = services.leases.get(request.service());
    if (lease != null
        && lease.entry().epoch() == request.epoch()
        && lease.entry().lastActiveSite().equals(Optional.of(request.coordinator()))
        && request.remainingNanos() <= MAX_HOLD_NANOS
        && !request.id().equals(lastHoldIds.get(request.service()))) {
      lastHoldIds.put(request.service(), request.id());
      inForce.put(request.service(), new ReceivedHold(request, nowNanos));
    }
  }

  /**
   * Returns whether the lease has been handed over or has entered a later epoch than the hold's.
   * Also consults the coordinator's view, which can be ahead of this node's copy of the lease
   * store.
   */
  private boolean hasLeaseMoved(TrafficHold hold, Map<SiteId, SiteView> views) {
    LeaseEntry entry = services.lease(hold.service()).entry();
    SiteView coordinator = views.get(hold.coordinator());
    return entry.epoch() > hold.epoch()
        || entry.settings().isHandedOver()
        || (coordinator != null
            && coordinator.roles().stream()
                .anyMatch(
                    role -> role.service().equals(hold.service()) && role.epoch() > hold.epoch()));
  }

  private boolean isSuccessorWritable(
      TrafficHold hold, Map<SiteId, SiteView> views, List<PoolView> localPools) {
    LeaseEntry entry = services.lease(hold.service()).entry();
    if (entry.epoch() <= hold.epoch() || !entry.serving()) {
      return false;
    }
    if (services.isActing() && entry.isHeldBySite(services.config.localSite())) {
      return localPools.stream()
          .anyMatch(pool -> pool.service().equals(hold.service()) && pool.isAcceptingWrites());
    }
    // Without a link to the new ACTIVE site, waiting would reveal nothing more.
    return entry
        .holder()
        .map(views::get)
        .flatMap(view -> view.pool(hold.service()))
        .map(PoolView::isAcceptingWrites)
        .orElse(true);
  }
}
