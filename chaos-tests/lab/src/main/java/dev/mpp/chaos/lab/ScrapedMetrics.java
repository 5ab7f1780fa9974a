package dev.mpp.chaos.lab;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/** The samples from one node's Prometheus {@code /metrics} endpoint. */
public record ScrapedMetrics(Map<String, Double> samples) {
  private static final Pattern LEADER =
      Pattern.compile("mpp_lease_store_leader\\{site=\"([^\"]+)\"}");
  private static final int LEVEL_FAIL = 4;
  private static final int TIMEOUT_MILLIS = 700;
  private static final double FRESH_SECONDS = 1.2;
  private static final double MAX_PEER_SILENCE_SECONDS = 1.5;

  /**
   * Scrapes a node from the current thread's network namespace. Returns empty if it does not
   * answer.
   */
  public static Optional<ScrapedMetrics> read(String address, int port) {
    return httpGet(address, port, "/metrics").map(ScrapedMetrics::parse);
  }

  /** Returns the response body, or empty if the request fails or times out. */
  static Optional<String> httpGet(String address, int port, String path) {
    try {
      var connection = URI.create("http://" + address + ":" + port + path).toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (InputStream in = connection.getInputStream()) {
        return Optional.of(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Parses metrics in the Prometheus text format. */
  static ScrapedMetrics parse(String text) {
    Map<String, Double> samples = new HashMap<>();
    for (String line : text.lines().toList()) {
      int space = line.lastIndexOf(' ');
      if (!line.startsWith("#") && space > 0) {
        samples.put(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
      }
    }
    return new ScrapedMetrics(samples);
  }

  /** Returns the lease epoch, which increases with each claim. */
  long epoch() {
    return (long) sum("mpp_service_epoch");
  }

  boolean isFailsafeReady() {
    return valuesOf("mpp_service_failsafe").allMatch(value -> value == 1);
  }

  /** Returns the Raft term. */
  long term() {
    return samples.getOrDefault("mpp_lease_store_term", 0.0).longValue();
  }

  /** Returns the values of all labeled samples of the metric. */
  private DoubleStream valuesOf(String name) {
    return samples.entrySet().stream()
        .filter(sample -> sample.getKey().startsWith(name + "{"))
        .mapToDouble(Map.Entry::getValue);
  }

  /** The sum over all labels; 0 when there is none. */
  public double sum(String name) {
    return valuesOf(name).sum();
  }

  /** Returns the Raft leader as this node sees it. */
  Optional<String> leader() {
    return samples.keySet().stream()
        .map(LEADER::matcher)
        .filter(Matcher::matches)
        .map(match -> match.group(1))
        .findFirst();
  }

  /** Returns how stale the local lease store may be; one day if it has never caught up. */
  double leaseStoreAgeSeconds() {
    return samples.getOrDefault("mpp_lease_store_age_seconds", 86_400.0);
  }

  /**
   * Returns whether one of the node's own proposals was committed and applied within about the last
   * second.
   */
  boolean isLeaseStoreFresh() {
    return leaseStoreAgeSeconds() < FRESH_SECONDS;
  }

  /** Counts the peers that have an open stream and sent a message recently. */
  long connectedPeers() {
    long heard =
        valuesOf("mpp_peer_last_contact_age_seconds")
            .filter(age -> age < MAX_PEER_SILENCE_SECONDS)
            .count();
    return Math.min((long) sum("mpp_peer_up"), heard);
  }

  /** Returns whether the node reports that it holds the lease and its server is writable. */
  public boolean isActive() {
    return sum("mpp_service_holding") >= 1 && sum("mpp_service_serving") >= 1;
  }

  /** Returns whether the node reports that it could take over now. False for the lease holder. */
  boolean isEligibleStandby() {
    return sum("mpp_service_holding") == 0 && sum("mpp_pool_eligible") == 1 && !isPoolFailed();
  }

  /** Returns whether every service's status is OK; empty if the node reports no status yet. */
  public Optional<Boolean> statusIsOk() {
    return valuesOf("mpp_service_status").mapToObj(level -> level == 0).reduce(Boolean::logicalAnd);
  }

  /** Whether the site's pool is FAIL. */
  public boolean isPoolFailed() {
    return valuesOf("mpp_pool_ok").anyMatch(ok -> ok == 0);
  }

  /**
   * Whether the site has checkpoints of a class, and all of them are FAIL.
   *
   * @param checkpointClass {@code external}, {@code edge} or {@code internal}
   */
  public boolean haveCheckpointsFailed(String checkpointClass) {
    return samples.entrySet().stream()
            .filter(sample -> sample.getKey().startsWith("mpp_checkpoint_status{"))
            .filter(sample -> sample.getKey().contains("checkpoint=\"" + checkpointClass + ":"))
            .mapToDouble(Map.Entry::getValue)
            .min()
            .orElse(0)
        == LEVEL_FAIL;
  }

  /**
   * Returns whether the node reports a server as FAILED_ONLINE, awaiting an operator.
   *
   * @param address the server's host; empty for any
   */
  boolean hasDivergedServer(String address) {
    return hasServerInState(address, "FAILED_ONLINE");
  }

  /** Returns whether the server with this address, or any server if it is empty, has the state. */
  public boolean hasServerInState(String address, String state) {
    return samples.keySet().stream()
        .filter(
            key -> key.startsWith("mpp_server_state{") && key.contains("state=\"" + state + '"'))
        .filter(key -> address.isEmpty() || key.contains('"' + address + ":"))
        .anyMatch(key -> samples.getOrDefault(key, 0.0) == 1);
  }

  String describe() {
    return "lease store age %.1f s, %d peers reachable, leader %s"
        .formatted(leaseStoreAgeSeconds(), connectedPeers(), leader().orElse("unknown"));
  }
}
