package dev.mpp.core.model;

import java.util.regex.Pattern;

/**
 * Address of one MySQL server. The host is an IP literal (IPv6 without brackets) or a host name.
 * All spellings of an IPv6 literal are one address: {@link HostText#canonical}.
 *
 * @param port 1 to 65535
 */
public record NodeAddress(String host, int port) implements Comparable<NodeAddress> {
  public static final int DEFAULT_PORT = 3306;

  /**
   * Addresses come from servers, too, and end in statements and in commands for a shell: letters,
   * digits, and what names, IPv6 literals and their zones have besides; no hyphen first.
   */
  private static final Pattern HOST = Pattern.compile("[\\p{Alnum}_:.][\\p{Alnum}_:.%-]{0,254}");

  public NodeAddress {
    if (!HOST.matcher(host).matches()) {
      throw new IllegalArgumentException("\"" + host + "\" is not a host name or an IP literal");
    }
    if (port < 1 || port > 65535) {
      throw new IllegalArgumentException("port " + port + " is outside 1-65535");
    }
    host = HostText.canonical(host);
  }

  /**
   * Parses {@code host}, {@code host:port}, {@code [v6]} or {@code [v6]:port}; the port defaults to
   * 3306.
   *
   * @throws IllegalArgumentException with the reason, for example an IPv6 literal without brackets
   */
  public static NodeAddress parse(String text) {
    String t = text.strip();
    if (t.startsWith("[")) {
      int close = t.indexOf(']');
      String rest = close < 0 ? "?" : t.substring(close + 1);
      if (close < 2 || !(rest.isEmpty() || rest.startsWith(":")) || t.indexOf(':') > close) {
        throw malformed(text);
      }
      return new NodeAddress(
          t.substring(1, close), rest.isEmpty() ? DEFAULT_PORT : port(rest.substring(1), text));
    }
    int colon = t.indexOf(':');
    if (colon < 0) {
      return new NodeAddress(t, DEFAULT_PORT);
    }
    if (t.indexOf(':', colon + 1) >= 0) {
      throw malformed(text);
    }
    return new NodeAddress(t.substring(0, colon), port(t.substring(colon + 1), text));
  }

  private static int port(String digits, String text) {
    try {
      return Integer.parseInt(digits);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "\"" + digits + "\" in \"" + text + "\" is not a port (1-65535)", e);
    }
  }

  private static IllegalArgumentException malformed(String text) {
    return new IllegalArgumentException(
        "\"" + text + "\" is a malformed IPv6 literal; write it as [2001:db8::1]:3306");
  }

  @Override
  public int compareTo(NodeAddress other) {
    int byHost = host.compareTo(other.host);
    return byHost != 0 ? byHost : Integer.compare(port, other.port);
  }

  /** Whether {@link #toString} is that text; asked for several times an event. */
  public boolean is(String text) {
    return text.startsWith(host, text.startsWith("[") ? 1 : 0) && text.equals(toString());
  }

  /** {@code host:port}, with brackets around an IPv6 literal. */
  @Override
  public String toString() {
    return HostText.bracketed(host) + ":" + port;
  }
}
