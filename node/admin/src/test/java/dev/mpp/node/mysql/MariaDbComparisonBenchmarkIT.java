package dev.mpp.node.mysql;

class MariaDbComparisonBenchmarkIT extends ComparisonBenchmark {}
