package dev.mpp.node.store;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;

/**
 * The last known state of a server, persisted across restarts for display and counters. It never
 * makes a server ACTIVE, because a restarted process holds no lease.
 *
 * @param lastWallMillis Unix time of the last poll, for display only
 */
public record ServerRecord(
    ServiceName service,
    String pool,
    ServerAddress address,
    int consecutiveFailures,
    HealthLevel status,
    HealthLevel floor,
    ServerState state,
    String message,
    long lastWallMillis) {

  static final String KEY_PREFIX = "pool-server\t";

  /** Returns the storage key of a server's state. */
  static String key(ServiceName service, String pool, ServerAddress address) {
    return KEY_PREFIX + service + "\t" + pool + "\t" + address;
  }
}
