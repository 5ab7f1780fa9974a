/** Reseeds a server with a clone, a physical copy or a logical copy of a donor's data. */
@NullMarked
package dev.mpp.node.admin.copy;

import org.jspecify.annotations.NullMarked;
