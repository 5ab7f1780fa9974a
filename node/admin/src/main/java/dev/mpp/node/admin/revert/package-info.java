/** Inspects, exports and reverts errant transactions. */
@NullMarked
package dev.mpp.node.admin.revert;

import org.jspecify.annotations.NullMarked;
