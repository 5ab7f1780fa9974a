package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;

/**
 * The network of one of a site's two instances (R32): its membership of the LAN group, and the
 * partitions that affect only its host. Simulation thread only.
 */
final class SimInstance {
  private static final long MS = SimWorld.MS;

  /** The group excludes a member that is silent for this long. */
  private static final long GROUP_TIMEOUT_NANOS = 2_000 * MS;

  /** The traffic that a partition blocks in both directions. */
  enum Cut {
    /** Only the heartbeats of the LAN group. */
    GROUP,
    /** All traffic with the other instance, including the Raft log. */
    LAN,
    /** All traffic with other sites. */
    WAN,
    /** The connections to the site's own servers. */
    SERVERS
  }

  private final SimWorld world;
  private final SimRandom random;
  private final SimSite node;
  private final boolean first;

  /** Each overlapping partition adds its own elements. */
  private final List<Cut> cuts = new ArrayList<>();

  int partitionChangeCount;

  private boolean linkUp;
  private long lastHeardAtNanos;

  /** When the last heartbeat sent arrives. The group delivers heartbeats in order. */
  private long lastArrivalNanos;

  /** The last time at which this instance was passive or partitioned. */
  private long disturbedAtNanos;

  /** The additional delay of the heartbeats that this instance sends. */
  long heartbeatDelayNanos;

  /**
   * Creates the network of a node.
   *
   * @param first whether the node is the instance that votes
   */
  SimInstance(SimWorld world, SimSite node, boolean first) {
    this.world = world;
    this.random = world.randomStream("instance group");
    this.node = node;
    this.first = first;
  }

  SiteSettings.InstancePair settings() {
    return new SiteSettings.InstancePair(first ? "a" : "b", first ? "b" : "a", first);
  }

  /** Returns the site's other instance. */
  SimSite other() {
    return world.nodesAt(node).get(first ? 1 : 0);
  }

  // Partitions

  boolean isCut(Cut cut) {
    return cuts.contains(cut);
  }

  boolean isPartitioned() {
    return !cuts.isEmpty();
  }

  /** Starts or ends one partition. */
  void setPartitioned(List<Cut> partition, boolean on) {
    partitionChangeCount++;
    if (on) {
      cuts.addAll(partition);
    } else {
      partition.forEach(cuts::remove);
    }
    disturbedAtNanos = world.time.now();
    if (on && partition.contains(Cut.SERVERS)) {
      world.serversAt(node).forEach(s -> node.executor.lock(s.address).onFirewallReject());
    }
    world.leaseStore.onTopologyChanged();
  }

  /** Records that the instance is passive now. */
  void recordPassive() {
    disturbedAtNanos = world.time.now();
  }

  /** Returns whether the instance has been acting without a partition for the duration. */
  boolean hasActedUndisturbedFor(long durationNanos) {
    return !isPartitioned() && world.time.now() - disturbedAtNanos >= durationNanos;
  }

  // The LAN group

  boolean isLinkUp() {
    return linkUp;
  }

  void onProcessStarted() {
    linkUp = false;
  }

  /** Closes the group's connection, which the other instance notices before its timeout. */
  void onProcessExited() {
    SimInstance receiver = other().requireInstance();
    sendToOther(() -> receiver.setLinkUp(false));
  }

  /** Sends a heartbeat, and excludes the other instance from the group if it is silent. */
  void sendHeartbeat(InstanceHeartbeat heartbeat) {
    SimInstance receiver = other().requireInstance();
    sendToOther(() -> receiver.receive(heartbeat));
    if (linkUp && world.time.now() - lastHeardAtNanos > GROUP_TIMEOUT_NANOS) {
      node.after(0, () -> setLinkUp(false));
    }
  }

  private void sendToOther(Runnable delivery) {
    SimSite other = other();
    if (other.running
        && world.canConnect(node, other)
        && !isCut(Cut.GROUP)
        && !other.isCut(Cut.GROUP)) {
      long delayNanos = random.nanosBetweenMillis(0, 3) + heartbeatDelayNanos;
      lastArrivalNanos = Math.max(lastArrivalNanos, world.time.now() + delayNanos);
      other.at(lastArrivalNanos, delivery);
    }
  }

  private void receive(InstanceHeartbeat heartbeat) {
    lastHeardAtNanos = world.time.now();
    setLinkUp(true);
    node.pauseChecker.inheritPins(other().pauseChecker);
    node.dispatch(new SiteEvent.InstanceHeartbeatReceived(heartbeat));
  }

  private void setLinkUp(boolean up) {
    if (up != linkUp) {
      linkUp = up;
      node.dispatch(new SiteEvent.InstanceLinkChanged(up));
    }
  }
}
