package dev.mpp.view.status.history;

import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Finds the periods in which a writable server completes no commit, because all commits wait for a
 * semi-sync ACK. Successive polls show that if commits are waiting and no wait has ended between
 * them. Not thread-safe.
 */
final class AckStallTracker {
  /** Somewhat less than the default poll interval. */
  private static final long MIN_STALL_NANOS = 750_000_000L;

  private record Poll(long wallMillis, long seenAtNanos, long completedWaits) {}

  /** The first poll that showed the commit that still waits. */
  private @Nullable Poll first;

  private long lastPollWallMillis;
  private long durationNanos;

  /**
   * Returns a lower bound of the stall that has ended with the writer's latest poll, if one has.
   *
   * @param viewAtNanos when the writer's view was taken or received
   */
  OptionalLong update(ServerView writer, long viewAtNanos) {
    if (writer.lastWallMillis() == lastPollWallMillis || writer.pollFailure().isPresent()) {
      return OptionalLong.empty();
    }
    lastPollWallMillis = writer.lastWallMillis();
    SemiSyncStatus status = writer.facts().map(ServerFacts::semiSync).orElse(SemiSyncStatus.OFF);
    boolean waiting = status.sourceEnabled() && status.waitingSessions() > 0;
    if (waiting && first != null && first.completedWaits() == status.ackWaits().commits()) {
      // Wall clocks can jump, and views can be late.
      durationNanos =
          Math.min(
              (lastPollWallMillis - first.wallMillis()) * 1_000_000,
              viewAtNanos - first.seenAtNanos());
      return OptionalLong.empty();
    }
    OptionalLong ended =
        startNanos().isPresent() ? OptionalLong.of(durationNanos) : OptionalLong.empty();
    first = waiting ? new Poll(lastPollWallMillis, viewAtNanos, status.ackWaits().commits()) : null;
    durationNanos = 0;
    return ended;
  }

  /** Returns when the current stall was first seen, or empty if there is none. */
  OptionalLong startNanos() {
    return first != null && durationNanos >= MIN_STALL_NANOS
        ? OptionalLong.of(first.seenAtNanos())
        : OptionalLong.empty();
  }

  /** Forgets a stall that has become part of another outage. */
  void forget() {
    first = null;
  }
}
