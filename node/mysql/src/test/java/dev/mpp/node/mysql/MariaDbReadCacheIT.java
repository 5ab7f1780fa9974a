package dev.mpp.node.mysql;

/** Runs {@link ReadCacheContract} against MariaDB. */
class MariaDbReadCacheIT extends ReadCacheContract {}
