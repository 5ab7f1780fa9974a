package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Facts about a local server that polls no longer reveal. The site stores them on disk so that they
 * survive a restart of MPP.
 *
 * @param risks the consistency risks and the cause of each
 * @param harmlessGtids transactions that the server wrote while read-only and that change no rows;
 *     empty if none
 * @param unnotifiedServers see {@link ReplicationIntegrity}
 * @param lastActivePosition what the server had executed while ACTIVE; kept until another server
 *     becomes ACTIVE
 * @param positionDurable whether that position was certainly on the server's disk, so that no crash
 *     can lose part of it
 * @param positionWallMillis when the position was read, by the site's wall clock; for display only
 * @param fencePending whether the fence and the operator's hooks are still outstanding for an
 *     unreachable server that may have been writable and whose dead-man timeout has passed
 * @param splitBrain the period of a split brain whose commits on this server are not reconciled yet
 * @param losses the server's part of the site's evidence; see {@link LossEvidence#storedWith}
 */
@Buildable
public record PersistentServerState(
    Map<ConsistencyRisk, String> risks,
    String harmlessGtids,
    List<ServerAddress> unnotifiedServers,
    Optional<GtidSet> lastActivePosition,
    boolean positionDurable,
    long positionWallMillis,
    boolean fencePending,
    Optional<String> splitBrain,
    LossEvidence losses)
    implements PersistentServerStateBuilder.With {
  public static final PersistentServerState EMPTY =
      new PersistentServerState(
          Map.of(),
          "",
          List.of(),
          Optional.empty(),
          false,
          0,
          false,
          Optional.empty(),
          LossEvidence.NONE);

  public PersistentServerState {
    risks = Collections.unmodifiableMap(new TreeMap<>(risks));
    unnotifiedServers = List.copyOf(unnotifiedServers);
  }

  /** Returns whether the state records reused GTIDs, for this server or for remote servers. */
  public boolean recordsGtidReuse() {
    return risks.containsKey(ConsistencyRisk.GTID_REUSE) || !unnotifiedServers.isEmpty();
  }

  /**
   * Returns a copy with the consistency risks and harmless GTIDs replaced.
   *
   * @param newRisks the detail text for each risk
   */
  public PersistentServerState withRisks(
      Map<ConsistencyRisk, String> newRisks, String newHarmlessGtids) {
    return with().risks(newRisks).harmlessGtids(newHarmlessGtids).build();
  }

  /**
   * Returns a copy with the GTID position last seen while the server was ACTIVE.
   *
   * @param durable whether the server's settings made those transactions crash-safe
   * @param atWallMillis when the position was recorded, in milliseconds since the Unix epoch
   */
  public PersistentServerState withLastActivePosition(
      Optional<GtidSet> executed, boolean durable, long atWallMillis) {
    return with()
        .lastActivePosition(executed)
        .positionDurable(durable)
        .positionWallMillis(atWallMillis)
        .build();
  }
}
