package dev.mpp.node.mysql;

/** Runs {@link Ipv6Contract} against MySQL. */
@WithMySql
class MySqlIpv6IT extends Ipv6Contract {}
