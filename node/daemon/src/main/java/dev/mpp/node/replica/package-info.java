/** Workers that rejoin errant servers and manage external replicas, outside the event loop. */
@NullMarked
package dev.mpp.node.replica;

import org.jspecify.annotations.NullMarked;
