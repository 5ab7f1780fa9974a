package dev.mpp.view.routing;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists one service's servers for a router's read port: the standbys that pass {@code /check/ro},
 * or else the ACTIVE server. A listed server without a verdict stays at the end of the list, so
 * that a failure of MPP alone ends no reads. Not thread-safe.
 */
final class ReaderSelector {
  private final LoadBalancerCheck check;
  private List<ServerAddress> readers = List.of();
  private @Nullable NodeSnapshot evaluated;

  ReaderSelector(LoadBalancerCheck check) {
    this.check = check;
  }

  /** Returns the readers, best first. Equally good servers are in configuration order. */
  @SuppressWarnings("ReferenceEquality") // Every watcher asks about the same snapshot.
  List<ServerAddress> select(NodeSnapshot snapshot, NodeSnapshot.Service service) {
    if (snapshot == evaluated) {
      return readers;
    }
    evaluated = snapshot;
    var verdicts = ReaderVerdicts.evaluate(check, snapshot, service, snapshot.takenAtNanos());
    List<ServerAddress> next = new ArrayList<>(verdicts.fit());
    service.addresses().stream()
        .flatMap(address -> snapshot.lastKnownServers(address.site(), service.name()))
        .filter(server -> server.state() == ServerState.ACTIVE)
        .forEach(server -> next.remove(server.address()));
    if (next.isEmpty()) {
      next.addAll(verdicts.fit());
    }
    readers.stream()
        .filter(server -> verdicts.answers().get(server) == Answer.UNKNOWN)
        .forEach(next::add);
    readers = List.copyOf(next);
    return readers;
  }
}
