package dev.mpp.node.mysql;

class MariaDbPollTroubleTest extends PollTroubleContract {}
