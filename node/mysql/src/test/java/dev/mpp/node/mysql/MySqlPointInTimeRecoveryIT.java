package dev.mpp.node.mysql;

/** Runs {@link PointInTimeRecoveryContract} against MySQL. */
@WithMySql
class MySqlPointInTimeRecoveryIT extends PointInTimeRecoveryContract {}
