package dev.mpp.node.probe;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.reachability.AddressProbeResult.ExpectedRoute;
import dev.mpp.node.http.LoadBalancerCheck;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.snapshot.FailsafeWriter;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.scheduling.PeriodicWorker;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the probes of every site's service addresses, and posts the results to the event loop
 * (ADR 58). Only the worker thread posts, so that a result cannot overtake a configuration change.
 */
public final class ServiceAddressProber extends PeriodicWorker {
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration IDLE_TICK = Duration.ofSeconds(1);

  /** The interval while a failure is being confirmed, or a load balancer follows a change. */
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  private final RunningNode node;
  private final LoadBalancerCheck check;
  private final Map<ServiceName, List<ScheduledProbe>> probes = new ConcurrentHashMap<>();
  private Map<ServiceName, List<AddressProbeTarget>> targets = Map.of();
  private String configHash = "";

  private static final class ScheduledProbe {
    final SiteId site;
    final AddressProbe probe;
    @Nullable Future<AddressProbeResult> running;
    @Nullable AddressProbeResult latest;

    ScheduledProbe(AddressProbeTarget target) {
      site = target.site();
      probe = new AddressProbe(target);
    }
  }

  /**
   * Creates the worker, which may be started once the node has a snapshot.
   *
   * @param check the health check with which this node answers load balancers
   */
  public ServiceAddressProber(RunningNode node, LoadBalancerCheck check) {
    super(Thread.ofVirtual().name("address-probes"));
    this.node = node;
    this.check = check;
  }

  @Override
  protected Duration runOnce() {
    RunningNode.Settings settings = node.settings();
    if (!settings.configHash().equals(configHash)) {
      configure(AddressProbeTarget.of(settings.config()));
      configHash = settings.configHash();
    }
    List<SiteView> views = node.requireSnapshot().freshViews(node.nanos());
    probes.forEach(
        (service, ofService) -> {
          long intervalNanos =
              Objects.requireNonNull(settings.services().get(service))
                  .addressProbe()
                  .interval()
                  .toNanos();
          for (ScheduledProbe scheduled : ofService) {
            advance(
                service,
                scheduled,
                isUrgent(service, scheduled, views)
                    ? Math.min(intervalNanos, RETRY_INTERVAL_NANOS)
                    : intervalNanos);
          }
        });
    return probes.isEmpty() ? IDLE_TICK : TICK;
  }

  private void configure(Map<ServiceName, List<AddressProbeTarget>> next) {
    Set<ServiceName> changed = new HashSet<>(targets.keySet());
    changed.addAll(next.keySet());
    changed.removeIf(service -> Objects.equals(targets.get(service), next.get(service)));
    for (ServiceName service : changed) {
      probes.getOrDefault(service, List.of()).forEach(scheduled -> scheduled.probe.close());
      probes.remove(service);
      List<AddressProbeTarget> ofService = next.getOrDefault(service, List.of());
      if (!ofService.isEmpty()) {
        probes.put(service, ofService.stream().map(ScheduledProbe::new).toList());
      }
      node.post(
          new SiteEvent.AddressProbesConfigured(
              service,
              ofService.stream()
                  .collect(
                      Collectors.groupingBy(
                          AddressProbeTarget::site,
                          Collectors.mapping(AddressProbeTarget::host, Collectors.toList())))));
    }
    targets = next;
  }

  /**
   * Returns whether any node suspects an address of the service, or a known address has not
   * answered.
   */
  private static boolean isUrgent(
      ServiceName service, ScheduledProbe scheduled, List<SiteView> views) {
    boolean failed = scheduled.latest != null && !scheduled.latest.isSuccess();
    return views.stream()
        .flatMap(view -> view.traffic().findObservations(service).stream())
        .anyMatch(
            observation ->
                observation.state() == AddressObservation.State.SUSPECT
                    || (failed
                        && observation.site().equals(scheduled.site)
                        && observation.state() != AddressObservation.State.WORKING));
  }

  private void advance(ServiceName service, ScheduledProbe scheduled, long intervalNanos) {
    Future<AddressProbeResult> running = scheduled.running;
    if (running != null) {
      if (!running.isDone()) {
        return;
      }
      scheduled.running = null;
      AddressProbeResult result = running.resultNow();
      scheduled.latest = result;
      node.post(new SiteEvent.AddressProbed(service, result));
    }
    long nowNanos = node.nanos();
    if (scheduled.latest == null || nowNanos - scheduled.latest.startedAtNanos() >= intervalNanos) {
      FutureTask<AddressProbeResult> task =
          new FutureTask<>(
              () ->
                  scheduled.probe.run(
                      () ->
                          expectedRoute(
                              check, node.requireSnapshot(), service, scheduled.site, node.nanos()),
                      nowNanos));
      scheduled.running = task;
      Thread.startVirtualThread(task);
    }
  }

  /** Derives what the site's load balancer should do from this node's answers to health checks. */
  static ExpectedRoute expectedRoute(
      LoadBalancerCheck check,
      NodeSnapshot snapshot,
      ServiceName name,
      SiteId site,
      long nowNanos) {
    NodeSnapshot.Service service = snapshot.findService(name).orElse(null);
    if (service == null) {
      return new ExpectedRoute(0, false, List.of());
    }
    boolean writes =
        service.entry().publishedSite().equals(Optional.of(site))
            || snapshot.additionalWriterSites(service).stream()
                .anyMatch(address -> address.site().equals(site));
    boolean interrupted =
        (service.isRestarting() && !service.isLeaseExpired(nowNanos))
            || snapshot.localView().traffic().findHold(name).isPresent();
    // A failing address ends the standby's wait (R31), so the witness must also evaluate probes.
    Optional<FailsafeWriter> failsafeWriter =
        FailsafeWriter.findAtAnySite(snapshot, service, nowNanos)
            .filter(
                _ ->
                    snapshot
                            .freshPool(site, name, nowNanos)
                            .filter(SiteView.PoolView::isAcceptingWrites)
                            .isEmpty()
                        || service.activeSite(nowNanos).isEmpty());
    if (writes && !interrupted && failsafeWriter.isPresent()) {
      return new ExpectedRoute(
          service.entry().epoch(), true, List.of(failsafeWriter.get().server()));
    }
    LoadBalancerCheck.Kind kind = writes ? LoadBalancerCheck.Kind.RW : LoadBalancerCheck.Kind.RO;
    List<ServerAddress> servers =
        snapshot
            .lastKnownServers(site, name)
            .filter(server -> !interrupted && server.pollFailure().isEmpty())
            .map(ServerView::address)
            .filter(
                server ->
                    check.evaluate(kind, server, Optional.of(name), snapshot, nowNanos).answer()
                        == LoadBalancerCheck.Answer.UP)
            .toList();
    return new ExpectedRoute(service.entry().epoch(), writes, servers);
  }

  @Override
  public void close() {
    super.close();
    probes.values().forEach(ofService -> ofService.forEach(scheduled -> scheduled.probe.close()));
  }
}
