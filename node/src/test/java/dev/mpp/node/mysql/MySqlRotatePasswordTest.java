package dev.mpp.node.mysql;

@WithMySql
class MySqlRotatePasswordTest extends RotatePasswordContract {}
