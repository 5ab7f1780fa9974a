package dev.mpp.node.mysql;

class MariaDbFollowerTest extends FollowerContract {}
