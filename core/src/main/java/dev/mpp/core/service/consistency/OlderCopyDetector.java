package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the data of the last ACTIVE server was replaced by an older copy, such as a restored
 * backup. Event-loop thread only.
 *
 * <p>An older copy keeps its risk until it has caught up or another server has been ACTIVE. A
 * backup that lacks no more than a crash can lose (one transaction per session since the newest
 * durable position) looks like a crash, and is promoted if it appears before another server takes
 * over.
 */
public final class OlderCopyDetector {
  /**
   * The lower bound for in-flight transactions, also used if the server does not report its
   * connection limit.
   */
  static final int MIN_ASSUMED_CONNECTIONS = 1_000;

  /**
   * Evidence that a server has lost transactions which it had while ACTIVE.
   *
   * @param missingCount how many transactions of {@code formerPosition} are missing
   * @param certain whether that position was durable, so that a crash cannot explain the loss
   */
  private record OlderCopy(ActivePosition formerPosition, long missingCount, boolean certain) {}

  private final PersistentServerStates persistentStates;
  private final ActivePositionHistory positionHistory;

  /** Set while a server has fewer transactions than it had while ACTIVE. */
  private @Nullable OlderCopy olderCopy;

  public OlderCopyDetector(
      PersistentServerStates persistentStates, ActivePositionHistory positionHistory) {
    this.persistentStates = persistentStates;
    this.positionHistory = positionHistory;
  }

  /**
   * Returns how many transactions the server executed while ACTIVE and no longer has, for example
   * after a restore from backup. Returns 0 if no loss is known.
   */
  public long lostTransactionCount(ServerAddress address) {
    return olderCopy != null && olderCopy.formerPosition().server().equals(address)
        ? olderCopy.missingCount()
        : 0;
  }

  /** Returns the position that the server had while ACTIVE and no longer has, if any. */
  Optional<ActivePosition> lostPosition(ServerAddress address) {
    return Optional.ofNullable(olderCopy)
        .map(OlderCopy::formerPosition)
        .filter(position -> position.server().equals(address));
  }

  /** Forgets the last finding before new observations are checked. A persisted risk remains. */
  void clearFinding() {
    olderCopy = null;
  }

  boolean hasFinding() {
    return olderCopy != null;
  }

  /**
   * Persists the position of the local writable ACTIVE server, so that an older copy is also
   * detected after a restart of MPP. The history must end with this server's position.
   */
  void saveActivePosition(ServerAddress active, StepContext step) {
    if (hasPersistedRisk(active)) {
      persistentStates.setOlderCopy(active, null, step); // An operator has accepted the loss.
    }
    ActivePosition durablePosition = positionHistory.newestDurablePosition();
    persistentStates.saveActivePosition(
        durablePosition == null ? positionHistory.newest() : durablePosition,
        durablePosition != null,
        step);
  }

  /**
   * Compares a server that is not the writable ACTIVE server with the positions that it had while
   * ACTIVE. Persists or clears the risk of a local server.
   *
   * @param isLocal whether the server is at this site
   * @return whether the server is an older copy
   */
  boolean checkServer(ServerObservation observation, boolean isLocal, StepContext step) {
    boolean knownOlderCopy = isLocal && hasPersistedRisk(observation.address());
    OlderCopy copy =
        knownOlderCopy
            ? detectLossOfDurablePosition(
                persistentStates.storedActivePosition(observation), observation)
            : compareWithLastPosition(observation, isLocal);
    if (isLocal && knownOlderCopy != (copy != null && copy.certain())) {
      persistentStates.setOlderCopy(
          observation.address(), copy == null ? null : copy.formerPosition(), step);
    }
    if (copy != null) {
      olderCopy = copy;
    }
    return copy != null;
  }

  private boolean hasPersistedRisk(ServerAddress address) {
    return persistentStates.get(address).risks().containsKey(ConsistencyRisk.OLDER_COPY);
  }

  /**
   * Compares with the history or, after a restart of MPP, with a local server's stored position.
   */
  private @Nullable OlderCopy compareWithLastPosition(
      ServerObservation observation, boolean isLocal) {
    ActivePosition last = positionHistory.newestOrNull();
    if (last != null) {
      return last.server().equals(observation.address())
          ? detectOlderCopy(last, observation)
          : null;
    }
    if (!isLocal) {
      return null;
    }
    ActivePosition stored = persistentStates.storedActivePosition(observation);
    return persistentStates.get(observation.address()).positionDurable()
        ? detectLossOfDurablePosition(stored, observation)
        : detectOlderCopy(stored, observation);
  }

  /**
   * Returns a certain loss if the server lacks any part of a position that was durable, otherwise
   * null.
   */
  private static @Nullable OlderCopy detectLossOfDurablePosition(
      @Nullable ActivePosition formerPosition, ServerObservation observation) {
    long missing =
        formerPosition == null
            ? 0
            : formerPosition
                .executed()
                .transactionsMissingFrom(observation.requireFacts().executed())
                .count();
    return missing > 0
        ? new OlderCopy(Objects.requireNonNull(formerPosition), missing, true)
        : null;
  }

  /**
   * Returns a loss that a crash cannot explain, or null. A crash loses at most one in-flight
   * transaction per session, and never a position that has been stable for a while with no commit
   * waiting.
   */
  private @Nullable OlderCopy detectOlderCopy(
      @Nullable ActivePosition formerPosition, ServerObservation observation) {
    if (formerPosition == null) {
      return null;
    }
    GtidSet current = observation.requireFacts().executed();
    long maxInFlight =
        Math.max(MIN_ASSUMED_CONNECTIONS, observation.requireFacts().vitals().connectionLimit());
    if (formerPosition.executed().progress() - current.progress() > maxInFlight) {
      // Count exactly: a promotion skips a million sequence numbers, and a crash right after it can
      // lose that jump.
      long missing = formerPosition.executed().transactionsMissingFrom(current).count();
      if (missing > maxInFlight) {
        return new OlderCopy(formerPosition, missing, false);
      }
    }
    ActivePosition durablePosition =
        formerPosition.receivedAtNanos() == LeaseClock.NEVER
            ? null
            : positionHistory.newestDurablePosition();
    return durablePosition == null || current.contains(durablePosition.executed())
        ? null
        : detectLossOfDurablePosition(durablePosition, observation);
  }
}
