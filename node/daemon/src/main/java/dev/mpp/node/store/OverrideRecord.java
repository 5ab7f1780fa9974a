package dev.mpp.node.store;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;

/**
 * An operator's override of a server, persisted across restarts.
 *
 * @param override its settings are {@link ServerOverride#NONE} if this version cannot interpret the
 *     stored settings
 */
public record OverrideRecord(ServiceName service, ServerAddress server, OverrideView override) {
  static final String KEY_PREFIX = "override\t";

  /** Returns the storage key of a server's override. */
  static String key(ServiceName service, ServerAddress server) {
    return KEY_PREFIX + service + "\t" + server;
  }
}
