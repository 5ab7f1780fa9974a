package dev.mpp.node.mysql;

@WithMySql
class MySqlComparisonIT extends ComparisonContract {}
