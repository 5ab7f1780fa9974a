package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Identifies failsafe heartbeats by their GTIDs. Each server numbers its heartbeats in a GTID
 * stream of their own, and a heartbeat leaves all data unchanged. A heartbeat that never reached
 * the replica can therefore be repeated on the next ACTIVE server without reading a binary log.
 *
 * <p>{@code failsafe.sql} derives the streams in the same way.
 */
public final class HeartbeatGtids {
  /** All domains are below 2^31, because Debezium parses a domain as a signed 32-bit integer. */
  private static final long FIRST_DOMAIN = 1_900_000_000L;

  private static final long DOMAINS = 200_000_000L;

  /** Replaces the last group of the server's UUID; "mpphbt" in ASCII. */
  private static final String UUID_SUFFIX = "6d7070686274";

  /** Only a few heartbeats can be unacknowledged. More indicate a different problem. */
  private static final int MAX_MISSING = 64;

  private HeartbeatGtids() {}

  /** Returns the heartbeat stream of the MariaDB server with this {@code server_id}. */
  public static MariaDbGtidSet.Stream mariaDbStream(long serverId) {
    return new MariaDbGtidSet.Stream(FIRST_DOMAIN + serverId % DOMAINS, serverId);
  }

  /**
   * Returns the number of a server's latest heartbeat in a set, or 0 if the set has none.
   *
   * @param serverUuid ignored for MariaDB
   */
  public static long latestOf(GtidSet gtids, long serverId, String serverUuid) {
    return switch (gtids) {
      case MariaDbGtidSet set -> set.lastSequences().getOrDefault(mariaDbStream(serverId), 0L);
      case MySqlGtidSet set -> {
        String uuid = serverUuid.substring(0, serverUuid.lastIndexOf('-') + 1) + UUID_SUFFIX;
        List<MySqlGtidSet.Interval> intervals = set.intervals().getOrDefault(uuid, List.of());
        yield intervals.isEmpty() ? 0 : intervals.getLast().to();
      }
    };
  }

  /**
   * Returns the single GTIDs that {@code gtids} has and {@code other} lacks, in ascending order per
   * stream, if all of them are heartbeats. Otherwise returns an empty list.
   */
  public static List<String> findIfOnlyMissing(GtidSet gtids, GtidSet other) {
    if (other.contains(gtids) || !gtids.isComparableTo(other)) {
      return List.of();
    }
    List<String> missing = new ArrayList<>();
    switch (gtids) {
      case MariaDbGtidSet set -> {
        for (MariaDbGtidSet.Range range : set.rangesMissingFrom(other)) {
          MariaDbGtidSet.Stream stream = range.stream();
          String prefix = stream.domain() + "-" + stream.serverId() + "-";
          if (!stream.equals(mariaDbStream(stream.serverId()))
              || !addRange(prefix, range.from(), range.to(), missing)) {
            return List.of();
          }
        }
      }
      case MySqlGtidSet set -> {
        for (var source : set.without(other).intervals().entrySet()) {
          for (MySqlGtidSet.Interval interval : source.getValue()) {
            if (!source.getKey().endsWith(UUID_SUFFIX)
                || !addRange(source.getKey() + ":", interval.from(), interval.to(), missing)) {
              return List.of();
            }
          }
        }
      }
    }
    return List.copyOf(missing);
  }

  /** Returns the set without any server's heartbeats. */
  public static MySqlGtidSet without(MySqlGtidSet gtids) {
    Map<String, List<MySqlGtidSet.Interval>> others = new TreeMap<>(gtids.intervals());
    others.keySet().removeIf(uuid -> uuid.endsWith(UUID_SUFFIX));
    return new MySqlGtidSet(others);
  }

  /** Adds each GTID of the inclusive range, or returns false if there would be too many. */
  private static boolean addRange(String prefix, long from, long to, List<String> gtids) {
    if (to - from >= MAX_MISSING - gtids.size()) {
      return false;
    }
    for (long number = from; number <= to; number++) {
      gtids.add(prefix + number);
    }
    return true;
  }
}
