package dev.mpp.node.mysql;

class MariaDbProductionTest extends ProductionContract {}
