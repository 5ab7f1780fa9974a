/** Workers that inspect servers for the readiness checks, in sessions of their own. */
@NullMarked
package dev.mpp.node.inspection;

import org.jspecify.annotations.NullMarked;
