package dev.mpp.node.config.yaml;

import dev.mpp.core.model.HostName;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses and classifies addresses without DNS lookups. */
public final class AddressSyntax {
  private static final Pattern NUMERIC = Pattern.compile("[0-9.]+");
  private static final Pattern IPV4 = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}");

  private AddressSyntax() {}

  /** The address, if the text is a complete IPv4 or IPv6 literal without brackets or zone. */
  public static Optional<InetAddress> parseIpLiteral(String text) {
    boolean candidate = IPV4.matcher(text).matches() || text.indexOf(':') >= 0;
    if (!candidate || text.startsWith("[") || text.indexOf('%') >= 0) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns whether the text has only digits and dots, but is not a complete IPv4 address. */
  public static boolean isMalformedIpv4(String text) {
    return NUMERIC.matcher(text).matches() && parseIpLiteral(text).isEmpty();
  }

  /**
   * Returns whether the text contains an IPv4 address with a number such as 010, which Java reads
   * as decimal and the C library as octal.
   */
  public static boolean hasOctalLookingNumber(String text) {
    return IPV4.matcher(text)
        .results()
        .flatMap(address -> Stream.of(address.group().split("\\.")))
        .anyMatch(number -> number.startsWith("0") && Integer.parseInt(number) > 7);
  }

  /**
   * Parses a node's or a target's host: an IP literal, with or without brackets, or a name.
   *
   * @return the canonical literal, or the name in lower case and without a trailing dot
   * @throws IllegalArgumentException if the text is neither
   */
  public static String parseHost(String text) {
    return parseIpLiteral(text).isPresent()
        ? canonicalize(text)
        : canonicalize(toPlainName(HostName.parse(text).host()));
  }

  /** Returns a DNS name in lower case and without a trailing dot. */
  public static String toPlainName(String name) {
    return name.replaceFirst("(?<=[^.])\\.$", "").toLowerCase(Locale.ROOT);
  }

  /**
   * Returns whether the host is a loopback IP literal, {@code localhost} or the URL form {@code
   * [::1]}, without a DNS lookup.
   */
  public static boolean isLoopback(String host) {
    return host.equals("localhost")
        || host.equals("[::1]")
        || parseIpLiteral(host).map(InetAddress::isLoopbackAddress).orElse(false);
  }

  /** Returns the URL if it is HTTP or HTTPS with a host and without user information. */
  public static Optional<URI> parseHttpUrl(String text) {
    try {
      URI url = new URI(text);
      boolean isHttp = "https".equals(url.getScheme()) || "http".equals(url.getScheme());
      return isHttp && url.getHost() != null && url.getUserInfo() == null
          ? Optional.of(url)
          : Optional.empty();
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  /** Normalizes the spelling of an IP literal. Returns other text unchanged. */
  public static String canonicalize(String host) {
    return parseIpLiteral(host).map(a -> HostName.canonical(a.getHostAddress())).orElse(host);
  }
}
