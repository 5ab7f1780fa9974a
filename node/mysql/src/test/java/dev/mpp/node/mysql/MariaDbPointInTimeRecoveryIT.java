package dev.mpp.node.mysql;

/** Runs {@link PointInTimeRecoveryContract} against MariaDB. */
class MariaDbPointInTimeRecoveryIT extends PointInTimeRecoveryContract {}
