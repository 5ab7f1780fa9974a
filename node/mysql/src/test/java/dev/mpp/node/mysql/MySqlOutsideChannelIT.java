package dev.mpp.node.mysql;

/** Runs {@link OutsideChannelContract} against MySQL. */
@WithMySql
class MySqlOutsideChannelIT extends OutsideChannelContract {}
