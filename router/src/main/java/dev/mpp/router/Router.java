package dev.mpp.router;

import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.ServiceNodes;
import dev.mpp.router.Listeners.Endpoint;
import dev.mpp.router.session.Buffers;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A running router for one or more services. Thread-safe.
 *
 * <p>All sessions share one event loop. Files and name servers are read on other threads, and each
 * node is watched by a thread of its own.
 */
public final class Router implements AutoCloseable {
  private static final long STOP_TIMEOUT_SECONDS = 2;
  private static final String METRICS = "the metrics";

  /** A service with everything that its settings required reading or checking. */
  private record Prepared(
      RouterConfig.Service settings,
      ServiceRouter router,
      AllowedServers allowedServers,
      Optional<ServiceNodes> changedNodes) {}

  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("router"), EpollIoHandler.newFactory());
  private final EventLoop loop = group.next();
  private final ExecutorService blockingTasks =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("router-task").factory());
  private final Buffers buffers = new Buffers();
  private final Listeners listeners;

  private volatile Map<String, Prepared> services = Map.of();
  private volatile Map<String, InetSocketAddress> addresses = Map.of();

  private Router(int maxConnections) {
    listeners = new Listeners(loop, maxConnections);
  }

  /**
   * Listens at once. Clients wait until a node has named the writer.
   *
   * @throws IllegalArgumentException if the settings are invalid; the message is for the operator
   * @throws IOException if a port cannot be bound or a file cannot be read
   */
  public static Router start(RouterConfig config) throws IOException {
    return start(config, Listeners.findConnectionLimit());
  }

  static Router start(RouterConfig config, int maxConnections) throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException(
          "the router needs Linux on x86-64 or ARM64, and permission to load a library from the"
              + " temporary directory (io.netty.native.workdir): "
              + Epoll.unavailabilityCause(),
          Epoll.unavailabilityCause());
    }
    var router = new Router(maxConnections);
    try {
      router.callOnLoop(Executors.callable(router.listeners::inherit));
      router.reconfigure(config);
      return router;
    } catch (IOException | RuntimeException e) {
      router.close();
      throw e;
    }
  }

  /**
   * Checks the settings as {@link #start} does, except that no port is bound.
   *
   * @throws IllegalArgumentException if the settings are invalid
   * @throws IOException if a file cannot be read
   */
  public static void check(RouterConfig config) throws IOException {
    config.validate();
    var _ = new ClientAccess(config);
    for (RouterConfig.Service service : config.services()) {
      var _ = ServiceDiscovery.connect(service);
    }
  }

  /**
   * Applies new settings. Only the connections of a removed service are closed. Throws like {@link
   * #start}, and then changes nothing.
   */
  public synchronized void reconfigure(RouterConfig config) throws IOException {
    config.validate();
    var access = new ClientAccess(config);
    Map<String, Prepared> next = new LinkedHashMap<>();
    for (RouterConfig.Service service : config.services()) {
      next.put(service.name(), prepare(service, config));
    }
    List<Endpoint> endpoints = listEndpoints(config, next, access);
    callOnLoop(
        () -> {
          addresses = listeners.replace(endpoints);
          services.values().stream()
              .filter(service -> !next.containsKey(service.settings().name()))
              .forEach(service -> service.router().close());
          services = next;
          next.values().forEach(Router::apply);
          return addresses;
        });
  }

  public InetSocketAddress writeAddress(String service) {
    return addressOf(writesOf(ServiceNodes.parseServiceName(service)));
  }

  public InetSocketAddress readAddress(String service) {
    return addressOf(readsOf(ServiceNodes.parseServiceName(service)));
  }

  public InetSocketAddress metricsAddress() {
    return addressOf(METRICS);
  }

  /** Closes all connections, and unregisters so that the next switchover does not wait. */
  @Override
  public synchronized void close() {
    if (group.isShuttingDown()) {
      return;
    }
    List<ExecutorService> watchers =
        loop.submit(
                () ->
                    services.values().stream()
                        .flatMap(service -> service.router().close().stream())
                        .toList())
            .syncUninterruptibly()
            .getNow();
    group.shutdownGracefully(0, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS).syncUninterruptibly();
    buffers.close();
    blockingTasks.shutdown();
    try {
      for (ExecutorService executor : watchers) {
        var _ = executor.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
      var _ = blockingTasks.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Prepared prepare(RouterConfig.Service service, RouterConfig config) throws IOException {
    var allowedServers = new AllowedServers(service.allowedServers());
    Prepared running = services.get(service.name());
    if (running == null) {
      Optional<SavedWriter> saved =
          config.stateDirectory().map(directory -> new SavedWriter(directory, service.name()));
      var router = new ServiceRouter(service.name(), loop, blockingTasks, buffers, saved);
      return new Prepared(
          service, router, allowedServers, Optional.of(ServiceDiscovery.connect(service)));
    }
    // The CA file may have new content under the same name.
    boolean sameNodes =
        service.nodes().equals(running.settings().nodes())
            && service.tokenFile().equals(running.settings().tokenFile())
            && service.caFile().isEmpty()
            && running.settings().caFile().isEmpty();
    return new Prepared(
        service,
        running.router(),
        allowedServers,
        sameNodes ? Optional.empty() : Optional.of(ServiceDiscovery.connect(service)));
  }

  private static void apply(Prepared service) {
    ServiceRouter router = service.router();
    router.pin(service.allowedServers());
    service.changedNodes().ifPresent(router::watch);
    router.update();
  }

  private List<Endpoint> listEndpoints(
      RouterConfig config, Map<String, Prepared> next, ClientAccess access) {
    List<Endpoint> endpoints = new ArrayList<>();
    for (Prepared service : next.values()) {
      ServiceRouter router = service.router();
      endpoints.add(
          new Endpoint(
              writesOf(router.name()),
              new InetSocketAddress(config.listenAddress(), service.settings().writePort()),
              true,
              access.guard(router.writePort()::accept, router::isOnDatabaseHost)));
      service
          .settings()
          .readPort()
          .ifPresent(
              port ->
                  endpoints.add(
                      new Endpoint(
                          readsOf(router.name()),
                          new InetSocketAddress(config.listenAddress(), port),
                          true,
                          access.guard(router.readPort()::accept, router::isOnDatabaseHost))));
    }
    config
        .metricsPort()
        .ifPresent(
            port ->
                endpoints.add(
                    new Endpoint(
                        METRICS,
                        new InetSocketAddress(config.listenAddress(), port),
                        false,
                        access.guard(
                            client -> MetricsHandler.serve(client, this::formatMetrics),
                            () -> false))));
    return endpoints;
  }

  private String formatMetrics() {
    return RouterMetrics.format(
        services.values().stream().map(Prepared::router).toList(),
        listeners.maxConnections(),
        buffers.keptBytes());
  }

  private static String writesOf(String service) {
    return "the writes of " + service;
  }

  private static String readsOf(String service) {
    return "the reads of " + service;
  }

  private InetSocketAddress addressOf(String purpose) {
    return Optional.ofNullable(addresses.get(purpose))
        .orElseThrow(() -> new NoSuchElementException("the router has no port for " + purpose));
  }

  private void callOnLoop(Callable<?> task) throws IOException {
    Future<?> result = loop.submit(task).awaitUninterruptibly();
    if (result.cause() instanceof IOException failure) {
      throw failure;
    }
    result.syncUninterruptibly();
  }
}
