package dev.mpp.node.mysql;

class MariaDbObservingTest extends ObservingContract {}
