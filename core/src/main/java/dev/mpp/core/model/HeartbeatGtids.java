package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Identifies MPP's heartbeats by their GTIDs. Each server has one GTID stream for the heartbeats
 * that its node commits, and one for its failsafe heartbeats. A heartbeat leaves all data
 * unchanged, so one that never reached the replica can be repeated on the next ACTIVE server
 * without reading a binary log. See docs/safety.md.
 *
 * <p>The SQL scripts derive the streams in the same way.
 */
public final class HeartbeatGtids {
  /** A regular expression for the domains of all MariaDB heartbeats. */
  public static final String DOMAIN_PATTERN = "(?:1[7-9]|20)[0-9]{8}";

  // All domains are below 2^31, because Debezium parses a domain as a signed 32-bit integer.
  private static final long FIRST_NODE_DOMAIN = 1_700_000_000L;
  private static final long FIRST_FAILSAFE_DOMAIN = 1_900_000_000L;
  private static final long DOMAINS = 200_000_000L;

  // These replace the last group of the server's UUID; "mpphbn" and "mpphbt" in ASCII.
  private static final String NODE_UUID_SUFFIX = "6d707068626e";
  private static final String FAILSAFE_UUID_SUFFIX = "6d7070686274";

  /** Limits the duration of one repair, because each heartbeat is a commit. */
  private static final int MAX_LISTED = 64;

  private HeartbeatGtids() {}

  /** Returns the failsafe heartbeat stream of the MariaDB server with this {@code server_id}. */
  public static MariaDbGtidSet.Stream mariaDbStream(long serverId) {
    return new MariaDbGtidSet.Stream(FIRST_FAILSAFE_DOMAIN + serverId % DOMAINS, serverId);
  }

  /** Returns whether a MariaDB stream holds heartbeats of either kind. */
  public static boolean isHeartbeat(MariaDbGtidSet.Stream stream) {
    return isNodeHeartbeat(stream) || stream.equals(mariaDbStream(stream.serverId()));
  }

  private static boolean isHeartbeat(String uuid) {
    return uuid.endsWith(NODE_UUID_SUFFIX) || uuid.endsWith(FAILSAFE_UUID_SUFFIX);
  }

  private static boolean isNodeHeartbeat(MariaDbGtidSet.Stream stream) {
    return stream.domain() == FIRST_NODE_DOMAIN + stream.serverId() % DOMAINS;
  }

  /**
   * Returns the number of the latest heartbeat that a node has committed, by MariaDB domain or
   * MySQL UUID. Failsafe heartbeats are left out.
   */
  public static Map<String, Long> latestOfNodes(GtidSet gtids) {
    Map<String, Long> latest = new TreeMap<>();
    switch (gtids) {
      case MariaDbGtidSet set ->
          set.lastSequences()
              .forEach(
                  (stream, number) -> {
                    if (isNodeHeartbeat(stream)) {
                      latest.merge(Long.toString(stream.domain()), number, Math::max);
                    }
                  });
      case MySqlGtidSet set ->
          set.intervals()
              .forEach(
                  (uuid, intervals) -> {
                    if (uuid.endsWith(NODE_UUID_SUFFIX) && !intervals.isEmpty()) {
                      latest.put(uuid, intervals.getLast().to());
                    }
                  });
    }
    return latest;
  }

  /**
   * Returns the number of a server's latest failsafe heartbeat in a set, or 0 if the set has none.
   *
   * @param serverUuid ignored for MariaDB
   */
  public static long latestOf(GtidSet gtids, long serverId, String serverUuid) {
    return switch (gtids) {
      case MariaDbGtidSet set -> set.lastSequences().getOrDefault(mariaDbStream(serverId), 0L);
      case MySqlGtidSet set -> {
        String uuid =
            serverUuid.substring(0, serverUuid.lastIndexOf('-') + 1) + FAILSAFE_UUID_SUFFIX;
        List<MySqlGtidSet.Interval> intervals = set.intervals().getOrDefault(uuid, List.of());
        yield intervals.isEmpty() ? 0 : intervals.getLast().to();
      }
    };
  }

  /**
   * Returns the single GTIDs that {@code gtids} has and {@code other} lacks, in ascending order per
   * stream, if all of them are heartbeats. Otherwise returns an empty list. Only the first 64 are
   * listed.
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
          if (!isHeartbeat(stream)) {
            return List.of();
          }
          addRange(prefix, range.from(), range.to(), missing);
        }
      }
      case MySqlGtidSet set -> {
        for (var source : set.without(other).intervals().entrySet()) {
          if (!isHeartbeat(source.getKey())) {
            return List.of();
          }
          for (MySqlGtidSet.Interval interval : source.getValue()) {
            addRange(source.getKey() + ":", interval.from(), interval.to(), missing);
          }
        }
      }
    }
    return List.copyOf(missing);
  }

  /** Returns the set without any server's heartbeats. */
  public static MySqlGtidSet without(MySqlGtidSet gtids) {
    Map<String, List<MySqlGtidSet.Interval>> others = new TreeMap<>(gtids.intervals());
    others.keySet().removeIf(HeartbeatGtids::isHeartbeat);
    return new MySqlGtidSet(others);
  }

  /** Adds the GTIDs of the inclusive range until the list is full. */
  private static void addRange(String prefix, long from, long to, List<String> gtids) {
    for (long offset = 0; offset <= to - from && gtids.size() < MAX_LISTED; offset++) {
      gtids.add(prefix + (from + offset));
    }
  }
}
