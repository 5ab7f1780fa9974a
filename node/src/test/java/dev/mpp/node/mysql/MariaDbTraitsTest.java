package dev.mpp.node.mysql;

class MariaDbTraitsTest extends TraitsContract {}
