package dev.mpp.client.routing;

import dev.mpp.client.routing.RoutingReport.Destination;
import dev.mpp.client.routing.RoutingReport.Hold;
import dev.mpp.client.routing.RoutingReport.ServiceDetails;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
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
 * it, so a false report has no lasting effect. While no node reports a writable destination, the
 * last one stays, unless a node knows one from a newer epoch.
 *
 * <p>A hold makes connection requests wait during a switchover. A hold starts when any node
 * announces it, and never restarts. It ends when a node withdraws it, the destination changes, no
 * reachable node announces it, or its deadline passes. A node cannot extend a hold by changing its
 * ID.
 */
public final class RoutingState {
  /**
   * For this long after a change of destination, one node's older report is taken for a delayed
   * report. Later, it shows that the newer epoch was false or that the lease store was recreated.
   */
  static final Duration REPORT_DELAY = Duration.ofSeconds(5);

  /** Lets short transactions finish on a former Galera writer, which can still commit. */
  public static final Duration GALERA_GRACE = Duration.ofSeconds(1);

  /** How soon a waiting thread notices that a hold or a doubt has expired. */
  private static final long EXPIRY_CHECK_NANOS = Duration.ofMillis(50).toNanos();

  private static final int REMEMBERED_HOLDS = 16;
  private static final System.Logger LOG = System.getLogger(RoutingState.class.getName());

  /**
   * The current route.
   *
   * @param generation grows whenever all existing connections must be replaced
   * @param confirmed whether a reachable node reports that the endpoints accept writes
   * @param holdId the hold in effect, if any
   * @param drainDeadlineNanos when the hold's switchover continues without an acknowledgement
   * @param details the last known details; empty until a node has sent them
   */
  public record Route(
      long generation,
      Destination destination,
      boolean confirmed,
      WriterState state,
      Optional<String> holdId,
      long drainDeadlineNanos,
      Optional<ServiceDetails> details) {
    public List<String> endpoints() {
      return destination.endpoints();
    }

    /** Returns whether new work should wait for a switchover, or for the end of a doubt. */
    public boolean isPaused() {
      return holdId.isPresent() || state == WriterState.DOUBT;
    }

    public boolean isGalera() {
      return details.filter(ServiceDetails::galera).isPresent();
    }
  }

  /**
   * One node's current report.
   *
   * @param changeNumber orders the reports by when their content last changed
   */
  private record Received(RoutingReport report, long atNanos, long changeNumber) {}

  private final String service;
  private final int nodeCount;
  private final Duration maxHold;
  private final LongSupplier clockNanos;
  private final Runnable onChange;

  // A monitor would pin waiting virtual threads to their carriers before Java 24.
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Map<URI, Received> reports = new HashMap<>();
  private final Set<URI> contactedNodes = new HashSet<>();
  private final Deque<String> seenHolds = new ArrayDeque<>();
  private @Nullable RoutingReport newest;
  private long adoptedAtNanos;
  private long changeCount;
  private final FenceWarning warning = new FenceWarning();

  /** Reported destinations at which the last attempt found no writable server. */
  private final Set<Destination> failedDestinations = new HashSet<>();

  /** Nodes whose hold has expired, and which have announced a hold in every report since. */
  private final Set<URI> nodesWithExpiredHold = new HashSet<>();

  private @Nullable String holdId;
  private long holdDeadlineNanos;
  private long drainDeadlineNanos;
  private long generation;
  private volatile Route route =
      new Route(
          0,
          Destination.UNKNOWN,
          false,
          WriterState.UNKNOWN,
          Optional.empty(),
          0,
          Optional.empty());

  /**
   * Starts without a destination.
   *
   * @param onChange called under a lock after the route has changed or a node was first contacted;
   *     must not block. Nothing calls it at a time limit, which only {@link #route} notices
   */
  public RoutingState(
      String service, int nodeCount, Duration maxHold, LongSupplier clockNanos, Runnable onChange) {
    this.service = service;
    this.nodeCount = nodeCount;
    this.maxHold = maxHold;
    this.clockNanos = clockNanos;
    this.onChange = onChange;
  }

  /** Returns the current route, which never has an expired hold or warning. */
  public Route route() {
    if (route.holdId().isPresent() || route.state().isWarning()) {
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

  /** Returns the number of nodes that answered their last request. */
  public int countReachableNodes() {
    lock.lock();
    try {
      return reports.size();
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether every node has answered or failed at least once. */
  public boolean haveAllNodesBeenTried() {
    lock.lock();
    try {
      return contactedNodes.size() == nodeCount;
    } finally {
      lock.unlock();
    }
  }

  void onReport(URI node, RoutingReport report) {
    update(
        () -> {
          contactedNodes.add(node);
          Received previous = reports.get(node);
          long changeNumber =
              previous != null && previous.report().version().equals(report.version())
                  ? previous.changeNumber()
                  : ++changeCount;
          reports.put(node, new Received(report, clockNanos.getAsLong(), changeNumber));
          chooseDestination();
          // Failsafe heartbeats prove a writer without a view, so that no sequence orders them.
          if (previous != null
              && previous.report().state().isWarning()
              && report.state() == WriterState.SERVING
              && isAboutDestination(report)) {
            warning.clear();
          }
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
  public void onConnectResult(Destination destination, boolean writable) {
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
  public void awaitFirstRoute(Duration limit) throws InterruptedException {
    await(() -> route.confirmed() || contactedNodes.size() == nodeCount, limit);
  }

  /** Waits until the route differs from the given route, or the time is up. */
  public void awaitChange(Route known, Duration limit) throws InterruptedException {
    await(() -> !route.equals(known), limit);
  }

  /** Waits until the route is not paused, or the time is up. */
  public void awaitRelease(long limitNanos) throws InterruptedException {
    long deadlineNanos = clockNanos.getAsLong() + limitNanos;
    lock.lockInterruptibly();
    try {
      while (route().isPaused() && deadlineNanos - clockNanos.getAsLong() > 0) {
        changed.awaitNanos(Math.min(deadlineNanos - clockNanos.getAsLong(), EXPIRY_CHECK_NANOS));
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
      WriterState state =
          warning.update(currentReports().filter(this::isAboutDestination), clockNanos.getAsLong());
      if (state == WriterState.FENCED && route.state() != WriterState.FENCED) {
        generation++;
      }
      if (state != route.state() && (state.isWarning() || route.state().isWarning())) {
        LOG.log(
            Level.INFO,
            "{0}: the state of the ACTIVE server is {1}",
            service,
            state.name().toLowerCase(Locale.ROOT));
      }
      Route next =
          new Route(
              generation,
              destination,
              confirmed,
              state,
              Optional.ofNullable(holdId),
              drainDeadlineNanos,
              chooseDetails().or(route::details));
      if (!next.equals(route) || contactedNodes.size() != contactedBefore) {
        route = next;
        changed.signalAll();
        onChange.run();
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

  private boolean isAboutDestination(RoutingReport report) {
    return newest != null
        && report.destination().servers().equals(destination().servers())
        && report.epoch() >= newest.epoch();
  }

  /** Prefers the latest news, because the last report of a lost node stays for a whole poll. */
  private Optional<ServiceDetails> chooseDetails() {
    return reports.values().stream()
        .filter(received -> received.report().details().isPresent())
        .max(
            Comparator.<Received, Boolean>comparing(
                    received -> !received.report().details().orElseThrow().readers().isEmpty())
                .thenComparing(received -> isAboutDestination(received.report()))
                .thenComparing(received -> received.report().state() != WriterState.UNKNOWN)
                .thenComparingLong(Received::changeNumber))
        .flatMap(received -> received.report().details());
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
        .map(Received::report)
        .or(this::findNewerLastKnown)
        .ifPresent(this::adoptDestination);
  }

  /** Waits for all nodes, because the first answer may come from an isolated former ACTIVE site. */
  private Optional<RoutingReport> findNewerLastKnown() {
    return currentReports()
        .filter(report -> contactedNodes.size() == nodeCount)
        .filter(report -> !report.destination().endpoints().isEmpty())
        .filter(report -> newest == null || report.epoch() > newest.epoch())
        .max(
            Comparator.comparingLong(RoutingReport::epoch)
                .thenComparingLong(RoutingReport::sequence));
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
      warning.clear();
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
    long nowNanos = clockNanos.getAsLong();
    holdDeadlineNanos = nowNanos + limit.toNanos();
    drainDeadlineNanos =
        nowNanos + (hold.drain().compareTo(limit) < 0 ? hold.drain() : limit).toNanos();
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
