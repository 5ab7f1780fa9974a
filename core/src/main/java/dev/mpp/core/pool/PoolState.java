package dev.mpp.core.pool;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * State of a pool between two events.
 *
 * @param allowed the last {@code Permission}
 * @param paused the last {@code Paused}
 * @param keepers the nodes that keep the ACTIVE role while paused, at most one in a failover pool;
 *     empty when nobody had it. Otherwise one that the PRIMARY does not get it from by itself
 * @param nodes in configured order
 * @param behind candidates whose data lack what another candidate has: they are passed over while
 *     there is one that does not; and a PRIMARY that lacks what the ACTIVE had a poll ago: it does
 *     not get the role back yet. Empty where only the order counts
 */
public record PoolState(
    PoolConfig config,
    boolean allowed,
    String permissionReason,
    boolean paused,
    Set<NodeAddress> keepers,
    List<Node> nodes,
    Set<NodeAddress> behind) {

  public PoolState {
    keepers = Set.copyOf(keepers);
    nodes = List.copyOf(nodes);
    behind = Set.copyOf(behind);
  }

  /** The state after one event, and what it asks for. */
  public PoolStep step(PoolEvent event) {
    return PoolRules.step(this, event);
  }

  /** Why the pool as a whole is FAIL by what its nodes are; a failover pool never is. */
  public Optional<String> unfit() {
    if (!(config.roles() instanceof RoleRule.Cluster c)) {
      return Optional.empty();
    }
    long usable =
        nodes.stream()
            .filter(n -> !n.state().failed() && !n.missing() && n.override().held().isEmpty())
            .count();
    return usable >= c.min()
        ? Optional.empty()
        : Optional.of(
            "Only %d of %d servers can serve (not FAILED, not held by an override), %d must."
                .formatted(usable, nodes.size(), c.min()));
  }

  /** The same, with other nodes that lack what another candidate has. */
  public PoolState withBehind(Set<NodeAddress> nodesBehind) {
    return behind.equals(nodesBehind)
        ? this
        : new PoolState(config, allowed, permissionReason, paused, keepers, nodes, nodesBehind);
  }

  /** Every node UNKNOWN and never polled; nothing allowed yet. */
  public static PoolState initial(PoolConfig config) {
    return restarted(config, config.nodes().stream().map(Node::initial).toList());
  }

  /**
   * Under another configuration: nodes that stay are as they were, and a new one is UNKNOWN.
   * Whoever is ACTIVE keeps the role, though another node has become the PRIMARY.
   */
  public PoolState with(PoolConfig other) {
    if (other.nodes().equals(config.nodes())) {
      return new PoolState(other, allowed, permissionReason, paused, keepers, nodes, behind);
    }
    List<NodeAddress> members = other.addresses();
    Set<NodeAddress> keep = new HashSet<>(keepers);
    if (!other.nodes().getFirst().address().equals(config.nodes().getFirst().address())) {
      keep.addAll(active(nodes));
    }
    keep.retainAll(members);
    Set<NodeAddress> late = new HashSet<>(behind);
    late.retainAll(members);
    List<Node> next =
        other.nodes().stream()
            .map(m -> node(m.address()).orElseGet(() -> Node.initial(m)))
            .toList();
    return PoolRules.reordered(
        new PoolState(other, allowed, permissionReason, paused, keep, next, late));
  }

  /**
   * What a restarted process may believe of what it kept on disk: FAILED nodes stay FAILED, nothing
   * is ACTIVE, nothing is commanded, nothing is allowed, nothing overridden. Who was ACTIVE counts
   * only while the service is paused.
   *
   * @param kept the nodes as they were stored, in configured order
   */
  public static PoolState restarted(PoolConfig config, List<Node> kept) {
    List<Node> nodes =
        IntStream.range(0, kept.size())
            .mapToObj(i -> kept.get(i).restarted(config.nodes().get(i).type()))
            .toList();
    return new PoolState(config, false, "", false, active(kept), nodes, Set.of());
  }

  /**
   * What one instance of a site goes on with in the place of the other: who is ACTIVE stays ACTIVE.
   *
   * @param nodes in configured order, without commands
   * @param reason of the permission that an ACTIVE node has
   */
  public static PoolState inherited(PoolConfig config, List<Node> nodes, String reason) {
    Set<NodeAddress> active = active(nodes);
    // Beside a PRIMARY that stands by, a SECONDARY is ACTIVE only if it keeps the role.
    boolean keeps =
        nodes.stream().anyMatch(n -> n.type() == NodeType.PRIMARY && n.state() == State.STANDBY);
    Set<NodeAddress> keepers = keeps ? active : Set.of();
    boolean allowed = !active.isEmpty();
    return new PoolState(config, allowed, allowed ? reason : "", false, keepers, nodes, Set.of());
  }

  /** In the order in which they are promoted: the PRIMARY, then by falling weight, as listed. */
  public List<Node> byPriority() {
    return first(n -> !n.override().isNone()).isEmpty()
        ? nodes
        : nodes.stream()
            .sorted(
                Comparator.comparing(Node::type)
                    .thenComparing(n -> n.override().effectiveWeight(), Comparator.reverseOrder()))
            .toList();
  }

  /** Whether an operator pinned the role to one of the nodes. */
  public boolean pinned() {
    return first(n -> n.override().pins()).isPresent();
  }

  public Optional<Node> node(NodeAddress address) {
    return first(n -> n.address().equals(address));
  }

  /** In configured order. Asked many times an event, for which a stream is too dear. */
  public Optional<Node> first(Predicate<Node> is) {
    for (int i = 0; i < nodes.size(); i++) {
      Node node = nodes.get(i);
      if (is.test(node)) {
        return Optional.of(node);
      }
    }
    return Optional.empty();
  }

  /** The ACTIVE node; of a cluster, the first. */
  public Optional<Node> active() {
    return first(n -> n.state() == State.ACTIVE);
  }

  private static Set<NodeAddress> active(List<Node> nodes) {
    return nodes.stream()
        .filter(n -> n.state() == State.ACTIVE)
        .map(Node::address)
        .collect(Collectors.toSet());
  }

  /**
   * One node.
   *
   * @param type as it counts now: an override may differ from the configuration
   * @param req consecutive errored requests; -1 before the first poll
   * @param status the override's, else {@code measured}
   * @param measured worse of the ladder and the floor, below FAIL unless the node has failed
   * @param floor status held whatever req says; OK when none
   * @param pending what was commanded and not answered yet
   * @param pendingReason message to show once it is answered; with {@code NONE}: this node was
   *     promised the role (M9, M11) and waits for the fence of another, empty otherwise
   */
  public record Node(
      NodeAddress address,
      NodeType type,
      int req,
      Status status,
      Status measured,
      Status floor,
      State state,
      String message,
      LastPoll lastPoll,
      Pending pending,
      String pendingReason,
      NodeOverride override) {

    static Node initial(PoolConfig.Member m) {
      return at(m.address(), m.type(), -1, Status.OK, Status.OK, State.UNKNOWN, "");
    }

    /** It gets the role once another one is fenced. */
    public boolean promised() {
      return pending == Pending.NONE && !pendingReason.isEmpty();
    }

    /** A node as it was stored: without commands, overrides and last poll. */
    public static Node at(
        NodeAddress address,
        NodeType type,
        int req,
        Status status,
        Status floor,
        State state,
        String message) {
      return new Node(
          address,
          type,
          req,
          status,
          status,
          floor,
          state,
          message,
          LastPoll.NONE,
          Pending.NONE,
          "",
          NodeOverride.NONE);
    }

    /** As it is stored. */
    public Node stored() {
      return at(address, type, req, measured, floor, state, message);
    }

    private Node restarted(NodeType configured) {
      return state.failed()
          ? at(address, configured, req, measured, floor, state, message)
          : at(address, configured, Math.min(req, 0), Status.OK, Status.OK, State.UNKNOWN, "");
    }

    /** Whether it is, or for all we know may be, writable. */
    public boolean mayWrite() {
      return state == State.ACTIVE || pending != Pending.NONE;
    }

    public boolean lastHealthy() {
      return lastPoll == LastPoll.HEALTHY;
    }

    /** Whether it answered its last poll, healthy or not. */
    public boolean answers() {
      return lastPoll == LastPoll.HEALTHY || lastPoll == LastPoll.REPLICATION_FAILURE;
    }

    /** It never answered since this process began, and is not waited for any more. */
    public boolean missing() {
      return state == State.UNKNOWN && floor == Status.FAIL;
    }

    /** Healthy, fenced, and nothing an operator said keeps it from being promoted. */
    public boolean candidate() {
      return state == State.STANDBY
          && lastHealthy()
          && pending == Pending.NONE
          && allowsPromotion();
    }

    /** Whether neither the configuration nor an operator keeps it from being promoted. */
    public boolean allowsPromotion() {
      return type != NodeType.READ_ONLY && override.allowsPromotion();
    }
  }

  /** How the last poll ended. */
  public enum LastPoll {
    /** Not asked since it is judged anew. */
    NONE,
    HEALTHY,
    REPLICATION_FAILURE,
    CONNECT_FAILURE,
    /** As every one before it since this process began. */
    UNANSWERED
  }

  /** An unanswered command. A node with {@code FENCING} may still be writable. */
  public enum Pending {
    NONE,
    PROMOTING,
    FENCING
  }
}
