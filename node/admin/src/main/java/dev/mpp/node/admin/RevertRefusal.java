package dev.mpp.node.admin;

/**
 * Why errant transactions cannot be reverted exactly, so that the server needs a reseed.
 *
 * @param reason a clause that can follow "because"; it never quotes a row value
 */
public record RevertRefusal(Kind kind, String reason) {
  public enum Kind {
    /** The binary log lacks some of the transactions. */
    MISSING_LOG,
    /** The transactions or one of their events exceed a limit of {@code RevertLimits}. */
    TOO_LARGE,
    /** DDL, or a change that was logged as a statement. */
    STATEMENT,
    /** An event whose effect MPP cannot undo or cannot read. */
    EVENT,
    PARTIAL_ROW_IMAGE,
    TABLE_KIND,
    COLUMN,
    /** The server would compute a value or an index entry again, perhaps differently. */
    COMPUTED_VALUE,
    SERVER_SETTING,
    FOREIGN_KEY_ACTION,
    /** A transaction that stays may depend on the errant ones. */
    LATER_TRANSACTION,
    /** The revert was rolled back, because it did not restore the logged rows. */
    ROWS_DIFFER,
    /** The revert was rolled back, because the server rejected every attempt alike. */
    SERVER_ERROR
  }
}
