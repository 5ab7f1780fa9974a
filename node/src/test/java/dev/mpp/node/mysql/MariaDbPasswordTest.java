package dev.mpp.node.mysql;

class MariaDbPasswordTest extends PasswordContract {}
