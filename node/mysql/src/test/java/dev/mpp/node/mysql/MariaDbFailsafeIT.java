package dev.mpp.node.mysql;

/** Runs {@link FailsafeContract} against MariaDB. */
class MariaDbFailsafeIT extends FailsafeContract {}
