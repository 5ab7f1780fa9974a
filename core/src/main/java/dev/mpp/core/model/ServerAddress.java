package dev.mpp.core.model;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a MySQL or MariaDB server. The host is a name or an IP literal (IPv6 without
 * brackets). IPv6 literals are normalized with {@link HostName#canonical}, so all spellings are
 * equal. A name keeps its spelling, but is compared without case and without a trailing dot, so
 * compare addresses with {@link #equals} or {@link #matches}, never as text.
 *
 * @param port 1 to 65535
 */
public record ServerAddress(String host, int port) implements Comparable<ServerAddress> {
  public static final int DEFAULT_PORT = 3306;

  /**
   * Addresses can originate from servers and are inserted into SQL statements and shell commands.
   * Only the characters of host names, IPv6 literals and zone IDs are allowed, and no leading
   * hyphen.
   */
  private static final Pattern HOST = Pattern.compile("[\\p{Alnum}_:.][\\p{Alnum}_:.%-]{0,254}");

  public ServerAddress {
    if (!HOST.matcher(host).matches()) {
      throw new IllegalArgumentException("\"" + host + "\" is not a host name or an IP literal");
    }
    if (port < 1 || port > 65535) {
      throw new IllegalArgumentException("port " + port + " is outside 1-65535");
    }
    host = HostName.canonical(host);
  }

  /**
   * Parses {@code host}, {@code host:port}, {@code [v6]} or {@code [v6]:port}; the port defaults to
   * 3306.
   *
   * @throws IllegalArgumentException with the reason, for example an IPv6 literal without brackets
   */
  public static ServerAddress parse(String text) {
    String trimmed = text.strip();
    if (trimmed.startsWith("[")) {
      int closingBracket = trimmed.indexOf(']');
      String rest = closingBracket < 0 ? "?" : trimmed.substring(closingBracket + 1);
      if (closingBracket < 2
          || !(rest.isEmpty() || rest.startsWith(":"))
          || trimmed.indexOf(':') > closingBracket) {
        throw malformed(text);
      }
      return new ServerAddress(
          trimmed.substring(1, closingBracket),
          rest.isEmpty() ? DEFAULT_PORT : parsePort(rest.substring(1), text));
    }
    int colon = trimmed.indexOf(':');
    if (colon < 0) {
      return new ServerAddress(trimmed, DEFAULT_PORT);
    }
    if (trimmed.indexOf(':', colon + 1) >= 0) {
      throw malformed(text);
    }
    return new ServerAddress(
        trimmed.substring(0, colon), parsePort(trimmed.substring(colon + 1), text));
  }

  /**
   * Parses a port number without checking its range.
   *
   * @param text the complete address, for the error message
   */
  private static int parsePort(String digits, String text) {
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

  /** Returns whether the host is this address's host, in any spelling of a name. */
  public boolean hasHost(String otherHost) {
    return host.equals(otherHost) || comparableHost(host).equals(comparableHost(otherHost));
  }

  private static String comparableHost(String host) {
    return (host.endsWith(".") ? host.substring(0, host.length() - 1) : host)
        .toLowerCase(Locale.ROOT);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ServerAddress address && port == address.port && hasHost(address.host);
  }

  @Override
  public int hashCode() {
    return 31 * comparableHost(host).hashCode() + port;
  }

  @Override
  public int compareTo(ServerAddress other) {
    int byHost = comparableHost(host).compareTo(comparableHost(other.host));
    return byHost != 0 ? byHost : Integer.compare(port, other.port);
  }

  /** Returns whether the text is the {@link #toString} of an equal address. */
  public boolean matches(String text) {
    int colon = text.lastIndexOf(':');
    int bracket = text.startsWith("[") ? 1 : 0;
    return colon > bracket
        && hasHost(text.substring(bracket, colon - bracket))
        && text.substring(colon + 1).equals(Integer.toString(port));
  }

  /** {@code host:port}, with brackets around an IPv6 literal. */
  @Override
  public String toString() {
    return HostName.bracketed(host) + ":" + port;
  }
}
