package dev.mpp.node.mysql;

/** Runs {@link StandbyGuardContract} against MySQL. */
@WithMySql
class MySqlStandbyGuardIT extends StandbyGuardContract {}
