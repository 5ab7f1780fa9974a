package dev.mpp.node.mysql;

/** Runs {@link ParallelApplyContract} against MySQL. */
@WithMySql
class MySqlParallelApplyIT extends ParallelApplyContract {}
