/** Workers that probe checkpoints, service addresses and the peer site. */
@NullMarked
package dev.mpp.node.probe;

import org.jspecify.annotations.NullMarked;
