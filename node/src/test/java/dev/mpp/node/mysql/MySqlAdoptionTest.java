package dev.mpp.node.mysql;

@WithMySql
class MySqlAdoptionTest extends AdoptionContract {}
