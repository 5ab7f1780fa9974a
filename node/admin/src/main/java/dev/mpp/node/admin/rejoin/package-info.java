/** Returns a diverged server to replication, by a revert or a reseed. */
@NullMarked
package dev.mpp.node.admin.rejoin;

import org.jspecify.annotations.NullMarked;
