package dev.mpp.node.store;

import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import java.util.Optional;

/**
 * An operator's override of a server, persisted across restarts.
 *
 * @param overrideText the text form of a {@code ServerOverride}, such as {@code state=STANDBY
 *     weight=0}
 * @param untilWallMillis Unix time of expiry; 0 if the override lasts until it is cleared
 * @param holdPurpose present if one of MPP's commands holds the server in a failed state
 */
public record OverrideRecord(
    ServiceName service,
    ServerAddress server,
    String overrideText,
    long untilWallMillis,
    String requestedBy,
    String reason,
    Optional<HoldPurpose> holdPurpose) {

  static final String KEY_PREFIX = "override\t";

  /** Returns the storage key of a server's override. */
  static String key(ServiceName service, ServerAddress server) {
    return KEY_PREFIX + service + "\t" + server;
  }

  /** Returns the tab-separated value to store under the key. */
  String serialize() {
    return untilWallMillis
        + "\t"
        + overrideText
        + "\t"
        + requestedBy.replace('\t', ' ')
        + "\t"
        + holdPurpose.map(HoldPurpose::storedName).orElse("")
        + "\t"
        + reason;
  }

  /** Decodes an override from its tab-separated storage key and value. */
  static OverrideRecord parse(String key, String text) {
    String[] keyParts = key.split("\t", -1);
    String[] fields = text.split("\t", 5);
    return new OverrideRecord(
        new ServiceName(keyParts[1]),
        ServerAddress.parse(keyParts[2]),
        fields[1],
        Long.parseLong(fields[0]),
        fields[2],
        fields[4],
        HoldPurpose.ofStoredName(fields[3]));
  }
}
