package dev.mpp.core.pool;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The configuration of a pool.
 *
 * @param servers the PRIMARY, then the SECONDARY servers by descending priority, then the servers
 *     that are never promoted
 * @param failAt the health level at which a server has failed: OK_WARN, OK_CRITICAL or FAIL
 * @param autoRecovery whether failed servers recover automatically once their data is proven clean
 */
public record PoolConfig(
    String name,
    List<Member> servers,
    RoleRule roles,
    FailureThresholds thresholds,
    HealthLevel failAt,
    boolean autoRecovery) {
  public PoolConfig {
    servers = List.copyOf(servers);
    if (servers.isEmpty() || servers.getFirst().type() != ServerType.PRIMARY) {
      throw new IllegalArgumentException("pool " + name + " has no primary");
    }
    if (servers.stream().filter(member -> member.type() == ServerType.PRIMARY).count() > 1) {
      throw new IllegalArgumentException("pool " + name + " has two primaries");
    }
    Set<ServerAddress> seen = new HashSet<>();
    for (Member member : servers) {
      if (!seen.add(member.address())) {
        throw new IllegalArgumentException(
            "pool " + name + " lists " + member.address() + " twice");
      }
    }
    if (!failAt.isAtLeastAsBadAs(HealthLevel.OK_WARN)) {
      throw new IllegalArgumentException(
          "pool " + name + ": fail-at " + failAt + " is not OK_WARN, OK_CRITICAL or FAIL");
    }
  }

  /** A configured server. */
  public record Member(ServerAddress address, ServerType type) {}

  public List<ServerAddress> addresses() {
    return servers.stream().map(Member::address).toList();
  }

  /** Returns a failover pool that differs from this pool only in {@code server-failback}. */
  public PoolConfig withFailback(Failback failback) {
    return new PoolConfig(
        name, servers, new RoleRule.Failover(failback), thresholds, failAt, autoRecovery);
  }

  /** Creates a failover pool with the defaults of {@code mpp.yml}. */
  public static PoolConfig failover(String name, List<Member> servers) {
    return new PoolConfig(
        name, servers, RoleRule.DEFAULT, FailureThresholds.DEFAULT, HealthLevel.FAIL, true);
  }

  /**
   * Parses {@code name:N;primary:H[:P];secondary:H[:P];…;read-only:H[:P]} into a pool with default
   * settings. White space around keys and values and a final {@code ;} are allowed, and the PRIMARY
   * may appear anywhere. Host names are not resolved.
   *
   * @throws IllegalArgumentException if the text is invalid; the message names the invalid part
   */
  public static PoolConfig parse(String text) {
    String name = "";
    List<Member> servers = new ArrayList<>();
    for (String part : text.strip().split(";", -1)) {
      if (part.isBlank()) {
        continue;
      }
      int colon = part.indexOf(':');
      String key = (colon < 0 ? part : part.substring(0, colon)).strip();
      String value = colon < 0 ? "" : part.substring(colon + 1).strip();
      switch (key) {
        case "name" -> name = validateName(name, value);
        case "primary" -> servers.add(parseMember(value, ServerType.PRIMARY));
        case "secondary" -> servers.add(parseMember(value, ServerType.SECONDARY));
        case "read-only" -> servers.add(parseMember(value, ServerType.READ_ONLY));
        default ->
            throw new IllegalArgumentException(
                "unknown key \"" + key + "\" (name, primary, secondary, read-only)");
      }
    }
    servers.sort(Comparator.comparing(Member::type));
    return failover(name.isEmpty() ? validateName("", "") : name, servers);
  }

  /**
   * Returns {@code value} if it is a valid pool name, and throws otherwise.
   *
   * @param existingName the name parsed earlier in the definition; must be empty
   */
  private static String validateName(String existingName, String value) {
    if (!existingName.isEmpty()) {
      throw new IllegalArgumentException(
          "the pool has two names, " + existingName + " and " + value);
    }
    if (value.isEmpty()) {
      throw new IllegalArgumentException("the pool has no name (name:N;primary:H;…)");
    }
    if (!value.matches("[A-Za-z0-9._-]+")) {
      throw new IllegalArgumentException(
          "pool name \"" + value + "\" may contain letters, digits, '.', '_' and '-' only");
    }
    return value;
  }

  private static Member parseMember(String value, ServerType type) {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("a " + type + " has no host (H or H:P)");
    }
    ServerAddress address = ServerAddress.parse(value);
    // Called only to reject a malformed host.
    HostName unused = HostName.parse(value.replaceFirst(":[^:\\]]*$", ""));
    return new Member(address, type);
  }

  /** Formats the name and servers canonically, without white space or the default port. */
  public String toSpec() {
    StringBuilder spec = new StringBuilder("name:").append(name);
    for (Member server : servers) {
      String type = server.type().name().toLowerCase(Locale.ROOT).replace('_', '-');
      spec.append(';').append(type).append(':').append(formatAddress(server.address()));
    }
    return spec.toString();
  }

  /** Formats the address, omitting the port if it is the default. */
  static String formatAddress(ServerAddress address) {
    return address.toString().replaceFirst(":" + ServerAddress.DEFAULT_PORT + "$", "");
  }

  /** Returns the number of consecutive failed polls at which a server has failed. */
  public int failureLimit() {
    return thresholds.thresholdFor(failAt);
  }
}
