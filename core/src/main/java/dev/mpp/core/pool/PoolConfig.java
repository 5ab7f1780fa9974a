package dev.mpp.core.pool;

import dev.mpp.core.model.HostText;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * What a pool is.
 *
 * @param nodes PRIMARY first, then the SECONDARYs by falling priority, then those never promoted
 * @param failAt status at which a node has failed: OK_WARN, OK_CRITICAL or FAIL
 * @param provenRecovery whether FAILED nodes return by themselves once proven clean
 */
public record PoolConfig(
    String name,
    List<Member> nodes,
    RoleRule roles,
    Ladder ladder,
    Status failAt,
    boolean provenRecovery) {
  public PoolConfig {
    nodes = List.copyOf(nodes);
    if (nodes.isEmpty() || nodes.getFirst().type() != NodeType.PRIMARY) {
      throw new IllegalArgumentException("pool " + name + " has no primary");
    }
    if (nodes.stream().filter(n -> n.type() == NodeType.PRIMARY).count() > 1) {
      throw new IllegalArgumentException("pool " + name + " has two primaries");
    }
    Set<NodeAddress> seen = new HashSet<>();
    for (Member m : nodes) {
      if (!seen.add(m.address())) {
        throw new IllegalArgumentException("pool " + name + " lists " + m.address() + " twice");
      }
    }
    if (!failAt.atLeast(Status.OK_WARN)) {
      throw new IllegalArgumentException(
          "pool " + name + ": fail-at " + failAt + " is not OK_WARN, OK_CRITICAL or FAIL");
    }
    if (roles instanceof RoleRule.Cluster c && c.min() > nodes.size()) {
      throw new IllegalArgumentException(
          "pool %s has %d servers and needs at least %d ACTIVE"
              .formatted(name, nodes.size(), c.min()));
    }
  }

  /** A configured node. */
  public record Member(NodeAddress address, NodeType type) {}

  public List<NodeAddress> addresses() {
    return nodes.stream().map(Member::address).toList();
  }

  /** A failover pool with every default. */
  public static PoolConfig failover(String name, List<Member> nodes) {
    return new PoolConfig(name, nodes, RoleRule.DEFAULT, Ladder.DEFAULT, Status.FAIL, true);
  }

  /**
   * Reads {@code name:N;primary:H[:P];secondary:H[:P];…;read-only:H[:P]}, with every default. White
   * space around keys and values and a final {@code ;} are allowed; the PRIMARY may stand anywhere.
   * A host name is never resolved.
   *
   * @throws IllegalArgumentException with the reason, naming the part that is wrong
   */
  public static PoolConfig parse(String text) {
    String name = "";
    List<Member> nodes = new ArrayList<>();
    for (String part : text.strip().split(";", -1)) {
      if (part.isBlank()) {
        continue;
      }
      int colon = part.indexOf(':');
      String key = (colon < 0 ? part : part.substring(0, colon)).strip();
      String value = colon < 0 ? "" : part.substring(colon + 1).strip();
      switch (key) {
        case "name" -> name = name(name, value);
        case "primary" -> nodes.add(member(value, NodeType.PRIMARY));
        case "secondary" -> nodes.add(member(value, NodeType.SECONDARY));
        case "read-only" -> nodes.add(member(value, NodeType.READ_ONLY));
        default ->
            throw new IllegalArgumentException(
                "unknown key \"" + key + "\" (name, primary, secondary, read-only)");
      }
    }
    nodes.sort(Comparator.comparing(Member::type));
    return failover(name.isEmpty() ? name("", "") : name, nodes);
  }

  private static String name(String before, String value) {
    if (!before.isEmpty()) {
      throw new IllegalArgumentException("the pool has two names, " + before + " and " + value);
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

  private static Member member(String value, NodeType type) {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("a " + type + " has no host (H or H:P)");
    }
    NodeAddress address = NodeAddress.parse(value);
    // It refuses an address that is written wrong.
    HostText unused = HostText.parse(value.replaceFirst(":[^:\\]]*$", ""));
    return new Member(address, type);
  }

  /** The canonical text of name and nodes: no white space, port 3306 left out. */
  public String text() {
    StringBuilder out = new StringBuilder("name:").append(name);
    for (Member node : nodes) {
      String type = node.type().name().toLowerCase(Locale.ROOT).replace('_', '-');
      out.append(';').append(type).append(':').append(text(node.address()));
    }
    return out.toString();
  }

  static String text(NodeAddress address) {
    return address.toString().replaceFirst(":" + NodeAddress.DEFAULT_PORT + "$", "");
  }

  /** Consecutive failing polls at which a node has failed. */
  public int limit() {
    return ladder.begin(failAt);
  }
}
