/** Compares the rows of a standby with those of the ACTIVE server. */
@NullMarked
package dev.mpp.node.admin.compare;

import org.jspecify.annotations.NullMarked;
