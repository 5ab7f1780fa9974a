package dev.mpp.node.operator;

import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wiring.ServiceWiring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Stores the leases that a restarting process passes to its successor. One store value has a line
 * per service with the epoch, the grace period in nanoseconds and the ACTIVE servers. The value can
 * be consumed only once.
 */
public final class InheritedLeaseStorage {
  private static final String KEY = "restart";

  private InheritedLeaseStorage() {}

  /** Returns the raw value written by the previous process, or an empty string. */
  public static String read(NodeStore store) throws StoreException {
    return store.get(KEY).orElse("");
  }

  /**
   * Stores the leases kept across the restart, including inherited ones that are still waiting to
   * be resumed.
   *
   * @param previousValue what {@link #read} returned at startup
   */
  static CompletableFuture<Void> write(
      NodeStore store,
      SiteCommand.ExitProcess end,
      String previousValue,
      Duration grace,
      Function<ServiceName, List<ServerAddress>> activeServers) {
    List<String> lines = new ArrayList<>();
    for (var held : end.keptLeases()) {
      var servers =
          activeServers.apply(held.service()).stream().map(ServerAddress::toString).toList();
      lines.add(
          "%s %d %d %s"
              .formatted(held.service(), held.epoch(), grace.toNanos(), String.join(" ", servers)));
    }
    previousValue
        .lines()
        .filter(
            line ->
                end.unresumedServices().stream()
                    .anyMatch(service -> line.startsWith(service.name() + " ")))
        .forEach(lines::add);
    return store.put(KEY, String.join("\n", lines));
  }

  /**
   * Returns the inherited leases and durably deletes them. A service whose ACTIVE servers are no
   * longer configured is omitted and starts as after an unplanned exit.
   */
  public static Map<ServiceName, InheritedLease> readAndClear(
      NodeStore store, List<SiteSettings.Service> services) throws StoreException {
    String text = read(store);
    if (text.isEmpty()) {
      return Map.of();
    }
    var unused = store.put(KEY, "");
    store.flush();
    List<ServerRecord> records = store.readServers();
    Map<ServiceName, InheritedLease> inherited = new HashMap<>();
    for (String line : text.split("\n", -1)) {
      String[] fields = line.split(" ", -1);
      Set<ServerAddress> activeServers =
          List.of(fields).subList(3, fields.length).stream()
              .filter(field -> !field.isEmpty())
              .map(ServerAddress::parse)
              .collect(Collectors.toSet());
      for (SiteSettings.Service service : services) {
        boolean serversConfigured =
            !activeServers.isEmpty() && service.pool().addresses().containsAll(activeServers);
        if (serversConfigured && service.name().name().equals(fields[0])) {
          long epoch = Long.parseLong(fields[1]);
          long graceNanos = Long.parseLong(fields[2]);
          inherited.put(
              service.name(),
              InheritedLease.of(
                  epoch,
                  graceNanos,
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
