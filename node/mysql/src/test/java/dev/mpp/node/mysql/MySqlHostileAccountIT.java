package dev.mpp.node.mysql;

/** Runs {@link HostileAccountContract} against MySQL. */
@WithMySql
class MySqlHostileAccountIT extends HostileAccountContract {}
