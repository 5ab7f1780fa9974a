package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.store.JournalEvent;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.OverrideRecord;
import dev.mpp.node.store.StoreException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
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
            .map(override -> store.save(toRecord(command, override)))
            .orElseGet(() -> store.deleteOverride(command.service(), command.server()));
  }

  private static OverrideRecord toRecord(
      SiteCommand.PersistOverride command, OverrideView override) {
    String parts = override.settings().toString();
    return new OverrideRecord(
        command.service(),
        command.server(),
        parts,
        override.untilWallMillis(),
        override.requestedBy(),
        override.reason(),
        override.holdPurpose());
  }

  /** Never blocks. */
  void saveServerState(SiteCommand.PersistServerState command) {
    var unused =
        store.put(serverStateKey(command.service(), command.server()), command.state().serialize());
  }

  /** Never blocks. */
  void saveClusterHistory(SiteCommand.PersistClusterHistory command) {
    var _ = store.put(clusterHistoryKey(command.service()), command.history().serialize());
  }

  /** Posts the stored state to the event loop. Call before the first poll. */
  public void restore(MppConfig config, Consumer<SiteEvent> loop) throws StoreException {
    restore(config, anyServer -> true, loop);
  }

  /** Posts the stored state of the servers that a reload adds. */
  public void restore(MppConfig next, Set<ServerAddress> added, Consumer<SiteEvent> loop) {
    try {
      restore(next, added::contains, loop);
    } catch (StoreException e) {
      LOG.error("cannot read the stored state of {}: {}", added, e.getMessage());
    }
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
            .get(clusterHistoryKey(service.name()))
            .map(
                text ->
                    new SiteEvent.ClusterHistoryRestored(
                        service.name(), ClusterHistory.parse(text)))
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
        String stored = store.get(serverStateKey(service.name(), server)).orElse("");
        if (!stored.isEmpty() && isNew.test(server)) {
          loop.accept(
              new SiteEvent.ServerStateRestored(
                  service.name(), server, PersistentServerState.parse(stored)));
        }
      }
    }
  }

  /**
   * Returns the event that restores an override. An expired or invalid override is deleted and
   * journaled. One for an unconfigured server is kept until {@code mpp service forget}.
   */
  private Optional<SiteEvent> restoreOrDropOverride(MppConfig config, OverrideRecord override) {
    long wallMillis = time.wallMillis();
    if (!isServerConfigured(config, override)) {
      LOG.warn(
          "{} has a stored override ({}) but is not configured; delete the override"
              + " with mpp service forget",
          override.server(),
          override.overrideText());
    } else if (override.untilWallMillis() != 0 && override.untilWallMillis() <= wallMillis) {
      dropOverride(override, "the override expired while the node was down", wallMillis);
    } else {
      try {
        return Optional.of(toRestoredEvent(override, wallMillis));
      } catch (IllegalArgumentException e) {
        dropOverride(override, "the stored override is invalid: " + e.getMessage(), wallMillis);
      }
    }
    return Optional.empty();
  }

  private static SiteEvent toRestoredEvent(OverrideRecord override, long wallMillis) {
    ServerOverride parsed = ServerOverride.NONE;
    for (String part : override.overrideText().split(" ")) {
      int equals = part.indexOf('=');
      String name = part.substring(0, Math.max(0, equals));
      parsed = parsed.mergedWith(ServerOverride.parse(name, part.substring(equals + 1)));
    }
    long remainingMillis =
        override.untilWallMillis() == 0
            ? 0
            : Math.min(override.untilWallMillis() - wallMillis, MAX_OVERRIDE_MILLIS);
    OverrideView view =
        new OverrideView(
            parsed,
            override.untilWallMillis(),
            override.requestedBy(),
            override.reason(),
            override.holdPurpose());
    return new SiteEvent.OverrideRestored(
        override.service(),
        override.server(),
        view,
        TimeUnit.MILLISECONDS.toNanos(remainingMillis));
  }

  /** Deletes a stored override, and logs and journals the reason. */
  private void dropOverride(OverrideRecord override, String reason, long wallMillis) {
    LOG.warn("override of {} dropped ({}): {}", override.server(), override.overrideText(), reason);
    var _ = store.deleteOverride(override.service(), override.server());
    String service = override.service().name();
    String server = override.server().toString();
    String text = reason + "; set by " + override.requestedBy() + ": " + override.reason();
    var _ =
        store.append(
            new JournalEvent(
                wallMillis,
                service,
                JournalKind.OVERRIDE.storedName(),
                server,
                override.overrideText(),
                "",
                0,
                text,
                ""));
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
