package dev.mpp.node.loop;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.FenceConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.peers.PeerExchangeConfig;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.routing.RouterRegistry;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The runtime context shared by a node's components: its settings, clocks, latest snapshot, event
 * loop and journal. Components read from it on each use instead of caching. Thread-safe.
 */
public final class RunningNode {
  /**
   * The configuration together with precomputed lookups. Immutable; a reload replaces it as a
   * whole.
   *
   * @param servers each service's servers at all sites
   * @param addresses each service's addresses for DNS answers
   * @param zone empty if this process does not serve DNS
   * @param shared the part of the configuration that is sent to other sites
   */
  public record Settings(
      MppConfig config,
      Map<ServiceName, ServiceConfig> services,
      Map<ServiceName, Set<ServerAddress>> servers,
      Map<ServiceName, List<SiteAddress>> addresses,
      Map<ServiceName, FailoverPlan.PlanSettings> failoverSettings,
      Optional<DnsTables> zone,
      PeerExchangeConfig.SharedConfiguration shared) {
    public static Settings of(MppConfig config, Optional<DnsTables> zone) {
      Map<ServiceName, ServiceConfig> services = new HashMap<>();
      Map<ServiceName, Set<ServerAddress>> servers = new HashMap<>();
      Map<ServiceName, FailoverPlan.PlanSettings> failoverSettings = new HashMap<>();
      for (ServiceConfig service : config.services()) {
        failoverSettings.put(service.name(), ServiceWiring.failoverSettings(config, service));
        services.put(service.name(), service);
        servers.put(service.name(), Set.copyOf(service.servers()));
      }
      // Computed on the first request from another site, because it is slow with thousands of
      // services.
      AtomicReference<@Nullable Map<String, String>> cachedKeys = new AtomicReference<>();
      Supplier<Map<String, String>> keys =
          () ->
              cachedKeys.updateAndGet(
                  cached -> cached == null ? ConfigKeys.flattenShared(config) : cached);
      var shared = new PeerExchangeConfig.SharedConfiguration(config.configHash(), keys);
      return new Settings(
          config,
          Map.copyOf(services),
          Map.copyOf(servers),
          ServiceWiring.addresses(config),
          Map.copyOf(failoverSettings),
          zone,
          shared);
    }

    /** See {@link MppConfig#configHash}. */
    public String configHash() {
      return shared.hash();
    }

    /** Returns the service's fence hooks, or an empty list for an unknown service. */
    List<FenceConfig.Hook> fenceHooks(ServiceName name) {
      ServiceConfig service = services.get(name);
      return service == null ? List.of() : service.fence().hooks();
    }
  }

  private final SystemTime time = new SystemTime();
  private final RouterRegistry routers;

  /** The file that recommended commands need as {@code --config}; empty if they need none. */
  final String configFile;

  private volatile Settings settings;
  private volatile List<NodeFault> problems = List.of();
  private volatile @Nullable NodeSnapshot snapshot;
  private volatile @Nullable LoopOutputDispatcher output;
  private volatile @Nullable NodeLoop loop;

  /** Creates the context of a node; {@code file} is where it has read its configuration, if any. */
  public RunningNode(MppConfig initialConfig, Optional<Path> file) {
    configFile =
        file.map(path -> path.toAbsolutePath().normalize().toString())
            .filter(path -> !path.equals(ConfigFile.STANDARD_PATH))
            .orElse("");
    settings = Settings.of(initialConfig, Optional.empty());
    var check =
        new LoadBalancerCheck(initialConfig.lease().duration(), () -> config().readLagLimit());
    routers = new RouterRegistry(check, time::nanos, this::post);
  }

  public Settings settings() {
    return settings;
  }

  public MppConfig config() {
    return settings.config();
  }

  /** Called at startup and by reloads, which must not run concurrently. */
  public void replaceSettings(Settings next) {
    settings = next;
  }

  List<NodeFault> problems() {
    return problems;
  }

  /** Sets the problems that the following views of this node report. */
  public void replaceProblems(List<NodeFault> next) {
    problems = List.copyOf(next);
  }

  /** Returns the registry of the proxies and applications that get their routing from this node. */
  public RouterRegistry routers() {
    return routers;
  }

  public SystemTime time() {
    return time;
  }

  /** Returns the current monotonic time in nanoseconds. */
  public long nanos() {
    return time.nanos();
  }

  /** Returns a securely seeded generator for use by one component. */
  public SplittableRandom newRandom() {
    return new SplittableRandom(new SecureRandom().nextLong());
  }

  /** Returns the latest snapshot, or null before the first. */
  public @Nullable NodeSnapshot snapshot() {
    return snapshot;
  }

  /**
   * Returns the latest snapshot.
   *
   * @throws IllegalStateException before the first snapshot
   */
  public NodeSnapshot requireSnapshot() {
    return requireStarted(snapshot);
  }

  void publishSnapshot(NodeSnapshot next) {
    snapshot = next;
    routers.onSnapshot(next);
  }

  /** Connects the event loop and the journal. */
  public void attach(LoopOutputDispatcher dispatcher, NodeLoop eventLoop) {
    output = dispatcher;
    loop = eventLoop;
  }

  private static <T> T requireStarted(@Nullable T part) {
    if (part == null) {
      throw new IllegalStateException("this node is still starting");
    }
    return part;
  }

  /** Queues an event for the event loop, blocking only while its mailbox is full. */
  public void post(SiteEvent event) {
    requireStarted(loop).post(event);
  }

  /** Queues an event of a polling thread, which may block; see {@link NodeLoop#postFromPoller}. */
  public void postFromPoller(SiteEvent event) {
    requireStarted(loop).postFromPoller(event);
  }

  /**
   * Warns routers if the command will fence an ACTIVE server, and then blocks for a moment so that
   * the warning arrives first. A stalled event loop holds the caller up no longer than that again.
   */
  public void announce(SiteEvent request) {
    if (!SiteEvent.Announce.appliesTo(request)) {
      return;
    }
    Duration lead = SiteEvent.Announce.LEAD;
    List<OperatorResult> reply =
        requireStarted(loop)
            .submitRequest(new SiteEvent.Announce(request))
            .completeOnTimeout(List.of(), lead.toNanos(), TimeUnit.NANOSECONDS)
            .join();
    try {
      Thread.sleep(reply.isEmpty() ? Duration.ZERO : lead);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** {@linkplain #announce Announces} and queues an operator command, and returns its results. */
  public CompletableFuture<List<OperatorResult>> submitRequest(SiteEvent request) {
    announce(request);
    return requireStarted(loop).submitRequest(request);
  }

  /**
   * Writes a journal entry from outside the event loop. Entries before {@link #attach} are dropped.
   */
  public void journal(SiteCommand.AppendJournal entry) {
    Optional.ofNullable(output).ifPresent(dispatcher -> dispatcher.journal(entry));
  }
}
