package dev.mpp.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A JDBC URL with one replaceable host. It may contain a password, so it is never printed. */
final class JdbcUrl {
  private static final Pattern SINGLE_HOST =
      Pattern.compile(
          "(jdbc:(?:\\w+:)?(?:mysql|mariadb)://)((?:[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::\\d+)?)([/?].*|)");

  private final String prefix;
  private final String address;
  private final String suffix;

  /**
   * Parses the URL.
   *
   * @throws IllegalArgumentException unless it is a MySQL or MariaDB URL with exactly one host
   */
  JdbcUrl(@Nullable String url) {
    Matcher matcher = SINGLE_HOST.matcher(url == null ? "" : url.strip());
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "set jdbcUrl to jdbc:mysql://HOST[:PORT]/DATABASE or jdbc:mariadb://HOST[:PORT]/DATABASE,"
              + " with one host and without the driver's own failover or SRV modes");
    }
    prefix = matcher.group(1);
    address = matcher.group(2);
    suffix = matcher.group(3);
  }

  /** Returns the configured {@code host} or {@code host:port}. */
  String address() {
    return address;
  }

  String withAddress(String hostAndPort) {
    return prefix + hostAndPort + suffix;
  }

  boolean hasOption(String name) {
    return suffix.contains("?" + name + "=") || suffix.contains("&" + name + "=");
  }
}
