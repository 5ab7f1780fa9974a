package dev.mpp.node.routing;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServiceName;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.routing.Routing;
import dev.mpp.view.routing.RoutingResolver;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The routers at this node: publishers that control a proxy, and applications that watch MPP. The
 * registry tells them the desired {@link Routing} and reports their acknowledgements to the event
 * loop. Thread-safe. No method waits for a router or for the event loop.
 */
public final class RouterRegistry {
  /** The minimum time between reports, so that routers cannot flood the event loop. */
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(20);

  /** One router's membership in the registry. Thread-safe. */
  public interface Registration extends AutoCloseable {
    /**
     * Reports that the router holds new work and has no open transactions. Ignored unless the hold
     * is in force.
     */
    void acknowledge(String holdId);

    /** Removes the router, so that switchovers no longer wait for it. Idempotent. */
    @Override
    void close();
  }

  private final LoadBalancerCheck check;
  private final LongSupplier nanoClock;
  private final Consumer<SiteEvent> eventLoop;
  private final Map<ServiceName, ServiceRouters> services = new LinkedHashMap<>();
  private @Nullable NodeSnapshot snapshot;
  private List<RouterReport> reported = List.of();
  private boolean reporting;

  /**
   * Creates an empty registry.
   *
   * @param check supplies the lease duration and decides which servers are fit for reads
   * @param nanoClock the monotonic clock that snapshots use
   * @param eventLoop receives reports after the first snapshot; may block
   */
  public RouterRegistry(
      LoadBalancerCheck check, LongSupplier nanoClock, Consumer<SiteEvent> eventLoop) {
    this.check = check;
    this.nanoClock = nanoClock;
    this.eventLoop = eventLoop;
  }

  /**
   * Returns the current routing, or empty for an unknown service and before the first snapshot.
   * Holds expire even if no further snapshot arrives.
   */
  public synchronized Optional<Routing> routing(ServiceName service) {
    NodeSnapshot current = snapshot;
    return current == null
        ? Optional.empty()
        : current
            .findService(service)
            .map(
                found ->
                    routersOf(service).resolver.resolve(current, found, nanoClock.getAsLong()));
  }

  /** Returns whether the first snapshot has arrived. */
  public synchronized boolean isStarted() {
    return snapshot != null;
  }

  /**
   * Adds a router.
   *
   * @param name identifies the router to operators
   * @param drains whether planned switchovers wait for the router's acknowledgement
   * @param onChange runs on the event loop when the routing changes; must neither block nor throw
   */
  public synchronized Registration register(
      ServiceName service, String name, boolean drains, Runnable onChange) {
    Router router = new Router(routersOf(service), name, drains, onChange);
    if (router.owner.routers.isEmpty()) {
      router.owner.announced = routing(service);
    }
    router.owner.routers.add(router);
    scheduleReport();
    return router;
  }

  /** Notifies the routers whose routing the snapshot changes. Called by the event loop. */
  public void onSnapshot(NodeSnapshot next) {
    applySnapshot(next).forEach(router -> router.onChange.run());
  }

  private synchronized List<Router> applySnapshot(NodeSnapshot next) {
    snapshot = next;
    List<Router> affected = new ArrayList<>();
    services.forEach(
        (name, service) -> {
          Optional<Routing> routing = service.routers.isEmpty() ? Optional.empty() : routing(name);
          if (!routing.equals(service.announced)) {
            service.announced = routing;
            affected.addAll(service.routers);
            scheduleReport();
          }
        });
    return affected;
  }

  private ServiceRouters routersOf(ServiceName service) {
    return services.computeIfAbsent(service, _ -> new ServiceRouters(new RoutingResolver(check)));
  }

  private void scheduleReport() {
    if (snapshot != null && !reporting) {
      reporting = true;
      Thread.ofVirtual().name("router-reports").start(this::reportWhileChanging);
    }
  }

  private void reportWhileChanging() {
    for (var reports = takeChangedReports(); reports.isPresent(); reports = takeChangedReports()) {
      eventLoop.accept(new SiteEvent.RoutersChanged(reports.get()));
      LockSupport.parkNanos(REPORT_INTERVAL.toNanos());
    }
  }

  /**
   * Returns the reports if they have changed. After an empty result, the reporting thread must
   * exit.
   */
  private synchronized Optional<List<RouterReport>> takeChangedReports() {
    List<RouterReport> reports = new ArrayList<>();
    services.forEach((name, service) -> service.report(name).ifPresent(reports::add));
    reporting = !reports.equals(reported);
    reported = List.copyOf(reports);
    return reporting ? Optional.of(reported) : Optional.empty();
  }

  /** The routers of one service. Guarded by the registry's lock. */
  private static final class ServiceRouters {
    private final RoutingResolver resolver;
    private final Set<Router> routers = new LinkedHashSet<>();
    private Optional<Routing> announced = Optional.empty();

    ServiceRouters(RoutingResolver resolver) {
      this.resolver = resolver;
    }

    String holdId() {
      return announced.flatMap(Routing::hold).map(Routing.Hold::id).orElse("");
    }

    Optional<RouterReport> report(ServiceName name) {
      String holdId = holdId();
      List<Router> draining = routers.stream().filter(router -> router.drains).toList();
      List<String> pending =
          draining.stream()
              .filter(router -> !holdId.equals(router.acknowledgedHoldId))
              .map(router -> router.name)
              .toList();
      return draining.isEmpty()
          ? Optional.empty()
          : Optional.of(new RouterReport(name, draining.size(), holdId, pending));
    }
  }

  private final class Router implements Registration {
    private final ServiceRouters owner;
    private final String name;
    private final boolean drains;
    private final Runnable onChange;
    private @Nullable String acknowledgedHoldId;

    Router(ServiceRouters owner, String name, boolean drains, Runnable onChange) {
      this.owner = owner;
      this.name = name;
      this.drains = drains;
      this.onChange = onChange;
    }

    @Override
    public void acknowledge(String holdId) {
      synchronized (RouterRegistry.this) {
        if (!holdId.isEmpty() && holdId.equals(owner.holdId())) {
          acknowledgedHoldId = holdId;
          scheduleReport();
        }
      }
    }

    @Override
    public void close() {
      synchronized (RouterRegistry.this) {
        owner.routers.remove(this);
        scheduleReport();
      }
    }
  }
}
