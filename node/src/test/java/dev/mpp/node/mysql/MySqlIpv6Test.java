package dev.mpp.node.mysql;

import org.junit.jupiter.api.Tag;

@WithMySql
@Tag("nightly")
class MySqlIpv6Test extends Ipv6Contract {}
