package dev.mpp.node.mysql;

@WithMySql
class MySqlForeignLockTest extends ForeignLockContract {}
