package dev.mpp.client;

import dev.mpp.client.RoutingReport.Destination;
import dev.mpp.client.RoutingReport.Hold;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Merges the reports of all nodes into one route. Thread-safe.
 *
 * <p>The destination comes from the newest report that names a writable server.
 *
 * <p>A hold makes connection requests wait during a switchover. A hold starts when any node
 * announces it, and never restarts. It ends when a node withdraws it, the destination changes, no
 * reachable node announces it, or its deadline passes.
 */
final class RoutingState {
  /**
   * Epochs start again if the lease store is recreated. A lower epoch is therefore accepted once
   * the destination has failed and has not been confirmed for this long, which is several lease
   * durations.
   */
  static final Duration EPOCH_MEMORY = Duration.ofMinutes(1);

  private static final int REMEMBERED_HOLDS = 16;
  private static final System.Logger LOG = System.getLogger(RoutingState.class.getName());

  /**
   * The current route.
   *
   * @param generation grows whenever all existing connections must be replaced
   * @param confirmed whether a reachable node reports that the endpoints accept writes
   * @param holdId the hold in effect, if any
   */
  record Route(
      long generation, List<String> endpoints, boolean confirmed, Optional<String> holdId) {}

  private final String service;
  private final Duration maxHold;
  private final LongSupplier clockNanos;

  // A monitor would pin waiting virtual threads to their carriers before Java 24.
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Map<URI, RoutingReport> reports = new HashMap<>();
  private final Set<URI> contactedNodes = new HashSet<>();
  private final Deque<String> seenHolds = new ArrayDeque<>();
  private @Nullable RoutingReport newest;
  private long confirmedAtNanos;
  private boolean destinationFailed;
  private @Nullable String holdId;
  private long holdDeadlineNanos;
  private long generation;
  private volatile Route route = new Route(0, List.of(), false, Optional.empty());

  RoutingState(String service, Duration maxHold, LongSupplier clockNanos) {
    this.service = service;
    this.maxHold = maxHold;
    this.clockNanos = clockNanos;
  }

  /** Returns the current route, which never has an expired hold. */
  Route route() {
    if (route.holdId().isPresent()) {
      update(
          () -> {
            if (clockNanos.getAsLong() - holdDeadlineNanos >= 0) {
              endHold("the hold reached its time limit");
            }
          });
    }
    return route;
  }

  void onReport(URI node, RoutingReport report) {
    update(
        () -> {
          contactedNodes.add(node);
          RoutingReport previous = reports.put(node, report);
          boolean stale = isStale(report);
          if (!stale && report.writable() && !report.destination().endpoints().isEmpty()) {
            adoptDestination(report);
          }
          if (holdId != null
              && previous != null
              && previous.announces(holdId)
              && !report.announces(holdId)) {
            endHold("MPP released the hold");
          }
          if (!stale) {
            report.hold().ifPresent(this::startHold);
          }
        });
  }

  void onUnreachable(URI node) {
    update(
        () -> {
          contactedNodes.add(node);
          reports.remove(node);
          String id = holdId;
          if (id != null && reports.values().stream().noneMatch(report -> report.announces(id))) {
            endHold("no reachable node announces the hold");
          }
        });
  }

  /** Records whether the route's endpoints led to a writable server. */
  void onConnectResult(boolean writable) {
    update(() -> destinationFailed = !writable);
  }

  /** Waits until the route is confirmed, every node has answered or failed, or the time is up. */
  void awaitFirstRoute(int nodeCount, Duration limit) throws InterruptedException {
    await(() -> route.confirmed() || contactedNodes.size() == nodeCount, limit);
  }

  /** Waits until the route differs from the given route, or the time is up. */
  void awaitChange(Route known, Duration limit) throws InterruptedException {
    await(() -> !route.equals(known), limit);
  }

  /** Waits until the hold that is now in effect, if any, has ended. */
  void awaitRelease() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      Optional<String> awaited = route().holdId();
      while (awaited.isPresent() && route().holdId().equals(awaited)) {
        changed.awaitNanos(holdDeadlineNanos - clockNanos.getAsLong());
      }
    } finally {
      lock.unlock();
    }
  }

  private void await(BooleanSupplier condition, Duration limit) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long remainingNanos = limit.toNanos();
      while (!condition.getAsBoolean() && remainingNanos > 0) {
        remainingNanos = changed.awaitNanos(remainingNanos);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Applies a change under the lock and publishes the resulting route. */
  private void update(Runnable change) {
    lock.lock();
    try {
      int contactedBefore = contactedNodes.size();
      change.run();
      Destination destination = destination();
      boolean confirmed =
          newest != null
              && reports.values().stream()
                  .anyMatch(
                      report -> report.writable() && report.destination().equals(destination));
      Route next =
          new Route(generation, destination.endpoints(), confirmed, Optional.ofNullable(holdId));
      if (!next.equals(route) || contactedNodes.size() != contactedBefore) {
        route = next;
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private Destination destination() {
    return newest == null ? Destination.UNKNOWN : newest.destination();
  }

  private boolean isStale(RoutingReport report) {
    boolean forgotten =
        destinationFailed && clockNanos.getAsLong() - confirmedAtNanos >= EPOCH_MEMORY.toNanos();
    return newest != null
        && report.isOlderThan(newest)
        && !report.destination().equals(destination())
        && !forgotten;
  }

  private void adoptDestination(RoutingReport report) {
    confirmedAtNanos = clockNanos.getAsLong();
    if (newest == null || !report.destination().equals(destination())) {
      LOG.log(
          Level.INFO,
          "{0}: the ACTIVE server is at {1} (epoch {2})",
          service,
          String.join(", ", report.destination().endpoints()),
          Long.toString(report.epoch()));
      newest = report;
      destinationFailed = false;
      generation++;
      endHold("the ACTIVE server changed");
    } else if (newest.isOlderThan(report)) {
      newest = report;
    }
  }

  private void startHold(Hold hold) {
    if (seenHolds.contains(hold.id())) {
      return;
    }
    endHold("another switchover started");
    seenHolds.addLast(hold.id());
    if (seenHolds.size() > REMEMBERED_HOLDS) {
      seenHolds.removeFirst();
    }
    Duration limit = hold.remaining().compareTo(maxHold) < 0 ? hold.remaining() : maxHold;
    holdId = hold.id();
    holdDeadlineNanos = clockNanos.getAsLong() + limit.toNanos();
    LOG.log(Level.INFO, "{0}: holding connection requests for a switchover", service);
  }

  private void endHold(String reason) {
    if (holdId != null) {
      holdId = null;
      // Even a switchover that was rolled back may have killed the sessions.
      generation++;
      LOG.log(Level.INFO, "{0}: resuming connection requests: {1}", service, reason);
    }
  }
}
