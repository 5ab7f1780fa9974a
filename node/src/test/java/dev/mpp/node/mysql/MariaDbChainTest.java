package dev.mpp.node.mysql;

class MariaDbChainTest extends ChainContract {}
