package dev.mpp.cli.init;

import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The round trips from this host to the sites. The round trip between two sites is at least the
 * difference of theirs, and equals it if this host is at one of them.
 *
 * @param bySite lacks the sites at which no server answered
 */
record RoundTrips(Map<String, Duration> bySite) {
  /** Sites that are further apart than this belong in different regions. */
  static final Duration REGION_LIMIT = Duration.ofMillis(10);

  private static final Duration SAME_PLACE = Duration.ofMillis(2);
  private static final int PINGS = 5;
  private static final int PING_TIMEOUT_SECONDS = 5;

  /** Pings all servers at once, and keeps the shortest time of each site. */
  static RoundTrips measure(SiteLayout sites) {
    Map<String, Duration> shortest = new ConcurrentHashMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var site : sites.servers().entrySet()) {
        for (SurveyedServer server : site.getValue()) {
          threads.execute(
              () ->
                  server
                      .session
                      .flatMap(RoundTrips::ping)
                      .ifPresent(
                          time ->
                              shortest.merge(
                                  site.getKey(), time, (a, b) -> a.compareTo(b) < 0 ? a : b)));
        }
      }
    }
    Map<String, Duration> ordered = new LinkedHashMap<>();
    sites.names().forEach(site -> ordered.compute(site, (_, _) -> shortest.get(site)));
    return new RoundTrips(ordered);
  }

  private static Optional<Duration> ping(ServerSession session) {
    long shortestNanos = Long.MAX_VALUE;
    for (int i = 0; i < PINGS; i++) {
      long startNanos = System.nanoTime();
      try {
        if (!session.query(connection -> connection.isValid(PING_TIMEOUT_SECONDS))) {
          return Optional.empty();
        }
      } catch (IOException _) {
        return Optional.empty();
      }
      shortestNanos = Math.min(shortestNanos, System.nanoTime() - startNanos);
    }
    return Optional.of(Duration.ofNanos(shortestNanos));
  }

  /** Returns a lower bound of the round trip between two measured sites. */
  Duration between(String site, String other) {
    return to(site).minus(to(other)).abs();
  }

  /** Returns whether {@link #between} is the actual round trip. */
  boolean isExactBetween(String site, String other) {
    return to(site).compareTo(SAME_PLACE) <= 0 || to(other).compareTo(SAME_PLACE) <= 0;
  }

  /** Returns a lower bound of the longest round trip between any two sites. */
  Duration longest() {
    return bySite.isEmpty()
        ? Duration.ZERO
        : Collections.max(bySite.values()).minus(Collections.min(bySite.values()));
  }

  /** Groups the sites whose distance from this host is similar, the nearest group first. */
  List<List<String>> groupByDistance() {
    List<List<String>> groups = new ArrayList<>();
    for (String site : bySite.keySet().stream().sorted(Comparator.comparing(this::to)).toList()) {
      if (groups.isEmpty()
          || between(groups.getLast().getFirst(), site).compareTo(REGION_LIMIT) > 0) {
        groups.add(new ArrayList<>());
      }
      groups.getLast().add(site);
    }
    return groups.stream()
        .map(group -> bySite.keySet().stream().filter(group::contains).toList())
        .toList();
  }

  private Duration to(String site) {
    return Optional.ofNullable(bySite.get(site)).orElseThrow();
  }
}
