package dev.mpp.node.mysql;

@WithMySql
class MySqlIdentityTest extends ServerIdentityContract {}
