package dev.mpp.router;

import dev.mpp.client.routing.RoutingState;
import dev.mpp.client.routing.RoutingState.Route;
import dev.mpp.client.routing.WriterState;
import dev.mpp.router.session.Port;
import dev.mpp.router.session.Session;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies a service's route to its write port. Event-loop thread only.
 *
 * <pre>
 * Route                 New connections   Existing connections
 * serving, unknown      go to the writer  continue
 * doubt                 wait              requests wait
 * hold (before doubt)   wait              requests pass; closed when idle
 * fenced                wait              reset
 * another writer        go to the writer  reset; on Galera, closed when idle or after a second
 * </pre>
 */
final class WritePolicy {
  private final Port port;
  private @Nullable String writer;
  private boolean fenced;
  private long graceEndNanos = System.nanoTime();
  private boolean draining;

  /** Read by the threads that watch the nodes. */
  private volatile Optional<String> drainedHoldId = Optional.empty();

  WritePolicy(Port port) {
    this.port = port;
  }

  Optional<String> writer() {
    return Optional.ofNullable(writer);
  }

  /** Thread-safe. */
  boolean isDrained(String holdId) {
    return drainedHoldId.filter(holdId::equals).isPresent();
  }

  /** Returns whether connections are being drained, so that {@link #apply} should run often. */
  boolean isDraining() {
    return draining;
  }

  /**
   * Brings the port in line with the route. Call it after every change, and regularly.
   *
   * @param reportedWriter empty to keep the last writer
   * @param isAllowed tells whether a server may be dialled
   */
  void apply(
      Route route, Optional<String> reportedWriter, Predicate<String> isAllowed, long nowNanos) {
    boolean wasDraining = draining;
    if (reportedWriter.isPresent() && !reportedWriter.equals(writer())) {
      if (writer != null) {
        port.markServerChange();
        graceEndNanos = nowNanos + (route.isGalera() ? RoutingState.GALERA_GRACE.toNanos() : 0);
        wasDraining = true;
      }
      writer = reportedWriter.get();
    }
    if (route.state() == WriterState.FENCED && !fenced) {
      port.markServerChange();
      port.reset(_ -> true);
    }
    fenced = route.state() == WriterState.FENCED;

    boolean held = route.holdId().isPresent();
    boolean inGrace = nowNanos - graceEndNanos < 0;
    draining = held || inGrace;
    if (draining || wasDraining) {
      // After the drain time, a fence's error could reach a client whose errors cannot be read.
      boolean drainOver = held && nowNanos - route.drainDeadlineNanos() >= 0;
      port.reset(session -> isOnFormerWriter(session) ? !inGrace : drainOver && session.isOpaque());
      port.drain(session -> held || isOnFormerWriter(session), nowNanos);
    }
    // Requests that waited for a former writer are gone by now, so resuming cannot deliver them.
    port.setPaused(route.state() == WriterState.DOUBT && !held);
    port.routeTo(
        fenced || route.isPaused() ? null : writer().filter(isAllowed).orElse(null), nowNanos);
    drainedHoldId = route.holdId().filter(_ -> port.countAttached() == 0);
  }

  private boolean isOnFormerWriter(Session session) {
    return !session.serverAddress().equals(writer);
  }
}
