/** Monitors of the node itself: certificates, peers, rejected calls and failover times. */
@NullMarked
package dev.mpp.node.monitor;

import org.jspecify.annotations.NullMarked;
