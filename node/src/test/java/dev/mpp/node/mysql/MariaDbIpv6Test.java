package dev.mpp.node.mysql;

class MariaDbIpv6Test extends Ipv6Contract {}
