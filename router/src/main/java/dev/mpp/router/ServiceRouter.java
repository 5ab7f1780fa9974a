package dev.mpp.router;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.RoutingReport.ServiceDetails;
import dev.mpp.client.routing.RoutingState;
import dev.mpp.client.routing.RoutingState.Route;
import dev.mpp.client.routing.ServiceNodes;
import dev.mpp.router.session.Buffers;
import dev.mpp.router.session.Port;
import io.netty.channel.EventLoop;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Watches one service's nodes, and applies their route to the service's two ports. Event-loop
 * thread only, after construction.
 */
final class ServiceRouter {
  private static final System.Logger LOG = System.getLogger(ServiceRouter.class.getName());

  /** Above the longest hold that a node's settings allow for. */
  private static final Duration MAX_HOLD = Duration.ofSeconds(60);

  private static final long TICK_MILLIS = 100;
  private static final long DRAIN_TICK_MILLIS = 5;

  private final String name;
  private final EventLoop loop;
  private final Executor blockingTasks;
  private final Optional<SavedWriter> savedWriter;
  private final Port writePort;
  private final Port readPort;
  private final WritePolicy writePolicy;
  private final ReadPolicy readPolicy;

  private RoutingState routing;
  private Route route;
  private @Nullable ExecutorService watchers;
  private AllowedServers allowedServers = new AllowedServers(List.of());
  private List<String> checkedServers = List.of();
  private List<String> unpinnedServers = List.of();
  private volatile boolean onDatabaseHost;
  private boolean tickScheduled;
  private boolean drainTickScheduled;
  private boolean closed;

  ServiceRouter(
      String name,
      EventLoop loop,
      Executor blockingTasks,
      Buffers buffers,
      Optional<SavedWriter> savedWriter) {
    this.name = name;
    this.loop = loop;
    this.blockingTasks = blockingTasks;
    this.savedWriter = savedWriter;
    writePort = new Port(name, true, loop, blockingTasks, buffers);
    readPort = new Port(name + " (reads)", false, loop, blockingTasks, buffers);
    writePolicy = new WritePolicy(writePort);
    readPolicy = new ReadPolicy(readPort);
    routing = newRoutingState(1);
    route = routing.route();
  }

  String name() {
    return name;
  }

  Port writePort() {
    return writePort;
  }

  Port readPort() {
    return readPort;
  }

  RoutingState routing() {
    return routing;
  }

  Optional<String> writer() {
    return writePolicy.writer();
  }

  /** Returns the servers that the nodes report, but that the router may not dial. */
  List<String> unpinnedServers() {
    return unpinnedServers;
  }

  /** Returns whether a reported server is on this host, which pinned networks do not reveal. */
  boolean isOnDatabaseHost() {
    return onDatabaseHost;
  }

  void pin(AllowedServers servers) {
    allowedServers = servers;
    checkedServers = List.of();
  }

  /** Replaces the watched nodes. The last writer stays until the new nodes report one. */
  void watch(ServiceNodes nodes) {
    stopWatching();
    routing = newRoutingState(nodes.count());
    watchers =
        Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("watch-" + name).factory());
    nodes.watch(routing, report -> report, writePolicy::isDrained, watchers);
  }

  /** Returns the executor of the watchers, which terminates once they have unregistered. */
  Optional<ExecutorService> close() {
    closed = true;
    stopWatching();
    writePort.close();
    readPort.close();
    return Optional.ofNullable(watchers);
  }

  /** Applies the current route. After the first call, this also runs regularly. */
  void update() {
    if (closed) {
      return;
    }
    long nowNanos = System.nanoTime();
    scheduleTick();
    // After the nodes were replaced, a warning stays in force until the new ones can repeat it.
    boolean allNodesTried = routing.haveAllNodesBeenTried();
    if (allNodesTried || routing.countReachableNodes() > 0) {
      route = routing.route();
    }
    // The first of a Galera cluster's writers is its main writer.
    Optional<String> reported = route.destination().servers().stream().findFirst();
    if (reported.isPresent()) {
      // A node of release 0.2 does not say whether it fences former writers.
      boolean fences = route.details().filter(details -> !details.observed()).isPresent();
      savedWriter.ifPresent(saved -> saved.set(reported.filter(_ -> fences), blockingTasks));
    }
    Optional<String> writer = reported.or(() -> findSavedWriter(allNodesTried));
    writePolicy.apply(route, writer, allowedServers::contains, nowNanos);
    readPolicy.apply(findReaders(), allowedServers::contains, nowNanos);
    checkServers();
    scheduleDrainTick();
  }

  /** A node that has restarted without a quorum answers, but names no writer. */
  private Optional<String> findSavedWriter(boolean allNodesTried) {
    boolean observed = route.details().filter(ServiceDetails::observed).isPresent();
    if (writer().isPresent() || observed || !allNodesTried) {
      return Optional.empty();
    }
    Optional<String> saved = savedWriter.flatMap(SavedWriter::get);
    saved.ifPresent(
        server ->
            LOG.log(
                Level.WARNING,
                "{0}: no node names a writer; using the saved writer {1}",
                name,
                server));
    return saved;
  }

  /** Falls back to the writer, as for a node of release 0.2, which reports no readers. */
  private List<String> findReaders() {
    List<String> reported = route.details().map(ServiceDetails::readers).orElse(List.of());
    List<String> allowed = reported.stream().filter(allowedServers::contains).toList();
    boolean keepsReader =
        route.details().isPresent() && reported.isEmpty() && readPort.target().isPresent();
    return !allowed.isEmpty() || keepsReader
        ? allowed
        : writer().filter(allowedServers::contains).stream().toList();
  }

  private void checkServers() {
    List<String> servers =
        Stream.concat(
                route.details().stream().flatMap(details -> details.pool().stream()),
                writer().stream())
            .distinct()
            .toList();
    if (servers.equals(checkedServers)) {
      return;
    }
    checkedServers = servers;
    unpinnedServers = servers.stream().filter(server -> !allowedServers.contains(server)).toList();
    if (!unpinnedServers.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "{0}: the nodes report {1}, which this router may not connect to; if that is part of the"
              + " service, run mpp router install again, or extend the allowed servers",
          name,
          String.join(", ", unpinnedServers));
    }
    blockingTasks.execute(
        () -> onDatabaseHost = servers.stream().anyMatch(ClientAccess::isOnThisHost));
  }

  private void scheduleTick() {
    if (!tickScheduled) {
      tickScheduled = true;
      Runnable tick =
          () -> {
            tickScheduled = false;
            update();
          };
      var _ = loop.schedule(tick, TICK_MILLIS, MILLISECONDS);
    }
  }

  private void scheduleDrainTick() {
    if (!drainTickScheduled && writePolicy.isDraining() && writePort.countAttached() > 0) {
      drainTickScheduled = true;
      Runnable tick =
          () -> {
            drainTickScheduled = false;
            update();
          };
      var _ = loop.schedule(tick, DRAIN_TICK_MILLIS, MILLISECONDS);
    }
  }

  private RoutingState newRoutingState(int nodeCount) {
    return new RoutingState(name, nodeCount, MAX_HOLD, System::nanoTime, this::requestUpdate);
  }

  /** Called by the watchers, which outlive the event loop while they unregister. */
  private void requestUpdate() {
    try {
      loop.execute(this::update);
    } catch (RejectedExecutionException stopped) {
      LOG.log(Level.DEBUG, "{0}: the router has stopped", name);
    }
  }

  private void stopWatching() {
    if (watchers != null) {
      watchers.shutdownNow();
    }
  }
}
