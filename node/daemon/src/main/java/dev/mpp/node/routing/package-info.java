/** Tells proxies and applications where to send traffic and when to hold it. */
@NullMarked
package dev.mpp.node.routing;

import org.jspecify.annotations.NullMarked;
