package dev.mpp.client.routing;

import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * One node's answer from the routing endpoint (docs/reference/routing-api.md).
 *
 * @param version identifies the answer in the next request to the same node
 * @param sequence orders the destinations within an epoch
 * @param writable whether the node has current evidence that the destination accepts writes
 * @param stateSequence orders the states within an epoch
 * @param details empty in the answer of a node of release 0.2
 */
public record RoutingReport(
    String version,
    long epoch,
    long sequence,
    Destination destination,
    boolean writable,
    Optional<Hold> hold,
    WriterState state,
    long stateSequence,
    Optional<ServiceDetails> details) {
  private static final int MAX_ADDRESSES = 256;
  private static final Pattern IDENTIFIER = Pattern.compile("[\\w.~-]{1,256}");

  /** Addresses become part of a JDBC URL, where any other character could set a driver option. */
  private static final Pattern ADDRESS =
      Pattern.compile("([\\w.-]{1,253}|\\[[\\p{XDigit}:.]{2,45}]):\\d{1,5}");

  /**
   * The location of the ACTIVE server, as lists of {@code host:port}. Both lists are empty if the
   * location is unknown.
   *
   * @param servers the server itself, which can change behind an unchanged load balancer
   * @param endpoints the addresses to which clients connect
   */
  public record Destination(List<String> servers, List<String> endpoints) {
    public static final Destination UNKNOWN = new Destination(List.of(), List.of());
  }

  /**
   * A request to start no new work because of a switchover.
   *
   * @param drain the time until the switchover continues without an acknowledgement
   */
  public record Hold(String id, Duration drain, Duration remaining) {}

  /**
   * The service's servers, as lists of {@code host:port}, and its kind.
   *
   * @param readers the servers for reads, the best first; empty if unknown
   * @param pool all configured servers
   * @param observed whether MPP only observes the service, and so fences no former writer
   */
  public record ServiceDetails(
      List<String> readers, List<String> pool, boolean observed, boolean galera) {}

  /**
   * Parses a response body and ignores unknown keys. The format is flat, so nothing can be nested.
   *
   * @throws IOException if a key is missing or malformed
   */
  public static RoutingReport parse(String body) throws IOException {
    Properties values = new Properties();
    try {
      values.load(new StringReader(body));
    } catch (IllegalArgumentException e) {
      throw new IOException("the response is not a routing report", e);
    }
    Optional<Hold> hold =
        values.containsKey("hold")
            ? Optional.of(
                new Hold(
                    identifier(values, "hold"),
                    Duration.ofMillis(numberOrZero(values, "drain-millis")),
                    Duration.ofMillis(number(values, "hold-millis"))))
            : Optional.empty();
    boolean writable = isTrue(values, "writable");
    boolean hasState = values.containsKey("state");
    Optional<ServiceDetails> details =
        hasState
            ? Optional.of(
                new ServiceDetails(
                    addresses(values, "readers"),
                    addresses(values, "pool"),
                    isTrue(values, "observed"),
                    isTrue(values, "galera")))
            : Optional.empty();
    return new RoutingReport(
        identifier(values, "version"),
        number(values, "epoch"),
        number(values, "sequence"),
        new Destination(addresses(values, "servers"), addresses(values, "endpoints")),
        writable,
        hold,
        switch (values.getProperty("state", writable ? "serving" : "unknown")) {
          case "serving" -> WriterState.SERVING;
          case "doubt" -> WriterState.DOUBT;
          case "fenced" -> WriterState.FENCED;
          default -> WriterState.UNKNOWN;
        },
        numberOrZero(values, "state-sequence"),
        details);
  }

  /** Tests for a well-formed {@code host:port}. */
  public static boolean isAddress(String text) {
    return ADDRESS.matcher(text).matches()
        && Integer.parseInt(text.substring(text.lastIndexOf(':') + 1)) <= 65_535;
  }

  boolean isOlderThan(RoutingReport other) {
    return epoch != other.epoch ? epoch < other.epoch : sequence < other.sequence;
  }

  boolean announces(String holdId) {
    return hold.isPresent() && hold.get().id().equals(holdId);
  }

  private static boolean isTrue(Properties values, String key) {
    return Boolean.parseBoolean(values.getProperty(key));
  }

  private static String identifier(Properties values, String key) throws IOException {
    String value = values.getProperty(key, "");
    if (!IDENTIFIER.matcher(value).matches()) {
      throw malformed(key);
    }
    return value;
  }

  private static long number(Properties values, String key) throws IOException {
    String value = values.getProperty(key, "");
    if (!value.matches("\\d{1,19}") || Long.parseUnsignedLong(value) < 0) {
      throw malformed(key);
    }
    return Long.parseLong(value);
  }

  private static long numberOrZero(Properties values, String key) throws IOException {
    return values.containsKey(key) ? number(values, key) : 0;
  }

  private static List<String> addresses(Properties values, String key) throws IOException {
    String value = values.getProperty(key, "");
    List<String> addresses = value.isEmpty() ? List.of() : List.of(value.split(","));
    if (addresses.size() > MAX_ADDRESSES
        || !addresses.stream().allMatch(RoutingReport::isAddress)) {
      throw malformed(key);
    }
    return addresses;
  }

  private static IOException malformed(String key) {
    return new IOException(
        "the response has no valid \""
            + key
            + "\"; check that the URL names the HTTP port of an MPP node");
  }
}
