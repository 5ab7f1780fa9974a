package dev.mpp.node.operator;

import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.node.store.InheritedLeaseRecord;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreRecordCodec;
import dev.mpp.node.wiring.ServiceWiring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the leases that a restarting process passes to its successor. They can be consumed only
 * once.
 */
public final class InheritedLeaseStorage {
  private static final Logger LOG = LoggerFactory.getLogger(InheritedLeaseStorage.class);
  private static final String KEY = "restart";

  private InheritedLeaseStorage() {}

  /**
   * Returns the leases that the previous process left. A damaged record is logged and yields none,
   * so that the node starts as after an unplanned exit.
   */
  public static List<InheritedLeaseRecord> read(NodeStore store) throws StoreException {
    return store.get(KEY, InheritedLeaseStorage::decodeOrDiscard).orElse(List.of());
  }

  private static List<InheritedLeaseRecord> decodeOrDiscard(byte[] bytes) {
    try {
      return StoreRecordCodec.decodeInheritedLeases(bytes);
    } catch (IllegalArgumentException e) {
      LOG.error(
          "the record of the planned restart cannot be read ({}), so this node resumes no lease",
          e.getMessage());
      return List.of();
    }
  }

  /**
   * Stores the leases kept across the restart, including inherited ones that are still waiting to
   * be resumed.
   *
   * @param inherited what {@link #read} returned at startup
   */
  static CompletableFuture<Void> write(
      NodeStore store,
      SiteCommand.ExitProcess end,
      List<InheritedLeaseRecord> inherited,
      Duration grace,
      Function<ServiceName, List<ServerAddress>> activeServers) {
    List<InheritedLeaseRecord> leases = new ArrayList<>();
    for (var held : end.keptLeases()) {
      leases.add(
          new InheritedLeaseRecord(
              held.service(), held.epoch(), grace.toNanos(), activeServers.apply(held.service())));
    }
    inherited.stream()
        .filter(lease -> end.unresumedServices().contains(lease.service()))
        .forEach(leases::add);
    return store.put(KEY, StoreRecordCodec.encodeInheritedLeases(leases));
  }

  /**
   * Returns the inherited leases and durably deletes them. A service whose ACTIVE servers are no
   * longer configured is omitted and starts as after an unplanned exit.
   */
  public static Map<ServiceName, InheritedLease> readAndClear(
      NodeStore store, List<SiteSettings.Service> services) throws StoreException {
    List<InheritedLeaseRecord> leases =
        store.get(KEY, InheritedLeaseStorage::decodeOrDiscard).orElse(null);
    if (leases == null) {
      return Map.of();
    }
    var _ = store.delete(KEY);
    store.flush();
    List<ServerRecord> records = store.readServers();
    Map<ServiceName, InheritedLease> inherited = new HashMap<>();
    for (InheritedLeaseRecord lease : leases) {
      Set<ServerAddress> activeServers = Set.copyOf(lease.activeServers());
      for (SiteSettings.Service service : services) {
        boolean serversConfigured =
            !activeServers.isEmpty() && service.pool().addresses().containsAll(activeServers);
        if (serversConfigured && service.name().equals(lease.service())) {
          inherited.put(
              service.name(),
              InheritedLease.of(
                  lease.epoch(),
                  lease.graceNanos(),
                  service.pool(),
                  restoreServers(service, activeServers, records)));
        }
      }
    }
    return inherited;
  }

  private static List<PoolState.Server> restoreServers(
      SiteSettings.Service service, Set<ServerAddress> activeServers, List<ServerRecord> records) {
    return PoolState.initial(service.pool()).servers().stream()
        .map(server -> ServiceWiring.restoreServer(server, service.name(), records))
        .map(
            server ->
                server.state() == ServerState.ACTIVE
                    ? withState(server, ServerState.UNKNOWN)
                    : server)
        .map(
            server ->
                activeServers.contains(server.address())
                    ? withState(server, ServerState.ACTIVE)
                    : server)
        .toList();
  }

  private static PoolState.Server withState(PoolState.Server server, ServerState state) {
    return PoolState.Server.of(
        server.address(),
        server.type(),
        Math.max(0, server.consecutiveFailures()),
        HealthLevel.OK,
        HealthLevel.OK,
        state,
        server.statusMessage());
  }
}
