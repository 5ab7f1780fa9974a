package dev.mpp.node.mysql;

@WithMySql
class MySqlEventsTest extends EventsContract {}
