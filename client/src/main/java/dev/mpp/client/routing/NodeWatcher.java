package dev.mpp.client.routing;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Passes one node's reports to the {@link RoutingState} and tells that node when the connections
 * have drained. Runs on its own thread until it is interrupted.
 */
final class NodeWatcher implements Runnable {
  private static final System.Logger LOG = System.getLogger(NodeWatcher.class.getName());
  private static final long MIN_RETRY_MILLIS = 100;
  private static final long MAX_RETRY_MILLIS = 1_000;

  /** Without a watch, a warning must still arrive well before the fence that it announces. */
  private static final long UNREGISTERED_POLL_MILLIS = 400;

  private static final long DRAIN_POLL_MILLIS = 5;

  /** Keeps a node that answers every long poll at once from occupying a processor. */
  private static final long MIN_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final NodeApi api;
  private final ServiceNodes.ReportFilter filter;
  private final RoutingState routing;
  private final Predicate<String> isDrained;
  private final ExecutorService executor;

  NodeWatcher(
      NodeApi api,
      ServiceNodes.ReportFilter filter,
      RoutingState routing,
      Predicate<String> isDrained,
      ExecutorService executor) {
    this.api = api;
    this.filter = filter;
    this.routing = routing;
    this.isDrained = isDrained;
    this.executor = executor;
  }

  @Override
  public void run() {
    try {
      watch();
    } catch (InterruptedException | RejectedExecutionException closed) {
      LOG.log(Level.DEBUG, "stopped watching MPP node {0}", api.node());
    } finally {
      routing.onUnreachable(api.node());
      unregister();
    }
  }

  private void watch() throws InterruptedException {
    String version = "";
    long retryMillis = 0;
    Optional<Future<?>> drain = Optional.empty();
    while (!executor.isShutdown()) {
      long startNanos = System.nanoTime();
      try {
        RoutingReport report = filter.apply(api.poll(version));
        if (retryMillis > 0) {
          LOG.log(Level.INFO, "watching MPP node {0} again", api.node());
        }
        retryMillis = 0;
        version = report.version();
        routing.onReport(api.node(), report);
        drain.ifPresent(previous -> previous.cancel(true));
        drain = report.hold().map(hold -> executor.submit(() -> acknowledgeWhenDrained(hold.id())));
        TimeUnit.NANOSECONDS.sleep(startNanos + MIN_POLL_INTERVAL_NANOS - System.nanoTime());
      } catch (IOException e) {
        LOG.log(
            retryMillis == 0 ? Level.WARNING : Level.DEBUG,
            "cannot watch MPP node {0}, retrying in the background: {1}",
            api.node(),
            ServiceNodes.describeFailure(e));
        version = "";
        if (e instanceof NodeApi.RefusedException && readWithoutWatching()) {
          retryMillis = UNREGISTERED_POLL_MILLIS;
        } else {
          routing.onUnreachable(api.node());
          retryMillis = Math.min(MAX_RETRY_MILLIS, Math.max(MIN_RETRY_MILLIS, 2 * retryMillis));
        }
        // An attempt that timed out has waited already, and a pause would miss a partition's end.
        Thread.sleep(Math.max(0, retryMillis - (System.nanoTime() - startNanos) / 1_000_000));
      }
    }
  }

  /** Follows failovers at a node that refuses the watch. Returns false if this fails too. */
  private boolean readWithoutWatching() throws InterruptedException {
    try {
      routing.onReport(api.node(), filter.apply(api.read()));
      return true;
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot read the routing from MPP node " + api.node(), e);
      return false;
    }
  }

  private void acknowledgeWhenDrained(String holdId) {
    try {
      while (routing.route().holdId().equals(Optional.of(holdId))) {
        if (!isDrained.test(holdId)) {
          Thread.sleep(DRAIN_POLL_MILLIS);
          continue;
        }
        try {
          api.acknowledge(holdId);
          return;
        } catch (IOException e) {
          LOG.log(Level.DEBUG, "cannot acknowledge the drain to MPP node " + api.node(), e);
          Thread.sleep(MIN_RETRY_MILLIS);
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /** Unregisters this watcher, so that the next switchover does not wait for it. */
  private void unregister() {
    Thread.interrupted(); // The interrupt that stopped this watcher must not cancel the request.
    try {
      api.unregister();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot unregister from MPP node " + api.node(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
