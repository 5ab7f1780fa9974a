package dev.mpp.node;

import dev.mpp.access.TokenFile;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.config.HttpsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.OpenIdConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.history.HistoryRecorder;
import dev.mpp.node.http.DashboardData;
import dev.mpp.node.http.HealthSource;
import dev.mpp.node.http.HttpAccessPolicy;
import dev.mpp.node.http.LoadBalancerCheckSource;
import dev.mpp.node.http.NodeHttpServer;
import dev.mpp.node.http.NodeMetrics;
import dev.mpp.node.http.OperatorGateway;
import dev.mpp.node.http.RoutingWatchers;
import dev.mpp.node.http.ThrottleCheck;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.http.login.HttpAuthenticator;
import dev.mpp.node.http.login.OpenIdProvider;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.node.operator.LocalNodeControl;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.resolve.ServiceDnsLookupCache;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the HTTP server: load balancer checks, health, metrics and, if enabled, the API and
 * dashboard. The server starts on its own thread so that a restarted node can renew its lease
 * without waiting for Micronaut.
 */
@SuppressWarnings("try") // close() rethrows the server's exceptions.
final class HttpWiring implements AutoCloseable {
  private final RunningNode node;
  private final MppConfig config;
  private final HistoryRecorder history = new HistoryRecorder();
  private final PeriodicWorker historySampler = new HistorySampler();
  private final OutageHistory outageHistory;
  private final StandbyReadiness.ProfileSource serverProfiles;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<AutoCloseable> httpServer = new CompletableFuture<>();

  /** Backs the HTTP API and the dashboard; null until {@link #attachNodeControl} is called. */
  private volatile @Nullable OperatorService operatorService;

  private volatile Supplier<List<NodeWarning>> warnings = List::of;

  HttpWiring(
      RunningNode node,
      OutageHistory outageHistory,
      StandbyReadiness.ProfileSource serverProfiles) {
    this.serverProfiles = serverProfiles;
    this.outageHistory = outageHistory;
    this.node = node;
    this.config = node.config();
  }

  /** Starts the server asynchronously. */
  HttpWiring start(Optional<TlsListener> https, List<MetricSamples.Source> metricSources) {
    Thread.Builder thread = Thread.ofPlatform().name("http-start");
    var _ = httpServer.completeAsync(() -> listen(https, metricSources), thread::start);
    return this;
  }

  void attachNodeControl(LocalNodeControl control) {
    warnings = control::warnings;
    operatorService =
        new OperatorService(control, node::nanos, node.time()::wallMillis, Runnable::run);
  }

  /** Blocks until the server is listening. */
  void awaitStarted() throws IOException {
    try {
      var _ = httpServer.join();
    } catch (CompletionException e) {
      throw new IOException("HTTP cannot start: " + e.getMessage(), e);
    }
  }

  /**
   * Waits for a pending start and closes the server. Does nothing if already closed or if the start
   * failed.
   */
  @Override
  public void close() throws Exception {
    if (closed.compareAndSet(false, true)) {
      httpServer.exceptionally(_ -> () -> {}).join().close();
      historySampler.close();
    }
  }

  /**
   * Starts the HTTP server with health checks, metrics and, if enabled, the API and dashboard.
   *
   * @param metricSources the sources of all metrics except those of the health report
   * @return a handle that stops the server
   */
  private AutoCloseable listen(
      Optional<TlsListener> https, List<MetricSamples.Source> metricSources) {
    SystemTime time = node.time();
    Supplier<NodeSnapshot> snapshots = node::requireSnapshot;
    Duration lease = config.lease().duration();
    List<Object> sources = new ArrayList<>();
    sources.add(
        new LoadBalancerCheckSource(
            new LoadBalancerCheck(lease, () -> node.config().readLagLimit()),
            snapshots,
            time::nanos));
    sources.add(
        new ThrottleCheck(
            name -> node.config().service(name).flatMap(ServiceConfig::findBudget),
            snapshots,
            time::nanos));
    sources.add(
        new RoutingWatchers(node.routers(), time::nanos, () -> node.config().routingClients()));
    var health =
        new HealthSource(
            snapshots, time::nanos, lease, outageHistory, serverProfiles, () -> warnings.get());
    sources.add(health);
    List<MetricSamples.Source> allMetrics = new ArrayList<>(metricSources);
    allMetrics.add(health);
    sources.add(new NodeMetrics(snapshots, time::nanos, allMetrics));
    if (config.dashboard() || config.https().isPresent()) {
      sources.add(new OperatorGateway(() -> operatorService));
      Optional<OpenIdConfig> openid = config.https().flatMap(HttpsConfig::openid);
      var provider = openid.map(c -> new OpenIdProvider(c, time::nanos));
      provider.ifPresent(sources::add);
      HttpAuthenticator logins =
          new HttpAuthenticator(new TokenFile(config.tokens()), provider, time::nanos, time);
      sources.add(new HttpAccessPolicy(config.dashboard(), logins));
      historySampler.start();
      sources.add(
          new DashboardData(
              (service, seconds) -> history.read(service, seconds, time.nanos(), time.wallMillis()),
              new ServiceDnsLookupCache(node::config),
              () -> peerDashboardUrls("http", s -> s.ports().http()),
              () ->
                  config
                      .https()
                      .map(httpsConfig -> peerDashboardUrls("https", s -> httpsConfig.port()))
                      .orElseGet(Map::of)));
    }
    return NodeHttpServer.start(
        config.localSite().listenAddress(config.localSite().ports().http()),
        https,
        sources.toArray());
  }

  /** Samples the latest snapshot for the dashboard's time axis. */
  private final class HistorySampler extends PeriodicWorker {
    HistorySampler() {
      super(Thread.ofVirtual().name("dashboard-history"));
    }

    @Override
    protected Duration runOnce() {
      NodeSnapshot snapshot = node.snapshot();
      if (snapshot != null) {
        history.sample(snapshot, node.nanos());
      }
      return HistoryRecorder.SAMPLE_INTERVAL;
    }
  }

  /**
   * Returns the URLs, by site, to which the dashboard falls back if this node fails. The dashboard
   * prefers earlier entries, so witnesses come last.
   */
  private Map<String, String> peerDashboardUrls(String scheme, ToIntFunction<SiteConfig> port) {
    Map<String, String> urls = new LinkedHashMap<>();
    Comparator<SiteConfig> witnessesLast = Comparator.comparing(SiteConfig::witness);
    for (SiteConfig s : node.config().peers().stream().sorted(witnessesLast).toList()) {
      urls.put(s.id().name(), scheme + "://" + new ServerAddress(s.address(), port.applyAsInt(s)));
    }
    return urls;
  }
}
