package dev.mpp.node.store;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import java.util.List;

/**
 * A lease that a process passes to its successor in a planned restart (R13).
 *
 * @param graceNanos the restart grace period
 * @param activeServers the local servers that were ACTIVE when the process exited
 */
public record InheritedLeaseRecord(
    ServiceName service, long epoch, long graceNanos, List<ServerAddress> activeServers) {
  public InheritedLeaseRecord {
    activeServers = List.copyOf(activeServers);
  }
}
