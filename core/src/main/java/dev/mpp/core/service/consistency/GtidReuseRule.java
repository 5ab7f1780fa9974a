package dev.mpp.core.service.consistency;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.ServerAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which replicas may have other transactions under the GTIDs that the last writer has used
 * since its restart (R11).
 *
 * <pre>
 * replica                                                       affected
 * ------------------------------------------------------------  --------
 * its position after the writer stopped is unknown              yes
 * that position includes a GTID that the writer has used since  yes
 * it can receive transactions from an affected replica          yes
 * otherwise                                                     no
 * </pre>
 */
final class GtidReuseRule {
  /**
   * A server other than the last writer.
   *
   * @param position what it had received when it could receive nothing more from the writer's
   *     former process; empty if unknown
   * @param possibleRelays the other replicas from which it replicates or may replicate later
   */
  record Replica(
      ServerAddress address, Optional<GtidSet> position, Set<ServerAddress> possibleRelays) {}

  private GtidReuseRule() {}

  static Set<ServerAddress> findAffected(List<Range> writes, List<Replica> replicas) {
    Set<ServerAddress> affected = new HashSet<>();
    boolean changed = !writes.isEmpty();
    while (changed) {
      changed = false;
      for (Replica replica : replicas) {
        if (!isBelow(replica, writes)
            || replica.possibleRelays().stream().anyMatch(affected::contains)) {
          changed |= affected.add(replica.address());
        }
      }
    }
    return affected;
  }

  private static boolean isBelow(Replica replica, List<Range> writes) {
    return replica
        .position()
        .filter(position -> writes.stream().noneMatch(range -> range.isReachedBy(position)))
        .isPresent();
  }
}
