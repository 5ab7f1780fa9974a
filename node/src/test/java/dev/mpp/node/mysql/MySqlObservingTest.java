package dev.mpp.node.mysql;

@WithMySql
class MySqlObservingTest extends ObservingContract {}
