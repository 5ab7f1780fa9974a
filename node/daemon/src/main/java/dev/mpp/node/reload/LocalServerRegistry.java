package dev.mpp.node.reload;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.account.LoginBarrierMode;
import dev.mpp.node.mysql.account.OutsideChannels;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.GaleraServer;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.poll.ServerPollTask;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the handle and poller of each server at this site for as long as the server is configured.
 * Thread-safe. The returned maps are live views.
 */
public final class LocalServerRegistry implements AutoCloseable {

  private final RunningNode node;
  private final MySqlServers.Factory serverFactory;
  private final Predicate<ServiceConfig> startsObserved;
  private final SplittableRandom random;
  private final LoginLimiter loginLimiter = LoginLimiter.perCore();
  private final Map<ServerAddress, MySqlServer> servers = new ConcurrentHashMap<>();
  private final Map<ServerAddress, ServerPollTask> pollers = new ConcurrentHashMap<>();

  private final Set<ServerAddress> startedPollers = new HashSet<>();

  private volatile @Nullable FeatureGate featureGate;

  private boolean closed;

  /**
   * Creates an empty registry.
   *
   * @param startsObserved selects the services that start in observe mode
   */
  public LocalServerRegistry(
      RunningNode node,
      MySqlServers.Factory serverFactory,
      Predicate<ServiceConfig> startsObserved) {
    this.node = node;
    this.serverFactory = serverFactory;
    this.startsObserved = startsObserved;
    this.random = node.newRandom();
  }

  /** Opens a local server, which MPP polls, fences and promotes. */
  private MySqlServer openLocal(ServiceConfig service, ServerAddress server) {
    ServerOptions options = options(service, server, true);
    return switch (service.kind()) {
      case FAILOVER ->
          MySqlServers.openSwitchable(
              serverFactory, options, loginLimiter, !startsObserved.test(service));
      case CLUSTER -> new GaleraServer(options, loginLimiter);
    };
  }

  /** Opens a server at another site in order to send it commands. */
  public MySqlServer openRemote(ServiceName name, ServerAddress server) {
    ServiceConfig service = Objects.requireNonNull(node.settings().services().get(name));
    return serverFactory.open(options(service, server, false), LoginLimiter.perCore());
  }

  /** Pair mode: opens a server of the peer site, to probe it and to fence it before taking over. */
  public MySqlServer openPairPeerServer(ServiceConfig service, ServerAddress server) {
    return serverFactory.open(options(service, server, false), loginLimiter);
  }

  /**
   * @param local whether the server is at this site; only local servers get heartbeats and managed
   *     replication
   */
  private ServerOptions options(ServiceConfig service, ServerAddress server, boolean local) {
    ServiceName name = service.name();
    var blocked = service.fence().blockAccounts().stream().map(FenceOptions.Account::parse);
    return new ServerOptions(
        server,
        name.name(),
        ServiceWiring.mppCredentials(service.mysql()),
        () -> {
          // Use the current settings, or the given ones if the service is not, or not yet,
          // configured.
          ServiceConfig current = node.settings().services().getOrDefault(name, service);
          Duration heartbeatInterval = local ? current.heartbeat().interval() : Duration.ZERO;
          return new ServerOptions.PollTiming(current.poll().timeout(), heartbeatInterval);
        },
        node.config().deadMan().timeout(),
        node::nanos,
        new FenceOptions(
            blocked.toList(),
            service.fence().offlineMode(),
            () ->
                node.settings()
                    .services()
                    .getOrDefault(name, service)
                    .accountsAllowedToBypassReadOnly()),
        service.replication().filter(_ -> local).map(ServiceWiring::replicationAccount),
        () -> node.settings().servers().getOrDefault(name, Set.of()),
        () -> local ? outsideChannels(name, server) : OutsideChannels.NONE,
        () -> local ? loginBarrierMode(service) : LoginBarrierMode.UNCHANGED);
  }

  /** Supplies the gate, which is created after the servers have been opened. */
  public void attach(FeatureGate gate) {
    featureGate = gate;
  }

  /**
   * A standby instance leaves the barrier to the acting instance. Nodes of the previous release
   * would report the barrier as a change of {@code init_connect}, so it waits for the feature gate.
   */
  private LoginBarrierMode loginBarrierMode(ServiceConfig service) {
    FeatureGate gate = featureGate;
    NodeSnapshot snapshot = node.snapshot();
    if (gate == null || snapshot == null || snapshot.localView().passive()) {
      return LoginBarrierMode.UNCHANGED;
    }
    ServiceConfig current = node.settings().services().getOrDefault(service.name(), service);
    return current.needsLoginBarrier() && gate.findBlocker(FeatureLevel.V0_3).isEmpty()
        ? LoginBarrierMode.ON
        : LoginBarrierMode.OFF;
  }

  /** A standby instance leaves the channels to the acting instance. */
  private OutsideChannels outsideChannels(ServiceName name, ServerAddress server) {
    ServiceConfig config = node.settings().services().get(name);
    NodeSnapshot snapshot = node.snapshot();
    if (config == null
        || config.outsideChannels().isEmpty()
        || (snapshot != null && snapshot.localView().passive())) {
      return OutsideChannels.NONE;
    }
    Optional<LeaseEntry> lease =
        snapshot == null
            ? Optional.empty()
            : snapshot.findService(name).map(NodeSnapshot.Service::entry);
    boolean active =
        snapshot != null
            && lease.filter(LeaseEntry::serving).isPresent()
            && snapshot
                .activeServer(name, node.nanos())
                .filter(confirmed -> confirmed.server().equals(server))
                .isPresent();
    return new OutsideChannels(
        config.outsideChannels(), active, lease.flatMap(LeaseEntry::paused).isPresent());
  }

  public Map<ServerAddress, MySqlServer> servers() {
    return Collections.unmodifiableMap(servers);
  }

  public Map<ServerAddress, ServerPollTask> pollers() {
    return Collections.unmodifiableMap(pollers);
  }

  /** Maps each server at this site to its service. */
  private static Map<ServerAddress, ServiceConfig> localServersIn(MppConfig config) {
    Map<ServerAddress, ServiceConfig> serviceByServer = new LinkedHashMap<>();
    for (ServiceConfig service : config.services()) {
      service.serversAt(config.site()).forEach(address -> serviceByServer.put(address, service));
    }
    return serviceByServer;
  }

  /**
   * Returns a refusal for each open server that the configuration assigns to a different service.
   * Reopening its sessions would cost an ACTIVE server its dead-man lock.
   */
  synchronized List<OperatorResult.Refused> findServiceMoves(MppConfig config) {
    List<OperatorResult.Refused> refusals = new ArrayList<>();
    String reason = "%s cannot move from %s to %s in a single reload";
    String remedy = "remove the server and reload, then add it and reload again";
    // Check every service, because one whose change awaits a restart may also list the server.
    for (ServiceConfig next : config.services()) {
      for (ServerAddress server : next.serversAt(config.site())) {
        ServerPollTask poller = pollers.get(server);
        if (poller != null && !poller.service().equals(next.name())) {
          refusals.add(
              new OperatorResult.Refused(
                  reason.formatted(server, poller.service(), next.name()), remedy));
        }
      }
    }
    return refusals;
  }

  /**
   * Opens the newly configured servers without starting their pollers.
   *
   * @return the added servers
   */
  public synchronized Set<ServerAddress> openNewServers(MppConfig config) {
    Map<ServerAddress, ServiceConfig> wanted = localServersIn(config);
    Set<ServerAddress> added = new HashSet<>();
    for (var entry : wanted.entrySet()) {
      ServerAddress address = entry.getKey();
      ServiceName name = entry.getValue().name();
      if (!closed && !servers.containsKey(address)) {
        MySqlServer server = openLocal(entry.getValue(), address);
        Duration interval = entry.getValue().poll().interval();
        Duration initialDelay = ServerPollTask.initialDelay(added.size(), wanted.size());
        pollers.put(
            address,
            new ServerPollTask(
                name,
                server,
                interval,
                initialDelay,
                PollClock.system(),
                random.split(),
                node::postFromPoller));
        servers.put(address, server);

        added.add(address);
      }
    }
    return added;
  }

  /**
   * Starts or updates the pollers of configured servers, and closes the handles of removed servers
   * without changing them.
   */
  public synchronized void reconcile(MppConfig config) {
    Map<ServerAddress, ServiceConfig> wanted = localServersIn(config);
    for (ServerAddress address : Set.copyOf(servers.keySet())) {
      ServiceConfig service = wanted.get(address);
      ServerPollTask poller = pollers.get(address);
      if (poller == null || closed) {
        continue;
      }
      if (service == null) {
        remove(address, poller);
      } else if (startedPollers.add(address)) {
        poller.start();
      } else {
        poller.setInterval(service.poll().interval());
      }
    }
  }

  /** Stops polling the server, unregisters it and closes its connections in the background. */
  private void remove(ServerAddress address, ServerPollTask poller) {
    poller.close();
    pollers.remove(address);
    startedPollers.remove(address);

    MySqlServer server = servers.remove(address);
    if (server != null) {
      // Closing a stalled session may block.
      Thread.ofVirtual().name("leave-" + address).start(server::close);
    }
  }

  /** Stops the pollers. The command executor closes the servers. */
  @Override
  public synchronized void close() {
    closed = true;
    pollers.values().forEach(ServerPollTask::close);
  }
}
