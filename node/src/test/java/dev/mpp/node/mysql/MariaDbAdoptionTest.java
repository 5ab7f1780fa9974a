package dev.mpp.node.mysql;

class MariaDbAdoptionTest extends AdoptionContract {}
