package dev.mpp.core.service.health;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.ServerObservation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Measures the replication lag of one replica. Each new heartbeat on the ACTIVE server samples that
 * server's GTID position, and the lag is the age of the oldest sample that the replica has not
 * reached. On MariaDB, the replica must reach the sample in every domain, because parallel
 * replication applies heartbeats while the application's domain is blocked.
 *
 * <p>A sample's age counts from when this process saw it, so clock differences between hosts do not
 * matter. Without heartbeats, the server's own lag value is used. The measurement is delayed by the
 * age of the ACTIVE site's view and is only as precise as the heartbeat interval.
 *
 * <p>Event-loop thread only.
 */
final class HeartbeatLagEstimator {
  /** More than half an hour of heartbeats at 2 s each. */
  private static final int MAX_SAMPLES = 1_000;

  /** If no new heartbeat is seen for this long, heartbeats no longer indicate the lag. */
  private static final long STALE_AFTER_NANOS = 10_000_000_000L;

  /**
   * @param position see {@link #positionOf}
   */
  private record Sample(Map<String, Long> position, long seenAtNanos) {}

  /** The newest sample that the replica has reached, if any, and all later samples. */
  private final Deque<Sample> samples = new ArrayDeque<>();

  private @Nullable ServerAddress sampledServer;
  private Map<String, Long> sampledPosition = Map.of();
  private Map<String, Long> sampledHeartbeats = Map.of();
  private boolean heartbeatsAdvanced;

  /**
   * Samples the ACTIVE server and returns the replica's facts with the measured lag, or unchanged
   * if it cannot be measured.
   */
  ServerFacts withMeasuredLag(
      ServerFacts facts, Optional<ServerObservation> active, long nowNanos) {
    if (active.isEmpty()) {
      return facts;
    }
    Map<String, Long> applied = positionOf(facts.executed());
    sample(active.get(), applied, nowNanos);
    if (!heartbeatsAdvanced || nowNanos - samples.getLast().seenAtNanos() > STALE_AFTER_NANOS) {
      return facts;
    }
    return facts.withLag(OptionalLong.of(lagSeconds(applied, nowNanos)));
  }

  /** Records the position of the ACTIVE server if it has a new heartbeat. */
  private void sample(ServerObservation active, Map<String, Long> applied, long nowNanos) {
    GtidSet executed = active.requireFacts().executed();
    Map<String, Long> heartbeats = HeartbeatGtids.latestOfNodes(executed);
    Map<String, Long> position = positionOf(executed);
    if (!active.address().equals(sampledServer) || !hasReached(position, sampledPosition)) {
      // The earlier samples may include transactions that the replica will never receive.
      samples.clear();
      heartbeatsAdvanced = false;
      sampledServer = active.address();
      sampledPosition = position;
    } else if (heartbeats.equals(sampledHeartbeats)) {
      return;
    } else {
      heartbeatsAdvanced = true;
    }
    // A stream that is no longer written may be in no binary log, and so never reach the replica.
    Map<String, Long> expected = new HashMap<>(position);
    expected
        .entrySet()
        .removeIf(
            stream ->
                !applied.containsKey(stream.getKey())
                    && stream.getValue().equals(sampledPosition.get(stream.getKey())));
    sampledPosition = position;
    sampledHeartbeats = heartbeats;
    samples.addLast(new Sample(Map.copyOf(expected), nowNanos));
    if (samples.size() > MAX_SAMPLES) {
      samples.removeFirst();
    }
  }

  /** Returns the age of the oldest sample that is not applied, or 0, and drops obsolete samples. */
  private long lagSeconds(Map<String, Long> applied, long nowNanos) {
    Sample reached = null;
    while (!samples.isEmpty() && hasReached(applied, samples.getFirst().position())) {
      reached = samples.removeFirst();
    }
    long lagNanos = samples.isEmpty() ? 0 : nowNanos - samples.getFirst().seenAtNanos();
    if (reached != null) {
      samples.addFirst(reached); // Dates the replica's data if a restore makes it older.
    }
    return lagNanos / 1_000_000_000L;
  }

  /**
   * Returns the highest number of each MariaDB domain. MySQL applies one stream of transactions, in
   * which the heartbeats mark the position.
   */
  private static Map<String, Long> positionOf(GtidSet gtids) {
    if (!(gtids instanceof MariaDbGtidSet set)) {
      return HeartbeatGtids.latestOfNodes(gtids);
    }
    Map<String, Long> position = new HashMap<>();
    set.lastSequences()
        .forEach(
            (stream, number) -> position.merge(Long.toString(stream.domain()), number, Math::max));
    return position;
  }

  private static boolean hasReached(Map<String, Long> position, Map<String, Long> target) {
    return target.entrySet().stream()
        .allMatch(stream -> position.getOrDefault(stream.getKey(), 0L) >= stream.getValue());
  }
}
