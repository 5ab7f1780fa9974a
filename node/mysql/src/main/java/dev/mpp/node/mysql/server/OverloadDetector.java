package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitProbe;
import java.time.Duration;

/**
 * Tells an overloaded ACTIVE server from a frozen one. A poll is expensive, so the refresh of the
 * dead-man lock, a {@code DO 1}, decides whether the server is alive. A poll may exceed its timeout
 * for as long as those refreshes are answered. Polls call this class one at a time.
 *
 * <p>A slow poll is not aborted, because the next one would need a login and all infrequent checks.
 */
final class OverloadDetector {
  /** How much longer than its timeout a poll may take. A hung disk can block it forever. */
  private static final long MAX_EXTENSION_NANOS = Duration.ofSeconds(3).toNanos();

  /** A poll that was extended less may only have been delayed by a pause of this process. */
  private static final long SLOW_EXTENSION_NANOS = Duration.ofMillis(50).toNanos();

  /** Slow polls with shorter gaps belong to one period of overload. */
  private static final long MAX_GAP_NANOS = Duration.ofSeconds(10).toNanos();

  /** A single slow poll is normal, for example while MySQL disables semi-sync. */
  private static final int SLOW_POLLS_TO_REPORT = 3;

  /** A server whose heartbeat has stalled for this long is hung, although it answers. */
  private static final long MAX_STALL_MILLIS = 10_000;

  private static final String PROBLEM =
      "the server is overloaded: it answers simple statements, but MPP's polls exceed poll.timeout;"
          + " find the expensive queries with SHOW PROCESSLIST";

  private final ManagedServerContext context;
  private long pollStartNanos;
  private boolean extended;
  private long extendedAtNanos;
  private boolean slow;
  private boolean exhausted;
  private int slowPolls;
  private long slowAtNanos;

  OverloadDetector(ManagedServerContext context) {
    this.context = context;
  }

  void onPollStarted(long nowNanos) {
    if (extended || !context.reachable) {
      context.deadManLock.checkNow(); // The next regular refresh may be answered too late.
    }
    pollStartNanos = nowNanos;
    extended = false;
    slow = false;
    exhausted = false;
  }

  /** Returns whether the current poll continues although its timeout has passed. */
  boolean extendPoll() {
    if (!context.deadManLock.isAnsweringSince(pollStartNanos)) {
      return false;
    }
    long nowNanos = context.clock.getAsLong();
    extendedAtNanos = extended ? extendedAtNanos : nowNanos;
    extended = true;
    if (!slow && nowNanos - extendedAtNanos >= SLOW_EXTENSION_NANOS) {
      slow = true;
      slowPolls = nowNanos - slowAtNanos < MAX_GAP_NANOS ? slowPolls + 1 : 1;
    }
    slowAtNanos = slow ? nowNanos : slowAtNanos;
    exhausted = nowNanos - extendedAtNanos >= MAX_EXTENSION_NANOS;
    return !exhausted;
  }

  boolean isPollExtended() {
    return extended;
  }

  /**
   * Returns whether the last poll was given up although the server kept answering and may still
   * commit.
   */
  boolean wasPollTooSlow(CommitProbe heartbeat) {
    return exhausted
        && !(heartbeat.outcome() == CommitProbe.Outcome.STALLED
            && heartbeat.millis() >= MAX_STALL_MILLIS);
  }

  /** Returns the warning for a server whose polls succeed slowly, or an empty string. */
  String problem() {
    return slowPolls >= SLOW_POLLS_TO_REPORT
            && context.clock.getAsLong() - slowAtNanos < MAX_GAP_NANOS
        ? PROBLEM
        : "";
  }
}
