package dev.mpp.node.mysql;

class MariaDbIdentityTest extends ServerIdentityContract {}
