package dev.mpp.core.model;

/**
 * A server's counters of the commits that have waited for a semi-sync ACK. The counters restart
 * with the server and with {@code FLUSH STATUS}. No role decision uses them.
 *
 * @param commits {@code Rpl_semi_sync_source_tx_waits}
 * @param totalMicros {@code Rpl_semi_sync_source_tx_wait_time}
 */
public record AckWaits(long commits, long totalMicros) {
  public static final AckWaits NONE = new AckWaits(0, 0);
}
