package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;

/**
 * The semi-sync status of a server.
 *
 * @param sourceEnabled whether the server waits for ACKs
 * @param clients the number of connected semi-sync replicas
 * @param waitingSessions the number of commits currently waiting for an ACK
 * @param operational whether the server reports that it has not fallen back to asynchronous
 *     replication
 * @param replicaEnabled whether the server sends ACKs on every new connection to a source
 * @param asyncFallbacks how often since its start the server stopped waiting by itself and
 *     completed commits without an ACK
 * @param unsafeSettings settings, as {@code name=value}, under which a waiting server would stop
 *     waiting by itself or complete commits too early; empty if none
 * @param acknowledging whether {@code replicaEnabled} is true now or was when the current
 *     connection was made
 * @param releasedCommits commits that completed without an ACK ({@code
 *     Rpl_semi_sync_source_no_tx}); read only while {@code sourceEnabled}, and on a read-only
 *     MariaDB server that does not replicate
 * @param ackWaits how long commits have waited for ACKs; read only while {@code sourceEnabled}
 */
@Buildable
public record SemiSyncStatus(
    boolean sourceEnabled,
    int clients,
    int waitingSessions,
    boolean operational,
    boolean replicaEnabled,
    @Initializer(source = Buildable.class, value = "ZERO") int asyncFallbacks,
    @Initializer(source = Buildable.class, value = "EMPTY") String unsafeSettings,
    boolean acknowledging,
    @Initializer(source = Buildable.class, value = "ZERO_LONG") long releasedCommits,
    @Initializer(source = AckWaits.class, value = "NONE") AckWaits ackWaits)
    implements SemiSyncStatusBuilder.With {
  public static final SemiSyncStatus OFF =
      SemiSyncStatusBuilder.builder()
          .sourceEnabled(false)
          .clients(0)
          .waitingSessions(0)
          .operational(false)
          .replicaEnabled(false)
          .acknowledging(false)
          .build();

  /**
   * Returns whether commits reliably wait for an ACK from a single replica. With a second semi-sync
   * client, an ACK may come from a replica that is never promoted.
   */
  public boolean isInForce() {
    return sourceEnabled && operational && unsafeSettings.isEmpty() && clients <= 1;
  }
}
