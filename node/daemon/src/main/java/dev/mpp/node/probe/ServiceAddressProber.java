package dev.mpp.node.probe;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.checkpoints.ProbeAccount;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.reachability.AddressProbeResult.ExpectedRoute;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.StandbyReadiness.ProfileSource;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the probes of every site's service addresses, and posts the results to the event loop
 * (R26). Only the worker thread posts, so that a result cannot overtake a configuration change.
 */
public final class ServiceAddressProber extends PeriodicWorker {
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration IDLE_TICK = Duration.ofSeconds(1);

  /** The interval while a failure is being confirmed, or a load balancer follows a change. */
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  private final RunningNode node;
  private final LoadBalancerCheck check;
  private final ProfileSource profiles;
  private final Map<ServiceName, ProbedService> probes = new ConcurrentHashMap<>();
  private Map<ServiceName, List<AddressProbeTarget>> targets = Map.of();
  private String configHash = "";

  private static final class ProbedService {
    final List<AddressProbeTarget> targets;
    final ProbeLoginMode mode;
    final List<ScheduledProbe> scheduled;

    /** The last event posted to the event loop; null until the first one is posted. */
    SiteEvent.@Nullable AddressProbesConfigured posted;

    ProbedService(List<AddressProbeTarget> targets, ProbeLoginMode mode) {
      this.targets = targets;
      this.mode = mode;
      scheduled =
          targets.stream().map(target -> new ScheduledProbe(target, mode.usesAccount())).toList();
    }

    Optional<Problem> findSuspension() {
      return mode.suspension()
          .or(
              () ->
                  scheduled.stream()
                      .filter(each -> each.probe.isPaused())
                      .findFirst()
                      .map(
                          each ->
                              new Problem(
                                  FaultCode.NEEDS_ATTENTION,
                                  "a server behind "
                                      + each.host
                                      + " rejects and delays their logins",
                                  Remedy.of("run", mpp("mysql prepare --all"))
                                      .then(
                                          "let %s log in from the load balancer"
                                              .formatted(ProbeAccount.USER)))));
    }

    void close() {
      scheduled.forEach(each -> each.probe.close());
    }
  }

  private static final class ScheduledProbe {
    final SiteId site;
    final String host;
    final AddressProbe probe;
    @Nullable Future<AddressProbeResult> running;
    @Nullable AddressProbeResult latest;

    ScheduledProbe(AddressProbeTarget target, boolean usesAccount) {
      site = target.site();
      host = target.host();
      probe = new AddressProbe(target, usesAccount);
    }
  }

  /**
   * Creates the worker, which may be started once the node has a snapshot.
   *
   * @param check the health check with which this node answers load balancers
   * @param profiles tells which servers delay failed logins
   */
  public ServiceAddressProber(RunningNode node, LoadBalancerCheck check, ProfileSource profiles) {
    super(Thread.ofVirtual().name("address-probes"));
    this.node = node;
    this.check = check;
    this.profiles = profiles;
  }

  @Override
  protected Duration runOnce() {
    RunningNode.Settings settings = node.settings();
    if (!settings.configHash().equals(configHash)) {
      targets = AddressProbeTarget.of(settings.config());
      configHash = settings.configHash();
      for (ServiceName service : List.copyOf(probes.keySet())) {
        if (!targets.containsKey(service)) {
          Objects.requireNonNull(probes.remove(service)).close();
          node.post(new SiteEvent.AddressProbesConfigured(service, Map.of()));
        }
      }
    }
    List<SiteView> views = node.requireSnapshot().freshViews(node.nanos());
    targets.forEach(
        (name, ofService) -> {
          ServiceConfig service = Objects.requireNonNull(settings.services().get(name));
          ProbedService probed = configure(service, ofService);
          if (postSuspension(name, probed)) {
            return;
          }
          long intervalNanos = service.addressProbe().interval().toNanos();
          for (ScheduledProbe scheduled : probed.scheduled) {
            advance(
                name,
                scheduled,
                isUrgent(name, scheduled, views)
                    ? Math.min(intervalNanos, RETRY_INTERVAL_NANOS)
                    : intervalNanos);
          }
        });
    return probes.isEmpty() ? IDLE_TICK : TICK;
  }

  /** Returns the service's probes, which are replaced if their targets or their login changed. */
  private ProbedService configure(ServiceConfig service, List<AddressProbeTarget> wanted) {
    List<ServerProfile> servers =
        service.sites().stream()
            .flatMap(
                site ->
                    site.servers().stream()
                        .flatMap(
                            server ->
                                profiles.findProfile(site.site(), service.name(), server).stream()))
            .toList();
    ProbeLoginMode mode = ProbeLoginMode.select(service.kind(), servers);
    ProbedService probed = probes.get(service.name());
    if (probed == null || !probed.targets.equals(wanted) || !probed.mode.equals(mode)) {
      if (probed != null) {
        probed.close();
      }
      probed = new ProbedService(wanted, mode);
      probes.put(service.name(), probed);
    }
    return probed;
  }

  /**
   * Tells the event loop about new probes, and when a suspension begins or ends. That discards the
   * earlier results.
   *
   * @return whether the probes are suspended
   */
  private boolean postSuspension(ServiceName service, ProbedService probed) {
    Optional<Problem> suspension = probed.findSuspension();
    if (probed.posted == null || !probed.posted.suspension().equals(suspension)) {
      probed.scheduled.forEach(scheduled -> scheduled.running = null);
      probed.posted =
          new SiteEvent.AddressProbesConfigured(
              service,
              probed.targets.stream()
                  .collect(
                      Collectors.groupingBy(
                          AddressProbeTarget::site,
                          Collectors.mapping(AddressProbeTarget::host, Collectors.toList()))),
              suspension);
      node.post(probed.posted);
    }
    return suspension.isPresent();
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
            || GaleraClusters.findAdditionalWriterSites(snapshot, service).stream()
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
    probes.values().forEach(ProbedService::close);
  }
}
