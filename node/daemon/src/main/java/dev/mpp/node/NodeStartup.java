package dev.mpp.node;

import dev.mpp.checkpoints.CheckpointRunner;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent.CheckpointResult;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.node.api.LocalOperatorServer;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.inspection.ServerProfileRegistry;
import dev.mpp.node.instance.InstanceGroup;
import dev.mpp.node.loop.CommandExecutor;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.node.monitor.FailoverMetrics;
import dev.mpp.node.monitor.NodeFaultMonitor;
import dev.mpp.node.monitor.PeerConfigTracker;
import dev.mpp.node.operator.LocalNodeControl;
import dev.mpp.node.operator.ShutdownCoordinator;
import dev.mpp.node.operator.SystemdNotifier;
import dev.mpp.node.probe.RunningCheckpoints;
import dev.mpp.node.publish.Publishers;
import dev.mpp.node.reload.ConfigReloader;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The daemon's composition root. Creates, connects and starts all components in dependency order.
 * They are closed in the reverse order of their registration. Adapters communicate only through the
 * event loop and the snapshot. No server is made writable before a fresh lease is held.
 *
 * <p>Used once, by the thread that starts the node.
 */
final class NodeStartup {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStartup.class);

  /** Receives the components that signals and a shutdown need, before they can have any effect. */
  interface Listener {
    void onEventLoopCreated(ShutdownCoordinator shutdown, CommandExecutor executor);

    void onReloaderCreated(ConfigReloader reloader);
  }

  private final RunningNode node;
  private final NodeProcess.Environment environment;
  private final ResourceStack resources;

  /** The startup configuration, for settings that require a restart. */
  private final MppConfig config;

  /**
   * The latest snapshot whose role changes have been timed, so that outages can use those times.
   */
  private final AtomicReference<@Nullable NodeSnapshot> timedSnapshot = new AtomicReference<>();

  NodeStartup(RunningNode node, NodeProcess.Environment environment, ResourceStack resources) {
    this.node = node;
    this.environment = environment;
    this.resources = resources;
    this.config = node.config();
  }

  /**
   * Starts the node.
   *
   * @param listenAddress where to accept connections from other sites
   */
  void run(NodeProcess.StartMode startMode, String listenAddress, Listener listener)
      throws IOException, StoreException, DnsBindException {
    LOG.info("site {} of deployment {} is starting", config.site(), config.deployment());
    ControllerWiring local = ControllerWiring.open(node, environment, startMode, resources);
    TlsWiring tls = TlsWiring.open(node, resources);
    CoordinationWiring coordination = createCoordination(local, tls, startMode, listenAddress);
    local.servers().attach(coordination.gate());
    // A witness serves no DNS and needs no keys.
    Optional<NodeDns> dns =
        config.dns().isEmpty() || config.localSite().witness()
            ? Optional.empty()
            : Optional.of(new NodeDns(node));
    EventLoopWiring eventLoop =
        EventLoopWiring.create(
            node,
            local,
            coordination,
            dns,
            timedSnapshot::set,
            environment.onFatalError(),
            resources);
    listener.onEventLoopCreated(local.shutdown(), eventLoop.executor());

    eventLoop.start(node, local.servers(), resources);
    tls.startCertificateMonitor(node, resources);
    Publishers publishers = resources.register(new Publishers(node));
    HttpWiring http = startHttp(tls, coordination, eventLoop.failoverMetrics(), dns, publishers);
    startPeerConnections(coordination, eventLoop.instanceGroup());
    RunningCheckpoints checkpoints =
        resources.register(
            new RunningCheckpoints(local.probes(), node.newRandom(), this::onCheckpointResult));
    checkpoints.start();
    awaitSnapshot();

    WorkerWiring workers =
        WorkerWiring.start(
            node,
            local.store(),
            eventLoop.executor(),
            eventLoop.hooks(),
            coordination.serverProfiles(),
            resources);
    if (dns.isPresent()) {
      resources.register(dns.get()).start();
    }
    publishers.configure(config);

    var components =
        new NodeComponents(
            node, local, tls, coordination, eventLoop, dns, publishers, checkpoints, workers);
    ConfigReloader reloader = components.createReloader(environment.configSource());
    listener.onReloaderCreated(reloader);
    LocalNodeControl control = startOperatorApi(components, reloader);
    http.attachNodeControl(control);
    if (!config.localSite().witness()) {
      coordination.profileCollector().start();
    }
    resources.register(coordination.changes()).start(coordination.exchange()::publish);
    // Closed before the connections to the peers, whose end the notifier would report as faults.
    resources
        .register(coordination.notifier())
        .start(coordination.exchange()::publish, control::warnings);
    http.awaitStarted();
    resources.register(http); // Close HTTP first, so that load balancers notice the shutdown early.
    resources.register(
        SystemdNotifier.of(System.getenv()).notifyReady(node::snapshot, node::nanos));
    String startedMessage = "site {} of deployment {} runs, incarnation {}, configuration {}";
    LOG.info(
        startedMessage,
        config.site(),
        config.deployment(),
        local.incarnation(),
        config.configHash());
  }

  private CoordinationWiring createCoordination(
      ControllerWiring local, TlsWiring tls, NodeProcess.StartMode startMode, String listenAddress)
      throws IOException, StoreException {
    var versions = new PeerConfigTracker(() -> node.settings().configHash(), node::journal);
    var peers =
        new PeerWiring(
            config,
            listenAddress,
            node,
            local.incarnation(),
            tls.createMutualTls(),
            versions,
            startMode,
            environment.onFatalError());
    return CoordinationWiring.create(
        peers, tls.transport(), local, environment.configSource(), timedSnapshot::get, resources);
  }

  /** Starts the HTTP server in the background. */
  private HttpWiring startHttp(
      TlsWiring tls,
      CoordinationWiring coordination,
      FailoverMetrics failoverMetrics,
      Optional<NodeDns> dns,
      Publishers publishers) {
    ServerProfileRegistry serverProfiles = coordination.serverProfiles();
    List<MetricSamples.Source> metricSources =
        List.of(
            tls.rejected(),
            failoverMetrics,
            samples -> serverProfiles.collectMetrics(node.requireSnapshot(), samples),
            samples -> dns.ifPresent(responder -> responder.collectMetrics(samples)),
            publishers::collectMetrics,
            tls::collectCertificateMetrics);
    var http = new HttpWiring(node, coordination.notifier().outageHistory(), serverProfiles);
    return resources.register(http.start(tls.https(), metricSources));
  }

  private void startPeerConnections(
      CoordinationWiring coordination, Optional<InstanceGroup> instanceGroup) throws IOException {
    resources.register(coordination.leaseStore()).start();
    resources.register(coordination.exchange()).start();
    if (instanceGroup.isPresent()) {
      resources.register(instanceGroup.get()).start();
    }
  }

  private LocalNodeControl startOperatorApi(NodeComponents components, ConfigReloader reloader)
      throws IOException {
    Supplier<List<NodeWarning>> warnings = components.createWarningSource(reloader);
    resources.register(new NodeFaultMonitor(node, components.tls().siteTls(), warnings)).start();
    LocalNodeControl control = components.createControl(reloader, warnings);
    resources.register(createOperatorServer(control, components.tls().transport())).start();
    resources
        .register(
            new LocalOperatorServer(
                config.dataDir(), control, node::nanos, node.time()::wallMillis))
        .start();
    return control;
  }

  private OperatorServer createOperatorServer(LocalNodeControl control, GrpcTransport transport) {
    InetSocketAddress configuredAddress =
        config.localSite().listenAddress(config.localSite().ports().operator());
    // Without certificates, any client that can connect is an operator, so bind to loopback only.
    InetSocketAddress bindAddress =
        transport.isSecure() || configuredAddress.getAddress().isLoopbackAddress()
            ? configuredAddress
            : new InetSocketAddress(InetAddress.getLoopbackAddress(), configuredAddress.getPort());
    var server =
        transport.serverBuilder(
            bindAddress, "operator", PeerAuthorizer.anyOperator(config.deployment()));
    return new OperatorServer(server, control, node::nanos, node.time()::wallMillis);
  }

  private void onCheckpointResult(CheckpointRunner.Result r) {
    long wallMillis = node.time().wallMillis();
    CheckpointProbeResult v = r.probeResult();
    node.post(
        new CheckpointResult(
            r.spec().toString(), v.ok(), v.message(), r.startedAtNanos(), wallMillis));
  }

  private void awaitSnapshot() {
    long deadlineNanos = node.nanos() + Duration.ofSeconds(10).toNanos();
    while (node.snapshot() == null) {
      if (node.nanos() - deadlineNanos > 0) {
        throw new IllegalStateException("the event loop did not start within 10 s");
      }
      LockSupport.parkNanos(1_000_000);
    }
  }
}
