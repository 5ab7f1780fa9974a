package dev.mpp.node.mysql;

/** Runs {@link ReadCacheContract} against MySQL. */
@WithMySql
class MySqlReadCacheIT extends ReadCacheContract {}
