package dev.mpp.node.mysql;

@WithMySql
class MySqlProductionTest extends ProductionContract {}
