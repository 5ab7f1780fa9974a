package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.TrafficHold;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Simulates one router per service at every node. While faults are injected, some routers
 * acknowledge late or never. Simulation thread only.
 */
final class SimRouters {
  private static final long MS = SimWorld.MS;

  /**
   * How long a router may hold traffic after a switchover. This allows for the lease store update
   * and two site views to reach the router's node, and is well below a hold's expiry.
   */
  private static final long RELEASE_NANOS = 3_000 * MS;

  private static final class Router {
    private final HoldChecker checker = new HoldChecker();
    private String holdId = "";
    private boolean drained;
  }

  private record NodeRun(SimSite node, long generation) {}

  private final SimWorld world;
  private final SimRandom random;
  private final SimOperator operator;
  private final Map<NodeRun, Map<ServiceName, Router>> routers = new HashMap<>();

  SimRouters(SimWorld world, SimOperator operator) {
    this.world = world;
    this.random = world.randomStream("routers");
    this.operator = operator;
  }

  /** Passes the holds in a node's view to that node's routers. */
  void onView(SimSite site, SiteView view) {
    routersAt(site)
        .forEach(
            (service, router) -> {
              String holdId = view.traffic().findHold(service).map(TrafficHold::id).orElse("");
              router
                  .checker
                  .observe(holdId, world.time.now())
                  .ifPresent(
                      finding -> world.checker.recordClientViolation(site.id + ": " + finding));
              if (!holdId.equals(router.holdId)) {
                changeHold(site, router, holdId);
              }
            });
  }

  private void changeHold(SimSite site, Router router, String holdId) {
    world.log(
        "ROUTER at "
            + site.id
            + (holdId.isEmpty() ? " releases " + router.holdId : " holds " + holdId));
    router.holdId = holdId;
    router.drained = false;
    site.after(0, () -> report(site));
    if (holdId.isEmpty() || (!world.faultsEnded && random.oneIn(8))) {
      return;
    }
    site.after(
        random.nanosBetweenMillis(1, world.faultsEnded ? 100 : 2_000),
        () -> {
          router.drained |= router.holdId.equals(holdId);
          report(site);
        });
  }

  private Map<ServiceName, Router> routersAt(SimSite site) {
    return routers.computeIfAbsent(
        new NodeRun(site, site.processGeneration),
        _ -> {
          Map<ServiceName, Router> registered = new LinkedHashMap<>();
          world.services.forEach(service -> registered.put(service.name, new Router()));
          site.after(0, () -> report(site));
          return registered;
        });
  }

  private void report(SimSite site) {
    List<RouterReport> reports = new ArrayList<>();
    routersAt(site)
        .forEach(
            (service, router) ->
                reports.add(
                    new RouterReport(
                        service, 1, router.holdId, router.drained ? List.of() : List.of("proxy"))));
    site.markViewChanged();
    site.dispatch(new SiteEvent.RoutersChanged(reports));
  }

  /**
   * Requests a switchover to a random read-only server or its site, if the service has a writable
   * server.
   */
  void requestSwitchover(SimService service) {
    SimServer writer = service.writer().orElse(null);
    if (writer == null || service.servers.size() < 2) {
      return;
    }
    SimServer target =
        random.pick(service.servers.stream().filter(server -> server != writer).toList());
    SimSite source = world.sites[writer.site];
    if (target.site == writer.site) {
      source.dispatch(
          new SiteEvent.OperatorActivate(service.name, Optional.of(target.address), "ann", ""));
    } else {
      operator.switchover(source, service, world.sites[target.site]);
    }
  }

  /**
   * Runs a switchover without faults. Every router must stay drained for as long as no server is
   * writable, and must release its traffic soon afterwards.
   */
  void verifyUndisturbedSwitchover(SimService service) {
    if (service.writer().isEmpty()) {
      return;
    }
    requestSwitchover(service);
    Map<String, Long> lastPausedAtNanos = new HashMap<>();
    for (long endNanos = world.time.now() + 20_000 * MS;
        world.time.now() < endNanos;
        world.advance(10 * MS)) {
      long nowNanos = world.time.now();
      boolean paused = service.writer().isEmpty();
      for (SimSite site : world.sitesWith(service)) {
        Router router = Objects.requireNonNull(routersAt(site).get(service.name));
        if (paused) {
          lastPausedAtNanos.put(router.holdId, nowNanos);
        }
        boolean overdue =
            nowNanos - lastPausedAtNanos.getOrDefault(router.holdId, nowNanos) > RELEASE_NANOS;
        if (overdue || (paused && !router.drained)) {
          String finding =
              overdue
                  ? "still holds traffic after the switchover"
                  : "sends traffic while no server is writable";
          world.checker.recordClientViolation(
              "the router at %s %s at %.3f s".formatted(site.id, finding, nowNanos / 1e9));
          return;
        }
      }
    }
  }
}
