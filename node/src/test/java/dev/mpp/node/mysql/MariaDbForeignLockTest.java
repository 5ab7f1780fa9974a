package dev.mpp.node.mysql;

class MariaDbForeignLockTest extends ForeignLockContract {}
