package dev.mpp.node.mysql;

/** Runs {@link ServerInUseContract} against MySQL. */
@WithMySql
class MySqlServerInUseIT extends ServerInUseContract {}
