package dev.mpp.node.mysql;

@WithMySql
class MySqlHeartbeatTest extends HeartbeatContract {}
