package dev.mpp.view.status.history;

import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.OptionalLong;

/**
 * Follows whether this node sees changes as they happen, and how long it waits for its peers'
 * {@link ChangeHistory} after a start or a partition. Not thread-safe.
 */
final class CatchUpWindow {
  /** Peers send their history within this time of a change or a new connection. */
  static final long DELIVERY_NANOS = 2_000_000_000L;

  private static final long MAX_WAIT_NANOS = 10_000_000_000L;

  enum Phase {
    /** The local lease store may be outdated. */
    BEHIND,
    /** The local lease store is current again, and the peers' histories may still be arriving. */
    WAITING,
    CURRENT
  }

  private Phase phase = Phase.BEHIND;
  private long waitingSinceNanos;
  private OptionalLong connectedAtNanos = OptionalLong.empty();

  /** Returns whether the snapshot's lease store has been loaded and is not known to be outdated. */
  static boolean isReadable(NodeSnapshot snapshot, long nowNanos) {
    return snapshot.hasQuorum(nowNanos) && snapshot.leaseStoreFreshAtNanos() != Long.MIN_VALUE;
  }

  /** Returns the phase at the given time. {@link Phase#WAITING} always precedes CURRENT. */
  Phase update(NodeSnapshot snapshot, long nowNanos) {
    if (snapshot.peers().stream().noneMatch(peer -> peer.isFresh(nowNanos))) {
      connectedAtNanos = OptionalLong.empty();
    } else if (connectedAtNanos.isEmpty()) {
      connectedAtNanos = OptionalLong.of(nowNanos);
    }
    boolean connected =
        connectedAtNanos.isPresent() && nowNanos - connectedAtNanos.getAsLong() >= DELIVERY_NANOS;
    // The two stores of a pair merge only after the nodes have connected.
    boolean pair =
        snapshot.leaseStoreHealth().participation() == LeaseStoreHealth.Participation.PAIR;
    if (!isReadable(snapshot, nowNanos) || (pair && !connected)) {
      phase = Phase.BEHIND;
    } else if (phase == Phase.BEHIND) {
      phase = Phase.WAITING;
      waitingSinceNanos = nowNanos;
    } else if (nowNanos - waitingSinceNanos >= (connected ? DELIVERY_NANOS : MAX_WAIT_NANOS)) {
      phase = Phase.CURRENT;
    }
    return phase;
  }
}
