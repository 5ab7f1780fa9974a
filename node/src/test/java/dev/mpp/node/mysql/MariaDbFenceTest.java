package dev.mpp.node.mysql;

class MariaDbFenceTest extends FenceContract {}
