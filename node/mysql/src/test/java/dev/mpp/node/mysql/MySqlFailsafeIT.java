package dev.mpp.node.mysql;

/** Runs {@link FailsafeContract} against MySQL. */
@WithMySql
class MySqlFailsafeIT extends FailsafeContract {}
