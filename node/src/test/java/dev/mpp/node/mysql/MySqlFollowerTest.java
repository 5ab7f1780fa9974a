package dev.mpp.node.mysql;

@WithMySql
class MySqlFollowerTest extends FollowerContract {}
