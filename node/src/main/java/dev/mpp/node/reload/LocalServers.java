package dev.mpp.node.reload;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.LeaseConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.DeadManTimings;
import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.NodePoller;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.wiring.ServiceWiring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The servers of this site while the node runs: each is controlled and polled for as long as the
 * configuration has it. Thread-safe; what it hands out shows every change.
 */
public final class LocalServers implements AutoCloseable {

  private final LiveSettings live;
  private final MySqlServers.Opener mysql;
  private final boolean observe;
  private final LongSupplier nanos;
  private final SplittableRandom chance;
  private final Consumer<SiteEvent> post;
  private final LoginLimiter handshakes = LoginLimiter.perCore();

  private final Map<NodeAddress, MySqlServer> servers = new ConcurrentHashMap<>();
  private final Map<NodeAddress, NodePoller> pollers = new ConcurrentHashMap<>();

  private final Map<NodeAddress, ServiceName> services = new HashMap<>();

  /** Of those that are polled. */
  private final Set<NodeAddress> polled = new HashSet<>();

  private boolean closed;

  /**
   * @param mysql opens them
   * @param observe every service is only observed
   * @param post gets what polls find
   */
  public LocalServers(
      LiveSettings live,
      MySqlServers.Opener mysql,
      boolean observe,
      LongSupplier nanos,
      SplittableRandom chance,
      Consumer<SiteEvent> post) {
    this.live = live;
    this.mysql = mysql;
    this.observe = observe;
    this.nanos = nanos;
    this.chance = chance;
    this.post = post;
  }

  /** One of this site, which is polled, fenced and opened. */
  private MySqlServer controlled(ServiceConfig service, NodeAddress server) {
    ServerOptions plain = options(service, server);
    ServerOptions options =
        service
            .replication()
            .map(ServiceWiring::replication)
            .map(plain::withReplication)
            .orElse(plain)
            .withPace(() -> live.now().ownPace(service));
    return MySqlServers.switched(mysql, options, handshakes, !(observe || service.observe()));
  }

  /** One of another site, for as long as one order about it takes. */
  public MySqlServer remote(ServiceName name, NodeAddress node) {
    ServiceConfig service = Objects.requireNonNull(live.now().services().get(name));
    return mysql.open(options(service, node), LoginLimiter.perCore());
  }

  /** In pair mode, one of the other site: looked at, and fenced before its role is taken. */
  public MySqlServer looked(ServiceConfig service, NodeAddress node) {
    return mysql.open(options(service, node), handshakes);
  }

  private ServerOptions options(ServiceConfig service, NodeAddress node) {
    LeaseConfig.DeadMan d = live.config().deadMan();
    return ServerOptions.of(
            node,
            service.name().name(),
            ServiceWiring.manager(service.mysql()),
            service.poll().timeout())
        .withTimings(new DeadManTimings(d.timeout(), d.period(), d.killBudget()), nanos)
        .withPace(() -> live.now().pace(service))
        .withFence(
            new FenceOptions(
                service.fence().blockAccounts().stream().map(FenceOptions.Account::parse).toList(),
                service.fence().offlineMode()))
        .withServers(() -> live.now().serversOf(service.name()));
  }

  public Map<NodeAddress, MySqlServer> servers() {
    return Collections.unmodifiableMap(servers);
  }

  public Map<NodeAddress, NodePoller> pollers() {
    return Collections.unmodifiableMap(pollers);
  }

  /** Those of this site, each with its service. */
  private static Map<NodeAddress, ServiceConfig> in(MppConfig config) {
    Map<NodeAddress, ServiceConfig> all = new LinkedHashMap<>();
    for (ServiceConfig s : config.services()) {
      s.serversAt(config.site()).forEach(a -> all.put(a, s));
    }
    return all;
  }

  /**
   * Servers that the configuration has in another service. One that is ACTIVE would lose its
   * dead-man lock with its sessions, so they cannot change hands while they are controlled.
   */
  synchronized List<Answer.Refused> moved(MppConfig config) {
    List<Answer.Refused> moved = new ArrayList<>();
    for (var wanted : in(config).entrySet()) {
      ServiceName next = wanted.getValue().name();
      ServiceName now = services.getOrDefault(wanted.getKey(), next);
      if (!now.equals(next)) {
        String why =
            "%s is a server of %s and cannot become one of %s at once"
                .formatted(wanted.getKey(), now, next);
        moved.add(new Answer.Refused(why, "take it out and reload, then add it and reload again"));
      }
    }
    return moved;
  }

  /**
   * Controls those that are new; they are not polled yet.
   *
   * @return the new ones
   */
  public synchronized Set<NodeAddress> open(MppConfig config) {
    Map<NodeAddress, ServiceConfig> wanted = in(config);
    Set<NodeAddress> added = new HashSet<>();
    wanted.forEach(
        (address, service) -> {
          if (!closed && !servers.containsKey(address)) {
            MySqlServer server = controlled(service, address);
            Duration spread = NodePoller.spread(added.size(), wanted.size());
            pollers.put(
                address,
                new NodePoller(
                    service.name(),
                    server,
                    service.poll().interval(),
                    spread,
                    PollClock.system(),
                    chance.split(),
                    post));
            servers.put(address, server);
            services.put(address, service.name());
            added.add(address);
          }
        });
    return added;
  }

  /** Polls all that the configuration has, at its pace, and lets go of the others as they are. */
  public synchronized void keep(MppConfig config) {
    Map<NodeAddress, ServiceConfig> wanted = in(config);
    for (NodeAddress address : Set.copyOf(servers.keySet())) {
      ServiceConfig service = wanted.get(address);
      NodePoller poller = pollers.get(address);
      if (poller == null || closed) {
        continue;
      }
      if (service == null) {
        leave(address, poller);
      } else if (polled.add(address)) {
        poller.start();
      } else {
        poller.every(service.poll().interval());
      }
    }
  }

  private void leave(NodeAddress address, NodePoller poller) {
    poller.close();
    pollers.remove(address);
    polled.remove(address);
    services.remove(address);
    MySqlServer server = servers.remove(address);
    if (server != null) {
      // A session that hangs may take its time.
      Thread.ofVirtual().name("leave-" + address).start(server::close);
    }
  }

  /** Ends the polls. Who commands the servers closes them. */
  @Override
  public synchronized void close() {
    closed = true;
    pollers.values().forEach(NodePoller::close);
  }
}
