package dev.mpp.client.routing;

import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges the nodes' states for one destination. Not thread-safe.
 *
 * <p>The ACTIVE site's node originates a warning and the others relay it, so the state from that
 * site's newest view counts. A warning outlasts its reports, because a node that disappears during
 * a warning makes a fence more likely. No warning can stop a healthy service for long: doubt ends
 * {@link #LIMIT} after it began, and a fence as long after the last node stopped reporting it.
 */
final class FenceWarning {
  static final Duration LIMIT = Duration.ofSeconds(15);

  private static final Comparator<RoutingReport> ORDER =
      Comparator.comparingLong(RoutingReport::epoch)
          .thenComparingLong(RoutingReport::stateSequence);

  private @Nullable RoutingReport warning;
  private boolean reported;
  private long deadlineNanos;

  /** Forgets the warning, unless the next update finds it in a report again. */
  void clear() {
    warning = null;
  }

  /**
   * Returns the merged state.
   *
   * @param reports the current reports about the destination
   */
  WriterState update(Stream<RoutingReport> reports, long nowNanos) {
    RoutingReport newest =
        reports.filter(report -> report.state() != WriterState.UNKNOWN).max(ORDER).orElse(null);
    boolean wasReported = reported;
    reported = newest != null && newest.state().isWarning();
    if (warning != null && warning.state() == WriterState.FENCED && wasReported) {
      deadlineNanos = nowNanos + LIMIT.toNanos();
    }
    boolean expired = nowNanos - deadlineNanos >= 0;
    if (warning != null && expired && !reported) {
      warning = null;
    }
    if (newest != null && (warning == null || ORDER.compare(newest, warning) >= 0)) {
      if (reported && (warning == null || warning.state() != newest.state())) {
        deadlineNanos = nowNanos + LIMIT.toNanos();
        expired = false;
      }
      warning = reported ? newest : null;
    }
    if (warning != null) {
      // A node that still relays the doubt does not keep a later fence in force.
      reported &= newest != null && newest.state() == warning.state();
      return expired ? WriterState.UNKNOWN : warning.state();
    }
    return newest == null ? WriterState.UNKNOWN : WriterState.SERVING;
  }
}
