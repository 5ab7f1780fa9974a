/** Tells proxies and applications where to send traffic and when to hold it (ADR 50). */
@NullMarked
package dev.mpp.node.routing;

import org.jspecify.annotations.NullMarked;
