package dev.mpp.node.mysql;

class MariaDbEventsTest extends EventsContract {}
