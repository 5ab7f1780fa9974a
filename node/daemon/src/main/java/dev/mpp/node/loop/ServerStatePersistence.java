package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.store.JournalEventBuilder;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.OverrideRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wire.PersistentStateCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists per-server state across restarts of this process. Thread-safe. It stores:
 *
 * <ul>
 *   <li>Operator overrides. They expire by the monotonic clock while the process runs, and by the
 *       wall clock across a restart.
 *   <li>Facts that a server no longer reports itself ({@link PersistentServerState}).
 *   <li>The last positions of a Galera cluster's members.
 *   <li>In solo mode, the failover candidates sent to the ACTIVE server. The next process needs
 *       them if the pool in mpp.yml has changed and that server is unreachable, so they are written
 *       before the server is told.
 * </ul>
 */
public record ServerStatePersistence(NodeStore store, SystemTime time) {
  private static final Logger LOG = LoggerFactory.getLogger(ServerStatePersistence.class);

  /**
   * The longest duration that an operator can set. It also caps the effect of a wall clock that was
   * set back.
   */
  private static final long MAX_OVERRIDE_MILLIS = Duration.ofDays(30).toMillis();

  private static final long WRITE_TIMEOUT_SECONDS = 2;

  /** Saves or deletes an override. Never blocks. */
  void saveOverride(SiteCommand.PersistOverride command) {
    var _ =
        command
            .override()
            .map(
                override ->
                    store.save(new OverrideRecord(command.service(), command.server(), override)))
            .orElseGet(() -> store.deleteOverride(command.service(), command.server()));
  }

  /** Never blocks. The future completes when the state is on disk. */
  CompletableFuture<Void> saveServerState(SiteCommand.PersistServerState command) {
    return store.put(
        serverStateKey(command.service(), command.server()),
        PersistentStateCodec.encode(command.state()));
  }

  /** Never blocks. */
  void saveClusterHistory(SiteCommand.PersistClusterHistory command) {
    var _ =
        store.put(
            clusterHistoryKey(command.service()), PersistentStateCodec.encode(command.history()));
  }

  /**
   * Posts the stored state to the event loop. Call before the first poll.
   *
   * @throws StoreException if a record cannot be read; the node must not start without it
   */
  public void restore(MppConfig config, Consumer<SiteEvent> loop) throws StoreException {
    restore(config, anyServer -> true, loop);
  }

  /** Returns the decoders of the records that {@link #restore} reads by key. */
  public static Map<String, Function<byte[], ?>> recordDecoders(MppConfig config) {
    Map<String, Function<byte[], ?>> decoders = new HashMap<>();
    for (ServiceConfig service : config.services()) {
      decoders.put(clusterHistoryKey(service.name()), PersistentStateCodec::decodeClusterHistory);
      for (ServerAddress server : service.serversAt(config.site())) {
        decoders.put(
            serverStateKey(service.name(), server), PersistentStateCodec::decodeServerState);
      }
    }
    return decoders;
  }

  /**
   * Returns the events that restore the stored state of the servers that a reload adds.
   *
   * @throws StoreException if a record cannot be read; the servers must not be added without it
   */
  public List<SiteEvent> readAddedServers(MppConfig next, Set<ServerAddress> added)
      throws StoreException {
    List<SiteEvent> events = new ArrayList<>();
    if (!added.isEmpty()) {
      restore(next, added::contains, events::add);
    }
    return events;
  }

  /**
   * Replays stored overrides and server states as controller events, and deletes overrides that no
   * longer apply.
   *
   * @param isNew selects the servers that the controller does not know yet
   */
  private void restore(MppConfig config, Predicate<ServerAddress> isNew, Consumer<SiteEvent> loop)
      throws StoreException {
    for (OverrideRecord override : store.readOverrides()) {
      restoreOrDropOverride(config, override)
          .filter(e -> isNew.test(override.server()))
          .ifPresent(loop);
    }
    for (ServiceConfig service : config.services()) {
      List<ServerAddress> servers = service.serversAt(config.site());
      // The state of the service itself matters only if the whole service is new.
      if (servers.stream().allMatch(isNew)) {
        store
            .get(clusterHistoryKey(service.name()), PersistentStateCodec::decodeClusterHistory)
            .map(history -> new SiteEvent.ClusterHistoryRestored(service.name(), history))
            .ifPresent(loop);
        for (String line :
            store.get(unmanagedWritesKey(service.name())).orElse("").lines().toList()) {
          List<ServerAddress> addresses =
              Arrays.stream(line.split(" ")).map(ServerAddress::parse).toList();
          List<ServerAddress> replicas = addresses.subList(1, addresses.size());
          loop.accept(
              new SiteEvent.UnattendedWriterRestored(
                  service.name(), addresses.getFirst(), replicas));
        }
      }
      for (ServerAddress server : servers) {
        if (isNew.test(server)) {
          store
              .get(serverStateKey(service.name(), server), PersistentStateCodec::decodeServerState)
              .filter(state -> !state.equals(PersistentServerState.EMPTY))
              .map(state -> new SiteEvent.ServerStateRestored(service.name(), server, state))
              .ifPresent(loop);
        }
      }
    }
  }

  /**
   * Returns the event that restores an override. An expired or invalid override is deleted and
   * journaled. One for an unconfigured server is kept until {@code mpp service forget}.
   */
  private Optional<SiteEvent> restoreOrDropOverride(MppConfig config, OverrideRecord stored) {
    long wallMillis = time.wallMillis();
    OverrideView override = stored.override();
    if (!isServerConfigured(config, stored)) {
      LOG.warn(
          "{} has a stored override ({}) but is not configured; delete the override"
              + " with mpp service forget",
          stored.server(),
          override.settings());
    } else if (override.untilWallMillis() != 0 && override.untilWallMillis() <= wallMillis) {
      dropOverride(stored, "the override expired while the node was down", wallMillis);
    } else if (override.settings().isNone()) {
      dropOverride(
          stored,
          "the stored override is invalid: this version of MPP cannot interpret its settings",
          wallMillis);
    } else {
      return Optional.of(toRestoredEvent(stored, wallMillis));
    }
    return Optional.empty();
  }

  private static SiteEvent toRestoredEvent(OverrideRecord stored, long wallMillis) {
    long untilWallMillis = stored.override().untilWallMillis();
    long remainingMillis =
        untilWallMillis == 0 ? 0 : Math.min(untilWallMillis - wallMillis, MAX_OVERRIDE_MILLIS);
    return new SiteEvent.OverrideRestored(
        stored.service(),
        stored.server(),
        stored.override(),
        TimeUnit.MILLISECONDS.toNanos(remainingMillis));
  }

  /** Deletes a stored override, and logs and journals the reason. */
  private void dropOverride(OverrideRecord stored, String reason, long wallMillis) {
    OverrideView override = stored.override();
    LOG.warn("override of {} dropped ({}): {}", stored.server(), override.settings(), reason);
    var _ = store.deleteOverride(stored.service(), stored.server());
    String text = reason + "; set by " + override.requestedBy() + ": " + override.reason();
    var _ =
        store.append(
            JournalEventBuilder.builder()
                .wallMillis(wallMillis)
                .service(stored.service().name())
                .kind(JournalKind.OVERRIDE.storedName())
                .subject(stored.server().toString())
                .from(override.settings().toString())
                .to("")
                .epoch(0)
                .reason(text)
                .requestedBy("")
                .build());
  }

  /** Returns whether the override's server is in a pool of this site. */
  public static boolean isServerConfigured(MppConfig config, OverrideRecord override) {
    return config.service(override.service()).stream()
        .anyMatch(service -> service.serversAt(config.site()).contains(override.server()));
  }

  /** Durably adds the candidate list to the earlier ones. Call before sending it to the server. */
  void recordUnmanagedWritesIntent(SiteCommand.KeepWritableUnattended command) {
    String text = encode(command);
    try {
      String before = store.get(unmanagedWritesKey(command.service())).orElse("");
      if (!before.lines().toList().contains(text)) {
        writeDurably(command, before.isEmpty() ? text : before + "\n" + text);
      }
    } catch (StoreException e) {
      throw new IllegalStateException(
          "cannot record which servers may stay writable: " + e.getMessage(), e);
    }
  }

  /** Discards the earlier candidate lists once the server has accepted this one. */
  void confirmUnmanagedWrites(SiteCommand.KeepWritableUnattended command) {
    writeDurably(command, encode(command));
  }

  /**
   * Stores the service's list of servers that may stay writable without MPP, and waits until it is
   * on disk. Throws on failure or timeout.
   *
   * @param text the complete encoded list
   */
  private void writeDurably(SiteCommand.KeepWritableUnattended command, String text) {
    // Time out a copy, because other callers share the future and may wait longer.
    store
        .put(unmanagedWritesKey(command.service()), text)
        .copy()
        .orTimeout(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  /** Returns the server's address followed by those of its replicas, separated by spaces. */
  private static String encode(SiteCommand.KeepWritableUnattended command) {
    return command.server()
        + String.join("", command.replicas().stream().map(replica -> " " + replica).toList());
  }

  /** Returns the storage key for the service's servers that may stay writable without MPP. */
  private static String unmanagedWritesKey(ServiceName service) {
    return "unattended-writes " + service;
  }

  private static String serverStateKey(ServiceName service, ServerAddress server) {
    return "server " + service + " " + server;
  }

  private static String clusterHistoryKey(ServiceName service) {
    return "cluster-history " + service;
  }
}
