package dev.mpp.node.mysql;

class MariaDbHeartbeatTest extends HeartbeatContract {}
