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

  /** Returns the tab-separated value to store under the key. */
  String serialize() {
    String states = String.join("\t", status.name(), floor.name(), state.name());
    return consecutiveFailures + "\t" + states + "\t" + lastWallMillis + "\t" + message;
  }

  /** Decodes a server's state from its tab-separated storage key and value. */
  static ServerRecord parse(String key, String text) {
    String[] keyParts = key.split("\t", -1);
    String[] fields = text.split("\t", 6);
    return new ServerRecord(
        new ServiceName(keyParts[1]),
        keyParts[2],
        ServerAddress.parse(keyParts[3]),
        Integer.parseInt(fields[0]),
        HealthLevel.valueOf(fields[1]),
        HealthLevel.valueOf(fields[2]),
        ServerState.valueOf(fields[3]),
        fields[5],
        Long.parseLong(fields[4]));
  }
}
