package dev.mpp.node.mysql;

@WithMySql
class MySqlTraitsTest extends TraitsContract {}
