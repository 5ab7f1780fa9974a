package dev.mpp.node.mysql;

@WithMySql
class MySqlChainTest extends ChainContract {}
