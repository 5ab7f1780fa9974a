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

/** What one node says about itself on {@code /metrics} (Prometheus text). */
public record Gauges(Map<String, Double> samples) {
  private static final Pattern LEADER = Pattern.compile("mpp_ledger_leader\\{site=\"([^\"]+)\"}");
  private static final int LEVEL_FAIL = 4;
  private static final int TIMEOUT_MILLIS = 700;
  private static final double FRESH_SECONDS = 1.2;
  private static final double HEARD_SECONDS = 1.5;

  /** Empty when it does not answer. By the thread's own network. */
  public static Optional<Gauges> read(String address, int port) {
    return page(address, port, "/metrics").map(Gauges::parse);
  }

  static Optional<String> page(String address, int port, String path) {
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

  static Gauges parse(String text) {
    Map<String, Double> samples = new HashMap<>();
    for (String line : text.lines().toList()) {
      int space = line.lastIndexOf(' ');
      if (!line.startsWith("#") && space > 0) {
        samples.put(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
      }
    }
    return new Gauges(samples);
  }

  /** Of the role: it rises with each claim. */
  long epoch() {
    return (long) sum("mpp_service_epoch");
  }

  /** Of the ledger: it rises with each election. */
  long term() {
    return samples.getOrDefault("mpp_ledger_term", 0.0).longValue();
  }

  private DoubleStream all(String name) {
    return samples.entrySet().stream()
        .filter(sample -> sample.getKey().startsWith(name + "{"))
        .mapToDouble(Map.Entry::getValue);
  }

  /** The sum over all labels; 0 when there is none. */
  public double sum(String name) {
    return all(name).sum();
  }

  /** The member that leads the replication, as this node sees it. */
  Optional<String> leader() {
    return samples.keySet().stream()
        .map(LEADER::matcher)
        .filter(Matcher::matches)
        .map(match -> match.group(1))
        .findFirst();
  }

  /** Seconds that the ledger replica may be behind; a day when it never was at the head. */
  double ledgerAge() {
    return samples.getOrDefault("mpp_ledger_age_seconds", 86_400.0);
  }

  /**
   * At the head of the ledger: a proposal of its own came back applied within the last second,
   * which takes the way to the leader and back.
   */
  boolean fresh() {
    return ledgerAge() < FRESH_SECONDS;
  }

  /** Peers with a live stream, heard lately, both ways of the exchange. */
  long peersHeard() {
    long heard = all("mpp_peer_heard_age_seconds").filter(age -> age < HEARD_SECONDS).count();
    return Math.min((long) sum("mpp_peer_up"), heard);
  }

  /** The site has the role, and its server takes writes, by its own word. */
  public boolean active() {
    return sum("mpp_service_holding") >= 1 && sum("mpp_service_serving") >= 1;
  }

  /** The site could take the role over now, by its own word; false for the one that has it. */
  boolean eligible() {
    return sum("mpp_service_holding") == 0 && sum("mpp_pool_eligible") == 1 && !isPoolFailed();
  }

  /** Whether the site's pool is FAIL. */
  public boolean isPoolFailed() {
    return all("mpp_pool_ok").anyMatch(ok -> ok == 0);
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
   * The site's node found a server diverged, and leaves it to the operator.
   *
   * @param address empty: any of them
   */
  boolean diverged(String address) {
    return samples.keySet().stream()
        .filter(key -> key.startsWith("mpp_node_state{") && key.contains("state=\"FAILED_ONLINE\""))
        .filter(key -> address.isEmpty() || key.contains('"' + address + ":"))
        .anyMatch(key -> samples.getOrDefault(key, 0.0) == 1);
  }

  String text() {
    return "ledger %.1f s old, %d peers heard, leader %s"
        .formatted(ledgerAge(), peersHeard(), leader().orElse("unknown"));
  }
}
