package dev.mpp.core.model;

/**
 * An errant {@code XA COMMIT} or {@code XA ROLLBACK} of a MySQL server. The GTID of the {@code XA
 * PREPARE} identifies the transaction, because XIDs are reused and can contain application data.
 *
 * @param gtid the errant GTID
 * @param prepareGtid the GTID under which the server had last prepared the XID
 * @param isCommit false for a rollback
 * @param isRepaired whether the ACTIVE server has since taken the GTID with the same outcome
 */
public record XaCompletion(
    ServerAddress server, String gtid, String prepareGtid, boolean isCommit, boolean isRepaired) {
  public XaCompletion asRepaired() {
    return new XaCompletion(server, gtid, prepareGtid, isCommit, true);
  }
}
