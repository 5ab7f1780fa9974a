package dev.mpp.node.mysql;

class MariaDbStandbyGuardTest extends StandbyGuardContract {}
