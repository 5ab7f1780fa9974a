package dev.mpp.node.mysql;

/** Runs {@link PollFailureContract} against MySQL. */
@WithMySql
class MySqlPollFailureIT extends PollFailureContract {}
