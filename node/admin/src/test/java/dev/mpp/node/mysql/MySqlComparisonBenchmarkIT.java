package dev.mpp.node.mysql;

@WithMySql
class MySqlComparisonBenchmarkIT extends ComparisonBenchmark {}
