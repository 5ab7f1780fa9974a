package dev.mpp.chaos.sim;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import java.util.Map;
import java.util.TreeMap;

/**
 * The failsafe heartbeats in a binary log or relay log. Heartbeats change no data, so the checkers
 * ignore them, but they are part of every GTID position. Immutable.
 *
 * @param latest the number of the latest heartbeat, by the ID of the server that originated it
 */
record SimHeartbeatLog(Map<Integer, Long> latest) {
  static final SimHeartbeatLog EMPTY = new SimHeartbeatLog(Map.of());

  long latestOf(int serverId) {
    return latest.getOrDefault(serverId, 0L);
  }

  SimHeartbeatLog withLatest(int serverId, long number) {
    Map<Integer, Long> next = new TreeMap<>(latest);
    next.put(serverId, number);
    next.remove(serverId, 0L);
    return new SimHeartbeatLog(next);
  }

  boolean contains(SimHeartbeatLog other) {
    return other.latest.isEmpty()
        || other.latest.entrySet().stream().allMatch(e -> latestOf(e.getKey()) >= e.getValue());
  }

  SimHeartbeatLog union(SimHeartbeatLog other) {
    if (contains(other)) {
      return this;
    }
    Map<Integer, Long> next = new TreeMap<>(latest);
    other.latest.forEach((serverId, number) -> next.merge(serverId, number, Math::max));
    return new SimHeartbeatLog(next);
  }

  /** Returns the position that consists of the given transactions and these heartbeats. */
  GtidSet addTo(GtidSet transactions) {
    if (latest.isEmpty()) {
      return transactions;
    }
    MariaDbGtidSet set = (MariaDbGtidSet) transactions;
    Map<MariaDbGtidSet.Stream, Long> streams = new TreeMap<>(set.lastSequences());
    latest.forEach((id, number) -> streams.put(HeartbeatGtids.mariaDbStream(id), number));
    return new MariaDbGtidSet(streams, set.gaps());
  }
}
