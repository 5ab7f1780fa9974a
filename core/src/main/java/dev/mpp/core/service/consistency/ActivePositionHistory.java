package dev.mpp.core.service.consistency;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.ServerObservation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The distinct GTID positions recently observed on the current or last ACTIVE server. All positions
 * belong to the same server. Event-loop thread only.
 */
public final class ActivePositionHistory {
  /** Ten minutes of distinct positions for a busy server that is polled every second. */
  private static final int MAX_POSITIONS = 600;

  /** After this time, even a server with non-durable settings has written a commit to disk. */
  private static final long DURABLE_AFTER_NANOS = 35_000_000_000L;

  /** Oldest first. */
  private final Deque<ActivePosition> positions = new ArrayDeque<>();

  /**
   * Appends the server's executed GTIDs. A different server restarts the history.
   *
   * @param observation must have facts
   * @param earliestSentAtNanos a lower bound on when the position was reported; {@link
   *     LeaseClock#NEVER} if unknown
   * @param fenced whether the position is final, because the server was read-only
   */
  public void append(ServerObservation observation, long earliestSentAtNanos, boolean fenced) {
    ActivePosition last = positions.peekLast();
    GtidSet executed = observation.requireFacts().executed();
    if (last != null && executed instanceof MariaDbGtidSet mariaDbSet) {
      executed = mariaDbSet.sharingGapsOf(last.executed());
    }
    long quietSinceNanos =
        observation.requireFacts().semiSync().waitingSessions() > 0
            ? LeaseClock.NEVER
            : observation.receivedAtNanos();
    if (last != null && !last.server().equals(observation.address())) {
      positions.clear();
    } else if (last != null && last.executed().equals(executed)) {
      if (last.wallMillis() == observation.wallMillis()
          && last.fenced() == fenced
          && observation.wallMillis() != 0) {
        return; // A newer view repeats the same poll.
      }
      long previousQuietSinceNanos = positions.removeLast().quietSinceNanos();
      quietSinceNanos =
          previousQuietSinceNanos == LeaseClock.NEVER ? quietSinceNanos : previousQuietSinceNanos;
    }
    positions.addLast(
        new ActivePosition(
            observation.site(),
            observation.address(),
            executed,
            observation.receivedAtNanos(),
            earliestSentAtNanos,
            observation.wallMillis(),
            fenced,
            quietSinceNanos));
    if (positions.size() > MAX_POSITIONS) {
      positions.removeFirst();
    }
  }

  /** Records that the server may have committed after its newest position, which must exist. */
  void markNewestUnfenced() {
    positions.addLast(positions.removeLast().asUnfenced());
  }

  boolean isEmpty() {
    return positions.isEmpty();
  }

  /** Returns the newest position, and throws if the history is empty. */
  public ActivePosition newest() {
    return positions.getLast();
  }

  @Nullable ActivePosition newestOrNull() {
    return positions.peekLast();
  }

  /** Returns the newest position that this process had received at the given instant. */
  Optional<ActivePosition> newestReceivedBy(long instantNanos) {
    return positions.reversed().stream()
        .filter(position -> position.receivedAtNanos() <= instantNanos)
        .findFirst();
  }

  /**
   * Returns the newest position that was certainly on the server's disk, or null. The history must
   * not be empty.
   */
  @Nullable ActivePosition newestDurablePosition() {
    ActivePosition newest = positions.getLast();
    for (ActivePosition position : positions.reversed()) {
      if (position.quietSinceNanos() != LeaseClock.NEVER
          && newest.receivedAtNanos() - position.quietSinceNanos() >= DURABLE_AFTER_NANOS) {
        // Positions from before a binary log reset are meaningless.
        return newest.executed().contains(position.executed()) ? position : null;
      }
    }
    return null;
  }

  /**
   * Computes what another server lacks of this history, and the period in which it was committed.
   *
   * @param reference the position to compare with
   * @param writesEndedAtNanos when the ACTIVE server stopped being writable
   * @param executed the other server's executed GTIDs
   * @param received everything that the other server has received, applied or not
   */
  public DataAtRisk dataAtRisk(
      ActivePosition reference,
      long writesEndedAtNanos,
      GtidSet executed,
      Optional<GtidSet> received) {
    long windowNanos = DataAtRisk.UNKNOWN;
    for (ActivePosition position : positions.reversed()) {
      if (position.receivedAtNanos() <= reference.receivedAtNanos()
          && hasReached(position.executed(), executed, received)) {
        windowNanos =
            position == reference && position.fenced()
                ? 0
                : Math.max(1, position.maxAgeAtNanos(writesEndedAtNanos));
        break;
      }
    }
    GtidSet available = received.filter(r -> r.contains(executed)).orElse(executed);
    boolean hasEverything = hasReached(reference.executed(), executed, received);
    return new DataAtRisk(
        DataAtRisk.Basis.OBSERVED,
        Optional.of(reference),
        hasEverything ? Transactions.NONE : reference.executed().transactionsMissingFrom(available),
        windowNanos,
        reference.maxAgeAtNanos(writesEndedAtNanos),
        "");
  }

  /** Returns whether the executed or the received GTIDs cover the required position. */
  private static boolean hasReached(GtidSet target, GtidSet executed, Optional<GtidSet> received) {
    return executed.contains(target) || received.filter(r -> r.hasReached(target)).isPresent();
  }
}
