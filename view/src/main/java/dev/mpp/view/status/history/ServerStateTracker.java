package dev.mpp.view.status.history;

import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.ServerKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Measures how long each server has been in its current state. Not thread-safe. */
final class ServerStateTracker {
  /** A server's current state and the time at which the server entered it. */
  private record StatePeriod(ServerState state, long startedAtNanos, boolean startObserved) {}

  private Map<ServerKey, StatePeriod> states = new HashMap<>();
  private List<SiteId> reachableSites = List.of();

  void update(NodeSnapshot snapshot, long nowNanos) {
    Map<ServerKey, StatePeriod> next = new HashMap<>();
    for (var server : NodeSnapshot.serversOf(snapshot.lastKnownViews()).entrySet()) {
      ServerState state = server.getValue().state();
      StatePeriod before = states.get(server.getKey());
      boolean same = before != null && before.state() == state;
      boolean startSeen =
          before != null
              && before.state() != ServerState.UNKNOWN
              && reachableSites.contains(server.getKey().site());
      next.put(server.getKey(), same ? before : new StatePeriod(state, nowNanos, startSeen));
    }
    states = next;
    reachableSites = snapshot.freshViews(nowNanos).stream().map(SiteView::site).toList();
  }

  /**
   * Returns how long a server has been in its current state, or empty if the transition was not
   * observed.
   */
  OptionalLong durationMillis(ServerKey server, long nowNanos) {
    StatePeriod period = states.get(server);
    return period != null && period.startObserved()
        ? OptionalLong.of((nowNanos - period.startedAtNanos()) / 1_000_000)
        : OptionalLong.empty();
  }
}
