package dev.mpp.node.mysql;

/** Runs {@link DiskContract} against MySQL. */
@WithMySql
class MySqlDiskIT extends DiskContract {}
