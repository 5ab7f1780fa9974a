package dev.mpp.client;

import dev.mpp.client.RoutingReport.Destination;
import dev.mpp.client.RoutingReport.Hold;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges the reports of all nodes into one route. Thread-safe.
 *
 * <p>The destination is the one that most reachable nodes report as writable. The newest epoch
 * decides a tie, unless its destination has failed. No report counts after its node has replaced
 * it, so a false report has no lasting effect.
 *
 * <p>A hold makes connection requests wait during a switchover. A hold starts when any node
 * announces it, and never restarts. It ends when a node withdraws it, the destination changes, no
 * reachable node announces it, or its deadline passes. A node cannot extend a hold by changing its
 * ID.
 */
final class RoutingState {
  /**
   * For this long after a change of destination, one node's older report is taken for a delayed
   * report. Later, it shows that the newer epoch was false or that the lease store was recreated.
   */
  static final Duration REPORT_DELAY = Duration.ofSeconds(5);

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
      long generation, Destination destination, boolean confirmed, Optional<String> holdId) {
    List<String> endpoints() {
      return destination.endpoints();
    }
  }

  private record Received(RoutingReport report, long atNanos) {}

  private final String service;
  private final Duration maxHold;
  private final LongSupplier clockNanos;

  // A monitor would pin waiting virtual threads to their carriers before Java 24.
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Map<URI, Received> reports = new HashMap<>();
  private final Set<URI> contactedNodes = new HashSet<>();
  private final Deque<String> seenHolds = new ArrayDeque<>();
  private @Nullable RoutingReport newest;
  private long adoptedAtNanos;

  /** Reported destinations at which the last attempt found no writable server. */
  private final Set<Destination> failedDestinations = new HashSet<>();

  /** Nodes whose hold has expired, and which have announced a hold in every report since. */
  private final Set<URI> nodesWithExpiredHold = new HashSet<>();

  private @Nullable String holdId;
  private long holdDeadlineNanos;
  private long generation;
  private volatile Route route = new Route(0, Destination.UNKNOWN, false, Optional.empty());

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
            if (holdId != null && clockNanos.getAsLong() - holdDeadlineNanos >= 0) {
              reports.entrySet().stream()
                  .filter(entry -> entry.getValue().report().hold().isPresent())
                  .map(Map.Entry::getKey)
                  .forEach(nodesWithExpiredHold::add);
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
          Received previous = reports.put(node, new Received(report, clockNanos.getAsLong()));
          chooseDestination();
          if (holdId != null
              && previous != null
              && previous.report().announces(holdId)
              && report.hold().isEmpty()) {
            endHold("MPP released the hold");
          }
          if (report.hold().isEmpty()) {
            nodesWithExpiredHold.remove(node);
          } else if (!isSuperseded(report) && !nodesWithExpiredHold.contains(node)) {
            startHold(report.hold().get());
          }
        });
  }

  void onUnreachable(URI node) {
    update(
        () -> {
          contactedNodes.add(node);
          reports.remove(node);
          chooseDestination();
          String id = holdId;
          if (id != null && currentReports().noneMatch(report -> report.announces(id))) {
            endHold("no reachable node announces the hold");
          }
        });
  }

  /** Records whether a destination's endpoints led to a writable server. */
  void onConnectResult(Destination destination, boolean writable) {
    update(
        () -> {
          if (writable) {
            failedDestinations.remove(destination);
          } else {
            failedDestinations.add(destination);
          }
          chooseDestination();
        });
  }

  /** Waits until the route is confirmed, every node has answered or failed, or the time is up. */
  void awaitFirstRoute(int nodeCount, Duration limit) throws InterruptedException {
    await(() -> route.confirmed() || contactedNodes.size() == nodeCount, limit);
  }

  /** Waits until the route differs from the given route, or the time is up. */
  void awaitChange(Route known, Duration limit) throws InterruptedException {
    await(() -> !route.equals(known), limit);
  }

  /** Waits until no hold is in effect, or the time is up. */
  void awaitRelease(long limitNanos) throws InterruptedException {
    long deadlineNanos = clockNanos.getAsLong() + limitNanos;
    lock.lockInterruptibly();
    try {
      while (route().holdId().isPresent() && deadlineNanos - clockNanos.getAsLong() > 0) {
        long nowNanos = clockNanos.getAsLong();
        changed.awaitNanos(Math.min(deadlineNanos - nowNanos, holdDeadlineNanos - nowNanos));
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
              && currentReports()
                  .anyMatch(
                      report -> report.writable() && report.destination().equals(destination));
      Route next = new Route(generation, destination, confirmed, Optional.ofNullable(holdId));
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

  private Stream<RoutingReport> currentReports() {
    return reports.values().stream().map(Received::report);
  }

  private long countVotes(Destination destination) {
    return currentReports()
        .filter(report -> report.writable() && report.destination().equals(destination))
        .count();
  }

  private boolean isSuperseded(RoutingReport report) {
    return newest != null
        && report.isOlderThan(newest)
        && !report.destination().equals(destination());
  }

  /** Returns whether the report may describe the time before the last change of destination. */
  private boolean mayBeDelayed(Received received) {
    long delayNanos = countVotes(received.report().destination()) > 1 ? 0 : REPORT_DELAY.toNanos();
    return isSuperseded(received.report()) && received.atNanos() - adoptedAtNanos < delayNanos;
  }

  private void chooseDestination() {
    failedDestinations.removeIf(destination -> countVotes(destination) == 0);
    reports.values().stream()
        .filter(received -> received.report().writable() && !mayBeDelayed(received))
        .filter(received -> !received.report().destination().endpoints().isEmpty())
        .max(
            Comparator.<Received>comparingLong(
                    received -> countVotes(received.report().destination()))
                .thenComparing(
                    received -> !failedDestinations.contains(received.report().destination()))
                .thenComparingLong(received -> received.report().epoch())
                .thenComparingLong(received -> received.report().sequence())
                .thenComparingLong(received -> received.atNanos() - adoptedAtNanos))
        .ifPresent(received -> adoptDestination(received.report()));
  }

  private void adoptDestination(RoutingReport report) {
    if (newest == null || !report.destination().equals(destination())) {
      LOG.log(
          Level.INFO,
          "{0}: the ACTIVE server is at {1} (epoch {2})",
          service,
          String.join(", ", report.destination().endpoints()),
          Long.toString(report.epoch()));
      adoptedAtNanos = clockNanos.getAsLong();
      generation++;
      endHold("the ACTIVE server changed");
    }
    newest = report;
  }

  private void startHold(Hold hold) {
    if (seenHolds.contains(hold.id())) {
      return;
    }
    boolean replacesHold = holdId != null;
    seenHolds.addLast(hold.id());
    if (seenHolds.size() > REMEMBERED_HOLDS) {
      seenHolds.removeFirst();
    }
    Duration limit = hold.remaining().compareTo(maxHold) < 0 ? hold.remaining() : maxHold;
    holdId = hold.id();
    if (replacesHold) {
      return;
    }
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
