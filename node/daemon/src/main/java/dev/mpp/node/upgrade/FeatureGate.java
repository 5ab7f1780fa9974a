package dev.mpp.node.upgrade;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.proto.v1.FeatureGateStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which {@link FeatureLevel} is active, so that nothing that an older node cannot tolerate
 * is used during a rolling upgrade. Thread-safe; no method waits for I/O.
 *
 * <pre>
 * Event                                                  Effect on a level
 * all other nodes are connected and have announced it    becomes active
 * a connecting node reports it as active                 becomes active, unless a node is outdated
 * a node disconnects, or this node restarts              none
 * a node announces a lower level (it is outdated)        becomes inactive
 * </pre>
 *
 * <p>Only the announcement of a connected node can activate a level, because a disconnected node
 * may have been downgraded. An outdated node stays outdated until it announces otherwise or is no
 * longer a member.
 *
 * <p>A silent node counts as old. Whatever the previous release can do stays in that release's
 * format and never waits for the gate, so that a downgrade is possible while the gate is closed.
 */
public final class FeatureGate {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureGate.class);
  private static final int BASE = FeatureLevel.V0_1.number();
  private static final int CURRENT = FeatureLevel.CURRENT.number();

  /** How long after the start a node may stay unconnected without causing a warning. */
  static final Duration CONNECT_GRACE = Duration.ofSeconds(15);

  private final Supplier<SortedSet<String>> otherNodes;
  private final Consumer<State> onChange;
  private final LongSupplier clock;
  private final long startedAtNanos;
  private final Set<String> connected = new HashSet<>();
  private final Map<String, Integer> outdatedLevels;
  private State state;

  /**
   * What a node remembers across restarts.
   *
   * @param outdatedLevels the latest announcement of each node that was below this version's level
   */
  record State(int activeLevel, Map<String, Integer> outdatedLevels) {
    static final State INITIAL = new State(BASE, Map.of());
  }

  /**
   * Creates the gate of a starting node.
   *
   * @param otherNodes supplies the names of all other members, whether they vote or not
   * @param onChange stores the state without blocking
   * @param clock the monotonic clock, in nanoseconds
   */
  FeatureGate(
      State restored,
      Supplier<SortedSet<String>> otherNodes,
      Consumer<State> onChange,
      LongSupplier clock) {
    this.state = restored;
    this.outdatedLevels = new HashMap<>(restored.outdatedLevels());
    this.otherNodes = otherNodes;
    this.onChange = onChange;
    this.clock = clock;
    this.startedAtNanos = clock.getAsLong();
  }

  /**
   * Records what a connected node has announced.
   *
   * @param supportedLevel the highest level of that node's version
   * @param activeLevel the level that is active at that node
   */
  public synchronized void onAnnounced(String node, int supportedLevel, int activeLevel) {
    connected.add(node);
    if (supportedLevel < CURRENT) {
      outdatedLevels.put(node, Math.max(BASE, supportedLevel));
    } else {
      outdatedLevels.remove(node);
    }
    update(activeLevel);
  }

  public synchronized void onDisconnected(String node) {
    connected.remove(node);
  }

  /** Returns the number of the active level, after applying any change of the membership. */
  public synchronized int activeLevel() {
    update(BASE);
    return state.activeLevel();
  }

  /** Returns why the features of a level must not be used now; empty if they may be used. */
  public Optional<String> findBlocker(FeatureLevel level) {
    if (level.number() == BASE) {
      return Optional.empty();
    }
    FeatureGateStatus status = status();
    return status.getActiveLevel() >= level.number()
        ? Optional.empty()
        : Optional.of(describe(status));
  }

  /** Returns the active level, and the nodes that keep this version's level inactive. */
  public synchronized FeatureGateStatus status() {
    FeatureGateStatus.Builder status =
        FeatureGateStatus.newBuilder().setActiveLevel(activeLevel()).setSupportedLevel(CURRENT);
    if (status.getActiveLevel() < CURRENT) {
      for (String node : otherNodes.get()) {
        if (!connected.contains(node)) {
          status.addUnreachableNodes(node);
        } else if (outdatedLevels.containsKey(node)) {
          status.addOutdatedNodes(node);
        }
      }
    }
    return status.build();
  }

  /** Returns a warning that names the nodes that keep this version's level inactive, if any. */
  public List<NodeWarning> warnings() {
    FeatureGateStatus status = status();
    boolean connecting = clock.getAsLong() - startedAtNanos < CONNECT_GRACE.toNanos();
    return status.getOutdatedNodesCount() > 0
            || (status.getUnreachableNodesCount() > 0 && !connecting)
        ? List.of(new NodeWarning(FaultCode.NODE_OUTDATED, describe(status)))
        : List.of();
  }

  private synchronized String describe(FeatureGateStatus status) {
    Map<String, String> reasons = new TreeMap<>();
    for (String node : status.getOutdatedNodesList()) {
      int level = outdatedLevels.getOrDefault(node, CURRENT);
      reasons.put(node, FeatureLevel.findIncompatibility(level).orElse("runs an older version"));
    }
    status.getUnreachableNodesList().forEach(node -> reasons.put(node, "is unreachable"));
    return "features that need MPP %s on every node are not active yet: %s"
        .formatted(
            FeatureLevel.CURRENT.release(),
            reasons.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", ")));
  }

  /**
   * Applies the table in the class comment.
   *
   * @param reportedLevel the level that another node has just reported as active
   */
  private void update(int reportedLevel) {
    Set<String> nodes = otherNodes.get();
    Map<String, Integer> outdatedMembers = new HashMap<>(outdatedLevels);
    outdatedMembers.keySet().retainAll(nodes);
    int ceiling = outdatedMembers.values().stream().reduce(CURRENT, Math::min);
    int level =
        connected.containsAll(nodes)
            ? ceiling
            : Math.min(ceiling, Math.max(state.activeLevel(), reportedLevel));
    State next = new State(level, Map.copyOf(outdatedMembers));
    if (level != state.activeLevel()) {
      LOG.info("the active feature level changed from {} to {}", state.activeLevel(), level);
    }
    if (!next.equals(state)) {
      state = next;
      onChange.accept(next);
    }
  }
}
