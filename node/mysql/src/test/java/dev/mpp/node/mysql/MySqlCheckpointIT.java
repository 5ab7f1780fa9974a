package dev.mpp.node.mysql;

/** Runs {@link CheckpointContract} against MySQL. */
@WithMySql
class MySqlCheckpointIT extends CheckpointContract {}
