package dev.mpp.node.mysql;

class MariaDbRotatePasswordTest extends RotatePasswordContract {}
