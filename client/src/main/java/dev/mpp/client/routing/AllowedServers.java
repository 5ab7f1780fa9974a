package dev.mpp.client.routing;

import dev.mpp.client.routing.RoutingReport.Destination;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The addresses to which a node may send connections. Immutable; never resolves a name. */
public final class AllowedServers {
  private static final Pattern RULE =
      Pattern.compile("([\\w.-]+|\\[[\\p{XDigit}:.]+])(?:/(\\d{1,3}))?(?::(\\d{1,5}))?");
  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
  private static final Pattern IP_ADDRESS =
      Pattern.compile("(" + OCTET + "\\.){3}" + OCTET + "|\\[.*:.*]");

  /** Each rule tests a host and a port. */
  private final List<BiPredicate<String, String>> rules;

  /**
   * Parses host names, addresses and CIDR networks, each with an optional port. An empty list
   * allows all.
   *
   * @throws IllegalArgumentException if a rule is malformed
   */
  public AllowedServers(List<String> rules) {
    this.rules = rules.stream().map(AllowedServers::parseRule).toList();
  }

  public boolean isUnrestricted() {
    return rules.isEmpty();
  }

  /** Tests a well-formed {@code host:port}. */
  public boolean contains(String endpoint) {
    int colon = endpoint.lastIndexOf(':');
    return isUnrestricted()
        || rules.stream()
            .anyMatch(
                rule -> rule.test(endpoint.substring(0, colon), endpoint.substring(colon + 1)));
  }

  /**
   * Returns the report with only its allowed endpoints.
   *
   * @throws IOException if the report has endpoints and none is allowed
   */
  public RoutingReport restrict(RoutingReport report) throws IOException {
    List<String> reported = report.destination().endpoints();
    List<String> allowed = reported.stream().filter(this::contains).toList();
    if (allowed.isEmpty() && !reported.isEmpty()) {
      throw new IOException(
          "the node reports "
              + reported.get(0)
              + ", which is not allowed; if that address belongs to the service, add it to allowedServers");
    }
    return new RoutingReport(
        report.version(),
        report.epoch(),
        report.sequence(),
        new Destination(report.destination().servers(), allowed),
        report.writable(),
        report.hold(),
        report.state(),
        report.stateSequence(),
        report.details());
  }

  private static BiPredicate<String, String> parseRule(String text) {
    Matcher rule = RULE.matcher(text.strip());
    if (!rule.matches()) {
      throw malformed(text);
    }
    String name = rule.group(1);
    String requiredPort = rule.group(3);
    Optional<byte[]> network = parseIpAddress(name).map(InetAddress::getAddress);
    int bits = network.map(bytes -> bytes.length * Byte.SIZE).orElse(-1);
    int hostBits = rule.group(2) == null ? 0 : bits - Integer.parseInt(rule.group(2));
    if (hostBits < 0) {
      throw malformed(text);
    }
    return (host, port) ->
        (requiredPort == null || requiredPort.equals(port))
            && (network.isPresent()
                ? isInNetwork(host, network.get(), hostBits)
                : host.equalsIgnoreCase(name));
  }

  private static boolean isInNetwork(String host, byte[] network, int hostBits) {
    return parseIpAddress(host)
        .map(InetAddress::getAddress)
        .filter(bytes -> bytes.length == network.length)
        .filter(
            bytes ->
                new BigInteger(1, bytes).xor(new BigInteger(1, network)).bitLength() <= hostBits)
        .isPresent();
  }

  /** Parses an IPv4 address or a bracketed IPv6 address. Returns empty for any other text. */
  public static Optional<InetAddress> parseIpAddress(String host) {
    try {
      return IP_ADDRESS.matcher(host).matches()
          ? Optional.of(InetAddress.getAllByName(host)[0])
          : Optional.empty();
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }

  private static IllegalArgumentException malformed(String rule) {
    return new IllegalArgumentException(
        "the allowed server \""
            + rule
            + "\" must look like 10.1.0.1, 10.1.0.1:3306, 10.1.0.0/28 or [2001:db8::]/64");
  }
}
