package dev.mpp.node.api;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.wire.OverrideCodec;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.NodeChange;
import dev.mpp.proto.v1.PeerChange;
import dev.mpp.proto.v1.RoleChange;
import dev.mpp.proto.v1.WatchEvent;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One follower. Snapshots are conflated and entries bounded while the follower is slow; it is told
 * how many entries it lost.
 */
final class WatchStream extends Follower<WatchEvent> {
  private static final int MAX_PENDING = 1_000;

  private final LongSupplier wallMillis;

  // Guarded by pending: filled by any thread.
  private final ArrayDeque<JournalEntry> pending = new ArrayDeque<>();
  private @Nullable NodeSnapshot newest;
  private long lost;

  // Guarded by this: one thread sends at a time.
  private boolean begun;
  private @Nullable NodeSnapshot sent;
  private final ArrayDeque<WatchEvent> outbox = new ArrayDeque<>();
  private long lastSequence = Long.MIN_VALUE;

  WatchStream(StreamObserver<WatchEvent> out, Executor executor, LongSupplier wallMillis) {
    super(out, executor);

    this.wallMillis = wallMillis;
  }

  /**
   * Nothing is sent before this: an entry that comes while the older ones are being read would keep
   * them out.
   *
   * @param entries what the follower missed before it came
   */
  void begin(List<JournalEntry> entries) {
    synchronized (this) {
      entries.forEach(this::enqueue);
      begun = true;
    }
    wake();
  }

  @Override
  public void snapshot(NodeSnapshot snapshot) {
    synchronized (pending) {
      newest = snapshot;
    }
    wake();
  }

  @Override
  public void entry(JournalEntry entry) {
    synchronized (pending) {
      if (pending.size() >= MAX_PENDING) {
        pending.removeFirst();
        lost++;
      }
      pending.addLast(entry);
    }
    wake();
  }

  @Override
  boolean sendNext() {
    if (begun && outbox.isEmpty()) {
      collect();
    }
    WatchEvent event = outbox.pollFirst();
    if (event != null) {
      out.onNext(event);
    }
    return event != null;
  }

  private void collect() {
    NodeSnapshot snapshot;
    List<JournalEntry> entries;
    long gap;
    synchronized (pending) {
      snapshot = newest;
      newest = null;
      entries = new ArrayList<>(pending);
      pending.clear();
      gap = lost;
      lost = 0;
    }
    if (gap > 0) {
      outbox.add(event().setLost(gap).build());
    }
    entries.forEach(this::enqueue);
    if (snapshot != null) {
      changes(sent, snapshot);
      sent = snapshot;
    }
  }

  /** An entry may come through the backlog and live: it is sent once. */
  private void enqueue(JournalEntry entry) {
    if (entry.getSequence() > lastSequence) {
      lastSequence = entry.getSequence();
      outbox.add(
          WatchEvent.newBuilder().setWallMillis(entry.getWallMillis()).setEntry(entry).build());
    }
  }

  private record NodeKey(SiteId site, ServiceName service, String node) {}

  /**
   * Tells what is otherwise when one snapshot replaces another.
   *
   * @param before null for a follower that has seen nothing: it gets the present roles
   */
  private void changes(@Nullable NodeSnapshot before, NodeSnapshot after) {
    for (NodeSnapshot.Service service : after.services()) {
      if (before == null
          || before.services().stream()
              .noneMatch(was -> sameRole(was, before.takenAt(), service, after.takenAt()))) {
        outbox.add(event().setRole(role(service, after.takenAt())).build());
      }
    }
    if (before == null) {
      return;
    }
    for (NodeSnapshot.Peer peer : after.peers()) {
      if (peer.connected() != before.peer(peer.site()).filter(p -> p.connected()).isPresent()) {
        var change =
            PeerChange.newBuilder().setSite(peer.site().name()).setConnected(peer.connected());
        outbox.add(event().setPeer(change).build());
      }
    }
    Map<NodeKey, NodeView> old = nodesOf(before);
    nodesOf(after).forEach((key, node) -> change(key, old.get(key), node));
  }

  private void change(NodeKey key, @Nullable NodeView was, NodeView node) {
    State from = was == null ? State.UNKNOWN : was.state();
    Status level = was == null ? Status.OK : was.status();
    boolean set = !node.override().equals(was == null ? Optional.empty() : was.override());
    if (from != node.state() || level != node.status() || set) {
      NodeChange.Builder change =
          NodeChange.newBuilder()
              .setOverrideChanged(set)
              .setSite(key.site().name())
              .setService(key.service().name())
              .setNode(key.node())
              .setFrom(ViewCodec.encode(from))
              .setTo(ViewCodec.encode(node.state()))
              .setStatus(ViewCodec.encode(node.status()))
              .setMessage(node.message());
      node.override().ifPresent(o -> change.setOverride(OverrideCodec.encode(o)));
      outbox.add(event().setNode(change).build());
    }
  }

  private static boolean sameRole(
      NodeSnapshot.Service before, long then, NodeSnapshot.Service after, long now) {
    return before.name().equals(after.name())
        && before.entry().epoch() == after.entry().epoch()
        && before.entry().holder().equals(after.entry().holder())
        && before.entry().serving() == after.entry().serving()
        && before.entry().paused().equals(after.entry().paused())
        && before.lapsed(then) == after.lapsed(now);
  }

  /** A holder whose lease has lapsed is not ACTIVE: the sentence names it. */
  private static RoleChange role(NodeSnapshot.Service s, long now) {
    boolean lapsed = s.lapsed(now);
    String last = s.entry().holder().map(SiteId::name).orElse("");
    return RoleChange.newBuilder()
        .setService(s.name().name())
        .setEpoch(s.entry().epoch())
        .setHolder(lapsed ? "" : last)
        .setServing(!lapsed && s.entry().serving())
        .setSentence(
            paused(s) + (lapsed ? "The lease of " + last + " has lapsed. " : "") + s.sentence())
        .build();
  }

  private static String paused(NodeSnapshot.Service s) {
    return s.entry()
        .paused()
        .map(p -> "PAUSED by " + p.by() + " (" + p.reason() + "). ")
        .orElse("");
  }

  private static Map<NodeKey, NodeView> nodesOf(NodeSnapshot s) {
    Map<NodeKey, NodeView> nodes = new LinkedHashMap<>();
    for (SiteView view : s.views()) {
      for (SiteView.PoolView pool : view.pools()) {
        for (NodeView node : pool.nodes()) {
          nodes.put(new NodeKey(view.site(), pool.service(), node.address().toString()), node);
        }
      }
    }
    return nodes;
  }

  private WatchEvent.Builder event() {
    return WatchEvent.newBuilder().setWallMillis(wallMillis.getAsLong());
  }
}
