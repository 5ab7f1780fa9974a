package dev.mpp.client;

import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

  boolean isMariaDb() {
    return prefix.endsWith(":mariadb://");
  }

  /**
   * Returns the values of a driver option in the URL and the properties, ignoring the name's case.
   */
  List<String> findOption(String name, Properties properties) {
    Stream<String> inUrl =
        Pattern.compile("(?i)[?&]\\s*" + name + "\\s*=([^&]*)")
            .matcher(suffix)
            .results()
            .map(option -> option.group(1));
    Stream<String> inProperties =
        properties.entrySet().stream()
            .filter(option -> name.equalsIgnoreCase(option.getKey().toString()))
            .map(option -> option.getValue().toString());
    return Stream.concat(inUrl, inProperties).map(String::strip).toList();
  }

  /** Returns whether the driver is told to compare the server's certificate with its host name. */
  boolean isIdentityVerified(Properties properties) {
    return findOption("sslMode", properties).stream()
            .anyMatch(mode -> mode.matches("(?i)verify.+(identity|full)|true|1"))
        || (isMariaDb()
            && findOption("useSsl", properties).stream()
                .anyMatch(flag -> flag.matches("(?i)true|1")));
  }
}
