package dev.mpp.node.mysql.server;

import java.util.OptionalLong;

/**
 * What a server shows at one instant while a commit is stalled.
 *
 * @param atNanos monotonic time
 * @param state the process list state of the stalled session
 * @param largeTransaction whether a session that is not idle has changed many rows
 * @param transactions a number that changes when the server logs a transaction
 * @param redoCurrent the log sequence number (LSN) of InnoDB's latest change; 0 if unknown
 * @param redoFlushed the LSN up to which the redo log is on disk; 0 if unknown
 * @param binlogBytes the bytes written to the binary log since the last completed heartbeat; empty
 *     on MariaDB and if MySQL does not count them
 */
record StallSample(
    long atNanos,
    String state,
    boolean largeTransaction,
    long transactions,
    long redoCurrent,
    long redoFlushed,
    OptionalLong binlogBytes) {}
