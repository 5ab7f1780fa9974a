package dev.mpp.node.mysql;

/** Runs {@link HostileAccountContract} against MariaDB. */
class MariaDbHostileAccountIT extends HostileAccountContract {}
